//! Checks and installs what this computer needs to run machines: root, some programs and kernel modules.

use super::shell;
use anyhow::{Context, Result, bail};
use std::sync::Mutex;

/// The Debian packages of the programs that create and reach machines.
const PACKAGES: [&str; 5] = ["debootstrap", "runc", "iproute2", "iptables", "openssh-client"];

/// Kernel modules that containers in a machine need and that a machine cannot load itself, with a path that exists if
/// the module is loaded.
const MODULES: [(&str, &str); 2] =
    [("overlay", "/sys/module/overlay"), ("br_netfilter", "/proc/sys/net/bridge")];

static CHECKED: Mutex<bool> = Mutex::new(false);

/// Installs what is missing, or fails with the reason why machines cannot run here.
pub(super) fn ensure() -> Result<()> {
    if !nix::unistd::geteuid().is_root() {
        bail!("machines are containers with systemd, which need root; run the same command with sudo");
    }
    let mut checked =
        CHECKED.lock().map_err(|_| anyhow::anyhow!("an earlier check of the packages panicked"))?;
    if *checked {
        return Ok(());
    }
    crate::debian::ensure(&PACKAGES)?;
    for (module, present) in MODULES {
        if !std::path::Path::new(present).exists() && !built_in(module) {
            shell::run("modprobe", &[module])
                .with_context(|| format!("containers in machines need the kernel module {module}"))?;
        }
    }
    *checked = true;
    Ok(())
}

fn built_in(module: &str) -> bool {
    std::fs::read_to_string("/proc/filesystems")
        .is_ok_and(|list| list.lines().any(|line| line.trim_start_matches("nodev").trim() == module))
}

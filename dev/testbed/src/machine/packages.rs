//! Checks and installs what this computer needs to run machines: root, some programs and kernel modules.

use super::shell;
use anyhow::{Context, Result, bail};
use std::sync::Mutex;

/// The Debian packages of the programs that create and reach machines.
pub(crate) const PACKAGES: [&str; 7] =
    ["debootstrap", "debian-archive-keyring", "runc", "iproute2", "iptables", "nftables", "openssh-client"];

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
    // A machine cannot load it.
    if !built_in("overlay") {
        shell::run("modprobe", &["overlay"]).context("machines need the kernel module overlay")?;
    }
    *checked = true;
    Ok(())
}

fn built_in(module: &str) -> bool {
    std::fs::read_to_string("/proc/filesystems")
        .is_ok_and(|list| list.lines().any(|line| line.trim_start_matches("nodev").trim() == module))
}

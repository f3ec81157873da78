//! Runs Ignition on the disk of a machine before its first boot, as the initramfs of Flatcar and Fedora CoreOS does.

use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use serde_json::Value;

use super::disk::{self, Disk};
use super::{paths, shell};

/// The program in Debian's package, version 2.14.
const DEBIAN: &str = "/usr/lib/dracut/modules.d/30ignition/ignition";
/// The versions of the specification that it reads.
const READ_BY_DEBIAN: [&str; 4] = ["3.0.0", "3.1.0", "3.2.0", "3.3.0"];

pub(super) fn run(folder: &Path, config: &str) -> Result<()> {
    let (root, scratch) = (disk::root(folder), folder.join("bundle/ignition"));
    let disk = Disk::of(folder);
    disk.write("/etc/cloud/cloud-init.disabled", "", 0o644)?;
    // Ignition insists on labelling files for SELinux, which the hosts do not have.
    disk.write("/etc/selinux/config", "SELINUX=disabled\nSELINUXTYPE=none\n", 0o644)?;
    disk.write("/etc/selinux/none/contexts/files/file_contexts", "", 0o644)?;
    paths::create(&scratch)?;
    std::fs::write(scratch.join("setfiles"), "#!/bin/sh\ncat >/dev/null\n")?;
    std::fs::set_permissions(scratch.join("setfiles"), std::fs::Permissions::from_mode(0o755))?;
    std::fs::write(scratch.join("config"), config)?;
    let (program, root, scratch) = (program(config)?, root.display().to_string(), scratch.display());
    for stage in ["fetch", "files"] {
        let arguments = [
            // A config that names a URL must not reach anything from this computer.
            "--net".to_owned(),
            "env".to_owned(),
            format!("PATH={scratch}:/usr/sbin:/usr/bin:/sbin:/bin"),
            format!("IGNITION_CONFIG_FILE={scratch}/config"),
            program.display().to_string(),
            format!("--stage={stage}"),
            format!("--root={root}"),
            format!("--config-cache={scratch}/cache"),
            format!("--state-file={scratch}/state"),
            format!("--neednet={scratch}/neednet"),
            "--platform=file".to_owned(),
            "--log-to-stdout".to_owned(),
        ];
        // It reports its errors on standard output.
        let words =
            ["-c", r#"exec unshare "$@" >&2"#, "sh"].into_iter().chain(arguments.iter().map(String::as_str));
        shell::run("sh", &words.collect::<Vec<_>>()).with_context(|| format!("stage {stage} of Ignition"))?;
    }
    // CoreOS applies all presets at its first boot. Debian's would enable every unit, so only those of Ignition are applied.
    let presets = std::fs::read_to_string(format!("{root}/etc/systemd/system-preset/20-ignition.preset"));
    for unit in presets.unwrap_or_default().lines().filter_map(|line| line.split_whitespace().nth(1)) {
        shell::run("chroot", &[&root, "systemctl", "preset", unit])?;
    }
    Ok(())
}

fn program(config: &str) -> Result<PathBuf> {
    let config: Value = serde_json::from_str(config).context("the config for Ignition is not JSON")?;
    if READ_BY_DEBIAN.iter().any(|version| config["ignition"]["version"] == *version) {
        return crate::debian::ensure(&["ignition"]).map(|()| DEBIAN.into());
    }
    tools::path(tools::Tool::Ignition)
}

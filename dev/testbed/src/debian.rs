//! Debian packages that the test bed needs on this computer. No installed package is ever removed for them.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail};

use crate::run::output;

/// The packages of all programs that the [`Cluster`](crate::Cluster) and [`machine`](crate::machine)s use.
pub const PACKAGES: [&str; 15] = [
    "containerd",
    "runc",
    "containernetworking-plugins",
    "nftables",
    "iptables",
    "conntrack",
    "ipset",
    "ethtool",
    "socat",
    "tini",
    "busybox-static",
    "debootstrap",
    "procps",
    "psmisc",
    "iproute2",
];

/// These packages are unpacked into the cache, because apt would remove Docker's `containerd.io` or `busybox` to
/// install them.
const CONFLICTING: [&str; 3] = ["containerd", "runc", "busybox-static"];

/// Fails if this process does not run as root. Called before anything is built.
pub fn require_root() -> Result<()> {
    if !nix::unistd::geteuid().is_root() {
        bail!("the test bed needs root for network namespaces, mounts and containers; run it with sudo");
    }
    Ok(())
}

/// Installs or unpacks the packages that are missing, and reports it on standard error.
pub fn ensure(packages: &[&str]) -> Result<()> {
    if packages.iter().any(|package| CONFLICTING.contains(package)) {
        private_binaries()?;
    }
    let mut missing = missing(packages)?;
    missing.retain(|package| !CONFLICTING.contains(package));
    if missing.is_empty() {
        return Ok(());
    }
    require_root()?;
    let start = std::time::Instant::now();
    eprintln!("debian: installing {}", missing.join(" "));
    with_package_lists(apt_get("install").args(&missing))?;
    eprintln!("debian: installed in {:.0} s", start.elapsed().as_secs_f64());
    Ok(())
}

/// The folder with the test bed's own containerd, its shim, ctr, runc and busybox.
pub fn private_binaries() -> Result<PathBuf> {
    unpack(&CONFLICTING, "debian-binaries", |root| {
        let all = root.join("all");
        fs::create_dir(&all)?;
        // Releases of Debian and Ubuntu put them in different folders.
        for folder in ["bin", "sbin", "usr/bin", "usr/sbin"] {
            for entry in fs::read_dir(root.join(folder)).into_iter().flatten().flatten() {
                if entry.file_type()?.is_file() {
                    fs::rename(entry.path(), all.join(entry.file_name()))?;
                }
            }
        }
        Ok(all)
    })
}

/// One of the [`private_binaries`].
pub fn private_binary(name: &str) -> Result<PathBuf> {
    Ok(private_binaries()?.join(name))
}

/// A program of a package that is only unpacked, because its installation would start a server on all addresses.
pub fn unpacked(package: &str, path: &str) -> Result<PathBuf> {
    unpack(&[package], &format!("{package}-{}", path.replace('/', "-")), |root| Ok(root.join(path)))
}

/// Keeps the part of these packages that `select` returns in the cache.
fn unpack(packages: &[&str], name: &str, select: impl Fn(&Path) -> Result<PathBuf>) -> Result<PathBuf> {
    let cache = crate::tools::own_cache_dir()?;
    let kept = cache.join(name);
    if kept.exists() {
        return Ok(kept);
    }
    fs::create_dir_all(&cache)?;
    let work = tempfile::tempdir_in(cache)?;
    eprintln!("debian: unpacking {}", packages.join(" "));
    // apt would insist on an installed version that no repository has, such as a local build.
    let ignore_installed = ["-o", "Dir::State::status=/dev/null", "-o", "Dir::Cache::pkgcache="];
    with_package_lists(apt_get("download").args(ignore_installed).args(packages).current_dir(&work))?;
    let extract = r#"for file in *.deb; do dpkg-deb --extract "$file" root; done"#;
    output(Command::new("sh").args(["-ec", extract]).current_dir(&work))?;
    match fs::rename(select(&work.path().join("root"))?, &kept) {
        // Another process may have been quicker.
        Err(error) if !kept.exists() => Err(error).context(kept.display().to_string()),
        _ => Ok(kept),
    }
}

fn missing<'a>(packages: &[&'a str]) -> Result<Vec<&'a str>> {
    let out = Command::new("dpkg-query")
        .args(["-W", "-f", "${Package} ${db:Status-Status}\n"])
        .args(packages)
        .output();
    let out = out.with_context(|| {
        format!(
            "the test bed can install packages on Debian only; install the programs of these packages yourself: {}",
            packages.join(", ")
        )
    })?;
    let known = String::from_utf8_lossy(&out.stdout).into_owned();
    let installed = |package: &str| known.lines().any(|line| line == format!("{package} installed"));
    Ok(packages.iter().copied().filter(|package| !installed(package)).collect())
}

/// A new installation has no package lists, and an old one may list packages that no longer exist.
fn with_package_lists(command: &mut Command) -> Result<()> {
    if require_root().is_err() {
        return output(command).map(drop).context("try `sudo apt-get update`");
    }
    // Tests run side by side, and apt-get waits only for the lock of dpkg, not for that of its package lists.
    let lock = fs::File::create("/run/k0smotron-testbed-packages.lock")?;
    lock.lock().context("wait for another installation of packages")?;
    if output(command).is_err() {
        // One broken repository fails the update, although the others have the packages.
        if let Err(error) = output(&mut apt_get("update")) {
            eprintln!("debian: {error:#}");
        }
        output(command)?;
    }
    Ok(())
}

fn apt_get(verb: &str) -> Command {
    let mut command = Command::new("apt-get");
    // Waits for the lock if another installation is running.
    command.args([
        "-q",
        "-y",
        "-o",
        "DPkg::Lock::Timeout=300",
        "--no-install-recommends",
        "--no-remove",
        verb,
    ]);
    // Ubuntu's needrestart would restart the user's services.
    command.env("DEBIAN_FRONTEND", "noninteractive").env("NEEDRESTART_SUSPEND", "1");
    command
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_quickstart_announces_each_package() {
        let script = include_str!("../../../hack/quickstart");
        for package in super::PACKAGES.iter().chain(&crate::machine::packages::PACKAGES) {
            assert!(script.split([' ', '\n', '(', ')', ',']).any(|word| word == *package), "{package}");
        }
    }
}

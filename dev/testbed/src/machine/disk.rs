//! The disk of a machine: an overlay on the shared root file system, and some folders that are no overlay.

use super::record::MachineRecord;
use super::registry::NetworkRecord;
use super::{MachineOptions, keys, mounts, paths, shell};
use anyhow::{Context, Result, bail};
use serde_json::json;
use std::fs::{OpenOptions, Permissions};
use std::io::Write;
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt, symlink};
use std::path::{Path, PathBuf};

/// Folders of the machine that are plain folders of this computer, because the overlayfs of containerd does not work
/// on top of an overlay.
pub(super) const PLAIN_FOLDERS: [(&str, &str); 2] =
    [("k0s", "/var/lib/k0s"), ("containerd", "/var/lib/containerd")];

/// The mount point of the root file system.
pub(super) fn root(folder: &Path) -> PathBuf {
    folder.join("root")
}

/// Mounts the disk, and creates it the first time.
pub(super) fn mount(record: &MachineRecord, folder: &Path) -> Result<()> {
    if !mounts::below(folder)?.is_empty() {
        return Ok(());
    }
    for part in ["upper", "work", "root", "bundle"].into_iter().chain(PLAIN_FOLDERS.map(|(part, _)| part)) {
        paths::create(&folder.join(part))?;
    }
    mounts::isolate(folder)?;
    mounts::overlay(&record.rootfs, &folder.join("upper"), &folder.join("work"), &root(folder))
}

/// Writes the files that are specific to this machine, before its first boot.
pub(super) fn write_files(
    record: &MachineRecord,
    network: &NetworkRecord,
    folder: &Path,
    options: &MachineOptions,
) -> Result<()> {
    let name = &record.name;
    let disk = Disk::of(folder);
    disk.write("/etc/hostname", &format!("{name}\n"), 0o644)?;
    disk.write("/etc/hosts", &hosts(record), 0o644)?;
    disk.write("/etc/machine-id", "", 0o444)?;
    disk.write("/etc/resolv.conf", &resolver(network), 0o644)?;
    let environment = format!("[Manager]\nDefaultEnvironment=GOGC={}\n", crate::process::GOGC);
    disk.write("/etc/systemd/system.conf.d/go.conf", &environment, 0o644)?;
    if !options.authorized_keys.is_empty() {
        let lines = options.authorized_keys.join("\n") + "\n";
        disk.write("/root/.ssh/authorized_keys", &lines, 0o600)?;
        for user in ["ubuntu", "strict", "guest"] {
            let file = format!("/home/{user}/.ssh/authorized_keys");
            disk.write(&file, &lines, 0o644)?;
        }
    }
    for kind in keys::TYPES {
        let comment = format!("root@{name}");
        keys::generate(&disk.path(&format!("/etc/ssh/ssh_host_{kind}_key"))?, kind, &comment)?;
    }
    let seed = "/var/lib/cloud/seed/nocloud";
    let meta = json!({ "instance-id": record.id(network), "local-hostname": name });
    disk.write(&format!("{seed}/meta-data"), &format!("{meta}\n"), 0o600)?;
    let user_data = options.user_data.as_deref().unwrap_or("#cloud-config\n{}\n");
    disk.write(&format!("{seed}/user-data"), user_data, 0o600)?;
    if options.worker {
        worker(&disk, folder, record, options)?;
    }
    for file in &options.files {
        disk.write(&file.path, &file.content, file.mode)?;
    }
    Ok(())
}

fn hosts(record: &MachineRecord) -> String {
    format!("127.0.0.1 localhost\n::1 localhost ip6-localhost\n{} {}\n", record.address, record.name)
}

/// The content of `/etc/resolv.conf`. A machine without internet access uses this computer, which refuses at once;
/// otherwise each lookup would wait for a timeout.
fn resolver(network: &NetworkRecord) -> String {
    // systemd-resolved listens on the loopback interface, and lists its own servers in the second file.
    ["/etc/resolv.conf", "/run/systemd/resolve/resolv.conf"]
        .into_iter()
        .filter_map(|file| std::fs::read_to_string(file).ok())
        .find(|text| network.internet && !text.contains("nameserver 127."))
        .unwrap_or_else(|| format!("nameserver {}\noptions timeout:1 attempts:1\n", network.gateway))
}

/// Configures the containerd of the distribution for a worker.
fn worker(disk: &Disk, folder: &Path, record: &MachineRecord, options: &MachineOptions) -> Result<()> {
    disk.write("/etc/containerd/config.toml", &containerd(&options.sandbox_image), 0o644)?;
    disk.link(
        "/lib/systemd/system/containerd.service",
        "/etc/systemd/system/multi-user.target.wants/containerd.service",
    )?;
    if let Some(subnet) = &record.pod_subnet {
        disk.write("/etc/cni/net.d/10-bridge.conflist", &conflist(subnet), 0o644)?;
    }
    // If k0s was built without embedded programs, it looks for these in its own folder.
    let bin = folder.join("k0s/bin");
    paths::create(&bin)?;
    for program in ["xtables-legacy-multi", "xtables-nft-multi"] {
        symlink(Path::new("/usr/sbin").join(program), bin.join(program))?;
    }
    Ok(())
}

/// The configuration of the containerd of a worker.
pub fn containerd(sandbox_image: &str) -> String {
    // restrict_oom_score_adj: without it runc rejects pods if root lacks CAP_SYS_RESOURCE. enable_unprivileged_ports:
    // the CoreDNS of k0s listens on port 53 and does not run as root.
    format!(
        r#"version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{sandbox_image}"
restrict_oom_score_adj = true
enable_unprivileged_ports = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "/opt/cni/bin"
conf_dir = "/etc/cni/net.d"
"#
    )
}

/// The configuration of a pod network that does not reach beyond its node.
pub fn conflist(subnet: &str) -> String {
    let list = json!({
        "cniVersion": "0.4.0", "name": "pods",
        "plugins": [
            { "type": "bridge", "bridge": "cni0", "isGateway": true, "ipMasq": true, "hairpinMode": true,
              "ipam": { "type": "host-local", "ranges": [[{ "subnet": subnet }]], "routes": [{ "dst": "0.0.0.0/0" }] } },
            { "type": "portmap", "capabilities": { "portMappings": true } },
        ],
    });
    format!("{list:#}\n")
}

/// The root file system of a machine that is not running, as this computer sees it.
pub(super) struct Disk {
    root: PathBuf,
}

impl Disk {
    pub(super) fn of(folder: &Path) -> Self {
        Self { root: root(folder) }
    }

    /// The path on this computer for a path in the machine. Creates its folder. Fails if a symbolic link leads out of
    /// the machine, because the file would be written to this computer.
    fn path(&self, path: &str) -> Result<PathBuf> {
        let inside =
            path.strip_prefix('/').with_context(|| format!("path {path:?} in a machine must be absolute"))?;
        if inside.split('/').any(|part| part == "..") {
            bail!("path {path:?} in a machine must not contain `..`");
        }
        let file = self.root.join(inside);
        let folder = file.parent().context("the path has no parent")?;
        paths::create(folder)?;
        if !folder.canonicalize()?.starts_with(self.root.canonicalize()?) {
            bail!("path {path:?} leads out of the machine's disk through a symbolic link");
        }
        Ok(file)
    }

    pub(super) fn write(&self, path: &str, content: &str, mode: u32) -> Result<()> {
        let file = self.path(path)?;
        Self::clear(&file)?;
        let mut handle = OpenOptions::new()
            .write(true)
            .create_new(true)
            .mode(mode)
            .open(&file)
            .with_context(|| format!("writing {path} of a machine"))?;
        handle.write_all(content.as_bytes())?;
        handle.set_permissions(Permissions::from_mode(mode))?;
        Ok(())
    }

    fn link(&self, to: &str, path: &str) -> Result<()> {
        let file = self.path(path)?;
        Self::clear(&file)?;
        symlink(to, &file).with_context(|| format!("linking {path} of a machine"))
    }

    fn clear(file: &Path) -> Result<()> {
        match std::fs::remove_file(file) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                Err(error).with_context(|| format!("replacing {}", file.display()))
            }
            _ => Ok(()),
        }
    }
}

/// The public host keys, in the format of `known_hosts` but without the address.
pub(super) fn host_keys(folder: &Path) -> Result<Vec<String>> {
    let disk = Disk::of(folder);
    keys::TYPES
        .iter()
        .map(|kind| {
            let file = disk.path(&format!("/etc/ssh/ssh_host_{kind}_key.pub"))?;
            let line =
                std::fs::read_to_string(&file).with_context(|| format!("reading {}", file.display()))?;
            Ok(line.trim().to_owned())
        })
        .collect()
}

/// Generates new host keys on this computer. Returns the files that must be written to the running machine.
pub(super) fn new_host_keys(folder: &Path, name: &str) -> Result<Vec<(String, String)>> {
    let scratch = folder.join("bundle/keys");
    paths::create(&scratch)?;
    let mut files = Vec::new();
    for kind in keys::TYPES {
        let file = scratch.join(format!("ssh_host_{kind}_key"));
        keys::generate(&file, kind, &format!("root@{name}"))?;
        for path in [file.clone(), file.with_extension("pub")] {
            let text =
                std::fs::read_to_string(&path).with_context(|| format!("reading {}", path.display()))?;
            let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            files.push((format!("/etc/ssh/{name}"), text));
        }
    }
    std::fs::remove_dir_all(&scratch)?;
    Ok(files)
}

/// Copies a file of this computer into the machine and returns its path there.
pub(super) fn copy_in(folder: &Path, file: &Path, name: &str) -> Result<String> {
    let target = folder.join("containerd").join(name);
    shell::run("cp", &["--", &file.to_string_lossy(), &target.to_string_lossy()])?;
    Ok(format!("/var/lib/containerd/{name}"))
}

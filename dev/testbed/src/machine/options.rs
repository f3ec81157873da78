//! Options of a machine.

use super::record::Mount;
use std::net::Ipv4Addr;

/// A file that exists in the machine from the start.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MachineFile {
    /// Absolute path in the machine.
    pub path: String,
    pub content: String,
    /// Permission bits, for example `0o644`.
    pub mode: u32,
}

/// Options of a machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MachineOptions {
    /// Host name, unique in its network.
    pub name: String,
    /// Address. Default: the lowest free one from `.10` on.
    pub ip: Option<Ipv4Addr>,
    /// Public keys for logging in as `root`, `ubuntu` (with sudo), `strict` (with sudo that requires a terminal) and
    /// `guest` (without sudo).
    pub authorized_keys: Vec<String>,
    /// User data for cloud-init: a cloud-config or a script, which is executed at the first boot.
    pub user_data: Option<String>,
    /// A config for Ignition, which prepares the disk before the first boot. cloud-init does not run then.
    pub ignition: Option<String>,
    /// Folders and files of this computer that are mounted in the machine, for example a k0s binary.
    pub mounts: Vec<Mount>,
    /// Files that are written before the first boot.
    pub files: Vec<MachineFile>,
    /// Whether containerd runs at `/run/containerd/containerd.sock`, configured for a kubelet.
    pub worker: bool,
    /// The name of the pause image for containerd; import the image with [`Machine::import_image`].
    pub sandbox_image: String,
    /// Whether pods of the machine have a network without a network add-on.
    pub pod_network: bool,
}

impl Default for MachineOptions {
    fn default() -> Self {
        Self {
            name: String::new(),
            ip: None,
            authorized_keys: Vec::new(),
            user_data: None,
            ignition: None,
            mounts: Vec::new(),
            files: Vec::new(),
            worker: false,
            sandbox_image: "testbed.local/pause:1".to_owned(),
            pod_network: false,
        }
    }
}

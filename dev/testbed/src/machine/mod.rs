//! Machines: hosts with systemd, sshd and cloud-init in network namespaces of this computer.
//!
//! A machine boots in seconds and is reached over SSH at its own address. It executes cloud-init user data and can
//! run a k0s controller or worker with containers. Tests can kill, disconnect and pause it. Nothing is left of it on
//! this computer: it is removed even after a panic, and after a SIGKILL the next run removes it. This module does not
//! know Kubernetes. It needs root, cgroups and overlayfs, but no virtualisation and no container engine.
//!
//! A machine is a runc container whose first process is systemd. Its [`Network`] is a bridge. State that does not
//! outlive a reboot of this computer is under `/run/k0smotron-testbed`, disks are in the cache folder.

mod balancer;
mod container;
mod disk;
mod firewall;
pub mod fleet;
mod forwarding;
mod host;
mod ignition;
mod inside;
pub mod keys;
mod mounts;
mod network;
mod oci;
mod options;
pub(crate) mod packages;
mod paths;
mod ready;
mod record;
mod registry;
pub mod rootfs;
mod shell;
mod sweep;
pub mod sysctls;

pub use balancer::{Balancer, haproxy};
pub use disk::{conflist, containerd};
pub use host::Machine;
pub use inside::Output;
pub(crate) use network::pod_subnet;
pub use network::{Network, NetworkOptions};
pub use options::{MachineFile, MachineOptions};
pub use record::Mount;
pub use sweep::sweep;

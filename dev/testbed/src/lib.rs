//! The test bed: real clusters and hosts for tests, on one Linux computer.
//!
//! All programs are the real ones (etcd, kube-apiserver, kubelet, containerd, hosts with systemd). They are built or
//! installed once and then found in a cache. Everything that is started is stopped by its process ID, and what an
//! interrupted run left is removed by the next one.
//!
//! This crate does not know the controllers of this project, and nothing that is shipped may depend on it.
//!
//! * [`ControlPlaneOnly`]: etcd and kube-apiserver on free ports; many can run at the same time.
//! * [`Reusable`]: the same, passed on from test to test.
//! * [`dice`]: random objects for a schema.
//! * [`faults`]: a client whose requests a test can make fail.
//! * [`Cluster`]: a management cluster on this computer, optionally with further nodes; only one can run at a time; needs root.
//! * [`machine`]: hosts with systemd in network namespaces, reached over SSH; needs root.
//! * [`sshd`]: light hosts that run nothing but OpenSSH, also behind a jump host; needs root.
//! * [`dev_provider`]: an infrastructure provider that creates such hosts for Machines.
//! * [`postgres`]: a PostgreSQL server for a test; needs root.
//! * [`databases`]: MariaDB, NATS and an etcd with TLS.
//! * [`metrics_server`]: for autoscalers.
//! * [`network_policies`]: a firewall that enforces them.
//! * [`oversized`]: inputs beyond the limits of the manager and the plugin.
//! * [`registry`]: a registry for images.
//! * [`s3`]: a store for snapshots.
//! * [`traefik`]: an ingress controller and Gateway.
//! * [`manual`]: the pages of the manual, for tests that run or check what they say.
//! * [`wait`], [`layers`]: helpers that several crates' tests share.
//! * [`cluster_api`], [`image`], [`tools`], [`debian`]: what these are made from.

pub mod access;
pub mod agent;
pub mod certificates;
pub mod cluster;
pub mod cluster_api;
pub mod control_plane;
pub mod databases;
pub mod debian;
pub mod dev_provider;
pub mod dice;
pub mod faults;
mod firewall;
pub mod image;
pub mod layers;
pub mod machine;
pub mod manual;
pub mod metrics_server;
#[cfg_attr(target_os = "linux", path = "mount/linux.rs")]
#[cfg_attr(not(target_os = "linux"), path = "mount/unsupported.rs")]
mod mount;
pub mod network_policies;
pub mod oversized;
pub mod postgres;
pub mod process;
pub mod registry;
pub mod run;
mod run_dir;
pub mod s3;
pub mod squid;
pub mod sshd;
pub mod timeout;
pub mod traefik;
pub mod wait;
pub mod yaml;

pub use ::tools;
pub use cluster::{Cluster, ClusterOptions};
pub use control_plane::{ControlPlaneOnly, Reusable};
pub use run_dir::Port;

/// Whether to run the long versions of tests (`K0SMOTRON_LONG_DAY=1`, see e2e/README.md).
pub fn is_long_run() -> bool {
    std::env::var_os("K0SMOTRON_LONG_DAY").is_some_and(|value| value == "1")
}

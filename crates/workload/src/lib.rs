//! Access to workload clusters, to their [`keys`], and to other clusters that host their control planes.
//!
//! Promises: two workload clusters never share a client, a TLS identity or an answer. Every request ends within ten
//! seconds, and the size of its answer is limited. A workload cluster that does not answer does not hold up the others,
//! because after a failure it is not asked for a while (H-62). A connection that was not used for a minute is closed
//! (H-22). Being unreachable is an observation ([`Reach::No`]), never an error.
//!
//! Does not know the kinds of k0smotron. A workload cluster is identified by namespace and name of its Cluster.

mod access;
mod answers;
mod cluster;
mod cluster_config;
mod clusters;
mod connect;
mod content;
mod controllers;
mod copy;
mod follow;
mod from_go;
mod handshake;
mod hosting;
mod hosting_places;
mod initial_config;
mod join_api;
pub mod keys;
mod kubeconfig;
mod messages;
mod node_ports;
mod node_set;
mod nodes;
mod outage;
mod peers;
mod proxy;
mod pushes;
mod reach;
mod references;
mod rejection;
mod secrets;
mod tokens;
mod tunnel;
mod way;
mod worker_config;

pub use access::{Access, Checks, is_local};
pub use answers::Bounded;
pub use cluster::WorkloadCluster;
pub use clusters::WorkloadClusters;
pub use content::{ContentDigests, REFERENCED_CONTENT};
pub use controllers::MOST_TARGETS;
pub use copy::PERSONAL_ACCESS;
pub use from_go::kept_tunnel;
pub use handshake::{Handshake, handshake};
pub use hosting::{HostingAccess, ProbeFailure};
pub use hosting_places::{HostingPlace, HostingPlaces};
pub use join_api::first_join_api;
pub use kubeconfig::KubeconfigError;
pub use messages::one_line;
pub use node_ports::{node_port_holder, taken_node_port};
pub use nodes::{NodeAddress, NodeFact, Nodes};
pub use outage::etcd_listens;
pub use peers::etcd_peers;
pub use proxy::use_proxies;
pub use pushes::{ConfigPushes, PushFailure, PushState};
pub use reach::Reach;
pub use references::References;
pub use secrets::{SecretFact, data_digest, digest, secrets};
pub use tokens::{KUBE_SYSTEM, Made, TokenSecret, new_token, token_secret_name};
pub use tunnel::{TUNNEL_CLIENT, TUNNEL_CLIENT_LABEL, TUNNEL_CLIENT_SECRET, TunnelClient, TunnelClients};
pub use way::Way;

//! The kinds of the API group `infrastructure.cluster.x-k8s.io`.

pub mod first_answer;
pub mod pool_grant;
pub mod pooled_remote_machine;
pub mod remote_cluster;
pub mod remote_machine;

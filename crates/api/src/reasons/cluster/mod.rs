//! The kind `Cluster` of `k0smotron.io`, with one file for each condition.

pub mod available;
pub mod certificates_available;
pub mod components_healthy;
pub mod config_applied;
pub mod control_plane_exposed;
pub mod control_plane_functional;
pub mod control_plane_scaling;
pub mod control_plane_up_to_date;
pub mod deleting;
pub mod endpoint_reachable;
pub mod etcd_healthy;
pub mod events;
pub mod hosting_cluster_reachable;
pub mod kubeconfig_secret_available;
pub mod nodes_available;
pub mod ready_to_move;
pub mod reconciled;
pub mod resilient;
pub mod restoring;
pub mod secrets_encrypted;
pub mod storage_available;

pub(super) const KIND: super::KindReasons = super::KindReasons {
    kind: "Cluster",
    conditions: &[
        available::CONDITION,
        control_plane_functional::CONDITION,
        kubeconfig_secret_available::CONDITION,
        control_plane_exposed::CONDITION,
        certificates_available::CONDITION,
        config_applied::CONDITION,
        components_healthy::CONDITION,
        endpoint_reachable::CONDITION,
        control_plane_scaling::CONDITION,
        control_plane_up_to_date::CONDITION,
        etcd_healthy::CONDITION,
        nodes_available::CONDITION,
        storage_available::CONDITION,
        resilient::CONDITION,
        hosting_cluster_reachable::CONDITION,
        deleting::CONDITION,
        reconciled::CONDITION,
        restoring::CONDITION,
        ready_to_move::CONDITION,
        secrets_encrypted::CONDITION,
    ],
    events: events::ALL,
};

//! The kind `K0sControlPlane`, with one file for each condition.

pub mod available;
pub mod certificates_available;
pub mod certificates_renewed;
pub mod control_plane_components_healthy;
pub mod controllers_spread;
pub mod deleting;
pub mod etcd_cluster_healthy;
pub mod events;
pub mod in_place_update;
pub mod initialized;
pub mod k0s_config_synced;
pub mod machines_ready;
pub mod machines_up_to_date;
pub mod reconciled;
pub mod remediating;
pub mod restoring;
pub mod rolling_out;
pub mod scaling_down;
pub mod scaling_up;
pub mod tunnel_ready;

pub(super) const KIND: super::KindReasons = super::KindReasons {
    kind: "K0sControlPlane",
    conditions: &[
        available::CONDITION,
        reconciled::CONDITION,
        initialized::CONDITION,
        restoring::CONDITION,
        certificates_available::CONDITION,
        certificates_renewed::CONDITION,
        etcd_cluster_healthy::CONDITION,
        control_plane_components_healthy::CONDITION,
        machines_ready::CONDITION,
        machines_up_to_date::CONDITION,
        controllers_spread::CONDITION,
        k0s_config_synced::CONDITION,
        tunnel_ready::CONDITION,
        scaling_up::CONDITION,
        scaling_down::CONDITION,
        rolling_out::CONDITION,
        in_place_update::CONDITION,
        remediating::CONDITION,
        deleting::CONDITION,
    ],
    events: events::ALL,
};

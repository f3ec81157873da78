//! The terms by which caches find control planes.

use api::reasons::cluster::restoring;
use reconcile::Entry;
use snapshot_client::ControlPlane;

/// The term for control planes that restore a Snapshot or name one. No cluster can have this name.
pub const RESTORING: &str = "/restoring";

/// The name of its cluster, and perhaps [`RESTORING`].
pub fn control_plane<K: ControlPlane>(entry: &Entry<K>) -> Vec<String> {
    let restoring = is_restoring(&entry.fact).then_some(RESTORING);
    entry.fact.cluster_name().into_iter().chain(restoring).map(str::to_owned).collect()
}

pub fn is_restoring(control_plane: &impl ControlPlane) -> bool {
    cluster_api::conditions::is_true(control_plane.conditions(), restoring::TYPE)
        || control_plane.snapshot_to_restore().is_some()
}

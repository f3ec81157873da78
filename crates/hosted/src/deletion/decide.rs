//! The deletion of a cluster (H-56).
//!
//! A deletion removes the join token requests and the StatefulSets, that of the control plane first. PVCs that stay are
//! first made independent of the StatefulSets, and have a copy of the CAs by the end (H-9); the others are deleted.
//! etcd stays while the pods of the control plane stop, for a limited time (H-101). With `--cascade=orphan`, only the
//! finalizer is removed.
//!
//! Before all of that, `snapshot_gate` may make the deletion wait for a Snapshot.

use jiff::{SignedDuration, Timestamp};

use crate::observed::Observed;
use crate::storage::retention::{self, Keep};

/// How long after the deletion etcd waits for the control plane's pods. One on a dead node would never go.
const ETCD_WAITS: SignedDuration = SignedDuration::from_secs(15);

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Deletion {
    /// Make sure that the PVCs of a StatefulSet stay when it is deleted.
    Keep(Keep),
    /// Delete the StatefulSet of the control plane.
    ControlPlane,
    /// Keep etcd until this time at most. Without etcd, each lease that k0s releases runs into a timeout.
    AwaitPods(Timestamp),
    /// Delete the StatefulSet of etcd.
    Etcd,
    RemoveFinalizer,
    /// Remove the finalizer and delete nothing, because the user wants to keep all generated objects.
    Orphan,
    /// The finalizer has been removed.
    Done,
}

/// The next step of a deletion, which needs neither a valid spec nor the workload cluster.
pub(crate) fn deletion(observed: &Observed) -> Deletion {
    if !observed.has_finalizer {
        Deletion::Done
    } else if observed.orphans() {
        Deletion::Orphan
    } else if let Some(set) = &observed.control_plane {
        // The retention policy is corrected before the StatefulSet goes, or garbage collection would delete PVCs that
        // the spec keeps.
        let keep = retention::keep(observed, set, observed.spec.auto_delete_claims());
        keep.map_or(Deletion::ControlPlane, Deletion::Keep)
    } else if let Some(set) = &observed.etcd {
        let keep = retention::keep(observed, set, observed.spec.auto_delete_etcd_claims());
        let deadline = observed.deleted.map(|at| at + ETCD_WAITS);
        let wait = deadline.filter(|at| observed.now < *at && !observed.pods.is_empty());
        keep.map(Deletion::Keep).or(wait.map(Deletion::AwaitPods)).unwrap_or(Deletion::Etcd)
    } else {
        Deletion::RemoveFinalizer
    }
}

//! What to do about a K0smotronControlPlane: the rules, in their order.

use super::observe::Observed;
use super::take_over;

/// The decision of a reconcile.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Deletion: no `k0smotron.io` Cluster of ours is left.
    RemoveFinalizer,
    /// Deletion: workers of the Cluster still need the control plane.
    WaitForWorkers {
        /// The number of Machines and MachinePools.
        workers: usize,
    },
    /// Deletion: delete the `k0smotron.io` Cluster.
    DeleteHosted,
    /// Deletion: the `k0smotron.io` Cluster is being deleted.
    WaitForHostedGone,
    /// No Cluster owns it yet.
    WaitForCluster,
    /// A `k0smotron.io` Cluster of that name belongs to somebody else.
    RejectForeign,
    /// The former `k0smotron.io` Cluster is being deleted. A new one is created after that.
    WaitForFormerHosted,
    /// The control plane was restored from a backup before its `k0smotron.io` Cluster.
    WaitForRestore,
    /// The Go implementation created the `k0smotron.io` Cluster, which is not taken over, so only conditions are written.
    LeaveAlone,
    /// Apply everything that should exist.
    Declare,
}

/// The rules, in order:
///
/// Deletion needs less than everything else, so it comes first (H-57):
///
/// 1. Without our finalizer, with `--cascade=orphan`, or when no `k0smotron.io` Cluster of ours is left: remove the
///    finalizer.
/// 2. While there are workers: wait for them, unless the Cluster is being deleted too or an annotation says otherwise.
/// 3. Delete the `k0smotron.io` Cluster, and wait until it is gone.
///
/// Otherwise:
///
/// 4. No Cluster owns the control plane: wait, and write nothing (K-8).
/// 5. The `k0smotron.io` Cluster belongs to somebody else: do not write it (H-7). One that has only lost its owner
///    is ours (K-38).
/// 6. It is being deleted, or belongs to a former control plane of this name: wait until it is gone. It has not been
///    restored yet: wait for it.
/// 7. The Go implementation created it, and it is not taken over yet: do not write it (T-11).
/// 8. Apply everything that should exist (H-44).
pub fn decide(observed: &Observed) -> Step {
    let ours = observed.hosted.as_ref().filter(|hosted| hosted.ours);
    if observed.deleting {
        let Some(hosted) = ours.filter(|_| observed.has_finalizer && !observed.orphans) else {
            return Step::RemoveFinalizer;
        };
        let cluster_goes =
            observed.cluster.as_ref().is_none_or(|cluster| cluster.deleting || !cluster.exists);
        if observed.workers > 0 && !cluster_goes && !observed.delete_without_workers {
            return Step::WaitForWorkers { workers: observed.workers };
        }
        return if hosted.deleting { Step::WaitForHostedGone } else { Step::DeleteHosted };
    }
    if !observed.cluster.as_ref().is_some_and(|cluster| cluster.exists) {
        return Step::WaitForCluster;
    }
    let has_served = observed.cluster.as_ref().is_some_and(|cluster| cluster.id.is_some());
    // A user's own Cluster may have our label too, but then this control plane has never got that far.
    let has_declared = observed.has_finalizer || has_served;
    match &observed.hosted {
        None if has_served && observed.has_finalizer => Step::WaitForRestore,
        Some(hosted) if hosted.former => Step::WaitForFormerHosted,
        Some(hosted) if !(hosted.ours || (hosted.ownerless && has_declared)) => Step::RejectForeign,
        Some(hosted) if hosted.deleting => Step::WaitForFormerHosted,
        Some(_) if take_over::blocker(observed).is_some() => Step::LeaveAlone,
        _ => Step::Declare,
    }
}

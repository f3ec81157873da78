//! How far the observation of a cluster goes. `observe` stops by this answer and `plan` branches on it, so that no
//! operation takes what was not read for absent.

use takeover::hosted::TakeOverBlocker;

use crate::hosting_cluster::facts::Hosting;
use crate::observed::Observed;
use crate::takeover::recognition;

/// In the order in which an observation can end. The first four have only the generated objects from the caches.
pub enum Extent {
    /// Something keeps a cluster of the Go implementation from being taken over.
    Obstructed(TakeOverBlocker),
    /// The cluster is being deleted.
    Deletion,
    /// The cluster's objects in a hosting cluster may be those of another Cluster.
    WithoutRootOwner,
    /// Objects of a deleted cluster of this name still exist.
    FormerCluster,
    /// The spec and the Secrets are known too, but neither etcd nor the workload cluster is asked.
    TakeOver,
    /// Everything.
    Whole,
}

impl Extent {
    pub fn of(observed: &Observed) -> Self {
        let takes_over = recognition::is_due(observed);
        if takes_over && let Some(blocker) = recognition::blocker(observed) {
            Self::Obstructed(blocker)
        } else if observed.deleting {
            Self::Deletion
        } else if observed.hosting != Hosting::Here && observed.metadata.root_owner.is_none() {
            Self::WithoutRootOwner
        } else if !observed.former.is_empty() {
            Self::FormerCluster
        } else if takes_over {
            Self::TakeOver
        } else {
            Self::Whole
        }
    }
}

//! What its objects tell about the past of a cluster.

use cluster_api::names::FINALIZER_ORPHAN;

use crate::cluster::model::facts::Seen;
use crate::cluster::model::hosting::Hosting;
use crate::cluster::model::labels::CLUSTER_UID;
use crate::cluster::model::observed::Observed;
use crate::cluster::rules::spec::accepted;
use crate::cluster::rules::storage::{claims, replacement};

impl Observed {
    /// Whether the objects of the cluster stay when it is deleted (`--cascade=orphan`). Garbage collection does not
    /// wait for the manager, so it may have removed the owner references and then its finalizer.
    pub fn orphans(&self) -> bool {
        self.other_finalizers.iter().any(|one| one == FINALIZER_ORPHAN)
            || self.control_plane.iter().chain(&self.etcd).any(|set| is_orphaned(set, &self.origin.uid))
            || replacement::confirmed_record(self).is_some_and(|record| is_orphaned(record, &self.origin.uid))
            || self.orphans_elsewhere()
    }

    /// Garbage collection does not reach into a hosting cluster, so only the Secrets in the management cluster show it.
    /// After a move their label has the former uid.
    fn orphans_elsewhere(&self) -> bool {
        self.hosting != Hosting::Here
            && match accepted::record_of(self) {
                Some(record) => record.controller.is_none(),
                None => self
                    .secret(&self.names().secret("kubeconfig"))
                    .is_some_and(|it| is_orphaned(it, &self.origin.uid)),
            }
    }

    /// Whether pods may have run. None can have before there was a StatefulSet. That may be missing too, for example
    /// after a restore of only the custom resources, so the other traces count as well.
    pub fn has_run(&self) -> bool {
        self.has_served() || claims::any_used(self) || self.control_plane.is_some()
    }

    /// Whether a pod is or has been Ready.
    pub fn has_served(&self) -> bool {
        self.ready() > 0
            || self.status.version.is_some()
            || self.secret(&self.names().secret("kubeconfig")).is_some()
    }

    /// Whether nothing shows that a cluster of this name has run. Only then are objects created without looking for
    /// them first.
    pub fn is_new(&self) -> bool {
        !self.has_run() && self.claims.is_empty()
    }
}

/// Whether an object was created for the cluster with this uid and has no owner any more.
pub fn is_orphaned<F>(object: &Seen<F>, uid: &str) -> bool {
    object.controller.is_none() && object.labels.get(CLUSTER_UID).is_some_and(|label| label == uid)
}

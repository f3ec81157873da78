//! What its objects tell about the past of a cluster.

use cluster_api::names::FINALIZER_ORPHAN;

use crate::cluster::model::facts::{Object, SecretFact};
use crate::cluster::model::hosting::Hosting;
use crate::cluster::model::observed::Observed;
use crate::cluster::model::ownership::Ownership;
use crate::cluster::rules::spec::accepted;
use crate::cluster::rules::storage::{claims, replacement};

impl Observed {
    /// Whether the objects of the cluster stay when it is deleted (`--cascade=orphan`). Garbage collection does not
    /// wait for the manager, so it may have removed the owner references and then its finalizer.
    pub(crate) fn orphans(&self) -> bool {
        let is_orphaned = |secret| self.metadata.ownership(secret) == Ownership::Orphaned;
        // Garbage collection does not reach into a hosting cluster, so only the Secrets in the management cluster show it.
        // After a move their label has the former uid.
        let elsewhere = match accepted::record_of(self) {
            Some(record) => record.controller.is_none(),
            None => self.secret(&self.names().secret("kubeconfig")).is_some_and(is_orphaned),
        };
        self.other_finalizers.iter().any(|one| one == FINALIZER_ORPHAN)
            || self.sets().any(|set| self.metadata.ownership(set) == Ownership::Orphaned)
            || replacement::confirmed_record(self).is_some_and(is_orphaned)
            || (self.hosting != Hosting::Here && elsewhere)
    }

    /// Whether pods may have run. None can have before there was a StatefulSet. That may be missing too, for example
    /// after a restore of only the custom resources, so the other traces count as well.
    pub(crate) fn has_run(&self) -> bool {
        self.has_served() || claims::any_used(self) || self.control_plane.is_some()
    }

    /// The Secrets that are generated only after a pod has been Ready.
    pub(crate) fn witnesses(&self) -> impl Iterator<Item = &Object<SecretFact>> {
        let names = [self.names().secret("kubeconfig"), self.names().accepted_spec()];
        names
            .into_iter()
            .filter_map(|name| self.secret(&name))
            .filter(|it| self.metadata.ownership(it).is_generated())
    }

    /// Whether a pod is or has been Ready.
    pub(crate) fn has_served(&self) -> bool {
        self.ready() > 0
            || self.metadata.served().is_some()
            || self.status.version.is_some()
            || self.secret(&self.names().secret("kubeconfig")).is_some()
    }

    /// Whether nothing shows that a cluster of this name has run. Only then are objects created without looking for
    /// them first.
    pub fn is_new(&self) -> bool {
        !self.has_run() && self.claims.is_empty()
    }
}

//! What its objects tell about the past of a cluster.

use api::Image;
use cluster_api::names::FINALIZER_ORPHAN;
use k0s::Version;

use super::Observed;
use super::facts::{Object, PvcFact, SecretFact};
use super::labels::CLUSTER_UID;
use super::ownership::Ownership;
use crate::desired::accepted;
use crate::hosting_cluster::facts::Hosting;
use crate::resources::inventory::{AnyObject, Kind};
use crate::storage::{claims, replacement};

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

/// Whether a PVC has the label of one of them.
pub fn is_restored(observed: &Observed, claim: &Object<PvcFact>) -> bool {
    !observed.metadata.has_labelled(claim)
        && claim.labels.get(CLUSTER_UID).is_some_and(|uid| predecessors(observed).contains(&&**uid))
}

/// The uids that this Cluster had before. Only what is deleted with a cluster shows that this is the same one: users keep
/// PVCs, CAs and Services for a new one.
pub fn predecessors(observed: &Observed) -> Vec<&str> {
    let witnesses =
        observed.witnesses().map(|it| it as &AnyObject).chain(Kind::StatefulSet.observed(observed));
    let inherited = witnesses.filter(|it| observed.metadata.ownership(it) == Ownership::Inherited);
    let uids = inherited.filter_map(|it| Some(it.labels.get(CLUSTER_UID)?.as_str()));
    let uids = uids.chain(observed.data_record().and_then(|record| record.stopped_by.as_deref()));
    uids.chain(observed.metadata.served().map(|it| it.uid))
        .filter(|uid| *uid != observed.metadata.uid)
        .collect()
}

/// The versions of the Ready control plane pods. One whose image does not tell still runs what was reported last.
pub fn ready_versions(observed: &Observed) -> impl Iterator<Item = Version> {
    let ready = observed.pods.iter().filter(|pod| pod.fact.ready_since.is_some());
    ready.filter_map(|pod| {
        Image::of(&pod.fact.image).k0s_version().or_else(|| observed.status.version.as_ref()?.parse().ok())
    })
}

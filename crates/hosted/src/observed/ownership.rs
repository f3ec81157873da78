//! Whose an object is (H-7).

use super::facts::Object;
use super::labels::{CLUSTER_UID, ClusterMetadata};

/// What the controlling owner and the labels of an object say about it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ownership {
    /// This Cluster, or its root owner, controls the object.
    Ours,
    /// The object was generated for this Cluster and has lost its owner.
    Orphaned,
    /// The object was generated for an earlier Cluster of this name and has no owner, as after a restore.
    Inherited,
    /// The object has no owner, and of our labels only that with the name of the cluster.
    Unmarked,
    /// A deleted Cluster of this name controls it, so garbage collection will delete it.
    FormerCluster,
    /// A user or a tool such as cert-manager has created it.
    UserSupplied,
    /// The object belongs to another cluster.
    Foreign,
}

impl Ownership {
    /// Whether the object was generated for this very Cluster, so that it may be deleted.
    pub fn is_own(self) -> bool {
        matches!(self, Self::Ours | Self::Orphaned)
    }

    /// Whether the object was generated for a Cluster of this name, and stays.
    pub fn is_generated(self) -> bool {
        self.is_own() || self == Self::Inherited
    }

    /// Whether a generated object may take its place.
    pub fn is_writable(self) -> bool {
        self.is_generated() || self == Self::Unmarked
    }
}

impl ClusterMetadata {
    /// Whose an object is. Pods and PVCs belong to their StatefulSets, so only [`Self::has_labelled`] applies to them.
    pub(crate) fn ownership<F: ?Sized>(&self, object: &Object<F>) -> Ownership {
        let has_name = object.labels.get("cluster") == Some(&self.name);
        match (&object.controller, &object.cluster, object.labels.get(CLUSTER_UID)) {
            (Some(owner), ..) if self.is(owner) => Ownership::Ours,
            (Some(_), Some(cluster), _) if *cluster == self.name => Ownership::FormerCluster,
            (None, _, Some(uid)) if *uid == self.uid => Ownership::Orphaned,
            (None, _, Some(_)) if has_name => Ownership::Inherited,
            (None, _, None) if has_name => Ownership::Unmarked,
            (Some(_), Some(_), _) | (.., Some(_)) => Ownership::Foreign,
            (.., None) => Ownership::UserSupplied,
        }
    }

    /// Whether the cluster is the controller of an object.
    pub(crate) fn controls<F: ?Sized>(&self, object: &Object<F>) -> bool {
        self.ownership(object) == Ownership::Ours
    }

    /// Whether an object has the uid of the cluster in its label.
    pub(crate) fn has_labelled<F: ?Sized>(&self, object: &Object<F>) -> bool {
        object.labels.get(CLUSTER_UID) == Some(&self.uid)
    }
}

//! The root owner: the ConfigMap that owns a cluster's objects in a hosting cluster (H-48 to H-50).
//!
//! An owner reference cannot point to another cluster, so a ConfigMap, the root owner, stands for the Cluster there. Its
//! label has the uid of the Cluster. One with another uid takes over only after `clusterctl move`, or if a user says so:
//! a copy from a backup must not take the control plane away from the original, and delete it with itself.

use crate::observed::Observed;
use crate::observed::facts::{ConfigMapFact, Object};
use crate::observed::labels::CLUSTER_UID;

pub use api::records::HOSTED_AS;

/// Annotation of a Cluster, by users: the uid of the Cluster whose control plane this one takes over, or that of a root
/// owner without the label.
pub const TAKE_OVER: &str = "k0smotron.io/take-over";

/// The ConfigMap with the name of the root owner, whoever it belongs to.
pub fn root_owner(observed: &Observed) -> Option<&Object<ConfigMapFact>> {
    observed.config_map(&observed.names().root_owner())
}

/// The uid of the root owner, if it belongs to this Cluster or to its predecessor.
pub fn own_root_owner(observed: &Observed) -> Option<String> {
    let root = root_owner(observed)?;
    let holder = root.labels.get(CLUSTER_UID)?;
    let names_it = |annotation| observed.metadata.annotations.get(annotation) == Some(holder);
    // Unlike tools for backups, clusterctl gives the objects that it moves their new owner.
    let was_moved = names_it(HOSTED_AS)
        && observed
            .secret(&observed.names().accepted_spec())
            .is_some_and(|record| record.controller.as_ref() == Some(&observed.metadata.uid));
    let succeeds = !observed.deleting && (was_moved || names_it(TAKE_OVER));
    (*holder == observed.metadata.uid || succeeds).then(|| root.uid.clone())
}

//! Which data volume a cluster gets if its spec names none (H-152), and the pod that a database on an emptyDir depends on (H-153).

use api::defaults::{Backend, PersistenceType};
use api::records::{DATA_VOLUME, KEEPS_POD};
use hosted_storage::Location;

use super::{claims, database_in_pod};
use crate::observed::facts::{Object, PodFact, PvcFact};
use crate::observed::labels::CLUSTER_UID;
use crate::observed::storage::ChosenClaim;
use crate::observed::{Observed, go_template, served};
use crate::resources::template::Template;

const PVC: &str = "pvc";
const EMPTY_DIR: &str = "emptyDir";

/// Writes the type into the followed spec, so that all operations, and the record of the spec, have the real one.
pub fn fill_in(observed: &mut Observed) {
    let chosen = match observed.spec.own_persistence_type() {
        _ if !matches!(observed.spec.backend(), Backend::Sqlite | Backend::DataSource) => return,
        None if !has_claim(observed).unwrap_or_else(|| gets_claim(observed)) => {
            if observed.spec.persistence_type() != PersistenceType::EmptyDir {
                observed.spec.persistence.get_or_insert_default().type_ = Some(EMPTY_DIR.to_owned());
            }
            return;
        }
        None if observed.spec.own_data_claim().is_some() => ChosenClaim::Type,
        None => ChosenClaim::Whole,
        // Former schemas have written this value into objects and templates, from which it would come back.
        Some(PersistenceType::EmptyDir) if is_moved(observed) => ChosenClaim::Moved,
        Some(_) => return,
    };
    let (claim, persistence) =
        (observed.spec.data_claim(), observed.spec.persistence.get_or_insert_default());
    persistence.type_ = Some(PVC.to_owned());
    persistence.persistent_volume_claim.get_or_insert_default().spec = Some(claim);
    observed.choice.claim = Some(chosen);
}

/// Whether the database is on a PVC. One that has never had a volume has none.
fn is_moved(observed: &Observed) -> bool {
    observed.storage().is_in_pod()
        && has_claim(observed) == Some(true)
        && (observed.has_served() || claims::with_data(observed).any(|claim| !claims::is_unused(claim)))
}

/// What exists already. A stored spec may have no `persistence` either, so that counts first.
fn has_claim(observed: &Observed) -> Option<bool> {
    if let Some(set) = &observed.control_plane {
        return Some(!set.fact.claim_templates().is_empty());
    }
    let is_recorded = observed.metadata.annotations.get(DATA_VOLUME).is_some_and(|it| it == PVC);
    // A manifest may still say `emptyDir` when a cluster is created again on the PVC to which its database was moved.
    let is_reused = |claim: &Object<PvcFact>| {
        observed.metadata.reuses_volumes() && claim.labels.contains_key(CLUSTER_UID)
    };
    (is_recorded
        || claims::with_data(observed).any(|claim| observed.metadata.has_labelled(claim) || is_reused(claim)))
    .then_some(true)
}

fn gets_claim(observed: &Observed) -> bool {
    let spec = &observed.spec;
    let is_asked_for = spec.own_data_claim().is_some()
        || spec.backup.is_some()
        || spec.restore.is_some()
        || spec.hibernates();
    let is_new = !observed.has_run() || observed.metadata.starts_empty();
    observed.storage().is_in_pod()
        && (claims::with_data(observed).any(|claim| claim.labels.contains_key(CLUSTER_UID))
            || (is_new && !spec.mounts_the_database() && (!observed.is_disposable || is_asked_for)))
}

/// The patch for the Cluster's metadata, if [`DATA_VOLUME`] or [`KEEPS_POD`] must change. With the first, an older manager leaves
/// the pod and its budget alone.
pub fn to_record(observed: &Observed) -> Option<serde_json::Value> {
    let volume = observed.metadata.annotations.get(DATA_VOLUME).map(String::as_str);
    let keeps_pod = observed.metadata.labels.get(KEEPS_POD).map(String::as_str);
    let desired = match observed.storage().location() {
        Location::Claims if observed.choice.claim.is_some() || volume == Some(PVC) => (Some(PVC), None),
        Location::Pod if is_guarded(observed) && observed.has_served() => {
            (Some(EMPTY_DIR), observed.metadata.served().map(|_| "true"))
        }
        Location::Pod if observed.spec.backup.is_some() => (Some(EMPTY_DIR), None),
        Location::Unknown => (volume, keeps_pod),
        _ => (None, None),
    };
    (desired != (volume, keeps_pod)).then(
        || serde_json::json!({"annotations": {DATA_VOLUME: desired.0}, "labels": {KEEPS_POD: desired.1}}),
    )
}

/// Whether a database that matters is on an emptyDir.
fn matters(observed: &Observed) -> bool {
    observed.storage().location() == Location::Pod
        && !observed.is_disposable
        && !observed.metadata.starts_empty()
        && !database_in_pod::is_on_another_volume(observed)
}

/// Whether a database that matters is on an emptyDir in a StatefulSet of ours. A StatefulSet of the Go implementation
/// gets no new template without consent anyway (T-7).
fn is_guarded(observed: &Observed) -> bool {
    matters(observed) && !go_template::is_in_control_plane(observed)
}

fn has_data(observed: &Observed, pod: &Object<PodFact>) -> bool {
    pod.fact.ready_since.or(pod.fact.unready_since).is_some()
        || observed.metadata.served().is_some_and(|served| served.pod == pod.uid)
}

/// Whether such a database would end with a pod that exists.
pub fn is_in_a_pod(observed: &Observed) -> bool {
    matters(observed) && observed.pods.iter().any(|pod| has_data(observed, pod))
}

/// Whether the database on an emptyDir has ended with its pod. The pod of a Cluster from a backup has been restored
/// too, perhaps with its files.
pub fn is_lost(observed: &Observed) -> bool {
    let Some(served) = observed.metadata.served().filter(|_| is_guarded(observed)) else { return false };
    !is_in_a_pod(observed) && (served.uid == observed.metadata.uid || observed.pods.is_empty())
}

/// Whether this template, or an earlier change, asks for a new pod in place of the one with the database.
pub fn needs_new_pod(observed: &Observed, template: Option<&Template>) -> bool {
    let Some(set) = observed.control_plane.as_ref().filter(|_| is_guarded(observed) && is_in_a_pod(observed))
    else {
        return false;
    };
    template.is_some_and(|it| it.is_new)
        || (set.fact.current && observed.pods.iter().any(|pod| pod.fact.revision != set.fact.update_revision))
}

/// The command that moves the database to a PVC.
pub fn remedy(observed: &Observed) -> String {
    format!("kubectl k0smotron persist -n {} {}", observed.metadata.namespace, observed.metadata.name)
}

/// Why a change waits, and the ways on.
pub fn pending(observed: &Observed) -> String {
    format!(
        "a change needs a new pod, but the database is on an emptyDir and would be lost with the old one; move it to a PVC \
         with: {}. {}",
        remedy(observed),
        served::way_to_discard(&observed.metadata)
    )
}

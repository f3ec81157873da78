//! Replaces a StatefulSet while its pods keep running, because Kubernetes does not let its claim templates change.
//!
//! The new one must have the same pod template, or all pods would restart, and much of what is known of a cluster is
//! read from its StatefulSets. So the old one is recorded before it is deleted, and until the new one exists, the record
//! takes its place in the observation. It decides what pods run, so it counts only if the status of the cluster has its
//! digest: the right to write Secrets must not be enough for that.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Secret;
use kube::api::DynamicObject;
use reconcile::{Effect, ObjectId};
use serde_json::json;

use super::retention::{self, KEPT_SINCE, Keep};
use crate::desired::Desired;
use crate::observed::facts::{Object, PodFact, SecretFact, StatefulSetFact, data_digest};
use crate::observed::{Observed, names};
use crate::resources::secrets;

const KEY: &str = "statefulset.json";

/// The next step in the replacement of a StatefulSet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Replace {
    /// Make sure that it does not own its PVCs. Garbage collection does that too, but the StatefulSet controller may make
    /// it their owner again before it has seen the deletion, and then they would be deleted.
    Keep(Keep),
    /// Write the record.
    Record,
    /// Write the digest of the record to the status.
    Confirm,
    /// Delete the StatefulSet, but not its pods.
    Delete,
}

/// The next step for this StatefulSet.
pub fn next(observed: &Observed, set: &Object<StatefulSetFact>) -> Replace {
    if let Some(keep) = retention::keep(observed, set, false) {
        return Replace::Keep(keep);
    }
    let digest = digest(set);
    if record_of(observed, &set.name).is_none_or(|record| record.fact.digest != digest) {
        Replace::Record
    } else if confirmed(observed) != Some(&digest) {
        Replace::Confirm
    } else {
        Replace::Delete
    }
}

/// Digest of the data of a record of this StatefulSet.
pub fn digest(set: &Object<StatefulSetFact>) -> String {
    data_digest([(KEY, text(set).as_bytes())].into_iter())
}

fn confirmed(observed: &Observed) -> Option<&String> {
    observed.status.volume_resize.as_ref()?.record_digest.as_ref()
}

/// The StatefulSet that is being deleted, or has been and is about to be created again.
pub fn in_progress(observed: &Observed) -> Option<&Object<StatefulSetFact>> {
    observed.sets().find(|set| set.deleting || set.fact.recorded)
}

/// The record whose digest is in the status.
pub fn confirmed_record(observed: &Observed) -> Option<&Object<SecretFact>> {
    records(observed).find(|record| confirmed(observed) == Some(&record.fact.digest))
}

/// The records of a cluster, whoever owns them.
pub fn records(observed: &Observed) -> impl Iterator<Item = &Object<SecretFact>> {
    observed.names().replaced_sets().into_iter().filter_map(|name| observed.secret(&name))
}

/// The writes for such a step.
pub fn effects<Action>(
    observed: &Observed,
    desired: &Desired<'_>,
    set: &Object<StatefulSetFact>,
    step: &Replace,
) -> Vec<Effect<Action>> {
    match step {
        Replace::Keep(keep) => retention::effects(observed, keep),
        Replace::Record => vec![Effect::apply(record(observed, desired, set))],
        Replace::Confirm => Vec::new(),
        Replace::Delete => vec![Effect::Orphan {
            what: ObjectId::of::<StatefulSet>(&observed.metadata.namespace, &set.name),
            uid: set.uid.clone(),
            version: set.version.clone(),
        }],
    }
}

/// The Secret with the record of the StatefulSet of this name.
pub fn record_of<'a>(observed: &'a Observed, set: &str) -> Option<&'a Object<SecretFact>> {
    let ours = |record: &&Object<SecretFact>| observed.metadata.controls(record);
    observed.secret(&names::replaced(set)).filter(ours).filter(|record| !record.deleting)
}

/// Pods that no StatefulSet has adopted, so that garbage collection would leave them when the cluster is deleted.
pub fn pods_without_set(observed: &Observed) -> impl Iterator<Item = &Object<PodFact>> {
    let names = observed.names();
    let left = move |pod: &&Object<PodFact>| {
        let set = pod.stem();
        pod.controller.is_none() && !pod.deleting && (set == names.control_plane() || set == names.etcd())
    };
    observed.pods.iter().chain(&observed.etcd_pods).filter(left)
}

fn record(observed: &Observed, desired: &Desired<'_>, set: &Object<StatefulSetFact>) -> DynamicObject {
    let mut secret = secrets::record(desired, &names::replaced(&set.name), KEY, text(set));
    if record_of(observed, &set.name).is_none() {
        reconcile::if_absent(&mut secret);
    }
    secret
}

fn text(set: &Object<StatefulSetFact>) -> String {
    let mut set = set.clone();
    // These change with the status, and mean nothing for a StatefulSet that does not exist.
    (set.version, set.fact.current) = (String::new(), false);
    set.fact.recorded = true;
    set.annotations.remove(KEPT_SINCE);
    json!(set).to_string()
}

/// The StatefulSet of this name in a record, if the status confirms it.
pub fn read(observed: &Observed, set: &str, record: Secret) -> Option<Object<StatefulSetFact>> {
    let text = record.data?.remove(KEY)?.0;
    confirmed(observed).filter(|digest| **digest == data_digest([(KEY, &text[..])].into_iter()))?;
    serde_json::from_slice(&text).ok().filter(|recorded: &Object<StatefulSetFact>| recorded.name == set)
}

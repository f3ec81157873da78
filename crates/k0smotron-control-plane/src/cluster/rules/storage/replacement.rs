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
use crate::cluster::model::facts::{PodFact, SecretFact, Seen, SetFact, data_digest};
use crate::cluster::model::names;
use crate::cluster::model::observed::Observed;
use crate::cluster::model::wanted::Wanted;
use crate::cluster::objects::secrets;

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
    /// Delete it, but not its pods.
    Delete,
}

/// The next step for this StatefulSet.
pub fn next(seen: &Observed, set: &Seen<SetFact>) -> Replace {
    if let Some(keep) = retention::keep(seen, set, false) {
        return Replace::Keep(keep);
    }
    let digest = digest(set);
    if record_of(seen, &set.name).is_none_or(|record| record.fact.digest != digest) {
        Replace::Record
    } else if confirmed(seen) != Some(&digest) {
        Replace::Confirm
    } else {
        Replace::Delete
    }
}

/// Digest of the data of a record of this StatefulSet.
pub fn digest(set: &Seen<SetFact>) -> String {
    data_digest([(KEY, text(set).as_bytes())].into_iter())
}

fn confirmed(seen: &Observed) -> Option<&String> {
    seen.status.volume_resize.as_ref()?.record_digest.as_ref()
}

/// The StatefulSet that is being deleted, or has been and is about to be created again.
pub fn in_progress(seen: &Observed) -> Option<&Seen<SetFact>> {
    seen.sets().find(|set| set.deleting || set.fact.recorded)
}

/// The record whose digest is in the status.
pub fn confirmed_record(seen: &Observed) -> Option<&Seen<SecretFact>> {
    records(seen).find(|record| confirmed(seen) == Some(&record.fact.digest))
}

/// The records of a cluster, whoever owns them.
pub fn records(seen: &Observed) -> impl Iterator<Item = &Seen<SecretFact>> {
    seen.names().replaced_sets().into_iter().filter_map(|name| seen.secret(&name))
}

/// The writes for such a step.
pub fn effects<Action>(
    seen: &Observed,
    wanted: &Wanted<'_>,
    set: &Seen<SetFact>,
    step: &Replace,
) -> Vec<Effect<Action>> {
    match step {
        Replace::Keep(keep) => retention::effects(seen, keep),
        Replace::Record => vec![Effect::apply(record(seen, wanted, set))],
        Replace::Confirm => Vec::new(),
        Replace::Delete => vec![Effect::Orphan {
            what: ObjectId::of::<StatefulSet>(&seen.origin.namespace, &set.name),
            uid: set.uid.clone(),
            version: set.version.clone(),
        }],
    }
}

/// The Secret with the record of the StatefulSet of this name.
pub fn record_of<'a>(seen: &'a Observed, set: &str) -> Option<&'a Seen<SecretFact>> {
    let ours = |record: &&Seen<SecretFact>| seen.origin.controls(record);
    seen.secret(&names::replaced(set)).filter(ours).filter(|record| !record.deleting)
}

/// Pods that no StatefulSet has adopted, so that garbage collection would leave them when the cluster is deleted.
pub fn pods_without_set(seen: &Observed) -> impl Iterator<Item = &Seen<PodFact>> {
    let names = seen.names();
    let left = move |pod: &&Seen<PodFact>| {
        let set = pod.stem();
        pod.controller.is_none() && !pod.deleting && (set == names.control_plane() || set == names.etcd())
    };
    seen.pods.iter().chain(&seen.etcd_pods).filter(left)
}

fn record(seen: &Observed, wanted: &Wanted<'_>, set: &Seen<SetFact>) -> DynamicObject {
    let mut secret = secrets::record(wanted, &names::replaced(&set.name), KEY, text(set));
    if record_of(seen, &set.name).is_none() {
        reconcile::if_absent(&mut secret);
    }
    secret
}

fn text(set: &Seen<SetFact>) -> String {
    let mut set = set.clone();
    // These change with the status, and mean nothing for a StatefulSet that does not exist.
    (set.version, set.fact.current) = (String::new(), false);
    set.fact.recorded = true;
    set.annotations.remove(KEPT_SINCE);
    json!(set).to_string()
}

/// The StatefulSet of this name in a record, if the status confirms it.
pub fn read(seen: &Observed, set: &str, record: Secret) -> Option<Seen<SetFact>> {
    let text = record.data?.remove(KEY)?.0;
    confirmed(seen).filter(|digest| **digest == data_digest([(KEY, &text[..])].into_iter()))?;
    serde_json::from_slice(&text).ok().filter(|recorded: &Seen<SetFact>| recorded.name == set)
}

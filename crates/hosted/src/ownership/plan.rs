//! Removes the marks of deployment tools that stored objects have from their Cluster (H-5). Many objects, such as the CAs, are
//! written only once, so no apply would.

use api::reasons::cluster::events as event;
use api::reasons::cluster::events::LABELS_REMOVED;
use cluster_api::tracking::{is_tracking, removal};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use reconcile::{Effect, Event, Guard, ObjectId};
use serde_json::json;

use super::owners;
use crate::action::Action;
use crate::certificates::kept_cas;
use crate::observed::Observed;
use crate::observed::labels::COMPONENT;
use crate::plan::ClusterPlan;
use crate::resources::etcd;
use crate::resources::inventory::{AnyObject, Kind};
use crate::situation::Situation;

pub(crate) fn removals(observed: &Observed) -> Vec<Effect<Action>> {
    let metadata = &observed.metadata;
    let copied: Vec<_> = metadata.labels.keys().filter(|key| is_tracking(key)).collect();
    let has_any =
        |object: &AnyObject| !object.deleting && copied.iter().any(|key| object.labels.contains_key(*key));
    // A Secret without its owner may be a CA that the user now keeps in Git. The copy for kept data never is.
    let kept_cas = kept_cas::copy(observed).map(|copy| &copy.uid);
    let is_ours = |kind: Kind, object: &AnyObject| {
        metadata.controls(object)
            || kept_cas == Some(&object.uid)
            || (kind != Kind::Secret && metadata.ownership(object).is_own())
    };
    let patch = |what: ObjectId, object: &AnyObject| {
        let asked = asked_for(observed, &what, object);
        let labels =
            copied.iter().copied().filter(|key| object.labels.contains_key(*key) && !asked.contains(*key));
        labels.clone().next()?;
        let patch = removal(labels, metadata.annotations.keys().filter(|key| !asked.contains(*key)))?;
        Some(Effect::Patch { what, guard: Guard::Uid(object.uid.clone()), patch })
    };
    let mut effects = Vec::new();
    for kind in Kind::ALL {
        let marked = kind.observed(observed).into_iter().filter(|it| has_any(it) && is_ours(kind, it));
        effects.extend(marked.filter_map(|it| patch(kind.id(&metadata.namespace, &it.name), it)));
    }
    // Go's selectors have all labels of the Cluster and cannot change, so its StatefulSets pass them on to each PVC.
    for it in
        observed.claims.iter().filter(|&it| metadata.go.is_some() && has_any(it) && metadata.has_labelled(it))
    {
        effects.extend(patch(ObjectId::of::<PersistentVolumeClaim>(&metadata.namespace, &it.name), it));
    }
    effects
}

/// A monitor or a backup that selects by such a label would otherwise match nothing, without a word.
pub(crate) fn warning(observed: &Observed) -> Event {
    let keys: Vec<_> =
        observed.metadata.labels.keys().filter(|key| is_tracking(key)).map(String::as_str).collect();
    let message = format!(
        "a deployment tool could prune generated objects by the labels {}, so they lose them; select those objects by \
         cluster={},app=k0smotron instead",
        keys.join(", "),
        observed.metadata.name
    );
    Event::warning(LABELS_REMOVED, message)
}

/// The parts of the spec that can give metadata to this object, as text. What they name would come back at once.
fn asked_for(observed: &Observed, what: &ObjectId, object: &AnyObject) -> String {
    let (spec, kind) = (&observed.spec, &*what.resource.kind);
    let patches: Vec<_> = spec
        .patches
        .iter()
        .filter(|it| it.target.kind == kind && object.labels.get(COMPONENT) == Some(&it.target.component))
        .collect();
    let own = match kind {
        "Service" => json!(spec.service),
        "PersistentVolumeClaim" => json!(spec.persistence),
        "Secret" if what.name == observed.names().secret("kubeconfig") => {
            json!(spec.kubeconfig_secret_metadata)
        }
        _ => json!(null),
    };
    json!([patches, own]).to_string()
}

/// Live reads must confirm it, because a deletion with `--cascade=orphan` removes owners too.
pub(crate) fn take_back(plan: &mut ClusterPlan, situation: &Situation<'_>) {
    let Situation { observed, desired, .. } = situation;
    plan.effects.push(Effect::AddFinalizer);
    plan.effects.extend(owners::patches(observed, desired));
    plan.effects
        .extend(situation.rebound_record().map(|record| Effect::apply(etcd::members(desired, &record))));
    plan.disruptive = true;
    plan.events.push(Event::normal(event::TAKEN_BACK, "the generated objects belong to this cluster again"));
}

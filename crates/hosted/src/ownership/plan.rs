//! The writes that take objects back, and the refusals to touch those of others.

use api::reasons::cluster::events::LABELS_REMOVED;
use api::reasons::cluster::{events as event, reconciled};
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
use crate::proposal::{self, Proposal, Step, Writes};
use crate::resources::etcd;
use crate::resources::inventory::{AnyObject, Kind};
use crate::situation::Situation;

fn removals(observed: &Observed) -> Vec<Effect<Action>> {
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
fn warning(observed: &Observed) -> Event {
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

/// An object without our labels is found only when a new cluster tries to create it, so those before it may exist (H-7).
pub(crate) fn refuse_taken_names<'a>(Situation { observed, .. }: &Situation<'_>) -> Proposal<'a> {
    if let Some(left) = observed.former.first() {
        let message = format!(
            "{left} still exists, and belongs to a deleted cluster of this name; if garbage collection does \
             not delete it soon, check its finalizers"
        );
        return Proposal::step(Step::refuse(reconciled::WAITING_FOR_FORMER_CLUSTER, message));
    }
    let Some(foreign) = observed.foreign.first() else { return Proposal::default() };
    let owner = match &foreign.owner {
        Some(owner) => format!("belongs to {owner}"),
        None => "was created by somebody else".to_owned(),
    };
    let message = format!("{} exists already and {owner}; give this cluster another name", foreign.object);
    Proposal::step(Step::refuse(reconciled::APPLY_FAILED, message))
}

/// Objects come back from a backup in any order, so nothing is written before the others have had their time (H-75).
pub(crate) fn await_backup<'a>(
    situation @ Situation { observed, desired, .. }: &Situation<'_>,
) -> Proposal<'a> {
    owners::awaited(observed, desired, situation.record())
        .map_or_default(|message| Proposal::step(Step::refuse(reconciled::WAITING_FOR_RESTORE, message)))
        .again_at(observed, owners::quiet_at(observed))
}

/// Live reads must confirm that objects have lost their owner, because a deletion with `--cascade=orphan` removes owners too.
pub(crate) fn take_back<'a>(situation: &'a Situation<'a>) -> Proposal<'a> {
    let Situation { observed, desired, .. } = situation;
    let mut effects = owners::patches(observed, desired);
    effects.extend(situation.rebound_record().map(|record| Effect::apply(etcd::members(desired, &record))));
    if effects.is_empty() {
        return Proposal::default();
    }
    let write = |plan: &mut ClusterPlan, _| {
        plan.effects.push(Effect::AddFinalizer);
        plan.effects.extend(effects);
        plan.disruptive = true;
        plan.events
            .push(Event::normal(event::TAKEN_BACK, "the generated objects belong to this cluster again"));
    };
    Proposal::step(Step::new("TakeBack", "taking back its objects", write).of_kind(proposal::Kind::Records))
}

/// Removes the marks of deployment tools that stored objects have from their Cluster (H-5). Many objects, such as the CAs,
/// are written only once, so no apply would.
pub(crate) fn remove_tracking<'a>(Situation { observed, .. }: &Situation<'_>) -> Proposal<'a> {
    let removals = removals(observed);
    if removals.is_empty() || observed.restore.is_paused {
        return Proposal::default();
    }
    let writes = Writes { events: vec![warning(observed)], ..Writes::independent(removals) };
    Proposal::default().along(|_, is_disruptive| !is_disruptive, writes)
}

//! Which PVCs stay when their cluster is deleted.
//!
//! Kubernetes deletes the PVCs that a deleted StatefulSet owns. Whether it owns them depends on its retention policy,
//! which the StatefulSet controller follows. Ours own none (H-74), but a stored one may still have
//! `whenDeleted: Delete`, because an invalid spec is not applied. So the policy is corrected first.

use hosted_storage::Location;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use reconcile::{Effect, Guard, ObjectId};
use serde_json::json;

use super::{claims, database_in_pod};
use crate::observed::Observed;
use crate::observed::facts::{Object, PvcFact, StatefulSetFact};
use crate::observed::labels::CLUSTER_UID;

/// Annotation of a StatefulSet that is about to be deleted: when its policy was corrected so that its PVCs stay, as an
/// RFC 3339 time.
pub const KEPT_SINCE: &str = "k0smotron.io/volumes-kept-since";
/// How long the StatefulSet controller may take to observe the corrected policy. If it does not run, the deletion
/// goes on without it, and it reads the new policy when it starts.
const CONTROLLER_TIMEOUT: SignedDuration = SignedDuration::from_secs(30);

/// What must happen before a StatefulSet is deleted whose PVCs stay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Keep {
    /// Correct the policy of this StatefulSet: its name and uid.
    Retain(String, String),
    /// Wait, at most until then, because the StatefulSet controller may still follow the former policy.
    Wait(Timestamp),
    /// Remove the StatefulSet with this uid from the owners of its PVCs. The StatefulSet controller does not do that
    /// for PVCs without a pod, or whose pod is not Ready.
    Disown(String),
}

/// What must happen before this StatefulSet is deleted; `None` if its PVCs are to be deleted with it, or are safe.
pub fn keep(observed: &Observed, set: &Object<StatefulSetFact>, delete_claims: bool) -> Option<Keep> {
    if delete_claims {
        return None;
    }
    let owns = owned(observed, &set.uid).next().is_some();
    let since = set.annotation(KEPT_SINCE).and_then(|text| text.parse::<Timestamp>().ok());
    // The policy is corrected before the PVCs are disowned, or the StatefulSet controller would make the StatefulSet
    // their owner again, and garbage collection would delete them with it.
    let Some(since) = since.filter(|_| !set.fact.deletes_claims) else {
        let wrong = set.fact.deletes_claims || owns;
        return wrong.then(|| Keep::Retain(set.name.clone(), set.uid.clone()));
    };
    // For the same reason, the PVCs are disowned only after the controller has seen the corrected policy.
    let until =
        since.checked_add(CONTROLLER_TIMEOUT).ok().filter(|until| *until > observed.now && !set.fact.current);
    until.map(Keep::Wait).or_else(|| owns.then(|| Keep::Disown(set.uid.clone())))
}

/// The writes for a [`Keep`] step.
pub fn effects<Action>(observed: &Observed, keep: &Keep) -> Vec<Effect<Action>> {
    let namespace = &observed.metadata.namespace;
    match keep {
        Keep::Retain(name, uid) => vec![Effect::Patch {
            what: ObjectId::of::<StatefulSet>(namespace, name),
            guard: Guard::Uid(uid.clone()),
            patch: json!({
                "metadata": {"annotations": {KEPT_SINCE: observed.now.to_string()}},
                "spec": {"persistentVolumeClaimRetentionPolicy": {"whenDeleted": "Retain"}},
            }),
        }],
        Keep::Wait(_) => Vec::new(),
        Keep::Disown(set) => {
            let disown = |claim: &Object<PvcFact>| {
                let others: Vec<_> = claim.owners.iter().filter(|owner| owner.uid != *set).collect();
                Effect::Patch {
                    what: ObjectId::of::<PersistentVolumeClaim>(namespace, &claim.name),
                    // The patch replaces the whole list, which somebody else may have changed.
                    guard: Guard::Version(claim.version.clone()),
                    patch: json!({"metadata": {"ownerReferences": others}}),
                }
            };
            owned(observed, set).map(disown).collect()
        }
    }
}

fn owned<'a>(observed: &'a Observed, set: &'a str) -> impl Iterator<Item = &'a Object<PvcFact>> {
    observed
        .claims
        .iter()
        .filter(move |claim| !claim.deleting && claim.owners.iter().any(|owner| owner.uid == set))
}

/// PVCs that stay when the cluster is gone.
pub fn kept(observed: &Observed) -> impl Iterator<Item = &Object<PvcFact>> {
    ours(observed).filter(|claim| !is_deleted(observed, claim))
}

/// Whether any PVC stays, also one of a former cluster of this name.
pub(crate) fn any_stays(observed: &Observed) -> bool {
    let goes = |claim: &Object<PvcFact>| without_owner(observed).any(|it| it.uid == claim.uid);
    observed.claims.iter().any(|claim| !claim.deleting && !goes(claim))
}

/// PVCs that must be deleted one by one. Garbage collection deletes those that a StatefulSet still owns.
pub fn without_owner(observed: &Observed) -> impl Iterator<Item = &Object<PvcFact>> {
    // A deletion in the foreground removes the StatefulSets before a PVC that never had a volume gets its label.
    let unused = observed.claims.iter().filter(|it| {
        claims::is_unused(it) && !it.fact.is_prefilled && !it.deleting && !it.labels.contains_key(CLUSTER_UID)
    });
    ours(observed).chain(unused).filter(|claim| is_deleted(observed, claim) && claim.owners.is_empty())
}

fn ours(observed: &Observed) -> impl Iterator<Item = &Object<PvcFact>> {
    observed.claims.iter().filter(|claim| observed.metadata.has_labelled(claim) && !claim.deleting)
}

/// Whether the spec wants a PVC to be deleted with the cluster.
fn is_deleted(observed: &Observed, claim: &Object<PvcFact>) -> bool {
    // clusterctl overlooks a cluster that wakes up during the move, whose last writes are then only here.
    if observed.metadata.annotations.contains_key(cluster_api::names::ANNOTATION_DELETE_FOR_MOVE) {
        return false;
    }
    // A clone under another name has the same labels. And users may call the PVC of the control plane `etcd-data`, too.
    let names = observed.names();
    match claim.name.rsplit_once('-').filter(|(_, ordinal)| ordinal.parse::<u32>().is_ok()) {
        Some((stem, _)) if stem == format!("etcd-data-{}", names.etcd()) => {
            observed.spec.auto_delete_etcd_claims()
        }
        Some((stem, _)) => {
            stem.ends_with(&format!("-{}", names.control_plane())) && observed.spec.auto_delete_claims()
        }
        // A PVC that no StatefulSet can have created is never deleted.
        None => false,
    }
}

/// Ends the ownership of PVCs that the StatefulSet controller has left after a change of the policy.
pub fn release<Action>(observed: &Observed) -> Vec<Effect<Action>> {
    let retaining = observed.sets().filter(|set| set.fact.current && !set.fact.deletes_claims);
    retaining.flat_map(|set| effects(observed, &Keep::Disown(set.uid.clone()))).collect()
}

/// PVCs that go with the cluster, and that only this StatefulSet shows to be its own.
pub fn unlabelled<'a>(observed: &'a Observed, set: &Object<StatefulSetFact>) -> Vec<&'a Object<PvcFact>> {
    let templates = set.fact.claim_templates();
    let names = templates.iter().filter_map(|template| template["metadata"]["name"].as_str());
    let all = names.flat_map(|name| claims::claims_of(observed, name, &set.name));
    all.filter(|claim| {
        !claim.deleting
            && !observed.metadata.has_labelled(claim)
            && !claims::is_stranger(observed, set, claim)
            && is_deleted(observed, claim)
            && (!claims::is_unused(claim) || claim.labels.contains_key(CLUSTER_UID))
    })
    .collect()
}

/// Whether no deletion of the cluster removes its data.
pub fn has_lasting_data(observed: &Observed) -> bool {
    !matches!(observed.storage().location(), Location::Pod | Location::Claims)
        || database_in_pod::is_on_another_volume(observed)
}

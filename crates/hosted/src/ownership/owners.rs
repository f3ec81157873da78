//! Objects that come back from a backup, with new uids, without owners, and in any order (H-75).

use api::reasons::cluster::reconciled;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use reconcile::{Effect, Guard, ObjectId, Tie};
use serde_json::{Value, json};

use crate::desired::Desired;
use crate::observed::history::{is_restored, predecessors};
use crate::observed::labels::CLUSTER_UID;
use crate::observed::members_record::MembersRecord;
use crate::observed::ownership::Ownership;
use crate::observed::{Observed, count, go_template};
use crate::resources::inventory::{self, Item, Kind, Part};
use crate::storage::{claims, copies};

/// After this time without a new object, what can be generated again is no longer waited for.
const QUIET: SignedDuration = SignedDuration::from_secs(30);

/// Until when more objects are expected, if that is later.
pub fn quiet_at(observed: &Observed) -> Option<Timestamp> {
    predecessors(observed).first()?;
    let all = Kind::ALL.into_iter().flat_map(|kind| kind.observed(observed));
    let newest = all
        .filter(|it| observed.metadata.ownership(it) == Ownership::Inherited)
        .filter_map(|it| it.created)
        .max();
    let latest =
        observed.claims.iter().filter_map(|it| it.created).chain(observed.created).fold(newest?, Ord::max);
    latest.checked_add(QUIET).ok().filter(|at| *at > observed.now)
}

/// What has not arrived yet. A restore skips an object whose name is taken, so none may be generated in its place.
pub fn awaited(observed: &Observed, desired: &Desired<'_>, record: Option<&MembersRecord>) -> Option<String> {
    let labelled: Vec<_> =
        claims::with_data(observed).filter(|it| it.labels.contains_key(CLUSTER_UID)).collect();
    let replicas = record.map_or(desired.spec.effective_replicas(), |record| count(record.members.len()));
    let is_back =
        labelled.iter().any(|it| is_restored(observed, it))
            || observed.status.conditions.iter().any(|it| {
                it.reason == reconciled::DATA_MISSING || it.reason == reconciled::WAITING_FOR_RESTORE
            });
    let is_recent =
        labelled.iter().filter_map(|it| it.created).any(|at| observed.now.duration_since(at) < QUIET);
    if is_back && is_recent && count(labelled.len()) < replicas {
        return Some("waiting for the other PVCs to be restored".to_owned());
    }
    predecessors(observed).first().filter(|_| !observed.metadata.starts_empty())?;
    let is_absent = |item: &Item| item.kind.observed(observed).iter().all(|object| object.name != item.name);
    let absent: Vec<_> = inventory::needed(desired).filter(is_absent).collect();
    if let Some(Item { name, .. }) = absent.iter().find(|item| item.part == Part::Ca) {
        return Some(format!(
            "this cluster has run before, but one of its CAs is missing; restore Secret {name} from a \
             backup. If you meant to create a new cluster, give it another name"
        ));
    }
    quiet_at(observed)?;
    let has_state = |item: &&Item| {
        item.kind == Kind::StatefulSet
            || matches!(item.part, Part::EtcdMembers | Part::DataRecord | Part::Service)
    };
    absent
        .iter()
        .find(has_state)
        .map(|Item { kind, name, .. }| format!("waiting for {kind:?} {name} to be restored"))
}

/// The patches that make the objects its own again. Those that show the predecessor come after PVCs and CAs.
pub fn patches<Action>(observed: &Observed, desired: &Desired<'_>) -> Vec<Effect<Action>> {
    let (metadata, predecessors) = (&observed.metadata, predecessors(observed));
    let labels = json!({CLUSTER_UID: metadata.uid});
    let patch = |what, version: &str, change: Value| Effect::Patch {
        what,
        guard: Guard::Version(version.to_owned()),
        patch: json!({"metadata": change}),
    };
    let mut effects = Vec::new();
    let are_outdated = copies::are_in_bucket(observed);
    for claim in observed
        .claims
        .iter()
        .filter(|claim| !are_outdated && !claim.deleting && is_restored(observed, claim))
    {
        let what = ObjectId::of::<PersistentVolumeClaim>(&metadata.namespace, &claim.name);
        effects.push(patch(what, &claim.version, json!({"labels": labels})));
    }
    // Budgets are applied or deleted in each reconcile, whoever has left them.
    for item in inventory::all(desired).into_iter().filter(|item| item.kind != Kind::PodDisruptionBudget) {
        for object in item.kind.observed(observed).into_iter().filter(|it| item.is(it) && !it.deleting) {
            let owner = metadata.owner(&object.name);
            let is_due = match metadata.ownership(object) {
                // Go 1.10 names its owner in v1beta1, which is corrected when the object is next applied.
                Ownership::Ours if metadata.go.is_some() && observed.sets().any(go_template::is_in) => false,
                Ownership::Ours => Tie::of(&object.owners, &owner) == Tie::Outdated,
                // Unless all objects have lost their owners, a user wants the CA to outlive the cluster.
                Ownership::Orphaned => {
                    item.part != Part::Ca
                        || observed.witnesses().any(|it| metadata.ownership(it) == Ownership::Orphaned)
                }
                // A user may have kept it from another cluster, and it must outlive this one too.
                Ownership::Inherited if item.part == Part::Ca => {
                    object.labels.get(CLUSTER_UID).is_some_and(|uid| predecessors.contains(&&**uid))
                }
                Ownership::Inherited => !predecessors.is_empty(),
                _ => false,
            };
            if is_due {
                let owners: Vec<_> =
                    object.owners.iter().filter(|it| it.uid != owner.uid).chain([&owner]).collect();
                let change = json!({"labels": labels, "ownerReferences": owners});
                effects.push(patch(item.kind.id(&metadata.namespace, &object.name), &object.version, change));
            }
        }
    }
    effects
}

/// The record with the uids of restored PVCs, if it knows none of the present ones. Otherwise each member would count
/// as one that has lost its data.
pub fn rebound(observed: &Observed, record: &MembersRecord) -> Option<MembersRecord> {
    let mut new = record.clone();
    for member in new.members.iter_mut().filter(|member| !member.claim.is_empty()) {
        match observed.etcd_claim(&member.name) {
            Some(claim) if claim.uid == member.claim => return None,
            Some(claim) if claim.labels.contains_key(CLUSTER_UID) => member.claim.clone_from(&claim.uid),
            _ => {}
        }
    }
    (new != *record).then_some(new)
}

//! Which PVCs belong to this cluster, and which to a deleted cluster of the same name.

use std::collections::BTreeMap;

use hosted_storage::Storage;

use super::copies;
use crate::desired::{Desired, data_name};
use crate::observed::facts::{Object, PvcFact, StatefulSetFact};
use crate::observed::labels::{CLUSTER_UID, Component};
use crate::observed::names::{Names, ordinal};
use crate::observed::{Observed, count, history};
use crate::resources::nats;

/// The PVCs of one StatefulSet that come from the claim template of this name.
pub fn claims_of<'a>(
    observed: &'a Observed,
    template: &str,
    set: &str,
) -> impl Iterator<Item = &'a Object<PvcFact>> + use<'a> {
    let prefix = format!("{template}-{set}-");
    observed.claims.iter().filter(move |claim| {
        claim
            .name
            .strip_prefix(&prefix)
            .is_some_and(|rest| !rest.is_empty() && rest.bytes().all(|b| b.is_ascii_digit()))
    })
}

fn of_control_plane<'a>(
    observed: &'a Observed,
    desired: &Desired<'_>,
) -> impl Iterator<Item = &'a Object<PvcFact>> + use<'a> {
    let set = desired.names.control_plane();
    let of_nats = desired.runs_nats().then(|| claims_of(observed, nats::CLAIM, &set));
    claims_of(observed, &desired.data_name, &set).chain(of_nats.into_iter().flatten())
}

/// Whether pods of this cluster have used any PVC, so that it must have had its CAs. PVCs of a former cluster that the
/// user wants to use again come without those. A PVC without the label was created a moment ago.
pub fn any_used(observed: &Observed) -> bool {
    let used = |claim: &Object<PvcFact>| {
        claim
            .labels
            .get(CLUSTER_UID)
            .map_or(observed.control_plane.is_some(), |uid| *uid == observed.metadata.uid)
    };
    observed.claims.iter().any(used)
}

fn are_reused(observed: &Observed) -> bool {
    observed.metadata.reuses_volumes()
}

/// Whether a cluster that has not run would start on existing data. Other PVCs with its labels are copies, which it does
/// not mount, or keep it from starting.
pub fn bring_a_database(observed: &Observed) -> bool {
    let set = if observed.storage().runs_etcd() {
        observed.names().etcd()
    } else {
        observed.names().control_plane()
    };
    let mut with_data = observed.claims.iter().filter(|it| it.stem().ends_with(&set) && !is_unused(it));
    with_data.any(|it| are_reused(observed) || history::is_restored(observed, it))
}

/// Whether the StatefulSet of etcd has created this PVC for a cluster that is to start on kept ones, and has no mark of having
/// served. A pod may be Ready before the members are first recorded, but the mark comes with that record.
pub fn is_blank(observed: &Observed, claim: &Object<PvcFact>) -> bool {
    let since = observed.etcd.as_ref().and_then(|set| set.created);
    are_reused(observed)
        && observed.metadata.served().is_none()
        && !claim.fact.is_prefilled
        && since.is_some()
        && claim.created >= since
}

/// The PVCs that must go before a restore: the cluster's own, and any that a restored replica would mount.
pub fn replaced_by_restore<'a>(
    observed: &'a Observed,
    desired: &Desired<'_>,
) -> impl Iterator<Item = &'a Object<PvcFact>> + use<'a> {
    let replicas = if desired.runs_etcd() { desired.spec.etcd_replicas() } else { 1 };
    with_data(observed).filter(move |it| {
        ordinal(&it.name) < Some(replicas)
            || observed.metadata.has_labelled(it)
            || history::is_restored(observed, it)
    })
}

/// Whether only its name ties a PVC to this StatefulSet: no replica mounts it, and neither a uid nor the user says that its
/// data is this cluster's (H-36).
pub fn is_stranger(observed: &Observed, set: &Object<StatefulSetFact>, claim: &Object<PvcFact>) -> bool {
    let is_known = if claim.labels.contains_key(CLUSTER_UID) {
        observed.metadata.has_labelled(claim) || history::is_restored(observed, claim)
    } else {
        // The Go implementation labels none.
        observed.metadata.go.is_some() || (is_unused(claim) && !claim.fact.is_prefilled)
    };
    !is_known && !are_reused(observed) && ordinal(&claim.name) >= Some(set.fact.replicas)
}

/// Why this pod of etcd cannot become a member, if it would mount such a PVC.
pub fn stranger_in_the_way(observed: &Observed, pod: &str) -> Option<String> {
    let claim @ Object { name, .. } = observed.etcd_claim(pod)?;
    is_stranger(observed, observed.etcd.as_ref()?, claim).then(|| {
        format!(
            "{pod} cannot join etcd, because PVC {name} holds data that does not belong to this cluster; \
             save what you need, and delete the PVC"
        )
    })
}

/// PVCs that a deleted cluster of this name left behind (H-36). One that never had a volume has no data. It may belong
/// to this cluster, if its StatefulSet was deleted before the PVC got its label.
pub fn former_claims<'a>(observed: &'a Observed, desired: &Desired<'_>) -> Vec<&'a str> {
    if are_reused(observed) || copies::are_in_bucket(observed) {
        return Vec::new();
    }
    let former = |claim: &&Object<PvcFact>| {
        !observed.metadata.has_labelled(claim) && !is_unused(claim) && !history::is_restored(observed, claim)
    };
    let of_etcd = claims_of(observed, "etcd-data", &desired.names.etcd()).filter(|_| observed.etcd.is_none());
    let without_set =
        of_control_plane(observed, desired).filter(|_| observed.control_plane.is_none()).chain(of_etcd);
    without_set.filter(former).map(|claim| claim.name.as_str()).collect()
}

/// The number of PVCs that NATS has left, if a new cluster would use them with another number of replicas. NATS deletes
/// streams that its cluster does not know.
pub fn other_size_of_nats(observed: &Observed, desired: &Desired<'_>) -> Option<i32> {
    let claims = claims_of(observed, nats::CLAIM, &desired.names.control_plane());
    let former = count(claims.filter(|claim| !observed.metadata.has_labelled(claim)).count());
    (desired.runs_nats() && !observed.has_run() && ![0, desired.spec.effective_replicas()].contains(&former))
        .then_some(former)
}

/// PVCs that must get the label by which a later cluster of this name knows that they are not its own. They get it when
/// they have a volume: until then the scheduler writes to them, and another write in between would delay their pod by
/// seconds.
pub fn unlabelled<'a>(observed: &'a Observed, desired: &Desired<'_>) -> Vec<&'a Object<PvcFact>> {
    let mut claims: Vec<&Object<PvcFact>> = Vec::new();
    if copies::are_in_bucket(observed) {
        return claims;
    }
    if let Some(set) = &observed.control_plane {
        claims.extend(of_control_plane(observed, desired).filter(|it| !is_stranger(observed, set, it)));
    }
    if let Some(set) = &observed.etcd {
        claims
            .extend(claims_of(observed, "etcd-data", &set.name).filter(|it| !is_stranger(observed, set, it)));
    }
    let has_volume = |claim: &Object<PvcFact>| {
        let mut pods = observed.pods.iter().chain(&observed.etcd_pods);
        claim.fact.phase != "Pending"
            || pods
                .any(|pod| pod.fact.ready_since.is_some() && claim.name.ends_with(&format!("-{}", pod.name)))
    };
    claims.retain(|claim| !claim.deleting && !observed.metadata.has_labelled(claim) && has_volume(claim));
    claims
}

/// The labels that the cluster passes on to its PVCs. They are written to the PVCs themselves, because selectors and claim
/// templates cannot change (H-147). The StatefulSet has given them those of its selector.
pub fn labels(observed: &Observed) -> BTreeMap<String, String> {
    let mut labels = observed.metadata.labels(Component::ControlPlane);
    // A PVC has no owner, so Argo CD would prune it for any label by which a site tracks its objects.
    labels.retain(|key, _| [cluster_api::names::LABEL_CLUSTER_NAME, CLUSTER_UID].contains(&&**key));
    labels
}

/// The cluster's PVCs that lack one of those labels, or have another value.
pub fn with_outdated_labels(observed: &Observed) -> impl Iterator<Item = &Object<PvcFact>> {
    let desired = labels(observed);
    let own =
        observed.claims.iter().filter(|claim| !claim.deleting && observed.metadata.has_labelled(*claim));
    own.filter(move |claim| desired.iter().any(|(key, value)| claim.labels.get(key) != Some(value)))
}

/// The PVCs that would look like strangers once etcd has only so many pods, such as the empty substitute of a lost one.
pub fn left_behind(observed: &Observed, replicas: i32) -> impl Iterator<Item = &Object<PvcFact>> {
    let leaving = Some(replicas)..observed.etcd.as_ref().map(|set| set.fact.replicas);
    with_data(observed).filter(move |it| {
        leaving.contains(&it.ordinal()) && !it.deleting && !observed.metadata.has_labelled(it)
    })
}

/// Whether a PVC has never had a volume.
pub fn is_unused(claim: &Object<PvcFact>) -> bool {
    claim.fact.phase == "Pending" && claim.fact.volume.is_empty()
}

/// The claim template and the StatefulSet of the PVCs with the database.
fn of_database(storage: Storage<'_>, names: &Names, data_name: &str) -> (String, String) {
    if storage.runs_etcd() {
        return ("etcd-data".to_owned(), names.etcd());
    }
    let template = if storage.runs_nats() { nats::CLAIM } else { data_name };
    (template.to_owned(), names.control_plane())
}

/// The PVCs with the database.
pub fn with_data(observed: &Observed) -> impl Iterator<Item = &Object<PvcFact>> {
    let names = observed.names();
    let (template, set) = of_database(observed.storage(), &names, &data_name(&observed.spec, &names));
    claims_of(observed, &template, &set)
}

/// The name of the first PVC with the database.
pub fn first_with_data(desired: &Desired<'_>) -> String {
    let (template, set) = of_database(desired.storage, &desired.names, &desired.data_name);
    format!("{template}-{set}-0")
}

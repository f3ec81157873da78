//! Volumes that have never held data follow the spec (H-176).
//!
//! Kubernetes lets neither a claim template nor an unbound PVC change. So both are deleted, and the next StatefulSet
//! creates its own PVCs.

use serde_json::{Value, json};

use super::claims::{claims_of, is_unused};
use super::{retention, volumes};
use crate::desired::Desired;
use crate::observed::Observed;
use crate::observed::facts::{Object, PvcFact, StatefulSetFact};
use crate::observed::labels::CLUSTER_UID;
use crate::preflight::permits::StatefulSetRole;

/// What is deleted so that the next PVCs follow the spec.
pub struct Outdated<'a> {
    pub set: Option<&'a Object<StatefulSetFact>>,
    pub claims: Vec<&'a Object<PvcFact>>,
}

/// What is outdated in the first StatefulSet that has any such thing.
pub fn next<'a>(observed: &'a Observed, desired: &Desired<'_>) -> Option<Outdated<'a>> {
    StatefulSetRole::BOTH.into_iter().find_map(|which| of(observed, desired, which))
}

/// What is outdated in this StatefulSet, if all of it can go.
pub fn of<'a>(observed: &'a Observed, desired: &Desired<'_>, which: StatefulSetRole) -> Option<Outdated<'a>> {
    if observed.has_served()
        || observed.metadata.go.is_some()
        || (which == StatefulSetRole::Etcd && !desired.runs_etcd())
    {
        return None;
    }
    let set_name =
        if which == StatefulSetRole::Etcd { desired.names.etcd() } else { desired.names.control_plane() };
    let claims = |templates: &[Value]| -> Vec<_> {
        let names = templates.iter().filter_map(|template| template["metadata"]["name"].as_str());
        names.flat_map(|name| claims_of(observed, name, &set_name)).collect()
    };
    // The label shows that a PVC has had a volume before, as one that Velero is restoring.
    let is_empty = |claim: &Object<PvcFact>| is_unused(claim) && !claim.labels.contains_key(CLUSTER_UID);
    let new = volumes::new_templates(observed, desired, which);
    let Some(set) = which.of(observed) else {
        // A deleted cluster of this name, or an interrupted correction, may have left some. A restore creates one itself.
        let mut left = claims(&new);
        let is_of_restore = |claim: &Object<PvcFact>| {
            claim.annotation(volumes::ASKED).and_then(|it| serde_json::from_str(it).ok()) == Some(json!(new))
        };
        left.retain(|it| is_empty(it) && !it.deleting && !it.fact.is_prefilled && !is_of_restore(it));
        return (!left.is_empty() && !observed.metadata.reuses_volumes())
            .then_some(Outdated { set: None, claims: left });
    };
    let is_as_desired = |old: &Value| {
        // Labels matter only to the admission of a PVC.
        let key = if claims(std::slice::from_ref(old)).is_empty() { "/metadata" } else { "/metadata/name" };
        new.iter().any(|it| it.pointer(key) == old.pointer(key) && it["spec"] == old["spec"])
    };
    let (kept, changed): (Vec<_>, Vec<_>) =
        volumes::asked_templates(set).into_iter().partition(is_as_desired);
    let can_go = |it: &&Object<PvcFact>| is_empty(it) && (!it.fact.is_prefilled || it.created >= set.created);
    // Without its StatefulSet, a PVC that lacks our label would count as that of a former cluster.
    let can_stay = |it: &&Object<PvcFact>| is_unused(it) || observed.metadata.has_labelled(*it);
    let is_settled = !set.deleting && !set.fact.recorded && retention::keep(observed, set, false).is_none();
    (!changed.is_empty()
        && is_settled
        && claims(&changed).iter().all(can_go)
        && claims(&kept).iter().all(can_stay))
    .then(|| Outdated { set: Some(set), claims: claims(&changed) })
}

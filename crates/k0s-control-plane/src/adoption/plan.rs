//! The writes of an adoption. All of them go to the management cluster.

use api::records::JOINED_AT;
use api::records::adoption::ADOPT;
use cluster_api::Machine;
use cluster_api::names::{
    ANNOTATION_CERTIFICATES_EXPIRY as EXPIRY, ANNOTATION_CONTROL_PLANE_HOOK as HOOK, LABEL_CLUSTER_NAME,
};
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt;
use membership::{Facts, Members};
use reconcile::{Effect, Guard, ObjectId};
use serde_json::json;

use super::Step;
use super::decide::running_version;
use super::facts::{ADOPTED, Adopted};
use crate::action::Action;
use crate::observed::annotations::{FIXED, JOINING_SINCE};
use crate::observed::{Observed, OwnMachine, WORKER_ENABLED, patch};

pub fn effects(observed: &Observed, facts: &Facts, step: &Step) -> Vec<Effect<Action>> {
    match step {
        Step::Begin => vec![patch::record(observed, &json!({ ADOPT: "true" }))],
        Step::Commit => labels(observed)
            .chain(observed.candidates().filter_map(|it| record(observed, facts, it)))
            .collect(),
        Step::Wait(_) | Step::Refuse(_) | Step::Report => Vec::new(),
    }
}

/// Cluster API does not find a kubeconfig without this label, and each reconcile of ours would have to read the keys.
fn labels(observed: &Observed) -> impl Iterator<Item = Effect<Action>> {
    let all = observed.adoption.secrets.values().map(|it| &it.meta);
    all.filter(|meta| cluster_api::cluster_name_label(meta).is_none()).map(|meta| Effect::Patch {
        what: ObjectId::of::<Secret>(observed.namespace(), meta.name.as_deref().unwrap_or_default()),
        guard: Guard::Uid(meta.uid.clone().unwrap_or_default()),
        patch: json!({"metadata": {"labels": {LABEL_CLUSTER_NAME: observed.cluster_name()}}}),
    })
}

fn record(observed: &Observed, facts: &Facts, machine: &OwnMachine) -> Option<Effect<Action>> {
    let (version, found) = (running_version(observed, machine)?, machine.installation());
    let member = Members::of(facts)?.named(machine.name())?.member.map(|it| it.name.clone());
    let mut patch = json!({"metadata": {"annotations": {
        HOOK: "",
        JOINED_AT: format!("{:.0}", observed.now),
        JOINING_SINCE: null,
        ADOPTED: json!(Adopted { version: version.to_string(), member }).to_string(),
        FIXED: found.as_ref().and_then(|it| Some(it.fixed.as_ref()?.to_string())),
    }}});
    if let Some(found) = found {
        if let Some(expiry) = found.certificates_expiry.filter(|_| !machine.has(EXPIRY)) {
            patch["metadata"]["annotations"][EXPIRY] = json!(format!("{expiry:.0}"));
        }
        let has_kubelet = found.has("--enable-worker") || found.has("--single");
        patch["metadata"]["labels"] = json!({ WORKER_ENABLED: has_kubelet.then_some("true") });
    }
    if machine.version().as_ref() != Some(&version) {
        patch["spec"] = json!({ "version": version.to_string() });
    }
    let what = ObjectId::of::<Machine>(observed.namespace(), machine.name());
    Some(Effect::Patch { what, guard: Guard::Uid(machine.object.uid()?), patch })
}

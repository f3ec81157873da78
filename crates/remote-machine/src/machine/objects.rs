//! What this controller writes to a RemoteMachine and to its Machine.

use std::collections::BTreeMap;

use api::PooledRemoteMachine;
use api::remote_machine::RemoteMachine;
use cluster_api::names::ANNOTATION_BLOCK_MOVE;
use cluster_api::tracking::{is_tracking, removal};
use kube::ResourceExt as _;
use kube::api::DynamicObject;
use reconcile::{Effect, Guard, ObjectId, part_of};
use serde_json::{Map, Value, json};

use super::act::Action;
use super::observe::{MachineFacts, Observed};
use crate::names::{CLEAN_UP, HOST_OWNER, JUMP_HOST_KEY, POOLED_MACHINE, SSH_HOST_KEY};
use crate::pool::inventory::lender;
use crate::pool::writes::BLOCKS_MOVE;

/// The fields of the RemoteMachine that belong to this controller, for a server-side apply: those that it has already,
/// and the new ones. What the apply lacked would be removed.
pub(super) fn own_fields(
    remote: &RemoteMachine,
    new_annotations: &[(&str, &str)],
    new_provider_id: Option<&str>,
) -> DynamicObject {
    let live = remote.metadata.annotations.as_ref();
    let mut annotations: BTreeMap<&str, &str> = [SSH_HOST_KEY, JUMP_HOST_KEY, CLEAN_UP, HOST_OWNER]
        .into_iter()
        .filter_map(|key| Some((key, live?.get(key)?.as_str())))
        .collect();
    annotations.extend(new_annotations.iter().copied());
    let mut body = json!({});
    if let Some(id) = new_provider_id.or(remote.spec.provider_id.as_deref()).filter(|id| !id.is_empty()) {
        body["spec"] = json!({ "providerID": id });
    }
    let mut part = part_of(&id(remote), &remote.uid().unwrap_or_default(), body);
    part.annotations_mut()
        .extend(annotations.into_iter().map(|(key, value)| (key.to_owned(), value.to_owned())));
    part
}

/// Copies the fields, the labels and the annotations of a pooled host to the RemoteMachine. This is a patch, so no later
/// apply removes them, and it names the observed version, so it never replaces another host. Another namespace gets
/// only address, port and labels.
pub(super) fn bind(remote: &RemoteMachine, host: &PooledRemoteMachine) -> Effect<Action> {
    let machine = &host.spec.machine;
    let (mut annotations, spec) = if lender(remote).is_some() {
        let no_move = [(ANNOTATION_BLOCK_MOVE.to_owned(), BLOCKS_MOVE.to_owned())];
        (no_move.into(), json!({"address": machine.address, "port": machine.port}))
    } else {
        (of_users(host.annotations()), json!(machine))
    };
    annotations.insert(POOLED_MACHINE.to_owned(), host.name_any());
    for key in [SSH_HOST_KEY, JUMP_HOST_KEY] {
        annotations
            .extend(host.annotations().get(key).map(|fingerprint| (key.to_owned(), fingerprint.clone())));
    }
    Effect::Patch {
        what: id(remote),
        guard: Guard::Version(remote.resource_version().unwrap_or_default()),
        patch: json!({
            "metadata": {"labels": of_users(host.labels()), "annotations": annotations},
            "spec": spec,
        }),
    }
}

/// Removes the marks of a deployment tool that a stored RemoteMachine has from its pooled host (H-5). Only a
/// RemoteMachine from a template is sure to be in nobody's manifests, and what its Machine has, Cluster API would add again.
pub(super) fn without_tracking(observed: &Observed) -> Option<Effect<Action>> {
    fn copies([own, host, machine]: [&BTreeMap<String, String>; 3]) -> impl Iterator<Item = &String> {
        own.keys().filter(move |key| host.contains_key(*key) && !machine.contains_key(*key))
    }
    let (remote, host, machine) = (&observed.remote, observed.pool.own.first()?, observed.machine.as_ref()?);
    observed.annotation("cluster.x-k8s.io/cloned-from-name")?;
    let patch = removal(
        copies([remote.labels(), host.labels(), &machine.labels]),
        copies([remote.annotations(), host.annotations(), &machine.annotations]),
    )?;
    Some(Effect::Patch { what: id(remote), guard: Guard::Uid(observed.uid().to_owned()), patch })
}

/// Removes annotations from the RemoteMachine. A server-side apply would leave those that the user has set.
pub(super) fn remove_annotations(remote: &RemoteMachine, names: &[&str]) -> Effect<Action> {
    let none: Map<String, Value> = names.iter().map(|name| ((*name).to_owned(), Value::Null)).collect();
    Effect::Patch {
        what: id(remote),
        guard: Guard::Uid(remote.metadata.uid.clone().unwrap_or_default()),
        patch: json!({"metadata": {"annotations": none}}),
    }
}

pub(super) fn id(remote: &RemoteMachine) -> ObjectId {
    ObjectId::of::<RemoteMachine>(&remote.namespace().unwrap_or_default(), &remote.name_any())
}

/// The labels and annotations of the RemoteMachine that its Machine lacks, for a server-side apply. If the Machine has
/// another value, that one stays. `None`: there is nothing to copy, and nothing that was copied before.
pub(super) fn copied_metadata(remote: &RemoteMachine, machine: &MachineFacts) -> Option<DynamicObject> {
    let (labels, annotations) = (of_users(remote.labels()), of_users(remote.annotations()));
    let lacks = |desired: &BTreeMap<String, String>, has: &BTreeMap<String, String>| {
        desired.keys().any(|key| !has.contains_key(key))
    };
    if !machine.ours && !lacks(&labels, &machine.labels) && !lacks(&annotations, &machine.annotations) {
        return None;
    }
    // An entry with the same value was copied before, or is the same anyway.
    let desired = |mut desired: BTreeMap<String, String>, has: &BTreeMap<String, String>| {
        desired.retain(|key, value| has.get(key).is_none_or(|old| old == value));
        (!desired.is_empty()).then_some(desired)
    };
    let what = ObjectId::of::<cluster_api::Machine>(&remote.namespace().unwrap_or_default(), &machine.name);
    let mut part = part_of(&what, &machine.uid, json!({}));
    part.metadata.labels = desired(labels, &machine.labels);
    part.metadata.annotations = desired(annotations, &machine.annotations);
    Some(part)
}

/// The labels or annotations that may be copied to another object.
fn of_users(all: &BTreeMap<String, String>) -> BTreeMap<String, String> {
    all.iter().filter(|(key, _)| !is_reserved(key)).map(|(key, value)| (key.clone(), value.clone())).collect()
}

/// Whether a label or an annotation means something to Kubernetes, Cluster API, k0smotron or a deployment tool. On
/// another object it would confuse them.
fn is_reserved(key: &str) -> bool {
    let domain = key.split_once('/').map_or("", |(domain, _)| domain);
    let is = |name: &str| domain == name || domain.ends_with(&format!(".{name}"));
    let is_of_tool = is_tracking(key) || key == "app.kubernetes.io/managed-by";
    is("cluster.x-k8s.io") || is("k0smotron.io") || domain == "k8s.io" || is_of_tool
}

/// `remote-machine://<address>:<port>`, with brackets around an IPv6 address.
pub(super) fn provider_id(remote: &RemoteMachine) -> String {
    let address = remote.spec.desired_address().unwrap_or_default();
    let port = remote.spec.effective_port();
    if address.contains(':') && !address.starts_with('[') {
        format!("remote-machine://[{address}]:{port}")
    } else {
        format!("remote-machine://{address}:{port}")
    }
}

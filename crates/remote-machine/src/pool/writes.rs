//! The writes to a PooledRemoteMachine. Those that decide who gets the host name the version that was observed, so of
//! two RemoteMachines that want the same host only one succeeds.

use api::reasons::pooled_remote_machine::{clean, ready};
use api::{PooledRemoteMachine, RemoteMachine};
use cluster_api::Reason;
use cluster_api::names::ANNOTATION_BLOCK_MOVE;
use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::ResourceExt as _;
use reconcile::{Effect, Guard, ObjectId};
use serde_json::{Value, json};

use super::inventory::{awaited, is_lent, is_reserved, last_namespace};
use super::late::Pending;
use crate::hop::Hop;
use crate::names::{
    LAST_FAILURE, LAST_NAMESPACE, LOAN, MARK_CLEAN, MARK_REINSTALLED, NOT_CLEAN, NOT_UNDONE,
    PENDING_CLEAN_UP, SSH_HOST_KEY, USED_BY,
};

pub(crate) fn reserve<A>(host: &PooledRemoteMachine, remote: &RemoteMachine) -> Effect<A> {
    let to = json!({"name": remote.name_any(), "namespace": remote.namespace(), "uid": remote.uid()});
    set_status(host, &json!({"reserved": true, "machineRef": to}))
}

/// Clients of the Go implementation expect empty strings rather than no reference.
fn not_reserved() -> Value {
    json!({"reserved": false, "machineRef": {"name": "", "namespace": "", "uid": null}})
}

pub(super) fn release<A>(host: &PooledRemoteMachine) -> Effect<A> {
    set_status(host, &not_reserved())
}

/// The release by a RemoteMachine. Nothing else would correct the conditions of a paused host.
pub(crate) fn give_back<A>(host: &PooledRemoteMachine, now: Timestamp) -> Effect<A> {
    let mut status = not_reserved();
    if cluster_api::is_paused(None, &host.metadata) {
        let mut conditions = host.status.as_ref().map_or_default(|it| it.conditions.clone());
        conditions.retain(|it| it.type_ != clean::TYPE);
        for condition in conditions.iter_mut().filter(|it| it.type_ == ready::TYPE) {
            "False".clone_into(&mut condition.status);
            ready::UNAVAILABLE.name.clone_into(&mut condition.reason);
            condition.message = format!("the host {}", super::HostState::Paused);
            condition.last_transition_time = Time(now);
        }
        status["conditions"] = json!(conditions);
    }
    set_status(host, &status)
}

/// Why `clusterctl move` must not take a lent host or its RemoteMachine.
pub(crate) const BLOCKS_MOVE: &str = "clusterctl moves one namespace, but a host is lent from one namespace to \
    another; replace the Machine with one whose pool is in its own namespace";

/// Records what a RemoteMachine of another namespace is about to do to the host.
pub(crate) fn begin_loan<A>(host: &PooledRemoteMachine, loan: &Pending) -> Effect<A> {
    let annotations = json!({
        LOAN: json!(loan).to_string(),
        LAST_NAMESPACE: loan.remote_machine().namespace,
        ANNOTATION_BLOCK_MOVE: BLOCKS_MOVE,
    });
    annotate(host, Guard::Version(version(host)), &annotations)
}

pub(crate) fn end_loan<A>(host: &PooledRemoteMachine) -> Effect<A> {
    annotate(host, Guard::Version(version(host)), &without_loan(host, json!({})))
}

/// Adds the end of a loan to a patch of annotations. A reinstallation from before its end does not count.
fn without_loan(host: &PooledRemoteMachine, mut annotations: Value) -> Value {
    if is_lent(host) {
        for key in [LOAN, ANNOTATION_BLOCK_MOVE, MARK_REINSTALLED] {
            annotations[key] = Value::Null;
        }
    }
    annotations
}

/// Keeps the host out of the pool. If the user has called it clean before this moment, that no longer counts.
pub(crate) fn mark_dirty<A>(
    host: &PooledRemoteMachine,
    reason: Reason,
    why: &str,
    pending: Option<&Pending>,
) -> Effect<A> {
    let value = format!("{}: {why}", reason.name);
    let pending = host.annotations().get(LOAN).cloned().or_else(|| pending.map(|it| json!(it).to_string()));
    let annotations = json!({NOT_CLEAN: value, MARK_CLEAN: null, PENDING_CLEAN_UP: pending});
    annotate(host, Guard::Version(version(host)), &without_loan(host, annotations))
}

pub(super) fn mark_clean<A>(host: &PooledRemoteMachine) -> Effect<A> {
    annotate(host, Guard::Version(version(host)), &as_clean(host, false))
}

/// Records that the pool has run this cleanup. The built-in one undoes no other provider's bootstrap.
pub(super) fn mark_cleaned<A>(host: &PooledRemoteMachine, done: Option<&Pending>) -> Effect<A> {
    let is_built_in = host.spec.machine.clean_up_commands.is_none();
    let mut annotations = as_clean(host, is_built_in);
    if let Some(foreign) = done.filter(|it| is_built_in && it.facts.role.is_none()) {
        annotations[NOT_UNDONE] = foreign.remote_machine().name.into();
    }
    annotate(host, Guard::Version(version(host)), &annotations)
}

fn as_clean(host: &PooledRemoteMachine, only_of_k0s: bool) -> Value {
    let mut none = json!({
        NOT_CLEAN: null, MARK_CLEAN: null, USED_BY: null, PENDING_CLEAN_UP: null, LAST_NAMESPACE: last_namespace(host),
    });
    if !only_of_k0s {
        none[NOT_UNDONE] = Value::Null;
    }
    if is_reserved(host) { none } else { without_loan(host, none) }
}

/// Forgets all that is known of a host's past, unless it is reserved.
pub(super) fn mark_reinstalled<A>(host: &PooledRemoteMachine) -> Effect<A> {
    let mut none = json!({});
    if !is_reserved(host) {
        none = as_clean(host, false);
        for key in [LAST_NAMESPACE, LAST_FAILURE, SSH_HOST_KEY] {
            none[key] = Value::Null;
        }
    }
    none[MARK_REINSTALLED] = Value::Null;
    annotate(host, Guard::Version(version(host)), &none)
}

/// Keeps the annotation `used-by` current. That of a restored host stays until its RemoteMachine is back.
pub(super) fn record_user<A>(host: &PooledRemoteMachine, user: Option<&RemoteMachine>) -> Option<Effect<A>> {
    let desired = user.map(|user| format!("{}/{}", user.name_any(), host.uid().unwrap_or_default()));
    let is_due =
        desired.as_ref() != host.annotations().get(USED_BY) && (user.is_some() || awaited(host).is_none());
    let annotations = json!({USED_BY: desired, LAST_NAMESPACE: last_namespace(host)});
    is_due.then(|| annotate(host, Guard::Version(version(host)), &annotations))
}

/// Later RemoteMachines of this host accept only this key.
pub(crate) fn record_host_key<A>(host: &PooledRemoteMachine, hop: Hop, fingerprint: &str) -> Effect<A> {
    annotate(host, Guard::Uid(host.uid().unwrap_or_default()), &json!({hop.known_key(): fingerprint}))
}

pub(crate) fn set_last_failure<A>(host: &PooledRemoteMachine, time: Option<&str>) -> Effect<A> {
    annotate(host, Guard::Version(version(host)), &json!({LAST_FAILURE: time}))
}

pub(crate) fn set_not_undone<A>(host: &PooledRemoteMachine, by: Option<&str>) -> Effect<A> {
    annotate(host, Guard::Version(version(host)), &json!({NOT_UNDONE: by}))
}

fn set_status<A>(host: &PooledRemoteMachine, status: &Value) -> Effect<A> {
    Effect::PatchStatus { what: id(host), version: version(host), patch: json!({"status": status}) }
}

fn annotate<A>(host: &PooledRemoteMachine, guard: Guard, annotations: &Value) -> Effect<A> {
    Effect::Patch { what: id(host), guard, patch: json!({"metadata": {"annotations": annotations}}) }
}

fn id(host: &PooledRemoteMachine) -> ObjectId {
    ObjectId::of::<PooledRemoteMachine>(&host.namespace().unwrap_or_default(), &host.name_any())
}

fn version(host: &PooledRemoteMachine) -> String {
    host.resource_version().unwrap_or_default()
}

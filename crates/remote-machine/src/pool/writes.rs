//! The writes to a PooledRemoteMachine. Those that decide who gets the host name the version that was observed, so of
//! two RemoteMachines that want the same host only one succeeds.

use api::{PooledRemoteMachine, RemoteMachine};
use cluster_api::Reason;
use kube::ResourceExt as _;
use reconcile::{Effect, Guard, ObjectId};
use serde_json::{Value, json};

use super::inventory::awaited;
use super::late::Pending;
use crate::hop::Hop;
use crate::names::{LAST_FAILURE, MARK_CLEAN, NOT_CLEAN, NOT_UNDONE, PENDING_CLEAN_UP, USED_BY};

pub(crate) fn reserve<A>(host: &PooledRemoteMachine, remote: &RemoteMachine) -> Effect<A> {
    let to = json!({"name": remote.name_any(), "namespace": remote.namespace(), "uid": remote.uid()});
    set_status(host, &json!({"reserved": true, "machineRef": to}))
}

/// Clients of the Go implementation expect empty strings rather than no reference.
pub(crate) fn release<A>(host: &PooledRemoteMachine) -> Effect<A> {
    set_status(host, &json!({"reserved": false, "machineRef": {"name": "", "namespace": "", "uid": null}}))
}

/// Keeps the host out of the pool. If the user has called it clean before this moment, that no longer counts.
pub(crate) fn mark_dirty<A>(
    host: &PooledRemoteMachine,
    reason: Reason,
    why: &str,
    pending: Option<&Pending>,
) -> Effect<A> {
    let value = format!("{}: {why}", reason.name);
    let pending = pending.map(|it| json!(it).to_string());
    annotate(
        host,
        Guard::Version(version(host)),
        &json!({NOT_CLEAN: value, MARK_CLEAN: null, PENDING_CLEAN_UP: pending}),
    )
}

/// `only_of_k0s`: the built-in cleanup has run, which undoes no other provider's bootstrap.
pub(super) fn mark_clean<A>(host: &PooledRemoteMachine, only_of_k0s: bool) -> Effect<A> {
    let mut none = json!({NOT_CLEAN: null, MARK_CLEAN: null, USED_BY: null, PENDING_CLEAN_UP: null});
    if !only_of_k0s {
        none[NOT_UNDONE] = Value::Null;
    }
    annotate(host, Guard::Version(version(host)), &none)
}

/// Keeps the annotation `used-by` current. That of a restored host stays until its RemoteMachine is back.
pub(super) fn record_user<A>(host: &PooledRemoteMachine, user: Option<&RemoteMachine>) -> Option<Effect<A>> {
    let desired = user.map(|user| format!("{}/{}", user.name_any(), host.uid().unwrap_or_default()));
    let is_due =
        desired.as_ref() != host.annotations().get(USED_BY) && (user.is_some() || awaited(host).is_none());
    is_due.then(|| annotate(host, Guard::Version(version(host)), &json!({USED_BY: desired})))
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

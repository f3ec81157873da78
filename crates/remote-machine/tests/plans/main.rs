//! Which plan follows from an observation: one fact per test.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::needless_pass_by_value,
    reason = "a test ends at the first surprise, and passes what it makes"
)]

mod adoption;
mod bootstrap;
mod controllers;
mod deletion;
mod grants;
mod job;
mod keys;
mod pool;
mod service;
mod sites;
mod stored_formats;

use cluster_api::Validate as _;
use reconcile::ConditionStatus;
use remote_machine::machine::{Observed, Step, decide, plan};
use serde_json::{Value, json};

const FACTS: &str = r#"{"role":"worker","k0s":"/usr/local/bin/k0s","files":["/etc/k0s.token"]}"#;

/// A RemoteMachine that may be bootstrapped: everything exists, and the host key and the clean-up facts are recorded.
const READY_TO_RUN: &str = r#"
now: "2026-01-01T00:01:00Z"
remote:
  metadata:
    name: m
    namespace: ns
    uid: u
    generation: 1
    finalizers: [remotemachine.k0smotron.io/finalizer]
    annotations:
      k0smotron.io/ssh-host-key: SHA256:known
      k0smotron.io/host-owner: ns/m/u
      k0smotron.io/clean-up: '{"role":"worker","k0s":"/usr/local/bin/k0s","files":["/etc/k0s.token"]}'
  spec:
    address: 10.0.0.1
    sshKeyRef: { name: key }
  status:
    addresses: [{ type: ExternalIP, address: 10.0.0.1 }]
machine: { name: m, uid: mu, dataSecret: data, configKind: K0sWorkerConfig }
cluster: { infrastructureProvisioned: true }
input:
  key: { Ok: "1" }
  hostKeys: { Ok: "" }
  data: { Ok: { run: r1, steps: 3, facts: { role: worker, k0s: /usr/local/bin/k0s, files: [/etc/k0s.token] } } }
"#;

fn merge(into: &mut Value, from: Value) {
    match (into, from) {
        (Value::Object(into), Value::Object(from)) => {
            for (key, value) in from {
                if value.is_null() {
                    into.remove(&key);
                } else {
                    merge(into.entry(key).or_insert(Value::Null), value);
                }
            }
        }
        (into, from) => *into = from,
    }
}

/// The default RemoteMachine with changes; `null` removes a field.
fn with(changes: Value) -> Observed {
    let mut all: Value = serde_saphyr::from_str(READY_TO_RUN).unwrap();
    merge(&mut all, changes);
    let mut observed: Observed = serde_json::from_value(all).unwrap();
    observed.errors = observed.remote.errors();
    observed
}

fn annotated(key: &str, value: &Value) -> Value {
    json!({"remote": {"metadata": {"annotations": {key: value}}}})
}

fn deleting(mut changes: Value) -> Observed {
    changes["remote"]["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z".into();
    with(changes)
}

/// Adds a task that was started with the observed input.
fn task(observed: Observed, work: &str, state: Value, failures: u32) -> Observed {
    let mut value = serde_json::to_value(&observed).unwrap();
    let last = state.pointer("/Failed/failure").cloned();
    value["task"] = json!({"uid": "u", "work": work, "input": observed.input_digest(), "failures": failures, "last": last, "state": state});
    serde_json::from_value(value).unwrap()
}

fn failed(reason: &str) -> Value {
    json!({"Failed": {"failure": {"reason": reason, "message": "because"}, "at": "2026-01-01T00:00:58Z"}})
}

fn running(step: usize) -> Value {
    json!({"Running": {"phase": "Running", "step": step}})
}

fn refused(changes: Value, reason: &str) -> String {
    match decide(&with(changes)) {
        Step::Refuse(failure) => {
            assert_eq!(failure.reason.name(), reason, "{failure}");
            failure.message
        }
        step => panic!("{step:?}"),
    }
}

fn condition(observed: &Observed, type_: &str) -> (ConditionStatus, String, String) {
    let plan = plan(observed);
    let found = plan.conditions.into_iter().find(|condition| condition.type_ == type_).unwrap();
    (found.status, found.reason, found.message)
}

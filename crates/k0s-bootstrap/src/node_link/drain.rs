//! When the deletion of a Machine stops waiting for its Node (C-98).
//!
//! A time limit would also override the PodDisruptionBudget that protects the last replica on a healthy host. A host that is
//! dead runs nothing that a budget could protect, but its pods may never be evicted.

use std::time::Duration;

use api::reasons::machine::events;
use cluster_api::Machine;
use jiff::SignedDuration;
use reconcile::{Effect, Event, Guard, ObjectId, Plan, Requeue};
use serde_json::json;

use super::act::Action;
use super::observe::Observed;

pub(super) const SKIP_DRAIN: &str = "machine.cluster.x-k8s.io/exclude-node-draining";
/// The volumes of pods that were not evicted stay attached.
const SKIP_VOLUMES: &str = "machine.cluster.x-k8s.io/exclude-wait-for-node-volume-detach";
/// Longer than a reboot.
const GRACE_PERIOD: SignedDuration = SignedDuration::from_mins(10);
/// Changes of the Cluster trigger no Machine that has a Node.
const REQUEUE_AFTER: Duration = Duration::from_secs(20);

pub(super) fn is_due(observed: &Observed) -> bool {
    observed.machine.silent_since.is_some_and(|since| observed.now.duration_since(since) >= GRACE_PERIOD)
}

/// The plan for a deleted Machine whose Node is silent.
pub(super) fn plan(observed: &Observed) -> Plan<(), Action> {
    let machine = &observed.machine;
    // The Machine's conditions are old after a pause, or while Cluster API is down.
    let nodes = observed.nodes.as_ref().and_then(workload::Reach::yes);
    if !is_due(observed) || nodes.is_none_or(|nodes| nodes.iter().any(|it| it.ready)) {
        return Plan {
            requeue: Requeue::In(REQUEUE_AFTER),
            ..Plan::nothing("Wait", "the Node of the deleted Machine may come back")
        };
    }
    let node = machine.node.as_deref().unwrap_or_default();
    let message = format!("Node {node} has been unreachable for ten minutes, so its drain is skipped");
    Plan {
        effects: vec![Effect::Patch {
            what: ObjectId::of::<Machine>(&machine.namespace, &machine.name),
            guard: Guard::Version(machine.version.clone()),
            patch: json!({"metadata": {"annotations": {SKIP_DRAIN: "true", SKIP_VOLUMES: "true"}}}),
        }],
        events: vec![Event::normal(events::DRAIN_SKIPPED, message.clone())],
        ..Plan::nothing("SkipDrain", message)
    }
}

#[test]
fn c98_only_a_deleted_machine_whose_node_has_been_silent_for_ten_minutes_skips_its_drain() {
    let skips = |deleting: bool, node: &str, reachable: &str| {
        let condition = |kind, status, reason, at: &str| json!({"type": kind, "status": status, "reason": reason, "message": "", "lastTransitionTime": format!("2026-01-01T{at}:00Z")});
        let machine: Machine = serde_json::from_value(json!({
            "apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Machine",
            "metadata": {"name": "m", "deletionTimestamp": deleting.then_some("2026-01-01T00:00:00Z")},
            "spec": {"clusterName": "c", "bootstrap": {}, "infrastructureRef": {"apiGroup": "infrastructure.cluster.x-k8s.io", "kind": "RemoteMachine", "name": "m"}},
            "status": {"conditions": [condition("NodeReady", "Unknown", node, "11:50")]},
        }))
        .unwrap();
        let cluster = serde_json::from_value(json!({
            "apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Cluster", "metadata": {}, "spec": {},
            "status": {"conditions": [condition("RemoteConnectionProbe", "True", "ProbeSucceeded", reachable)]},
        }))
        .unwrap();
        let machine = super::observe::MachineFacts::new(&machine, Some(&cluster), None);
        !super::plan::plan(&Observed {
            now: "2026-01-01T12:00:00Z".parse().unwrap(),
            machine,
            nodes: Some(workload::Reach::Yes(Vec::new())),
        })
        .effects
        .is_empty()
    };
    assert!(skips(true, "NodeReadyUnknown", "01:00"));
    assert!(!skips(false, "NodeReadyUnknown", "01:00"));
    assert!(!skips(true, "NodeNotReady", "01:00") && !skips(true, "ConnectionDown", "01:00"));
    assert!(!skips(true, "NodeReadyUnknown", "11:55"), "the control plane has only just returned");
}

//! NetworkPolicies for connections to the pods of a cluster (H-61). What the pods connect to is not limited.
//! PodDisruptionBudgets for the same pods (H-29).

use std::collections::BTreeMap;

use api::defaults::{METRICS_PORT, NATS_PORT};
use k0s::quorum;
use kube::api::DynamicObject;
use serde_json::{Value, json};

use crate::desired::Desired;
use crate::observed::labels::Component;

/// The policy of the control plane pods, which listen at these ports for the API and for konnectivity.
pub fn of_control_plane(desired: &Desired<'_>, ports: (u16, u16)) -> Option<DynamicObject> {
    let settings = desired.spec.network_policies()?;
    let selector = desired.metadata.control_plane_selector();
    let clients = settings.api_from.as_ref().map(|peers| {
        let managers = namespaces(desired.manager_namespace.iter().chain(&desired.api_client_namespaces));
        peers.iter().map(|peer| json!(peer)).chain(managers).chain([pods(&selector)]).collect()
    });
    let mut rules = vec![rule(&[ports.0, ports.1], clients)];
    rules.extend(desired.runs_nats().then(|| rule(&[NATS_PORT], Some(vec![pods(&selector)]))));
    rules.extend(desired.spec.is_monitored().then(|| rule(&[METRICS_PORT], None)));
    let mut policy =
        policy(desired, &desired.names.control_plane(), Component::ControlPlane, &selector, &rules);
    if settings.api_from.is_some() {
        reconcile::stored_differently(&mut policy);
    }
    Some(policy)
}

/// The policy of the etcd pods.
pub fn of_etcd(desired: &Desired<'_>) -> Option<DynamicObject> {
    desired.spec.network_policies().filter(|_| desired.runs_etcd())?;
    let selector = desired.metadata.etcd_selector();
    let mut clients = vec![pods(&selector), pods(&desired.metadata.control_plane_selector())];
    clients.extend(namespaces(desired.manager_namespace.iter()));
    let jobs = [(snapshot_jobs::LABEL.to_owned(), "true".to_owned())].into();
    clients.extend(desired.spec.backup.is_some().then(|| pods(&jobs)));
    let rules = [rule(&[2379], Some(clients)), rule(&[2380], Some(vec![pods(&selector)]))];
    Some(policy(desired, &desired.names.etcd(), Component::Etcd, &selector, &rules))
}

fn pods(labels: &BTreeMap<String, String>) -> Value {
    json!({"podSelector": {"matchLabels": labels}})
}

fn namespaces<'a>(names: impl Iterator<Item = &'a String>) -> impl Iterator<Item = Value> {
    names.map(|name| json!({"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": name}}}))
}

/// Without peers it admits everybody.
fn rule(ports: &[u16], from: Option<Vec<Value>>) -> Value {
    let ports: Value = ports.iter().map(|port| json!({"port": port, "protocol": "TCP"})).collect();
    json!({"ports": ports, "from": from.map(Value::Array)})
}

fn policy(
    desired: &Desired<'_>,
    name: &str,
    component: Component,
    selector: &BTreeMap<String, String>,
    rules: &[Value],
) -> DynamicObject {
    let spec =
        json!({"podSelector": {"matchLabels": selector}, "policyTypes": ["Ingress"], "ingress": rules});
    desired.metadata.object(("networking.k8s.io/v1", "NetworkPolicy"), name, component, json!({"spec": spec}))
}

/// The budget of the control plane. A single pod needs none, because that would only block drains.
pub fn budget_of_control_plane(desired: &Desired<'_>) -> Option<DynamicObject> {
    let spec = json!({
        "selector": {"matchLabels": desired.metadata.control_plane_selector()},
        "maxUnavailable": 1,
        "unhealthyPodEvictionPolicy": "AlwaysAllow",
    });
    let helps = desired.spec.effective_replicas() > 1;
    helps.then(|| budget(desired, &desired.names.control_plane(), Component::ControlPlane, &spec))?
}

/// The budget of an etcd with so many voting members. It counts these and not the replicas of the StatefulSet, which
/// differ while a member is added or replaced.
pub fn budget_of_etcd(desired: &Desired<'_>, members: usize) -> Option<DynamicObject> {
    let spec = json!({
        "selector": {"matchLabels": desired.metadata.etcd_selector()},
        "minAvailable": quorum(members).max(members.saturating_sub(1)),
        "unhealthyPodEvictionPolicy": "IfHealthyBudget",
    });
    (members > 1).then(|| budget(desired, &desired.names.etcd(), Component::Etcd, &spec))?
}

/// The budget that refuses each eviction of the pods with the database, except that of a removed member.
pub fn budget_of_only_copy(desired: &Desired<'_>, removed: Option<String>) -> Option<DynamicObject> {
    let (name, component, selector) = if desired.runs_etcd() {
        (desired.names.etcd(), Component::Etcd, desired.metadata.etcd_selector())
    } else {
        (desired.names.control_plane(), Component::ControlPlane, desired.metadata.control_plane_selector())
    };
    let others = removed.map(
        |pod| json!([{"key": "statefulset.kubernetes.io/pod-name", "operator": "NotIn", "values": [pod]}]),
    );
    let spec = json!({
        "selector": {"matchLabels": selector, "matchExpressions": others},
        "maxUnavailable": 0,
        "unhealthyPodEvictionPolicy": "IfHealthyBudget",
    });
    budget(desired, &name, component, &spec)
}

fn budget(desired: &Desired<'_>, name: &str, component: Component, spec: &Value) -> Option<DynamicObject> {
    let kind = ("policy/v1", "PodDisruptionBudget");
    desired.spec.has_budgets().then(|| desired.metadata.object(kind, name, component, json!({"spec": spec})))
}

/// The policy of etcd, with the manager as a client of the peer port too.
pub fn admit_manager(mut policy: DynamicObject) -> DynamicObject {
    let rules = &mut policy.data["spec"]["ingress"];
    let clients = rules[0]["from"].as_array().cloned().unwrap_or_default();
    if let Some(peers) = rules[1]["from"].as_array_mut() {
        peers.extend(clients.into_iter().filter(|it| it["namespaceSelector"].is_object()));
    }
    policy
}

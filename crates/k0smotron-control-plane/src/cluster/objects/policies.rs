//! NetworkPolicies for connections to the pods of a cluster (H-61). What the pods connect to is not limited.
//! PodDisruptionBudgets for the same pods (H-29).

use std::collections::BTreeMap;

use api::defaults::{METRICS_PORT, NATS_PORT};
use k0s::quorum;
use kube::api::DynamicObject;
use serde_json::{Value, json};

use crate::cluster::model::labels::Component;
use crate::cluster::model::wanted::Wanted;

/// The policy of the control plane pods, which listen at these ports for the API and for konnectivity.
pub fn of_control_plane(wanted: &Wanted<'_>, ports: (u16, u16)) -> Option<DynamicObject> {
    let settings = wanted.spec.network_policies()?;
    let selector = wanted.origin.control_plane_selector();
    let clients = settings.api_from.as_ref().map(|peers| {
        let managers = namespaces(wanted.manager_namespace.iter().chain(&wanted.api_client_namespaces));
        peers.iter().map(|peer| json!(peer)).chain(managers).chain([pods(&selector)]).collect()
    });
    let mut rules = vec![rule(&[ports.0, ports.1], clients)];
    rules.extend(wanted.runs_nats().then(|| rule(&[NATS_PORT], Some(vec![pods(&selector)]))));
    rules.extend(wanted.spec.is_monitored().then(|| rule(&[METRICS_PORT], None)));
    let mut policy =
        policy(wanted, &wanted.names.control_plane(), Component::ControlPlane, &selector, &rules);
    if settings.api_from.is_some() {
        reconcile::stored_differently(&mut policy);
    }
    Some(policy)
}

/// The policy of the etcd pods.
pub fn of_etcd(wanted: &Wanted<'_>) -> Option<DynamicObject> {
    wanted.spec.network_policies().filter(|_| wanted.runs_etcd())?;
    let selector = wanted.origin.etcd_selector();
    let mut clients = vec![pods(&selector), pods(&wanted.origin.control_plane_selector())];
    clients.extend(namespaces(wanted.manager_namespace.iter()));
    let jobs = [(snapshot_jobs::LABEL.to_owned(), "true".to_owned())].into();
    clients.extend(wanted.spec.backup.is_some().then(|| pods(&jobs)));
    let rules = [rule(&[2379], Some(clients)), rule(&[2380], Some(vec![pods(&selector)]))];
    Some(policy(wanted, &wanted.names.etcd(), Component::Etcd, &selector, &rules))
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
    wanted: &Wanted<'_>,
    name: &str,
    component: Component,
    selector: &BTreeMap<String, String>,
    rules: &[Value],
) -> DynamicObject {
    let spec =
        json!({"podSelector": {"matchLabels": selector}, "policyTypes": ["Ingress"], "ingress": rules});
    wanted.origin.object(("networking.k8s.io/v1", "NetworkPolicy"), name, component, json!({"spec": spec}))
}

/// The budget of the control plane. A single pod needs none, because that would only block drains.
pub fn budget_of_control_plane(wanted: &Wanted<'_>) -> Option<DynamicObject> {
    let spec = json!({
        "selector": {"matchLabels": wanted.origin.control_plane_selector()},
        "maxUnavailable": 1,
        "unhealthyPodEvictionPolicy": "AlwaysAllow",
    });
    let helps = wanted.spec.effective_replicas() > 1;
    helps.then(|| budget(wanted, &wanted.names.control_plane(), Component::ControlPlane, &spec))?
}

/// The budget of an etcd with so many voting members. It counts these and not the replicas of the StatefulSet, which
/// differ while a member is added or replaced.
pub fn budget_of_etcd(wanted: &Wanted<'_>, members: usize) -> Option<DynamicObject> {
    let spec = json!({
        "selector": {"matchLabels": wanted.origin.etcd_selector()},
        "minAvailable": quorum(members).max(members.saturating_sub(1)),
        "unhealthyPodEvictionPolicy": "IfHealthyBudget",
    });
    (members > 1).then(|| budget(wanted, &wanted.names.etcd(), Component::Etcd, &spec))?
}

/// The budget that refuses each eviction of the pods with the database, except that of a removed member.
pub fn budget_of_only_copy(wanted: &Wanted<'_>, removed: Option<String>) -> Option<DynamicObject> {
    let (name, component, selector) = if wanted.runs_etcd() {
        (wanted.names.etcd(), Component::Etcd, wanted.origin.etcd_selector())
    } else {
        (wanted.names.control_plane(), Component::ControlPlane, wanted.origin.control_plane_selector())
    };
    let others = removed.map(
        |pod| json!([{"key": "statefulset.kubernetes.io/pod-name", "operator": "NotIn", "values": [pod]}]),
    );
    let spec = json!({
        "selector": {"matchLabels": selector, "matchExpressions": others},
        "maxUnavailable": 0,
        "unhealthyPodEvictionPolicy": "IfHealthyBudget",
    });
    budget(wanted, &name, component, &spec)
}

fn budget(wanted: &Wanted<'_>, name: &str, component: Component, spec: &Value) -> Option<DynamicObject> {
    let kind = ("policy/v1", "PodDisruptionBudget");
    wanted.spec.has_budgets().then(|| wanted.origin.object(kind, name, component, json!({"spec": spec})))
}

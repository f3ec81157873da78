//! The address in the status under which the API is reached.

use kube::api::DynamicObject;
use serde_json::{Value, json};

use crate::observed;
use crate::observed::facts::Object;
use crate::reconcile::plan;
use crate::tests::world::{exposed, with_keys, with_spec};

fn object(body: Value) -> DynamicObject {
    serde_json::from_value(body).unwrap()
}

/// The published address of a Service with these cluster IPs, beside a node with these addresses.
fn published(type_: &str, ips: &[&str], balancer: &Value, node: &Value) -> Option<String> {
    let spec = format!("version: v1.36.3+k0s.2\nstorage: {{type: kine}}\nservice: {{type: {type_}}}");
    let mut observed = exposed(with_keys(with_spec(&spec)));
    let service = json!({"metadata": {"name": "a"}, "spec": {"clusterIPs": ips},
        "status": {"loadBalancer": {"ingress": balancer}}});
    observed.services[0].fact = observed::facts::service(object(service)).unwrap();
    let node = json!({"metadata": {"name": "a"}, "status": {"addresses": node,
        "conditions": [{"type": "Ready", "status": "True"}]}});
    observed.nodes = vec![Object {
        name: "a".into(),
        fact: observed::facts::node(object(node)).unwrap(),
        ..Object::default()
    }];
    plan(&observed).status.unwrap().external_address
}

#[test]
fn a_node_port_is_published_in_the_preferred_ip_family_of_its_service() {
    let node = json!([
        {"type": "InternalIP", "address": "10.0.0.1"},
        {"type": "InternalIP", "address": "fd00::1"},
        {"type": "Hostname", "address": "a"},
    ]);
    let at = |ips: &[&str], node: &Value| published("NodePort", ips, &Value::Null, node);
    assert_eq!(at(&["fd96::a"], &node).as_deref(), Some("fd00::1"));
    assert_eq!(at(&["10.96.0.10"], &node).as_deref(), Some("10.0.0.1"));
    assert_eq!(at(&["fd96::a", "10.96.0.10"], &node).as_deref(), Some("fd00::1"));
    let ipv4_only = json!([{"type": "ExternalIP", "address": "192.0.2.1"}]);
    assert_eq!(at(&["fd96::a", "10.96.0.10"], &ipv4_only).as_deref(), Some("192.0.2.1"));
    assert_eq!(at(&["fd96::a"], &ipv4_only), None, "nothing listens there");
}

#[test]
fn a_balancer_is_published_in_the_preferred_ip_family_of_its_service() {
    let at = |ips: &[&str], balancer: &Value| published("LoadBalancer", ips, balancer, &Value::Null);
    let both = json!([{"ip": "192.0.2.7"}, {"ip": "2001:db8::7"}]);
    assert_eq!(at(&["fd96::a"], &both).as_deref(), Some("2001:db8::7"));
    assert_eq!(at(&["10.96.0.10", "fd96::a"], &both).as_deref(), Some("192.0.2.7"));
    assert_eq!(at(&["fd96::a"], &json!([{"hostname": "lb.example"}])).as_deref(), Some("lb.example"));
    assert_eq!(
        at(&["fd96::a"], &json!([{"ip": "192.0.2.7"}])).as_deref(),
        Some("192.0.2.7"),
        "better than none"
    );
}

#[test]
fn an_address_of_a_balancer_stays_while_it_is_listed() {
    let spec = "version: v1.36.3+k0s.2\nstorage: {type: kine}\nservice: {type: LoadBalancer}";
    let mut observed = exposed(with_keys(with_spec(spec)));
    let mut at = |balancers: &[&str]| {
        observed.services[0].fact.balancers = balancers.iter().map(ToString::to_string).collect();
        observed.status = plan(&observed).status.unwrap();
        observed.status.external_address.clone().unwrap()
    };
    assert_eq!(at(&["192.0.2.7", "192.0.2.8"]), "192.0.2.7");
    assert_eq!(at(&["192.0.2.8"]), "192.0.2.8", "its node is away");
    assert_eq!(at(&["192.0.2.7", "192.0.2.8"]), "192.0.2.8", "and back");
}

#[test]
fn a_service_is_read_although_its_condition_has_no_time() {
    let condition = json!({"type": "LoadBalancerPortsError", "status": "True", "reason": "A", "message": "", "lastTransitionTime": null});
    let status = json!({"conditions": [condition], "loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}});
    let service = serde_json::from_value(json!({"metadata": {"name": "a"}, "status": status})).unwrap();
    assert_eq!(observed::facts::service(service).unwrap().balancers, ["192.0.2.1"]);
}

//! The Service of the control plane.

use std::collections::BTreeMap;

use api::hosted::ServiceType;
use kube::api::DynamicObject;
use serde_json::{Value, json};

use crate::desired::Desired;
use crate::observed::facts::{Object, ServiceFact};
use crate::observed::labels::Component;

/// The Service. Cluster IPs, and node ports that the API server has chosen, are not set, so that they stay as they are.
pub(crate) fn service(desired: &Desired<'_>) -> DynamicObject {
    let spec = desired.spec.service.clone().unwrap_or_default();
    let type_ = desired.spec.service_type();
    let port = |name: &str, number: u16| {
        let mut port = json!({"name": name, "port": number, "protocol": "TCP", "targetPort": number});
        if desired.node_ports_are_chosen() {
            port["targetPort"] = json!(name);
        } else if type_ == ServiceType::NodePort {
            port["nodePort"] = json!(number);
        }
        port
    };
    let balanced = type_ == ServiceType::LoadBalancer;
    let outside = type_ != ServiceType::ClusterIp;
    let body = json!({"spec": {
        "type": type_,
        "selector": desired.metadata.control_plane_selector(),
        "ports": [port("api", desired.spec.api_port()), port("konnectivity", desired.spec.konnectivity_port())],
        "loadBalancerClass": spec.load_balancer_class.filter(|class| balanced && !class.is_empty()),
        "loadBalancerSourceRanges": Some(spec.load_balancer_source_ranges).filter(|all| balanced && !all.is_empty()),
        "externalTrafficPolicy": spec.external_traffic_policy.filter(|_| outside),
        "ipFamilyPolicy": spec.ip_family_policy,
        "ipFamilies": Some(spec.ip_families).filter(|all| !all.is_empty()),
    }});
    let mut labels: BTreeMap<_, _> = spec.labels;
    labels.extend(desired.metadata.labels(Component::ControlPlane));
    let mut annotations = desired.metadata.service_annotations();
    annotations.extend(spec.annotations);
    desired.metadata.object_with(("v1", "Service"), &desired.service_name(), labels, annotations, body)
}

/// The body of a headless Service with these ports, which also has the pods that are not Ready.
pub(crate) fn headless(selector: &BTreeMap<String, String>, ports: &[(&str, u16)]) -> Value {
    let port =
        |&(name, number)| json!({"name": name, "port": number, "protocol": "TCP", "targetPort": number});
    json!({"spec": {
        "type": "ClusterIP",
        "clusterIP": "None",
        "publishNotReadyAddresses": true,
        "selector": selector,
        "ports": ports.iter().map(port).collect::<Value>(),
    }})
}

/// Adds the node ports that the API server has chosen, if this is that Service. Velero restores only those that a field
/// manager owns, and kubeconfigs and workers need the same ones.
pub(crate) fn keep_node_ports(object: &mut DynamicObject, live: &Object<ServiceFact>) {
    let ports =
        object.data.pointer_mut("/spec/ports").filter(|_| object.metadata.name.as_ref() == Some(&live.name));
    for port in ports.and_then(Value::as_array_mut).into_iter().flatten() {
        if port["nodePort"].is_null()
            && let Some(number) = port["name"].as_str().and_then(|name| live.fact.node_ports.get(name))
        {
            port["nodePort"] = json!(number);
        }
    }
}

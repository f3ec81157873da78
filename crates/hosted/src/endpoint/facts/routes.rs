//! What the caches keep of Ingresses and TLSRoutes.

use api::HostedControlPlaneSpec;
use api::reasons::cluster::reconciled;
use cluster_api::{Reason, ValidationError};
use jiff::Timestamp;
use k8s_openapi::api::networking::v1::{IngressRule, IngressSpec};
use kube::ResourceExt as _;
use kube::api::DynamicObject;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::attempt::Attempt;
use crate::observed::facts::{Object, list, take};
use crate::observed::names::Names;

/// Users can edit routes, and each host name is compared with all others. Those in use come first.
const MOST_HOSTS: usize = 32;

/// API group, kind and plural of the routes of a Gateway.
pub const TLS_ROUTE: (&str, &str, &str) = ("gateway.networking.k8s.io", "TLSRoute", "tlsroutes");

/// What a reconcile observes about routes.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Routes {
    /// The Ingress and the TLSRoutes of the cluster, also those that it no longer needs.
    pub objects: Vec<Object<RouteFact>>,
    /// The `apiVersion` of TLSRoutes, if they are served.
    pub tls_route_version: Option<String>,
    /// What keeps the user's spec from being followed, although it has no error by itself.
    pub blocker: Option<RouteBlocker>,
    /// When to look whether it is gone, if that is not watched.
    pub retry: Option<Timestamp>,
    /// Host names that no route of this cluster may have.
    pub forbidden: Vec<String>,
    /// The user's spec, while the cluster keeps its address because the routes of that spec do not work yet.
    pub next: Option<Box<HostedControlPlaneSpec>>,
    /// The last handshake through the routes as they are now.
    pub attempt: Option<Attempt>,
}

/// Why routes cannot be created.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RouteBlocker {
    /// Another cluster has a host name.
    HostTaken(ValidationError),
    /// TLSRoutes are not served.
    GatewayApiMissing(ValidationError),
}

impl RouteBlocker {
    /// The reason of condition `Reconciled`, and the error.
    pub fn explained(&self) -> (Reason, &ValidationError) {
        match self {
            Self::HostTaken(error) => (reconciled::HOST_TAKEN, error),
            Self::GatewayApiMissing(error) => (reconciled::GATEWAY_API_MISSING, error),
        }
    }
}

/// A port of the Service.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Port {
    /// The port of the API server.
    Api,
    /// The port for the agents of konnectivity.
    Konnectivity,
}

impl Port {
    /// The name of the port in the Service.
    pub fn name(self) -> &'static str {
        match self {
            Self::Api => "api",
            Self::Konnectivity => "konnectivity",
        }
    }
}

/// A host name in a route.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Host {
    /// The port to which the host name leads.
    pub port: Port,
    pub name: String,
}

/// An Ingress or a TLSRoute.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct RouteFact {
    /// The route is an Ingress, whose status says nothing about its rules.
    pub is_ingress: bool,
    pub hosts: Vec<Host>,
    /// A Gateway has accepted it and found its Service.
    pub accepted: bool,
    /// The Gateway that accepts the route has seen its newest generation.
    pub current: bool,
    /// The first Gateway that refuses it, and why.
    pub refusal: Option<String>,
}

pub fn route(mut object: DynamicObject) -> anyhow::Result<RouteFact> {
    // The items of a list have no kind.
    if object.data["spec"].get("parentRefs").is_none() {
        return Ok(ingress(take(&mut object, "spec")?));
    }
    // k8s-openapi has no types of the Gateway API.
    let spec = &object.data["spec"];
    let cluster = object.labels().get("cluster").map_or("", String::as_str);
    let to_api = object.name_any() == Names::new(cluster).tls_route(Port::Api.name());
    let hosts = list(&spec["hostnames"]).filter_map(Value::as_str).map(|name| host(name.to_owned(), to_api));
    let mut fact = RouteFact { hosts: hosts.take(MOST_HOSTS).collect(), ..RouteFact::default() };
    // A controller that has stopped leaves its answer behind.
    let is_desired = |parent: &&Value| {
        list(&spec["parentRefs"]).any(|desired| desired["name"] == parent["parentRef"]["name"])
    };
    for parent in list(&object.data["status"]["parents"]).filter(is_desired) {
        let condition = |type_: &str, status: &str| {
            list(&parent["conditions"]).find(|one| one["type"] == type_ && one["status"] == status)
        };
        if let Some(refusal) = condition("Accepted", "False").or_else(|| condition("ResolvedRefs", "False")) {
            let [gateway, reason, message] =
                [&parent["parentRef"]["name"], &refusal["reason"], &refusal["message"]]
                    .map(|text| text.as_str().unwrap_or_default());
            let details = if message.is_empty() { String::new() } else { format!(" ({message})") };
            fact.refusal.get_or_insert(format!("Gateway {gateway}: {reason}{details}"));
        } else if let Some(accepted) = condition("Accepted", "True") {
            let observed = accepted["observedGeneration"].as_i64();
            fact.accepted = true;
            fact.current |= observed.is_none() || observed == object.metadata.generation;
        }
    }
    Ok(fact)
}

fn ingress(spec: IngressSpec) -> RouteFact {
    let of_rule = |rule: IngressRule| {
        let service = rule.http.and_then(|it| it.paths.into_iter().next()?.backend.service);
        let port = service.and_then(|it| it.port?.name);
        Some(host(rule.host?, port.as_deref() == Some(Port::Api.name())))
    };
    let hosts = spec.rules.into_iter().flatten().filter_map(of_rule).take(MOST_HOSTS).collect();
    RouteFact { is_ingress: true, hosts, ..RouteFact::default() }
}

fn host(name: String, to_api: bool) -> Host {
    Host { port: if to_api { Port::Api } else { Port::Konnectivity }, name }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    #[test]
    fn only_the_first_host_names_of_a_huge_route_are_kept() {
        let object = json!({"metadata": {"name": "a"}, "spec": {"rules": vec![json!({"host": "a"}); 1000]}});
        assert_eq!(
            super::route(serde_json::from_value(object).unwrap()).unwrap().hosts.len(),
            super::MOST_HOSTS
        );
    }
}

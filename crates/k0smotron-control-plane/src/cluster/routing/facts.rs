//! What the caches keep of Ingresses and TLSRoutes.

use kube::ResourceExt as _;
use kube::api::DynamicObject;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::cluster::names::Names;

/// Users can edit routes, and each host name is compared with all others. Those in use come first.
const MOST_HOSTS: usize = 32;

/// A port of the Service.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Port {
    /// That of the API server.
    Api,
    /// That for the agents of konnectivity.
    Konnectivity,
}

impl Port {
    /// Its name in the Service.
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
    /// Where it leads.
    pub port: Port,
    /// The name.
    pub name: String,
}

/// An Ingress or a TLSRoute.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct RouteFact {
    /// It is an Ingress, whose status says nothing about its rules.
    pub is_ingress: bool,
    /// Its host names.
    pub hosts: Vec<Host>,
    /// A Gateway has accepted it and found its Service.
    pub accepted: bool,
    /// That Gateway has seen its newest generation.
    pub current: bool,
    /// The first Gateway that refuses it, and why.
    pub refusal: Option<String>,
}

/// Reads one of them.
#[allow(clippy::unnecessary_wraps, clippy::needless_pass_by_value)] // the signature that a cache needs
pub fn route(object: DynamicObject) -> anyhow::Result<RouteFact> {
    let spec = &object.data["spec"];
    // The items of a list have no kind.
    let is_ingress = spec.get("parentRefs").is_none();
    let host = |name: &Value, to_api: bool| {
        Some(Host {
            port: if to_api { Port::Api } else { Port::Konnectivity },
            name: name.as_str()?.to_owned(),
        })
    };
    let of_rules = list(&spec["rules"]).filter_map(|rule| {
        host(
            &rule["host"],
            rule["http"]["paths"][0]["backend"]["service"]["port"]["name"] == Port::Api.name(),
        )
    });
    let cluster = object.labels().get("cluster").map_or("", String::as_str);
    let to_api = object.name_any() == Names::new(cluster).tls_route(Port::Api.name());
    let hosts = of_rules
        .chain(list(&spec["hostnames"]).filter_map(|name| host(name, to_api)))
        .take(MOST_HOSTS)
        .collect();
    let mut fact = RouteFact { is_ingress, hosts, ..RouteFact::default() };
    // A controller that has stopped leaves its answer behind.
    let is_wanted = |parent: &&Value| {
        list(&spec["parentRefs"]).any(|wanted| wanted["name"] == parent["parentRef"]["name"])
    };
    for parent in list(&object.data["status"]["parents"]).filter(is_wanted) {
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

fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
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

//! The Ingress, or the two TLSRoutes, that lead from the host names of a cluster to its Service.

use api::HostedControlPlaneSpec;
use api::hosted::{Gateway, Ingress, ParentRef};
use kube::api::DynamicObject;
use serde_json::{Value, json};

use crate::cluster::labels::Component;
use crate::cluster::routing::{Routes, TLS_ROUTE};
use crate::cluster::wanted::Wanted;

/// The routes for the address in use, and for the one that is being tried. If both need the same object, it gets the
/// host names of both and the newer settings.
pub fn routes(wanted: &Wanted<'_>, seen: &Routes) -> Vec<DynamicObject> {
    let specs = || seen.next.as_deref().into_iter().chain([wanted.spec]);
    let mut all = Vec::new();
    let deployed =
        |spec: &&HostedControlPlaneSpec| spec.ingress.as_ref().is_some_and(|it| it.deploy != Some(false));
    if let Some(settings) = specs().filter(deployed).find_map(|spec| spec.ingress.as_ref()) {
        all.push(ingress(wanted, settings, &backends(wanted, specs().filter(deployed))));
    }
    if let Some(settings) = specs().find_map(|spec| spec.gateway.as_ref())
        && let Some(version) = &seen.tls_route_version
    {
        let backends = backends(wanted, specs().filter(|spec| spec.gateway.is_some()));
        all.extend(backends.iter().map(|backend| tls_route(wanted, version, settings, backend)));
    }
    all
}

/// A port of the Service, and the host names that lead to it.
struct Backend<'a> {
    name: &'static str,
    port: u16,
    hosts: Vec<&'a str>,
}

fn backends<'a>(
    wanted: &Wanted<'_>,
    specs: impl Iterator<Item = &'a HostedControlPlaneSpec>,
) -> [Backend<'a>; 2] {
    let mut backends = [("api", wanted.spec.api_port()), ("konnectivity", wanted.spec.konnectivity_port())]
        .map(|(name, port)| Backend { name, port, hosts: Vec::new() });
    for routing in specs.filter_map(HostedControlPlaneSpec::routing) {
        for (index, host) in [routing.api_host, routing.konnectivity_host].into_iter().enumerate() {
            if backends.iter().all(|backend| !backend.hosts.contains(&host)) {
                backends[index].hosts.push(host);
            }
        }
    }
    backends
}

/// It has no `tls`, because that would make the ingress controller terminate TLS.
fn ingress(wanted: &Wanted<'_>, settings: &Ingress, backends: &[Backend<'_>]) -> DynamicObject {
    let mut rules = Vec::new();
    for backend in backends {
        let service = json!({"name": wanted.service_name(), "port": {"number": backend.port}});
        let paths = json!([{"path": "/", "pathType": "Prefix", "backend": {"service": service}}]);
        rules.extend(backend.hosts.iter().map(|host| json!({"host": host, "http": {"paths": paths}})));
    }
    let class = settings.class_name.as_ref().filter(|class| !class.is_empty());
    let mut annotations = wanted.origin.service_annotations();
    annotations.extend(settings.annotations.clone());
    wanted.origin.object_with(
        ("networking.k8s.io/v1", "Ingress"),
        &wanted.names.ingress(),
        wanted.origin.labels(Component::Ingress),
        annotations,
        json!({"spec": {"ingressClassName": class, "rules": rules}}),
    )
}

/// An apply replaces its lists as a whole, so they contain the defaults of the Gateway API.
fn tls_route(wanted: &Wanted<'_>, version: &str, settings: &Gateway, backend: &Backend<'_>) -> DynamicObject {
    let parent = |parent: &ParentRef| -> Value {
        let group = parent.group.clone().or(Some(TLS_ROUTE.0.to_owned()));
        let kind = parent.kind.clone().or(Some("Gateway".to_owned()));
        json!(ParentRef { group, kind, ..parent.clone() })
    };
    let service = json!({"group": "", "kind": "Service", "name": wanted.service_name(), "port": backend.port, "weight": 1});
    let body = json!({"spec": {
        "parentRefs": settings.parent_refs.iter().map(parent).collect::<Vec<_>>(),
        "hostnames": backend.hosts,
        "rules": [{"backendRefs": [service]}],
    }});
    let mut labels = settings.labels.clone();
    labels.extend(wanted.origin.labels(Component::Ingress));
    let name = wanted.names.tls_route(backend.name);
    wanted.origin.object_with((version, TLS_ROUTE.1), &name, labels, settings.annotations.clone(), body)
}

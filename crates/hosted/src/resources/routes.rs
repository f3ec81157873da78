//! The Ingress, or the two TLSRoutes, that lead from the host names of a cluster to its Service.

use api::HostedControlPlaneSpec;
use api::hosted::{Gateway, Ingress, ParentRef};
use kube::api::DynamicObject;
use serde_json::{Value, json};

use crate::desired::Desired;
use crate::endpoint::facts::routes::{Host, Port, Routes, TLS_ROUTE};
use crate::observed::labels::Component;

/// An Ingress or a TLSRoute.
pub struct Route<'a> {
    pub name: String,
    pub hosts: Vec<Host>,
    pub kind: Kind<'a>,
}

/// The kind of a route, with its settings.
pub enum Kind<'a> {
    Ingress(&'a Ingress),
    /// The TLSRoute to this port, in this `apiVersion`.
    Tls(&'a Gateway, Port, &'a str),
}

/// The routes for the address in use, and for the one that is being tried. If both need the same object, it gets the
/// host names of both and the newer settings. `with_former`: they keep the host names that they have.
pub fn desired_routes<'a>(desired: &Desired<'a>, observed: &'a Routes, with_former: bool) -> Vec<Route<'a>> {
    let specs = observed.next.as_deref().into_iter().chain([desired.spec]);
    let mut all: Vec<Route<'a>> = Vec::new();
    for new in specs.flat_map(|spec| routes_of(spec, desired, observed)) {
        match all.iter_mut().find(|route| route.name == new.name) {
            Some(route) => route.add(&new.hosts),
            None => all.push(new),
        }
    }
    for route in &mut all {
        if let Some(live) = observed.objects.iter().find(|live| with_former && live.name == route.name) {
            route.add(&live.fact.hosts);
        }
        route.hosts.retain(|host| !observed.forbidden.contains(&host.name));
        // JSON patches find those in use by their index.
        let in_use = |host: &Host| {
            desired
                .spec
                .routing()
                .is_some_and(|it| [it.api_host, it.konnectivity_host].contains(&&*host.name))
        };
        route.hosts.sort_by_cached_key(|host| (!in_use(host), host.clone()));
    }
    // Without a host name it would get all traffic of the Gateway.
    all.retain(|route| !route.hosts.is_empty());
    all
}

fn routes_of<'a>(
    spec: &'a HostedControlPlaneSpec,
    desired: &Desired<'_>,
    observed: &'a Routes,
) -> Vec<Route<'a>> {
    let Some(routing) = spec.routing() else { return Vec::new() };
    let hosts = [(Port::Api, routing.api_host), (Port::Konnectivity, routing.konnectivity_host)]
        .map(|(port, name)| Host { port, name: name.to_owned() });
    match (&spec.ingress, &spec.gateway, &observed.tls_route_version) {
        (Some(ingress), ..) if ingress.deploy != Some(false) => {
            vec![Route { name: desired.names.ingress(), hosts: hosts.into(), kind: Kind::Ingress(ingress) }]
        }
        (None, Some(gateway), Some(version)) => {
            let route = |host: Host| Route {
                name: desired.names.tls_route(host.port.name()),
                kind: Kind::Tls(gateway, host.port, version),
                hosts: vec![host],
            };
            hosts.map(route).into()
        }
        _ => Vec::new(),
    }
}

impl Route<'_> {
    fn add(&mut self, hosts: &[Host]) {
        for host in hosts {
            if self.hosts.iter().all(|known| known.name != host.name) {
                self.hosts.push(host.clone());
            }
        }
    }

    pub fn object(&self, desired: &Desired<'_>) -> DynamicObject {
        match self.kind {
            Kind::Ingress(settings) => self.ingress(desired, settings),
            Kind::Tls(settings, port, version) => self.tls_route(desired, settings, port, version),
        }
    }

    /// The Ingress has no `tls`, because that would make the ingress controller terminate TLS.
    fn ingress(&self, desired: &Desired<'_>, settings: &Ingress) -> DynamicObject {
        let rule = |host: &Host| {
            let service = json!({"name": desired.service_name(), "port": {"name": host.port.name()}});
            let path = json!({"path": "/", "pathType": "Prefix", "backend": {"service": service}});
            json!({"host": host.name, "http": {"paths": [path]}})
        };
        let class = settings.class_name.as_ref().filter(|class| !class.is_empty());
        let body = json!({"spec": {"ingressClassName": class, "rules": self.hosts.iter().map(rule).collect::<Value>()}});
        let mut annotations = desired.metadata.service_annotations();
        annotations.extend(settings.annotations.clone());
        let labels = desired.metadata.labels(Component::Ingress);
        desired.metadata.object_with(
            ("networking.k8s.io/v1", "Ingress"),
            &self.name,
            labels,
            annotations,
            body,
        )
    }

    /// An apply replaces its lists as a whole, so they contain the defaults of the Gateway API.
    fn tls_route(
        &self,
        desired: &Desired<'_>,
        settings: &Gateway,
        port: Port,
        version: &str,
    ) -> DynamicObject {
        let parent = |parent: &ParentRef| {
            let group = parent.group.clone().or(Some(TLS_ROUTE.0.to_owned()));
            let kind = parent.kind.clone().or(Some("Gateway".to_owned()));
            json!(ParentRef { group, kind, ..parent.clone() })
        };
        let port = match port {
            Port::Api => desired.spec.api_port(),
            Port::Konnectivity => desired.spec.konnectivity_port(),
        };
        let service = json!({"group": "", "kind": "Service", "name": desired.service_name(), "port": port, "weight": 1});
        let body = json!({"spec": {
            "parentRefs": settings.parent_refs.iter().map(parent).collect::<Value>(),
            "hostnames": self.hosts.iter().map(|host| host.name.as_str()).collect::<Value>(),
            "rules": [{"backendRefs": [service]}],
        }});
        let mut labels = settings.labels.clone();
        labels.extend(desired.metadata.labels(Component::Ingress));
        desired.metadata.object_with(
            (version, TLS_ROUTE.1),
            &self.name,
            labels,
            settings.annotations.clone(),
            body,
        )
    }
}

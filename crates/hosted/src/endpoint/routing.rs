//! Clusters behind an Ingress or a Gateway (H-39, H-40): what is known of their routes, and whether these work.
//!
//! A running cluster gets a new host name in two steps. First routes are added for it, while everything else keeps the
//! recorded address. Pods, kubeconfig and workers follow when a handshake through these routes has reached the
//! cluster. The former routes go last.

mod host_names;

use api::hosted::RoutingStatus;
use api::reasons::cluster::control_plane_exposed as exposed;
use api::{HostedCluster, HostedControlPlaneSpec};
use cluster_api::Reason;
use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use serde_json::json;
use workload::Handshake;

use super::facts::routes::TLS_ROUTE;
use crate::observed::Observed;

pub(crate) use host_names::claimed;
pub use host_names::{changed_hosts, other_owner, wants_any};

/// Annotation of a Cluster, by users: with `true`, the cluster moves to new host names without a handshake, for names
/// that the manager cannot reach.
const SKIP_CHECK: &str = "k0smotron.io/skip-route-check";

/// The spec whose routes are checked.
pub fn target(observed: &Observed) -> &HostedControlPlaneSpec {
    observed.routes.next.as_deref().unwrap_or(&observed.spec)
}

/// A digest of all settings that may decide whether the routes work.
pub fn settings(observed: &Observed) -> String {
    let spec = target(observed);
    let mut all =
        vec![json!(spec.ingress), json!(spec.gateway), json!(observed.metadata.service_annotations())];
    let of_routes =
        spec.patches.iter().filter(|patch| ["Ingress", TLS_ROUTE.1].contains(&&*patch.target.kind));
    all.extend(of_routes.map(|patch| json!(patch)));
    k0s::digest(&all.into())
}

/// Whether the status says that a handshake with these settings has passed.
pub fn was_verified(observed: &Observed) -> bool {
    let status = observed.status.routing.as_ref();
    status.is_some_and(|status| status.verified == Some(true) && status.checked == Some(settings(observed)))
}

/// Why a running cluster does not move to the address that is being tried. Here a doubt is enough, because a mistyped name
/// would cut off its workers.
pub fn why_not_move(observed: &Observed) -> Option<String> {
    let routing = observed.routes.next.as_ref()?.routing()?;
    if let Some((_, message)) = problem(observed) {
        return Some(message);
    }
    let verified =
        observed.routes.attempt.as_ref().map_or_else(|| was_verified(observed), |last| last.again.is_none());
    if verified || observed.metadata.annotations.get(SKIP_CHECK).is_some_and(|value| value == "true") {
        return None;
    }
    let address = format!("{}:{}", routing.api_host, routing.port);
    Some(match doubt(observed) {
        Some(doubt) => format!(
            "the new address is {address}, but {doubt}; check its DNS record. If only the manager cannot \
             reach the address, set the annotation {SKIP_CHECK}: \"true\""
        ),
        None if observed.ready() == 0 => format!("{address} is tried as soon as a pod is Ready"),
        None => format!("{address} is being tried"),
    })
}

/// Why the routes do not work: reason and message of condition `ControlPlaneExposed`.
pub fn problem(observed: &Observed) -> Option<(Reason, String)> {
    let spec = target(observed);
    let routing = spec.routing()?;
    if spec.gateway.is_some()
        && let Some(problem) = routing.hosts().iter().find_map(|(_, host)| not_accepted(observed, host))
    {
        return Some(problem);
    }
    let attempt = observed.routes.attempt.as_ref()?;
    let address = format!("{}:{}", routing.api_host, routing.port);
    match &attempt.result {
        Handshake::Foreign(_) | Handshake::Broken if attempt.early => {
            Some((exposed::WAITING_FOR_ROUTE, format!("{address} does not lead to this cluster yet")))
        }
        Handshake::Foreign(subject) => {
            let remedy = if spec.gateway.is_some() {
                "check that the name resolves to the Gateway, and that its listener has the TLS mode Passthrough"
            } else {
                "check spec.ingress.className, and enable TLS passthrough in the ingress controller and in \
                 spec.ingress.annotations"
            };
            let message = format!(
                "{address} answers with the certificate {subject:?}, which the CA of this cluster has not signed; {remedy}"
            );
            Some((exposed::TLS_NOT_PASSED_THROUGH, message))
        }
        Handshake::Passed | Handshake::Broken | Handshake::Unreachable => None,
    }
}

/// Why no Gateway serves this host name.
fn not_accepted(observed: &Observed, host: &str) -> Option<(Reason, String)> {
    if observed.routes.tls_route_version.is_none() {
        let message = "TLSRoutes are not served; install the CRDs of the Gateway API".to_owned();
        return Some((exposed::ROUTE_NOT_ACCEPTED, message));
    }
    let mut routes = observed.routes.objects.iter().filter(|route| !route.fact.is_ingress);
    let Some(route) = routes.find(|route| route.fact.hosts.iter().any(|one| one.name == host)) else {
        return Some((exposed::WAITING_FOR_ROUTE, format!("the TLSRoute for {host} is being created")));
    };
    let (name, fact) = (&route.name, &route.fact);
    // An answer about a former generation is good enough for a condition, but not for a change of the address.
    if fact.accepted && (fact.current || observed.routes.next.is_none()) {
        return None;
    }
    Some(match fact.refusal.as_ref().filter(|_| !fact.accepted) {
        Some(refusal) => (exposed::ROUTE_NOT_ACCEPTED, format!("TLSRoute {name} is refused by {refusal}")),
        None => (
            exposed::WAITING_FOR_ROUTE,
            format!(
                "no Gateway has accepted TLSRoute {name} yet; check that those in spec.gateway.parentRefs exist and have a controller"
            ),
        ),
    })
}

/// What the manager could not find out, for the message of a condition that is true.
pub fn doubt(observed: &Observed) -> Option<&'static str> {
    match observed.routes.attempt.as_ref()?.result {
        Handshake::Unreachable => {
            Some("the manager cannot connect to it, so it does not know whether TLS is passed through")
        }
        Handshake::Broken => {
            Some("the manager gets no certificate from it, so it does not know whether TLS is passed through")
        }
        Handshake::Passed | Handshake::Foreign(_) => None,
    }
}

/// The host names in the routes of the cluster, and in the specs that it follows and tries.
pub fn host_names(observed: &Observed) -> Vec<String> {
    let routings = [observed.spec.routing(), target(observed).routing()];
    let desired = routings.iter().flatten().flat_map(|routing| [routing.api_host, routing.konnectivity_host]);
    let routed = observed.routes.objects.iter().flat_map(|route| &route.fact.hosts).map(|host| &*host.name);
    let mut all: Vec<_> = desired.chain(routed).map(str::to_owned).collect();
    all.sort();
    all.dedup();
    all
}

/// Whether admission has seen a host name, in the user's spec or in a route. One that is only in the recorded spec has
/// passed no policy, because users can edit that Secret.
pub fn was_admitted(observed: &Observed, cluster: &HostedCluster, host: &str) -> bool {
    wants_any(cluster, &[host])
        || observed.status.routing.iter().flat_map(|routing| &routing.host_names).any(|held| held == host)
        || observed
            .routes
            .objects
            .iter()
            .flat_map(|route| &route.fact.hosts)
            .any(|routed| routed.name == host)
}

/// `status.routing`. A host name stays the cluster's own for as long as a route has it.
pub fn status(observed: &Observed, former_unused_since: Option<Timestamp>) -> Option<RoutingStatus> {
    let mut host_names = host_names(observed);
    host_names.retain(|host| !observed.routes.forbidden.contains(host));
    let known = observed.status.routing.clone().unwrap_or_default();
    let (checked, verified) = match &observed.routes.attempt {
        Some(attempt) => (Some(attempt.digest.clone()), attempt.again.is_none().then_some(true)),
        None => (known.checked, known.verified),
    };
    let former_unused_since = former_unused_since.map(Time);
    (!host_names.is_empty()).then_some(RoutingStatus { host_names, checked, verified, former_unused_since })
}

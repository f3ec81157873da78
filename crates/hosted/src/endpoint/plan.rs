//! The Service that comes before all other objects, and the routes that a cluster no longer needs or must not have.

pub mod former_routes;

use k8s_openapi::api::networking::v1::Ingress;
use kube::api::{ApiResource, GroupVersionKind};
use reconcile::{Effect, ObjectId};

use super::exposure::Exposure;
use super::facts::routes::{RouteFact, TLS_ROUTE};
use super::routing;
use crate::action::Action;
use crate::observed::Observed;
use crate::observed::facts::Object;
use crate::plan::ClusterPlan;
use crate::proposal::{Proposal, Step};
use crate::resources;
use crate::resources::plan::prune;
use crate::resources::routes::desired_routes;
use crate::situation::Situation;

pub(crate) fn prune(situation: &Situation<'_>) -> Vec<Effect<Action>> {
    let (observed, desired) = (situation.observed, &situation.desired);
    let needed = desired_routes(desired, &observed.routes, false);
    let are_due = former_routes::are_due(situation);
    delete_routes(observed, |route| {
        needed.iter().all(|needed| needed.name != route.name) && (are_due || is_forbidden(observed, route))
    })
}

/// For a cluster whose spec is rejected: the routes with a host name of another cluster.
pub(crate) fn give_way(observed: &Observed) -> Vec<Effect<Action>> {
    delete_routes(observed, |route| is_forbidden(observed, route))
}

fn is_forbidden(observed: &Observed, route: &Object<RouteFact>) -> bool {
    route.fact.hosts.iter().any(|host| observed.routes.forbidden.contains(&host.name))
}

fn delete_routes(observed: &Observed, which: impl Fn(&Object<RouteFact>) -> bool) -> Vec<Effect<Action>> {
    let delete = |route: &Object<RouteFact>| {
        let mut what = ObjectId::of::<Ingress>(&observed.metadata.namespace, &route.name);
        if !route.fact.is_ingress {
            let (group, version) = observed.routes.tls_route_version.as_ref()?.split_once('/')?;
            let kind = GroupVersionKind::gvk(group, version, TLS_ROUTE.1);
            what.resource = ApiResource::from_gvk_with_plural(&kind, TLS_ROUTE.2);
        }
        Some(Effect::Delete { what, uid: route.uid.clone() })
    };
    observed
        .routes
        .objects
        .iter()
        .filter(|route| !route.deleting && which(route))
        .filter_map(delete)
        .collect()
}

/// Writes only the finalizer, the Service and the CAs until the Service has an address, which the rest needs.
pub(crate) fn open<'a>(situation: &'a Situation<'a>) -> Proposal<'a> {
    if situation.service.is_some() {
        return Proposal::default();
    }
    let write = |plan: &mut ClusterPlan, _| plan.effects = resources::plan::open(situation);
    Proposal::step(Step::new("Open", "creating the Service and the CAs", write))
}

pub(crate) fn await_address<'a>(situation: &Situation<'_>) -> Proposal<'a> {
    let proposal = match &situation.exposure {
        Exposure::Waiting(reason, message) => Proposal::wait(reason.name, message),
        Exposure::Known(_) => Proposal::default(),
    };
    let former_service = prune::former_service_timer(situation);
    proposal.again_at(situation.observed, situation.exposure_timer.into_iter().chain(former_service))
}

pub(crate) fn await_routes<'a>(situation @ Situation { observed, .. }: &Situation<'_>) -> Proposal<'a> {
    // Without a Ready pod no handshake is tried.
    let handshake = observed.routes.attempt.as_ref().filter(|_| observed.ready() > 0).and_then(|it| it.again);
    let later = handshake.into_iter().chain(former_routes::until(situation)).filter(|at| *at > observed.now);
    routing::problem(observed)
        .map_or_default(|(reason, message)| Proposal::wait(reason.name, message))
        .again_at(observed, later.chain(observed.routes.retry))
}

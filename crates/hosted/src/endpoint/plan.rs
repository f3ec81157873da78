//! Deletes the routes that a cluster no longer needs or must not have.

pub mod former_routes;

use k8s_openapi::api::networking::v1::Ingress;
use kube::api::{ApiResource, GroupVersionKind};
use reconcile::{Effect, ObjectId};

use super::facts::routes::{RouteFact, TLS_ROUTE};
use crate::action::Action;
use crate::observed::Observed;
use crate::observed::facts::Object;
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

//! A tunnel of the Go implementation, which is used but never changed (T-24).
//!
//! New controllers get no manifest. The client stays all the same, because k0s prunes only stacks whose directory it has.

use api::reasons::k0s_control_plane::tunnel_ready as reasons;
use cluster_api::Reason;
use cluster_api::conditions::is_true;
use cluster_api::names::{LABEL_CLUSTER_NAME, kubeconfig_secret};
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::{Secret, Service};
use reconcile::{Effect, Guard, ObjectId};
use serde_json::json;
use takeover::tunnel::{KEPT, Kept};
use workload::keys::{self, DesiredKeys, Route};

use super::decide::{Step, not_taken_over};
use super::kubeconfigs::{REACHED_THROUGH, TUNNEL};
use super::plan::{delete, delete_own};
use super::{FIELD, SERVER, name, stored};
use crate::action::Action;
use crate::observed::{Observed, machines_of_go};

pub fn record(observed: &Observed) -> Option<Kept> {
    Kept::read(observed.tunnel.secret.as_ref()?.annotation(KEPT))
}

/// The patch that takes the tunnel over. It is due again if Go has run in the meantime and changed the tunnel.
pub fn mark(observed: &Observed) -> Option<Effect<Action>> {
    let (spec, former) = (&observed.object.spec.k0s_config_spec, record(observed));
    let secret = spec.tunnel().and(observed.tunnel.secret.as_ref())?;
    let newest = machines_of_go(observed).max_by_key(|it| it.created());
    if not_taken_over(observed).is_none() && (former.is_none() || newest.is_none()) {
        return None;
    }
    let machine = newest.or(observed.machines.first());
    let found = machine.and_then(|it| it.config.as_ref()?.fact.tunnel.clone()).or_else(|| Kept::of(spec))?;
    (former.as_ref() != Some(&found)).then(|| Effect::Patch {
        what: ObjectId::of::<Secret>(observed.namespace(), secret.name()),
        guard: Guard::Uid(secret.uid().to_owned()),
        patch: json!({"metadata": {
            "labels": {LABEL_CLUSTER_NAME: observed.cluster_name()},
            "annotations": {KEPT: json!(found).to_string()},
        }}),
    })
}

pub(crate) fn decide(observed: &Observed, kept: &Kept) -> Step<'static> {
    match observed.object.spec.k0s_config_spec.tunnel().map(|desired| kept.change(desired)) {
        Some(None) => Step::Keep,
        Some(Some((field, former))) => Step::Refuse(
            reasons::CHANGE_REFUSED,
            format!(
                "{FIELD}.{field}: a tunnel that the Go manager created cannot change; set it back to {former}"
            ),
        ),
        None if cluster_api_connects(observed) && !leads_through(observed, kept) => Step::Remove,
        None => Step::Refuse(
            reasons::STILL_NEEDED,
            format!(
                "{FIELD}.enabled: Cluster API does not reach the cluster at its endpoint, so the tunnel stays open; enable \
                 it again, or make the endpoint reachable and delete Secret {}",
                kubeconfig_secret(observed.cluster_name())
            ),
        ),
    }
}

fn cluster_api_connects(observed: &Observed) -> bool {
    let status = observed.cluster.as_ref().and_then(|it| it.status.as_ref());
    status.is_some_and(|it| is_true(&it.conditions, "RemoteConnectionProbe"))
}

/// Whether the kubeconfig of Cluster API takes the tunnel. Under Go, users had to arrange that themselves.
fn leads_through(observed: &Observed, kept: &Kept) -> bool {
    let route = observed.cluster.as_ref().and_then(|it| it.endpoint()).map(|it| kept.route(it));
    observed.tunnel.kubeconfig.as_ref().zip(route).is_some_and(|(secret, (server, proxy))| {
        secret.annotation(REACHED_THROUGH) == Some(TUNNEL)
            || (proxy.is_none() && secret.fact.server == Some(server))
    })
}

/// Whether Cluster API has never seen a Node of the controllers. It would then delete them without a drain, and the only
/// pod of the client might vanish with its host.
fn has_observed_no_node(observed: &Observed, kept: &Kept) -> bool {
    kept.for_managers
        && observed.has_kubelets()
        && observed.machines.iter().all(|it| it.object.node_name().is_none())
}

/// Whether Cluster API should use the tunnel. Its kubeconfig stays as it is until a controller has to go.
pub(crate) fn is_for_cluster_api(observed: &Observed, kept: &Kept) -> bool {
    let one_has_to_go = || {
        let facts = observed.facts();
        facts.replicas.is_some_and(|replicas| facts.machines.len() > replicas)
            || (facts.hold.is_none() && facts.active().any(|it| it.outdated))
    };
    let is_only_way = observed.controllers().is_some() && !cluster_api_connects(observed);
    leads_through(observed, kept) || (is_only_way && has_observed_no_node(observed, kept) && one_has_to_go())
}

pub(crate) fn holds_back(observed: &Observed, kept: &Kept, step: &membership::Step) -> Option<String> {
    let (membership::Step::Delete(name) | membership::Step::Replace(name)) = step else { return None };
    (observed.is_initialized() && has_observed_no_node(observed, kept)).then(|| {
        let secret = kubeconfig_secret(observed.cluster_name());
        format!(
            "Machine {name} is not deleted until Cluster API finds its Node with Secret {secret}, and can drain it"
        )
    })
}

/// The kubeconfig through the tunnel, for this Secret.
pub(crate) fn routed(kept: &Kept, secret: String, plain: DesiredKeys) -> DesiredKeys {
    let route = plain.endpoint.as_ref().map(|endpoint| kept.route(endpoint));
    DesiredKeys {
        route: route.map(|(server, proxy_url)| Route { secrets: vec![secret], server, proxy_url }),
        ..plain
    }
}

pub(crate) fn effects(observed: &Observed, kept: &Kept, step: &Step) -> Vec<Effect<Action>> {
    let facts = &observed.tunnel;
    if !matches!(step, Step::Remove) {
        let renewal = facts.keys.action.clone().filter(|it| matches!(it, keys::Action::WriteKubeconfig(_)));
        return Vec::from_iter(
            renewal.map(|it| Effect::Act(Action::Tunnel(stored::Action::WriteKubeconfigs(it)))),
        );
    }
    let name = kept.kubeconfig_secret(observed.cluster_name());
    let cluster = observed.cluster.as_ref().and_then(|it| it.metadata.uid.as_ref());
    let kubeconfigs = facts.user_kubeconfigs.iter().filter(|it| {
        it.name() == name && it.owners().iter().any(|owner| Some(&owner.uid) == cluster) && !it.deleting()
    });
    let mut effects: Vec<_> = kubeconfigs.map(|it| delete::<Secret, _>(observed, it)).collect();
    effects.extend(delete_own::<Deployment, _>(observed, facts.server.as_deref()));
    effects.extend(delete_own::<Service, _>(observed, facts.public.as_deref()));
    // The record goes last, so that an interrupted removal goes on.
    if effects.is_empty()
        && let Some(token) = facts.secret.as_deref()
    {
        effects.push(delete_own::<Secret, _>(observed, Some(token)).unwrap_or_else(|| Effect::Patch {
            what: ObjectId::of::<Secret>(observed.namespace(), token.name()),
            guard: Guard::Uid(token.uid().to_owned()),
            patch: json!({"metadata": {"annotations": {KEPT: null}}}),
        }));
    }
    effects
}

/// Go's server is Ready without a client, so only an answer through the tunnel shows that one is connected.
pub(crate) fn state(observed: &Observed, kept: &Kept) -> (Reason, String) {
    let is_silent = kept.for_managers && observed.workload.why_not().is_some();
    if is_silent || observed.tunnel.server.is_none() {
        let message = format!(
            "the tunnel that the Go manager created does not answer; check Deployment and Service {} in the \
             management cluster, and Deployment kube-system/frpc in the workload cluster",
            name(observed, SERVER)
        );
        return (reasons::NOT_REACHED, message);
    }
    (reasons::KEPT, "the tunnel runs as the Go manager created it".to_owned())
}

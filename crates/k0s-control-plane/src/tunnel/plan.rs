//! What follows from the step of the tunnel. No step of the Machines depends on the success of these effects.

use std::time::Duration;

use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::{Secret, Service};
use kube::Resource;
use reconcile::{Effect, Entry, ObjectId, Tie};
use workload::keys;

use super::decide::{
    Step, awaits_clients, clients_need_correction, decide, has_manifest, holds_back, is_ours,
};
use super::stored::Action;
use super::{kept, kubeconfigs, server, service, status};
use crate::action;
use crate::observed::Observed;
use crate::resources::as_controller;

/// Nodes, objects of others and the client in the workload cluster are not watched.
const REQUEUE_AFTER: Duration = Duration::from_secs(15);
/// A rollout waits for this.
const LOOK_FOR_CLIENT: Duration = Duration::from_secs(5);

pub fn effects(observed: &Observed) -> Vec<Effect<action::Action>> {
    if let Some(record) = kept::record(observed) {
        return kept::effects(observed, &record, &decide(observed));
    }
    let (facts, act) = (&observed.tunnel, |action| Effect::Act(action::Action::Tunnel(action)));
    let services =
        |tunnel| [service::public(observed, tunnel), service::internal(observed)].map(Effect::apply);
    let mut effects = Vec::new();
    match decide(observed) {
        Step::Keep | Step::Refuse(..) => return effects,
        Step::Remove => {
            let secret = facts.secret.as_ref().filter(|it| is_ours(observed, &it.meta()));
            let can_ask = observed.controllers().is_some() || !observed.is_initialized();
            effects.extend(secret.filter(|_| can_ask).map(|it| act(Action::Remove(it.uid().to_owned()))));
            effects.extend(delete_own::<Deployment, _>(observed, facts.server.as_deref()));
            effects.extend(delete_own::<Secret, _>(observed, facts.config.as_deref()));
            effects.extend(delete_own::<Service, _>(observed, facts.public.as_deref()));
            effects.extend(delete_own::<Service, _>(observed, facts.internal.as_deref()));
        }
        Step::Expose(tunnel, _) => effects.extend(services(tunnel)),
        Step::Serve(tunnel, record) => {
            effects.extend(services(tunnel));
            if has_manifest(observed, &record) {
                effects.extend(server::objects(observed, tunnel, &record).into_iter().map(Effect::apply));
            }
            let is_owned = facts
                .secret
                .as_ref()
                .is_some_and(|it| Tie::of(it.owners(), &as_controller(observed)) == Tie::Current);
            if !(is_owned && has_manifest(observed, &record) && facts.record.as_ref() == Some(&record)) {
                effects.push(act(Action::WriteSecret(record)));
            } else if clients_need_correction(observed, &record) {
                effects.push(act(Action::CorrectClients(record)));
            } else if let Some(action @ keys::Action::WriteKubeconfig(_)) = &facts.keys.action {
                effects.push(act(Action::WriteKubeconfigs(action.clone())));
            }
        }
    }
    effects.extend(other_kubeconfigs(observed));
    effects
}

/// The deletions of those of another mode. A Cluster whose name ends in `-proxy` owns a Secret of such a name.
fn other_kubeconfigs(observed: &Observed) -> impl Iterator<Item = Effect<action::Action>> {
    let desired = kubeconfigs::desired_names(observed);
    let cluster = observed.cluster.as_ref().and_then(|it| it.metadata.uid.as_deref());
    observed.tunnel.user_kubeconfigs.iter().filter_map(move |it| {
        let is_ours = cluster_api::cluster_owner(&it.meta()).is_some_and(|owner| Some(owner.uid) == cluster)
            && it.annotation(keys::ISSUED_FOR).is_some();
        (is_ours && !desired.iter().any(|name| name == it.name())).then(|| delete::<Secret, _>(observed, it))
    })
}

pub(crate) fn delete_own<K: Resource<DynamicType = ()>, F>(
    observed: &Observed,
    found: Option<&Entry<F>>,
) -> Option<Effect<action::Action>> {
    found.filter(|it| is_ours(observed, &it.meta()) && !it.deleting()).map(|it| delete::<K, F>(observed, it))
}

pub(crate) fn delete<K: Resource<DynamicType = ()>, F>(
    observed: &Observed,
    found: &Entry<F>,
) -> Effect<action::Action> {
    Effect::Delete {
        what: ObjectId::of::<K>(observed.namespace(), found.name()),
        uid: found.uid().to_owned(),
    }
}

/// When time alone changes something.
pub fn next(observed: &Observed, facts: &membership::Facts) -> Option<Duration> {
    if kubeconfigs::is_only_way(observed) && holds_back(observed, &membership::decide(facts)).is_some() {
        return Some(LOOK_FOR_CLIENT);
    }
    let waits =
        matches!(decide(observed), Step::Refuse(..) | Step::Expose(..)) || awaits_clients(observed).is_some();
    let times = [status::overdue_at(observed), observed.tunnel.keys.timer].into_iter().flatten();
    let until_then =
        times.filter(|at| *at > observed.now).map(|at| at.duration_since(observed.now).unsigned_abs());
    until_then.chain(waits.then_some(REQUEUE_AFTER)).min()
}

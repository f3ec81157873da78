//! Deletes what is no longer needed (H-8): config Secrets that no pod uses, the record of a StatefulSet that has been
//! replaced, the Service of a former type, and the objects of what has been switched off.

use jiff::Timestamp;
use k8s_openapi::api::core::v1::{ConfigMap, Pod, Secret, Service};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use reconcile::Effect;

use super::action::Action;
use super::remove;
use crate::cluster::model::facts::{SecretFact, Seen, SetFact};
use crate::cluster::model::labels::COMPONENT;
use crate::cluster::model::observed::Observed;
use crate::cluster::objects::konnectivity;
use crate::cluster::rules::address::exposure::FORMER_SERVICE;
use crate::cluster::rules::pods::hibernation;
use crate::cluster::rules::storage::growth::Growth;
use crate::cluster::rules::storage::replacement;
use crate::cluster::situation::Situation;

pub(super) fn prune(situation: &Situation<'_>) -> Vec<Effect<Action>> {
    let (seen, wanted) = (situation.seen, &situation.wanted);
    let mut effects = Vec::new();
    // While a pod is being replaced, all pods that exist may be Ready. So their number matters, too.
    let rolled_out = situation.control_plane_applied()
        && seen.ready() >= wanted.spec.effective_replicas()
        && seen.pods.iter().all(|pod| pod.fact.ready_since.is_some());
    if rolled_out {
        let in_use = |name: &str| {
            situation.config_secret.as_deref() == Some(name)
                || seen.pods.iter().any(|pod| pod.fact.config.as_deref() == Some(name))
        };
        let ours = |secret: &&Seen<SecretFact>| {
            seen.origin.ownership(secret).is_own()
                && secret.labels.get(COMPONENT).is_some_and(|component| component == "cluster-config")
        };
        let unused =
            seen.secrets.iter().filter(ours).filter(|secret| !secret.deleting && !in_use(&secret.name));
        effects.extend(unused.map(|secret| remove::<Secret>(seen, &secret.name, &secret.uid)));
    }
    let is_replaced = |set: &Seen<SetFact>| {
        let outdated = |growth: &Growth<'_>| growth.set().name == set.name && growth.size.differs();
        set.deleting || set.fact.recorded || situation.growths.iter().any(outdated)
    };
    let sets = seen.sets().filter(|set| !is_replaced(set));
    let records = sets.filter_map(|set| replacement::record_of(seen, &set.name));
    effects.extend(records.map(|record| remove::<Secret>(seen, &record.name, &record.uid)));
    let serves = situation.endpoint().is_some() && rolled_out && seen.ready() > 0;
    if serves && former_service_until(situation).is_some_and(|until| until <= seen.now) {
        let needed = services(situation);
        let former = seen.services.iter().filter(|service| {
            !service.deleting && !needed.contains(&service.name) && seen.origin.has_labelled(service)
        });
        effects.extend(former.map(|service| remove::<Service>(seen, &service.name, &service.uid)));
    }
    effects
}

/// The objects of features that the spec no longer has.
pub(super) fn switched_off(situation: &Situation<'_>) -> Vec<Effect<Action>> {
    let (seen, wanted) = (situation.seen, &situation.wanted);
    let (names, spec) = (&wanted.names, wanted.spec);
    let policies =
        seen.policies.iter().filter(|_| spec.network_policies().is_none() && seen.followed.is_current());
    let mut effects = remove_own::<NetworkPolicy, _>(seen, policies);
    effects.extend(hibernation::stuck_pods(seen).map(|pod| remove::<Pod>(seen, &pod.name, &pod.uid)));
    // Until then pods may mount them.
    if situation.is_rolled_out() {
        let unneeded =
            |all: [(String, bool); 2]| all.into_iter().filter(|(_, needed)| !needed).map(|(name, _)| name);
        let secrets =
            [(names.worker_proxy(), spec.routing().is_some()), (names.metrics_client(), spec.is_monitored())];
        effects
            .extend(remove_own::<Secret, _>(seen, unneeded(secrets).filter_map(|name| seen.secret(&name))));
        let maps = [
            (names.konnectivity(), konnectivity::is_needed(wanted)),
            (names.monitoring(), spec.is_monitored()),
        ];
        effects.extend(remove_own::<ConfigMap, _>(
            seen,
            unneeded(maps).filter_map(|name| seen.config_map(&name)),
        ));
    }
    effects
}

fn remove_own<'a, K: kube::Resource<DynamicType = ()>, F: 'a>(
    seen: &Observed,
    objects: impl Iterator<Item = &'a Seen<F>>,
) -> Vec<Effect<Action>> {
    let own = objects.filter(|object| !object.deleting && seen.origin.controls(object));
    own.map(|object| remove::<K>(seen, &object.name, &object.uid)).collect()
}

/// When the Service of a former type may be deleted, if there is one and that is later.
pub(super) fn former_service_timer(situation: &Situation<'_>) -> Option<Timestamp> {
    let (seen, needed) = (situation.seen, services(situation));
    let former = seen.services.iter().any(|service| !service.deleting && !needed.contains(&service.name));
    former_service_until(situation).filter(|until| former && *until > seen.now)
}

fn former_service_until(situation: &Situation<'_>) -> Option<Timestamp> {
    let service = situation.seen.service(&situation.wanted.service_name())?;
    service.created?.checked_add(FORMER_SERVICE).ok()
}

/// The names of the Services that the cluster needs.
fn services(situation: &Situation<'_>) -> [String; 4] {
    let names = &situation.wanted.names;
    [situation.wanted.service_name(), names.etcd_peers(), names.etcd_clients(), names.nats_peers()]
}

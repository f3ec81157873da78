//! Deletes what is no longer needed (H-8): config Secrets that no pod or rollback needs, the record of a StatefulSet that
//! has been replaced, the Service of a former type, and the objects of what has been switched off.

use jiff::Timestamp;
use k8s_openapi::api::core::v1::{Secret, Service};
use reconcile::Effect;

use crate::action::Action;
use crate::endpoint::exposure::FORMER_SERVICE;
use crate::observed::facts::{Object, SecretFact, ServiceFact, StatefulSetFact};
use crate::observed::go_template;
use crate::plan::remove;
use crate::resources::inventory::{self, AnyObject, Item, Kind, Part};
use crate::rollout::rollback::LAST_GOOD;
use crate::situation::Situation;
use crate::storage::growth::Growth;
use crate::storage::replacement;

pub(crate) fn prune(situation: &Situation<'_>) -> Vec<Effect<Action>> {
    let (observed, desired) = (situation.observed, &situation.desired);
    let mut effects = Vec::new();
    // While a pod is being replaced, all pods that exist may be Ready. So their number matters, too.
    let rolled_out = situation.control_plane_applied()
        && observed.ready() >= desired.spec.effective_replicas()
        && observed.pods.iter().all(|pod| pod.fact.ready_since.is_some());
    if rolled_out {
        let last_good = observed.control_plane.as_ref().and_then(|set| set.annotation(LAST_GOOD));
        let in_use = |name: &str| {
            situation.config_secret.as_deref() == Some(name)
                || last_good.is_some_and(|template| template.contains(name))
                || observed.pods.iter().any(|pod| pod.fact.config.as_deref() == Some(name))
        };
        let ours = |&secret: &&Object<SecretFact>| {
            observed.metadata.ownership(secret).is_own() && inventory::is_config_revision(secret)
        };
        let unused =
            observed.secrets.iter().filter(ours).filter(|secret| !secret.deleting && !in_use(&secret.name));
        effects.extend(unused.map(|secret| remove::<Secret>(observed, &secret.name, &secret.uid)));
    }
    let is_replaced = |set: &Object<StatefulSetFact>| {
        let outdated = |growth: &Growth<'_>| growth.set().name == set.name && growth.size.differs();
        set.deleting || set.fact.recorded || situation.growths.iter().any(outdated)
    };
    let sets = observed.sets().filter(|set| !is_replaced(set));
    let records = sets.filter_map(|set| replacement::record_of(observed, &set.name));
    effects.extend(records.map(|record| remove::<Secret>(observed, &record.name, &record.uid)));
    let serves = situation.endpoint().is_some() && rolled_out && observed.ready() > 0;
    if serves && former_service_until(situation).is_some_and(|until| until <= observed.now) {
        let former = former_services(situation).filter(|service| observed.metadata.has_labelled(service));
        effects.extend(former.map(|service| remove::<Service>(observed, &service.name, &service.uid)));
    }
    effects
}

/// The objects of features that the spec no longer has.
pub(crate) fn switched_off(situation: &Situation<'_>) -> Vec<Effect<Action>> {
    let (observed, desired) = (situation.observed, &situation.desired);
    let mut effects = Vec::new();
    for Item { part, kind, name, is_needed } in inventory::all(desired) {
        let is_due = match part {
            Part::Policy | Part::EtcdPolicy => observed.followed.is_current(),
            // Until then pods may mount them.
            Part::WorkerProxy | Part::MetricsClient | Part::Konnectivity | Part::Monitoring => {
                situation.is_rolled_out() && !go_template::has_go_pods(observed)
            }
            _ => false,
        };
        let is_own = |it: &&AnyObject| it.name == name && !it.deleting && observed.metadata.controls(it);
        if is_due
            && !is_needed
            && let Some(object) = kind.observed(observed).into_iter().find(is_own)
        {
            effects.push(Effect::Delete {
                what: kind.id(&observed.metadata.namespace, &name),
                uid: object.uid.clone(),
            });
        }
    }
    effects
}

/// When the Service of a former type may be deleted, if there is one and that is later.
pub(crate) fn former_service_timer(situation: &Situation<'_>) -> Option<Timestamp> {
    former_service_until(situation)
        .filter(|until| *until > situation.observed.now && former_services(situation).next().is_some())
}

fn former_service_until(situation: &Situation<'_>) -> Option<Timestamp> {
    let service = situation.observed.service(&situation.desired.service_name())?;
    service.created?.checked_add(FORMER_SERVICE).ok()
}

fn former_services<'a>(situation: &Situation<'a>) -> impl Iterator<Item = &'a Object<ServiceFact>> {
    let all = inventory::all(&situation.desired);
    let is_part = move |name: &str| all.iter().any(|item| item.kind == Kind::Service && item.name == name);
    situation.observed.services.iter().filter(move |service| !service.deleting && !is_part(&service.name))
}

//! The set of objects that a cluster needs, in the order in which they are sent.

use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt as _;
use kube::api::DynamicObject;
use reconcile::{Effect, Guard, ObjectId, part_of};
use serde_json::json;
use workload::keys::KubeconfigState;

use super::action::Action;
use super::prune::{prune, switched_off};
use super::{ClusterPlan, prune_routes};
use crate::cluster::decide::Step;
use crate::cluster::model::facts::{ClaimFact, Seen};
use crate::cluster::model::labels::CLUSTER_UID;
use crate::cluster::model::names::ordinal;
use crate::cluster::model::observed::Observed;
use crate::cluster::model::record::Record;
use crate::cluster::objects::{
    config, control_plane, etcd, konnectivity, manifests, monitoring, nats, policies, routes, service,
};
use crate::cluster::rules::etcd::membership::MemberStep;
use crate::cluster::rules::pods::{budgets, hibernation};
use crate::cluster::rules::spec::accepted;
use crate::cluster::rules::storage::{claims, volumes};
use crate::cluster::situation::{Situation, former_routes};

/// What does not depend on the address of the Service: the finalizer, the Service itself, and the CAs.
pub(super) fn open(situation: &Situation<'_>) -> Vec<Effect<Action>> {
    let mut effects = vec![Effect::AddFinalizer, Effect::apply(service::service(&situation.wanted))];
    let (cas, certificates) = (&situation.certificates.missing, &situation.certificates.due);
    if !cas.is_empty() || !certificates.is_empty() {
        let (cas, certificates) = (cas.clone(), certificates.clone());
        effects.push(Effect::Act(Action::MakeKeys { cas, certificates }));
    }
    effects
}

/// Everything, as far as it can be built already. The step may change the size of a StatefulSet, or the record of etcd.
pub(super) fn declare(plan: &mut ClusterPlan, situation: &Situation<'_>, step: &Step) {
    plan.effects = for_pods(situation, step);
    let wanted = &situation.wanted;
    let endpoint = situation.endpoint().map(|endpoint| manifests::endpoint(wanted, endpoint));
    match endpoint {
        // The first pod must not mount a ConfigMap of somebody else, which is only found when this one is created.
        Some(endpoint) if situation.seen.lacks(&endpoint) && !situation.seen.has_run() => {
            let after_finalizer = 1;
            plan.effects.insert(after_finalizer, Effect::apply(endpoint));
        }
        endpoint => plan.independent.extend(endpoint.map(Effect::apply)),
    }
    let routes = routes::wanted_routes(wanted, &situation.seen.routes, !former_routes::are_due(situation));
    plan.independent.extend(routes.iter().map(|route| Effect::apply(route.object(wanted))));
    plan.independent.extend(prune_routes::prune(situation));
    plan.independent.extend(switched_off(situation));
    plan.independent.extend(super::hosting::record_handover(situation.seen));
    let templates = [situation.template.as_ref(), situation.etcd_template.as_ref()];
    plan.independent.extend(budgets::effects(situation.seen, wanted, situation.record(), templates));
    let unlabelled = claims::unlabelled(situation.seen, wanted);
    plan.independent.extend(unlabelled.into_iter().map(|claim| Effect::apply(label(situation.seen, claim))));
    let seen = situation.seen;
    for growth in &situation.growths {
        plan.independent.extend(growth.to_request().into_iter().map(|claim| Effect::Patch {
            what: ObjectId::of::<PersistentVolumeClaim>(&seen.origin.namespace, &claim.name),
            guard: Guard::Uid(claim.uid.clone()),
            patch: growth.request(),
        }));
    }
    // If such a one were gone by now, the apply would create it again as it was.
    for set in seen.sets().filter(|set| set.deleting) {
        leave_out(plan, &set.name);
    }
}

/// Takes the StatefulSet of this name out of the objects that are declared. The spec is not recorded without it.
pub(super) fn leave_out(plan: &mut ClusterPlan, set: &str) {
    plan.effects.retain(|effect| match effect {
        Effect::Apply(object) => {
            object.name_any() != set || object.types.as_ref().is_none_or(|types| types.kind != "StatefulSet")
        }
        effect => *effect != Effect::Act(Action::RecordSpec),
    });
}

/// The StatefulSets and what their pods mount, which comes before them. The spec is recorded, and old objects are
/// deleted, only after all of this has succeeded.
fn for_pods(situation: &Situation<'_>, step: &Step) -> Vec<Effect<Action>> {
    let Situation { seen, wanted, .. } = situation;
    let mut effects = open(situation);
    // The last valid spec may be older than a policy, and would widen it.
    let policy = |policy: Option<DynamicObject>| {
        policy.filter(|it| seen.followed.is_current() || seen.lacks(it)).map(Effect::apply)
    };
    effects.push(Effect::apply(manifests::telemetry(wanted)));
    if let Some(discovered) = situation.discovered() {
        effects.push(Effect::apply(config::config_map(wanted, &discovered)));
        effects.extend(monitoring::config_map(wanted, &discovered).map(Effect::apply));
        effects.extend(policy(policies::of_control_plane(wanted, discovered.ports)));
    }
    effects.extend(policy(policies::of_etcd(wanted)));
    effects.extend(situation.certificates.metrics_due.then_some(Effect::Act(Action::WriteMetricsClient)));
    if let Some(name) = &situation.config_secret
        && seen.secret(name).is_none()
    {
        effects.push(Effect::Act(Action::WriteConfig(name.clone())));
    }
    // The proxy would refuse the certificates of pods that do not have the new host name yet.
    let moves = former_routes::exist(situation) && !situation.is_rolled_out() && seen.routes.next.is_none();
    if situation.certificates.proxy_due && !(moves && seen.secret(&wanted.names.worker_proxy()).is_some()) {
        effects.push(Effect::Act(Action::WriteWorkerProxy));
    }
    effects.extend(konnectivity::agents(wanted).map(Effect::apply));
    if wanted.runs_etcd() {
        effects.extend(for_etcd(situation, step));
    }
    effects.extend(wanted.runs_nats().then(|| Effect::apply(nats::service(wanted))));
    let of_nats = situation.certificates.nats_due.clone();
    effects.extend(of_nats.map(|name| Effect::Act(Action::WriteNatsCertificate(name))));
    if let Some(template) = &situation.template
        && situation.config_secret.is_some()
    {
        let claims =
            volumes::live_or_new(seen, wanted, seen.control_plane.as_ref(), control_plane::claims(wanted));
        let replicas = if *step == Step::Surge { 2 } else { situation.replicas };
        effects.push(Effect::apply(control_plane::stateful_set(wanted, replicas, &claims, template)));
    }
    // An invalid spec is replaced by the recorded one only to maintain a cluster that has served.
    let served = seen.ready() > 0 || seen.secret(&wanted.names.secret("kubeconfig")).is_some();
    // While a template is held back or lacks the address of the API, the API server may still refuse it later.
    let applied = !situation.templates_held_back && situation.endpoint().is_some();
    let is_inherited = accepted::record_of(seen).is_some_and(|record| record.controller.is_none())
        && seen.origin.root_owner.is_some();
    if served && applied && seen.followed.is_current() && (is_inherited || !accepted::is_recorded(seen)) {
        effects.push(Effect::Act(Action::RecordSpec));
    }
    // It may still name a Service that is about to be deleted.
    if situation.kubeconfig == Some(KubeconfigState::Due) {
        effects.push(Effect::Act(Action::WriteKubeconfig));
    }
    effects.extend(prune(situation));
    effects
}

fn for_etcd(situation: &Situation<'_>, step: &Step) -> Vec<Effect<Action>> {
    let wanted = &situation.wanted;
    let mut effects =
        vec![Effect::apply(etcd::peer_service(wanted)), Effect::apply(etcd::client_service(wanted))];
    let Some(membership) = &situation.membership else { return effects };
    let record: Option<&Record> = match step {
        Step::Membership(MemberStep::Record(record)) => Some(record),
        _ => membership.record.as_ref(),
    };
    if let Some(record) = record {
        effects.push(Effect::apply(etcd::members(wanted, record)));
    }
    let by_claims = membership.claims.iter().filter_map(|claim| ordinal(&claim.pod)).max();
    let replicas = match step {
        Step::Membership(MemberStep::Resize(replicas)) => Some(*replicas),
        _ if hibernation::stops_etcd(situation.seen) => Some(0),
        // A StatefulSet that was deleted or hibernated gets a pod for each member again, or for each PVC if the record is
        // lost, too (H-30).
        _ => membership
            .replicas
            .filter(|replicas| *replicas > 0)
            .or(record.map(Record::pods))
            .or(by_claims.map(|ordinal| ordinal + 1)),
    };
    if let (Some(replicas), Some(template)) = (replicas, &situation.etcd_template) {
        let claims =
            volumes::live_or_new(situation.seen, wanted, situation.seen.etcd.as_ref(), etcd::claims(wanted));
        effects.push(Effect::apply(etcd::stateful_set(wanted, replicas, &claims, template)));
    }
    effects
}

/// Labels a PVC with the uid of the cluster.
fn label(seen: &Observed, claim: &Seen<ClaimFact>) -> DynamicObject {
    let what = ObjectId::of::<PersistentVolumeClaim>(&seen.origin.namespace, &claim.name);
    let mut object = part_of(&what, &claim.uid, json!({}));
    object.metadata.labels = Some([(CLUSTER_UID.to_owned(), seen.origin.uid.clone())].into());
    object
}

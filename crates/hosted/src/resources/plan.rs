//! The set of objects that a cluster needs, in the order in which they are sent.

pub mod prune;

use cluster_api::ValidationError;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt as _;
use reconcile::{Effect, Guard, ObjectId, part_of};
use serde_json::json;
use workload::keys::KubeconfigState;

use super::inventory::{self, Item, Part};
use super::restricted::POD_USER;
use super::{customise, etcd, manifests, policies, routes, script, service, template, worker_proxy};
use crate::action::Action;
use crate::certificates::kept_cas;
use crate::desired::accepted;
use crate::desired::tuned::TUNED;
use crate::desired::unpacked::UNPACKED_IMAGE;
use crate::endpoint::plan::former_routes;
use crate::etcd::membership::Membership;
use crate::etcd::questions::{is_looked_for, lacks_record};
use crate::nodes::{budgets, only_copy};
use crate::observed::Observed;
use crate::observed::facts::{Object, PvcFact};
use crate::observed::members_record::MembersRecord;
use crate::observed::names::ordinal;
use crate::plan::{ClusterPlan, annotate_cluster};
use crate::preflight::disrupt;
use crate::preflight::mode::Mode;
use crate::preflight::permits::StatefulSetRole;
use crate::situation::Situation;
use crate::storage::{self, claims, marks, retention, self_growth};
use crate::takeover::{self, kept};
use crate::{data_loss, endpoint, hosting_cluster};
use prune::{prune, switched_off};

/// What does not depend on the address of the Service: the finalizer, the Service itself, the choices of image and volume,
/// and the CAs.
pub(crate) fn open(situation: &Situation<'_>) -> Vec<Effect<Action>> {
    let mut effects = vec![Effect::AddFinalizer, Effect::apply(service::service(&situation.desired))];
    if let Some(repository) = &situation.desired.image_to_record {
        let tuned = situation.desired.metadata.annotations.get(TUNED);
        effects
            .push(annotate_cluster(situation.observed, &json!({UNPACKED_IMAGE: repository, TUNED: tuned})));
    }
    let user = situation.desired.metadata.annotations.get(POD_USER);
    if user != situation.observed.metadata.annotations.get(POD_USER) {
        effects.push(annotate_cluster(situation.observed, &json!({POD_USER: user})));
    }
    effects.extend(storage::plan::record_volume(situation));
    if let Some(size) = self_growth::initial(situation.observed) {
        effects.push(annotate_cluster(situation.observed, &json!({self_growth::GROWN_SIZE: size})));
    }
    let (cas, certificates) = (&situation.certificates.missing, &situation.certificates.due);
    if !cas.is_empty() || !certificates.is_empty() {
        let (cas, certificates) = (cas.clone(), certificates.clone());
        effects.push(Effect::Act(Action::MakeKeys { cas, certificates }));
    }
    effects
}

/// What a step changes in the objects that it declares.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Change<'a> {
    Nothing,
    /// The control plane gets a second pod.
    Surge,
    EtcdReplicas(i32),
    EtcdRecord(&'a MembersRecord),
    /// A StatefulSet is about to be created again, so its PVCs are not released.
    ReplaceStatefulSet,
}

/// Declares everything, as far as it can be built already.
pub(crate) fn declare(plan: &mut ClusterPlan, situation: &Situation<'_>, change: Change<'_>) {
    let (observed, desired) = (situation.observed, &situation.desired);
    plan.effects = open(situation);
    plan.effects.extend(takeover::plan::prepare(situation));
    if let Change::EtcdReplicas(replicas) = change {
        plan.effects.extend(claims::left_behind(observed, replicas).map(|claim| label(observed, claim)));
    }
    let templates = [situation.template.as_ref(), situation.etcd_template.as_ref()];
    let is_written = |part| !kept::is_frozen(observed, part, templates);
    let parts = inventory::needed(desired).filter(|item| is_written(item.part));
    plan.effects.extend(parts.filter_map(|item| write(situation, change, &item)));
    plan.effects.extend(prune(situation));
    let endpoint = situation.endpoint().map(|endpoint| manifests::endpoint(desired, endpoint));
    match endpoint.filter(|_| is_written(Part::Endpoint)) {
        // The first pod must not mount a ConfigMap of somebody else, which is only found when this one is created.
        Some(endpoint) if observed.lacks(&endpoint) && !observed.has_run() => {
            let after_finalizer = 1;
            plan.effects.insert(after_finalizer, Effect::apply(endpoint));
        }
        endpoint => plan.independent.extend(endpoint.map(Effect::apply)),
    }
    let routes = routes::desired_routes(desired, &observed.routes, !former_routes::are_due(situation));
    plan.independent.extend(routes.iter().map(|route| Effect::apply(route.object(desired))));
    plan.independent.extend(endpoint::plan::prune(situation));
    plan.independent.extend(disrupt::surplus_pods(situation));
    plan.independent.extend(switched_off(situation));
    plan.independent.extend(hosting_cluster::plan::record_handover(observed));
    takeover::plan::declare(plan, situation);
    // Go knows no budgets, and would leave ours behind. Only the last copy of the data is worth that.
    let templates = templates
        .map(|template| template.filter(|it| !template::stays(it) || only_copy::is_pinned(observed)));
    plan.independent.extend(budgets::effects(observed, desired, situation.record(), templates));
    if change != Change::ReplaceStatefulSet {
        plan.independent.extend(retention::release(observed));
    }
    data_loss::plan::mark(plan, situation);
    let unlabelled =
        claims::unlabelled(observed, desired).into_iter().chain(claims::with_outdated_labels(observed));
    plan.independent.extend(unlabelled.map(|claim| label(observed, claim)));
    plan.independent.extend(marks::updates(observed, desired));
    for growth in &situation.growths {
        plan.independent.extend(growth.to_request().into_iter().map(|claim| Effect::Patch {
            what: ObjectId::of::<PersistentVolumeClaim>(&observed.metadata.namespace, &claim.name),
            guard: Guard::Uid(claim.uid.clone()),
            patch: growth.request(),
        }));
    }
    if let Some((size, news)) = self_growth::to_record(observed) {
        plan.independent.push(annotate_cluster(observed, &json!({self_growth::GROWN_SIZE: size})));
        plan.events.push(reconcile::Event::normal(api::reasons::cluster::events::VOLUMES_GROWN, news));
    }
    // If such a one were gone by now, the apply would create it again as it was.
    for set in observed.sets().filter(|set| set.deleting) {
        leave_out(plan, &set.name);
    }
}

/// Takes the StatefulSet of this name out of the objects that are declared. The spec is not recorded without it.
pub(crate) fn leave_out(plan: &mut ClusterPlan, set: &str) {
    plan.effects.retain(|effect| match effect {
        Effect::Apply(object) => {
            object.name_any() != set || object.types.as_ref().is_none_or(|types| types.kind != "StatefulSet")
        }
        effect => *effect != Effect::Act(Action::RecordSpec),
    });
}

/// The write that a part needs, if it can be built already.
fn write(
    situation: &Situation<'_>,
    change: Change<'_>,
    Item { part, name, .. }: &Item,
) -> Option<Effect<Action>> {
    let Situation { observed, desired, certificates, .. } = situation;
    let act = |is_due: bool, action| is_due.then_some(Effect::Act(action));
    let build = || part.build(desired, situation.discovered().as_ref());
    let record = match change {
        Change::EtcdRecord(record) => Some(record),
        _ => situation.record(),
    };
    // Without its data source Secret, only the running template tells.
    let is_guarded = || {
        script::guard(desired).is_some() || observed.control_plane.as_ref().is_some_and(script::is_guarded)
    };
    match part {
        // These come first, or hold up nothing else.
        Part::Service | Part::Endpoint | Part::Budget | Part::EtcdBudget => None,
        // The last valid spec may be older than a policy, and would widen it.
        Part::Policy | Part::EtcdPolicy => {
            let policy = build().filter(|it| observed.followed.is_current() || observed.lacks(it))?;
            let asks_peers = *part == Part::EtcdPolicy && (is_looked_for(observed) || lacks_record(observed));
            Some(Effect::apply(if asks_peers { policies::admit_manager(policy) } else { policy }))
        }
        Part::EtcdPeers | Part::EtcdClients => {
            Some(Effect::apply(etcd::isolate(build()?, observed.survivor())))
        }
        Part::Telemetry if observed.metadata.served().is_some() && is_guarded() => {
            let mut map = build()?;
            map.data["data"][script::HAS_DATA] = json!("true");
            Some(Effect::apply(map))
        }
        Part::MetricsClient => act(certificates.metrics_due, Action::WriteMetricsClient),
        Part::NatsCertificate => act(true, Action::WriteNatsCertificate(certificates.nats_due.clone()?)),
        Part::Kubeconfig => act(situation.kubeconfig == Some(KubeconfigState::Due), Action::WriteKubeconfig),
        Part::ConfigRevision => {
            let name = situation.config_secret.clone()?;
            act(observed.secret(&name).is_none(), Action::WriteConfig(name))
        }
        Part::WorkerProxy => {
            // The proxy would refuse the certificates of pods that do not have the new host name yet.
            let moves = former_routes::exist(situation)
                && !situation.is_rolled_out()
                && observed.routes.next.is_none();
            let leaves_default =
                observed.secret(name).is_some_and(|it| it.annotation(worker_proxy::NAMESPACE).is_none())
                    && kept_cas::replaces_pods(observed)
                    && certificates.problem.is_none();
            act(
                (certificates.proxy_due || leaves_default) && !(moves && observed.secret(name).is_some()),
                Action::WriteWorkerProxy,
            )
        }
        Part::EtcdMembers => {
            Some(Effect::apply(etcd::members_as(desired, record?, observed.members_text(record?))))
        }
        Part::Etcd => disrupt::declare_set(
            situation,
            StatefulSetRole::Etcd,
            etcd_replicas(situation, change, record)?,
            situation.etcd_template.as_ref()?,
        ),
        Part::ControlPlane => {
            let template = situation
                .template
                .as_ref()
                .filter(|it| situation.config_secret.is_some() || template::stays(it))?;
            let replicas = if change == Change::Surge { 2 } else { situation.replicas };
            disrupt::declare_set(situation, StatefulSetRole::ControlPlane, replicas, template)
        }
        Part::AcceptedSpec => {
            // An invalid spec is replaced by the recorded one only to maintain a cluster that has served.
            let served =
                observed.ready() > 0 || observed.secret(&desired.names.secret("kubeconfig")).is_some();
            // While a template is held back or lacks the address of the API, the API server may still refuse it later.
            let applied = !situation.templates_held_back && situation.endpoint().is_some();
            let differs = !accepted::is_recorded(observed);
            act(served && applied && observed.followed.is_current() && differs, Action::RecordSpec)
        }
        _ => build().map(Effect::apply),
    }
}

fn etcd_replicas(
    situation: &Situation<'_>,
    change: Change<'_>,
    record: Option<&MembersRecord>,
) -> Option<i32> {
    let Membership { claims, replicas, .. } = situation.membership.as_ref()?;
    let by_claims = claims.iter().filter_map(|claim| Some(ordinal(&claim.pod)? + 1)).max();
    match change {
        Change::EtcdReplicas(replicas) => Some(replicas),
        _ if matches!(situation.mode, Mode::Stopped(_)) => Some(0),
        // A StatefulSet that was deleted or hibernated gets a pod for each member again, or for each PVC if the record is
        // lost, too (H-30).
        _ => replicas.filter(|replicas| *replicas > 0).or(record.map(MembersRecord::pods)).or(by_claims),
    }
}

/// Labels a PVC with the uid and the labels of the cluster.
pub(crate) fn label(observed: &Observed, claim: &Object<PvcFact>) -> Effect<Action> {
    let what = ObjectId::of::<PersistentVolumeClaim>(&observed.metadata.namespace, &claim.name);
    let mut object = part_of(&what, &claim.uid, json!({}));
    object.metadata.labels = Some(claims::labels(observed));
    Effect::apply(object)
}

/// Gives each declared object its patches. One that a patch of the last valid spec no longer fits stays as it is, and the
/// rest is maintained.
pub(crate) fn finish(plan: &mut ClusterPlan, situation: &Situation<'_>) -> Result<(), ValidationError> {
    let (observed, mut unfit) = (situation.observed, None);
    for effects in [&mut plan.effects, &mut plan.independent] {
        effects.retain_mut(|effect| {
            let Effect::Apply(object) = effect else { return true };
            let customised = customise::declared(&situation.desired, object);
            if let Some(live) = situation.service.filter(|_| situation.desired.node_ports_are_chosen()) {
                service::keep_node_ports(object, live);
            }
            if observed.lacks(object) {
                // Somebody else may have an object of this name that the caches lack (H-7).
                reconcile::if_absent(object);
            }
            // A StatefulSet has its final pod template already, and must still get its size.
            let is_set = object.types.as_ref().is_some_and(|types| types.kind == "StatefulSet");
            if is_set && customised.is_err() {
                reconcile::stored_differently(object);
            }
            customised.map_err(|error| unfit = Some(error)).is_ok() || is_set
        });
    }
    unfit.filter(|_| observed.followed.is_current()).map_or(Ok(()), Err)
}

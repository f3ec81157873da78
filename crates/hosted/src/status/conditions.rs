//! The conditions.

use std::cmp::Ordering;

use api::reasons::cluster::{
    available, certificates_available as certificates, components_healthy, config_applied,
    control_plane_exposed as exposed, control_plane_functional as functional,
    control_plane_scaling as scaling, control_plane_up_to_date as up_to_date, deleting, endpoint_reachable,
    etcd_healthy, hosting_cluster_reachable as reachable, kubeconfig_secret_available as kubeconfig,
    reconciled, secrets_encrypted,
};
use cluster_api::{Reason, ValidationError};
use reconcile::{Condition, ConditionStatus};

use crate::certificates::of_go;
use crate::certificates::status::{certificates, kubeconfig};
use crate::desired::{accepted, preview, validation};
use crate::endpoint::facts::routes::RouteBlocker;
use crate::endpoint::routing;
use crate::endpoint::status::exposed;
use crate::health::status::config_applied;
use crate::hosting_cluster::facts::Hosting;
use crate::nodes::dead;
use crate::observed::facts::pod_problem;
use crate::observed::storage::ChosenClaim;
use crate::observed::{FollowedSpec, Observed, count};
use crate::preflight::mode::{self, Cause, Mode};
use crate::proposal::{Decision, Kind, Step};
use crate::resources::script;
use crate::rollout::image_check;
use crate::rollout::status::up_to_date;
use crate::situation::Situation;
use crate::storage::{database_in_pod, self_growth, volumes};
use crate::{etcd, hibernation};

/// The conditions of a cluster with a valid spec.
pub(crate) fn of(
    situation: &Situation<'_>,
    decision: &Decision<'_>,
    downtime: Option<&str>,
) -> Vec<Condition> {
    let step = &decision.step;
    // A cluster without pods has the same conditions whatever keeps it down, but for their reason.
    let with_cause =
        |condition: Condition| match downtime.filter(|_| condition.reason == functional::HIBERNATED) {
            Some(why) if condition.type_ == functional::TYPE => {
                Condition::new(functional::TYPE, false, functional::RESTORING, why)
            }
            Some(_) => Condition { reason: functional::RESTORING.name.to_owned(), ..condition },
            None => condition,
        };
    let functional = kept_asleep(situation).unwrap_or_else(|| with_cause(functional(situation.observed)));
    let etcd = situation.membership.as_ref().map(|membership| etcd::status::healthy(situation, membership));
    let mut conditions = vec![functional, kubeconfig(situation), exposed(situation)];
    let loss = situation.loss.map(|loss| {
        Condition::new(
            reconciled::TYPE,
            false,
            reconciled::DATA_MISSING,
            loss.message(situation.observed, &situation.desired),
        )
    });
    // A lost quorum does not count, because members on a node that has stopped reporting may still serve.
    let outage = etcd.iter().filter(|it| it.reason == etcd_healthy::POD_REFUSED);
    let parts: Vec<_> = loss.iter().chain(&conditions).chain(outage).cloned().collect();
    conditions.insert(0, available(&parts));
    conditions.push(certificates(situation));
    conditions.extend(config_applied(situation));
    conditions.push(scaling(situation));
    conditions.push(with_cause(up_to_date(situation, decision)));
    conditions.extend(etcd.map(with_cause));
    conditions.push(Condition::new(deleting::TYPE, false, deleting::NOT_DELETING, ""));
    // A restore needs a valid spec, and `Available` reports the loss anyway.
    let is_first = situation.observed.followed.is_current() && !step.kind.is_refusal();
    conditions.push(loss.filter(|_| is_first).unwrap_or_else(|| reconciled(situation, step)));
    conditions.extend(hosting(situation.observed));
    conditions
}

/// The conditions of a cluster whose spec is invalid and has never been valid.
pub(crate) fn of_rejected(observed: &Observed, errors: &[ValidationError]) -> Vec<Condition> {
    let reconciled =
        Condition::new(reconciled::TYPE, false, reason_for(observed, errors), ValidationError::join(errors));
    let functional = functional(observed);
    let cause = if functional.status == ConditionStatus::True { &functional } else { &reconciled };
    vec![available(std::slice::from_ref(cause)), functional, reconciled]
}

/// The conditions of a cluster that is being deleted.
pub(crate) fn of_deleted(observed: &Observed, message: &str) -> Vec<Condition> {
    vec![
        Condition::new(available::TYPE, false, available::DELETING, "the cluster is being deleted"),
        functional(observed),
        Condition::new(deleting::TYPE, true, deleting::WAITING_FOR_PODS, message),
    ]
}

/// The conditions about generated objects as they were last written. Some operations remember by them what they were
/// waiting for.
pub(crate) fn last_observed(observed: &Observed) -> impl Iterator<Item = Condition> {
    let types = [
        functional::TYPE,
        kubeconfig::TYPE,
        exposed::TYPE,
        certificates::TYPE,
        config_applied::TYPE,
        scaling::TYPE,
        up_to_date::TYPE,
        etcd_healthy::TYPE,
        secrets_encrypted::TYPE,
        components_healthy::TYPE,
        endpoint_reachable::TYPE,
        api::reasons::cluster::restoring::TYPE,
        api::reasons::snapshot::backup_ready::TYPE,
    ];
    let of_deletion = (!observed.deleting).then_some(deleting::TYPE);
    types.into_iter().chain(of_deletion).filter_map(|type_| {
        let last = cluster_api::conditions::find(&observed.status.conditions, type_)?;
        let status =
            if last.status == "Unknown" { ConditionStatus::Unknown } else { (last.status == "True").into() };
        Some(Condition::copied(type_, status, &*last.reason, &*last.message))
    })
}

/// Condition `HostingClusterReachable`, if the pods run in another cluster.
pub(crate) fn hosting(observed: &Observed) -> Option<Condition> {
    match &observed.hosting {
        Hosting::Here | Hosting::Connecting => None,
        Hosting::Unusable(problem, message) => {
            Some(Condition::new(reachable::TYPE, false, problem.reason(), message))
        }
        Hosting::Reached | Hosting::WithoutNamespace => {
            Some(Condition::new(reachable::TYPE, true, reachable::REACHABLE, ""))
        }
    }
}

/// Condition `Reconciled` for a spec with these errors.
pub fn invalid_spec(observed: &Observed, errors: &[ValidationError]) -> Condition {
    let mut message = ValidationError::join(errors);
    if accepted::record_of(observed).is_some() {
        message.push_str("; until this is corrected, the last valid spec is followed");
    }
    Condition::new(reconciled::TYPE, false, reason_for(observed, errors), message)
}

/// A blocker has a reason of its own, because it may go away without a change of the spec.
fn reason_for(observed: &Observed, errors: &[ValidationError]) -> Reason {
    let is_of_patch = |error: &ValidationError| {
        error.path.starts_with("spec.patches")
            || error.path.split(',').any(|path| path.ends_with(".podTemplate"))
    };
    match observed.routes.blocker.as_ref().map(RouteBlocker::explained) {
        Some((reason, error)) if errors.iter().all(|one| one == error) => reason,
        _ if errors.iter().all(is_of_patch) => reconciled::INVALID_PATCH,
        _ => reconciled::INVALID_SPEC,
    }
}

fn available(parts: &[Condition]) -> Condition {
    match parts.iter().find(|part| part.status != ConditionStatus::True) {
        None => {
            let message = "the API server is ready";
            Condition::new(available::TYPE, true, available::AVAILABLE, message)
        }
        Some(part) => Condition::copied(available::TYPE, false, &*part.reason, &*part.message),
    }
}

fn kept_asleep(situation: &Situation<'_>) -> Option<Condition> {
    let Mode::Stopping(Cause::StaleTemplate(what)) = situation.mode else { return None };
    let message = format!(
        "the cluster remains hibernated, because its pods could only start with the former {what}; see the \
         other conditions for what blocks the new one"
    );
    Some(Condition::new(functional::TYPE, false, functional::HIBERNATED, message))
}

fn functional(observed: &Observed) -> Condition {
    if mode::is_down(observed) && (hibernation::is_stopped(observed) || observed.pods.is_empty()) {
        let message = match observed.pods.len() + observed.etcd_pods.len() {
            0 => "the cluster is hibernated; set spec.hibernate to false to wake it",
            _ => "the cluster is hibernated, and its last pods are ending",
        };
        return Condition::new(functional::TYPE, false, functional::HIBERNATED, message);
    }
    if observed.ready() > 0 {
        return Condition::new(functional::TYPE, true, functional::KUBE_SYSTEM_NAMESPACE_FOUND, "");
    }
    if observed.control_plane.is_none() {
        let message = "the StatefulSet of the control plane does not exist";
        return Condition::new(functional::TYPE, false, functional::NOT_FOUND, message);
    }
    let message = observed
        .pod_refusal()
        .or_else(|| Some(dead::problem(observed)?.1))
        .or_else(|| Some(pod_problem(&observed.pods)? + &image_check::remedy(observed)))
        .or_else(|| pod_problem(&observed.etcd_pods))
        .unwrap_or_else(|| "no replica is Ready yet".to_owned());
    Condition::new(functional::TYPE, false, functional::NO_READY_REPLICAS, message)
}

fn scaling(situation: &Situation<'_>) -> Condition {
    let Some(set) = &situation.observed.control_plane else {
        return Condition::new(scaling::TYPE, false, scaling::NOT_FOUND, "");
    };
    let (desired, present) = (set.fact.replicas, count(situation.observed.pods.len()));
    let message = format!("{present} of {desired} pods exist");
    match present.cmp(&desired) {
        Ordering::Less => Condition::new(scaling::TYPE, true, scaling::SCALING_UP, message),
        Ordering::Greater => {
            let message = format!("{present} pods exist, {desired} are needed");
            Condition::new(scaling::TYPE, true, scaling::SCALING_DOWN, message)
        }
        Ordering::Equal => {
            Condition::new(scaling::TYPE, false, scaling::CONTROL_PLANE_WITH_DESIRED_REPLICAS, "")
        }
    }
}

fn reconciled(situation: &Situation<'_>, step: &Step<'_>) -> Condition {
    let Situation { observed, desired, .. } = situation;
    let failed = |reason, message: String| Condition::new(reconciled::TYPE, false, reason, message);
    if let Kind::Refusal(reason) = step.kind {
        return failed(reason, step.message.clone());
    }
    if let FollowedSpec::LastValid { errors, .. } = &observed.followed {
        return invalid_spec(observed, errors);
    }
    if let Some(message) = observed.source.missing() {
        return failed(reconciled::DATA_SOURCE_MISSING, message.to_owned());
    }
    if let Some(why) = hibernation::refusal(observed) {
        return failed(reconciled::INVALID_SPEC, format!("spec.hibernate: {why}; remove it"));
    }
    let replicas = observed.spec.effective_replicas();
    if replicas > 1 && database_in_pod::forbids_second_pod(observed) {
        let message = format!(
            "spec.replicas: {replicas}: the data source is not an external database server, so each new pod \
             would serve an empty database; set it back to 1"
        );
        return failed(reconciled::INVALID_SPEC, message);
    }
    if let Some(message) =
        observed.pod_refusal().or_else(|| Some(observed.refused_successors.first()?.message.clone()))
    {
        return failed(reconciled::POD_REFUSED, message);
    }
    if let Some(problem) = routing::why_not_move(observed) {
        let message = format!("{problem}; meanwhile the cluster keeps its address");
        return failed(reconciled::WAITING_FOR_ROUTE, message);
    }
    let changed_volumes = volumes::changed(observed, desired);
    if !changed_volumes.is_empty() {
        return failed(reconciled::INVALID_SPEC, ValidationError::join(&changed_volumes));
    }
    if let Some(refused) = self_growth::refusal(observed, desired) {
        return failed(reconciled::EXPANSION_NOT_ALLOWED, refused.message.clone());
    }
    let mut remarks = preview::remarks(observed, desired);
    remarks.extend(volumes::larger(observed, desired));
    remarks.extend(validation::warnings(desired).iter().map(ToString::to_string));
    remarks.extend(cautions(situation).map(str::to_owned));
    let warnings = of_go::warnings(observed, desired).into_iter();
    remarks.extend(warnings.filter(|(from, _)| *from <= observed.now).map(|(_, text)| text));
    Condition::new(reconciled::TYPE, true, reconciled::RECONCILED, remarks.join("; "))
}

/// What is valid, but rarely what users want.
fn cautions(situation: &Situation<'_>) -> impl Iterator<Item = &'static str> {
    let observed = situation.observed;
    let (spec, in_pod) =
        (&observed.spec, observed.storage().is_in_pod() && observed.storage().has_data_source());
    let all = [
        (
            in_pod && situation.desired.loses_data_with_its_pod(),
            "the data source names no server, so each pod has its own data, and loses it without a volume",
        ),
        (
            situation.desired.loses_data_with_its_pod()
                && observed.control_plane.as_ref().is_some_and(|set| !script::restarts_itself(set)),
            "the certificates of k0s expire a year after its start; restart the container before then, but not the pod, which \
             has the data",
        ),
        (
            observed.choice.claim == Some(ChosenClaim::Moved),
            "spec.persistence.type: emptyDir is ignored, because the database is on a PVC; remove it",
        ),
        (
            in_pod && spec.surges(),
            "spec.rollout.surge has no effect, because a second pod would have another database",
        ),
        (
            observed.storage().runs_nats() && spec.effective_replicas() == 2,
            "NATS needs both of two replicas, so each restart stops the API",
        ),
        (
            observed.hosting != Hosting::Here && spec.is_internal(),
            "the API has no address outside the hosting cluster; set spec.service.type",
        ),
    ];
    all.into_iter().filter(|(applies, _)| *applies).map(|(_, text)| text)
}

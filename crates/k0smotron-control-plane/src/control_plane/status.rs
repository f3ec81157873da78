//! The status and conditions that users and Cluster API read, from what the `k0smotron.io` Cluster observed.

use api::defaults::Backend;
use api::hosted::{ControlPlaneInitialization, HostedClusterStatus, K0smotronControlPlaneStatus};
use api::reasons::cluster;
use api::reasons::control_plane::{
    available, certificates_available, deleting, etcd_cluster_healthy, reconciled, rolling_out, scaling_down,
    scaling_up,
};
use api::shared::VersionCount;
use cluster_api::Reason;
use cluster_api::conditions::{self, find};
use cluster_api::kstatus::{NOT_OBSERVED, RECONCILING, STALLED};
use k0s::in_notation;
use k8s_openapi::apimachinery::pkg::apis::meta::v1;
use reconcile::{Condition, ConditionStatus};

use super::decide::Step;
use super::observe::Observed;
use super::{infrastructure, ranges, restore, snapshot_gate};

impl Step {
    /// The reason of the condition that reports it. Its name is also that of the step in logs and metrics.
    pub fn reason(&self) -> Option<Reason> {
        match self {
            Self::RemoveFinalizer => Some(deleting::REMOVE_FINALIZER),
            Self::WaitForWorkers { .. } => Some(deleting::WAITING_FOR_WORKERS_DELETION),
            Self::DeleteHosted => Some(deleting::DELETE_HOSTED),
            Self::WaitForHostedGone => Some(deleting::WAITING_FOR_HOSTED_CLUSTER_DELETION),
            Self::WaitForCluster => Some(available::WAITING_FOR_CLUSTER),
            Self::RejectForeign => Some(available::APPLY_FAILED),
            Self::WaitForFormerHosted => Some(available::WAITING_FOR_FORMER_HOSTED_CLUSTER),
            Self::WaitForRestore => Some(available::WAITING_FOR_RESTORE),
            Self::LeaveAlone => Some(cluster::reconciled::NOT_TAKEN_OVER),
            Self::Declare => None,
        }
    }

    /// The step in a sentence.
    pub fn message(&self, observed: &Observed) -> String {
        let cluster = observed.cluster.as_ref().map_or("", |cluster| cluster.name.as_str());
        match self {
            Self::RemoveFinalizer => "Nothing of this control plane is left".into(),
            Self::WaitForWorkers { workers } => format!(
                "Waiting for {workers} worker Machines and MachinePools of Cluster {cluster} to be deleted; the \
                 annotation k0smotron.io/delete-without-workers: \"true\" skips this"
            ),
            Self::DeleteHosted => format!("Deleting k0smotron.io Cluster {cluster}"),
            Self::WaitForHostedGone => format!(
                "Waiting for k0smotron.io Cluster {cluster} to be deleted{}",
                snapshot_gate::detail(observed)
            ),
            Self::WaitForCluster => "Waiting for a Cluster that refers to this control plane".into(),
            Self::RejectForeign => format!(
                "k0smotron.io Cluster {cluster} exists and does not belong to this control plane; \
                 create the Cluster API Cluster with another name"
            ),
            Self::WaitForFormerHosted => {
                format!(
                    "Waiting for the former k0smotron.io Cluster {cluster} to be deleted{}",
                    snapshot_gate::detail(observed)
                )
            }
            Self::WaitForRestore => format!(
                "Waiting for k0smotron.io Cluster {cluster} to be restored; to create a new one instead, remove the \
                 annotation {} from Cluster {cluster}",
                api::records::CLUSTER_ID
            ),
            Self::LeaveAlone => super::take_over::blocker(observed).unwrap_or_default(),
            Self::Declare => String::new(),
        }
    }
}

/// The status without conditions.
pub fn status(observed: &Observed, step: &Step) -> K0smotronControlPlaneStatus {
    if *step == Step::LeaveAlone {
        // Nobody observes the pods, and Cluster API takes a control plane without a version for a new one.
        return K0smotronControlPlaneStatus { conditions: Vec::new(), ..observed.status.clone() };
    }
    let hosted = observed.hosted.as_ref().filter(|hosted| hosted.ours).map(|hosted| &hosted.status);
    let count = |of: fn(&HostedClusterStatus) -> Option<i32>| Some(hosted.and_then(of).unwrap_or(0));
    let ready = hosted.and_then(|hosted| hosted.ready_replicas).unwrap_or(0);
    let endpoint_known = hosted.is_some_and(|hosted| hosted.endpoint.is_some());
    // Workers learn of that hold from `Available`, which must tell of it before they may join.
    let hides_hold = hosted.is_some_and(|it| {
        address_needed(&it.conditions).is_some()
            && !conditions::is_true(&it.conditions, cluster::available::TYPE)
    });
    let was =
        observed.status.initialization.as_ref().and_then(|done| done.control_plane_initialized) == Some(true);
    let mut versions = versions(observed, hosted);
    // Without pods the version stays, because Cluster API takes a control plane without one for a new one.
    let version = versions.first().map_or_default(|first| first.version.clone());
    versions.retain(|count| count.replicas > 0);
    K0smotronControlPlaneStatus {
        observed_generation: observed.generation,
        initialization: Some(ControlPlaneInitialization {
            control_plane_initialized: Some(was || (ready > 0 && endpoint_known && !hides_hold)),
        }),
        external_managed_control_plane: Some(true),
        version: Some(version),
        versions,
        selector: hosted.and_then(|hosted| hosted.selector.clone()),
        replicas: count(|hosted| hosted.replicas),
        ready_replicas: count(|hosted| hosted.ready_replicas),
        up_to_date_replicas: count(|hosted| hosted.updated_replicas),
        available_replicas: count(|hosted| hosted.ready_replicas),
        restore: super::restore::status(observed),
        conditions: Vec::new(),
    }
}

/// The versions that run, oldest first. Replicas that are not updated yet run the lowest version, which the
/// `k0smotron.io` Cluster reports.
fn versions(observed: &Observed, hosted: Option<&HostedClusterStatus>) -> Vec<VersionCount> {
    let Some((hosted, lowest)) = hosted.and_then(|hosted| Some((hosted, hosted.version.as_ref()?))) else {
        return Vec::new();
    };
    let replicas = hosted.replicas.unwrap_or(0);
    let updated = hosted.updated_replicas.unwrap_or(0).min(replicas);
    let desired = observed.spec.version.as_deref().filter(|version| !version.is_empty());
    let lowest = in_notation(lowest, desired.unwrap_or(lowest));
    match desired {
        // If all replicas count as updated although a lower version runs, they were counted before the spec was
        // changed.
        Some(desired) if desired != lowest && updated > 0 && updated < replicas => vec![
            VersionCount { version: lowest, replicas: replicas - updated },
            VersionCount { version: desired.to_owned(), replicas: updated },
        ],
        _ => vec![VersionCount { version: lowest, replicas }],
    }
}

pub fn conditions(observed: &Observed, step: &Step) -> Vec<Condition> {
    if *step == Step::LeaveAlone {
        let (reason, message) = (cluster::reconciled::NOT_TAKEN_OVER, step.message(observed));
        return vec![
            Condition::new(available::TYPE, ConditionStatus::Unknown, reason, &message),
            Condition::new(reconciled::TYPE, false, reason, message),
        ];
    }
    let hosted = observed.hosted.as_ref().filter(|hosted| hosted.ours);
    let hosted = hosted.map_or_default(|hosted| hosted.status.conditions.as_slice());
    let certificates = find(hosted, cluster::certificates_available::TYPE);
    let mut all = vec![
        available(observed, step, hosted),
        copied(certificates_available::TYPE, certificates, certificates_available::UNKNOWN),
    ];
    if observed.spec.backend() == Backend::Members {
        let healthy = find(hosted, cluster::etcd_healthy::TYPE);
        all.push(copied(etcd_cluster_healthy::TYPE, healthy, etcd_cluster_healthy::UNKNOWN));
    }
    // A control plane stays Available while a field of its spec is invalid, so this condition must report the field.
    let of_spec = find(hosted, cluster::reconciled::TYPE);
    let rejected = find(hosted, cluster::config_applied::TYPE)
        .filter(|it| api::kstatus::HOSTED.failures.iter().any(|reason| it.reason == *reason));
    let cause = of_spec.filter(|it| it.status == "False").or(rejected).or(of_spec);
    let mut repeated = copied(reconciled::TYPE, cause, reconciled::UNKNOWN);
    if let Some(kept) = ranges::kept(observed).filter(|_| repeated.status == ConditionStatus::True) {
        repeated.message = kept.notice();
    }
    let own = infrastructure::unknown(observed).filter(|_| repeated.status != ConditionStatus::False);
    all.push(own.unwrap_or(repeated));
    let up_to_date = find(hosted, cluster::control_plane_up_to_date::TYPE);
    let outdated = up_to_date.filter(|condition| condition.status == "False");
    let reasons = (rolling_out::ROLLING_OUT, rolling_out::NOT_ROLLING_OUT);
    all.push(in_progress(rolling_out::TYPE, outdated, reasons));
    let scaling = |reason: Reason| {
        find(hosted, cluster::control_plane_scaling::TYPE)
            .filter(|condition| condition.status == "True" && condition.reason == reason)
    };
    let up = scaling(cluster::control_plane_scaling::SCALING_UP);
    all.push(in_progress(scaling_up::TYPE, up, (scaling_up::SCALING_UP, scaling_up::NOT_SCALING_UP)));
    let down = scaling(cluster::control_plane_scaling::SCALING_DOWN);
    let reasons = (scaling_down::SCALING_DOWN, scaling_down::NOT_SCALING_DOWN);
    all.push(in_progress(scaling_down::TYPE, down, reasons));
    all.push(match step.reason() {
        Some(reason) if observed.deleting => {
            Condition::new(deleting::TYPE, true, reason, step.message(observed))
        }
        _ => Condition::new(deleting::TYPE, false, deleting::NOT_DELETING, ""),
    });
    all.extend(restore::conditions(observed));
    for type_ in [cluster::nodes_available::TYPE, cluster::storage_available::TYPE, cluster::resilient::TYPE]
    {
        all.extend(find(hosted, type_).map(|it| Condition::copied(type_, false, &*it.reason, &*it.message)));
    }
    for type_ in [cluster::components_healthy::TYPE, cluster::endpoint_reachable::TYPE] {
        all.extend(find(hosted, type_).map(|it| repeat(type_, it)));
    }
    all.extend(summary(observed).filter(|_| *step == Step::Declare));
    all
}

/// What the `k0smotron.io` Cluster tells GitOps tools, once it has seen the current spec.
fn summary(observed: &Observed) -> Option<Condition> {
    let hosted = observed.hosted.as_ref().filter(|hosted| hosted.ours)?;
    let own = |type_| {
        find(&hosted.status.conditions, type_)
            .map(|it| Condition::copied(type_, true, &*it.reason, &*it.message))
    };
    own(RECONCILING).or_else(|| {
        if hosted.is_behind && hosted.status.observed_generation.is_some() {
            Some(Condition::new(RECONCILING, true, NOT_OBSERVED, NOT_OBSERVED.meaning))
        } else {
            own(STALLED)
        }
    })
}

fn available(observed: &Observed, step: &Step, hosted: &[v1::Condition]) -> Condition {
    let waits_for_workers = matches!(step, Step::WaitForWorkers { .. });
    if let Some(reason) = step.reason().filter(|_| !waits_for_workers) {
        return Condition::new(available::TYPE, false, reason, step.message(observed));
    }
    match find(hosted, cluster::available::TYPE) {
        None => Condition::new(
            available::TYPE,
            ConditionStatus::Unknown,
            available::CONTROL_PLANE_DOES_NOT_EXIST,
            "Waiting for the control plane to be created",
        ),
        Some(condition) if condition.status == "True" => infrastructure::not_provisioned(observed)
            .unwrap_or_else(|| {
                // Cluster API copies only this condition to its Cluster.
                if let Some(needed) = address_needed(hosted) {
                    return Condition::new(available::TYPE, true, available::ADDRESS_NEEDED, &needed.message);
                }
                let failing =
                    find(hosted, cluster::components_healthy::TYPE).filter(|it| it.status == "False");
                Condition::new(
                    available::TYPE,
                    true,
                    available::AVAILABLE,
                    failing.map_or("", |it| &it.message),
                )
            }),
        Some(condition) if condition.status == "Unknown" => repeat(available::TYPE, condition),
        Some(condition) => {
            // A cause such as lost data comes last in the list, after the missing replicas that it explains.
            let late =
                [cluster::reconciled::TYPE, cluster::etcd_healthy::TYPE].map(|type_| find(hosted, type_));
            let cause = late.into_iter().flatten().find(|it| it.reason == condition.reason);
            let cause = cause.map(|it| if it.message.is_empty() { condition } else { it });
            let first = cause.or_else(|| first_problem(hosted)).unwrap_or(condition);
            Condition::copied(available::TYPE, false, &*first.reason, &*first.message)
        }
    }
}

fn address_needed(hosted: &[v1::Condition]) -> Option<&v1::Condition> {
    find(hosted, cluster::resilient::TYPE).filter(|it| it.reason == cluster::resilient::ADDRESS_NEEDED)
}

/// The first condition that reports a problem, in the order of the `k0smotron.io` Cluster. `Available` only says that
/// there is one, and the others that are left out report progress.
fn first_problem(hosted: &[v1::Condition]) -> Option<&v1::Condition> {
    const NO_PROBLEM: [&str; 4] = [
        cluster::available::TYPE,
        cluster::control_plane_scaling::TYPE,
        cluster::deleting::TYPE,
        conditions::PAUSED,
    ];
    hosted.iter().find(|condition| {
        condition.status != "True"
            && !restore::TYPES.contains(&&*condition.type_)
            && !NO_PROBLEM.contains(&&*condition.type_)
    })
}

/// Repeats a condition of the `k0smotron.io` Cluster. `unknown` is the reason if that does not have it yet.
pub(super) fn copied(type_: &'static str, of: Option<&v1::Condition>, unknown: Reason) -> Condition {
    of.map_or_else(|| Condition::new(type_, ConditionStatus::Unknown, unknown, ""), |it| repeat(type_, it))
}

fn repeat(type_: &'static str, condition: &v1::Condition) -> Condition {
    let status = match condition.status.as_str() {
        "True" => ConditionStatus::True,
        "False" => ConditionStatus::False,
        _ => ConditionStatus::Unknown,
    };
    Condition::copied(type_, status, &*condition.reason, &*condition.message)
}

/// A condition that is True while something is going on, which a condition of the `k0smotron.io` Cluster describes.
/// The reasons are those for True and for False.
fn in_progress(type_: &'static str, of: Option<&v1::Condition>, reasons: (Reason, Reason)) -> Condition {
    match of {
        Some(condition) => Condition::new(type_, true, reasons.0, &*condition.message),
        None => Condition::new(type_, false, reasons.1, ""),
    }
}

#[test]
fn a_verdict_on_the_former_spec_is_not_repeated() {
    let stalled = serde_json::json!({"observedGeneration": 1, "conditions": [{"type": STALLED, "status": "True", "reason": "RolloutStalled", "message": "", "lastTransitionTime": "2026-01-01T00:00:00Z"}]});
    let types = [false, true].map(|is_behind| {
        let status = serde_json::from_value(stalled.clone()).unwrap();
        let hosted = super::observe::HostedFacts { ours: true, is_behind, status, ..Default::default() };
        summary(&Observed { hosted: Some(hosted), ..Observed::default() }).unwrap().type_
    });
    assert_eq!(types, [STALLED, RECONCILING]);
}

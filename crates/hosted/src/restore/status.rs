//! What the conditions say about restores and moves.

use api::backup::REINITIALIZE;
use api::reasons::cluster::{
    available, certificates_available, control_plane_functional as functional, etcd_healthy,
    kubeconfig_secret_available as kubeconfig, ready_to_move, reconciled, restoring as reasons,
};
use api::restore::RestoreStatus;
use reconcile::Condition;

use super::{moving, request};
use crate::hibernation;
use crate::observed::Observed;
use crate::observed::data_record::DataPhase;
use crate::observed::facts::pod_problem;
use crate::proposal::Progress;
use crate::situation::Situation;
use crate::status::Report;

/// What the conditions say in place of a hibernation, while a restore keeps the cluster down.
pub(crate) fn downtime(situation: &Situation<'_>, progress: Option<&Progress>) -> Option<String> {
    keeps_down(situation.observed)
        .then(|| restoring(situation, progress, &mut RestoreStatus::default()))?
        .map(|it| it.message)
}

fn keeps_down(observed: &Observed) -> bool {
    request::keeps_down(observed) && !hibernation::is_desired(observed)
}

/// `progress` is that of the operation which works on the volumes.
pub(crate) fn add(
    Report { status, conditions }: &mut Report,
    situation: &Situation<'_>,
    progress: Option<&Progress>,
) {
    let observed = situation.observed;
    let mut offered = RestoreStatus::default();
    let restoring = restoring(situation, progress, &mut offered);
    status.restore = restoring.as_ref().map(|_| {
        Box::new(RestoreStatus {
            observed_generation: observed.generation,
            awaited_deletions: progress.map_or_default(|it| it.in_the_way.clone()),
            // The last valid spec may name another Snapshot than the user means.
            ..if observed.followed.is_current() { offered } else { RestoreStatus::default() }
        })
    });
    let cause = restoring.as_ref().filter(|_| keeps_down(observed));
    for condition in conditions.iter_mut() {
        if is_being_separated(observed) && [available::TYPE, functional::TYPE].contains(&condition.type_) {
            *condition = Condition::new(condition.type_, false, functional::RESTORING, SEPARATING);
        }
        let is_lost =
            [reconciled::DATA_MISSING, etcd_healthy::QUORUM_LOST].iter().any(|it| condition.reason == *it);
        if cause.is_some() && condition.reason == certificates_available::CREATING {
            "the CAs come with the restore".clone_into(&mut condition.message);
        } else if let Some(cause) = cause.filter(|_| condition.reason == kubeconfig::NO_READY_REPLICAS) {
            // `describe` shows a message once, with the reason that has a remedy.
            condition.message.clone_from(&cause.message);
        } else if let Some(newest) = observed.restore.newest.as_ref().filter(|_| is_lost) {
            let how = match request::database(observed) {
                Ok(_) => format!(
                    "kubectl k0smotron restore {} -n {} --from {newest}",
                    observed.metadata.name, observed.metadata.namespace
                ),
                Err(_) => "restore it into a new cluster with a PVC".to_owned(),
            };
            let (cause, snapshot) = (&condition.message, format!("the newest Snapshot is {newest} ({how})"));
            // A surviving member has newer data than any Snapshot, so its remedy comes first.
            condition.message = if condition.reason == etcd_healthy::QUORUM_LOST {
                format!("{cause}; {snapshot}")
            } else {
                format!("{snapshot}; {cause}")
            };
        }
    }
    conditions.extend(
        [restoring, movable(observed, progress), observed.restore.backup_ready.clone()].into_iter().flatten(),
    );
}

const SEPARATING: &str = "removing the original's Nodes, tokens and personal access from the copy";

fn is_being_separated(observed: &Observed) -> bool {
    observed.ready() > 0 && observed.data_record().is_some_and(|it| it.copied_at.is_some())
}

/// `offered` gets the confirmations that the message offers.
fn restoring(
    situation: &Situation<'_>,
    progress: Option<&Progress>,
    offered: &mut RestoreStatus,
) -> Option<Condition> {
    let observed = situation.observed;
    let (phase, asked) = (observed.data_phase(), observed.spec.snapshot_to_restore());
    let restored = observed.data_record().and_then(|record| record.restored.as_deref());
    let moved_with =
        observed.data_record().filter(|_| asked == restored).and_then(|it| it.last_move(&observed.metadata));
    // A cluster that has moved is younger than its own Snapshots, and has passed over none of them.
    let passed_over = observed.restore.passed_over.as_ref().filter(|_| moved_with.is_none());
    let newer = passed_over.map_or_default(|it| format!("{it}; "));
    let keys = if observed.spec.own_encryption_flag()
        && observed.data_record().is_none_or(|it| it.restored.as_deref() != asked)
    {
        "your encryption-provider-config must have the keys from the time of the Snapshot, or no API server starts; "
    } else {
        ""
    };
    let condition = |status: bool, reason: &str, message: String| {
        Some(Condition::copied(reasons::TYPE, status, reason, format!("{newer}{keys}{message}")))
    };
    let mut how = |snapshot| {
        let object = match &observed.restore.owner {
            Some(owner) => format!("K0smotronControlPlane {owner}"),
            None => format!("k0smotron.io Cluster {}", observed.metadata.name),
        };
        let set = |value: &str| format!("annotate {object} with {REINITIALIZE}={value}");
        let plain = request::confirmation(observed, snapshot);
        if !(request::is_for_new_cluster(observed) && observed.restore.has_twin)
            || request::is_copy(observed, snapshot)
        {
            return set(offered.confirmation.insert(plain));
        }
        format!(
            "{} for a copy with new CAs and without the original's Nodes and tokens. To replace the original instead, \
             with its CAs, workers and kubeconfigs, give the annotation the value {}",
            set(offered.confirmation.insert(request::confirmation_of_copy(observed, snapshot))),
            offered.confirmation_to_keep_identity.insert(plain)
        )
    };
    if let (Some(snapshot), Err(why)) = (asked, request::database(observed)) {
        return condition(
            false,
            reasons::REFUSED.name,
            format!("Snapshot {snapshot} cannot be restored: {why}"),
        );
    }
    let target = request::target(observed);
    let progress = match (target, phase) {
        (Some(_), _) | (_, DataPhase::Replacing) => {
            progress.map(|it| (it.name, it.message.clone())).or_else(|| {
                Some((reasons::CHECKING.name, format!("Snapshot {} is about to be restored", target?)))
            })
        }
        (None, _) if is_being_separated(observed) => Some((reasons::STARTING.name, SEPARATING.to_owned())),
        (None, DataPhase::Starting) if !hibernation::is_desired(observed) => {
            let problem = pod_problem(&observed.etcd_pods).or_else(|| pod_problem(&observed.pods));
            Some((
                reasons::STARTING.name,
                problem.unwrap_or_else(|| "the pods start with the restored data".to_owned()),
            ))
        }
        _ => None,
    };
    if let Some((reason, mut message)) = progress {
        // The way out of a restore that cannot succeed.
        if let Some(other) = asked.filter(|_| asked != target && asked != restored) {
            message = format!("{message}; to restore Snapshot {other} instead, {}", how(other));
        }
        let waits = [reasons::REFUSED.name, reasons::WAITING_FOR_SNAPSHOT.name].contains(&reason)
            && phase != DataPhase::Replacing;
        return condition(!waits, reason, message);
    }
    let snapshot = asked?;
    let (reason, message) = if hibernation::is_desired(observed)
        && (asked != restored || request::confirmed(observed).is_some())
    {
        let message = format!(
            "Snapshot {snapshot} cannot be restored during a hibernation; set spec.hibernate to false"
        );
        (reasons::REFUSED, message)
    } else if let Some(last) = moved_with {
        let warning = other_endpoint(situation, last).unwrap_or_default();
        let message = format!(
            "the data has moved here in Snapshot {last}; {warning}spec.restore was carried out before that, and can be \
             removed; to go back to Snapshot {snapshot}, {}",
            how(snapshot)
        );
        (reasons::RESTORED, message)
    } else if asked == restored {
        let warning = other_endpoint(situation, snapshot).unwrap_or_default();
        (
            reasons::RESTORED,
            format!("Snapshot {snapshot} was restored; {warning}to restore it again, {}", how(snapshot)),
        )
    } else {
        let risk = if request::is_for_new_cluster(observed) {
            "belongs to a cluster that still exists, and controllers in the restored cluster would act on the \
             same cloud resources"
        } else {
            "would replace all data of this cluster"
        };
        (reasons::CONFIRMATION_NEEDED, format!("Snapshot {snapshot} {risk}; to confirm, {}", how(snapshot)))
    };
    condition(false, reason.name, message)
}

fn other_endpoint(situation: &Situation<'_>, snapshot: &str) -> Option<String> {
    if request::is_copy(situation.observed, snapshot) {
        return Some("this copy has its own CAs, and none of the original's workers; ".to_owned());
    }
    let (then, now) =
        (situation.observed.stored(snapshot)?.endpoint.as_ref()?, situation.endpoint()?.host_and_port());
    (*then != now).then(|| format!("its workers and kubeconfigs use {then}, but the API is at {now}; "))
}

fn movable(observed: &Observed, progress: Option<&Progress>) -> Option<Condition> {
    observed.restore.unmovable.as_ref()?;
    let Some((reason, message)) = moving::blocker(observed, observed.data_record()?) else {
        let message = format!(
            "Snapshot {} has all data; clusterctl move --to-directory makes a copy, so never wake both",
            observed.saved_as()?
        );
        return Some(Condition::new(ready_to_move::TYPE, true, ready_to_move::READY_TO_MOVE, message));
    };
    let progress = progress.filter(|_| reason == ready_to_move::TAKING_FINAL_SNAPSHOT);
    Some(Condition::new(
        ready_to_move::TYPE,
        false,
        reason,
        progress.map_or(message, |it| it.message.clone()),
    ))
}

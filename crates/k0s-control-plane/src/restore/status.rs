//! The condition `Restoring`, and the advice for a cluster without controllers.

use api::backup::REINITIALIZE;
use api::reasons::k0s_control_plane::restoring as reasons;
use api::restore::{AwaitedDeletion, RestoreStatus};
use api::security::ENCRYPTION_FLAG;
use cluster_api::names::{LABEL_CLUSTER_NAME, LABEL_CONTROL_PLANE};
use kube::ResourceExt;
use membership::Cause;
use reconcile::Condition;

use super::stored::{Phase, Run};
use super::{Step, begin, confirmation, is_new};
use crate::encryption::has_own_flag;
use crate::messages::of_cause;
use crate::observed::Observed;

/// `None` if no restore is asked for or under way.
pub fn condition(observed: &Observed, step: &Step) -> Option<Condition> {
    let mut condition = of_step(observed, step, &mut None)?;
    let has_own_keys =
        observed.object.spec.own_encryption_flag() || observed.machines.iter().any(has_own_flag);
    if has_own_keys && condition.reason != reasons::REFUSED.name {
        condition.message = format!(
            "a Snapshot does not contain the keys from your own {ENCRYPTION_FLAG} file, so no API server \
             starts unless that file still has the keys that were in use when the Snapshot was taken; {}",
            condition.message
        );
    }
    if let Some(warning) = &observed.restore.passed_over {
        condition.message = format!("{warning}; {}", condition.message);
    }
    Some(condition)
}

/// The state of the restore for programs; `None` if no restore is asked for or under way.
pub fn status(observed: &Observed, step: &Step) -> Option<RestoreStatus> {
    let mut confirmation = None;
    of_step(observed, step, &mut confirmation)?;
    let awaited = observed.machines.iter().filter(|_| *step == Step::WaitForUser);
    let awaited = awaited
        .map(|it| AwaitedDeletion { name: it.name().to_owned(), uid: it.object.uid().unwrap_or_default() });
    let observed_generation = observed.object.metadata.generation;
    Some(RestoreStatus {
        observed_generation,
        confirmation,
        awaited_deletions: awaited.collect(),
        ..Default::default()
    })
}

/// `offered` gets the confirmation that the message offers.
fn of_step(observed: &Observed, step: &Step, offered: &mut Option<String>) -> Option<Condition> {
    let run = observed.restore.record.run.as_ref();
    if let Some(run) = run.filter(|run| run.phase != Phase::Discarding) {
        return Some(under_way(observed, run, step, offered));
    }
    let name = observed.object.spec.snapshot_to_restore()?;
    let idle = |reason, message| Condition::new(reasons::TYPE, false, reason, message);
    Some(match if run.is_some() { begin(observed) } else { step.clone() } {
        Step::Begin(run) => under_way(observed, &run, step, offered),
        Step::Refuse(why) => refused(name, &why),
        Step::WaitForSnapshot => idle(
            reasons::WAITING_FOR_SNAPSHOT,
            format!(
                "Snapshot {name} is missing or not stored yet; apply its manifest, or correct spec.restore.snapshot"
            ),
        ),
        _ if observed.restore.record.restored.as_deref() == Some(name) => idle(
            reasons::RESTORED,
            format!(
                "Snapshot {name} was restored{}; to restore it again, {}",
                cautions(observed),
                annotate(observed, name, offered)
            ),
        ),
        _ => {
            let risk = if is_new(observed) {
                "was taken from a cluster that still exists, and a copy on machines gets that cluster's CAs, so its \
                 kubeconfig opens the original, and it acts on the same cloud resources"
            } else {
                "would replace all data and controllers of this cluster, and everything written since it \
                 was taken would be lost, because no final Snapshot is taken"
            };
            let annotate = annotate(observed, name, offered);
            idle(reasons::CONFIRMATION_NEEDED, format!("Snapshot {name} {risk}; to confirm, {annotate}"))
        }
    })
}

fn under_way(observed: &Observed, run: &Run, step: &Step, offered: &mut Option<String>) -> Condition {
    let name = &run.snapshot;
    let (reason, message) = match (step, run.phase) {
        (Step::Refuse(why), _) => return refused(name, why),
        _ if let Some(why) = &run.failure => return refused(name, why),
        (Step::WaitForCopy(progress), _) => {
            (reasons::CHECKING, format!("checking Snapshot {name}: {progress}"))
        }
        (Step::WaitForUser, _) => (
            reasons::WAITING_FOR_MACHINE_DELETION,
            format!(
                "Snapshot {name} is usable; to discard the current data, make sure that unreachable hosts \
                 stay off and run `kubectl delete machines -n {} -l \
                 {LABEL_CLUSTER_NAME}={},{LABEL_CONTROL_PLANE} --wait=false`. To cancel, remove the \
                 annotation {REINITIALIZE}",
                observed.namespace(),
                observed.cluster_name()
            ),
        ),
        (_, Phase::Releasing) if !observed.machines.is_empty() => {
            let each =
                observed.machines.iter().map(|it| of_cause(observed, &Cause::Deleting(it.name().into())).1);
            (reasons::WAITING_FOR_MACHINE_DELETION, each.collect::<Vec<_>>().join("; "))
        }
        (_, Phase::Releasing | Phase::Founding) => {
            let next = observed.object.spec.snapshot_to_restore().map(|it| annotate(observed, it, offered));
            let message = format!(
                "the first controller is restoring Snapshot {name}, as the condition Reconciled shows{}{}",
                cautions(observed),
                next.map_or_default(|how| format!("; to start over, {how}"))
            );
            (reasons::STARTING, message)
        }
        _ => (reasons::CHECKING, format!("checking Snapshot {name}")),
    };
    Condition::new(reasons::TYPE, true, reason, message)
}

fn refused(name: &str, why: &str) -> Condition {
    Condition::new(
        reasons::TYPE,
        false,
        reasons::REFUSED,
        format!("Snapshot {name} cannot be restored: {why}"),
    )
}

fn annotate(observed: &Observed, snapshot: &str, offered: &mut Option<String>) -> String {
    format!(
        "annotate this control plane with {REINITIALIZE}={}",
        offered.insert(confirmation(observed, snapshot))
    )
}

fn cautions(observed: &Observed) -> String {
    let own = &observed.restore;
    let is_reused =
        |host: &String| observed.machines.iter().any(|it| it.addresses().any(|it| it.address == *host));
    let hosts: Vec<_> = own.record.hosts.iter().filter(|host| !is_reused(host)).cloned().collect();
    let hosts = (!hosts.is_empty())
        .then(|| format!("; the former hosts {} must stay off unless they were cleaned", hosts.join(", ")));
    let former = own.named.as_ref().and_then(|it| it.spec.stored.as_ref()?.endpoint.as_ref());
    let present = observed.cluster.as_ref().and_then(|it| Some(it.endpoint()?.to_string()));
    let endpoint = former
        .filter(|former| present.as_ref().is_some_and(|present| present != *former))
        .map(|former| format!("; its workers still use the endpoint {former}"));
    hosts.into_iter().chain(endpoint).collect()
}

/// How to get the data back, if there is a Snapshot.
pub fn advice(observed: &Observed) -> Option<String> {
    let newest = observed.restore.newest.as_ref()?;
    let (name, at) = (newest.name_any(), newest.time());
    Some(format!(
        "if all controllers are lost for good, restore the newest Snapshot ({name}, taken at {at:.0}) with \
         `kubectl k0smotron restore {} -n {} --from {name}`",
        observed.cluster_name(),
        observed.namespace()
    ))
}

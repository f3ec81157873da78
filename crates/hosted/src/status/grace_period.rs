//! States that healthy clusters pass through. Each has a calm reason at first, and that of a fault once it has lasted (H-43).

use api::reasons::cluster::{config_applied, etcd_healthy};
use cluster_api::Reason;
use cluster_api::conditions::find;
use jiff::{SignedDuration, Timestamp};
use reconcile::Condition;

use crate::observed::Observed;
use crate::observed::facts::{Object, PodFact};

/// Enough for a pod to end and start again on a busy node. A fault is still reported within two minutes.
const GRACE_PERIOD: SignedDuration = SignedDuration::from_secs(90);

/// When a condition that is not True has had its time. That begins anew with `progress`.
fn end(observed: &Observed, type_: &str, progress: Option<Timestamp>) -> Timestamp {
    let stored = find(&observed.status.conditions, type_).filter(|it| it.status != "True");
    let since = stored.map_or(observed.now, |it| it.last_transition_time.0);
    since.max(progress.unwrap_or(since)) + GRACE_PERIOD
}

fn ready_times(pods: &[Object<PodFact>]) -> impl Iterator<Item = Timestamp> {
    pods.iter().filter(|pod| !pod.deleting).filter_map(|pod| pod.fact.ready_since)
}

/// Members restart in turn, and the condition may not be True between two of them, so each new pod has its time.
fn end_for_etcd(observed: &Observed) -> Timestamp {
    let created =
        observed.etcd_pods.iter().map(|pod| pod.created).chain(observed.etcd.iter().map(|set| set.created));
    let created = created.flatten();
    end(observed, etcd_healthy::TYPE, ready_times(&observed.etcd_pods).chain(created).max())
}

/// Without a Ready replica nothing can be applied, and other conditions say why there is none.
fn end_for_config(observed: &Observed) -> Option<Timestamp> {
    Some(end(observed, config_applied::TYPE, Some(ready_times(&observed.pods).min()?)))
}

/// Whether etcd may still be on its way. A fault that has been reported stays one until it is over.
pub(crate) fn waits_for_etcd(observed: &Observed) -> bool {
    const FAULTS: [Reason; 3] =
        [etcd_healthy::MEMBER_NOT_READY, etcd_healthy::QUORUM_LOST, etcd_healthy::MEMBERSHIP_UNKNOWN];
    let stored = find(&observed.status.conditions, etcd_healthy::TYPE);
    !stored.is_some_and(|it| FAULTS.iter().any(|fault| it.reason == *fault))
        && observed.now < end_for_etcd(observed)
}

/// The reason for a configuration that is not applied yet. k0s serves its kind some seconds after the API. A new manager
/// knows only from the status that attempts have failed.
pub(crate) fn of_config(observed: &Observed, has_failed: bool) -> Reason {
    let stored = find(&observed.status.conditions, config_applied::TYPE);
    if stored.is_some_and(|it| it.reason == config_applied::WORKLOAD_CLUSTER_UNREACHABLE)
        || (has_failed && end_for_config(observed).is_some_and(|end| end <= observed.now))
    {
        config_applied::WORKLOAD_CLUSTER_UNREACHABLE
    } else {
        config_applied::PENDING
    }
}

/// When one of these conditions turns into a fault.
pub fn timer(observed: &Observed, conditions: &[Condition]) -> Option<Timestamp> {
    let ends = conditions.iter().filter_map(|it| match it.type_ {
        etcd_healthy::TYPE
            if it.reason == etcd_healthy::RESTARTING || it.reason == etcd_healthy::INSPECTING =>
        {
            Some(end_for_etcd(observed))
        }
        config_applied::TYPE if it.reason == config_applied::PENDING => end_for_config(observed),
        _ => None,
    });
    ends.filter(|end| *end > observed.now).min()
}

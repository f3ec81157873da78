//! When etcd is asked, and what is remembered of its answers.

use api::reasons::cluster::etcd_healthy;
use cluster_api::conditions::find;
use jiff::Timestamp;
use workload::Reach;

use super::defragment;
use super::membership::Membership;
use crate::desired::{Desired, Running};
use crate::observed::etcd_readiness::EtcdReadiness;
use crate::observed::facts::{Object, PodFact};
use crate::observed::space::{Database, Space};
use crate::observed::{Observed, go_template};
use crate::preflight::mode;
use crate::rollout::window;
use crate::storage::growth::{self, Growth};
use crate::storage::space;

/// The members that have had their turn in the current defragmentation.
#[derive(Clone, Debug, Default)]
pub struct Turns {
    due: Timestamp,
    pub pods: Vec<String>,
    /// When the last turn ended.
    pub ended: Timestamp,
}

/// The etcd pods that can be asked, Ready ones first.
pub fn reachable(observed: &Observed) -> Vec<&Object<PodFact>> {
    let mut pods = observed.placement.reachable(&observed.etcd_pods);
    pods.retain(|pod| !pod.deleting && pod.fact.ip.is_some());
    pods.sort_by_key(|pod| (pod.fact.ready_since.is_none(), pod.ordinal()));
    pods
}

/// The desired state, if the member list is needed: while members change or one is about to restart. The readiness probe
/// succeeds only with a quorum, and without one no member answers.
pub fn for_member_list(observed: &Observed) -> Option<Desired<'_>> {
    reachable(observed)
        .first()?
        .fact
        .ready_since
        .filter(|_| observed.storage().runs_etcd() && !mode::is_down(observed))?;
    let desired =
        Desired::of(observed.metadata.clone(), &observed.spec, &Running::default(), &observed.operator)
            .ok()?;
    let restarting = observed.etcd.as_ref().is_some_and(|set| {
        let outdated = observed.etcd_pods.iter().any(|pod| pod.fact.revision != set.fact.update_revision);
        let grows = |growth: &Growth<'_>| growth.set().name == set.name && !growth.restarts().is_empty();
        (outdated || growth::of(observed, &desired).iter().any(grows))
            && observed.etcd_pods.len() > 1
            && window::closed_until(&observed.spec, observed.now).is_none()
    });

    (Membership::of(observed, &desired).needs_member_list() || restarting).then_some(desired)
}

/// Adds the last measurement to the observation. Returns whether there is a database to measure.
pub fn recall(observed: &mut Observed, space: Space) -> bool {
    let runs = !mode::is_down(observed);
    observed.space = space;
    observed.space.again.take_if(|at| *at <= observed.now || !runs);
    observed.space.usage.take_if(|_| !runs);
    runs
}

/// The etcd pods to measure now.
pub fn to_measure(observed: &Observed) -> Vec<&Object<PodFact>> {
    let mut pods = reachable(observed);
    if defragment::start(observed).is_none_or(|start| start > observed.now) && !space::needs_relief(observed)
    {
        // The status would tell that too, but writing it triggers no reconcile.
        let has_answered =
            observed.etcd_record().is_some_and(|record| record.members.iter().any(|it| !it.id.is_empty()));
        // If none is Ready, etcd may be full. Otherwise those that are not would only make the reconcile wait.
        let none_is_ready = pods.iter().all(|pod| pod.fact.ready_since.is_none());
        let is_due = has_answered && space::is_outdated(observed);
        pods.retain(|pod| is_due && (none_is_ready || pod.fact.ready_since.is_some()));
    }
    pods
}

/// Adds the answers of those pods to the observation.
pub fn measured(observed: &mut Observed, members: Vec<Database>, turns: &mut Turns) {
    let start = defragment::start(observed).filter(|start| *start <= observed.now);
    let usage = space::of_etcd(observed, &members).or(observed.space.usage);
    observed.space.again = space::next_measurement(observed, usage);
    (observed.space.usage, observed.space.asked) = (usage, Some(observed.now));
    let relieves = space::needs_relief(observed);
    observed.databases = (relieves || start.is_some()).then_some(Reach::Yes(members));

    if let Some(start) = start.filter(|start| turns.due != *start) {
        (turns.due, turns.pods) = (start, Vec::new());
    } else if relieves && observed.now.duration_since(turns.ended) >= defragment::RELIEF {
        turns.pods.clear();
    }
    observed.defragmented.clone_from(&turns.pods);
}

/// Whether each member is asked for the others, because neither a record nor a quorum tells who they are.
pub fn lacks_record(observed: &Observed) -> bool {
    !observed.etcd_pods.is_empty()
        && observed.etcd_pods.iter().all(|pod| pod.fact.ready_since.is_none())
        && observed.etcd_record().is_none()
        && !mode::is_down(observed)
        && !go_template::is_in_etcd(observed)
}

/// Whether each member is asked how far it has got. Members that are merely starting would only make the reconcile wait, so
/// the condition must have reported the loss.
pub fn is_looked_for(observed: &Observed) -> bool {
    find(&observed.status.conditions, etcd_healthy::TYPE)
        .is_some_and(|it| it.reason == etcd_healthy::QUORUM_LOST)
        && !observed.stops_for_quorum()
        && observed
            .etcd_record()
            .is_some_and(|record| !EtcdReadiness::of(observed, Some(&record)).has_quorum())
}

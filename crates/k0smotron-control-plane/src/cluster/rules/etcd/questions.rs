//! When etcd is asked, and what is remembered of its answers.

use jiff::Timestamp;
use workload::Reach;

use super::defragment;
use super::membership::Membership;
use crate::cluster::model::facts::{PodFact, Seen};
use crate::cluster::model::members::Database;
use crate::cluster::model::observed::Observed;
use crate::cluster::model::space::Space;
use crate::cluster::model::wanted::{Running, Wanted};
use crate::cluster::rules::mode;
use crate::cluster::rules::pods::window;
use crate::cluster::rules::storage::growth::{self, Growth};
use crate::cluster::rules::storage::space;

/// The members that have had their turn in the current defragmentation.
#[derive(Clone, Debug, Default)]
pub struct Turns {
    due: Timestamp,
    pub pods: Vec<String>,
    /// When the last turn ended.
    pub ended: Timestamp,
}

/// The etcd pods that can be asked, Ready ones first.
pub fn reachable(seen: &Observed) -> Vec<&Seen<PodFact>> {
    let mut pods = seen.placement.reachable(&seen.etcd_pods);
    pods.retain(|pod| !pod.deleting && pod.fact.ip.is_some());
    pods.sort_by_key(|pod| (pod.fact.ready_since.is_none(), pod.ordinal()));
    pods
}

/// The desired state, if the member list is needed: while members change or one is about to restart. The readiness probe
/// succeeds only with a quorum, and without one no member answers.
pub fn for_member_list(seen: &Observed) -> Option<Wanted<'_>> {
    reachable(seen)
        .first()?
        .fact
        .ready_since
        .filter(|_| seen.storage().runs_etcd() && !mode::is_down(seen))?;
    let wanted = Wanted::of(seen.origin.clone(), &seen.spec, &Running::default(), &seen.operator).ok()?;
    let restarting = seen.etcd.as_ref().is_some_and(|set| {
        let outdated = seen.etcd_pods.iter().any(|pod| pod.fact.revision != set.fact.update_revision);
        let grows = |growth: &Growth<'_>| growth.set().name == set.name && !growth.restarts().is_empty();
        (outdated || growth::of(seen, &wanted).iter().any(grows))
            && seen.etcd_pods.len() > 1
            && window::closed_until(&seen.spec, seen.now).is_none()
    });

    (Membership::of(seen, &wanted).needs_member_list() || restarting).then_some(wanted)
}

/// Adds the last measurement to the observation. Returns whether there is a database to measure.
pub fn recall(seen: &mut Observed, space: Space) -> bool {
    let runs = !mode::is_down(seen);
    seen.space = space;
    seen.space.again.take_if(|at| *at <= seen.now || !runs);
    seen.space.usage.take_if(|_| !runs);
    runs
}

/// The etcd pods to measure now.
pub fn to_measure(seen: &Observed) -> Vec<&Seen<PodFact>> {
    let mut pods = reachable(seen);
    if defragment::start(seen).is_none_or(|start| start > seen.now) && !space::needs_relief(seen) {
        // The status would tell that too, but writing it triggers no reconcile.
        let has_answered =
            seen.etcd_record().is_some_and(|record| record.members.iter().any(|it| !it.id.is_empty()));
        // If none is Ready, etcd may be full. Otherwise those that are not would only make the reconcile wait.
        let none_is_ready = pods.iter().all(|pod| pod.fact.ready_since.is_none());
        let is_due = has_answered && space::is_outdated(seen);
        pods.retain(|pod| is_due && (none_is_ready || pod.fact.ready_since.is_some()));
    }
    pods
}

/// Adds the answers of those pods to the observation.
pub fn measured(seen: &mut Observed, members: Vec<Database>, turns: &mut Turns) {
    let start = defragment::start(seen).filter(|start| *start <= seen.now);
    let usage = space::of_etcd(seen, &members).or(seen.space.usage);
    seen.space.again = space::next_measurement(seen, usage);
    (seen.space.usage, seen.space.asked) = (usage, Some(seen.now));
    let relieves = space::needs_relief(seen);
    seen.databases = (relieves || start.is_some()).then_some(Reach::Yes(members));

    if let Some(start) = start.filter(|start| turns.due != *start) {
        (turns.due, turns.pods) = (start, Vec::new());
    } else if relieves && seen.now.duration_since(turns.ended) >= defragment::RELIEF {
        turns.pods.clear();
    }
    seen.defragmented.clone_from(&turns.pods);
}

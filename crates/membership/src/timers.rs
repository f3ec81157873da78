//! When time alone may change a decision. The watch of a lease reports when that expires.

use jiff::Timestamp;
use k0s::Signal;

use crate::facts::{Facts, JoinRecord};
use crate::{repair, rollout, scale, update};

/// All these times, also those that have passed.
pub fn deadlines(facts: &Facts) -> Vec<Timestamp> {
    let mut all = Vec::new();
    for machine in &facts.machines {
        let of_join = match machine.record {
            JoinRecord::Joining(since) => since.checked_add(machine.join_timeout).ok(),
            JoinRecord::Joined(at) => at.checked_add(scale::AFTER_JOIN).ok(),
            JoinRecord::None | JoinRecord::Left => None,
        };
        let of_deletion =
            machine.deletion.and_then(|it| it.since.checked_add(rollout::DELETION_TIMEOUT).ok());
        all.extend([of_join, of_deletion, machine.may_join_until(), repair::next_retry(facts, machine)]);
        let waits =
            [Some(repair::HOST_GONE_AFTER), Some(rollout::GRACE_PERIOD_OF_DEAD), facts.limits.lost_after];
        all.extend(waits.map(|wait| machine.unhealthy_since?.checked_add(wait?).ok()));
    }
    let signals =
        facts.workload.iter().flat_map(|shown| &shown.control_nodes).filter_map(|node| node.signal.as_ref());
    all.extend(signals.map(Signal::restarts_until));
    all.extend(
        facts.own_plan().into_iter().flat_map(|plan| [update::stalls_at(plan), update::next_attempt(plan)]),
    );
    all.push(facts.plan_for_workers().and_then(k0s::PlanFact::gives_way_at));
    all.into_iter().flatten().collect()
}

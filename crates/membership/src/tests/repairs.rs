//! Single rules about unhealthy Machines, and about members without one.

use jiff::SignedDuration;
use k0s::LeaveLevel::L3;
use k0s::Liveness;

use super::rules::{delete, healthy, kill, member, shown};
use crate::{Cause, Deletion, Facts, JoinRecord, Mark, Remediation, Step, deadlines, decide};

const MINUTE: SignedDuration = SignedDuration::from_mins(1);

fn mark(facts: &mut Facts, at: usize) {
    facts.machines[at].mark = Some(Mark::Failed(facts.now));
}

#[test]
fn i12_a_dead_controller_is_replaced_after_the_timeout_and_only_if_there_is_one() {
    let mut facts = healthy(L3, 3, 3);
    shown(&mut facts).leases[1].liveness = Liveness::Stale;
    assert_eq!(decide(&facts), Step::RecordUnhealthy("m2".into()));
    kill(&mut facts, 1);
    facts.now += 9 * MINUTE;
    assert_eq!(decide(&facts), Step::Wait(Cause::Unhealthy("m2".into())));
    facts.limits.lost_after = Some(10 * MINUTE);
    assert_eq!(decide(&facts), Step::Wait(Cause::Unhealthy("m2".into())));
    facts.now += MINUTE;
    assert!(deadlines(&facts).contains(&facts.now));
    assert_eq!(decide(&facts), Step::Remediate("m2".into(), 0));
    facts.machines[1].skip_remediation = true;
    assert_eq!(decide(&facts), Step::Wait(Cause::Unhealthy("m2".into())));
    shown(&mut facts).leases[1].liveness = Liveness::Fresh;
    assert_eq!(decide(&facts), Step::RecordHealthy("m2".into()));
}

#[test]
fn i12_the_downtime_of_a_whole_site_counts_against_no_controller() {
    let mut facts = healthy(L3, 3, 3);
    facts.limits.lost_after = Some(10 * MINUTE);
    kill(&mut facts, 0);
    let two_are_up = facts.workload.take();
    assert_eq!(decide(&facts), Step::Wait(Cause::Unreachable));
    facts.lasting_outage = true;
    assert_eq!(decide(&facts), Step::RecordHealthy("m1".into()));
    facts.machines[0].unhealthy_since = None;
    assert_eq!(decide(&facts), Step::Wait(Cause::Unreachable));
    (facts.now, facts.workload, facts.lasting_outage) = (facts.now + 60 * MINUTE, two_are_up, false);
    assert_eq!(decide(&facts), Step::RecordUnhealthy("m1".into()));
}

#[test]
fn the_most_broken_machine_goes_first_and_one_that_works_waits_for_a_complete_cluster() {
    let mut facts = healthy(L3, 5, 5);
    mark(&mut facts, 0);
    assert_eq!(decide(&facts), Step::Remediate("m1".into(), 0));
    facts.machines[3].mark = Some(Mark::Forced);
    assert_eq!(decide(&facts), Step::Remediate("m4".into(), 0));
    kill(&mut facts, 2);
    assert_eq!(decide(&facts), Step::Wait(Cause::Unhealthy("m3".into())));
    mark(&mut facts, 2);
    assert_eq!(decide(&facts), Step::Remediate("m3".into(), 0));
}

#[test]
fn the_only_controller_is_not_remediated_but_a_first_one_that_never_came_up_is() {
    let mut facts = healthy(L3, 1, 1);
    mark(&mut facts, 0);
    assert_eq!(decide(&facts), Step::Wait(Cause::OnlyController("m1".into())));
    (facts.initialized, facts.workload, facts.machines[0].record) =
        (false, None, JoinRecord::Joining(facts.now));
    assert_eq!(decide(&facts), Step::Remediate("m1".into(), 0));
}

#[test]
fn with_two_retries_the_third_failing_replacement_ends_the_attempts_for_good() {
    let failing = |retries, after: i32, since: i32| {
        let mut facts = healthy(L3, 3, 3);
        facts.machines[2].replaces = Some(Remediation { at: facts.now, retries });
        facts.now += after * MINUTE;
        mark(&mut facts, 2);
        facts.now += since * MINUTE;
        decide(&facts)
    };
    assert!(matches!(failing(0, 0, 0), Step::Wait(Cause::RetryPeriod(..))));
    assert_eq!(
        [failing(0, 5, 0), failing(1, 5, 0)],
        [1, 2].map(|retries| Step::Remediate("m3".into(), retries))
    );
    assert_eq!(failing(2, 5, 600), Step::Wait(Cause::RetriesExhausted("m3".into())));
    assert_eq!(failing(2, 60, 0), Step::Remediate("m3".into(), 0), "it was healthy for an hour");
}

#[test]
fn a_machine_without_its_infrastructure_machine_is_replaced_after_half_a_minute() {
    let mut facts = healthy(L3, 3, 3);
    facts.machines[0].host_gone = true;
    assert_eq!(decide(&facts), Step::RecordUnhealthy("m1".into()));
    facts.machines[0].unhealthy_since = Some(facts.now);
    assert_eq!(decide(&facts), Step::Settled);
    facts.now += MINUTE / 2;
    assert_eq!(decide(&facts), Step::Remediate("m1".into(), 0));
}

#[test]
fn after_a_recovery_the_lost_members_are_removed_one_by_one_but_those_of_the_user_never() {
    let mut facts = healthy(L3, 3, 3);
    facts.machines.truncate(1);
    facts.former_names = vec!["m2".into(), "m3".into()];
    assert_eq!(decide(&facts), Step::Wait(Cause::WithoutMachine("m2".into())), "they still run");
    shown(&mut facts).leases[1..3].iter_mut().for_each(|lease| lease.liveness = Liveness::Stale);
    assert_eq!(decide(&facts), Step::RemoveMember("m2".into()));
    member(&mut facts, 1).leave = true;
    assert_eq!(decide(&facts), Step::Wait(Cause::Leaving("m2".into())));
    member(&mut facts, 1).joined = Some(false);
    assert_eq!(decide(&facts), Step::Forget("m2".into()));
    facts.former_names.clear();
    assert_eq!(decide(&facts), Step::Wait(Cause::WithoutMachine("m3".into())));
}

#[test]
fn members_that_all_seem_to_have_left_are_not_deleted() {
    let mut facts = healthy(L3, 3, 3);
    facts.limits.lost_after = Some(SignedDuration::ZERO);
    for at in 0..3 {
        member(&mut facts, at).joined = Some(false);
        (facts.machines[at].unhealthy_since, facts.machines[at].outdated) = (Some(facts.now), true);
    }
    assert!(matches!(decide(&facts), Step::Wait(_)));
}

#[test]
fn a_drain_does_not_hold_up_the_repair_of_a_dead_controller() {
    let mut facts = healthy(L3, 3, 4);
    facts.machines[0].deletion = Some(Deletion { since: facts.now, at_hook: false });
    kill(&mut facts, 1);
    assert_eq!(decide(&facts), Step::Wait(Cause::Draining("m1".into())));
    mark(&mut facts, 1);
    assert_eq!(decide(&facts), Step::Remediate("m2".into(), 0));
}

#[test]
fn no_member_leaves_in_favour_of_one_whose_host_is_being_destroyed() {
    let mut facts = healthy(L3, 1, 2);
    delete(&mut facts, 0);
    assert_eq!(decide(&facts), Step::AskToLeave("m1".into()));
    facts.machines[1].host_stops = true;
    assert!(matches!(decide(&facts), Step::Wait(Cause::Quorum { .. })));
}

#[test]
fn i12_a_remediation_is_remembered_as_long_as_a_replacement_is_to_come() {
    let mut facts = healthy(L3, 3, 4);
    facts.remediation = Some(Remediation { at: facts.now, retries: 1 });
    delete(&mut facts, 3);
    shown(&mut facts).members.as_mut().unwrap().pop();
    shown(&mut facts).control_nodes.pop();
    shown(&mut facts).leases.retain(|lease| !lease.name.ends_with("m4"));
    (facts.machines[3].record, facts.machines[3].hook) = (JoinRecord::Left, false);
    assert_eq!(decide(&facts), Step::EndRemediation);
    facts.machines[0].outdated = true;
    assert_eq!(decide(&facts), Step::Wait(Cause::Deleting("m4".into())));
}

#[test]
fn i23_a_repair_takes_the_host_of_the_endpoint_only_if_a_user_asks() {
    for fails in [mark, kill] {
        let mut facts = healthy(L3, 3, 3);
        (facts.machines[0].is_endpoint, facts.limits.lost_after) = (true, Some(MINUTE));
        fails(&mut facts, 0);
        facts.now += MINUTE;
        assert_eq!(decide(&facts), Step::Wait(Cause::IsEndpoint("m1".into())));
        facts.machines[0].delete_first = true;
        assert_eq!(decide(&facts), Step::Remediate("m1".into(), 0));
        (facts.machines[0].delete_first, facts.machines[0].mark) = (false, Some(Mark::Forced));
        assert_eq!(decide(&facts), Step::Remediate("m1".into(), 0));
    }
}

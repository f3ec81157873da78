//! Single rules about updates in place.

use jiff::SignedDuration;
use k0s::LeaveLevel::{L2, L3};
use k0s::{PlanFact, Signal};

use super::rules::{delete, healthy, kill, member, shown};
use crate::{Cause, Facts, JoinRecord, Step, decide};

fn behind(mut facts: Facts) -> Facts {
    facts.machines.iter_mut().for_each(|machine| machine.behind = true);
    facts
}

/// Three controllers are behind, and a Plan for them has just been made.
fn with_plan(id: &str, state: &str) -> Facts {
    let mut facts = behind(healthy(L3, 3, 3));
    let plan = PlanFact {
        id: id.into(),
        state: state.into(),
        started: facts.now,
        digest: facts.update.clone().unwrap(),
        targets_controllers: true,
        controllers: facts.machines.iter().map(|it| (it.name.clone(), String::new())).collect(),
        ..PlanFact::default()
    };
    shown(&mut facts).plan = Some(plan);
    facts
}

#[test]
fn i17_a_plan_is_made_only_if_all_controllers_work_and_have_a_control_node() {
    let mut facts = behind(healthy(L3, 3, 3));
    assert_eq!(decide(&facts), Step::StartUpdate(0));
    shown(&mut facts).control_nodes.pop();
    assert_eq!(decide(&facts), Step::Wait(Cause::NoControlNode("m3".into())));
    kill(&mut facts, 0);
    assert_eq!(decide(&facts), Step::Wait(Cause::Unhealthy("m1".into())));
}

#[test]
fn an_update_is_the_way_out_of_a_version_that_cannot_shrink_to_one() {
    assert_eq!(decide(&behind(healthy(L2, 1, 2))), Step::StartUpdate(0));
}

#[test]
fn a_failed_plan_is_repeated_later_and_at_once_if_the_spec_is_corrected() {
    let mut facts = with_plan("ours", "ApplyFailed");
    let again = facts.now + SignedDuration::from_mins(5);
    assert_eq!(decide(&facts), Step::Wait(Cause::UpdateFailed(again)));
    assert_eq!(decide(&Facts { now: again, ..facts.clone() }), Step::StartUpdate(1));
    facts.update = Some("corrected".into());
    assert_eq!(decide(&facts), Step::StartUpdate(0));
}

#[test]
fn a_controller_that_joins_after_a_completed_plan_is_updated_at_once() {
    let mut facts = with_plan("ours", "Completed");
    facts.machines[..2].iter_mut().for_each(|machine| machine.behind = false);
    assert!(matches!(decide(&facts), Step::Wait(Cause::UpdateFailed(_))));
    shown(&mut facts).plan.as_mut().unwrap().controllers.pop();
    assert_eq!(decide(&facts), Step::StartUpdate(0));
}

#[test]
fn k0s_19_a_plan_in_an_unknown_state_runs_until_it_has_stalled() {
    let mut facts = with_plan("ours", "Pondering");
    facts.now += SignedDuration::from_mins(44);
    assert_eq!(decide(&facts), Step::Wait(Cause::PlanRuns));
    facts.now += SignedDuration::from_mins(1);
    assert!(matches!(decide(&facts), Step::Wait(Cause::UpdateFailed(_))));
    facts.now += SignedDuration::from_mins(5);
    assert_eq!(decide(&facts), Step::StartUpdate(1));
}

#[test]
fn i17_a_plan_of_somebody_else_stays_whatever_its_state_and_holds_up_no_repair() {
    for state in ["Schedulable", "Completed", "ApplyFailed"] {
        let mut facts = with_plan("theirs", state);
        assert_eq!(decide(&facts), Step::Wait(Cause::ForeignPlan));
        kill(&mut facts, 0);
        delete(&mut facts, 0);
        assert_eq!(decide(&facts), Step::AskToLeave("m1".into()));
    }
}

#[test]
fn i18_a_plan_for_workers_is_replaced_when_it_has_completed_or_has_had_its_time() {
    for (state, minutes) in [("Completed", 0), ("ApplyFailed", 5), ("SchedulableWait", 15)] {
        let mut facts = with_plan("k0smotron-workers-1", state);
        shown(&mut facts).plan.as_mut().unwrap().targets_controllers = false;
        let due = facts.now + SignedDuration::from_mins(minutes);
        if minutes > 0 {
            facts.now = due - SignedDuration::from_secs(1);
            assert_eq!(decide(&facts), Step::Wait(Cause::ForeignPlan), "{state}");
            assert!(crate::timers::deadlines(&facts).contains(&due), "{state}");
        }
        assert_eq!(decide(&Facts { now: due, ..facts }), Step::StartUpdate(0), "{state}");
    }
}

#[test]
fn a_member_that_works_leaves_after_our_plan_and_a_dead_one_in_its_place() {
    let mut facts = with_plan("ours", "SchedulableWait");
    delete(&mut facts, 0);
    assert_eq!(decide(&facts), Step::Wait(Cause::PlanRuns));
    kill(&mut facts, 0);
    assert_eq!(decide(&facts), Step::CancelUpdate);
}

#[test]
fn a_controller_that_restarts_for_its_update_is_not_lost_and_does_not_count_for_the_quorum() {
    let mut facts = behind(healthy(L3, 3, 3));
    shown(&mut facts).control_nodes[1].signal = Some(Signal { at: facts.now, ..Signal::default() });
    delete(&mut facts, 0);
    assert_eq!(decide(&facts), Step::Wait(Cause::Updating("m2".into())));
    facts.machines[0].deletion = None;
    facts.limits.lost_after = Some(SignedDuration::ZERO);
    kill(&mut facts, 1);
    assert_eq!(decide(&facts), Step::Wait(Cause::Updating("m2".into())));
    facts.now += k0s::UPDATE_TIMEOUT;
    assert_eq!(decide(&facts), Step::Remediate("m2".into(), 0));
}

#[test]
fn machines_that_a_rollout_is_about_to_replace_are_not_updated() {
    let mut facts = behind(healthy(L3, 3, 4));
    delete(&mut facts, 0);
    member(&mut facts, 0).joined = Some(false);
    (facts.machines[0].record, facts.machines[0].hook) = (JoinRecord::Left, false);
    assert_eq!(decide(&facts), Step::StartUpdate(0));
    facts.machines.iter_mut().for_each(|machine| machine.outdated = true);
    assert_eq!(decide(&facts), Step::Wait(Cause::Deleting("m1".into())));
}

#[test]
fn an_update_in_which_a_controller_is_stuck_is_not_repeated_on_the_others() {
    let stuck_in = |status: &str| {
        let mut facts = with_plan("ours", "SchedulableWait");
        let signal =
            Signal { plan: "ours".into(), status: status.into(), at: facts.now, ..Signal::default() };
        shown(&mut facts).control_nodes[1].signal = Some(signal);
        Facts { now: facts.now + SignedDuration::from_hours(9), ..facts }
    };
    assert_eq!(decide(&stuck_in("Cordoning")), Step::Wait(Cause::UpdateCannotDrain("m2".into())));
    assert_eq!(decide(&stuck_in("Restart")), Step::Wait(Cause::UpdateStuck("m2".into())));
    let mut corrected = Facts { update: Some("corrected".into()), ..stuck_in("Restart") };
    assert_eq!(decide(&corrected), Step::CancelUpdate);
    shown(&mut corrected).plan = None;
    assert_eq!(decide(&corrected), Step::StartUpdate(0));
}

#[test]
fn a_drain_that_does_not_end_does_not_keep_a_dead_controller() {
    let mut facts = healthy(L3, 3, 3);
    let signal = Signal { status: "Cordoning".into(), at: facts.now, ..Signal::default() };
    shown(&mut facts).control_nodes[1].signal = Some(signal);
    kill(&mut facts, 0);
    facts.limits.lost_after = Some(SignedDuration::ZERO);
    assert!(matches!(decide(&facts), Step::Wait(_)));
    facts.now += k0s::UPDATE_TIMEOUT;
    assert_eq!(decide(&facts), Step::Remediate("m1".into(), 0));
}

#[test]
fn no_controller_restarts_beside_a_member_that_may_vote() {
    let beside_failed_join = |level| Facts { dangling: vec!["m9".into()], ..behind(healthy(level, 3, 3)) };
    for level in [L2, L3] {
        assert_eq!(decide(&beside_failed_join(level)), Step::Wait(Cause::Dangling));
    }
}

#[test]
fn a_download_is_recorded_last_on_machines_that_are_behind() {
    let mut facts = behind(healthy(L3, 3, 3));
    facts.machines.iter_mut().for_each(|machine| (machine.updated, machine.will_download) = (true, true));
    assert_eq!(decide(&facts), Step::RecordDownload("m1".into()));
    (facts.machines[2].behind, facts.machines[2].will_download) = (false, false);
    assert_eq!(decide(&facts), Step::RecordVersion("m3".into()));
    facts.machines[2].paused = true;
    assert_eq!(decide(&facts), Step::Wait(Cause::Paused("m3".into())));
}

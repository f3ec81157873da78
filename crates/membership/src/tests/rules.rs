//! Single rules, most of them about what the model does not have: old versions, other storages, names and preferences.

use k0s::{ControlNodeFact, Controllers, LeaveLevel, Liveness, MemberFact};

use super::model::world::World;
use crate::{Cause, Deletion, Facts, JoinRecord, Members, Role, Step, Storage, decide};

/// Healthy controllers m1, m2 and so on.
pub fn healthy(level: LeaveLevel, replicas: usize, controllers: usize) -> Facts {
    World::new(level, replicas, controllers).facts()
}

pub fn shown(facts: &mut Facts) -> &mut Controllers {
    facts.workload.as_mut().unwrap()
}

pub fn member(facts: &mut Facts, at: usize) -> &mut MemberFact {
    &mut shown(facts).members.as_mut().unwrap()[at]
}

pub fn delete(facts: &mut Facts, at: usize) {
    facts.machines[at].deletion = Some(Deletion { since: facts.now, at_hook: true });
}

/// The controller's lease has just expired, and that is recorded.
pub fn kill(facts: &mut Facts, at: usize) {
    shown(facts).leases[at].liveness = Liveness::Stale;
    facts.machines[at].unhealthy_since = Some(facts.now);
}

#[test]
fn of_two_deleted_machines_one_leaves_and_the_other_waits_for_a_replacement() {
    let mut facts = healthy(LeaveLevel::L3, 3, 3);
    delete(&mut facts, 0);
    delete(&mut facts, 1);
    assert_eq!(decide(&facts), Step::AskToLeave("m1".into()));
    member(&mut facts, 0).joined = Some(false);
    assert_eq!(decide(&facts), Step::RecordLeft("m1".into()));
    facts.machines[0].record = JoinRecord::Left;
    assert_eq!(decide(&facts), Step::CleanUp("m1".into()));
    facts.machines[0].hook = false;
    assert_eq!(decide(&facts), Step::Create(None));
}

#[test]
fn a_version_that_stops_a_member_first_does_not_begin_to_shrink_to_one() {
    for controllers in [2, 3] {
        let refused = Step::Wait(Cause::NeedsSurvivingQuorum("m1".into()));
        assert_eq!(decide(&healthy(LeaveLevel::L2, 1, controllers)), refused);
        assert_eq!(decide(&healthy(LeaveLevel::L3, 1, controllers)), Step::Delete("m1".into()));
    }
}

#[test]
fn the_machine_that_is_missed_least_is_deleted() {
    let mut facts = healthy(LeaveLevel::L3, 3, 5);
    for at in [0, 5] {
        shown(&mut facts).leases[at].holder = "leader".into();
    }
    assert_eq!(decide(&facts), Step::Delete("m2".into()));
    facts.machines[1].failure_domain = Some("alone".into());
    assert_eq!(decide(&facts), Step::Delete("m3".into()));
    facts.machines[0].delete_first = true;
    assert_eq!(decide(&facts), Step::Delete("m1".into()));
    facts.machines[3].node_unready = true;
    assert_eq!(decide(&facts), Step::Delete("m4".into()));
    shown(&mut facts).leases[4].liveness = Liveness::Late;
    assert_eq!(decide(&facts), Step::Wait(Cause::Unhealthy("m5".into())));
    kill(&mut facts, 4);
    assert_eq!(decide(&facts), Step::Delete("m5".into()));
}

#[test]
fn a_deletion_waits_for_a_minute_after_a_join_and_a_creation_does_not() {
    let mut facts = healthy(LeaveLevel::L3, 1, 2);
    facts.machines[1].record = JoinRecord::Joined(facts.now);
    assert!(matches!(decide(&facts), Step::Wait(Cause::JustJoined(name, _)) if name == "m2"));
    facts.replicas = Some(3);
    assert_eq!(decide(&facts), Step::Create(None));
}

#[test]
fn a_scale_down_never_deletes_a_machine_that_would_skip_its_leave() {
    let mut facts = healthy(LeaveLevel::L3, 1, 2);
    facts.machines[0].skip_leave = true;
    assert_eq!(decide(&facts), Step::Delete("m2".into()));
    facts.machines[1].skip_leave = true;
    assert_eq!(decide(&facts), Step::Wait(Cause::SkipsLeave("m1".into())));
    kill(&mut facts, 1);
    assert_eq!(decide(&facts), Step::Wait(Cause::Unhealthy("m2".into())), "its etcd may still run");
}

#[test]
fn without_etcd_members_a_host_leaves_at_shutdown_and_nothing_else_happens_until_then() {
    let mut facts = Facts { storage: Storage::EtcdWithoutMembers, ..healthy(LeaveLevel::L0, 3, 3) };
    shown(&mut facts).members = None;
    shown(&mut facts).control_nodes =
        vec![ControlNodeFact { name: "m1".into(), ..ControlNodeFact::default() }];
    delete(&mut facts, 0);
    assert_eq!(decide(&facts), Step::SignalLeave("m1".into()));
    shown(&mut facts).control_nodes[0].leave = true;
    assert_eq!(decide(&facts), Step::RecordLeft("m1".into()));
    facts.machines[0].record = JoinRecord::Left;
    assert_eq!(decide(&facts), Step::Release("m1".into()));
    facts.machines[0].hook = false;
    assert_eq!(decide(&facts), Step::Wait(Cause::Leaving("m1".into())));
    facts.machines.remove(0);
    assert_eq!(decide(&facts), Step::DeleteControlNode("m1".into()));
}

#[test]
fn with_a_shared_database_one_healthy_controller_is_enough() {
    let mut facts = Facts { storage: Storage::Shared, ..healthy(LeaveLevel::L2, 3, 3) };
    shown(&mut facts).members = None;
    (0..2).for_each(|at| kill(&mut facts, at));
    delete(&mut facts, 2);
    assert!(matches!(decide(&facts), Step::Wait(_)));
    delete(&mut facts, 0);
    assert_eq!(decide(&facts), Step::RecordLeft("m1".into()));
}

#[test]
fn the_only_copy_of_the_data_goes_only_if_a_user_insists_and_no_second_cluster_follows() {
    let mut facts = Facts { storage: Storage::Local, ..healthy(LeaveLevel::L3, 1, 1) };
    *shown(&mut facts) = Controllers::default();
    assert_eq!(decide(&facts), Step::Settled);
    delete(&mut facts, 0);
    assert_eq!(decide(&facts), Step::Wait(Cause::OnlyCopy("m1".into())));
    facts.machines[0].skip_leave = true;
    assert_eq!(decide(&facts), Step::Wait(Cause::LastController("m1".into())));
    facts.machines[0].discard = true;
    assert_eq!(decide(&facts), Step::Release("m1".into()));
    (facts.machines, facts.workload) = (Vec::new(), None);
    assert_eq!(decide(&facts), Step::Wait(Cause::AllLost));
}

#[test]
fn i48_skipping_the_leave_of_every_controller_releases_none_even_in_an_outage() {
    let mut facts = healthy(LeaveLevel::L3, 3, 3);
    facts.workload = None;
    for index in 0..3 {
        delete(&mut facts, index);
        facts.machines[index].skip_leave = true;
    }
    assert_eq!(decide(&facts), Step::Wait(Cause::LastController("m1".into())));
    facts.machines[0].skip_leave = false;
    assert_eq!(decide(&facts), Step::Release("m2".into()));
}

#[test]
fn i47_only_a_single_controller_is_restarted_while_the_cluster_does_not_answer() {
    for (count, step) in [(1, Step::RestartByLogin("m1".into())), (3, Step::Wait(Cause::Unreachable))] {
        let facts = healthy(LeaveLevel::L3, count, count);
        assert_eq!(
            decide(&Facts {
                workload: None,
                lasting_outage: true,
                restarts_by_login: vec!["m1".into()],
                ..facts
            }),
            step
        );
    }
}

#[test]
fn i47_controllers_restart_over_a_login_one_at_a_time() {
    let mut facts = healthy(LeaveLevel::L3, 3, 3);
    facts.restarts_by_login = vec!["m2".into(), "m3".into()];
    assert_eq!(decide(&facts), Step::RestartByLogin("m2".into()));
    facts.machines[1].restarting = true;
    assert_eq!(decide(&facts), Step::Wait(Cause::Updating("m2".into())));
    facts.machines[1].restarting = false;
    facts.hold = Some(Cause::RolloutPaused);
    assert_eq!(decide(&facts), Step::Wait(Cause::RolloutPaused));
}

#[test]
fn member_and_lease_are_found_although_they_have_the_name_of_the_host() {
    let mut facts = healthy(LeaveLevel::L1, 1, 1);
    facts.machines[0].addresses = vec!["10.0.0.1".into(), "Host".into()];
    member(&mut facts, 0).name = "host".into();
    member(&mut facts, 0).peer_address = "10.0.0.1".into();
    shown(&mut facts).leases[0].name = "k0s-ctrl-host".into();
    assert_eq!(decide(&facts), Step::Settled);

    let role = |facts: &Facts| Members::of(facts).unwrap().controllers[0].role;
    member(&mut facts, 0).joined = Some(false);
    assert_eq!(role(&facts), Role::Voter, "k0s may only have failed to find the member");
    member(&mut facts, 0).message = "Member removed from cluster".into();
    assert_eq!(role(&facts), Role::Former);
    facts.machines[0].record = JoinRecord::None;
    assert_eq!(role(&facts), Role::Joiner, "the object is that of an earlier Machine on this host");
}

#[test]
fn a_deletion_needs_no_workload_cluster_and_waits_for_workers() {
    let mut facts = Facts { deleting: true, workers: 1, workload: None, ..healthy(LeaveLevel::L3, 3, 3) };
    assert_eq!(decide(&facts), Step::Wait(Cause::Workers));
    facts.workers = 0;
    assert_eq!(decide(&facts), Step::DeleteAll);
    facts.machines.clear();
    assert_eq!(decide(&facts), Step::RemoveFinalizer);
}

#[test]
fn one_of_two_members_that_may_be_restarting_stays_if_its_version_would_stop_it_first() {
    let mut facts = healthy(LeaveLevel::L2, 1, 2);
    kill(&mut facts, 1);
    assert_eq!(decide(&facts), Step::Wait(Cause::Unhealthy("m2".into())));
    delete(&mut facts, 1);
    assert!(matches!(decide(&facts), Step::Wait(_)));
}

#[test]
fn a_new_manager_does_not_withdraw_the_leave_of_a_member_that_it_has_never_observed_alive() {
    let mut facts = healthy(LeaveLevel::L3, 5, 5);
    shown(&mut facts).leases[..2].iter_mut().for_each(|lease| lease.liveness = Liveness::Silent);
    delete(&mut facts, 0);
    member(&mut facts, 0).leave = true;
    assert_eq!(decide(&facts), Step::Wait(Cause::Leaving("m1".into())));
}

#[test]
fn a_member_without_a_status_is_not_asked_to_leave_because_k0s_would_never_answer() {
    let mut facts = healthy(LeaveLevel::L3, 3, 3);
    member(&mut facts, 0).joined = None;
    assert_eq!(decide(&facts), Step::Wait(Cause::CannotBeAsked("m1".into())));
    delete(&mut facts, 0);
    assert_eq!(decide(&facts), Step::Wait(Cause::CannotBeAsked("m1".into())));
}

#[test]
fn with_a_shared_database_the_lease_of_a_former_controller_is_deleted_when_it_has_expired() {
    let mut facts = Facts { storage: Storage::Shared, ..healthy(LeaveLevel::L3, 1, 2) };
    shown(&mut facts).members = None;
    facts.machines.pop();
    assert_eq!(decide(&facts), Step::Settled);
    shown(&mut facts).leases[1].liveness = Liveness::Stale;
    assert_eq!(decide(&facts), Step::DeleteLease("k0s-ctrl-m2".into()));
}

#[test]
fn a_member_that_seems_dead_is_not_stopped_while_the_quorum_depends_on_its_etcd() {
    let mut facts = healthy(LeaveLevel::L2, 3, 4);
    (0..2).for_each(|at| kill(&mut facts, at));
    delete(&mut facts, 0);
    assert!(matches!(decide(&facts), Step::Wait(_)));
    shown(&mut facts).leases[1].liveness = Liveness::Fresh;
    facts.machines[1].unhealthy_since = None;
    assert_eq!(decide(&facts), Step::AskToLeave("m1".into()));
}

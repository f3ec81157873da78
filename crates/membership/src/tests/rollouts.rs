//! Single rules about the replacement of outdated Machines.

use jiff::SignedDuration;
use k0s::LeaveLevel::{L1, L2, L3};

use super::rules::{delete, healthy, kill, member, shown};
use crate::{Cause, Facts, JoinRecord, Step, Storage, Strategy, decide};

/// The first `old` Machines are outdated.
fn outdated(mut facts: Facts, old: usize) -> Facts {
    facts.machines[..old].iter_mut().for_each(|machine| machine.outdated = true);
    facts
}

#[test]
fn i3_an_outdated_machine_goes_when_the_node_of_its_replacement_is_ready() {
    assert_eq!(decide(&outdated(healthy(L3, 3, 3), 3)), Step::Create(None));
    let mut facts = outdated(healthy(L3, 3, 4), 3);
    facts.machines[3].node_unready = true;
    assert_eq!(decide(&facts), Step::Wait(Cause::NodeNotReady("m4".into())));
    facts.machines[3].node_unready = false;
    assert_eq!(decide(&facts), Step::Delete("m1".into()));
}

#[test]
fn a_replacement_without_a_host_stays_unless_the_spec_changes() {
    let mut facts = outdated(healthy(L3, 3, 4), 3);
    shown(&mut facts).members.as_mut().unwrap().pop();
    (facts.machines[3].record, facts.machines[3].can_join) = (JoinRecord::None, false);
    assert_eq!(decide(&facts), Step::Wait(Cause::Joining("m4".into())));
    assert_eq!(
        decide(&Facts { strategy: Strategy::DeleteFirst, ..facts.clone() }),
        Step::Delete("m4".into())
    );
    facts.machines.iter_mut().for_each(|machine| machine.outdated ^= true);
    assert_eq!(decide(&facts), Step::Delete("m4".into()));
}

#[test]
fn i3_if_machines_are_deleted_first_the_replacement_waits_for_the_deletion_but_not_for_a_lost_host() {
    let delete_first =
        |count| Facts { strategy: Strategy::DeleteFirst, ..outdated(healthy(L3, count, count), count) };
    assert_eq!(decide(&delete_first(2)), Step::Create(None));
    let mut facts = delete_first(3);
    assert_eq!(decide(&facts), Step::Replace("m1".into()));
    delete(&mut facts, 0);
    member(&mut facts, 0).joined = Some(false);
    (facts.machines[0].record, facts.machines[0].hook) = (JoinRecord::Left, false);
    assert_eq!(decide(&facts), Step::Wait(Cause::Deleting("m1".into())));
    assert_eq!(
        decide(&Facts { now: facts.now + SignedDuration::from_mins(30), ..facts.clone() }),
        Step::Create(None)
    );
    facts.machines[0].unhealthy_since = Some(facts.now);
    assert_eq!(decide(&facts), Step::Create(None));
}

#[test]
fn i11_no_replacement_is_created_if_the_outdated_machine_could_not_go() {
    let only = |level, new| Facts { new_level: Some(new), ..outdated(healthy(level, 1, 1), 1) };
    assert_eq!(decide(&only(L1, L3)), Step::Create(None));
    assert_eq!(decide(&only(L2, L3)), Step::Wait(Cause::NeedsSurvivingQuorum("m1".into())));
    assert_eq!(decide(&only(L1, L2)), Step::Wait(Cause::NewVersionNeedsSurvivingQuorum));
    assert_eq!(
        decide(&Facts { storage: Storage::Local, ..only(L3, L3) }),
        Step::Wait(Cause::OnlyCopy("m1".into()))
    );
    let mut facts = outdated(healthy(L3, 3, 3), 1);
    facts.machines[0].paused = true;
    assert_eq!(decide(&facts), Step::Wait(Cause::Paused("m1".into())));
    facts.machines[0].paused = false;
    shown(&mut facts).members.as_mut().unwrap().remove(0);
    assert_eq!(decide(&facts), Step::Wait(Cause::CannotBeAsked("m1".into())));
}

#[test]
fn a_controller_that_is_cut_off_for_two_minutes_stops_a_rollout_and_is_not_deleted() {
    for controllers in [3, 4] {
        let mut facts = outdated(healthy(L3, 3, controllers), 3);
        kill(&mut facts, 1);
        facts.now += SignedDuration::from_mins(2);
        assert_eq!(decide(&facts), Step::Wait(Cause::Unhealthy("m2".into())));
        facts.now += SignedDuration::from_mins(3);
        assert!(matches!(decide(&facts), Step::Replace(name) | Step::Delete(name) if name == "m2"));
    }
}

#[test]
fn a_paused_rollout_neither_creates_nor_deletes_but_scaling_goes_on() {
    let paused = |replicas, controllers| {
        decide(&Facts { hold: Some(Cause::RolloutPaused), ..outdated(healthy(L3, replicas, controllers), 3) })
    };
    assert_eq!([paused(3, 3), paused(3, 4)], [Cause::RolloutPaused, Cause::RolloutPaused].map(Step::Wait));
    assert_eq!([paused(5, 3), paused(2, 3)], [Step::Create(None), Step::Delete("m1".into())]);
}

#[test]
fn the_outdated_machine_in_the_failure_domain_of_the_replacement_goes_even_if_it_leads() {
    let mut facts = outdated(healthy(L3, 3, 4), 3);
    for (machine, domain) in facts.machines.iter_mut().zip(["a", "b", "c", "b"]) {
        machine.failure_domain = Some(domain.into());
    }
    for at in [1, 4] {
        shown(&mut facts).leases[at].holder = "leader".into();
    }
    assert_eq!(decide(&facts), Step::Delete("m2".into()));
}

#[test]
fn an_outdated_first_controller_is_replaced_unless_it_may_be_starting() {
    let mut facts = Facts { initialized: false, workload: None, ..outdated(healthy(L3, 3, 1), 1) };
    facts.machines[0].record = JoinRecord::Joining(facts.now);
    assert_eq!(decide(&facts), Step::Wait(Cause::Joining("m1".into())));
    facts.now += crate::JOIN_TIMEOUT;
    assert_eq!(decide(&facts), Step::Replace("m1".into()));
}

#[test]
fn with_a_shared_database_an_outdated_machine_is_not_given_up_before_its_lease_was_watched() {
    let mut facts = Facts { storage: Storage::Shared, ..outdated(healthy(L3, 1, 1), 1) };
    facts.machines[0].record = JoinRecord::Joining(facts.now);
    shown(&mut facts).members = None;
    shown(&mut facts).leases[0].liveness = k0s::Liveness::Unknown;
    assert!(matches!(decide(&facts), Step::Wait(_)), "{:?}", decide(&facts));
    shown(&mut facts).leases[0].liveness = k0s::Liveness::Stale;
    assert_eq!(decide(&facts), Step::Replace("m1".into()));
}

#[test]
fn a_replacement_with_an_older_k0s_is_updated_before_the_next_machine_is_deleted() {
    let mut facts = outdated(healthy(L3, 3, 4), 3);
    facts.machines[3].behind = true;
    assert_eq!(decide(&facts), Step::StartUpdate(0));
    facts.machines.iter_mut().for_each(|machine| machine.behind = true);
    assert_eq!(decide(&facts), Step::StartUpdate(0), "it may be further behind than the others");
    facts.machines[3].behind = false;
    assert_eq!(decide(&facts), Step::Delete("m1".into()));
}

#[test]
fn a_rollout_that_has_stopped_at_a_replacement_deletes_only_a_dead_controller() {
    for (hold, arrived_outdated) in [(Cause::RolloutLoop("m4".into()), true), (Cause::ChangeRefused, false)] {
        let mut facts = Facts { hold: Some(hold.clone()), ..outdated(healthy(L3, 3, 4), 4) };
        facts.machines[3].arrived_outdated = arrived_outdated;
        assert_eq!(decide(&facts), Step::Wait(hold.clone()));
        kill(&mut facts, 1);
        assert_eq!(decide(&facts), Step::Wait(hold), "it may be rebooting");
        facts.now += SignedDuration::from_mins(5);
        assert_eq!(decide(&facts), Step::Delete("m2".into()));
    }
}

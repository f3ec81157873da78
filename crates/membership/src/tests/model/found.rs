//! Histories that have once failed.

use k0s::LeaveLevel::{self, L1, L3};

use super::history::{End, History};
use super::incidents::Incident::{self, *};
use super::world::Host::*;

fn settles(level: LeaveLevel, replicas: usize, settled: usize, incidents: &[Incident]) {
    assert_eq!(
        History { level, replicas, settled, incidents: incidents.to_vec() }.run(None),
        Ok(End::Settled)
    );
}

#[test]
fn a_request_is_not_withdrawn_between_the_removal_of_the_member_and_the_report_of_that() {
    settles(L1, 1, 2, &[]);
}

#[test]
fn no_machine_is_created_while_the_host_of_a_released_one_still_tries_to_join() {
    settles(L3, 2, 0, &[Scale(4), JoinTimeout, Tick(16), Tick(16), Fail(0, OnlyEtcd)]);
}

#[test]
fn a_member_that_was_removed_while_its_request_was_withdrawn_is_asked_again() {
    let failed_join =
        [Tick(1), JoinTimeout, Tick(2), Fail(0, Destroyed), DeleteMachine(1), Scale(1), JoinTimeout];
    settles(L1, 5, 3, &[&failed_join[..], &[Tick(42), Crash(0), Fail(2, Destroyed)]].concat());
}

#[test]
fn a_failed_health_check_does_not_interrupt_a_slow_join() {
    let lost_host = [
        Tick(112),
        Fail(3, Destroyed),
        DeleteMachine(1),
        Tick(128),
        JoinTimeout,
        Tick(40),
        Tick(65),
        Tick(1),
    ];
    let slow_join =
        [Scale(3), Tick(2), Tick(128), Tick(32), Tick(156), Tick(8), HealthCheck(4, false), Tick(11)];
    settles(L3, 1, 5, &[lost_host, slow_join].concat());
}

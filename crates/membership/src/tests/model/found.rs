//! Histories that have once failed.

use k0s::LeaveLevel::{self, L1, L3};

use super::history::{End, History};
use super::incidents::Incident::{self, *};
use super::join::Flaw;
use super::manager::Manager;
use super::world::Host::*;
use super::world::{Node, TICK, World};
use crate::Step;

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

#[test]
fn i41_a_corrected_template_ends_the_wait_for_a_host() {
    for (replicas, settled) in [(3, 0), (3, 1), (3, 3)] {
        settles(L3, replicas, settled, &[Crash(0), Mistype, Tick(0), Tick(0), Tick(0)]);
    }
}

#[test]
fn i12_a_site_that_was_shut_down_in_turn_keeps_a_controller_that_boots_late() {
    let keeps_all = |late| {
        let (mut world, mut manager) = (World::new(L3, 3, 3), Manager::default());
        let shutdown = [(ReplaceLostHosts, 0), (Fail(0, Off), 90), (Fail(1, Off), 0), (Fail(2, Off), 3600)];
        let boot = [(Restart(1), 0), (Restart(2), late), (Restart(0), 600)];
        let mut incidents = shutdown.into_iter().chain(boot).flat_map(|(incident, seconds)| {
            std::iter::once(incident).chain((0..seconds / TICK).map(|_| Tick(0)))
        });
        incidents.all(|incident| {
            incident.happens(&mut world, &mut manager);
            manager.reconcile(&mut world).unwrap();
            world.nodes.iter().all(Node::is_active)
        })
    };
    assert!(keeps_all(90));
    assert!(!keeps_all(180), "the timeout runs again once the cluster answers");
}

/// Runs these incidents, and then the manager alone for an hour.
fn without_a_user(world: &mut World, incidents: &[Incident]) -> Step {
    let (mut manager, mut step) = (Manager::default(), Step::Settled);
    for incident in incidents.iter().chain(&[Tick(0); 120]) {
        incident.happens(world, &mut manager);
        step = manager.reconcile(world).unwrap();
    }
    step
}

#[test]
fn i44_a_corrected_flag_heals_the_cluster_without_a_user() {
    let api_server = [(true, true), (true, false), (false, true)].map(|route| (Flaw::ApiServer, route));
    for (flaw, (lists, watch)) in api_server.into_iter().chain([(Flaw::Etcd, (true, false))]) {
        for replicas in [1, 3] {
            let mut world = World::new(L3, replicas, replicas);
            without_a_user(&mut world, &[Route(lists, watch), ReplaceLostHosts, MistypeFlag(flaw)]);
            assert_eq!(world.count(Node::runs), replicas);
            assert_eq!(without_a_user(&mut world, &[NewArguments]), Step::Settled);
            assert_eq!((world.nodes.len(), world.voters(), world.dangling.len()), (replicas, replicas, 0));
        }
    }
}

#[test]
fn i45_a_joiner_that_nothing_shows_keeps_its_host_unless_the_others_are_a_quorum() {
    let typo = [ReplaceLostHosts, MistypeFlag(Flaw::ApiServer)];
    let mut world = World::new(L3, 1, 1);
    without_a_user(&mut world, &typo);
    assert_eq!(world.count(|node| node.is_hidden() && node.host == Running), 1);

    let mut world = World::new(L3, 3, 3);
    without_a_user(&mut world, &typo);
    assert!(world.works() && world.count(|node| node.is_hidden() && node.machine.is_none()) > 0);
    assert!(!world.dangling.is_empty());
}

#[test]
fn i45_a_dead_voter_that_a_user_has_overlooked_is_removed() {
    let mut world = World::new(L3, 3, 3);
    without_a_user(&mut world, &[ReplaceLostHosts, MistypeFlag(Flaw::ApiServer)]);
    world.retry_join = true;
    assert_eq!(without_a_user(&mut world, &[Route(true, false), NewArguments]), Step::Settled);
    assert_eq!(world.voters(), 3);
}

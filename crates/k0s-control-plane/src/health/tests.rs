//! What follows from the health checks.

use health::{ANY_REPLICA, Component, Failure, Findings, State, Trial};

use crate::action::Action;
use crate::observed::annotations;
use crate::tests::*;

const DOWN: State = State::Failing(Failure::Down);

fn find(observed: &mut Observed, schedulers: &[(&str, State)], trial: Trial) {
    let states =
        schedulers.iter().map(|(name, state)| ((Component::Scheduler, (*name).to_owned()), *state)).collect();
    let config = observed.push.applied.clone().unwrap_or_default();
    observed.health = Some(Findings { states, config, trial, ..Findings::default() });
}

/// Writes the status, and returns the plan that follows.
fn write_status(observed: &mut Observed) -> reconcile::Plan<api::K0sControlPlaneStatus, Action> {
    Arc::make_mut(&mut observed.object).status = plan(observed).status;
    plan(observed)
}

pub fn push(observed: &mut Observed) {
    observed.push.applied = Some(k0s::digest(&crate::health::in_force(observed).unwrap()));
}

fn condition(observed: &Observed, type_: &str) -> reconcile::Condition {
    plan(observed).conditions.into_iter().find(|it| it.type_ == type_).unwrap()
}

#[test]
fn h_106_a_mistyped_scheduler_flag_is_taken_back_and_reported() {
    let mut observed = with_controllers(3);
    push(&mut observed);
    find(&mut observed, &[("m0", State::Working)], Trial::Passed);
    write_status(&mut observed);
    let good = crate::health::in_force(&observed);
    edit(
        &mut observed,
        json!({"k0sConfigSpec": {"k0s": {"spec": {"scheduler": {"extraArgs": {"leader-elekt": "true"}}}}}}),
    );
    push(&mut observed);
    find(&mut observed, &[("m0", DOWN)], Trial::Failed(Component::Scheduler, Failure::Down));
    assert_eq!(condition(&observed, "ControlPlaneComponentsHealthy").reason, "SchedulerUnhealthy");
    let available = condition(&observed, "Available");
    assert!(
        available.status == true.into() && available.message.contains("kube-scheduler does not start on m0")
    );
    assert_eq!(plan(&observed).requeue, reconcile::Requeue::In(std::time::Duration::from_secs(1)));

    assert!(write_status(&mut observed).independent.contains(&Effect::Act(Action::PushConfig)));
    assert_eq!(crate::health::in_force(&observed), good);
    let synced = condition(&observed, "K0sConfigSynced");
    assert_eq!(synced.reason, "ConfigRolledBack");
    assert!(synced.message.ends_with("correct spec.k0sConfigSpec.k0s.spec.scheduler.extraArgs.leader-elekt"));

    // A controller that is created after the edit does not bring the flag back, unless it has another version.
    let created_from = annotations::CREATED_FROM;
    machine(&mut observed, 2)
        .metadata
        .annotations
        .get_or_insert_default()
        .insert(created_from.into(), "later".into());
    assert_eq!(crate::health::in_force(&observed), good);
    machine(&mut observed, 2).spec.version = Some("v1.99.0+k0s.0".into());
    assert_ne!(crate::health::in_force(&observed), good);
}

/// m3 has joined to replace one of the others.
fn in_rollout() -> Observed {
    let mut observed = with_controllers(4);
    let after = observed.now - jiff::SignedDuration::from_mins(10);
    for at in 0..4 {
        let minutes = if at == 3 { 1 } else { -1 };
        machine(&mut observed, at).metadata.creation_timestamp =
            Some(Time(after + jiff::SignedDuration::from_mins(minutes)));
    }
    edit(&mut observed, json!({"rollout": {"after": after}}));
    observed
}

fn deletes(observed: &Observed) -> bool {
    matches!(plan(observed).effects[..], [Effect::Delete { .. }])
}

#[test]
fn h_106_only_a_regression_halts_a_rollout() {
    let mut observed = in_rollout();
    for (old, new, step) in
        [(State::Working, DOWN, "RolloutHalted"), (State::Working, State::Starting, "WaitingForJoin")]
    {
        find(&mut observed, &[("m0", old), ("m3", new)], Trial::Open);
        assert_eq!((plan(&observed).step, deletes(&observed)), (step, false));
    }
    for (old, new) in [
        (State::Working, State::Working),
        (DOWN, DOWN),
        (State::Unknown, DOWN),
        (State::Working, State::Unknown),
    ] {
        find(&mut observed, &[("m0", old), ("m3", new)], Trial::Open);
        assert!(deletes(&observed), "{old:?} {new:?}");
    }
}

#[test]
fn h_106_behind_a_load_balancer_a_failure_halts_a_rollout_that_began_before_it() {
    for (minutes_ago, halts) in [(1, true), (60, false)] {
        let mut observed = in_rollout();
        find(&mut observed, &[(ANY_REPLICA, DOWN)], Trial::Open);
        let since = observed.now - jiff::SignedDuration::from_mins(minutes_ago);
        Arc::make_mut(&mut observed.object).status =
            from_value(json!({"health": {"failingSince": since}})).unwrap();
        assert_eq!(deletes(&observed), !halts);
    }
}

#[test]
fn h_106_after_a_correction_the_controller_that_fails_goes_first() {
    let mut observed = in_rollout();
    let after = observed.now - jiff::SignedDuration::from_mins(1);
    edit(&mut observed, json!({"rollout": {"after": after}}));
    find(&mut observed, &[("m1", State::Working), ("m3", DOWN)], Trial::Open);
    assert!(matches!(&plan(&observed).effects[..], [Effect::Delete { what, .. }] if what.name == "m3"));
}

#[test]
fn h_107_an_outage_names_the_endpoint_only_if_the_controllers_answer_directly() {
    let mut observed = with_controllers(3);
    observed.workload = Reach::No("timeout".into());
    for blames_endpoint in [true, false] {
        let endpoint = Some(("192.0.2.1:6443".to_owned(), None));
        observed.health = Some(Findings { endpoint, blames_endpoint, ..Findings::default() });
        for type_ in ["Available", "Reconciled"] {
            let found = condition(&observed, type_);
            assert_eq!(found.reason, "ConnectionDown");
            assert_eq!(found.message.contains("192.0.2.1:6443 does not lead"), blames_endpoint, "{type_}");
        }
    }
}

//! A bootstrapped host whose Machine is not healthy.

use std::time::Duration;

use reconcile::{Effect, Requeue};
use remote_machine::machine::{Action, unhealthy_since};

use super::*;

const START: &str = "2026-01-01T00:00:00Z";

fn stored(type_: &str, status: &str, reason: &str) -> Value {
    json!({"type": type_, "status": status, "reason": reason, "message": "before", "lastTransitionTime": START})
}

fn at(time: &str, since: Option<&str>) -> Observed {
    let conditions =
        [stored("BootstrapExecSucceeded", "True", "Done"), stored("K0sRunning", "False", "K0sFailing")];
    with(json!({
        "now": format!("2026-01-01T{time}Z"), "machine": {"unhealthySince": since},
        "remote": {"spec": {"providerID": "id"}, "status": {"conditions": conditions}},
    }))
}

fn asks(observed: &Observed) -> bool {
    plan(observed).effects.iter().any(|it| matches!(it, Effect::Act(Action::Check)))
}

#[test]
fn r37_the_host_of_a_healthy_machine_is_never_asked() {
    let observed = at("09:00:00", None);
    assert!(!asks(&observed));
    assert_eq!(plan(&observed).requeue, Requeue::OnChange);
    assert!(plan(&observed).conditions.iter().all(|it| it.type_ != "K0sRunning"));
}

#[test]
fn r37_the_host_is_asked_a_minute_after_its_bootstrap_and_then_less_often() {
    assert!(!asks(&at("00:00:59", Some("2025-01-01T00:00:00Z"))));
    assert!(asks(&at("00:01:00", Some(START))));
    for (time, minutes) in [("00:04:00", 4), ("09:00:00", 15)] {
        let answer = json!({"Checked": {"failure": "noexec", "at": format!("2026-01-01T{time}Z")}});
        let observed = task(at(time, Some(START)), "Check", answer, 0);
        assert_eq!(plan(&observed).requeue, Requeue::In(Duration::from_mins(minutes)));
        assert_eq!(condition(&observed, "K0sRunning").2, "noexec");
        assert_eq!(condition(&observed, "Ready").0, ConditionStatus::True);
    }
}

#[test]
fn r37_a_check_in_progress_keeps_the_last_answer_and_holds_up_no_deletion() {
    let observed = task(at("00:02:00", Some(START)), "Check", running(0), 0);
    assert!(!asks(&observed));
    assert_eq!(condition(&observed, "K0sRunning").2, "before");
    assert_eq!(decide(&task(deleting(json!({})), "Check", running(0), 0)), Step::Cancel);
}

#[test]
fn r37_a_controller_needs_no_node_and_its_outage_says_nothing_of_workers() {
    for (is_controller, condition, is_unhealthy) in [
        (false, stored("NodeReady", "Unknown", "InspectionFailed"), true),
        (false, stored("NodeReady", "True", "NodeReady"), false),
        (false, stored("NodeReady", "Unknown", "ConnectionDown"), false),
        (true, stored("NodeReady", "Unknown", "InspectionFailed"), false),
        (true, stored("APIServerHealthy", "Unknown", "ConnectionDown"), true),
    ] {
        let mut machine = cluster_api::Machine::default();
        machine.metadata.labels =
            is_controller.then(|| [("cluster.x-k8s.io/control-plane".to_owned(), String::new())].into());
        machine.status = serde_json::from_value(json!({"conditions": [condition]})).unwrap();
        assert_eq!(unhealthy_since(&machine).is_some(), is_unhealthy, "{condition}");
    }
}

#[test]
fn r57_a_host_is_inspected_for_an_update_until_nothing_is_found() {
    let answer = |host: Value| json!({"requested": START, "host": host});
    let (old, fine) = (answer(json!({"cgroupV1": true})), answer(json!({})));
    let observed = |time: &str, recorded: &Value, found: Option<&Value>| {
        let mut observed = at(time, None);
        let machine = observed.machine.as_mut().unwrap();
        machine.survey_requested = START.parse().ok();
        machine.survey = serde_json::from_value(recorded.clone()).unwrap();
        match found {
            Some(found) => task(observed, "Check", json!({"Checked": {"at": START, "survey": found}}), 0),
            None => observed,
        }
    };
    let records =
        |observed: &Observed| format!("{:?}", plan(observed).effects).contains("k0smotron.io/survey");

    assert!(asks(&observed("00:00:00", &Value::Null, None)));
    assert!(records(&observed("00:00:01", &Value::Null, Some(&old))));
    let waiting = observed("00:00:10", &old, Some(&old));
    assert_eq!((records(&waiting), plan(&waiting).requeue), (false, Requeue::In(Duration::from_secs(50))));
    assert!(asks(&observed("00:01:00", &old, Some(&old))));
    assert!(
        !records(&observed("00:00:01", &old, Some(&answer(Value::Null)))),
        "a failed login lifts no hold"
    );
    assert!(records(&observed("00:00:01", &old, Some(&fine))));
    let after_failed_login = |time| observed(time, &Value::Null, Some(&Value::Null));
    assert!(!asks(&after_failed_login("00:00:29")) && !records(&after_failed_login("00:00:29")));
    assert!(asks(&after_failed_login("00:00:30")));
    assert!(!asks(&observed("09:00:00", &fine, None)));
}

use serde_json::{Value, from_value};

use super::*;

/// A host whose cleanup was given up, with a task in this state.
fn given_up(state: Option<Value>) -> ObservedHost {
    let pending = r#"{"owner":"ns/m/u","workingDir":"/etc/k0smotron","facts":{}}"#;
    let host: PooledRemoteMachine = from_value(json!({
        "metadata": {"name": "h", "namespace": "ns", "annotations": {NOT_CLEAN: "CleanUpFailed: why", PENDING_CLEAN_UP: pending}},
        "spec": {"pool": "p", "machine": {"address": "192.0.2.1", "sshKeyRef": {"name": "key"}}},
        "status": {"reserved": false},
    }))
    .unwrap();
    let task =
        |state| json!({"uid": "", "work": "LogIn", "input": input(&host), "failures": 0, "state": state});
    let task = state.map(|it| from_value(task(it)).unwrap());
    ObservedHost {
        pool: Observed::of(&host, &[&host], &[]),
        is_used: false,
        unwatched: None,
        task,
        now: Timestamp::UNIX_EPOCH,
    }
}

#[test]
fn r55_a_host_is_awaited_cleaned_and_free_only_if_nothing_is_left() {
    assert_eq!(plan(&given_up(None)).effects, [Effect::Act(Action::Await)]);
    for (state, step) in [
        (json!({"Running": {"phase": "", "step": 0}}), "Settled"),
        (json!("LoggedIn"), "CleanUp"),
        (json!({"Cleaned": {"remarks": []}}), "MarkClean"),
        (json!({"NotOurs": {"why": "", "in_use": true}}), "MarkDirty"),
        (json!("K0sLeft"), "MarkDirty"),
    ] {
        let next = plan(&given_up(Some(state)));
        assert_eq!((next.step, next.disruptive), (step, step != "Settled"));
    }
}

#[test]
fn r55_a_host_that_is_used_or_that_the_user_holds_back_is_not_cleaned() {
    let changes: [fn(&mut ObservedHost); 3] = [
        |it| it.is_used = true,
        |it| drop(it.pool.host.annotations_mut().remove(PENDING_CLEAN_UP)),
        |it| drop(it.pool.host.annotations_mut().insert(NOT_CLEAN.into(), "we need its disk".into())),
    ];
    for change in changes {
        let mut observed = given_up(Some(json!("LoggedIn")));
        change(&mut observed);
        assert_eq!(plan(&observed).effects, [Effect::Act(Action::Forget)]);
    }
}

#[test]
fn r63_a_host_that_is_lent_to_an_unwatched_namespace_stays_reserved_and_says_so() {
    let host: PooledRemoteMachine = from_value(json!({
        "metadata": {"name": "h", "namespace": "ns"},
        "spec": {"pool": "p", "machine": {"address": "192.0.2.1", "sshKeyRef": {"name": "key"}}},
        "status": {"reserved": true, "machineRef": {"name": "m", "namespace": "red"}},
    }))
    .unwrap();
    let remote: RemoteMachine =
        from_value(json!({"metadata": {"name": "m", "namespace": "red"}, "spec": {}})).unwrap();
    let next = plan(&ObservedHost {
        pool: Observed::of(&host, &[&host], &[&remote]),
        unwatched: Some("red is not watched".to_owned()),
        ..given_up(None)
    });
    assert_eq!((next.step, next.effects.len()), ("Settled", 0));
    let message = &next.conditions.iter().find(|it| it.type_ == ready::TYPE).unwrap().message;
    assert!(message.contains("is reserved") && message.ends_with(", but red is not watched"), "{message}");
}

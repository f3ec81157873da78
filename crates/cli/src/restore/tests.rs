//! What `restore` does with what it reads.

use api::backup::REINITIALIZE;
use serde_json::{Value, json};

use super::course::{Course, Next, awaits_deletion};
use super::{asked, choose, request, warnings};

/// `status reason [offered value [annotation]]`
fn state(text: &str) -> Value {
    let words: Vec<_> = text.split(' ').collect();
    let message = words.get(2).map_or_default(|it| format!("set {REINITIALIZE}={it}"));
    json!({
        "metadata": {"generation": 2, "annotations": {REINITIALIZE: words.get(3)}}, "spec": {"restore": {"snapshot": "s"}},
        "status": {"restore": {"observedGeneration": 2, "confirmation": words.get(2)}, "conditions": [
            {"type": "Restoring", "status": words[0], "reason": words[1], "message": message, "observedGeneration": 2},
        ]},
    })
}

/// The name of the step after each state.
fn steps(states: &[&str]) -> String {
    let mut course = Course::default();
    let steps = states.iter().map(|it| format!("{:?}", course.next(&state(it), "s")));
    steps.map(|it| it.split('(').next().unwrap().to_owned()).collect::<Vec<_>>().join(" ")
}

#[test]
fn pods_on_deleted_volumes_are_offered_once_and_then_their_empty_substitutes() {
    let mut course = Course::default();
    let steps = ["True TakingFinalSnapshot", "True TakingFinalSnapshot", "True WaitingForVolumeDeletion"]
        .map(|text| {
            let mut state = state(text);
            state["status"]["restore"] = json!({"observedGeneration": 2, "awaitedDeletions": [{"uid": "1"}]});
            course.next(&state, "s")
        });
    assert!(matches!(steps, [Next::DeletePods, Next::Wait(_), Next::DeleteVolumes]), "{steps:?}");
}

#[test]
fn an_earlier_restore_of_the_same_snapshot_is_not_taken_for_this_one() {
    let states = ["False Restored a1 a0", "False Restored a1 a1", "True Stopping", "False Restored a2 a1"];
    assert_eq!(steps(&states), "Confirm Wait Wait Done");
}

#[test]
fn nothing_is_restored_twice_if_steps_are_missed_or_the_restore_runs_already() {
    assert_eq!(steps(&["False ConfirmationNeeded a1", "False Restored a2 a1"]), "Confirm Done");
    assert_eq!(steps(&["True FillingVolume", "False Restored a2 a1"]), "Wait Done");
    let on_machines = ["False ConfirmationNeeded a1", "True Starting a2 a1", "False Restored a2 a1"];
    assert_eq!(steps(&on_machines), "Confirm Wait Done");
}

#[test]
fn a_warning_is_shown_only_in_the_first_line_of_progress() {
    let mut course = Course::default();
    let steps = [
        ("True Checking", "a"),
        ("True Stopping", "b; c"),
        ("True Stopping", "b; c"),
        ("False Restored", "d"),
    ];
    let lines = steps.map(|(text, message)| {
        let mut state = state(text);
        state["status"]["conditions"][0]["message"] = json!(format!("t has newer data; {message}"));
        course.next(&state, "s")
    });
    let wait = |line: &str| Next::Wait(line.into());
    let expected = [
        wait("Checking: t has newer data; a"),
        wait("Stopping: b; c"),
        wait("Stopping: b; c"),
        Next::Done("d".into()),
    ];
    assert_eq!(lines, expected);
}

#[test]
fn a_condition_about_a_former_spec_is_ignored() {
    for stale in ["False Refused", "False ConfirmationNeeded a1"] {
        let mut state = state(stale);
        state["metadata"]["generation"] = json!(3);
        assert_eq!(Course::default().next(&state, "s"), Next::Wait(String::new()));
    }
}

#[test]
fn a_request_is_withdrawn_only_before_anything_has_changed() {
    assert_eq!(steps(&["True Checking", "False Refused"]), "Wait Refused");
    assert_eq!(steps(&["False Refused a1"]), "Confirm");
    assert_eq!(steps(&["True WaitingForMachineDeletion", "False Refused"]), "DeleteMachines Wait");
}

#[test]
fn a_restore_that_somebody_cancels_is_not_confirmed_again() {
    let states = ["False ConfirmationNeeded a1", "True Stopping", "False ConfirmationNeeded a1"];
    assert_eq!(steps(&states), "Confirm Wait Withdrawn");
    let joined_later = ["True WaitingForVolumeDeletion", "False ConfirmationNeeded a1"];
    assert_eq!(steps(&joined_later), "DeleteVolumes Withdrawn");
}

#[test]
fn a_command_that_joins_a_restore_tells_its_cancellation_from_its_end() {
    let mut running = state("True Stopping");
    running["metadata"]["annotations"][REINITIALIZE] = json!("a1");
    let after = |end: &str| {
        let mut course = Course::default();
        course.next(&running, "s");
        course.next(&state(end), "s")
    };
    assert_eq!(after("False ConfirmationNeeded a1"), Next::Withdrawn);
    assert_eq!(after("False Restored a1"), Next::Withdrawn);
    assert!(matches!(after("False Restored a2 a1"), Next::Done(_)));
}

#[test]
fn a_late_answer_deletes_only_while_the_restore_waits_for_it() {
    for waiting in ["True WaitingForVolumeDeletion", "True WaitingForMachineDeletion"] {
        assert!(awaits_deletion(&state(waiting), "s"));
        assert!(!awaits_deletion(&state(waiting), "another"));
    }
    assert!(!awaits_deletion(&state("False ConfirmationNeeded a1"), "s"));
}

#[test]
fn only_the_named_volumes_are_deleted_and_only_once() {
    assert_eq!(steps(&["True WaitingForVolumeDeletion"; 2]), "DeleteVolumes Wait");
    let mut state = state("True WaitingForVolumeDeletion");
    let chosen = |state: &Value| {
        let claims =
            [("data-kmc-a-0", "old"), ("data-kmc-a-0", "new"), ("kmc-prod", "other"), ("to", "other")];
        claims
            .map(|(name, uid)| asked::is_in_the_way(state, &json!({"metadata": {"name": name, "uid": uid}})))
    };
    assert_eq!(chosen(&state), [false; 4]);
    state["status"]["restore"] = json!(api::restore::RestoreStatus {
        observed_generation: Some(2),
        confirmation: Some("a2".into()),
        confirmation_to_keep_identity: Some("a3".into()),
        awaited_deletions: vec![api::restore::AwaitedDeletion {
            name: "data-kmc-a-0".into(),
            uid: "old".into()
        }],
    });
    assert_eq!(
        (chosen(&state), asked::confirmation(&state, false)),
        ([true, false, false, false], Some("a2"))
    );
    assert_eq!(asked::confirmation(&state, true), Some("a3"));
}

#[test]
fn a_snapshot_that_cannot_be_restored_names_the_newest_that_can() {
    let snapshot = |name, cluster, year: Option<&str>| json!({"metadata": {"name": name}, "spec": {"clusterName": cluster, "stored": year.map(|it| json!({"takenAt": it}))}});
    let all = [
        snapshot("old", "a", Some("2024")),
        snapshot("new", "a", Some("2025")),
        snapshot("other", "b", Some("2026")),
        snapshot("failed", "a", None),
    ];
    for from in ["typo", "failed"] {
        assert!(choose(&all, "a", from).unwrap_err().to_string().ends_with("is new"));
    }
    assert_eq!(choose(&all, "a", "old").unwrap(), &all[0]);
}

#[test]
fn the_variable_is_changed_only_in_a_cluster_that_has_it() {
    let changed = |variables: Value| {
        request::with_variable(&json!({"spec": {"topology": {"variables": variables}}}), &json!(2))
    };
    let other = json!({"name": "backup", "value": 1});
    assert_eq!(changed(json!([other])), None);
    assert_eq!(
        changed(json!([other, {"name": "restore", "value": 1}])),
        Some(vec![other, json!({"name": "restore", "value": 2})])
    );
}

#[test]
fn every_restore_warns_of_revoked_tokens_and_one_with_the_users_own_keys_also_of_those() {
    let config = json!({"spec": {"api": {"extraArgs": {"encryption-provider-config": "/keys"}}}});
    for (kind, spec, has_keys) in [
        ("Cluster", json!({"secretsEncryption": {"keyGeneration": 1}}), false),
        ("Cluster", json!({"k0sConfig": config}), true),
        ("K0smotronControlPlane", json!({"k0sConfig": config, "replicas": "unreadable"}), true),
        ("K0sControlPlane", json!({"k0sConfigSpec": {"k0s": config}}), true),
    ] {
        let text = warnings::of(&json!({"kind": kind, "spec": spec}), &Value::Null, "").concat();
        assert_eq!((text.contains("revoked"), text.contains("every key")), (true, has_keys), "{spec}");
    }
}

#[test]
fn deleted_volumes_get_a_warning_before_their_pods_are_stopped() {
    let warns = |reason: &str| {
        let condition =
            json!({"type": "Resilient", "status": "False", "reason": reason, "message": "set Retain"});
        warnings::of(&json!({"status": {"conditions": [condition]}}), &Value::Null, "")
            .concat()
            .contains("set Retain")
    };
    assert_eq!(["VolumesDeleted", "NodeAddress"].map(warns), [true, false]);
}

#[test]
fn a_snapshot_without_keys_gets_a_warning_in_a_cluster_that_has_ours() {
    let warns = |(encryption, format): (Value, i32)| {
        let snapshot = json!({"spec": {"stored": {"format": format}}});
        warnings::of(&json!({"spec": {"secretsEncryption": encryption}}), &snapshot, "").len() > 1
    };
    assert_eq!([(json!({}), 1), (json!({}), 2), (Value::Null, 1)].map(warns), [true, false, false]);
}

#[tokio::test]
async fn h_120_only_a_refusal_by_the_protection_lifts_it() {
    let claim = serde_json::json!({"metadata": {"name": "data", "uid": "1"}});
    for (refusal, expected) in [
        ("run `kubectl label k0smotron.io/deletion-protection=false`", &["DELETE", "PATCH", "DELETE"][..]),
        ("the user cannot delete it", &["DELETE"]),
    ] {
        let (record, requests) = std::sync::mpsc::channel();
        let (mut is_first, object) = (true, claim.clone());
        let server = tower::service_fn(move |request: http::Request<kube::client::Body>| {
            record.send(request.method().to_string()).unwrap();
            let refused = serde_json::json!({"status": "Failure", "code": 403, "message": refusal});
            let (code, body) = if std::mem::take(&mut is_first) { (403, &refused) } else { (200, &object) };
            let body = kube::client::Body::from(body.to_string().into_bytes());
            std::future::ready(http::Response::builder().status(code).body(body))
        });
        let client = kube::Client::new(server, "n");
        let management = super::Management { client, namespace: "n".into(), flags: String::new() };
        let claims = super::kind::<super::PersistentVolumeClaim>();
        let deleted = super::delete_even_if_protected(&management, &claims, &claim).await;
        assert_eq!(requests.try_iter().collect::<Vec<_>>(), expected);
        assert_eq!(deleted.is_ok(), expected.len() > 1, "{deleted:?}");
    }
}

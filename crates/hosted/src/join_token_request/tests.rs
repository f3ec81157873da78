//! What follows from an observation.

#![allow(clippy::needless_pass_by_value)] // literal values are handed over

use std::time::Duration;

use cluster_api::Validate as _;
use reconcile::{ConditionStatus, Effect, Requeue};
use serde_json::{Value, json};
use workload::Reach;

use super::decide::{Refusal, Step, decide};
use super::facts::TokenSecretFacts;
use super::plan::plan;
use super::{token, *};

/// A request whose token is recorded and about to be issued.
fn recorded() -> Value {
    json!({
        "now": "2026-01-01T00:00:00Z",
        "freshId": "fresh1",
        "request": {
            "name": "j", "namespace": "ns", "uid": "u1", "generation": 1, "hasFinalizer": true,
            "clusterNamespace": "ns", "spec": {"clusterName": "c1", "expiry": "1h"},
        },
        "status": {
            "tokenID": "abcdef", "expiresAt": "2026-01-01T01:00:00Z",
            "deprecated": {"v1beta1": {"clusterUID": "k1"}},
        },
        "cluster": {"name": "c1", "namespace": "ns", "uid": "k1", "host": "10.0.0.1", "port": 30443},
        "granted": true,
        "ca": "digest",
        "workload": {"Yes": "Free"},
    })
}

fn merge(value: &mut Value, changes: Value) {
    match (value, changes) {
        (Value::Object(value), Value::Object(changes)) => {
            for (key, change) in changes {
                if change.is_null() {
                    value.remove(&key);
                } else {
                    merge(value.entry(key).or_insert(Value::Null), change);
                }
            }
        }
        (value, changes) => *value = changes,
    }
}

fn with(changes: Value) -> Observed {
    let mut value = recorded();
    merge(&mut value, changes);
    let mut observed: Observed = serde_json::from_value(value).unwrap();
    observed.errors = observed.request.spec.errors();
    observed
}

/// The observation of [`with`] after the Secret was written.
fn issued(changes: Value) -> Observed {
    let inputs = with(json!({})).inputs("text");
    let mut observed = with(changes);
    observed.secret = Some(TokenSecretFacts {
        uid: "s1".to_owned(),
        ours: true,
        to_take_back: None,
        text: Some("text".to_owned()),
        id: Some("abcdef".to_owned()),
        inputs,
    });
    observed
}

/// A request for a Cluster in another namespace, which does not allow it.
fn foreign() -> Value {
    json!({
        "request": {"clusterNamespace": "theirs"}, "granted": false,
        "cluster": {"namespace": "theirs", "uid": "k2"},
    })
}

fn ours(expires: Option<&str>) -> Value {
    json!({"Yes": {"Ours": {"expires": expires}}})
}

fn reason(observed: &Observed) -> (ConditionStatus, String) {
    let plan = plan(observed);
    let condition = plan.conditions.iter().find(|one| one.type_ == "JoinTokenSecretCreated").unwrap();
    (condition.status, condition.reason.clone())
}

#[test]
fn t28_a_token_of_go_keeps_its_expiry_and_one_that_has_ended_is_not_issued_again() {
    let later = "2026-01-01T00:30:00Z";
    for (found, end) in
        [(json!({"Ours": {"expires": later}}), later), (json!("Free"), "2026-01-01T00:00:00Z")]
    {
        let mut observed = issued(json!({"status": {"expiresAt": null}, "workload": {"Yes": found}}));
        observed.secret.as_mut().unwrap().inputs = None;
        assert_eq!(decide(&observed), Step::Record { id: "abcdef".into(), expires: end.parse().ok() });
    }
}

#[test]
fn h45_the_finalizer_then_the_id_then_the_token() {
    assert_eq!(decide(&with(json!({"request": {"hasFinalizer": false}}))), Step::AddFinalizer);
    let observed = with(json!({"status": null, "workload": null}));
    let expires = Some("2026-01-01T01:00:00Z".parse().unwrap());
    assert_eq!(decide(&observed), Step::Record { id: "fresh1".to_owned(), expires });
    let recording = plan(&observed);
    assert_eq!(recording.effects, [], "the status is written before anything exists");
    let status = recording.status.unwrap();
    assert_eq!(
        (status.token_id.as_deref(), status.expires_at.as_deref()),
        (Some("fresh1"), Some("2026-01-01T01:00:00Z"))
    );
    assert_eq!(decide(&with(json!({}))), Step::Issue);
}

#[test]
fn h45_after_a_crash_the_token_of_the_recorded_id_is_used_again() {
    let mut again = with(json!({}));
    again.workload = serde_json::from_value(ours(None)).unwrap();
    assert_eq!(decide(&again), Step::Issue);
    let taken = with(json!({"workload": {"Yes": "Foreign"}}));
    let expires = taken.expires();
    assert_eq!(decide(&taken), Step::Record { id: "fresh1".to_owned(), expires });
    assert_eq!(plan(&taken).status.unwrap().token_id.as_deref(), Some("fresh1"));
}

#[test]
fn h45_after_a_move_the_token_in_the_secret_is_kept_if_the_workload_cluster_confirms_it() {
    let mut observed = issued(json!({"status": null}));
    let step = |observed: &Observed| match decide(observed) {
        Step::Record { id, expires } => (id, expires.map(|end| end.to_string())),
        other => panic!("{other:?}"),
    };
    observed.workload = serde_json::from_value(ours(Some("2026-01-01T00:10:00Z"))).unwrap();
    assert_eq!(step(&observed), ("abcdef".to_owned(), Some("2026-01-01T00:10:00Z".to_owned())));
    for not_ours in ["Free", "Foreign"] {
        observed.workload = serde_json::from_value(json!({"Yes": not_ours})).unwrap();
        assert_eq!(step(&observed), ("fresh1".to_owned(), Some("2026-01-01T01:00:00Z".to_owned())));
    }
}

#[test]
fn h45_an_invalid_spec_is_refused_with_field_and_value() {
    for (spec, message) in [
        (json!({"expiry": "1h; id"}), "spec.expiry: \"1h; id\""),
        (json!({"clusterName": ""}), "spec.clusterName: is required"),
    ] {
        let observed = with(json!({"status": null, "request": {"spec": spec}}));
        assert_eq!(reason(&observed), (ConditionStatus::False, "InvalidSpec".to_owned()));
        assert!(
            matches!(decide(&observed), Step::Refuse(Refusal::Spec(why)) if why.contains(message)),
            "{message}"
        );
    }
}

#[test]
fn h46_an_expiry_of_zero_means_never() {
    let observed = with(json!({"request": {"spec": {"expiry": "0s"}}, "status": null, "workload": null}));
    let status = plan(&observed).status.unwrap();
    assert_eq!(status.expires_at.as_deref(), Some("never"));
    let issued = issued(json!({"status": {"expiresAt": "never"}}));
    assert_eq!(decide(&issued), Step::Settled { requeue: Requeue::OnChange });
}

#[test]
fn h46_an_issued_token_is_settled_until_it_expires() {
    let observed = issued(json!({"workload": null}));
    assert_eq!(decide(&observed), Step::Settled { requeue: Requeue::In(Duration::from_hours(1)) });
    assert_eq!(reason(&observed), (ConditionStatus::True, "Created".to_owned()));
}

#[test]
fn h46_an_expired_token_is_deleted_together_with_its_secret() {
    let ended = issued(json!({"status": {"expiresAt": "2025-12-31T00:00:00Z"}}));
    let expiring = plan(&ended);
    assert!(
        matches!(&expiring.effects[..], [Effect::Act(Action::Revoke), Effect::Delete { uid, .. }] if uid == "s1")
    );
    let gone = with(json!({"status": {"expiresAt": "2025-12-31T00:00:00Z"}, "workload": null}));
    assert_eq!(decide(&gone), Step::Expired);
    assert_eq!(plan(&gone).conditions[1].type_, "Expired");
}

#[test]
fn h46_a_changed_endpoint_or_ca_rewrites_the_text_with_the_same_id() {
    assert_eq!(decide(&issued(json!({"cluster": {"host": "10.0.0.2"}}))), Step::Issue);
    assert_eq!(decide(&issued(json!({"ca": "other"}))), Step::Issue);
    let mut edited = issued(json!({}));
    edited.secret.as_mut().unwrap().text = Some("by hand".to_owned());
    assert_eq!(decide(&edited), Step::Issue);
    let unknown = issued(json!({"cluster": {"host": null}}));
    assert!(matches!(decide(&unknown), Step::Settled { .. }), "the text stays while the endpoint is unknown");
}

#[test]
fn h46_deletion_removes_the_token_first_and_gives_up_after_ten_minutes() {
    let deleted = |since: &str| with(json!({"request": {"deletingSince": since}}));
    let just_now = deleted("2025-12-31T23:59:00Z");
    assert_eq!(plan(&just_now).effects, [Effect::Act(Action::Revoke), Effect::RemoveFinalizer]);
    let long_ago = deleted("2025-12-31T23:50:00Z");
    let abandoned = plan(&long_ago);
    assert_eq!(abandoned.effects, [Effect::RemoveFinalizer]);
    let event = &abandoned.events[0];
    assert!(event.warning && event.message.contains("abcdef"), "{event:?}");
}

#[test]
fn h46_a_token_that_is_deleted_during_a_hibernation_is_revoked_afterwards() {
    let report = |observed: &mut Observed| {
        let stored = reconcile::stored_conditions(
            &plan(observed).conditions,
            &json!(observed.status),
            None,
            observed.now,
        );
        observed.status.conditions = serde_json::from_value(stored).unwrap();
    };
    let mut observed =
        with(json!({"request": {"deletingSince": "2025-12-31T12:00:00Z"}, "cluster": {"hibernated": true}}));
    assert!(plan(&observed).effects.is_empty());
    report(&mut observed);
    observed.now += jiff::SignedDuration::from_mins(20);
    observed.cluster.as_mut().unwrap().hibernated = false;
    for step in [Step::Revoke, Step::Revoke, Step::Abandon] {
        assert_eq!(decide(&observed), step);
        report(&mut observed);
        observed.now += jiff::SignedDuration::from_mins(5);
    }
}

#[test]
fn h46_deletion_does_not_ask_a_workload_cluster_that_is_deleted_too_or_has_no_token() {
    let deleted = with(json!({"request": {"deletingSince": "2025-12-31T23:59:00Z"}}));
    let changes: [fn(&mut Observed); 4] = [
        |o| o.cluster = None,
        |o| o.cluster.as_mut().unwrap().deleting = true,
        |o| o.status.token_id = None,
        |o| o.request.moved = true,
    ];
    for change in changes {
        let mut observed = deleted.clone();
        change(&mut observed);
        assert_eq!(decide(&observed), Step::RemoveFinalizer);
    }
    let mut without_finalizer = deleted;
    without_finalizer.request.has_finalizer = false;
    assert_eq!(decide(&without_finalizer), Step::Leave);
}

#[test]
fn h47_another_namespace_gets_nothing_without_a_grant_whatever_its_users_write() {
    let refused = |observed: &Observed| {
        let plan = plan(observed);
        assert_eq!(plan.effects, [], "nothing is written");
        assert_eq!(
            decide::before_reads(observed),
            Some(decide(observed)),
            "the workload cluster is not asked"
        );
        let condition = plan.conditions[0].clone();
        assert_eq!(condition.status, ConditionStatus::False);
        (condition.reason, condition.message)
    };
    let mut request = with(foreign());
    request.status = JoinTokenRequestStatus::default();
    let (reason, message) = refused(&request);
    assert_eq!(reason, "NotAllowed");
    let mut nonexistent = request.clone();
    nonexistent.cluster = None;
    assert_eq!(
        refused(&nonexistent),
        (reason.clone(), message),
        "the message does not tell what exists elsewhere"
    );
    let mut with_secret = issued(foreign());
    with_secret.status = JoinTokenRequestStatus::default();
    assert_eq!(refused(&with_secret).0, reason, "a Secret with an id proves nothing");
    assert_eq!(refused(&with(foreign())).0, reason, "nor does a token for a cluster that is gone");
}

#[test]
fn h47_a_request_that_is_pointed_at_another_cluster_keeps_the_token_of_the_first() {
    let observed = issued(json!({"request": {"clusterNamespace": "theirs"}}));
    assert_eq!(decide(&observed), Step::Refuse(Refusal::ClusterChanged));
    let plan = plan(&observed);
    assert_eq!((plan.effects, plan.requeue), (vec![], Requeue::In(Duration::from_hours(1))));
    let mut ended = observed.clone();
    ended.now = "2026-01-01T01:00:00Z".parse().unwrap();
    assert_eq!(decide(&ended), Step::Expire);
    let mut deleted = observed;
    deleted.request.deleting_since = Some(deleted.now);
    assert_eq!((decide(&deleted), deleted.cluster_key().namespace), (Step::Revoke, "ns".to_owned()));
}

#[test]
fn h47_an_issued_token_stays_valid_when_the_grant_is_withdrawn_but_is_not_written_again() {
    let granted = json!({"request": {"clusterNamespace": "theirs"}, "cluster": {"namespace": "theirs"}});
    let mut kept = issued(granted);
    assert!(matches!(decide(&kept), Step::Settled { .. }));
    kept.granted = false;
    assert_eq!(reason(&kept), (ConditionStatus::True, "NotAllowed".to_owned()));
    let plan = plan(&kept);
    let [Effect::Apply(object)] = &plan.effects[..] else { panic!("{:?}", plan.effects) };
    assert_eq!(object.metadata.labels.as_ref().unwrap()["k0smotron.io/cluster-uid"], "k1");
    assert_eq!(object.metadata.owner_references, None);
    kept.secret = None;
    assert_eq!(decide(&kept), Step::Refuse(Refusal::NotAllowed));
}

#[test]
fn a_cluster_that_was_created_again_gets_a_new_token_with_the_old_expiry() {
    let anew = issued(json!({"cluster": {"uid": "k2"}, "workload": {"Yes": "Free"}}));
    let plan = plan(&anew);
    let status = plan.status.unwrap();
    let uid = status.deprecated.unwrap().v1beta1.unwrap().cluster_uid;
    assert_eq!((status.token_id.as_deref(), uid.as_deref()), (Some("fresh1"), Some("k2")));
    assert_eq!(status.expires_at.as_deref(), Some("2026-01-01T01:00:00Z"));
}

#[test]
fn h47_a_request_of_the_clusters_namespace_is_owned_by_the_cluster() {
    let observed = issued(json!({}));
    let plan = plan(&observed);
    let Effect::Apply(object) = &plan.effects[0] else { panic!("{:?}", plan.effects) };
    let owner = &object.metadata.owner_references.as_ref().unwrap()[0];
    assert_eq!((&*owner.kind, &*owner.uid, owner.controller), ("Cluster", "k1", Some(true)));
}

#[test]
fn every_wait_has_its_own_reason() {
    let mut no_cluster = with(json!({}));
    no_cluster.cluster = None;
    assert_eq!(reason(&no_cluster).1, "ClusterNotFound");
    let occupied = {
        let mut observed = issued(json!({}));
        observed.secret.as_mut().unwrap().ours = false;
        observed
    };
    assert_eq!(reason(&occupied).1, "NotOurs");
    let waits = [
        (json!({"cluster": {"deleting": true}}), "ClusterNotFound"),
        (json!({"cluster": {"paused": true}}), "ClusterPaused"),
        (json!({"cluster": {"hibernated": true}}), "Hibernated"),
        (json!({"cluster": {"host": null}}), "WaitingForEndpoint"),
        (json!({"ca": null}), "WaitingForCA"),
    ];
    for (changes, expected) in waits {
        let observed = with(changes);
        assert_eq!(reason(&observed).1, expected);
        let warns_at_once =
            |it: &reconcile::Event| it.warning && it.publish != reconcile::PublishWhen::Lasted;
        assert!(!plan(&observed).events.iter().any(warns_at_once), "{expected}");
    }
    // A Secret that the user restores may lack the label by which Secrets are watched.
    assert!(matches!(plan(&with(json!({"ca": null}))).requeue, Requeue::In(_)));
    let mut unreachable = with(json!({}));
    unreachable.workload = Some(Reach::No("no answer".to_owned()));
    assert_eq!(reason(&unreachable).1, "WorkloadClusterUnreachable");
}

#[test]
fn the_server_is_the_endpoint_with_brackets_around_ipv6() {
    let server = |changes: Value| with(changes).server().unwrap();
    assert_eq!(server(json!({"cluster": {"port": 6443}})), "https://10.0.0.1:6443");
    assert_eq!(server(json!({"cluster": {"port": 6443, "host": "fd00::1"}})), "https://[fd00::1]:6443");
}

#[test]
fn h80_a_controller_token_names_the_join_port_and_warns_that_it_is_closed() {
    let observed = with(json!({"request": {"spec": {"role": "controller"}}, "cluster": {"joinPort": 9443}}));
    assert_eq!(decide(&observed), Step::Issue);
    assert_eq!(observed.server().unwrap(), "https://10.0.0.1:9443");
    let warns = |observed| format!("{:?}", plan(observed).events).contains("JoinPortClosed");
    let worker = with(json!({"cluster": {"joinPort": 9443}}));
    assert!(warns(&observed) && !warns(&worker));
}

#[test]
fn h81_no_controller_token_for_local_storage_or_for_another_namespace_even_with_a_grant() {
    let mut changes = json!({"status": null, "request": {"spec": {"role": "controller"}}});
    assert_eq!(decide(&with(changes.clone())), Step::Refuse(Refusal::NotJoinable));
    merge(&mut changes, foreign());
    for granted in [true, false] {
        changes["granted"] = json!(granted);
        assert_eq!(decide(&with(changes.clone())), Step::Refuse(Refusal::ControllerOfOtherNamespace));
    }
}

#[test]
fn h81_a_request_for_a_worker_cannot_claim_the_token_of_a_controller() {
    for (role, usage, exceeds) in [
        ("worker", "usage-controller-join", true),
        ("worker", "usage-bootstrap-controller-join", true),
        ("worker", "usage-bootstrap-authentication", false),
        ("controller", "usage-controller-join", false),
    ] {
        let found = workload::TokenSecret { usages: vec![usage.into()], ..Default::default() };
        let request = with(json!({"request": {"spec": {"role": role}}})).request;
        assert_eq!(token::exceeds_role(&request, &found), exceeds, "{role} {usage}");
    }
}

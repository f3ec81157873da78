//! The CRDs on a real API server: valid objects are accepted, changes that lose data are refused (H-3), and what is
//! stored already can still be edited and deleted. No webhook runs; the invalid objects are among the tests of the manager.

#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::needless_pass_by_value,
    reason = "a test that cannot continue has failed; tables own their rows"
)]

use kube::{
    Api, Client,
    api::{DeleteParams, DynamicObject, Patch, PatchParams, PostParams},
    core::{ApiResource, GroupVersionKind},
};
use serde_json::{Value, json};
use testbed::{ControlPlaneOnly, Reusable};

#[path = "admission/changes.rs"]
mod changes;
#[path = "admission/control_plane.rs"]
mod control_plane;
#[path = "admission/good.rs"]
mod good;
mod losses;

fn api(client: &Client, object: &Value) -> Api<DynamicObject> {
    let (group, version) = object["apiVersion"].as_str().unwrap().split_once('/').unwrap();
    let kind = GroupVersionKind::gvk(group, version, object["kind"].as_str().unwrap());
    Api::default_namespaced_with(client.clone(), &ApiResource::from_gvk(&kind))
}

fn object(kind: &str, name: &str, spec: Value) -> Value {
    let group = api::kinds::KINDS.iter().find(|known| known.kind == kind).unwrap().group;
    json!({"apiVersion": format!("{group}/v1beta2"), "kind": kind, "metadata": {"name": name}, "spec": spec})
}

async fn create(client: &Client, object: &Value, dry_run: bool) -> Result<DynamicObject, String> {
    let params = PostParams { dry_run, ..PostParams::default() };
    let body = serde_json::from_value(object.clone()).unwrap();
    api(client, object).create(&params, &body).await.map_err(message)
}

async fn merge(client: &Client, object: &Value, patch: &Value) -> Result<DynamicObject, String> {
    let name = object["metadata"]["name"].as_str().unwrap();
    api(client, object).patch(name, &PatchParams::default(), &Patch::Merge(patch)).await.map_err(message)
}

/// The message of the API server alone.
fn message(error: kube::Error) -> String {
    match error {
        kube::Error::Api(status) => status.message.clone(),
        other => other.to_string(),
    }
}

async fn start() -> anyhow::Result<ControlPlaneOnly> {
    let control_plane = ControlPlaneOnly::start().await?;
    let crds: Vec<Value> =
        api::crd::crds().unwrap().iter().map(|crd| serde_json::to_value(crd).unwrap()).collect();
    control_plane.apply_crds(&crds).await?;
    Ok(control_plane)
}

async fn with_crds() -> (Reusable, Client) {
    let control_plane = Reusable::take("our kinds", Box::pin(start())).await.unwrap();
    let client = control_plane.client().await.unwrap();
    (control_plane, client)
}

#[tokio::test]
async fn good_objects_pass_and_come_back_as_they_were() {
    let (_control_plane, client) = with_crds().await;
    let mut wrong = Vec::new();
    for (index, (kind, spec)) in good::objects().into_iter().chain(control_plane::good()).enumerate() {
        let object = object(kind, &format!("good-{index}"), spec);
        match create(&client, &object, false).await {
            Ok(stored) => good::keeps(&object, &serde_json::to_value(&stored).unwrap(), &mut wrong),
            Err(message) => wrong.push(format!("{object}\n  was refused: {message}")),
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
}

#[tokio::test]
async fn names_of_hosted_clusters_are_dns_labels() {
    let (_control_plane, client) = with_crds().await;
    for name in ["a.b".to_owned(), "a".repeat(64)] {
        let refused = create(&client, &object("Cluster", &name, json!({})), true).await.unwrap_err();
        assert!(refused.contains("metadata.name must be a DNS label of at most 63 characters"), "{refused}");
    }
    create(&client, &object("Cluster", &"a".repeat(63), json!({})), true).await.unwrap();
}

#[tokio::test]
async fn changes_that_lose_data_are_refused_and_others_are_not() {
    let (_control_plane, client) = with_crds().await;
    control_plane::scaling_follows_the_rules(&client).await;
    let mut wrong = Vec::new();
    let all = changes::changes().into_iter().chain(changes::of_snapshots());
    for (index, (kind, spec, change, refusal)) in all.enumerate() {
        let object = object(kind, &format!("changed-{index}"), spec);
        create(&client, &object, false).await.unwrap();
        let outcome = merge(&client, &object, &json!({"spec": change})).await;
        match (outcome, refusal) {
            (Ok(_), None) => {}
            (Err(message), Some(refusal)) if message.contains(refusal) => {}
            (outcome, refusal) => {
                wrong.push(format!(
                    "{object}\n  change: {change}\n  outcome: {outcome:?}\n  expected: {refusal:?}"
                ));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
}

#[tokio::test]
async fn an_issued_token_request_cannot_be_changed() {
    let (_control_plane, client) = with_crds().await;
    let object = object("JoinTokenRequest", "one", json!({"clusterName": "c", "expiry": "1h"}));
    create(&client, &object, false).await.unwrap();
    merge(&client, &object, &json!({"spec": {"expiry": "2h"}})).await.unwrap();
    let status = json!({"status": {"tokenID": "abcdef"}});
    api(&client, &object).patch_status("one", &PatchParams::default(), &Patch::Merge(&status)).await.unwrap();
    let refused = merge(&client, &object, &json!({"spec": {"expiry": "3h"}})).await.unwrap_err();
    assert!(refused.contains("spec cannot be changed once the token is issued"), "{refused}");
    merge(&client, &object, &json!({"metadata": {"labels": {"a": "b"}}})).await.unwrap();
}

#[tokio::test]
async fn the_expiry_of_a_token_that_never_expires_may_go_and_come_back() {
    let (_control_plane, client) = with_crds().await;
    for (name, expires, is_allowed) in [("lasting", "never", true), ("daily", "2030-01-01T00:00:00Z", false)]
    {
        let object = object("JoinTokenRequest", name, json!({"clusterName": "c"}));
        create(&client, &object, false).await.unwrap();
        let status = Patch::Merge(json!({"status": {"tokenID": "abcdef", "expiresAt": expires}}));
        api(&client, &object).patch_status(name, &PatchParams::default(), &status).await.unwrap();
        assert_eq!(
            merge(&client, &object, &json!({"spec": {"expiry": "0s"}})).await.is_ok(),
            is_allowed,
            "{name}"
        );
        merge(&client, &object, &json!({"spec": {"expiry": null}})).await.unwrap();
    }
}

/// Otherwise an update of k0smotron could make an object that nobody can delete: finalizers could not be removed from
/// it.
#[tokio::test]
async fn what_was_stored_before_a_rule_can_still_be_labelled_edited_elsewhere_and_deleted() {
    let control_plane = start().await.unwrap();
    let client = control_plane.client().await.unwrap();
    let crds: Vec<Value> =
        api::crd::crds().unwrap().iter().map(|crd| serde_json::to_value(crd).unwrap()).collect();
    let lenient: Vec<Value> = crds.iter().cloned().map(without_rules).collect();
    control_plane.apply_crds(&lenient).await.unwrap();
    let stored = [
        object(
            "Cluster",
            "old.name",
            json!({"version": "latest", "replicas": 3, "storage": {"type": "kine"}}),
        ),
        object("Cluster", "old", json!({"service": {"apiPort": 70000}, "persistence": {"type": "nfs"}})),
        object("RemoteMachine", "old", json!({"port": 70000, "address": "a b", "hostKeyPolicy": "Pinned"})),
        object("JoinTokenRequest", "old", json!({"clusterName": "c", "expiry": "1d"})),
        object(
            "K0sControlPlane",
            "old",
            json!({"replicas": 3, "k0sConfigSpec": {"args": ["--single"]}, "machineTemplate": {}}),
        ),
    ];
    for object in &stored {
        eventually(|| create(&client, object, false)).await;
    }
    control_plane.apply_crds(&crds).await.unwrap();
    // The API server needs a moment before it applies the new rules of a CRD.
    let bad = object("JoinTokenRequest", "new", json!({"clusterName": "c", "expiry": "1d"}));
    eventually(|| async {
        match create(&client, &bad, true).await {
            Ok(_) => Err("the rules are not in force".to_owned()),
            Err(message) => Ok(message),
        }
    })
    .await;

    for object in &stored {
        merge(&client, object, &json!({"metadata": {"labels": {"a": "b"}, "finalizers": ["a.b/c"]}}))
            .await
            .unwrap();
    }
    merge(&client, &stored[0], &json!({"spec": {"serviceAccount": "x"}})).await.unwrap();
    merge(&client, &stored[1], &json!({"spec": {"replicas": 3}})).await.unwrap();
    merge(&client, &stored[4], &json!({"spec": {"k0sConfigSpec": {"workingDir": "/k0s"}}})).await.unwrap();
    merge(&client, &stored[3], &json!({"spec": {"clusterName": "d"}})).await.unwrap();
    let refused =
        merge(&client, &stored[1], &json!({"spec": {"service": {"apiPort": 70001}}})).await.unwrap_err();
    assert!(refused.contains("apiPort must be between 1 and 65535"), "{refused}");
    for object in &stored {
        let name = object["metadata"]["name"].as_str().unwrap();
        api(&client, object).delete(name, &DeleteParams::default()).await.unwrap();
        merge(&client, object, &json!({"metadata": {"finalizers": null}})).await.unwrap();
        assert!(api(&client, object).get_opt(name).await.unwrap().is_none(), "{name} is still there");
    }
}

/// Retries for ten seconds.
async fn eventually<T, F: Future<Output = Result<T, String>>>(mut attempt: impl FnMut() -> F) -> T {
    let mut tries = 0;
    loop {
        match attempt().await {
            Ok(value) => return value,
            Err(error) if tries == 100 => panic!("{error}"),
            Err(_) => tries += 1,
        }
        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    }
}

fn without_rules(mut schema: Value) -> Value {
    match &mut schema {
        Value::Object(fields) => {
            fields.remove("x-kubernetes-validations");
            for field in fields.values_mut() {
                *field = without_rules(field.take());
            }
        }
        Value::Array(items) => {
            for item in items {
                *item = without_rules(item.take());
            }
        }
        _ => {}
    }
    schema
}

#[tokio::test]
async fn a_key_generation_stays_unless_the_controller_refuses_it_and_no_audit_field_is_pruned() {
    let (_control_plane, client) = with_crds().await;
    let hosted = json!({"secretsEncryption": {}, "audit": {"enabled": true, "rules": [{"resources": [{"typo": null}]}]}});
    for (kind, spec) in [
        ("K0sControlPlane", control_plane::spec(&hosted)),
        ("K0smotronControlPlane", hosted.clone()),
        ("Cluster", hosted),
    ] {
        let object = object(kind, "encrypted", spec);
        let stored = &create(&client, &object, false).await.unwrap().data["spec"];
        assert_eq!(
            (&stored["audit"], &stored["secretsEncryption"]["keyGeneration"]),
            (&object["spec"]["audit"], &json!(1))
        );
        let set =
            async |it: Value| merge(&client, &object, &json!({"spec": {"secretsEncryption": it}})).await;
        set(json!({"keyGeneration": 2})).await.unwrap();
        for lower in [json!({"keyGeneration": 1}), Value::Null] {
            let refusal = set(lower).await.unwrap_err();
            assert!(
                refusal.contains("spec.secretsEncryption.keyGeneration") && refusal.contains("lowered"),
                "{refusal}"
            );
        }
        let status = json!({"status": {"conditions": [{
            "type": "Reconciled", "status": "False", "reason": "InvalidSpec", "message": "", "lastTransitionTime": "2026-01-01T00:00:00Z",
        }]}});
        api(&client, &object)
            .patch_status("encrypted", &PatchParams::default(), &Patch::Merge(status))
            .await
            .unwrap();
        set(Value::Null).await.unwrap();
    }
}

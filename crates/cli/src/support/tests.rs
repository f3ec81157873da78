//! What a support bundle contains.

use api::kinds::{KINDS, Version};
use base64::Engine as _;
use serde_json::{Value, json};

use super::collect::Collected;
use super::files;

const PASSWORD: &str = "Hunter";

/// A value with all fields of a schema. Each text is another password.
fn filled(schema: &Value, planted: &mut Vec<String>) -> Value {
    let mut password = || {
        planted.push(format!("{PASSWORD}{}x", planted.len()));
        planted[planted.len() - 1].clone()
    };
    match (schema["type"].as_str(), schema["properties"].as_object()) {
        (_, Some(fields)) => fields.iter().map(|(key, it)| (key.clone(), filled(it, planted))).collect(),
        (Some("array"), _) => json!([filled(&schema["items"], planted)]),
        (Some("integer" | "number"), _) => json!(7),
        (Some("boolean"), _) => json!(true),
        (Some("object"), _) => json!({format!("{PASSWORD}Key"): password()}),
        _ => json!(password()),
    }
}

fn all_text(collected: &Collected) -> String {
    files(collected).unwrap().into_iter().flat_map(|(path, text)| [path, text]).collect()
}

#[test]
fn a_password_in_any_text_field_of_any_kind_is_in_no_bundle() {
    let mut collected = Collected::default();
    for kind in KINDS {
        let mut planted = Vec::new();
        let spec = filled(&api::crd::schema(kind, Version::V1Beta2)["properties"]["spec"], &mut planted);
        let (uid, quoted) = (kind.plural, format!("these are invalid: {planted:?}"));
        collected.objects.extend([
            json!({
                "apiVersion": kind.api_version(Version::V1Beta2), "kind": kind.kind, "spec": spec,
                "metadata": {
                    "name": "one", "uid": uid, "managedFields": [{"fieldsV1": spec}],
                    "annotations": {"kubectl.kubernetes.io/last-applied-configuration": spec.to_string(), "own": PASSWORD},
                },
                "status": {"conditions": [{"type": "Reconciled", "message": quoted}]},
            }),
            json!({"apiVersion": "v1", "kind": "Event", "involvedObject": {"uid": uid}, "message": quoted}),
            json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": uid}, "spec": {"containers": [{"args": planted}]}}),
        ]);
        collected.logs.push((uid.to_owned(), planted.join("\n")));
        assert!(!planted.is_empty(), "{}", kind.kind);
    }
    let text = all_text(&collected);
    assert_eq!(text.lines().find(|line| line.contains(PASSWORD)), None);
    assert!(text.contains("these are invalid") && text.contains("replicas: 7"));
}

#[test]
fn passwords_in_secrets_commands_and_urls_are_removed_from_logs_and_the_rest_stays_readable() {
    let url = base64::engine::general_purpose::STANDARD.encode("postgres://kine:swordfish@db/kine");
    let spec = json!({"version": "v1.36.3+k0s.0", "preK0sCommands": ["login --key=S3c@r3t -p horse-battery"], "args": ["shop-w"]});
    let log = "bad password swordfish for shop-worker; S3c@r3t or horse-battery is wrong; mysql://a:p@ss/w@tcp(db) login";
    let collected = Collected {
        objects: vec![json!({
            "apiVersion": "bootstrap.cluster.x-k8s.io/v1beta2", "kind": "K0sWorkerConfig",
            "metadata": {"name": "shop-worker"}, "spec": spec,
        })],
        of_others: vec![json!({"kind": "Secret", "metadata": {"name": "database"}, "data": {"url": url}})],
        logs: vec![("pod".into(), log.into())],
        unreadable: Vec::new(),
    };
    let files = files(&collected).unwrap();
    let expected = "bad password <removed> for shop-worker; <removed> or <removed> is wrong; mysql://<removed>@tcp(db) login";
    assert_eq!(files["logs/pod.log"], expected);
    let text = all_text(&collected);
    assert!(text.contains("v1.36.3+k0s.0") && !text.contains("database"), "{text}");
}

#[test]
fn nothing_that_opens_a_bucket_or_a_snapshot_is_in_a_bundle() {
    let encoded = |text: &str| base64::engine::general_purpose::STANDARD.encode(text);
    let data = json!({
        "identity": encoded("# created: today\nAGE-SECRET-KEY-1HUNTER\n"), "AWS_SECRET_ACCESS_KEY": encoded("hunter/2\n"),
    });
    let url = "https://s3/b/f.age?X-Amz-Credential=HUNTER%2F2026&X-Amz-Signature=hunter3";
    let log = format!("2026-01-01T00:00:00Z AGE-SECRET-KEY-1HUNTER hunter/2 '{url}' SealedHunter");
    let collected = Collected {
        objects: vec![json!({
            "apiVersion": "k0smotron.io/v1beta2", "kind": "Snapshot", "metadata": {"name": "one"},
            "spec": {"stored": {"sealedKeys": "SealedHunter", "takenAt": "2026-01-01T00:00:00Z"}}, "status": {"message": url},
        })],
        of_others: vec![json!({"kind": "Secret", "metadata": {"name": "store"}, "data": data})],
        logs: vec![("pod".into(), log)],
        unreadable: Vec::new(),
    };
    let expected = "2026-01-01T00:00:00Z <removed> <removed> 'https://s3/b/f.age?<removed>' <removed>";
    assert_eq!(files(&collected).unwrap()["logs/pod.log"], expected);
    assert!(!all_text(&collected).to_lowercase().contains("hunter"));
}

#[test]
fn messages_are_removed_at_any_depth() {
    let mut status = json!({
        "deprecated": {"v1beta1": {"failureMessage": PASSWORD, "conditions": [{"type": "Ready", "message": PASSWORD}]}},
        "containerStatuses": [{"state": {"terminated": {"exitCode": 1, "message": PASSWORD}}}],
    });
    super::collect::remove_messages(&mut status);
    let text = status.to_string();
    assert!(!text.contains(PASSWORD) && text.contains("Ready") && text.contains("exitCode"), "{text}");
}

#[test]
fn workers_in_pods_belong_to_their_cluster() {
    let pod = json!({"kind": "Pod", "metadata": {"labels": {"app": "k0smotron-worker", "cluster": "a"}}});
    assert_eq!([None, Some("a"), Some("b")].map(|it| super::collect::belongs(&pod, it)), [true, true, false]);
}

#[test]
fn the_audit_log_of_a_control_plane_is_neither_read_nor_quoted() {
    let audit = json!({"name": "audit", "lastState": {"terminated": {"exitCode": 1, "message": PASSWORD}}});
    let status = json!({"initContainerStatuses": [audit], "containerStatuses": [{"name": "controller"}]});
    let pod = |app| json!({"kind": "Pod", "metadata": {"labels": {"app": app}}, "status": status});
    assert_eq!(super::runs(&pod("k0smotron")).collect::<Vec<_>>(), [("controller", false)]);
    assert_eq!(super::runs(&pod("shop")).count(), 3);
    let text = all_text(&Collected { objects: vec![pod("k0smotron")], ..Collected::default() });
    assert!(!text.contains(PASSWORD) && text.contains("exitCode"), "{text}");
}

#[test]
fn a_key_that_encrypts_secrets_is_in_no_bundle_even_if_a_log_has_it() {
    let encoded = |bytes: &[u8]| base64::engine::general_purpose::STANDARD.encode(bytes);
    let key = encoded(&[0xfb; 32]);
    for file in [json!({"keys": [{"secret": key}]}).to_string(), format!("keys:\n- secret: {key}\n")] {
        let data = encoded(file.as_bytes());
        let text = all_text(&Collected {
            objects: vec![
                json!({"kind": "Secret", "metadata": {"name": "shop-encryption"}, "data": {"file": data}}),
            ],
            logs: vec![("pod".into(), format!("bad key {key}"))],
            ..Collected::default()
        });
        assert!(
            !text.contains(&key) && !text.contains(&data) && text.contains("bad key <removed>"),
            "{text}"
        );
    }
}

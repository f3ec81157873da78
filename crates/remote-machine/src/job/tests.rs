use serde_json::{Value, from_value, json};

use super::*;
use crate::host::batch::Purpose;

fn made(name: &str, metadata: &Value, purpose: Purpose, script: &str) -> Job {
    let pod = json!({"restartPolicy": "OnFailure", "containers": [{"name": "c", "command": ["sh"], "args": ["x"]}]});
    let spec = json!({"ttlSecondsAfterFinished": 0, "parallelism": 3, "template": {"spec": pod}});
    let how = from_value(json!({"jobSpecTemplate": {"metadata": metadata, "spec": spec}})).unwrap();
    let labels = json!({"cluster.x-k8s.io/cluster-name": "c1"});
    let remote =
        json!({"metadata": {"name": name, "namespace": "ns", "uid": "u", "labels": labels}, "spec": {}});
    let batch = Batch { purpose, script: script.to_owned().into(), limit: Duration::ZERO };
    objects::objects(&from_value(remote).unwrap(), &how, &batch).0
}

fn ended(type_: &str) -> Job {
    let status = json!({"conditions": [{"type": type_, "status": "True", "message": "out of time"}]});
    Job { status: from_value(status).unwrap(), ..made("m", &json!({}), Purpose::Provision, "") }
}

fn pod(state: &Value) -> Pod {
    from_value(
        json!({"status": {"containerStatuses": [{"name": "a-sidecar"}, {"name": "c", "state": state}]}}),
    )
    .unwrap()
}

fn exited(code: i32, message: &str) -> Pod {
    pod(&json!({"terminated": {"exitCode": code, "message": message}}))
}

#[test]
fn the_name_in_a_template_is_a_prefix_and_long_names_stay_distinct() {
    assert_eq!(ended("Complete").name_any(), "c1-m");
    let name =
        |machine, prefix: &str| made(machine, &json!({"name": prefix}), Purpose::CleanUp, "").name_any();
    assert_eq!(name("m", "p"), "p-m-clean-up");
    let [a, b] = ["a", "b"].map(|machine| name(machine, &"p".repeat(60)));
    assert!(a != b && a.len() == 63, "{a} {b}");
}

#[test]
fn r44_a_template_cannot_leave_its_namespace_evade_the_tenant_policy_or_lose_the_result() {
    let metadata = json!({"namespace": "other", "labels": {"app": "mine"}});
    let [job, other] = ["a", "b"].map(|script| made("m", &metadata, Purpose::Provision, script));
    assert_ne!(objects::version(&job), objects::version(&other));
    assert_eq!((job.namespace().as_deref(), &*job.labels()["app"]), (Some("ns"), "k0smotron"));
    let spec = job.spec.unwrap();
    assert_eq!((spec.ttl_seconds_after_finished, spec.parallelism), (None, None));
    assert_eq!(spec.template.spec.unwrap().restart_policy.unwrap(), "Never");
}

#[test]
fn r40_only_a_complete_job_with_a_report_is_a_success() {
    let done = "report\ndone\n";
    assert_eq!(outcome::report(&ended("Complete"), &[exited(143, ""), exited(0, done)]).unwrap(), "done\n");
    for (end, pod, expected) in [
        ("Complete", exited(0, ""), "must run its argument"),
        ("Failed", exited(0, done), "out of time"),
        ("Failed", exited(1, done), "exit code 1"),
        ("Failed", exited(1, "scpCommand 127\n\nscp: not found"), "scpCommand ended with exit code 127"),
    ] {
        let failure = outcome::report(&ended(end), &[pod]).unwrap_err();
        assert!(failure.message.contains(expected), "{failure}");
    }
}

#[test]
fn h174_an_injected_sidecar_does_not_hold_back_the_result() {
    let job = ended("Suspended");
    assert!(!outcome::is_left_to_sidecars(&job, &[pod(&json!({"running": {}}))]));
    let (done, failed) = ([exited(0, "report\ndone\n")], [exited(1, "report\ndone\n")]);
    assert!(outcome::is_left_to_sidecars(&job, &done) && outcome::is_left_to_sidecars(&job, &failed));
    assert_eq!(outcome::report(&job, &done).unwrap(), "done\n");
    assert!(outcome::report(&job, &failed).is_err());
}

#[test]
fn r42_a_pod_that_cannot_start_is_reported_and_a_slow_one_gets_time() {
    let job = ended("Suspended");
    let why = |pods: &[Pod], reason: &str, waited| {
        let event = from_value(json!({"reason": reason, "message": "because"})).unwrap();
        outcome::blocker(&job, pods, &[event], waited).map(|it| it.message)
    };
    let no_image = pod(&json!({"waiting": {"reason": "ImagePullBackOff", "message": "no such image"}}));
    assert!(why(&[no_image], "BackOff", POLL_INTERVAL).unwrap().contains("no such image"));
    assert!(why(&[], "FailedCreate", POLL_INTERVAL).unwrap().contains("FailedCreate: because"));
    assert_eq!(why(&[Pod::default()], "FailedScheduling", POLL_INTERVAL), None);
    assert!(why(&[Pod::default()], "FailedScheduling", outcome::START_LIMIT).unwrap().contains("because"));
}

#[test]
fn scp_gets_brackets_around_ipv6_and_an_empty_user_or_port_is_left_out() {
    let remote = json!({"metadata": {}, "spec": {"address": "fd00::1", "user": "", "port": 0}});
    let script = entrypoint(&from_value(remote).unwrap(), &ProvisionJob::default(), "log").replace('\'', "");
    assert!(script.contains("SSH_PORT=\nSSH_HOST=fd00::1\nSCP_HOST=[fd00::1]\n"), "{script}");
}

const SCRIPT: &str = "the join token of the cluster";

/// The failure and the requests, if the API server has a Secret of this owner, and refuses a new one by quoting it.
async fn refused(prefix: &str, owner: &'static str) -> (String, Vec<String>) {
    let (record, requests) = std::sync::mpsc::channel();
    let server = tower::service_fn(move |request: http::Request<kube::client::Body>| {
        let record = record.clone();
        async move {
            let (head, body) = request.into_parts();
            let body = body.collect_bytes().await.unwrap();
            record.send(format!("{} {}", head.method, String::from_utf8_lossy(&body))).unwrap();
            let owner = json!({"apiVersion": "v1", "kind": "RemoteMachine", "name": "m", "uid": owner});
            let (code, answer) = if head.method == http::Method::POST {
                let message = format!("denied: {SCRIPT}");
                (
                    403_u16,
                    json!({"status": "Failure", "reason": "Forbidden", "code": 403, "message": message}),
                )
            } else if head.uri.path().ends_with("/jobs") {
                (200, json!({"metadata": {}, "items": []}))
            } else {
                (200, json!({"metadata": {"uid": "seen", "ownerReferences": [owner]}}))
            };
            http::Response::builder()
                .status(code)
                .body(kube::client::Body::from(answer.to_string().into_bytes()))
        }
    });
    let metadata =
        json!({"name": "m", "namespace": "ns", "uid": "u", "annotations": {HOST_OWNER: "ns/m/first"}});
    let jobs = Jobs {
        client: kube::Client::new(server, "ns"),
        remote: from_value(json!({"metadata": metadata, "spec": {}})).unwrap(),
        how: from_value(json!({"jobSpecTemplate": {"metadata": {"name": prefix}}})).unwrap(),
    };
    let batch =
        Batch { purpose: Purpose::Provision, script: SCRIPT.to_owned().into(), limit: Duration::ZERO };
    let failure = Box::pin(jobs.deliver(batch)).await.unwrap_err();
    (failure.message, requests.try_iter().collect())
}

#[tokio::test]
async fn r6_a_refusal_of_the_secret_does_not_show_its_data() {
    let (message, _) = Box::pin(refused("p", "other")).await;
    assert!(message.contains("denied: [redacted]") && !message.contains("token"), "{message}");
}

#[tokio::test]
async fn a_name_that_would_change_the_url_causes_no_request() {
    for prefix in ["a/b", "a?b"] {
        let (message, requests) = Box::pin(refused(prefix, "u")).await;
        assert!(message.contains("metadata.name") && requests.is_empty(), "{message}");
    }
}

#[tokio::test]
async fn a_deletion_needs_the_uid_of_the_owner_and_names_that_of_the_object() {
    for (owner, expected) in [("u", Some(true)), ("first", Some(true)), ("namesake", None)] {
        let (_, requests) = Box::pin(refused("p", owner)).await;
        let deletion = requests.iter().find(|it| it.starts_with("DELETE"));
        assert_eq!(deletion.map(|it| it.contains(r#""uid":"seen""#)), expected, "{owner}");
    }
}

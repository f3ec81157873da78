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
fn r42_a_pod_that_cannot_start_is_reported_and_a_slow_one_gets_time() {
    let job = ended("Suspended");
    let why = |pods: &[Pod], reason: &str, waited| {
        let event = from_value(json!({"reason": reason, "message": "because"})).unwrap();
        outcome::obstacle(&job, pods, &[event], waited).map(|it| it.message)
    };
    let no_image = pod(&json!({"waiting": {"reason": "ImagePullBackOff", "message": "no such image"}}));
    assert!(why(&[no_image], "BackOff", LOOK_AGAIN).unwrap().contains("no such image"));
    assert!(why(&[], "FailedCreate", LOOK_AGAIN).unwrap().contains("FailedCreate: because"));
    assert_eq!(why(&[Pod::default()], "FailedScheduling", LOOK_AGAIN), None);
    assert!(why(&[Pod::default()], "FailedScheduling", outcome::START_LIMIT).unwrap().contains("because"));
}

#[test]
fn scp_gets_brackets_around_ipv6_and_an_empty_user_or_port_is_left_out() {
    let remote = json!({"metadata": {}, "spec": {"address": "fd00::1", "user": "", "port": 0}});
    let script = entrypoint(&from_value(remote).unwrap(), &ProvisionJob::default(), "log").replace('\'', "");
    assert!(script.contains("SSH_PORT=\nSSH_HOST=fd00::1\nSCP_HOST=[fd00::1]\n"), "{script}");
}

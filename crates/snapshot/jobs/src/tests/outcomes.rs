use jiff::Timestamp;
use serde_json::{Value, from_value, json};
use snapshot_format::{Cause, Failure, Report, message};

use crate::{JobFacts, Outcome, PodFacts, outcome};

fn pod(job_uid: &str, status: &Value) -> PodFacts {
    let owner = json!({"apiVersion": "batch/v1", "kind": "Job", "name": "job", "uid": job_uid});
    PodFacts::of(&from_value(json!({"metadata": {"ownerReferences": [owner]}, "status": status})).unwrap())
}

fn container(name: &str, state: &Value) -> Value {
    let list = if name == "snapshot" { "containerStatuses" } else { "initContainerStatuses" };
    json!({list: [{"name": name, "state": state}]})
}

fn ended(name: &str, code: i32, message: &str) -> Value {
    container(name, &json!({"terminated": {"exitCode": code, "message": message}}))
}

/// The pod of an earlier Job with the same name is always there.
fn after(seconds: i64, job: &Value, own: Option<&Value>) -> Outcome {
    let metadata = json!({"name": "job", "uid": "own", "creationTimestamp": Timestamp::UNIX_EPOCH});
    let job = JobFacts::of(&from_value(json!({"metadata": metadata, "status": job})).unwrap());
    let earlier = pod("earlier", &ended("snapshot", 0, &message(&Ok(Report::default()))));
    outcome(
        &job,
        own.map(|it| pod("own", it)).iter().chain([&earlier]),
        Timestamp::from_second(seconds).unwrap(),
    )
}

fn assert_failed(outcome: &Outcome, cause: Cause, words: &str) {
    assert!(
        matches!(outcome, Outcome::Failed(it) if it.cause == cause && it.detail.contains(words)),
        "{outcome:?}"
    );
}

#[test]
fn only_a_report_is_a_success() {
    let report = Report { size: 7, ..Report::default() };
    assert_eq!(
        after(1, &json!({}), Some(&ended("snapshot", 0, &message(&Ok(report.clone()))))),
        Outcome::Done(report)
    );
    for (status, cause, words) in [
        (
            ended("snapshot", 1, &message(&Err(Failure::new(Cause::BucketFull, "full")))),
            Cause::BucketFull,
            "full",
        ),
        (ended("snapshot", 0, ""), Cause::Unexpected, "exit code 0"),
        (ended("snapshot", 137, "uploading"), Cause::Interrupted, "uploading"),
        (ended("snapshot", 128, "/snapshot: no such file"), Cause::CannotStart, "no such file"),
        (ended("etcd-tools", 1, "etcdutl is missing"), Cause::ToolMissing, "etcdutl"),
        (
            json!({"phase": "Failed", "reason": "Evicted", "message": "low on ephemeral-storage"}),
            Cause::ScratchFull,
            "Evicted",
        ),
        (
            json!({"phase": "Failed", "initContainerStatuses": ended("mesh", 2, "")["initContainerStatuses"]}),
            Cause::PodRefused,
            "the injected container mesh",
        ),
    ] {
        assert_failed(&after(1, &json!({}), Some(&status)), cause, words);
    }
}

#[test]
fn h174_a_refusal_is_quoted_at_once_and_forgotten_when_a_pod_exists() {
    let metadata = json!({"uid": "own", "annotations": {crate::REFUSAL: "exceeded quota"}});
    let job = JobFacts::of(&from_value(json!({"metadata": metadata})).unwrap());
    let quotes = |pods: &[PodFacts]| matches!(outcome(&job, pods, Timestamp::UNIX_EPOCH), Outcome::Running { message, .. } if message.contains("quota"));
    assert!(quotes(&[]) && !quotes(&[pod("own", &json!({}))]));
    assert_failed(&outcome(&job, [], Timestamp::MAX), Cause::PodRefused, "is refused: exceeded quota");
}

#[test]
fn a_pod_that_is_refused_stuck_or_gone_fails_after_a_while() {
    let no_image =
        container("etcd-tools", &json!({"waiting": {"reason": "ErrImagePull", "message": "i/o timeout"}}));
    let no_node =
        json!({"conditions": [{"type": "PodScheduled", "status": "False", "message": "0/3 nodes"}]});
    for (job, pod, seconds, cause, words) in [
        (json!({}), None, 120, Cause::PodRefused, "no pod"),
        (json!({"active": 1}), Some(&no_image), 600, Cause::CannotStart, "ErrImagePull: i/o timeout"),
        (json!({"active": 1}), Some(&no_node), 600, Cause::CannotStart, "0/3 nodes"),
        (
            json!({"conditions": [{"type": "Complete", "status": "True"}]}),
            None,
            30,
            Cause::Interrupted,
            "not reported",
        ),
    ] {
        let Outcome::Running { message, requeue } = after(seconds - 1, &job, pod) else { panic!("{words}") };
        assert!(message.contains(words) && requeue == Timestamp::from_second(seconds).ok(), "{message}");
        assert_failed(&after(seconds, &job, pod), cause, words);
    }
}

#[test]
fn s_13_an_image_that_cannot_be_pulled_names_its_flag_at_once_and_ends_the_job_unless_that_may_pass() {
    let after_a_second = |name: &str, reason: &str, message: &str| {
        let status = container(name, &json!({"waiting": {"reason": reason, "message": message}}));
        after(1, &json!({"active": 1}), Some(&status))
    };
    let long = format!("failed to pull \"{}\": 401 Unauthorized", "a".repeat(600));
    for (name, reason, message, flag) in [
        (
            "snapshot",
            "ImagePullBackOff",
            r#"Back-off pulling image "localhost/k0smotron:1""#,
            "--snapshot-image",
        ),
        ("snapshot", "InvalidImageName", "", "--snapshot-image"),
        ("snapshot", "ErrImagePull", &long, "--snapshot-pull-secrets"),
        ("snapshot", "ErrImagePull", &long, "401 Unauthorized"),
        ("etcd-tools", "ErrImagePull", "quay.io/etcd:v3: not found", "--image-registry"),
    ] {
        assert_failed(&after_a_second(name, reason, message), Cause::CannotStart, flag);
    }
    let limited = after_a_second("snapshot", "ErrImagePull", "429 Too Many Requests");
    assert!(matches!(&limited, Outcome::Running { message, .. } if message.contains("--snapshot-image")));
    let other = after_a_second("snapshot", "CreateContainerConfigError", r#"secret "job" not found"#);
    assert!(matches!(&other, Outcome::Running { message, .. } if !message.contains("image")), "{other:?}");
}

#[test]
fn a_running_pod_has_until_the_deadline_of_its_job() {
    let running = container("snapshot", &json!({"running": {}}));
    assert!(matches!(
        after(3000, &json!({"active": 1}), Some(&running)),
        Outcome::Running { requeue: None, .. }
    ));
    let late =
        json!({"conditions": [{"type": "FailureTarget", "status": "True", "reason": "DeadlineExceeded"}]});
    assert_failed(&after(3600, &late, Some(&running)), Cause::Interrupted, "within an hour");
}

#[test]
fn s_16_a_job_ends_before_its_session_and_names_it() {
    use snapshot_format::{Bucket, Session, Store};

    for (ends, seconds, cause) in [
        ("00:15", 840, Cause::SessionEnded),
        ("01:00", 3540, Cause::SessionEnded),
        ("12:00", 3600, Cause::Interrupted),
    ] {
        let answer = format!(
            "<Credentials><AccessKeyId>a</AccessKeyId><SecretAccessKey>b</SecretAccessKey>\
             <SessionToken>c</SessionToken><Expiration>1970-01-01T{ends}:00Z</Expiration></Credentials>"
        );
        let secret = |key: &str| (key == "AWS_ROLE_ARN").then_some(b"arn:a".as_slice());
        let store = Store::new(Bucket { name: "b", endpoint: None, region: None }, secret).unwrap();
        let request = crate::Request {
            name: "job",
            namespace: "team",
            owner: None,
            image: "manager",
            etcd_image: "etcd",
            placement: &crate::Placement::default(),
            store: &store.with_session(Session::parse(200, answer.as_bytes()).unwrap()),
            signed_at: Timestamp::UNIX_EPOCH,
        };
        let mut job = json!(request.build(&crate::Work::Delete { paths: &[] }).job);
        assert_eq!(job["spec"]["activeDeadlineSeconds"], seconds);
        job["status"] =
            json!({"conditions": [{"type": "Failed", "status": "True", "reason": "DeadlineExceeded"}]});
        let job = JobFacts::of(&from_value(job).unwrap());
        assert_failed(&outcome(&job, [], Timestamp::UNIX_EPOCH), cause, "did not finish");
    }
}

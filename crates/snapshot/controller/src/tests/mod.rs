//! Observations for the tests: the cluster `team/shop`, which was created at minute 0.

mod hosting;
mod keyring;
mod purge;
mod release;
mod retention;
mod schedule;
mod source;
mod stored_formats;
mod taking;

use api::snapshot::{FAILED, SCHEDULED, TRIGGER};
use api::{HostedCluster, Snapshot};
use jiff::{SignedDuration, Timestamp};
use kube::ResourceExt as _;
use serde_json::{Value, from_value, json};
use snapshot_client::JobState;
use snapshot_jobs::Outcome;

use crate::snapshot::observe::Observed;
use crate::snapshot::record::Stage;
use crate::subject::Subject;

fn at(minute: i64) -> Timestamp {
    "2026-06-01T00:00:00Z".parse::<Timestamp>().unwrap() + SignedDuration::from_mins(minute)
}

fn condition(type_: &str) -> Value {
    json!({"type": type_, "status": "True", "reason": "R", "message": "", "lastTransitionTime": at(0)})
}

fn s3() -> Value {
    json!({"bucket": "b", "prefix": "/p/", "secretName": "s3"})
}

fn cluster() -> HostedCluster {
    from_value(json!({
        "metadata": {"namespace": "team", "name": "shop", "creationTimestamp": at(0)},
        "spec": {"backup": {"schedule": "@hourly", "keep": 2, "encryptionSecretName": "key", "s3": s3()}},
        "status": {
            "version": "v1.36.3-k0s.0", "endpoint": {"host": "fd00::1", "port": 443},
            "conditions": [condition("Available"), condition("BackupReady")],
        },
    }))
    .unwrap()
}

fn subject() -> Subject {
    Subject::of(&cluster())
}

/// The scheduled Snapshot `s<minute>`.
fn pending(minute: i64) -> Snapshot {
    let metadata = json!({"namespace": "team", "name": format!("s{minute}"), "uid": "0123abcd-ffff",
        "creationTimestamp": at(minute), "labels": {TRIGGER: SCHEDULED}});
    from_value(json!({"metadata": metadata, "spec": {"clusterName": "shop"}})).unwrap()
}

fn stored(minute: i64) -> Snapshot {
    let mut snapshot = pending(minute);
    let path = snapshot_format::file_path("/p/", "team", "shop", &snapshot.name_any(), "0123abcd-ffff");
    let stored = json!({"format": 1, "s3": s3(), "encryptionSecretName": "key", "path": path, "sha256": "a".repeat(64),
        "size": 7, "takenAt": at(minute), "storage": "etcd", "version": "v1.36.3+k0s.0", "etcdVersion": "3.6.0",
        "etcdPrefix": "former", "endpoint": "[fd00::1]:443", "dataID": "d", "sealedKeys": ""});
    snapshot.spec.stored = from_value(stored).unwrap();
    snapshot
}

fn failed(minute: i64) -> Snapshot {
    let mut snapshot = pending(minute);
    snapshot.annotations_mut().insert(FAILED.into(), "JobFailed: the bucket is full".into());
    snapshot
}

/// Of the first of these Snapshots.
fn observed(siblings: Vec<Snapshot>) -> Observed {
    let now = siblings.last().unwrap().time();
    Observed {
        snapshot: siblings[0].clone().into(),
        now,
        subject: Some(subject()),
        siblings,
        ..Observed::default()
    }
}

fn running() -> Outcome {
    Outcome::Running { message: "running".into(), requeue: None }
}

fn set_job(observed: &mut Observed, stage: Stage, outcome: Outcome) {
    observed.jobs = vec![(stage, JobState { uid: "job".into(), created: observed.now, outcome })];
}

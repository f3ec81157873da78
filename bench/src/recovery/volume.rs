//! An etcd volume of 1 GiB that fills up.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use e2e::wait::{answer, eventually};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::Api;
use kube::api::{DeleteParams, ObjectMeta, PostParams};
use serde_json::{Value, json};

use super::bed::Bed;
use super::subject::{NAME, Subject};

/// The condition that warns.
const WARNING: &str = "StorageAvailable=False AlmostFull";
const FULL: &str = "StorageAvailable=False Full";
/// Nobody reacts at once, and in this time all components lose their leases.
const LEFT_FULL: Duration = Duration::from_secs(90);
/// Two such writes per second are fast for a cluster, and leave a manager that polls a minute to warn.
const BYTES: usize = 1_000_000;
const PACE: Duration = Duration::from_millis(500);
/// More than the volume holds. Only compaction lets so many succeed.
const MOST: usize = 1200;

pub async fn fill_with_objects(bed: &Bed, event: &str) -> Result<()> {
    let subject = Subject::start(bed, event, Some(["a", "a"]), size("1Gi")).await?;
    let written = fill(&subject, MOST, LEFT_FULL).await?;
    ensure!(written < MOST, "the volume has no limit");
    bed.report("a condition says so", subject.observed.borrow().first(FULL).map_or("no", |_| "yes"), "yes");
    let (began, api) = (Instant::now(), ballast(&subject));
    for number in 0..written {
        answer("a full database allows deletions", || async {
            match api.delete(&format!("ballast-{number}"), &DeleteParams::default()).await {
                Err(kube::Error::Api(status)) if status.code == 404 => Ok(()),
                other => Ok(other.map(drop)?),
            }
        })
        .await?;
    }
    bed.report_time("objects deleted", began.elapsed(), "");
    let deleted = Instant::now();
    bed.report_time("writes back after that", subject.until_writes_go_on().await?.end - deleted, "");
    subject.finish(false).await
}

pub async fn fill_with_updates(bed: &Bed, event: &str) -> Result<()> {
    let subject = Subject::start(bed, event, Some(["a", "a"]), size("1Gi")).await?;
    // If it were left full, compaction would make room.
    fill(&subject, 5, Duration::ZERO).await?;
    let began = Instant::now();
    subject.patch(&size("3Gi")).await?;
    eventually("the file system has grown", || async {
        tokio::time::sleep(Duration::from_secs(3)).await;
        let table = subject.kubectl(&["exec", &format!("kmc-{NAME}-etcd-0"), "--", "df", "-Pm"])?;
        let disk = table.lines().find(|line| line.starts_with("/dev/loop"));
        Ok(disk.and_then(|line| line.split_whitespace().nth(1)?.parse().ok()) > Some(2048))
    })
    .await?;
    bed.report_time("volume grown and writes back", subject.until_writes_go_on().await?.end - began, "");
    subject.finish(false).await
}

fn size(size: &str) -> Value {
    json!({"storage": {"etcd": {"persistence": {"size": size}}}})
}

fn ballast(subject: &Subject) -> Api<ConfigMap> {
    Api::namespaced(subject.client.clone(), "kube-public")
}

/// Writes to so many objects in turn until the database has been full for this long, and returns the number of writes.
async fn fill(subject: &Subject<'_>, objects: usize, full_for: Duration) -> Result<usize> {
    let (api, params, bed) = (ballast(subject), PostParams::default(), subject.bed);
    let (mut written, mut last, mut refused) = (0, Instant::now(), None);
    while written < MOST {
        let name = format!("ballast-{}", written % objects);
        let object = ConfigMap {
            metadata: ObjectMeta { name: Some(name.clone()), ..Default::default() },
            data: Some([(written.to_string(), "x".repeat(BYTES))].into()),
            ..Default::default()
        };
        let write = async {
            if written < objects {
                api.create(&params, &object).await
            } else {
                api.replace(&name, &params, &object).await
            }
        };
        // The client would repeat a write to a crashed etcd for many minutes.
        let write = async { anyhow::Ok(tokio::time::timeout(Duration::from_secs(30), write).await??) };
        match tokio::join!(write, tokio::time::sleep(PACE)).0.map_err(|error| error.to_string()) {
            Err(error) if error.contains("database space exceeded") => {
                refused.get_or_insert(last);
                if last.elapsed() > full_for {
                    break;
                }
            }
            Err(error) if !error.contains("already exists") => {
                let crashes = &subject.observed.borrow().crashes;
                ensure!(crashes.is_empty(), "etcd has crashed after {written} MB: {crashes:#?}");
                // A defragmentation is shorter.
                ensure!(last.elapsed() < Duration::from_mins(2), "writes fail after {written} MB: {error}");
            }
            _ => (written, last) = (written + 1, Instant::now()),
        }
    }
    bed.report(if written < MOST { "full after" } else { "not full after" }, format!("{written} MB"), "");
    let full = refused.unwrap_or(last);
    match subject.observed.borrow().first(WARNING).filter(|at| *at < full) {
        Some(at) => bed.report_time("warned before that", full - at, "> 0 s"),
        None => bed.report("warned before that", "no", "> 0 s"),
    }
    Ok(written)
}

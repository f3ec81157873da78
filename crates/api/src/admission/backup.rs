//! Warnings about backups, and about schedules that are off.

use serde_json::json;

use crate::backup::{Backup, S3};
use crate::defaults::BackupSource;
use crate::snapshot::Database;
use crate::{HostedControlPlaneSpec, K0sControlPlaneSpec, Schedule};

pub(super) fn hosted(spec: &HostedControlPlaneSpec) -> Vec<String> {
    const SANDBOX: &str = "spec.podTemplate.spec.runtimeClassName: in a sandbox such as gVisor or Kata, snapshot Jobs may \
                           not see the locks of sqlite, and could damage it; use etcd, or take Snapshots only by hibernating";
    let job =
        spec.etcd().and_then(|etcd| etcd.defrag_job.as_ref()).filter(|_| spec.defragmentation().is_none());
    let of_job = job.and_then(|job| unused_zone("spec.storage.etcd.defragJob", job.time_zone.as_deref()));
    let Some(backup) = &spec.backup else { return Vec::from_iter(of_job) };
    let source = spec.backup_source();
    let has_class = json!(spec.pod_template)["spec"]["runtimeClassName"].is_string();
    let sandbox = (has_class && source == Ok(Database::Sqlite)).then(|| SANDBOX.to_owned());
    common(backup, source).chain(sandbox).chain(of_job).collect()
}

pub(super) fn on_machines(spec: &K0sControlPlaneSpec) -> Vec<String> {
    const PLAIN: &str = "spec.k0sConfigSpec.k0s.spec.storage.etcd: with http:// in listen-client-urls, whoever reaches a \
                         controller can read and change all data; use https://0.0.0.0:2379";
    let plain = spec.k0s_config_spec.etcd_port_beyond_loopback("http://").map(|_| PLAIN.to_owned());
    spec.backup.iter().flat_map(|it| common(it, spec.backup_source())).chain(plain).collect()
}

fn common(backup: &Backup, source: BackupSource) -> impl Iterator<Item = String> {
    let zone = backup.time_zone.as_deref();
    let of_zone = match backup.schedule.as_deref() {
        None => Schedule::read_zone("spec.backup", zone)
            .err()
            .map(|error| format!("{error}; until you correct it, the daily Snapshot follows UTC")),
        Some("") => unused_zone("spec.backup", zone),
        Some(_) => None,
    };
    let of_source = source.err().map(|(_, why)| format!("spec.backup: {why}"));
    [of_source, bucket_in_endpoint(&backup.s3), of_zone].into_iter().flatten()
}

/// Validation reads a time zone only with its schedule, because a stored spec without a schedule may have any.
fn unused_zone(path: &str, zone: Option<&str>) -> Option<String> {
    let error = Schedule::read_zone(path, zone).err()?;
    Some(format!("{error}; correct it before you turn the schedule on"))
}

fn bucket_in_endpoint(s3: &S3) -> Option<String> {
    // Validation refuses credentials, and nothing may quote them.
    s3.own_endpoint().filter(|it| !it.contains(['@', '?']))?;
    let (bucket, (root, folder)) = (&s3.bucket, s3.root_and_folder());
    Some(if ["/browser", "/buckets"].iter().any(|page| root.ends_with(page)) {
        "spec.backup.s3.endpoint: looks like a page of the store's web console; write the address of its S3 API, which has no \
         path and often another port".to_owned()
    } else if folder.is_empty() {
        format!(
            "spec.backup.s3.endpoint: if this is the address of the bucket itself, files are stored under \
             s3://{bucket}/{bucket}/; then write {}",
            s3.without_bucket_in_host()?
        )
    } else {
        format!(
            "spec.backup.s3.endpoint: names the bucket, so files are stored under s3://{bucket}/{folder}; write {root}, \
             and begin s3.prefix with {folder} to keep that place"
        )
    })
}

#[test]
fn a_page_of_a_web_console_is_not_taken_for_a_gateway() {
    let s3 =
        S3 { bucket: "b".into(), endpoint: Some("https://minio:9001/browser/b".into()), ..S3::default() };
    assert!(bucket_in_endpoint(&s3).unwrap().contains("web console"));
}

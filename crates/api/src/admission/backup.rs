//! Warnings about backups.

use serde_json::json;

use crate::backup::S3;
use crate::defaults::BackupSource;
use crate::snapshot::Database;
use crate::{HostedControlPlaneSpec, K0sControlPlaneSpec};

pub(super) fn hosted(spec: &HostedControlPlaneSpec) -> Vec<String> {
    const SANDBOX: &str = "spec.podTemplate.spec.runtimeClassName: in a sandbox such as gVisor or Kata, snapshot Jobs may \
                           not see the locks of sqlite, and could damage it; use etcd, or take Snapshots only by hibernating";
    let Some(backup) = &spec.backup else { return Vec::new() };
    let source = spec.backup_source();
    let has_class = json!(spec.pod_template)["spec"]["runtimeClassName"].is_string();
    let sandbox = (has_class && source == Ok(Database::Sqlite)).then(|| SANDBOX.to_owned());
    common(&backup.s3, source).chain(sandbox).collect()
}

pub(super) fn on_machines(spec: &K0sControlPlaneSpec) -> Vec<String> {
    const PLAIN: &str = "spec.k0sConfigSpec.k0s.spec.storage.etcd: with http:// in listen-client-urls, whoever reaches a \
                         controller can read and change all data; use https://0.0.0.0:2379";
    let plain = spec.k0s_config_spec.etcd_port_beyond_loopback("http://").map(|_| PLAIN.to_owned());
    spec.backup.iter().flat_map(|it| common(&it.s3, spec.backup_source())).chain(plain).collect()
}

fn common(s3: &S3, source: BackupSource) -> impl Iterator<Item = String> {
    source.err().map(|(_, why)| format!("spec.backup: {why}")).into_iter().chain(bucket_in_endpoint(s3))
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

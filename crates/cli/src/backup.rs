//! The command `backup`, and how Snapshots are shown.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use api::Snapshot;
use api::reasons::snapshot::ready;
use kube::api::PostParams;
use serde_json::{Value, from_value, json};

use crate::control_plane::ControlPlane;
use crate::find::Target;
use crate::management::{Management, kind};
use crate::object::{condition, name, text};
use crate::output::{self, Progress};

#[derive(clap::Args)]
pub struct Options {
    /// The cluster
    name: Target,
    /// The name of the Snapshot; by default the cluster's name with a random suffix
    #[arg(long, value_name = "SNAPSHOT", value_parser = crate::find::snapshot_name)]
    to: Option<String>,
    /// How long to wait until the Snapshot is Ready
    #[arg(long, default_value = "30m", value_parser = api::time_to_live::parse)]
    timeout: Duration,
}

pub async fn run(management: &Management, options: &Options) -> Result<()> {
    let cluster = &options.name.name;
    let control_plane = ControlPlane::of(management, &options.name).await?;
    ensure!(
        control_plane.object["spec"]["backup"].is_object(),
        "cluster {cluster} has no bucket and key for Snapshots; set spec.backup in {} {}, or the variable backup if \
         it comes from a ClusterClass",
        control_plane.kind.kind,
        name(&control_plane.object)
    );
    let stored = take(management, cluster, options.to.as_deref(), options.timeout).await?;
    output::result(&format!("{}\n", name(&stored)))
}

/// Requests a Snapshot, and returns it when it is Ready.
pub async fn take(
    management: &Management,
    cluster: &str,
    to: Option<&str>,
    limit: Duration,
) -> Result<Value> {
    let snapshots = kind::<Snapshot>();
    let metadata = match to {
        Some(name) => json!({"name": name}),
        None => json!({"generateName": format!("{cluster}-")}),
    };
    let request = from_value(json!({
        "apiVersion": snapshots.api_version, "kind": snapshots.kind, "metadata": metadata, "spec": {"clusterName": cluster},
    }))?;
    let created = management.api(&snapshots).create(&PostParams::default(), &request).await;
    let created = json!(created.context("cannot create a Snapshot")?);
    let (name, mut progress) = (name(&created), Progress::default());
    output::note(&format!("Taking Snapshot {name} of cluster {cluster}."));
    let stored = management.watch(&snapshots, &created, |state| {
        let state = state.context("somebody has deleted the Snapshot")?;
        if is_stored(&state) {
            return Ok(Some(state));
        }
        let ready = condition(&state, ready::TYPE);
        ensure!(ready["status"] != "False", "Snapshot {name} has failed: {}", text(ready, "/message"));
        progress.show(&step(ready));
        Ok(None)
    });
    let stored = tokio::time::timeout(limit, stored).await.ok().with_context(|| {
        let describe = management.command("describe", cluster);
        format!("Snapshot {name} is still under way after {limit:?}; see `{describe}`")
    })??;
    output::note(&format!("Stored and read back: {} ({})", place(&stored), size(&stored)));
    Ok(stored)
}

/// Where its file is.
pub fn place(snapshot: &Value) -> String {
    let s3: api::backup::S3 = from_value(snapshot["spec"]["stored"]["s3"].clone()).unwrap_or_default();
    s3.place(text(snapshot, "/spec/stored/path"))
}

/// A condition as a line of progress.
pub fn step(condition: &Value) -> String {
    let parts = ["/reason", "/message"].map(|it| text(condition, it));
    parts.into_iter().filter(|it| !it.is_empty()).collect::<Vec<_>>().join(": ")
}

pub fn is_stored(snapshot: &Value) -> bool {
    snapshot["spec"]["stored"].is_object()
}

/// When it was taken, or else requested.
pub fn time(snapshot: &Value) -> &str {
    snapshot["spec"]["stored"]["takenAt"].as_str().unwrap_or(text(snapshot, "/metadata/creationTimestamp"))
}

pub fn size(snapshot: &Value) -> String {
    match snapshot["spec"]["stored"]["size"].as_u64().unwrap_or(0).div_ceil(1024) {
        kib @ ..2048 => format!("{kib} KiB"),
        kib => format!("{} MiB", kib / 1024),
    }
}

/// The Snapshots of one cluster, newest first.
pub fn of_cluster<'a>(all: impl IntoIterator<Item = &'a Value>, cluster: &str) -> Vec<&'a Value> {
    let mut own: Vec<_> = all.into_iter().filter(|it| it["spec"]["clusterName"] == cluster).collect();
    own.sort_by_key(|it| std::cmp::Reverse(time(it)));
    own
}

//! Saves what explains a failure before its cluster is deleted. The files become artifacts of CI jobs, so only chosen fields
//! of objects are copied. A cancelled job may be killed at any moment, so everything is written as it arrives.

#[cfg(test)]
mod tests;
mod workload;

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow};
use serde_json::Value;

use crate::management::{Management, kind};
use crate::object::name;
use crate::{access, connect, output, support};
use workload::Saver;

/// The deletion of the cluster waits at most this long.
const ALL: Duration = Duration::from_secs(45);
/// One node or list that does not answer must leave time for the others.
const ONE: Duration = Duration::from_secs(15);
const BUNDLE: &str = "support-bundle.tar.gz";
const MISSING: &str = "missing.txt";
/// If a node is down, each of its logs has the same warning.
const MOST_WARNINGS: usize = 3;

/// Creates the folder, and fails if it cannot be written.
pub fn prepare(folder: &Path) -> Result<()> {
    let written = std::fs::create_dir_all(folder).and_then(|()| tempfile::tempfile_in(folder));
    written
        .map(drop)
        .with_context(|| format!("cannot write to {}; choose another folder for --logs-to", folder.display()))
}

pub async fn save(management: &Management, hosted: &Value, folder: &Path) {
    if let Err(error) = Box::pin(try_to_save(management, hosted, folder)).await {
        output::note(&format!(
            "Warning: cannot save logs in {}: {}",
            folder.display(),
            output::cause(&error)
        ));
    }
}

async fn try_to_save(management: &Management, hosted: &Value, folder: &Path) -> Result<()> {
    let cluster = name(hosted);
    let folder = new_folder(folder, cluster)?;
    output::note(&format!("Saving the logs of cluster {cluster} in {}", folder.display()));
    let (saver, path) = (Saver::new(&folder), folder.join(BUNDLE));
    let workload = async {
        let client = within(ONE, async {
            // The caller may have the object from before it had an address.
            let now = management.get(&kind::<api::HostedCluster>(), cluster).await.ok().flatten();
            let kubeconfig = access::read(management, cluster, Some(hosted)).await?;
            access::client(
                &connect::from_here(management, now.as_ref().unwrap_or(hosted), &kubeconfig).await?,
            )
        });
        saver.save(&client.await?).await;
        Ok(())
    };
    let (bundle, workload) =
        tokio::join!(within(ALL, support::save(management, cluster, &path, ONE)), within(ALL, workload));
    saver.note("the support bundle", bundle);
    saver.note("the workload's events and logs", workload);
    let (missing, path) = (saver.missing(), folder.join(MISSING));
    for why in missing.iter().take(MOST_WARNINGS) {
        output::note(&format!("Warning: {why}"));
    }
    if !missing.is_empty() {
        std::fs::write(&path, missing.join("\n") + "\n")?;
        output::note(&format!("{} lists all that is missing.", path.display()));
    }
    Ok(())
}

/// The files of an earlier cluster with this name are neither replaced nor mixed with the new ones.
fn new_folder(parent: &Path, cluster: &str) -> std::io::Result<PathBuf> {
    std::fs::create_dir_all(parent)?;
    let (mut folder, mut number) = (parent.join(file_name(cluster)), 1);
    loop {
        match std::fs::create_dir(&folder) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => number += 1,
            other => return other.map(|()| folder),
        }
        folder = parent.join(format!("{}.{number}", file_name(cluster)));
    }
}

/// Leaves valid names of Kubernetes as they are. Others become one visible part of a path that artifact stores accept.
fn file_name(name: &str) -> String {
    let plain = name.replace(|it: char| !it.is_ascii_alphanumeric() && !"-.".contains(it), "_");
    if plain.is_empty() || plain.starts_with('.') { format!("_{plain}") } else { plain }
}

async fn within<T>(limit: Duration, work: impl Future<Output = Result<T>>) -> Result<T> {
    tokio::time::timeout(limit, work)
        .await
        .map_err(|_| anyhow!("not finished after {} s", limit.as_secs()))?
}

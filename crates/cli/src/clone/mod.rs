//! The command `clone`: a Snapshot, restored into a new standalone cluster.

mod manifest;
#[cfg(test)]
mod tests;

use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use api::{HostedCluster, Snapshot};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::api::PostParams;
use serde_json::{Value, from_value};

use crate::connect::Connection;
use crate::find::{Target, find};
use crate::management::{Management, kind};
use crate::object::{name, parts_of, text};
use crate::signals::Signals;
use crate::up::start::{self, Reached};
use crate::up::{self, patiently, wait};
use crate::{access, backup, describe, down, output, restore};

#[derive(clap::Args)]
pub struct Options {
    /// The cluster to copy. Its control plane must be hosted
    original: Target,
    /// The name of the copy
    #[arg(value_parser = up::manifest::name)]
    copy: String,
    /// A Snapshot of the original to start from. By default a new one is taken, and deleted once the copy runs
    #[arg(long, value_name = "SNAPSHOT", value_parser = crate::find::snapshot_name)]
    from: Option<String>,
    /// The time after which the copy is deleted, with its volumes
    #[arg(long, value_parser = api::time_to_live::parse)]
    ttl: Option<Duration>,
    /// Give the copy the backup settings of the original
    #[arg(long)]
    backups: bool,
    /// The type of the Service of the API; by default NodePort if the original has that, or else ClusterIP
    #[arg(long, value_parser = ["ClusterIP", "NodePort", "LoadBalancer"])]
    expose: Option<String>,
    /// How long to wait for the Snapshot, and again for the copy; after that the copy is deleted
    #[arg(long, default_value = "30m", value_parser = api::time_to_live::parse)]
    timeout: Duration,
}

pub async fn run(management: &Management, options: &Options) -> Result<()> {
    let (cluster, copy) = (&options.original.name, &options.copy);
    let original = original(management, &options.original).await?;
    let snapshots = management.list(&kind::<Snapshot>(), "").await?;
    let snapshot = manifest::snapshot(&original, &snapshots, options)?;
    ensure_possible(management, &manifest::of(&original, &snapshot, options)?).await?;
    let mut signals = Signals::listen()?;
    let mut created = None;
    let result =
        Box::pin(make(management, options, (&original, &snapshot), &mut created, &mut signals)).await;
    let clusters = kind::<HostedCluster>();
    let clean_up = async {
        if let Some(hosted) = created.as_ref().filter(|_| result.is_err()) {
            output::note(&describe::without_times(management, copy).await);
            patiently(|| management.delete(&clusters, hosted)).await?;
            down::until_gone(management, &clusters, hosted, up::DELETION).await?;
        }
        // Retention deletes no Snapshot that was requested, so each copy would leave a file behind.
        if options.from.is_none()
            && let Some(taken) = management.get(&kind::<Snapshot>(), name(&snapshot)).await?
        {
            down::purge::snapshot(management, &taken, up::DELETION).await?;
        }
        anyhow::Ok(())
    };
    if let Err(error) = interruptible(&mut signals, Box::pin(clean_up)).await {
        output::note(&format!("Warning: the clean-up is incomplete: {}", output::cause(&error)));
    }
    let reached = result?;
    output::note(&format!(
        "Cluster {copy} is a copy of {cluster}, with its own CAs and no workers. It still holds all Secrets of {cluster}, \
         so protect it as well as the original."
    ));
    up::hand_over(management, &reached)
}

/// The `k0smotron.io` Cluster has the effective spec, whatever class and control plane it comes from.
async fn original(management: &Management, target: &Target) -> Result<Value> {
    let (found, name) = (find(management, target).await?, &target.name);
    let control_plane = found.cluster.as_ref().map_or("", |it| text(it, "/spec/controlPlaneRef/kind"));
    ensure!(
        control_plane != "K0sControlPlane",
        "the controllers of {name} run on machines, where a restored copy would keep the original's CAs, so that its \
         kubeconfig opens the original; to accept that, restore a Snapshot into a new K0sControlPlane"
    );
    found.hosted.ok_or_else(|| {
        found.unreadable.unwrap_or_else(|| {
            anyhow!("cluster {name} has no hosted control plane; only those can be cloned")
        })
    })
}

/// Fails before a Snapshot is taken if the copy would be refused.
async fn ensure_possible(management: &Management, manifest: &Value) -> Result<()> {
    let (copy, trial) = (name(manifest), PostParams { dry_run: true, ..PostParams::default() });
    let clusters = kind::<HostedCluster>();
    ensure!(management.get(&clusters, copy).await?.is_none(), "the name {copy} is taken; choose another one");
    start::ensure_no_foreign_ca(management, copy).await?;
    ensure!(
        management.list(&kind::<PersistentVolumeClaim>(), &parts_of(copy)).await?.is_empty(),
        "a former cluster {copy} has left PVCs; choose another name, or delete them with `{} --purge`",
        management.command("down", copy)
    );
    let tried = management.api(&clusters).create(&trial, &from_value(manifest.clone())?).await;
    tried.map(drop).with_context(|| format!("cannot create cluster {copy}"))
}

/// `created` gets the copy as soon as it exists.
async fn make(
    management: &Management,
    options: &Options,
    (original, snapshot): (&Value, &Value),
    created: &mut Option<Value>,
    signals: &mut Signals,
) -> Result<Reached> {
    let (from, limit) = (name(snapshot), options.timeout);
    let snapshot = match options.from {
        Some(_) => snapshot.clone(),
        None => interruptible(signals, backup::take(management, name(original), Some(from), limit)).await?,
    };
    // An interrupted request could create a cluster that nobody deletes.
    let hosted =
        &*created.insert(start::create(management, &manifest::of(original, &snapshot, options)?).await?);
    let ready = async {
        let both = async {
            tokio::try_join!(
                restore::into_new(management, hosted, from),
                wait::until_available(management, hosted)
            )
        };
        let ended = tokio::time::timeout(limit, both).await.ok();
        let ((), hosted) =
            ended.with_context(|| format!("the copy is not ready after {limit:?}; see --timeout"))??;
        let kubeconfig = patiently(|| access::read(management, name(&hosted), Some(&hosted))).await?;
        let connection = access::direct(&kubeconfig, &hosted).await.map(Connection::direct);
        Ok(Reached { hosted, kubeconfig, connection })
    };
    interruptible(signals, Box::pin(ready)).await
}

async fn interruptible<T>(signals: &mut Signals, work: impl Future<Output = Result<T>>) -> Result<T> {
    tokio::select! {
        result = work => result,
        _ = signals.next() => Err(anyhow!("the command was interrupted")),
    }
}

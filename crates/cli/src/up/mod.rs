//! The command `up`.

mod add_ons;
pub mod extend;
mod lean;
mod logs;
pub mod manifest;
mod prepare;
pub mod recipe;
mod spec_file;
pub mod start;
pub mod wait;
pub mod worker_pod;
mod workers;

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow};
use api::HostedCluster;
use serde_json::Value;

use crate::management::{Management, kind, refusal};
use crate::object::name;
use crate::signals::Signals;
use crate::{access, command, down, load, output, pool};
pub use manifest::in_seconds;
use start::Reached;

/// After this time the manager is left to finish the deletion.
pub const DELETION: Duration = Duration::from_mins(2);
/// How long a cluster outlives a CI job that is killed.
const WITH_A_COMMAND: Duration = Duration::from_mins(10);

#[derive(clap::Args)]
pub struct Options {
    /// The name of the cluster. Without one, a cluster with a time to live is taken from a pool, or gets a random name
    #[arg(value_parser = manifest::name)]
    name: Option<String>,
    /// The time after which the cluster is deleted. Such a cluster has no volume, so its data is lost with its pod. With a
    /// command the time is extended while that runs, and the default is 10m
    #[arg(long, value_parser = api::time_to_live::parse)]
    ttl: Option<Duration>,
    #[command(flatten)]
    recipe: recipe::Options,
    /// If the start or the command fails, save a support bundle and the cluster's events and pod logs in this folder
    #[arg(long, value_name = "FOLDER")]
    logs_to: Option<PathBuf>,
    /// Print the manifests instead of creating them
    #[arg(long)]
    dry_run: bool,
    /// A command that runs with KUBECONFIG set. Its exit code is returned, and the cluster is deleted afterwards
    #[arg(last = true)]
    command: Vec<OsString>,
}

impl Options {
    fn time_to_live(&self) -> Option<Duration> {
        self.ttl.or((!self.command.is_empty()).then_some(WITH_A_COMMAND)).filter(|time| !time.is_zero())
    }
}

pub async fn run(management: &Management, options: &Options) -> Result<ExitCode> {
    let (recipe, time) = (options.recipe.read()?, options.time_to_live());
    let manifest = manifest::of(&recipe, options.name.as_deref(), &management.namespace, time)?;
    if options.dry_run {
        let workers =
            (options.recipe.workers > 0).then(|| workers::Objects::planned(&manifest, &options.recipe));
        let all = [&manifest].into_iter().chain(workers.iter().flat_map(|it| [&it.request, &it.set]));
        output::manifests(all)?;
        return Ok(ExitCode::SUCCESS);
    }
    let mut archives = load::open(&options.recipe.load)?;
    options.logs_to.as_deref().map(logs::prepare).transpose()?;
    let (mut signals, has_command) = (Signals::listen()?, !options.command.is_empty());
    let claimed = match time.filter(|_| options.name.is_none()) {
        Some(time) => {
            Box::pin(pool::claim(management, &recipe, &manifest, (time, has_command), &mut archives)).await
        }
        None => None,
    };
    let (hosted, age, spare) = if let Some((spare, age)) = claimed {
        (spare.hosted.clone(), age, Some(spare))
    } else {
        start::ensure_possible(management, &manifest, &options.recipe).await?;
        let age = extend::Age::begins(Duration::ZERO);
        (start::create(management, &manifest).await?, age, None)
    };
    let ready = async {
        if let Some(spare) = spare {
            return spare.load(management, archives, options.recipe.timeout).await.map(|()| spare);
        }
        let needs_api = has_command || recipe.script.is_some();
        let reached = start::reach(management, &hosted, &options.recipe, needs_api).await?;
        reached.prepare(management, &recipe, archives).await.map(|()| reached)
    };
    let extension = async {
        match time {
            Some(time) if has_command => extend::for_ever(management, &hosted, age, time).await,
            _ => std::future::pending().await,
        }
    };
    let ended = tokio::select! {
        ended = Box::pin(use_and_report(management, options, &hosted, ready, &mut signals)) => ended,
        never = extension => match never {},
    };
    let Some(code) = ended else { return Ok(ExitCode::SUCCESS) };
    // The exit code is that of the command in any case: its result holds, and the time to live removes the cluster.
    if let Err(error) = delete(management, options, &hosted, &mut signals).await {
        output::note(&format!("Warning: {}", output::cause(&error)));
    }
    Ok(code)
}

/// The exit code, or `None` if the cluster stays because the user has its kubeconfig.
type Ended = Option<ExitCode>;

async fn use_and_report(
    management: &Management,
    options: &Options,
    hosted: &Value,
    ready: impl Future<Output = Result<Reached>>,
    signals: &mut Signals,
) -> Ended {
    let code = Box::pin(use_cluster(management, options, ready, signals)).await.unwrap_or_else(|error| {
        output::note(&format!("Error: {}", output::cause(&error)));
        Some(ExitCode::FAILURE)
    })?;
    if let Some(folder) = options.logs_to.as_deref().filter(|_| code != ExitCode::SUCCESS) {
        tokio::select! {
            () = Box::pin(logs::save(management, hosted, folder)) => {}
            _ = signals.next() => output::note("Warning: the logs are incomplete."),
        }
    }
    Some(code)
}

async fn use_cluster(
    management: &Management,
    options: &Options,
    ready: impl Future<Output = Result<Reached>>,
    signals: &mut Signals,
) -> Result<Ended> {
    let reached = tokio::select! {
        // A signal may have come while the cluster was claimed or created.
        biased;
        signal = signals.next() => return Ok(Some(signal.exit_code().into())),
        ready = ready => ready?,
    };
    if options.command.is_empty() {
        return hand_over(management, &reached).map(|()| None);
    }
    command::run(&options.command, reached.connected()?, signals).await.map(Some)
}

pub fn hand_over(
    management: &Management,
    Reached { hosted, kubeconfig, connection }: &Reached,
) -> Result<()> {
    let direct = connection.as_ref().filter(|it| it.is_direct()).map(|it| &it.kubeconfig);
    let path = access::keep(direct.unwrap_or(kubeconfig), hosted).context("cannot write the kubeconfig")?;
    output::note(&if direct.is_some() {
        format!("Use it with: export KUBECONFIG={}", path.display())
    } else {
        let connect = management.command("connect", name(hosted));
        format!("{} does not answer from here. Use the cluster with: {connect}", kubeconfig.server)
    });
    output::result(&format!("{}\n", path.display()))
}

async fn delete(
    management: &Management,
    options: &Options,
    hosted: &Value,
    signals: &mut Signals,
) -> Result<()> {
    let clusters = kind::<HostedCluster>();
    let deletion = async {
        patiently(|| management.delete(&clusters, hosted)).await?;
        // Only a name that the user has chosen may be needed again.
        if options.name.is_some() {
            return down::until_gone(management, &clusters, hosted, DELETION).await;
        }
        output::note(&format!("Cluster {} is being deleted.", name(hosted)));
        Ok(())
    };
    tokio::select! {
        gone = deletion => gone,
        _ = signals.next() => Err(anyhow!("cluster {} may still exist", name(hosted))),
    }
}

/// Repeats a request a few times, because one lost answer should neither fail a job nor leave its cluster behind.
pub async fn patiently<T, F: Future<Output = Result<T>>>(request: impl Fn() -> F) -> Result<T> {
    for seconds in [1, 2, 4] {
        match request().await {
            Err(error) if !matches!(refusal(&error), Some(..500)) => {
                tokio::time::sleep(Duration::from_secs(seconds)).await;
            }
            other => return other,
        }
    }
    request().await
}

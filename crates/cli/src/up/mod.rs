//! The command `up`.

mod add_ons;
mod extend;
mod lean;
mod logs;
mod manifest;
mod wait;
mod worker_pod;
mod workers;

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use api::HostedCluster;
use k8s_openapi::api::core::v1::Secret;
use kube::api::PostParams;
use pki::Kubeconfig;
use serde_json::{Value, from_value, json};

use crate::management::{Management, kind, refusal};
use crate::object::{name, text};
use crate::signals::Signals;
use crate::{access, command, connect, down, load, output};
pub use manifest::in_seconds;

/// After this time the manager is left to finish the deletion.
const DELETION: Duration = Duration::from_mins(2);

#[derive(clap::Args)]
pub struct Options {
    /// The name of the cluster; without one, a random name is chosen
    #[arg(value_parser = manifest::name)]
    name: Option<String>,
    /// The time after which the cluster is deleted. Such a cluster has no volume, so its data is lost with its pod. With a
    /// command the time is extended while that runs, and the default is 10m
    #[arg(long, value_parser = api::time_to_live::parse)]
    ttl: Option<Duration>,
    /// The number of workers, which run in privileged pods. Without workers the cluster has an API, but runs no pods
    #[arg(long, default_value_t = 0)]
    workers: u16,
    /// The limit for the memory of each worker, with all pods on it
    #[arg(long, default_value = "4Gi", requires = "workers")]
    worker_memory: String,
    /// An image archive to load into the workers, or - for standard input; can be repeated
    #[arg(long, value_name = "ARCHIVE", conflicts_with = "dry_run")]
    load: Vec<PathBuf>,
    /// If the start or the command fails, save a support bundle and the cluster's events and pod logs in this folder
    #[arg(long, value_name = "FOLDER")]
    logs_to: Option<PathBuf>,
    /// The version of k0s, such as v1.36.3+k0s.0; without one, the manager chooses
    #[arg(long, env = "K0SMOTRON_K0S_VERSION")]
    version: Option<String>,
    /// The image of k0s, without a tag
    #[arg(long, env = "K0SMOTRON_K0S_IMAGE")]
    image: Option<String>,
    /// Run the control plane without root, for a namespace that enforces the Pod Security level restricted. This needs k0s
    /// 1.36 or later, and the image with shared binaries
    #[arg(long)]
    restricted: bool,
    /// The type of the Service of the API
    #[arg(long, default_value = "ClusterIP", value_parser = ["ClusterIP", "NodePort", "LoadBalancer"])]
    expose: String,
    /// How long to wait until the cluster is Available and its workers are Ready, and again for --load; after that it is deleted
    #[arg(long, default_value = "10m", value_parser = api::time_to_live::parse)]
    timeout: Duration,
    /// Print the manifests instead of creating them
    #[arg(long)]
    dry_run: bool,
    /// A command that runs with KUBECONFIG set. Its exit code is returned, and the cluster is deleted afterwards
    #[arg(last = true)]
    command: Vec<OsString>,
}

pub async fn run(management: &Management, options: &Options) -> Result<ExitCode> {
    let manifest = manifest::of(options, &management.namespace, reconcile::clock::seed())?;
    let workers = (options.workers > 0).then(|| workers::Objects::planned(&manifest, options));
    if options.dry_run {
        let all = [&manifest].into_iter().chain(workers.iter().flat_map(|it| [&it.request, &it.set]));
        output::result(&all.map(kubectl_yaml::write).collect::<Result<Vec<_>, _>>()?.join("---\n"))?;
        return Ok(ExitCode::SUCCESS);
    }
    let archives = load::open(&options.load)?;
    options.logs_to.as_deref().map(logs::prepare).transpose()?;
    ensure_no_other_ca(management, name(&manifest)).await?;
    if let Some(workers) = workers {
        workers.ensure_admitted(management).await?;
    }
    let mut signals = Signals::listen()?;
    let age = extend::Age::begins();
    let hosted = create(management, &manifest).await?;
    let extension = async {
        match options.time_to_live() {
            Some(time) if !options.command.is_empty() => {
                extend::for_ever(management, &hosted, age, time).await
            }
            _ => std::future::pending().await,
        }
    };
    let ended = tokio::select! {
        ended = Box::pin(use_and_report(management, options, &hosted, archives, &mut signals)) => ended,
        never = extension => match never {},
    };
    let Some(code) = ended else { return Ok(ExitCode::SUCCESS) };
    // The exit code is that of the command in any case: its result holds, and the time to live removes the cluster.
    if let Err(error) = delete(management, &hosted, &mut signals).await {
        output::note(&format!("Warning: {}", output::cause(&error)));
    }
    Ok(code)
}

/// The manager would take the CA of another cluster with this name for one that the user has brought.
async fn ensure_no_other_ca(management: &Management, name: &str) -> Result<()> {
    let ca = management.get(&kind::<Secret>(), &cluster_api::names::ca_secret(name, "ca")).await?;
    ensure!(
        ca.is_none_or(|ca| text(&ca, "/metadata/ownerReferences/0/apiVersion").starts_with("k0smotron.io/")),
        "the name {name} is taken in namespace {}, because Secret {name}-ca exists; choose another name",
        management.namespace
    );
    Ok(())
}

async fn create(management: &Management, manifest: &Value) -> Result<Value> {
    let (name, namespace) = (name(manifest), &management.namespace);
    let created = management
        .api(&kind::<HostedCluster>())
        .create(&PostParams::default(), &from_value(manifest.clone())?)
        .await;
    let hosted = created.map_err(anyhow::Error::from).map_err(|error| match refusal(&error) {
        Some(409) => anyhow!(
            "the name {name} is taken in namespace {namespace}; choose another one, or use that cluster with `{}`",
            management.command("connect", name)
        ),
        Some(404) if !output::cause(&error).contains("namespaces") => {
            anyhow!(
                "k0smotron is not installed in this cluster, which does not serve clusters.k0smotron.io; choose the \
                 management cluster with --context, or run `hack/install` in a clone of k0smotron"
            )
        }
        Some(..500) => error.context(format!("cannot create cluster {name}")),
        _ => error.context(format!("cluster {name} may have been created, and `{}` deletes it", management.command("down", name))),
    })?;
    output::note(&format!("Cluster {name} is created in namespace {namespace}."));
    Ok(json!(hosted))
}

/// The exit code, or `None` if the cluster stays because the user has its kubeconfig.
type Ended = Option<ExitCode>;

async fn use_and_report(
    management: &Management,
    options: &Options,
    hosted: &Value,
    archives: Vec<load::Archive>,
    signals: &mut Signals,
) -> Ended {
    let code = Box::pin(use_cluster(management, options, hosted, archives, signals)).await.unwrap_or_else(
        |error| {
            output::note(&format!("Error: {}", output::cause(&error)));
            Some(ExitCode::FAILURE)
        },
    )?;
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
    hosted: &Value,
    archives: Vec<load::Archive>,
    signals: &mut Signals,
) -> Result<Ended> {
    let ready = async {
        let reach = async |hosted: Value| {
            let kubeconfig = patiently(|| access::read(management, name(&hosted), Some(&hosted))).await?;
            let from_here = match (options.command.is_empty(), options.workers) {
                (true, 0) => None,
                // Without a command the user needs no permission to forward ports.
                (true, _) => {
                    connect::from_here(management, &hosted, &kubeconfig).await.inspect_err(add_ons::warn).ok()
                }
                (false, _) => Some(connect::from_here(management, &hosted, &kubeconfig).await?),
            };
            Ok((hosted, kubeconfig, from_here))
        };
        let (hosted, kubeconfig, from_here) = wait::until_usable(management, hosted, options, reach).await?;
        if !archives.is_empty() {
            let loaded =
                tokio::time::timeout(options.timeout, load::into_workers(management, &hosted, archives));
            loaded.await.ok().with_context(|| {
                format!("the images are not loaded after {:?}; see --timeout", options.timeout)
            })??;
        }
        if let Some(from_here) = from_here.as_ref().filter(|_| options.workers > 0) {
            add_ons::until_they_work(&access::client(from_here)?, &workers::names(&hosted, options)).await;
        }
        if options.command.is_empty() {
            hand_over(management, &hosted, &kubeconfig).await?;
            return Ok(None);
        }
        anyhow::Ok(from_here)
    };
    let kubeconfig = tokio::select! {
        ready = ready => ready?,
        signal = signals.next() => return Ok(Some(signal.exit_code().into())),
    };
    match kubeconfig {
        Some(kubeconfig) => command::run(&options.command, &kubeconfig, signals).await.map(Some),
        None => Ok(None),
    }
}

async fn hand_over(management: &Management, hosted: &Value, kubeconfig: &Kubeconfig) -> Result<()> {
    let direct = access::direct(kubeconfig, hosted).await;
    let path =
        access::keep(direct.as_ref().unwrap_or(kubeconfig), hosted).context("cannot write the kubeconfig")?;
    output::note(&if direct.is_some() {
        format!("Use it with: export KUBECONFIG={}", path.display())
    } else {
        let connect = management.command("connect", name(hosted));
        format!("{} does not answer from here. Use the cluster with: {connect}", kubeconfig.server)
    });
    output::result(&format!("{}\n", path.display()))
}

async fn delete(management: &Management, hosted: &Value, signals: &mut Signals) -> Result<()> {
    let clusters = kind::<HostedCluster>();
    let deletion = async {
        patiently(|| management.delete(&clusters, hosted)).await?;
        down::until_gone(management, &clusters, hosted, DELETION).await
    };
    tokio::select! {
        gone = deletion => gone,
        _ = signals.next() => Err(anyhow!("cluster {} may still exist", name(hosted))),
    }
}

/// Repeats a request a few times, because one lost answer should neither fail a job nor leave its cluster behind.
async fn patiently<T, F: Future<Output = Result<T>>>(request: impl Fn() -> F) -> Result<T> {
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

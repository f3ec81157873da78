//! The steps of the quickstart that manage clusters. `hack/quickstart` runs them in order, most of them as root.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use clap::{Parser, Subcommand};
use e2e::bed::{self, Bed};
use e2e::demo::Demo;
use e2e::host_images::HostImages;
use e2e::k0s::K0s;
use e2e::progress::Progress;
use e2e::{images, k0s, kubeconfigs, machines, repo, stand_in, table};
use serde_json::Value;
use testbed::cluster::{self, Cluster, ClusterOptions};
use testbed::machine::{fleet, rootfs};
use testbed::s3::{ACCESS_KEY, S3, SECRET_KEY};
use testbed::tools::{self, Files, Tool};
use testbed::{agent, debian};

#[derive(Parser)]
#[command(about = "The steps of the quickstart, which hack/quickstart runs")]
struct Args {
    #[command(subcommand)]
    command: Command,
    /// State folder [default: $K0SMOTRON_TESTBED or /var/lib/k0smotron-testbed]
    #[arg(long, global = true)]
    state: Option<PathBuf>,
}

#[derive(Subcommand)]
enum Command {
    /// Install missing Debian packages
    Packages,
    /// Build the root file system of hosts
    Rootfs,
    /// Download k0s or build its stand-in, and print the settings for later steps
    K0s,
    /// Prepare what later steps take from the cache, and print its paths; for `hack/test stock`
    #[command(hide = true)]
    Products,
    /// Start the management cluster
    Management,
    /// Install Cluster API and our providers
    Providers,
    /// Import the image of control planes into the management cluster
    Image,
    /// Start a host, which becomes a worker
    Host,
    /// Create a cluster with a worker, and show it
    Cluster,
    /// Run an S3 store for the management cluster until this is interrupted
    Store,
    /// Show what is running
    Status,
    /// Print a kubeconfig for both clusters
    Kubeconfig,
    /// Remove everything
    Down,
    /// Do the work of a cloud and of cert-manager in the management cluster, which starts this
    #[command(hide = true)]
    Agent,
}

#[tokio::main]
#[allow(clippy::print_stdout)] // the result, which the next step reads
async fn main() -> Result<()> {
    let args = Args::parse();
    let state = args.state.unwrap_or_else(cluster::default_state);
    let demo = Demo { name: "demo".into(), namespace: "default".into() };
    // An error means that another provider is already installed, which does no harm.
    let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();
    match args.command {
        Command::Packages => debian::ensure(&debian::PACKAGES)?,
        Command::Rootfs => drop(rootfs::ensure().await?),
        Command::K0s => println!("{}", prepare_k0s()?.setting()),
        Command::Products => {
            for (kind, path) in products().await? {
                println!("{kind} {}", path.display());
            }
        }
        Command::Management => {
            let keep = Some(std::env::current_exe()?);
            Cluster::attach_or_start(ClusterOptions { state, keep }).await?;
        }
        Command::Providers => {
            bed::install(&Cluster::attach(&state)?, &repo::manager()?, &Progress::start()).await?;
        }
        Command::Image => images::import_k0s(&Cluster::attach(&state)?, &K0s::find(k0s::VERSION)?)?,
        Command::Host => drop(machines::up(1, &state, &K0s::find(k0s::VERSION)?).await?),
        Command::Cluster => println!("{}", create(&state, &demo).await?),
        Command::Store => store().await?,
        Command::Status => {
            let cluster = Cluster::attach(&state)?;
            println!("{}", table::of(&demo, &cluster, &demo.kubeconfig(&cluster)?)?);
        }
        Command::Kubeconfig => println!("{}", kubeconfigs(&state, &demo)?),
        Command::Down => down(&state).await?,
        Command::Agent => Box::pin(agent::run(agent::Options::of(&Cluster::attach(&state)?.dir()))).await?,
    }
    Ok(())
}

fn prepare_k0s() -> Result<K0s> {
    let k0s = K0s::find(k0s::VERSION)?;
    // Otherwise a later step would build them as root, whose Go build cache is empty.
    if HostImages::of(&k0s)? == HostImages::Substitutes {
        stand_in::host_images(&k0s.version)?;
    }
    Ok(k0s)
}

async fn products() -> Result<Vec<(&'static str, PathBuf)>> {
    debian::ensure(&debian::PACKAGES)?;
    let k0s = K0s::find(k0s::VERSION)?;
    let mut all = vec![
        ("rootfs", rootfs::ensure().await?),
        ("worker-image", images::k0s_for_workers(&k0s, "testbed.local/k0s-for-workers").await?),
        ("cached", stand_in::bundle(&k0s.version)?),
        ("cached", tools::files(Files::ClusterApi)?),
        ("cached", tools::files(Files::CertManager)?),
    ];
    for tool in Tool::ALL {
        all.push(("cached", tools::path(tool)?));
    }
    Ok(all)
}

async fn create(state: &Path, demo: &Demo) -> Result<String> {
    let progress = Progress::start();
    let bed = Bed { cluster: Cluster::attach(state)?, k0s: K0s::find(k0s::VERSION)? };
    let hosts = fleet::list(state)?;
    let host = hosts.first().context("no host is running")?;
    // On a slow computer they would lose their leases, and each restart would make it slower. There is one replica.
    let without_leases = |object: &mut Value| {
        if testbed::timeout::factor() > 1 && object["kind"] == "K0smotronControlPlane" {
            for component in ["controllerManager", "scheduler"] {
                object["spec"]["k0sConfig"]["spec"][component]["extraArgs"]["leader-elect"] = "false".into();
            }
        }
    };
    while let Err(error) = demo.apply(&bed, host, &fleet::ssh_key(state), without_leases) {
        // On a busy computer, a webhook that has just started may not answer yet.
        if progress.seconds() > testbed::timeout::minutes(1).as_secs_f64() {
            return Err(error);
        }
        progress.log(&format!("trying again after: {error:#}"));
        tokio::time::sleep(std::time::Duration::from_secs(5)).await;
    }
    let kubeconfig = demo.ready(&bed.cluster, &progress).await?;
    Ok(format!("{}\nThe cluster runs {}.", table::of(demo, &bed.cluster, &kubeconfig)?, bed.k0s.describe()))
}

#[allow(clippy::print_stdout)] // the result of the command
async fn store() -> Result<()> {
    let store = S3::for_bed()
        .context("cannot start the store; if the clusters are down, run `hack/quickstart` first")?;
    store.create_bucket("backups")?;
    println!(
        "# The store has the bucket `backups`. Ctrl-C stops it and deletes its files. Paste this into your other shell:\n\
         export S3_ENDPOINT={} AWS_ACCESS_KEY_ID={ACCESS_KEY} AWS_SECRET_ACCESS_KEY={SECRET_KEY}",
        store.endpoint()
    );
    Ok(tokio::signal::ctrl_c().await?)
}

fn kubeconfigs(state: &Path, demo: &Demo) -> Result<String> {
    let cluster = Cluster::attach(state)?;
    kubeconfigs::both(&demo.kubeconfig(&cluster)?, &cluster.kubeconfig())
}

/// Removes hosts and clusters without deleting their objects first, which would only take longer.
async fn down(state: &Path) -> Result<()> {
    debian::require_root()?;
    let progress = Progress::start();
    fleet::down(state).await?;
    cluster::down(state)?;
    e2e::docker::Engine::remove().await?;
    progress.log("everything has been removed");
    Ok(())
}

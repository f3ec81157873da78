//! Measures how soon inputs beyond the limits are answered, and how much a tenant who sends them delays new clusters of
//! another namespace.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use api::HostedCluster;
use kube::api::{Api, DeleteParams};
use kube::runtime::wait::{await_condition, conditions};
use kube::{Client, ResourceExt as _};
use testbed::control_plane::apply;
use testbed::oversized::{Answer, Tenant, load_archives};

use crate::environment::{Environment, NAMESPACE, PROBE_NAMESPACE};
use crate::isolate;
use crate::manager::{self, Manager, Start};
use crate::scale::is_available;
use crate::simulated::{Place, Simulated};
use crate::table::{Table, median, percentile};
use crate::unresponsive::objects::{self, KEYS, address, place};

/// How long one step may take, which is many times as long as usual.
const TIMEOUT: Duration = Duration::from_mins(1);
/// When the manager has written nothing for this long, it has dealt with the previous phase.
const QUIET: Duration = Duration::from_secs(2);
const VERSION: &str = "v1.36.3+k0s.2";

/// Options of `bench oversized`.
#[derive(clap::Args)]
pub struct Args {
    /// Number of new clusters that are measured with the tenant, and as many without it
    #[arg(long, default_value_t = 10)]
    runs: usize,
    /// Path of the manager, with the plugin beside it [default: it is built with the profile $K0SMOTRON_PROFILE, or release]
    #[arg(long)]
    manager: Option<PathBuf>,
    /// The program already runs in its own network namespace
    #[arg(long, hide = true)]
    isolated: bool,
}

/// Runs the benchmark and prints the tables.
pub async fn run(args: Args) -> Result<()> {
    ensure!(args.runs > 0, "--runs must be at least 1");
    if !args.isolated {
        return isolate::run_isolated(args.manager.as_deref());
    }
    let program = manager::program(args.manager.as_deref())?;
    let limit = memory_limit(&program)?;
    let of_plugin = load_archives(&program.with_file_name("kubectl-k0smotron")).await?;

    let environment = Environment::start(10, 4).await?;
    environment.serve_cluster_api().await?;
    let client = &environment.admin;
    let [keys, neighbour] = [(KEYS, 1), ("neighbour", 2)]
        .map(|(name, number)| place(PROBE_NAMESPACE, name.to_owned(), address(1, number)));
    let mut lasting = vec![keys, place(NAMESPACE, KEYS.to_owned(), address(2, 1))];
    lasting.extend(
        Tenant::CLUSTERS
            .iter()
            .zip(2..)
            .map(|(name, at)| place(NAMESPACE, (*name).to_owned(), address(2, at))),
    );
    let _simulated =
        Simulated::serve(client, [&lasting[..], std::slice::from_ref(&neighbour)].concat()).await?;
    let kubeconfig = environment.manager_kubeconfig()?;
    let start = Start { program, kubeconfig, dir: environment.dir().to_owned(), controllers: "all" };
    let manager = Manager::start_with(&start, &["--webhook-port=0", "--snapshot-image=never-pulled"])?;
    manager.synced().await?;
    for place in &lasting {
        Box::pin(create(client, place, "etcd")).await?;
    }
    let tenant = Tenant::new(client, NAMESPACE).await?;
    let measure = async || Box::pin(create_and_delete(client, &neighbour)).await;
    // The first one fills caches of the API server.
    measure().await?;

    // Half of the runs without the tenant come before it and half after it, so that a drift favours neither side.
    let (mut alone, mut beside) = (Vec::new(), Vec::new());
    manager.quiet(QUIET).await?;
    for _ in 0..args.runs / 2 {
        alone.push(measure().await?);
    }
    let peak_before = manager.usage()?.peak;
    let mut answers = vec![
        tenant.keyring().await?,
        tenant.token().await?,
        tenant.snapshot().await?,
        tenant.pooled_hosts().await?,
    ];
    manager.quiet(QUIET).await?;
    for round in 1..=args.runs {
        tenant.again(round).await?;
        beside.push(measure().await?);
    }
    tenant.leave().await?;
    manager.quiet(QUIET).await?;
    while alone.len() < args.runs {
        alone.push(measure().await?);
    }
    let peak = manager.usage()?.peak;
    manager.stop();

    answers.extend(of_plugin);
    let summary = format!(
        "Peak memory of the manager: {peak:.0} MiB of its limit of {limit}; {peak_before:.0} MiB before the tenant.\n\
         Connections to the pooled hosts at one time: {} (limit 50).",
        tenant.host.most_connections()
    );
    print(&answers, &alone, &beside, &summary);
    Ok(())
}

/// Creates a cluster, and returns it when it is Available.
async fn create(client: &Client, place: &Place, storage: &str) -> Result<HostedCluster> {
    apply(client, &[objects::cluster(place, storage, VERSION)]).await?;
    let api = Api::namespaced(client.clone(), place.namespace);
    let available =
        await_condition(api, &place.name, |it: Option<&HostedCluster>| it.is_some_and(is_available));
    let late = || format!("cluster {} is not Available after {TIMEOUT:?}", place.name);
    tokio::time::timeout(TIMEOUT, Box::pin(available)).await.with_context(late)??.with_context(late)
}

/// Returns the seconds until a new cluster is Available. It shares its keys, because generating them takes a random time.
async fn create_and_delete(client: &Client, place: &Place) -> Result<f64> {
    let began = Instant::now();
    let uid = Box::pin(create(client, place, "kine")).await?.uid().unwrap_or_default();
    let seconds = began.elapsed().as_secs_f64();
    let api: Api<HostedCluster> = Api::namespaced(client.clone(), place.namespace);
    api.delete(&place.name, &DeleteParams::foreground()).await?;
    let deleted = Box::pin(await_condition(api, &place.name, conditions::is_deleted(&uid)));
    tokio::time::timeout(TIMEOUT, deleted).await.context("the neighbour's cluster is not deleted")??;
    Ok(seconds)
}

/// That of the manager's Deployment. The benchmark does not enforce it.
fn memory_limit(manager: &Path) -> Result<String> {
    let objects = testbed::yaml::objects(&testbed::run::run(manager, &["bundle", "all", "--image", "any"])?)?;
    let pointer = "/spec/template/spec/containers/0/resources/limits/memory";
    let limit = objects.iter().find_map(|object| object.pointer(pointer)?.as_str());
    Ok(limit.context("the bundle has no memory limit")?.to_owned())
}

#[allow(clippy::print_stdout)] // the result of the program
fn print(answers: &[Answer], alone: &[f64], beside: &[f64], summary: &str) {
    let mut table = Table::new(["input", "seconds until the answer (target 2)"]);
    for Answer { input, time, text } in answers {
        eprintln!("oversized: {input}: {text}");
        table.row(*input, [format!("{:.3}", time.as_secs_f64())]);
    }
    println!("\n{table}\n{summary}");
    let mut table = Table::new([
        "seconds: median (lowest - highest)",
        "alone",
        "beside the tenant",
        "ratio (target 1.2)",
    ]);
    let [first, second] = [alone, beside].map(|times| {
        format!("{:.3} ({:.3} - {:.3})", median(times), percentile(times, 0.0), percentile(times, 100.0))
    });
    let ratio = format!("{:.2}", median(beside) / median(alone));
    table
        .row(format!("{} new clusters of a neighbour, until Available", alone.len()), [first, second, ratio]);
    println!("\n{table}");
}

//! Compares a K0sControlPlane of three controllers and a worker with the same joins and leaves by shell commands, and
//! measures what such a control plane costs the manager.

mod by_hand;
mod copies;
mod moments;
mod rollout;

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use e2e::bed::{self, Bed};
use e2e::demo::{Demo, condition};
use e2e::pool::{JOIN_PORT, Pool};
use e2e::writer::Writer;
use k8s_openapi::api::core::v1::Secret;
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Api, Client, Config};
use serde_json::Value;

use self::by_hand::ByHand;
use crate::bed_args::BedArgs;
use crate::requests::Requests;
use crate::table::{Table, as_f64};

const CONTROLLERS: usize = 3;
const MEMBERS: &str = "/apis/etcd.k0sproject.io/v1beta1/etcdmembers";

/// Options of `bench machines`.
#[derive(clap::Args)]
pub struct Args {
    /// Number of control planes over which memory is averaged
    #[arg(long, default_value_t = 30)]
    copies: usize,
    /// Measure only the creation, without memory and rollout
    #[arg(long, conflicts_with = "copies")]
    only_creation: bool,
    #[command(flatten)]
    bed: BedArgs,
}

/// Runs the benchmark and prints the table.
pub async fn run(args: Args) -> Result<()> {
    ensure!(args.copies > 0, "--copies must be at least 1");
    let (program, k0s) = args.bed.programs()?;
    let bed = args.bed.with_providers(&program, k0s).await?;
    let table = Box::pin(measure(&bed, program, &args)).await?;
    println!("Three controllers and a worker, with {}\n\n{table}", bed.k0s.describe());
    bed.cluster.down()
}

async fn measure(bed: &Bed, program: PathBuf, args: &Args) -> Result<Table> {
    let demo = Demo { name: "bench".into(), namespace: "default".into() };
    let pool = fresh_hosts(bed).await?;
    let (mut cluster, moments_by_hand) = ByHand::create(&pool, &pool.cluster(bed, &demo)?).await?;
    let by_hand = moments::last(&moments_by_hand);
    eprintln!("machines: {by_hand:.1} s by shell commands");
    let mut rolled_out = None;
    if !args.only_creation {
        rolled_out = Some(while_writing(&cluster.workload.clone(), cluster.roll_out()).await?);
    }
    drop(cluster);
    drop(pool);

    let pool = fresh_hosts(bed).await?;
    let objects = pool.cluster(bed, &demo)?;
    let secrets = Api::<Secret>::namespaced(bed.cluster.client().await?, &demo.namespace);
    let before = bed.cluster.audit()?.len();
    let began = Instant::now();
    demo.apply_objects(bed, &objects)?;
    let applied = began.elapsed().as_secs_f64();
    // Polling with kubectl would take CPU from what is measured.
    let secret = retry(async || Ok(secrets.get(&format!("{}-kubeconfig", demo.name)).await?)).await?;
    let kubeconfig = secret.data.and_then(|mut it| it.remove("value")).context("the kubeconfig is empty")?;
    let workload = client(str::from_utf8(&kubeconfig.0)?).await?;
    let moments = moments::until_complete(&workload, began).await?;
    let ours = moments::last(&moments);
    eprintln!("machines: {ours:.1} s with K0sControlPlane");
    let available = format!("jsonpath={{.status.availableReplicas}}={CONTROLLERS}");
    demo.wait(&bed.cluster, &format!("k0scontrolplane/{}", demo.name), &available).await?;

    let mut table = Table::new(["", "measured", "target"]);
    let mut row = |what: &str, figure: f64, target: &str| table.row(what, [&format!("{figure:.2}"), target]);
    row("shell commands, s", by_hand, "");
    row("K0sControlPlane, s", ours, "");
    row("of that for kubectl apply, s", applied, "");
    row("ratio", ours / by_hand, "1.15");
    for ((what, ours), (_, by_hand)) in moments.iter().zip(&moments_by_hand) {
        row(&format!("{what}: shell commands, s"), *by_hand, "");
        row(&format!("{what}: K0sControlPlane, s"), *ours, "");
    }
    let audit = bed.cluster.audit()?.split_off(before);
    // The two other managers also serve the worker.
    for (mode, machines) in
        [("control-plane", CONTROLLERS), ("bootstrap", CONTROLLERS + 1), ("infrastructure", CONTROLLERS + 1)]
    {
        let user = format!("system:serviceaccount:{}:k0smotron-controller-manager-{mode}", bed::NAMESPACE);
        let requests =
            Requests::of(audit.iter().filter(|entry| entry.user == user && entry.resource != "leases"));
        row(&format!("{mode}: writes per Machine"), as_f64(requests.writes) / as_f64(machines), "");
        row(&format!("{mode}: reads per Machine"), as_f64(requests.reads) / as_f64(machines), "");
    }
    let Some((rollout_by_hand, gap_by_hand)) = rolled_out else { return Ok(table) };
    row("memory per settled control plane, MiB", copies::memory(bed, program, args.copies).await?, "0.5");
    let (rollout, gap) = while_writing(&workload, rollout::run(bed, &demo.name, &workload)).await?;
    row("rollout: shell commands, s", rollout_by_hand, "");
    row("rollout: K0sControlPlane, s", rollout, "");
    row("rollout: ratio", rollout / rollout_by_hand, "1.3");
    row("longest gap: shell commands, s", gap_by_hand, "");
    row("longest gap: K0sControlPlane, s", gap, "10");
    Ok(table)
}

/// The seconds that a change takes, and the longest time meanwhile in which no write of a client was acknowledged.
async fn while_writing(workload: &Client, change: impl Future<Output = Result<()>>) -> Result<(f64, f64)> {
    let (writer, began) = (Writer::start(workload.clone()), Instant::now());
    change.await?;
    let took = began.elapsed().as_secs_f64();
    Ok((took, writer.stop(workload.clone()).await?.1))
}

/// Used hosts would have the images of k0s already. Besides those of the controllers, one is for the worker and one for a
/// rollout.
async fn fresh_hosts(bed: &Bed) -> Result<Pool> {
    let pool = Pool::start(bed, "bench", CONTROLLERS + 2, JOIN_PORT).await?;
    pool.import_images(&bed.k0s).await?;
    Ok(pool)
}

async fn client(kubeconfig: &str) -> Result<Client> {
    let config =
        Config::from_custom_kubeconfig(Kubeconfig::from_yaml(kubeconfig)?, &KubeConfigOptions::default())
            .await?;
    Ok(Client::try_from(config)?)
}

/// Waits until a condition is True for this many objects of a list.
async fn until_true(client: &Client, path: &str, type_: &str, count: usize) -> Result<()> {
    retry(async || {
        let request = client.request::<Value>(http::Request::get(path).body(Vec::new())?);
        let list = tokio::time::timeout(Duration::from_secs(5), request).await??;
        let found =
            list["items"].as_array().context("no list")?.iter().filter(|one| condition(one, type_)).count();
        ensure!(found >= count, "{path}: {type_} is True for {found} of {count}");
        Ok(())
    })
    .await
}

async fn retry<T>(attempt: impl AsyncFn() -> Result<T>) -> Result<T> {
    let began = Instant::now();
    loop {
        match attempt().await {
            Err(_) if began.elapsed() < Duration::from_mins(5) => {
                tokio::time::sleep(Duration::from_millis(250)).await;
            }
            result => return result,
        }
    }
}

//! Measures `preflight` and the take-over with many hosted clusters of Go's shape, on simulated pods.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use api::HostedCluster;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use kube::api::ListParams;
use kube::runtime::{WatchStreamExt as _, watcher};
use kube::{Api, Client, Resource, ResourceExt as _};
use serde_json::{Value, json};
use takeover_fixtures::GoCluster;

use crate::environment::{Environment, NAMESPACE};
use crate::manager::{self, Manager, Start};
use crate::requests::Requests;
use crate::scale::{Storage, is_available};
use crate::simulated::{Place, Simulated};
use crate::table::{Table, as_f64};
use crate::usage::Usage;

/// With this many concurrent requests the API server is the limit.
const CONCURRENT: usize = 20;
/// A run has failed when no object has changed for so long.
const STALLED: Duration = Duration::from_mins(3);

/// Options of `bench takeover`.
#[derive(clap::Args)]
pub struct Args {
    /// Number of clusters
    #[arg(long, default_value_t = 1000, value_parser = clap::value_parser!(u16).range(1..))]
    clusters: u16,
    /// Their storage
    #[arg(long, value_enum, default_value = "etcd")]
    storage: Storage,
    /// Path of the manager, with the plugin beside it [default: it is built with the profile $K0SMOTRON_PROFILE, or release]
    #[arg(long)]
    manager: Option<PathBuf>,
    /// The program already runs in its own network namespace
    #[arg(long, hide = true)]
    isolated: bool,
}

/// Runs the benchmark and prints the tables.
pub async fn run(args: Args) -> Result<()> {
    if !args.isolated {
        return crate::isolate::run_isolated(args.manager.as_deref());
    }
    let (program, count) = (manager::program(args.manager.as_deref())?, usize::from(args.clusters));
    let plugin = program.with_file_name("kubectl-k0smotron");
    ensure!(plugin.is_file(), "{} is missing; build the package cli", plugin.display());
    let environment = Environment::start(count * args.storage.pods(), count * args.storage.pvcs()).await?;
    let (admin, places) = (&environment.admin, (0..args.clusters).map(place).collect::<Vec<_>>());
    create(admin, &places, args.storage).await?;
    let _simulated = Simulated::serve(admin, places).await?;
    let before = pods(admin).await?;
    let (report_seconds, report) = preflight(&environment, &plugin, count).await?;
    eprintln!("takeover: preflight took {report_seconds:.1} s and {:.0} MiB", report.peak);

    let (kubeconfig, dir) = (environment.manager_kubeconfig()?, environment.dir().to_owned());
    let start = Start { program, kubeconfig, dir, controllers: "standalone" };
    let manager = Manager::start(&start)?;
    until(Api::namespaced(admin.clone(), NAMESPACE), count, is_taken_over).await?;
    let seconds = manager.age();
    manager.settled().await?;
    let (usage, requests) = (manager.usage()?, Requests::of(&environment.requests()?));
    manager.stop();
    let manager = Manager::start(&start)?;
    manager.synced().await?;
    manager.settled().await?;
    let again = Requests::of(&environment.requests()?).writes - requests.writes;
    ensure!(pods(admin).await? == before, "the take-over has replaced pods");

    let each = |number| format!("{:.1}", as_f64(number) / as_f64(count));
    let title = format!("{count} clusters with {}", args.storage.name());
    let mut table = Table::new([&*title, "Measured", "Target for 1,000"]);
    for (what, figure, target) in [
        ("Preflight, s", format!("{report_seconds:.1}"), "10"),
        ("Preflight, peak memory, MiB", format!("{:.0}", report.peak), "64"),
        ("Take-over, s", format!("{seconds:.1}"), "180"),
        ("Writes per cluster", each(requests.writes), "15"),
        ("Writes after a restart", again.to_string(), "0"),
        ("Manager CPU, s", format!("{:.1}", usage.cpu), ""),
        ("Manager peak memory, MiB", format!("{:.0}", usage.peak), ""),
    ] {
        table.row(what, [&*figure, target]);
    }
    let mut by_kind = Table::new(["Request", "Per cluster"]);
    for (kind, number) in requests.by_kind.iter().filter(|it| it.1 * 5 >= count) {
        by_kind.row(kind, [each(*number)]);
    }
    println!("{table}\n{by_kind}");
    Ok(())
}

fn place(number: u16) -> Place {
    let ([high, low], name) = (number.to_be_bytes(), format!("c{number:04}"));
    Place { namespace: NAMESPACE, cas_of: name.clone(), name, address: Ipv4Addr::new(127, 1, high, low) }
}

async fn create(client: &Client, places: &[Place], storage: Storage) -> Result<()> {
    eprintln!("takeover: creating {} clusters", places.len());
    let sent = stream::iter(places).map(|place| async move {
        let spec = json!({"externalAddress": place.address, "storage": {"type": storage.name()}});
        GoCluster::new(NAMESPACE, &place.name, spec).send(client).await.map(drop)
    });
    sent.buffer_unordered(CONCURRENT).try_collect::<()>().await?;
    let is_ready = |set: &StatefulSet| set.status.as_ref().is_some_and(|it| it.ready_replicas == Some(1));
    until(Api::namespaced(client.clone(), NAMESPACE), places.len() * storage.pods(), is_ready).await
}

fn is_taken_over(cluster: &HostedCluster) -> bool {
    let is_done = |status: &api::HostedClusterStatus| {
        status.template.as_ref().is_some_and(|it| it.layout == "go")
            && cluster_api::conditions::is_true(&status.conditions, "Reconciled")
    };
    is_available(cluster) && cluster.status.as_ref().is_some_and(is_done)
}

/// Waits until so many objects have been seen in this state.
async fn until<K>(api: Api<K>, count: usize, is_done: fn(&K) -> bool) -> Result<()>
where
    K: Resource + Clone + std::fmt::Debug + serde::de::DeserializeOwned + Send + 'static,
{
    let mut changes = watcher(api, watcher::Config::default()).default_backoff().applied_objects().boxed();
    let (mut done, mut waiting) = (BTreeSet::new(), BTreeMap::new());
    while done.len() < count {
        let next = tokio::time::timeout(STALLED, changes.next()).await;
        let next =
            next.with_context(|| format!("only {} are done; not {:?}", done.len(), waiting.values().next()))?;
        // A watch that has fallen behind starts again by itself.
        let Ok(mut object) = next.context("the watch ended")? else { continue };
        if is_done(&object) {
            waiting.remove(&object.name_any());
            done.insert(object.name_any());
        } else {
            object.managed_fields_mut().clear();
            waiting.insert(object.name_any(), object);
        }
    }
    Ok(())
}

async fn pods(client: &Client) -> Result<BTreeSet<String>> {
    let all = Api::<Pod>::namespaced(client.clone(), NAMESPACE).list_metadata(&ListParams::default()).await?;
    Ok(all.into_iter().filter_map(|it| it.metadata.uid).collect())
}

/// Its seconds, and the last sample of its resources.
async fn preflight(environment: &Environment, plugin: &Path, count: usize) -> Result<(f64, Usage)> {
    let (file, mut command) = (environment.dir().join("report.json"), std::process::Command::new(plugin));
    command.args(["preflight", "-o", "json", "--kubeconfig"]).arg(environment.kubeconfig_of("preflight")?);
    let (start, mut usage) = (Instant::now(), Usage::default());
    let mut child = command.stdout(std::fs::File::create(&file)?).spawn()?;
    while child.try_wait()?.is_none() {
        usage = Usage::of(child.id().try_into()?).unwrap_or(usage);
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
    let (seconds, text) = (start.elapsed().as_secs_f64(), std::fs::read_to_string(file)?);
    ensure!(child.wait()?.success(), "preflight has failed: {text:.2000}");
    let report: Value = serde_json::from_str(&text)?;
    let named =
        report["entries"].as_array().into_iter().flatten().filter(|it| it["kind"] == "Cluster").count();
    ensure!(named == count, "the report has {named} of {count} clusters");
    Ok((seconds, usage))
}

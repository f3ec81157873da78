//! What v1beta1 costs: the webhook alone, and requests to an API server that calls it.

use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use kube::api::{Api, ApiResource, DynamicObject, ListParams, Patch, PatchParams};
use kube::core::GroupVersionKind;
use kube::{Client, Config};
use serde_json::{Value, json};
use testbed::control_plane::{ControlPlaneOptions, install_with_local_webhooks};
use testbed::{ControlPlaneOnly, Port};

use crate::manager::{self, Manager, Start};
use crate::table::{Table, as_f64, median, percentile};

const CONVERSIONS: usize = 10_000;
const LISTED: usize = 1000;
const APPLIES: usize = 100;

/// Options of `bench convert`.
#[derive(clap::Args)]
pub struct Args {
    /// The manager program [default: a release build]
    #[arg(long)]
    manager: Option<PathBuf>,
}

/// Runs the benchmark and prints its table.
pub async fn run(args: Args) -> Result<()> {
    let program = manager::program(args.manager.as_deref())?;
    // Otherwise a list would come from objects that were converted before.
    let apiserver_args = vec!["--watch-cache-sizes=jointokenrequests.k0smotron.io#0".to_owned()];
    let server =
        ControlPlaneOnly::start_with(ControlPlaneOptions { apiserver_args, ..Default::default() }).await?;
    let reserved = Port::reserve()?;
    let (client, port) = (server.client().await?, reserved.number());
    let bundle = Command::new(&program).args(["bundle", "standalone"]).output()?.stdout;
    install_with_local_webhooks(&client, &testbed::yaml::objects(&String::from_utf8(bundle)?)?, port).await?;
    let kubeconfig = server.kubeconfig_file("testbed-admin")?;
    let start = Start { program, kubeconfig, dir: server.dir().to_owned(), controllers: "standalone" };
    let settled = async |port| {
        let flags = ["--watch-filter=nothing", "--webhook-host=127.0.0.1", &format!("--webhook-port={port}")];
        let manager = Manager::start_with(&start, &flags)?;
        manager.synced().await?;
        manager.quiet(Duration::from_secs(3)).await.map(|()| manager)
    };
    let without = settled(0).await?;
    let memory_without = without.usage()?.rss;
    without.stop();
    let manager = settled(port).await?;

    let mut table = Table::new(["", "measured", "goal"]);
    let cpu = manager.usage()?.cpu;
    let times = conversions(port).await?;
    let rate = as_f64(CONVERSIONS) / (manager.usage()?.cpu - cpu);
    table.row("conversions of 10 KB per second of CPU", [&format!("{rate:.0}"), "5000"]);
    table.row("their 99th percentile, ms", [&format!("{:.2}", 1000.0 * percentile(&times, 99.0)), "2"]);
    let more = manager.usage()?.rss - memory_without;
    table.row("memory for the webhooks, MiB", [&format!("{more:.1}"), "5"]);

    let [stored, converted] = lists(&client).await?;
    table.row("1,000 objects listed in v1beta1, s", [&format!("{converted:.2}"), "2"]);
    table.row("... in v1beta2, s", [format!("{stored:.2}")]);
    let mut seconds = Vec::new();
    for version in ["v1beta2", "v1beta1"] {
        let before = manager.counters().await?.conversions;
        seconds.push(applies(&client, version).await?);
        let count = (manager.counters().await?.conversions - before) / as_f64(APPLIES);
        table.row(format!("conversions for an apply in {version}"), [format!("{count:.1}")]);
    }
    table.row("time of an apply, v1beta1 to v1beta2", [&format!("{:.2}", seconds[1] / seconds[0]), "2"]);
    println!("{table}");
    manager.stop();
    Ok(())
}

fn api(client: &Client, version: &str, kind: &str) -> Api<DynamicObject> {
    let resource = ApiResource::from_gvk(&GroupVersionKind::gvk("k0smotron.io", version, kind));
    Api::default_namespaced_with(client.clone(), &resource)
}

fn cluster(version: &str, profiles: usize) -> Value {
    let profile = |number| json!({"name": format!("profile-{number}"), "values": {"maxPods": 250, "cpuManagerPolicy": "static"}});
    let flags = if version == "v1beta1" { "controllerPlaneFlags" } else { "controlPlaneFlags" };
    let config = json!({"spec": {"workerProfiles": (0..profiles).map(profile).collect::<Vec<_>>()}});
    json!({
        "apiVersion": format!("k0smotron.io/{version}"), "kind": "Cluster", "metadata": {"name": version},
        "spec": {"version": "v1.36.3+k0s.0", flags: ["--debug"], "k0sConfig": config},
    })
}

/// The seconds of each request, which are sent one after the other.
async fn conversions(port: u16) -> Result<Vec<f64>> {
    let mut config = Config::new(format!("https://127.0.0.1:{port}").parse()?);
    config.accept_invalid_certs = true;
    let client = Client::try_from(config)?;
    let request = json!({"uid": "u", "desiredAPIVersion": "k0smotron.io/v1beta2", "objects": [cluster("v1beta1", 130)]});
    let review = json!({"apiVersion": "apiextensions.k8s.io/v1", "request": request}).to_string();
    let mut times = Vec::new();
    for _ in 0..CONVERSIONS {
        let began = Instant::now();
        let answer =
            client.request_text(http::Request::post("/convert").body(review.clone().into_bytes())?).await?;
        times.push(began.elapsed().as_secs_f64());
        ensure!(answer.ends_with(r#"{"status":"Success"}}}"#), "{answer}");
    }
    Ok(times)
}

/// The seconds of a list in v1beta2 and in v1beta1.
async fn lists(client: &Client) -> Result<[f64; 2]> {
    for number in 0..LISTED {
        let name = format!("request-{number}");
        let request = json!({
            "apiVersion": "k0smotron.io/v1beta2", "kind": "JoinTokenRequest", "metadata": {"name": name},
            "spec": {"clusterName": "c"},
        });
        api(client, "v1beta2", "JoinTokenRequest")
            .patch(&name, &PatchParams::apply("bench"), &Patch::Apply(request))
            .await?;
    }
    let list = async |version| {
        let began = Instant::now();
        api(client, version, "JoinTokenRequest")
            .list(&ListParams::default())
            .await
            .map(|_| began.elapsed().as_secs_f64())
    };
    Ok([list("v1beta2").await?, list("v1beta1").await?])
}

/// The median of the seconds of an apply that changes the spec.
async fn applies(client: &Client, version: &str) -> Result<f64> {
    let mut times = Vec::new();
    for number in 0..APPLIES {
        let (patch, began) = (Patch::Apply(cluster(version, 1 + number % 2)), Instant::now());
        api(client, version, "Cluster").patch(version, &PatchParams::apply("bench"), &patch).await?;
        times.push(began.elapsed().as_secs_f64());
    }
    Ok(median(&times))
}

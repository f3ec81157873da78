//! Compares the bootstrap of many hosts through one jump host with direct connections. Every sshd is real and has its
//! default limits. The bootstrap data does almost nothing, so no download or start of k0s hides the cost of SSH.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use api::RemoteMachine;
use futures::future::try_join_all;
use kube::runtime::wait::await_condition;
use kube::{Api, Client};
use serde_json::json;
use testbed::ControlPlaneOnly;
use testbed::control_plane::apply;
use testbed::machine::keys::ensure_pair;
use testbed::sshd::{Place, Sshd};

use crate::manager::{self, Manager, Start};
use crate::table::{Table, median, percentile};
use crate::unresponsive::objects::{create_machine_with, prepare_machines};

/// Many times as long as a run usually takes.
const TIMEOUT: Duration = Duration::from_mins(5);
const DATA: &str = "#cloud-config
write_files: [{path: /etc/k0s.token, content: token}]
runcmd: [mkdir -p /run/cluster-api, touch /run/cluster-api/bootstrap-success.complete]
";

/// Options of `bench jump-host`.
#[derive(clap::Args)]
pub struct Args {
    /// How many hosts are bootstrapped at once
    #[arg(long, default_value_t = 20)]
    hosts: u8,
    /// How often each way is measured, in turns and with new hosts
    #[arg(long, default_value_t = 5)]
    runs: usize,
    /// Path of the manager [default: it is built with the profile $K0SMOTRON_PROFILE, or release]
    #[arg(long)]
    manager: Option<PathBuf>,
}

/// Runs the benchmark and prints the table.
#[allow(clippy::print_stdout)] // the result of the program
pub async fn run(args: Args) -> Result<()> {
    ensure!(args.hosts > 0 && args.runs > 0, "--hosts and --runs must be at least 1");
    testbed::sshd::install()?;
    let program = manager::program(args.manager.as_deref())?;
    let server = ControlPlaneOnly::start().await?;
    server.apply_crds_dir(&e2e::repo::root().join("crds")).await?;
    server.apply_cluster_api_crds().await?;
    let (client, dir) = (server.client().await?, server.dir().to_owned());
    let kubeconfig = dir.join("manager.kubeconfig");
    server.access("bench-manager", &["system:masters"])?.write(&kubeconfig)?;
    let manager = Manager::start(&Start { program, kubeconfig, dir, controllers: "infrastructure" })?;
    manager.synced().await?;

    // The first objects of each kind are slow in the API server.
    Box::pin(measure(&client, "warm-up", 1, false)).await?;
    let (mut direct, mut jumped) = (Vec::new(), Vec::new());
    for run in 0..args.runs {
        direct.push(Box::pin(measure(&client, &format!("direct-{run}"), args.hosts, false)).await?);
        jumped.push(Box::pin(measure(&client, &format!("jump-{run}"), args.hosts, true)).await?);
    }
    manager.stop();
    let times = |all: &[f64]| {
        format!("{:.2} ({:.2} - {:.2})", median(all), percentile(all, 0.0), percentile(all, 100.0))
    };
    let ratio = format!("{:.2}", median(&jumped) / median(&direct));
    let mut table =
        Table::new(["seconds: median (lowest - highest)", "direct", "jump host", "ratio (target 1.3)"]);
    table.row(
        format!("until {} RemoteMachines are Ready", args.hosts),
        [times(&direct), times(&jumped), ratio],
    );
    println!("\n{table}");
    Ok(())
}

/// The seconds from the creation of the RemoteMachines until the last is Ready.
async fn measure(client: &Client, namespace: &str, count: u8, jumps: bool) -> Result<f64> {
    let folder = tempfile::tempdir()?;
    let key = folder.path().join("key");
    let public = ensure_pair(&key)?;
    let start = |number: u8, place: Place<'_>| {
        let dir = folder.path().join(number.to_string());
        std::fs::create_dir(&dir)?;
        std::fs::write(dir.join("authorized_keys"), &public)?;
        ensure_pair(&dir.join("host"))?;
        Sshd::start(&dir, place, "")
    };
    let jump = jumps.then(|| start(0, Place::JumpHost)).transpose()?;
    let place = |number| jump.as_ref().map_or(Place::Loopback, |jump| Place::Behind(jump, number));
    let hosts: Vec<_> = (1..=count).map(|number| start(number, place(number))).collect::<Result<_>>()?;

    apply(client, &[json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}})])
        .await?;
    prepare_machines(client, namespace).await?;
    let secrets = [("data", DATA.to_owned()), ("key", std::fs::read_to_string(&key)?)].map(|(name, text)| {
        let metadata = json!({"name": name, "namespace": namespace});
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": {"value": text}})
    });
    apply(client, &secrets).await?;

    let began = Instant::now();
    let all = hosts.iter().enumerate().map(|(number, host)| {
        let fields = |it: &Sshd| json!({"address": it.address.ip(), "port": it.address.port()});
        let (name, mut spec) = (format!("host-{number}"), fields(host));
        spec["sshKeyRef"] = json!({"name": "key"});
        if let Some(jump) = &jump {
            spec["jumpHost"] = fields(jump);
        }
        async move {
            create_machine_with(client, namespace, &name, &spec).await?;
            await_condition(Api::namespaced(client.clone(), namespace), &name, is_ready).await?;
            anyhow::Ok(())
        }
    });
    tokio::time::timeout(TIMEOUT, try_join_all(all)).await.context("not all hosts were bootstrapped")??;
    Ok(began.elapsed().as_secs_f64())
}

fn is_ready(remote: Option<&RemoteMachine>) -> bool {
    let status = remote.and_then(|remote| remote.status.as_ref());
    status.is_some_and(|status| cluster_api::conditions::is_true(&status.conditions, "Ready"))
}

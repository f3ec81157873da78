//! `kubectl k0smotron list -A` against `kubectl get` of the same kinds, on an API server without controllers.

use std::path::PathBuf;
use std::process::Command;
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use api::kinds::Kind;
use futures::{StreamExt as _, TryStreamExt as _};
use kube::api::{Api, ApiResource, DynamicObject, GroupVersionKind, Patch, PatchParams};
use kube::{Client, ResourceExt as _};
use serde_json::{Value, from_value, json};
use testbed::ControlPlaneOnly;
use testbed::tools::{self, Tool};

use crate::manager;
use crate::table::{Table, median};

const RUNS: usize = 7;
const NAMESPACES: usize = 10;
const OURS: [&str; 8] = [
    "Cluster",
    "Snapshot",
    "K0smotronControlPlane",
    "K0sControlPlane",
    "RemoteCluster",
    "RemoteMachine",
    "K0sWorkerConfig",
    "K0sControllerConfig",
];
const OF_CLUSTER_API: [&str; 4] = ["clusters", "machinedeployments", "machinepools", "machines"];
const CORE: &str = "cluster.x-k8s.io";
const CONTROL_PLANES: &str = "controlplane.cluster.x-k8s.io";
const INFRASTRUCTURE: &str = "infrastructure.cluster.x-k8s.io";
const BOOTSTRAP: &str = "bootstrap.cluster.x-k8s.io";

/// Options of `bench list`.
#[derive(clap::Args)]
pub struct Args {
    /// The number of clusters. Each has a Snapshot, and every second one is of Cluster API, with a worker
    #[arg(long, default_value = "1000")]
    clusters: usize,
    /// The plugin [default: a release build]
    #[arg(long)]
    plugin: Option<PathBuf>,
}

/// Runs the benchmark and prints its table.
pub async fn run(args: Args) -> Result<()> {
    let plugin = match args.plugin {
        Some(path) => path,
        None => manager::program(None)?.with_file_name("kubectl-k0smotron"),
    };
    ensure!(plugin.is_file(), "{} is missing; build the package cli", plugin.display());
    let server = ControlPlaneOnly::start().await?;
    let mut crds = testbed::cluster_api::crds_of(&OF_CLUSTER_API)?;
    for kind in OURS {
        crds.push(json!(api::crd::crd(Kind::named(kind).context(kind)?)?));
    }
    server.apply_crds(&crds).await?;
    for number in 0..NAMESPACES {
        server.kubectl(&["create", "namespace", &format!("team-{number}")])?;
    }
    let client = &server.client().await?;
    let objects = futures::stream::iter((0..args.clusters).flat_map(cluster));
    objects.map(|it| create(client, it)).buffer_unordered(8).try_collect::<()>().await?;

    let (kubeconfig, kubectl) = (server.kubeconfig_file("testbed-admin")?, tools::path(Tool::Kubectl)?);
    let timed = |program: &PathBuf, arguments: &[&str]| {
        let began = Instant::now();
        let output = Command::new(program)
            .args(arguments)
            .env("KUBECONFIG", &kubeconfig)
            .env("HOME", server.dir())
            .output()?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        Ok((began.elapsed().as_secs_f64(), String::from_utf8(output.stdout)?))
    };
    let kinds = crds.iter().filter_map(|it| it["metadata"]["name"].as_str()).collect::<Vec<_>>().join(",");
    let (mut ours, mut theirs) = (Vec::new(), Vec::new());
    for _ in 0..=RUNS {
        let (seconds, rows) = timed(&plugin, &["list", "-A"])?;
        ensure!(
            rows.matches(" Healthy ").count() == args.clusters,
            "not every cluster is listed as healthy:\n{rows:.1000}"
        );
        ours.push(seconds);
        theirs.push(timed(&kubectl, &["get", "-A", &kinds])?.0);
    }
    // The first run fills the discovery cache of kubectl.
    let [ours, theirs] = [ours, theirs].map(|all| median(&all[1..]));
    let mut table =
        Table::new([&*format!("{} clusters, median of {RUNS} runs", args.clusters), "measured", "goal"]);
    table.row("kubectl k0smotron list -A, s", [format!("{ours:.2}")]);
    table.row("kubectl get -A of the same kinds, s", [format!("{theirs:.2}")]);
    table.row("ratio", [&format!("{:.2}", ours / theirs), "2"]);
    println!("{table}");
    Ok(())
}

/// The objects of a healthy cluster, with about as many conditions as the controllers write.
fn cluster(number: usize) -> Vec<Value> {
    let (name, namespace) = (&format!("cluster-{number}"), &format!("team-{}", number / 2 % NAMESPACES));
    let object = |group: &str, kind: &str, conditions: usize, spec: Value| {
        let types =
            std::iter::once("Available".to_owned()).chain((1..conditions).map(|it| format!("Condition{it}")));
        let conditions = types.map(|it| {
            json!({"type": it, "status": "True", "reason": it, "message": "", "observedGeneration": 1, "lastTransitionTime": "2026-01-01T00:00:00Z"})
        });
        json!({
            "apiVersion": format!("{group}/v1beta2"), "kind": kind, "spec": spec, "status": {"conditions": conditions.collect::<Value>()},
            "metadata": {"name": name, "namespace": namespace, "labels": {"cluster.x-k8s.io/cluster-name": name}},
        })
    };
    let (version, digest) = ("v1.36.3+k0s.0", format!("{number:064x}"));
    let stored = json!({
        "format": 1, "s3": {"bucket": "backups", "secretName": "s3"}, "encryptionSecretName": "key", "path": name, "sha256": digest,
        "size": 1 << 20, "takenAt": "2026-01-01T00:00:00Z", "storage": "etcd", "version": version, "dataID": name,
        "sealedKeys": digest.repeat(200),
    });
    let mut all = vec![
        object("k0smotron.io", "Cluster", 16, json!({"version": version})),
        object("k0smotron.io", "Snapshot", 2, json!({"clusterName": name, "stored": stored})),
    ];
    if number % 2 == 1 {
        let reference = |group: &str, kind: &str| json!({"apiGroup": group, "kind": kind, "name": name});
        let (control_plane, api_version) = ("K0smotronControlPlane", format!("{CONTROL_PLANES}/v1beta2"));
        all[0]["metadata"]["ownerReferences"] =
            json!([{"apiVersion": api_version, "kind": control_plane, "name": name, "uid": name}]);
        let machine = json!({
            "clusterName": name, "bootstrap": {"configRef": reference(BOOTSTRAP, "K0sWorkerConfig")},
            "infrastructureRef": reference(INFRASTRUCTURE, "RemoteMachine"),
        });
        let selector = json!({"matchLabels": {"cluster": name}});
        all.extend([
            object(CORE, "Cluster", 16, json!({"controlPlaneRef": reference(CONTROL_PLANES, control_plane)})),
            object(CONTROL_PLANES, control_plane, 14, json!({"version": version})),
            object(
                CORE,
                "MachineDeployment",
                9,
                json!({"clusterName": name, "selector": selector, "template": {"spec": machine}}),
            ),
            object(CORE, "Machine", 10, machine),
            object(INFRASTRUCTURE, "RemoteMachine", 5, json!({"pool": "default"})),
            object(BOOTSTRAP, "K0sWorkerConfig", 4, json!({"version": version})),
        ]);
    }
    all
}

/// By server-side apply, because managed fields are a large part of a real answer.
async fn create(client: &Client, value: Value) -> Result<()> {
    let object: DynamicObject = from_value(value.clone())?;
    let kind = ApiResource::from_gvk(&GroupVersionKind::try_from(object.types.as_ref().context("no kind")?)?);
    let api =
        Api::<DynamicObject>::namespaced_with(client.clone(), &object.namespace().unwrap_or_default(), &kind);
    let (name, how) = (object.name_any(), PatchParams::apply("bench").force());
    api.patch(&name, &how, &Patch::Apply(&value)).await.context(kind.kind.clone())?;
    api.patch_status(&name, &how, &Patch::Apply(&value)).await.context(kind.kind)?;
    Ok(())
}

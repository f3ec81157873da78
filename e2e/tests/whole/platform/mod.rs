//! k0smotron with the tools of a platform team. These scenarios belong to the long run; each has a namespace of its name.

mod flux;
mod foreground;
mod git;
mod k0rdent;
mod kept_data;
mod operator;
pub mod tenant;

use anyhow::{Result, ensure};
use e2e::bed::{Bed, BedOptions};
use e2e::demo::Demo;
use e2e::k0s::K0s;
use e2e::pool::Pool;
use e2e::{images, repo};
use futures::future::try_join_all;
use serde_json::{Value, json};
use testbed::control_plane::apply_crds;
use testbed::machine::Machine;
use testbed::process::{Lifetime, Program};
use testbed::{Cluster, ClusterOptions};
use tools::{Files, Tool};

use crate::machines::ensure_clean;
use crate::support::{HOSTED_CONTROL_PLANE, TestRun, answer, kubectl, name};

/// They need a management cluster without providers.
pub const INSTALLERS: [&str; 2] = ["flux", "operator"];
pub const LONG: [&str; 4] = ["foreground-hosted", "foreground-machines", "kept-data", "protected"];

/// A hosted cluster, its worker, and a cluster on machines.
const SHOP: &str = "shop";
const WORKER: &str = "shop-worker-0";
const METAL: &str = "metal";

pub async fn bed_without_providers(BedOptions { state, keep, version }: BedOptions) -> Result<Bed> {
    let (manager, k0s) = (repo::manager()?, K0s::find(&version)?);
    let cluster = Cluster::attach_or_start(ClusterOptions { state, keep }).await?;
    for image in [images::manager(&manager)?, images::etcd()?, testbed::cluster_api::core_image()?] {
        cluster.import(&image)?;
    }
    images::import_k0s(&cluster, &k0s)?;
    Ok(Bed { cluster, k0s })
}

pub async fn scenario(shared: &TestRun, name: &str) -> Result<()> {
    let run = &shared.within(name, shared.bed.k0s.clone())?;
    run.apply(&[namespace(name)]).await?;
    match name {
        "flux" => Box::pin(flux::clusters_follow_their_files(run)).await,
        "operator" => Box::pin(operator::installs_and_upgrades_the_providers(run)).await,
        "kept-data" => Box::pin(kept_data::serves_its_worker_again(run)).await,
        "protected" => Box::pin(flux::protected::outlives_its_files(run)).await,
        "foreground-hosted" => Box::pin(foreground::of_hosted_clusters(run)).await,
        _ => Box::pin(foreground::of_clusters_on_machines(run)).await,
    }
}

pub fn namespace(name: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
}

/// A tool that runs on this computer as the administrator of the management cluster.
pub fn program(run: &TestRun, tool: Tool) -> Result<Program> {
    let program = Program::new(tool.name(), &tools::path(tool)?, Lifetime::ThisProcess);
    let program = program.env("KUBECONFIG", run.bed.cluster.kubeconfig()).env("HOME", run.folder("home")?);
    Ok(program
        .env("TMPDIR", run.folder("tmp")?)
        .env("NO_PROXY", "*")
        .env("AWS_EC2_METADATA_DISABLED", "true"))
}

/// Installs those in a folder below `config/crd` of the tool's module.
pub async fn install_crds(run: &TestRun, tool: Tool, folder: &str) -> Result<()> {
    let folder = tools::files(Files::ConfigOf(tool))?.join("config/crd").join(folder);
    apply_crds(&run.client, &testbed::yaml::read_dir(&folder)?).await
}

async fn ask(run: &TestRun, args: &[&str]) -> Result<String> {
    kubectl(&run.kubeconfig(), args).await
}

fn demo(run: &TestRun, name: &str) -> Demo {
    Demo { name: name.into(), namespace: run.namespace.clone() }
}

/// The shipped template, with the pool's first host as its worker.
fn shop(run: &TestRun, pool: &Pool) -> Result<Vec<Value>> {
    let variables = [("REMOTE_MACHINE_ADDRESS", pool.hosts[0].address().to_string())];
    let mut objects =
        demo(run, SHOP).generate(&run.bed, "cluster-template-hcp.yaml", &pool.key, &variables)?;
    for control_plane in objects.iter_mut().filter(|it| it["kind"] == HOSTED_CONTROL_PLANE.2) {
        control_plane["spec"]["service"]["portAllocation"] = json!("Auto");
    }
    Ok(objects)
}

fn metal(run: &TestRun, pool: &Pool, controllers: usize, workers: usize) -> Result<Vec<Value>> {
    let counts = [("CONTROL_PLANE_MACHINE_COUNT", controllers), ("WORKER_MACHINE_COUNT", workers)];
    pool.cluster_from(
        &run.bed,
        &demo(run, METAL),
        "cluster-template.yaml",
        &counts.map(|(key, it)| (key, it.to_string())),
    )
}

/// Only the PVCs stay, with their CAs (H-56). They are deleted here, so that the next cluster can have the same name.
async fn nothing_is_left(run: &TestRun, hosts: &[Machine], volumes: usize) -> Result<()> {
    const KINDS: &str = "cluster-api,kmc,jointokenrequests,pooledremotemachines,secrets,configmaps,services,statefulsets,pods,pdb";
    let only_cas_are_left = async |copies: usize| {
        answer("all objects are gone", || async {
            let left = ask(run, &["get", KINDS, "-o", "name"]).await?;
            let (cas, others): (Vec<_>, Vec<_>) = left.lines().partition(|it| it.ends_with("-cas"));
            ensure!(others == ["configmap/kube-root-ca.crt"] && cas.len() == copies, "there are {left}");
            Ok(())
        })
        .await
    };
    only_cas_are_left(volumes).await?;
    try_join_all(hosts.iter().map(ensure_clean)).await?;
    let mut kept = run.list(("", "v1", "PersistentVolumeClaim", "persistentvolumeclaims"), "").await?;
    kept.retain(|it| it["metadata"]["deletionTimestamp"].is_null());
    ensure!(kept.len() == volumes, "the PVCs are {:?}", kept.iter().map(name).collect::<Vec<_>>());
    ask(run, &["delete", "pvc", "--all"]).await?;
    only_cas_are_left(0).await
}

//! No accident and no restore loses a cluster. These scenarios belong to the long run; each has a namespace of its name.

mod accidents;
mod backup;
mod backups;
mod by_hand;
pub mod snapshots;
pub mod store;
pub mod velero;
pub mod way_station;
pub mod witness;

use anyhow::{Context, Result, ensure};
use e2e::demo::Demo;
use e2e::pool::Pool;
use serde_json::{Value, json};

use crate::support::{CLUSTER, Kind, POD, TestRun, WITHOUT_NODES, answer, hosted, hosted_ready, kubectl};

pub const LONG: [&str; 13] = [
    "recover",
    "empty-restart",
    "namespace-deletion",
    "restore-by-hand",
    "backups",
    "snapshots",
    "restores",
    "census-sqlite",
    "before-hosted",
    "census-etcd",
    "census-sql",
    "hosting-backups",
    "web-identity",
];

pub const PVC: Kind = ("", "v1", "PersistentVolumeClaim", "persistentvolumeclaims");
pub const STATEFUL_SET: Kind = ("apps", "v1", "StatefulSet", "statefulsets");
/// The hosted cluster that has a worker, and that worker.
pub const SHOP: &str = "shop";
const WORKER: &str = "shop-worker-0";

pub async fn long_scenario(shared: &TestRun, name: &str) -> Result<()> {
    let mut k0s = shared.bed.k0s.clone();
    if name == "before-hosted" {
        k0s = e2e::machines::previous_minor_version()?;
        e2e::images::import_k0s(&shared.bed.cluster, &k0s)?;
    }
    let run = &shared.within(name, k0s)?;
    create_namespace(run).await?;
    let result = match name {
        "empty-restart" => Box::pin(accidents::a_cluster_starts_empty_only_on_request(run)).await,
        "namespace-deletion" => Box::pin(accidents::a_deleted_namespace_cleans_its_host(run)).await,
        "backups" => Box::pin(backups::snapshots_are_taken_and_expire(run)).await,
        "snapshots" => Box::pin(snapshots::a_worker_outlives_restores_and_moves(run)).await,
        "restores" => Box::pin(snapshots::clusters_without_workers_are_restored(run)).await,
        "census-sqlite" => Box::pin(snapshots::census::with_sqlite(run)).await,
        "recover" => Box::pin(snapshots::survivor::one_command_brings_back_the_cluster(run)).await,
        "before-hosted" => {
            Box::pin(snapshots::before::an_upgrade_and_a_deletion_are_undone(run, &shared.bed.k0s)).await
        }
        "census-etcd" => Box::pin(snapshots::census::with_etcd(run)).await,
        "hosting-backups" => Box::pin(snapshots::hosting::a_restore_there_loses_nothing(run)).await,
        "web-identity" => Box::pin(snapshots::web_identity::backups_need_no_stored_key(run)).await,
        "census-sql" => Box::pin(snapshots::census::with_a_kept_database(run)).await,
        _ => Box::pin(by_hand::clusters_take_back_their_objects_and_fields(run)).await,
    };
    explained(run, result).await
}

pub async fn explained<T>(run: &TestRun, result: Result<T>) -> Result<T> {
    if result.is_err() {
        let shown = ask(run, &["get", "cluster-api,kmc,statefulsets,pods,pvc,events"]).await;
        run.log(&shown.unwrap_or_else(|error| error.to_string()));
    }
    result
}

pub async fn ask(run: &TestRun, args: &[&str]) -> Result<String> {
    kubectl(&run.kubeconfig(), args).await
}

pub async fn create_namespace(run: &TestRun) -> Result<()> {
    ask(run, &["create", "namespace", &run.namespace]).await.map(drop)
}

pub async fn delete_namespace(run: &TestRun) -> Result<()> {
    ask(run, &["delete", "namespace", &run.namespace, "--timeout=5m"]).await.map(drop)
}

pub fn demo(run: &TestRun, name: &str) -> Demo {
    Demo { name: name.into(), namespace: run.namespace.clone() }
}

/// Applies the shipped template, for the first host of the pool. `edit` can change each object.
fn apply_shop(run: &TestRun, pool: &Pool, edit: impl Fn(&mut Value)) -> Result<()> {
    let (demo, variables) =
        (demo(run, SHOP), [("REMOTE_MACHINE_ADDRESS", pool.hosts[0].address().to_string())]);
    let mut objects = demo.generate(&run.bed, "cluster-template-hcp.yaml", &pool.key, &variables)?;
    objects.iter_mut().for_each(edit);
    demo.apply_objects(&run.bed, &objects)
}

/// Applies a `k0smotron.io` Cluster without workers, whose pods have the variable `OLD`.
pub async fn apply_standalone(run: &TestRun, name: &str, mut spec: Value) -> Result<()> {
    spec["version"] = json!(run.version());
    spec["controlPlaneFlags"] = json!([WITHOUT_NODES]);
    spec["podTemplate"] = with_old_variable();
    if let Some(snapshot) = spec["restore"]["snapshot"].as_str() {
        let network = run.get(store::SNAPSHOT, snapshot).await?["spec"]["stored"]["network"].take();
        k0s::merge(&mut spec, json!({"k0sConfig": {"spec": {"network": network}}}));
    }
    let mut cluster = hosted(name, &spec);
    cluster["metadata"]["namespace"] = json!(run.namespace);
    run.apply(&[cluster]).await
}

fn with_old_variable() -> Value {
    json!({"spec": {"containers": [{"name": "controller", "env": [{"name": "OLD", "value": "1"}]}]}})
}

/// A removal takes effect only if the manager owns the restored fields.
async fn remove_old_variable(run: &TestRun, kind: Kind, name: &str, members: usize) -> Result<()> {
    let (set, pod) = (format!("kmc-{name}"), format!("kmc-{name}-0"));
    let has_it = |object: &Value| object["spec"].to_string().contains(r#""OLD""#);
    ensure!(has_it(&run.get(POD, &pod).await?), "{pod} has lost its variable");
    run.patch(kind, name, json!({"spec": {"podTemplate": null}})).await?;
    for (kind, name) in [(STATEFUL_SET, set), (POD, pod)] {
        run.until(kind, &name, "the variable is removed", |it| !it.is_null() && !has_it(it)).await?;
    }
    hosted_ready(run, name, 1, members).await
}

/// Waits for `DataMissing`, and returns the annotation with which the message offers a fresh start.
async fn until_data_is_missing(run: &TestRun, name: &str) -> Result<String> {
    const KEY: &str = "k0smotron.io/start-empty=";
    let message = run.until_condition(CLUSTER, name, "Available", "DataMissing", &[KEY]).await?;
    run.log(&format!("{}/{name}: {message}", run.namespace));
    let rest = message.split_once(KEY).context("no annotation")?.1;
    Ok(KEY.chars().chain(rest.chars().take_while(char::is_ascii_hexdigit)).collect())
}

async fn start_empty(run: &TestRun, witness: &witness::Witness, members: usize) -> Result<()> {
    let name = witness.cluster;
    let annotation = until_data_is_missing(run, name).await?;
    witness.gets_no_answer().await?;
    ask(run, &["annotate", "kmc", name, &annotation]).await?;
    hosted_ready(run, name, 1, members).await?;
    ensure!(!answer("the new cluster answers", || witness.look()).await?, "{name} is not empty");
    run.log(&format!("{}/{name} has stayed down, and started empty on request", run.namespace));
    Ok(())
}

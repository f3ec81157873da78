//! Control planes without an etcd of their own.
//!
//! Scenarios `postgresql`, `external-etcd`, `single`.

use anyhow::Result;
use serde_json::{Value, json};
use testbed::postgres::Postgres;
use testbed::process::{Lifetime, Program};
use testbed::tools::{self, Tool};

use super::downloads::Downloads;
use super::{OnMachines, no_kubelets};
use crate::support::TestRun;

pub async fn controllers_on_postgresql_are_replaced_and_keep_their_data(run: &TestRun) -> Result<()> {
    let pool = OnMachines::pool(run, 4, e2e::pool::JOIN_PORT).await?;
    let (address, folder) = (pool.balancer.address(), run.folder(&run.namespace)?);
    let postgres =
        Postgres::start(&folder, &address.to_string(), 15_432, &[&format!("{address}/24")]).await?;
    let storage = json!({"type": "kine", "kine": {"dataSource": postgres.data_source("kine")}});
    replaces_all(run, pool, &storage).await
}

pub async fn controllers_on_an_external_etcd_are_replaced_and_keep_their_data(run: &TestRun) -> Result<()> {
    let pool = OnMachines::pool(run, 4, e2e::pool::JOIN_PORT).await?;
    let (address, folder) = (pool.balancer.address(), tempfile::tempdir()?);
    let url = format!("http://{address}:2379");
    let _etcd = Program::new("etcd", &tools::path(Tool::Etcd)?, Lifetime::ThisProcess)
        .args(["--data-dir", &folder.path().join("data").to_string_lossy()])
        .args(["--listen-client-urls", &url, "--advertise-client-urls", &url])
        .args(["--listen-peer-urls", &format!("http://{address}:2380")])
        .start(folder.path())?;
    let storage =
        json!({"type": "etcd", "etcd": {"externalCluster": {"endpoints": [url], "etcdPrefix": "k0s"}}});
    replaces_all(run, pool, &storage).await
}

async fn replaces_all(run: &TestRun, pool: e2e::pool::Pool, storage: &Value) -> Result<()> {
    let this = OnMachines::without_workers(run, pool, |spec| {
        no_kubelets(spec);
        spec["k0sConfigSpec"]["k0s"]["spec"]["storage"] = storage.clone();
    })?;
    let steps = async {
        this.settles(3).await?;
        let old = this.controllers().await?;
        this.edit_with_argument(json!({}), "--verbose").await?;
        this.observed("all were replaced", Box::pin(this.keeps_its_data(this.until_replaced(&old, 3))))
            .await?;
        this.nothing_is_left(this.start_deletion().await?).await
    };
    this.explain_failure(Box::pin(steps)).await
}

pub fn single_node(spec: &mut Value) {
    spec["replicas"] = json!(1);
    let args = spec["k0sConfigSpec"]["args"].as_array_mut().unwrap();
    args.retain(|arg| arg != "--enable-worker" && arg != "--no-taints");
    args.push("--single".into());
}

pub async fn a_single_node_is_updated_in_place(run: &TestRun) -> Result<()> {
    let (first, next) = (&run.bed.k0s, &run.next_version()?);
    let pool = OnMachines::pool_with_images(run, 1, &[first, next]).await?;
    let downloads = Downloads::of(run, &pool, &[first, next]).await?;
    let this = OnMachines::without_workers(run, pool, |spec| {
        single_node(spec);
        downloads.choose(first, spec);
    })?;
    let steps = async {
        this.until_controllers(1).await?;
        this.keeps_its_data(Box::pin(this.updates_in_place(&downloads, next))).await?;
        this.log(&format!("a single node was updated to {}", next.version));
        this.nothing_is_left(this.start_deletion().await?).await
    };
    this.explain_failure(Box::pin(steps)).await
}

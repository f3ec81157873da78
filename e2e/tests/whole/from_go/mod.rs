//! The take-over of clusters that the Go implementation has created, and the way back, by the commands of the migration
//! guide. The Go manager is a black box. Steps read what they need from the clusters, so each can be repeated alone.
//!
//! Scenario `from-go`: with Go 2.1.0 it covers each storage, an ingress, machines behind a tunnel, the way back,
//! conversions and restores. With 1.10 it covers only the take-over of one hosted cluster and one on machines.

mod changes;
mod clusters;
mod machines;
mod providers;
mod shapes;
mod switch;

use std::any::Any;
use std::cell::RefCell;

use anyhow::{Result, bail};
use e2e::bed::{Bed, BedOptions};
use e2e::k0s::K0s;
use serde_json::json;
use testbed::cluster::{Cluster, ClusterOptions};

use crate::recovery::snapshots::steps;
use crate::support::{Kind, TestRun, kubectl};
pub use providers::Go;

pub const NAME: &str = "from-go";
const STATEFUL_SET: Kind = ("apps", "v1", "StatefulSet", "statefulsets");

const FROM_V2: &str = "install,servers,create shop,create trio,create lite,create sql,create nats,worker 0,machines,\
    shapes,forward,machines-kept,delete-pods shop,delete-pods trio,delete-pods lite,delete-pods sql,delete-pods nats,\
    worker 1,back,change,forward,machines-kept,\
    version sql,delete sql,version nats,delete nats,bucket,backup lite,version lite,restore lite,delete lite,\
    backup trio,version trio,restart trio,restore trio,delete trio,version shop,grow shop,proxies,delete shop,\
    machines-roll,machines-delete,permissions";
const FROM_V1: &str = "install,create blog,machines,forward,machines-kept,permissions";

pub async fn bed_without_providers(BedOptions { state, keep, version }: BedOptions) -> Result<Bed> {
    Go::given()?;
    let k0s = K0s::find(&version)?;
    anyhow::ensure!(k0s.genuine(), "the Go implementation needs real k0s; set K0S_BINARY");
    Ok(Bed { cluster: Cluster::attach_or_start(ClusterOptions { state, keep }).await?, k0s })
}

pub async fn clusters_outlive_their_manager(run: &TestRun) -> Result<()> {
    let (go, metal) = (&Go::given()?, &run.within("go-machines", run.bed.k0s.clone())?);
    run.apply(&[json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": metal.namespace}})])
        .await?;
    // Servers and hosts stop when they are dropped.
    let running = RefCell::new(Vec::new());
    let keep = |it: Box<dyn Any>| running.borrow_mut().push(it);
    let step = async |step: &str| {
        match step.split_once(' ').unwrap_or((step, "")) {
            ("install", "") => go.install(run).await?,
            ("servers", "") => keep(Box::new(clusters::servers(run).await?)),
            ("bucket", "") => keep(Box::new(changes::bucket(run).await?)),
            ("create", name) => clusters::create(run, name).await?,
            ("worker", host) => clusters::a_worker_joins_behind_the_ingress(run, host.parse()?).await?,
            ("proxies", "") => clusters::our_proxies_replace_those_of_go(run).await?,
            ("shapes", "") => shapes::compare(run).await?,
            ("forward", "") => switch::forward(run, metal).await?,
            ("back", "") => switch::back(run, metal).await?,
            ("swap", "") => providers::swap_our_managers(run).await?,
            ("change", "") => changes::go_rolls_out_a_change(run).await?,
            ("delete-pods", name) => changes::deleted_pods_return(run, name).await?,
            ("version", name) => changes::a_new_version_restarts_each_pod_once(run, name).await?,
            ("restart", name) => changes::a_restart_converts_etcd(run, name).await?,
            ("grow", name) => changes::etcd_grows(run, name).await?,
            ("backup", name) => changes::back_up(run, name).await?,
            ("restore", name) => changes::restore(run, name).await?,
            ("delete", name) => clusters::delete(run, name).await?,
            ("machines", "") => keep(Box::new(machines::create(metal, go.is_v1()).await?)),
            ("machines-kept", "") => machines::assert_kept(metal).await?,
            ("machines-roll", "") => machines::roll(metal).await?,
            ("machines-delete", "") => machines::delete(metal).await?,
            ("permissions", "") => crate::rights::no_manager_lacks_a_right(run)?,
            _ => bail!("there is no such step"),
        }
        Ok(())
    };
    let result = steps(run, if go.is_v1() { FROM_V1 } else { FROM_V2 }, step).await;
    // Without the step `machines-delete`, that cluster now loses its hosts, and with them its tunnel client.
    let _hosts_stop = metal.provokes("metal", &["NotReached"]);
    result
}

async fn ask(run: &TestRun, args: &[&str]) -> Result<String> {
    kubectl(&run.kubeconfig(), args).await
}

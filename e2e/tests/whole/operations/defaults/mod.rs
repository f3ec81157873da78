//! Hosted clusters that set no safeguard go through what ordinary users do in a year, and keep their data (H-152 to H-169).
//!
//! Scenario `defaults-hosted`: each step ends with a census. It needs real k0s, and runs alone. Steps: `stored` (sqlite
//! on an emptyDir from the last release, which needs a test bed without providers), `rollback` (to that release and
//! back), `sqlite`, `fill`, `backups`, `mistakes`, `uninstall`, `nodes` (three more nodes, which are replaced).

mod backups;
mod mistakes;
mod nodes;
mod rollback;
mod sqlite;
mod uninstall;

use anyhow::{Result, bail};
use serde_json::{Value, json};

use super::disks::Disks;
use super::self_growth::{fills_without_a_gap, has_grown};
use super::subject::Subject;
use crate::recovery::SHOP;
use crate::recovery::snapshots::census::create_with_replicas;
use crate::support::lived_in::{Census, furnish_pods};
use crate::support::{CAPI_CLUSTER, TIMEOUT, TestRun, hosted, scenario};

pub const NAME: &str = "defaults-hosted";
/// `stored` upgrades the managers, so it comes first. After `nodes`, this computer gets no new pods.
const STEPS: [&str; 8] =
    ["stored", "rollback", "sqlite", "fill", "backups", "mistakes", "uninstall", "nodes"];

/// Whether the providers of the last release are installed first.
pub fn begins_with_the_base() -> bool {
    scenario() == NAME && super::selected(&STEPS).is_ok_and(|steps| steps.contains(&"stored"))
}

pub async fn keep_the_data(shared: &TestRun) -> Result<()> {
    let mut results = Vec::new();
    for step in super::selected(&STEPS)? {
        let story = async |Subject { run, .. }: &Subject| match step {
            "stored" => Box::pin(sqlite::stored_ones_stay_until_they_are_moved(run)).await,
            "rollback" => Box::pin(rollback::loses_nothing(run)).await,
            "sqlite" => Box::pin(sqlite::a_new_one_outlives_its_pods(run)).await,
            "fill" => Box::pin(etcd_takes_600_mebibytes(run)).await,
            "backups" => Box::pin(backups::need_only_a_bucket_and_a_key(run)).await,
            "mistakes" => Box::pin(mistakes::are_refused_in_time(run)).await,
            "uninstall" => Box::pin(uninstall::too_early_ends_no_cluster(run)).await,
            "nodes" => Box::pin(nodes::are_replaced_in_turn(run)).await,
            _ => bail!("there is no such step"),
        };
        results.push(Subject::within(shared, &format!("{NAME}-{step}"), TIMEOUT, story).await);
    }
    super::all_passed(results)
}

/// A `k0smotron.io` Cluster with this spec, and with what a census needs.
async fn manifest(run: &TestRun, name: &str, mut spec: Value) -> Result<Value> {
    spec["version"] = json!(run.version());
    run.apply(&[furnish_pods(run, &mut spec)]).await?;
    let mut cluster = hosted(name, &spec);
    cluster["metadata"]["namespace"] = json!(run.namespace);
    Ok(cluster)
}

async fn etcd_takes_600_mebibytes(run: &TestRun) -> Result<()> {
    let disks = Disks::start(run, true).await?;
    create_with_replicas(
        run,
        &json!({"storage": {"etcd": {"persistence": {"storageClass": disks.class}}}}),
        1,
        1,
    )
    .await?;
    let census = Census::after_moving_in(run, SHOP).await?;
    // The member restarts for its larger quota only when the warning is due.
    let _almost_full = run.provokes(SHOP, &["AlmostFull"]);
    fills_without_a_gap(run).await?;
    has_grown(run, 1, "4Gi", "the growth").await?;
    census.is_unchanged(&[], "the growth").await?;
    // The next step needs the template's node ports.
    run.delete(CAPI_CLUSTER, SHOP).await
}

//! Settled clusters cause no requests, and an upgrade of the managers changes nothing (H-22).

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use serde_json::Value;

use crate::support::{TestRun, Traffic, costs, differences, settle, upgrade_managers, written};

/// Observes the managers for the duration `window`, and for the same time after an upgrade.
pub async fn settled_clusters_cost_no_request_and_an_upgrade_writes_nothing(
    run: &TestRun,
    window: Duration,
) -> Result<()> {
    settle(run).await?;
    let (before, objects) = (costs()?, written(run).await?);
    let idle = Traffic::during(run, window).await?;
    no_requests(run, &idle, &objects).await?;
    let seconds = window.as_secs();
    run.log(&format!("{seconds} s without any request of a manager besides watches and leases"));
    for now in costs()? {
        let then = before.iter().find(|then| then.pid == now.pid);
        let then = then.with_context(|| format!("manager {} was restarted", now.mode))?;
        run.log(&format!(
            "  {:14} {:5.1} MiB resident, {:4} ms of CPU in {seconds} s",
            now.mode,
            f64::from(u32::try_from(now.resident_kib)?) / 1024.0,
            now.cpu.checked_sub(then.cpu).unwrap_or_default().as_millis()
        ));
    }
    let objects = written(run).await?;
    let upgrade = Traffic::of(run, async {
        upgrade_managers(run).await?;
        tokio::time::sleep(window).await;
        Ok(())
    })
    .await?;
    ensure!(upgrade.writes().is_empty(), "writes after an upgrade: {:#?}", upgrade.writes());
    let changed = differences(&objects, &written(run).await?);
    ensure!(changed.is_empty(), "an upgrade changed objects: {changed:#?}");
    run.log(&format!("new managers have taken over and wrote nothing in {seconds} s"));
    Ok(())
}

/// Fails if there were requests, and shows which objects have changed.
async fn no_requests(run: &TestRun, seen: &Traffic, before: &BTreeMap<String, Value>) -> Result<()> {
    let requests = [seen.writes(), seen.reads()].concat();
    if requests.is_empty() {
        return Ok(());
    }
    let changed = differences(before, &written(run).await?);
    bail!("requests while idle: {requests:#?}\nobjects that have changed: {changed:#?}");
}

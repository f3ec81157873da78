//! Settled clusters cause no requests, and an upgrade of the managers changes nothing (H-22).

use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};

use crate::support::{TestRun, Traffic, costs, differences, eventually, settle, upgrade_managers, written};
use crate::versions;

/// The time in which a new manager usually reads what its caches do not contain.
const FIRST_READS: Duration = Duration::from_secs(20);

/// How long the managers are observed: longer than all timers of up to a minute.
fn window() -> Duration {
    Duration::from_secs(if testbed::is_long_run() { 300 } else { 60 })
}

/// Clusters in the namespaces `busy` may change meanwhile.
pub async fn settled_clusters_cost_no_request(run: &TestRun, busy: &[&str]) -> Result<()> {
    settle(run, busy).await?;
    no_requests(run, window(), busy).await?;
    run.log(&format!("{:?} without any request of a manager besides watches and leases", window()));
    Ok(())
}

pub async fn an_upgrade_of_the_managers_writes_nothing(run: &TestRun) -> Result<()> {
    let client = versions::Client::new(run).await?;
    settle(run, &[]).await?;
    let objects = written(run).await?;
    let upgrade = Traffic::of(run, async {
        client.never_fails_during(Box::pin(upgrade_managers(run))).await?;
        first_reads(run).await?;
        idle_with_costs(run, window().saturating_sub(FIRST_READS)).await
    })
    .await?;
    ensure!(upgrade.writes().is_empty(), "writes after an upgrade: {:#?}", upgrade.writes());
    let changed = differences(&objects, &written(run).await?);
    ensure!(changed.is_empty(), "an upgrade changed objects: {changed:#?}");
    run.log(&format!("new managers have taken over and wrote nothing in {:?}", window()));
    Ok(())
}

/// Lasts longer if they have not ended then.
async fn first_reads(run: &TestRun) -> Result<()> {
    tokio::time::sleep(FIRST_READS / 2).await;
    eventually("the new managers have stopped reading", || async {
        Ok(Traffic::during(run, FIRST_READS / 2).await?.reads().is_empty())
    })
    .await
}

async fn idle_with_costs(run: &TestRun, time: Duration) -> Result<()> {
    let before = costs()?;
    no_requests(run, time, &[]).await?;
    for now in costs()? {
        let then = before.iter().find(|then| then.pid == now.pid);
        let then = then.with_context(|| format!("manager {} was restarted", now.mode))?;
        run.log(&format!(
            "  {:14} {:5.1} MiB resident, {:4} ms of CPU in {time:?}",
            now.mode,
            f64::from(u32::try_from(now.resident_kib)?) / 1024.0,
            now.cpu.checked_sub(then.cpu).unwrap_or_default().as_millis()
        ));
    }
    Ok(())
}

/// Fails if there are requests, and shows which objects have changed.
async fn no_requests(run: &TestRun, time: Duration, busy: &[&str]) -> Result<()> {
    let before = written(run).await?;
    let observed = Traffic::during(run, time).await?.outside(busy);
    let requests = [observed.writes(), observed.reads()].concat();
    if requests.is_empty() {
        return Ok(());
    }
    let changed = differences(&before, &written(run).await?);
    bail!("requests while idle: {requests:#?}\nobjects that have changed: {changed:#?}");
}

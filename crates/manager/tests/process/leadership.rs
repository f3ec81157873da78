//! Leader election (P-7, P-32).

use std::time::{Duration, Instant};

use anyhow::Result;
use manager::bundle::Bundle;
use nix::sys::signal::Signal;
use serde_json::json;

use crate::bed::{Bed, Manager, SHORT_LEASE, eventually};

const PLAIN: &[&str] = &["--insecure-diagnostics"];

/// Two managers: the first leads, the second is on standby.
async fn two(bed: &Bed, args: &[&str]) -> Result<(Manager, Manager)> {
    let args = [PLAIN, args].concat();
    let first = bed.manager("first", Bundle::Standalone, &args)?;
    first.until_ready().await?;
    eventually("the first leads", || first.leads()).await?;
    // A manager that is suspended during its first lists has no watch yet, and reports that when it resumes.
    eventually("all seven controllers of the first run", || async {
        let metrics = first.ask(None, "GET", "/metrics", "").await?.body;
        Ok(metrics.matches("controller_runtime_max_concurrent_reconciles{").count() == 7)
    })
    .await?;
    let second = bed.manager("second", Bundle::Standalone, &args)?;
    second.until_ready().await?;
    Ok((first, second))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn p_7_one_of_two_managers_leads_and_the_metrics_show_which() -> Result<()> {
    let bed = Bed::with(Bundle::Standalone).await?;
    bed.namespace("one").await?;
    let (first, mut second) = two(&bed, &["--leader-elect"]).await?;
    bed.create_hosted("one", "a", json!({})).await?;
    eventually("the leader works", || async { Ok(bed.secrets("one").await? > 0) }).await?;
    assert!(bed.holder().await?.is_some_and(|holder| holder.starts_with("first_")));
    assert!(first.leads().await? && !second.leads().await?);
    let line = "leader_election_master_status{name=\"083a7d1ebf6f499af0c1b1bb489b4941.k0smotron.io\"}";
    assert_eq!((first.metric(line).await?, second.metric(line).await?), (Some(1.0), Some(0.0)));
    let reconciles = second.ask(None, "GET", "/metrics", "").await?.body;
    assert!(
        !reconciles.contains("controller_runtime_reconcile_total{"),
        "a manager on standby does not reconcile"
    );
    // A manager on standby is ready, too. Otherwise the rollout of the Deployment would never finish.
    assert_eq!(second.health("/readyz").await.map(|(code, _)| code), Some(200));

    second.signal(Signal::SIGTERM)?;
    assert_eq!(second.ended().await?.code(), Some(0));
    assert!(first.leads().await? && bed.holder().await?.is_some_and(|holder| holder.starts_with("first_")));
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn p_7_after_sigkill_the_next_manager_leads_when_the_lease_has_expired() -> Result<()> {
    let bed = Bed::with(Bundle::Standalone).await?;
    let (mut first, second) = two(&bed, &SHORT_LEASE).await?;
    first.signal(Signal::SIGKILL)?;
    let killed = Instant::now();
    first.ended().await?;
    eventually("the second leads", || second.leads()).await?;
    let after = killed.elapsed();
    println!("after SIGKILL the next manager leads in {after:?}; the lease is valid for 4 s");
    // The last renewal was at most one interval (1 s) before the signal.
    assert!(after > Duration::from_millis(2500) && after < Duration::from_secs(6), "{after:?}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn p_7_a_leader_that_was_suspended_beyond_its_deadline_writes_nothing_and_ends() -> Result<()> {
    let bed = Bed::with(Bundle::Standalone).await?;
    bed.namespace("frozen").await?;
    let (mut first, second) = two(&bed, &SHORT_LEASE).await?;
    first.signal(Signal::SIGSTOP)?;
    eventually("the second leads", || second.leads()).await?;
    // The suspended manager will see this object in its watch when it resumes.
    bed.create_hosted("frozen", "a", json!({})).await?;
    eventually("the second has worked", || async { Ok(bed.secrets("frozen").await? > 0) }).await?;
    first.signal(Signal::SIGCONT)?;
    assert_eq!(first.ended().await?.code(), Some(1), "{}", first.log());
    assert!(first.log().contains("leadership is lost"), "{}", first.log());
    assert!(!first.log().contains("\"controller\":"), "it must not reconcile: {}", first.log());
    assert!(second.leads().await?);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "restarts the API server; run sudo hack/test long"]
async fn long_run_p_7_a_leader_that_cannot_reach_the_api_server_ends_at_its_deadline_and_the_next_process_waits()
-> Result<()> {
    let mut bed = Bed::with(Bundle::Standalone).await?;
    bed.namespace("away").await?;
    let args = [PLAIN, &SHORT_LEASE].concat();
    let mut manager = bed.manager("away", Bundle::Standalone, &args)?;
    eventually("it leads", || async {
        Ok(manager.health("/readyz").await.is_some() && manager.leads().await?)
    })
    .await?;
    bed.server.stop_apiserver();
    let gone = Instant::now();
    assert_eq!(manager.ended().await?.code(), Some(1));
    let after = gone.elapsed();
    assert!(after < Duration::from_secs(4), "it must end before another manager can lead: {after:?}");

    let mut next = bed.manager("next", Bundle::Standalone, &args)?;
    tokio::time::sleep(Duration::from_secs(5)).await;
    assert!(next.is_alive()?, "it must wait for the API server: {}", next.log());
    bed.server.start_apiserver().await?;
    eventually("the next process leads", || next.leads()).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn p_7_a_deleted_lease_is_created_again_by_its_holder_and_losing_it_to_another_ends_the_process()
-> Result<()> {
    let bed = Bed::with(Bundle::Standalone).await?;
    let args = [PLAIN, &SHORT_LEASE].concat();
    let mut manager = bed.manager("holder", Bundle::Standalone, &args)?;
    manager.until_ready().await?;
    eventually("it leads", || manager.leads()).await?;
    let leases = bed.api("coordination.k8s.io/v1", "Lease", "leases", manager::bundle::NAMESPACE);
    let name = "083a7d1ebf6f499af0c1b1bb489b4941.k0smotron.io";
    leases.delete(name, &kube::api::DeleteParams::default()).await?;
    eventually("the lease exists again", || async {
        Ok(bed.holder().await?.is_some_and(|holder| holder.starts_with("holder_")))
    })
    .await?;
    assert!(manager.leads().await?);
    let takeover = kube::api::Patch::Merge(json!({"spec": {"holderIdentity": "another"}}));
    leases.patch(name, &kube::api::PatchParams::default(), &takeover).await?;
    assert_eq!(manager.ended().await?.code(), Some(1));
    assert_eq!(bed.holder().await?.as_deref(), Some("another"));
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn t29_no_controller_starts_while_a_go_manager_holds_another_lease() -> Result<()> {
    const HOLDER: &str = "go-pod_6f1c0a52-3b7e-4d19-9c84-2a5e7d90b613";
    let bed = Bed::with(Bundle::Standalone).await?;
    let lease = |seconds: u32| {
        let renewed = format!("{:.6}", reconcile::clock::now());
        json!({
            "apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
            "metadata": {"name": "d41d8cd98f00b204e9800998ecf8427e.k0smotron.io", "namespace": "k0smotron"},
            "spec": {"holderIdentity": HOLDER, "leaseDurationSeconds": seconds, "renewTime": renewed},
        })
    };
    bed.apply(lease(600)).await?;
    bed.namespace("of-go").await?;
    bed.create_hosted("of-go", "a", json!({})).await?;
    let ours = bed.manager("ours", Bundle::Standalone, &[PLAIN, &["--leader-elect"]].concat())?;
    ours.until_ready().await?;
    eventually("it has its own Lease", || ours.leads()).await?;
    eventually("it names the Go manager", || async { Ok(ours.log().contains(HOLDER)) }).await?;
    let metrics = ours.ask(None, "GET", "/metrics", "").await?.body;
    assert!(!metrics.contains("controller_runtime_max_concurrent_reconciles{"));
    bed.namespace("apart").await?;
    bed.create_hosted("apart", "a", json!({})).await?;
    let own_scope = ["--leader-elect", "--leader-election-id=apart", "--namespace=apart"];
    let _apart = bed.manager("apart", Bundle::Standalone, &[PLAIN, &own_scope].concat())?;
    eventually("one with a named Lease works", || async { Ok(bed.secrets("apart").await? > 0) }).await?;
    bed.namespace("filtered").await?;
    let labels = json!({"cluster.x-k8s.io/watch-filter": "x"});
    let metadata = json!({"name": "a", "namespace": "filtered", "labels": labels});
    bed.apply(
        json!({"apiVersion": "k0smotron.io/v1beta2", "kind": "Cluster", "metadata": metadata, "spec": {}}),
    )
    .await?;
    let filtered = bed.manager(
        "filtered",
        Bundle::Standalone,
        &[PLAIN, &["--leader-elect", "--watch-filter=x"]].concat(),
    )?;
    eventually("one with a filter works", || async { Ok(bed.secrets("filtered").await? > 0) }).await?;
    assert!(filtered.log().contains("no cluster is taken over"));
    assert_eq!(bed.secrets("of-go").await?, 0);
    bed.apply(lease(1)).await?;
    eventually("that may take over", || async { Ok(filtered.log().contains("Go manager has stopped")) })
        .await?;
    eventually("it works when that Lease has expired", || async { Ok(bed.secrets("of-go").await? > 0) })
        .await?;
    Ok(())
}

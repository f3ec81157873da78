//! The controllers of a workload cluster, on a real API server behind a relay that fails like a load balancer.

#![allow(clippy::unwrap_used)] // clippy allows it in test functions, but not in their helpers

use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result};
use k0s::{Controllers, Liveness, MemberFact};
use kube::Client;
use reconcile::{Context, Key, Metrics, SHUTDOWN_GRACE, Scope, clock};
use serde_json::{Value, json};
use testbed::ControlPlaneOnly;
use testbed::control_plane::apply;
use testbed::faults::Relay;
use tokio::sync::mpsc;
use workload::{Reach, Way, WorkloadCluster, WorkloadClusters};

/// Enough for a busy machine, but less than the time after which a silent watch is replaced.
const AT_ONCE: Duration = Duration::from_secs(8);

struct World {
    plane: ControlPlaneOnly,
    client: Client,
    relay: Relay,
    workloads: WorkloadClusters,
    workload: WorkloadCluster,
    wake: mpsc::UnboundedSender<Key>,
    woken: mpsc::UnboundedReceiver<Key>,
}

impl World {
    async fn new() -> Result<Self> {
        let plane = ControlPlaneOnly::start().await?;
        let (client, relay) = (plane.client().await?, Relay::to(&plane.url()).await?);
        let stop = tokio_util::sync::CancellationToken::new();
        let context =
            Context::new(client.clone(), Scope::default(), Metrics::default(), stop, SHUTDOWN_GRACE);
        let workloads = WorkloadClusters::new(&context, false);
        let mut access = plane.access("manager", &["system:masters"])?;
        access.server = format!("https://127.0.0.1:{}", relay.port());
        let (key, kubeconfig) = (Key::new("default", "one"), access.kubeconfig());
        let workload = workloads.open_with(&key, kubeconfig.as_bytes(), Way::AsWritten).await.required()?;
        let (wake, woken) = mpsc::unbounded_channel();
        Ok(Self { plane, client, relay, workloads, workload, wake, woken })
    }

    async fn apply_crds(&self) -> Result<()> {
        let file = Path::new("../../e2e/k0s-stand-in/internal/controlplane/manifests/crds.yaml");
        self.plane.apply_crds(&testbed::yaml::read(file)?).await
    }

    fn follow(&self) -> Reach<Option<Controllers>> {
        self.workloads.follow_controllers(&self.workload, self.workload.cluster(), &self.wake)
    }

    async fn next(&mut self, limit: Duration) -> Result<Reach<Option<Controllers>>> {
        let woken = tokio::time::timeout(limit, self.woken.recv()).await;
        woken.with_context(|| format!("no trigger after {:?}", self.follow()))?;
        while self.woken.try_recv().is_ok() {}
        Ok(self.follow())
    }

    /// Looks after each trigger until this holds. The cluster must count as reachable all the time.
    async fn until(&mut self, limit: Duration, holds: impl Fn(&Controllers) -> bool) -> Result<Controllers> {
        loop {
            if let Some(observed) = self.next(limit).await?.required()?.filter(&holds) {
                return Ok(observed);
            }
        }
    }

    async fn read(&self) -> Result<Controllers> {
        self.workloads.read_controllers(&self.workload).await.required()
    }
}

fn lease(name: &str) -> Value {
    json!({
        "apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
        "metadata": {"name": name, "namespace": "kube-node-lease"},
        "spec": {"holderIdentity": "h", "renewTime": format!("{:.6}", clock::now())},
    })
}

fn member(name: &str) -> Value {
    json!({"apiVersion": "etcd.k0sproject.io/v1beta1", "kind": "EtcdMember", "metadata": {"name": name}})
}

fn members(observed: &Controllers) -> &[MemberFact] {
    observed.members.as_deref().unwrap_or_default()
}

fn liveness(observed: &Controllers) -> Vec<Liveness> {
    observed.leases.iter().map(|lease| lease.liveness).collect()
}

#[tokio::test]
async fn controllers_are_followed_from_the_first_answer_through_broken_and_silent_connections() -> Result<()>
{
    let mut world = World::new().await?;
    assert_eq!(world.follow(), Reach::Yes(None));
    assert!(world.next(AT_ONCE).await?.why_not().unwrap().contains("controllers of cluster default/one"));
    apply(&world.client, &[lease("k0s-ctrl-a"), lease("a-kubelet")]).await?;
    assert!(world.workload.uid().await.yes().is_none());
    world.relay.open();
    let first = world.until(AT_ONCE, |_| true).await?;
    assert_eq!((&first.members, liveness(&first)), (&None, vec![Liveness::Fresh]));
    assert_eq!(world.read().await?, first, "the pause after the failed request is over");

    // Neither renewals nor the kinds that are missing cause a trigger or a request.
    let from = clock::now() + Duration::from_millis(500);
    apply(&world.client, &[lease("k0s-ctrl-a"), lease("a-kubelet")]).await?;
    assert!(world.next(Duration::from_secs(2)).await.is_err());
    let mut requests = world.plane.audit()?;
    requests.retain(|one| one.user == "manager" && one.verb != "watch" && one.at > from);
    assert_eq!(requests, []);

    world.apply_crds().await?;
    apply(&world.client, &[lease("k0s-ctrl-a"), member("a")]).await?;
    world.until(AT_ONCE, |observed| members(observed).len() == 1).await?;

    world.relay.close();
    tokio::time::sleep(Duration::from_millis(300)).await;
    world.relay.open();
    apply(&world.client, &[lease("k0s-ctrl-a"), member("b")]).await?;
    world.until(AT_ONCE, |observed| members(observed).len() == 2).await?;

    // The watches have begun by then.
    tokio::time::sleep(Duration::from_millis(500)).await;
    world.relay.silence();
    apply(&world.client, &[lease("k0s-ctrl-a"), member("c")]).await?;
    let observed = world.until(Duration::from_secs(25), |_| true).await?;
    assert_eq!((members(&observed).len(), liveness(&observed)), (3, vec![Liveness::Fresh]));

    if testbed::is_long_run() {
        for expected in [Liveness::Late, Liveness::Stale] {
            assert_eq!(liveness(&world.until(Duration::from_secs(50), |_| true).await?), [expected]);
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_controller_is_found_among_many_kubelets_and_taken_out_by_guarded_writes() -> Result<()> {
    let mut world = World::new().await?;
    world.relay.open();
    world.apply_crds().await?;
    let kubelets: Vec<_> = (0..25).map(|number| lease(&format!("{number:0200}"))).collect();
    apply(&world.client, &kubelets).await?;
    world.follow();
    world.until(AT_ONCE, |observed| observed.leases.is_empty()).await?;
    let held = json!({"name": "a", "finalizers": ["example.com/never-removed"]});
    let node =
        json!({"apiVersion": "autopilot.k0sproject.io/v1beta2", "kind": "ControlNode", "metadata": held});
    apply(&world.client, &[lease("k0s-ctrl-another-host-name"), member("a"), node]).await?;
    world.until(AT_ONCE, |observed| liveness(observed) == [Liveness::Fresh]).await?;

    let (workload, observed, now) = (world.workload.clone(), world.read().await?, clock::now());
    let (a, node) = (&members(&observed)[0], &observed.control_nodes[0]);
    let former = MemberFact { uid: "former".to_owned(), ..a.clone() };
    assert!(workload.set_leave(&former, true, now).await.yes().is_none());
    assert!(workload.delete_member(&former).await.yes().is_none());
    assert_eq!(world.read().await?.members, observed.members);
    for leave in [true, false, true] {
        workload.set_leave(a, leave, now).await.required()?;
        world.until(AT_ONCE, |observed| members(observed)[0].leave == leave).await?;
    }
    let mut stopping = member("a");
    stopping["metadata"]["labels"] = json!({"k0s.k0sproject.io/shutdown": "h"});
    apply(&world.client, &[stopping]).await?;
    assert!(workload.set_leave(a, false, now).await.why_not().unwrap().contains("has begun to leave"));
    workload.signal_leave(node).await.required()?;
    let asked = world.read().await?;
    assert!(members(&asked)[0].leave && members(&asked)[0].stopping && asked.control_nodes[0].leave);

    for _ in 0..2 {
        workload.delete_member(a).await.required()?;
        workload.delete_lease(&observed.leases[0]).await.required()?;
        workload.delete_control_node(node).await.required()?;
    }
    world
        .until(AT_ONCE, |observed| {
            *observed == Controllers { members: Some(vec![]), ..Controllers::default() }
        })
        .await?;
    assert_eq!(world.read().await?.control_nodes, [], "its finalizer does not count");

    let mut watches = world.plane.audit()?;
    watches.retain(|one| one.user == "manager" && one.verb == "watch" && one.resource == "leases");
    assert!(!watches.is_empty() && watches.iter().all(|one| one.name.starts_with("k0s-")), "{watches:?}");
    Ok(())
}

//! A write that keeps failing shows in a condition, even if its controller does nothing for that.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use kube::api::{Patch, PatchParams};
use reconcile::{Controller, Effect, FieldManager, Plan, Reconcile, Scope, Triggers};
use serde_json::json;
use testbed::faults::{Fault, FaultHandle, Rule};

use crate::toy::{Toy, ToyStatus};
use crate::world::{Process, World, eventually, start};

/// Creates a Secret by an independent effect. Its plan has a status only if the Toy has copies.
struct Careless<const OWNS_STATUS: bool>;

impl<const OWNS_STATUS: bool> Controller for Careless<OWNS_STATUS> {
    type Kind = Toy;
    type Observed = Arc<Toy>;
    type Status = ToyStatus;
    type Action = Infallible;

    const NAME: &'static str = "careless";
    const FIELD_MANAGER: FieldManager = FieldManager::new("k0s-test-careless");
    const FINALIZER: Option<&'static str> = None;
    const FAILURE_CONDITION: Option<&'static str> = if OWNS_STATUS { None } else { Some("Linked") };
    const REPORTS_PAUSE: bool = OWNS_STATUS;

    async fn observe(&self, reconcile: &Reconcile<Toy>) -> Result<Arc<Toy>> {
        Ok(reconcile.object.clone())
    }

    fn plan(&self, toy: &Arc<Toy>) -> Plan<ToyStatus> {
        // The API server quotes a label that it refuses.
        let secret = json!({"apiVersion": "v1", "kind": "Secret", "stringData": {"password": "open sesame"},
            "metadata": {"name": "s", "namespace": toy.metadata.namespace, "labels": toy.metadata.annotations}});
        Plan {
            independent: vec![Effect::create(serde_json::from_value(secret).unwrap())],
            status: (toy.spec.copies > 0).then(ToyStatus::default),
            ..Plan::nothing("Settled", "")
        }
    }

    async fn act(&self, _: &Reconcile<Toy>, _: &Arc<Toy>, action: &Infallible) -> Result<bool> {
        match *action {}
    }
}

fn run(client: kube::Client, controller: impl Controller<Kind = Toy>) -> Process {
    Process::new(client, Scope::default()).runs(|context| {
        reconcile::run(context.clone(), Arc::new(controller), context.primary(), Triggers::new(), 1)
    })
}

async fn annotate(world: &World, namespace: &str, value: &str) -> Result<()> {
    let patch = Patch::Merge(json!({"metadata": {"annotations": {"a": value}}}));
    world.toys(namespace).patch("t", &PatchParams::default(), &patch).await?;
    Ok(())
}

/// Type and message of the condition that reports a failure; empty without one.
async fn failure(world: &World, namespace: &str) -> Result<String> {
    let all = world.toys(namespace).get("t").await?.status.unwrap_or_default().conditions;
    let found = all.into_iter().find(|it| it.status == "False" && it.reason == "ApplyFailed");
    Ok(found.map_or_default(|it| format!("{}: {}", it.type_, it.message)))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_refused_secret_is_reported_without_its_content_until_it_is_accepted() -> Result<()> {
    let world = World::new().await?;
    let _process = run(world.admin.clone(), Careless::<true>);
    for (namespace, copies) in [("with-status", 1), ("without-status", 0)] {
        world.namespace(namespace).await?;
        world.make(namespace, copies).await?;
        annotate(&world, namespace, "open sesame").await?;
        eventually(|| async {
            Ok(failure(&world, namespace).await?.starts_with("Reconciled: cannot create Secret"))
        })
        .await?;
        let told = format!(
            "{} {:?}",
            failure(&world, namespace).await?,
            world.events(namespace, "ReconcileFailed").await?
        );
        assert!(
            told.contains("[redacted]") && !told.contains("sesame") && !told.contains("ApiError"),
            "{told}"
        );
        annotate(&world, namespace, "valid").await?;
        eventually(|| async { Ok(failure(&world, namespace).await?.is_empty()) }).await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_status_of_somebody_else_gets_the_condition_that_the_controller_names() -> Result<()> {
    let world = World::new().await?;
    world.namespace("guest").await?;
    world.make("guest", 0).await?;
    annotate(&world, "guest", "no label").await?;
    let _process = run(world.admin.clone(), Careless::<false>);
    eventually(|| async { Ok(failure(&world, "guest").await?.starts_with("Linked: cannot create")) }).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_single_conflict_is_not_reported() -> Result<()> {
    let (world, faults) = (World::new().await?, FaultHandle::new());
    world.namespace("once").await?;
    for resource in ["toys", "configmaps"] {
        faults.fail(Rule::every(Fault::Status(409)).verb("patch").resource(resource).times(1));
    }
    let _process = start(world.manager(&faults).await?);
    world.make("once", 1).await?;
    world.until_status("once", 1).await?;
    assert_eq!((faults.count("patch", "configmaps"), faults.count("patch", "toys/status")), (2, 1));
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn conflicts_that_do_not_end_are_reported() -> Result<()> {
    let (world, faults) = (World::new().await?, FaultHandle::new());
    world.namespace("always").await?;
    faults.fail(Rule::every(Fault::Status(409)).verb("patch").resource("toys"));
    let _process = start(world.manager(&faults).await?);
    world.make("always", 1).await?;
    eventually(|| async {
        annotate(&world, "always", &faults.count("patch", "toys").to_string()).await?;
        Ok(failure(&world, "always").await?.contains("cannot patch Toy always/t"))
    })
    .await?;
    faults.heal();
    annotate(&world, "always", "healed").await?;
    eventually(|| async { Ok(failure(&world, "always").await?.is_empty()) }).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn with_a_sync_period_an_object_is_reconciled_although_nothing_changes() -> Result<()> {
    let (world, faults) = (World::new().await?, FaultHandle::new());
    world.namespace("sync").await?;
    let process = run(world.manager(&faults).await?, Careless::<true>);
    process.context.sync_every(Duration::from_millis(50));
    world.make("sync", 0).await?;
    eventually(|| async { Ok(faults.count("create", "secrets") > 10) }).await
}

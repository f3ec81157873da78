//! Objects that are deleted and created again during a reconcile, which has observed the former ones.

use std::convert::Infallible;
use std::sync::{Arc, Mutex};

use anyhow::{Context as _, Result};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::ResourceExt;
use kube::api::{ApiResource, DeleteParams, PostParams};
use reconcile::{
    Cache, Controller, Effect, Entry, FieldManager, Guard, Key, ObjectId, Plan, Reconcile, Scope, Triggers,
};
use serde_json::json;
use testbed::faults::FaultHandle;
use tokio::sync::Semaphore;

use super::toy::{Toy, ToyStatus};
use super::world::{Process, World, eventually};

/// Patches the ConfigMap that has the name of the Toy, and fails if there is none.
struct Patching {
    toys: Cache<Toy>,
    config_maps: Cache<()>,
    /// Each reconcile needs a permit to go on after its reads.
    permits: Semaphore,
    /// The uid of the Toy in each reconcile, and `forgotten` for each call of `forget`.
    log: Mutex<Vec<String>>,
}

impl Patching {
    fn log(&self) -> Vec<String> {
        self.log.lock().unwrap().clone()
    }
}

impl Controller for Patching {
    type Kind = Toy;
    type Observed = Arc<Entry<()>>;
    type Status = ToyStatus;
    type Action = Infallible;

    const NAME: &'static str = "patching";
    const FIELD_MANAGER: FieldManager = FieldManager::OPERATOR;
    const FINALIZER: Option<&'static str> = None;
    const FAILURE_CONDITION: Option<&'static str> = Some("Reconciled");

    async fn observe(&self, reconcile: &Reconcile<Toy>) -> Result<Self::Observed> {
        let found = reconcile.get_here(&self.config_maps, &reconcile.key.name).await?;
        self.log.lock().unwrap().push(reconcile.object.uid().unwrap());
        self.permits.acquire().await?.forget();
        found.context("there is no ConfigMap")
    }

    fn plan(&self, found: &Self::Observed) -> Plan<ToyStatus> {
        let patch = Effect::Patch {
            what: ObjectId::of::<ConfigMap>(&found.key().namespace, found.name()),
            guard: Guard::Uid(found.uid().to_owned()),
            patch: json!({"data": {"patched": "yes"}}),
        };
        let status = ToyStatus { copies: 1, conditions: Vec::new() };
        Plan { effects: vec![patch], status: Some(status), ..Plan::nothing("Settled", "") }
    }

    async fn act(&self, _: &Reconcile<Toy>, _: &Self::Observed, action: &Infallible) -> Result<bool> {
        match *action {}
    }

    fn forget(&self, _: &Key) {
        self.log.lock().unwrap().push("forgotten".to_owned());
    }
}

/// Starts the controller, and returns when its first reconcile waits for a permit.
async fn start(world: &World) -> Result<(Process, Arc<Patching>)> {
    let process = Process::new(world.manager(&FaultHandle::new()).await?, Scope::default());
    let controller = Arc::new(Patching {
        toys: process.context.primary(),
        config_maps: process.context.cache(ApiResource::erase::<ConfigMap>(&()), "", reconcile::nothing),
        permits: Semaphore::new(0),
        log: Mutex::default(),
    });
    let (running, toys) = (controller.clone(), controller.toys.clone());
    let process = process.runs(|context| reconcile::run(context, running, toys, Triggers::new(), 1));
    eventually(|| async { Ok(!controller.log().is_empty()) }).await?;
    Ok((process, controller))
}

/// Deletes the Toy and creates it again. Returns its new uid once the cache shows it.
async fn create_again(world: &World, controller: &Patching) -> Result<String> {
    let toys = world.toys("again");
    toys.delete("t", &DeleteParams::default()).await?;
    world.make("again", 0).await?;
    let (key, uid) = (Key::new("again", "t"), toys.get("t").await?.uid().unwrap());
    eventually(|| async { Ok(controller.toys.get(&key).is_some_and(|toy| toy.uid() == uid)) }).await?;
    Ok(uid)
}

/// No reconcile sees that the object is gone, because the next one begins when there is another of the same name.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_is_remembered_of_a_deleted_object_is_not_used_for_the_next_one_of_the_same_name() -> Result<()>
{
    let world = World::new().await?;
    world.namespace("again").await?;
    world.make("again", 0).await?;
    let (_process, controller) = start(&world).await?;
    let uid = create_again(&world, &controller).await?;

    controller.permits.add_permits(2);
    eventually(|| async { Ok(controller.log().contains(&uid)) }).await?;
    assert_eq!(controller.log()[1], "forgotten", "{:?}", controller.log());
    // Both fail for the same reason, and each gets its own event.
    eventually(|| async { Ok(world.events("again", "ReconcileFailed").await?.len() == 2) }).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_patch_for_a_deleted_object_does_not_change_the_next_one_of_the_same_name_and_is_no_failure()
-> Result<()> {
    let world = World::new().await?;
    world.namespace("again").await?;
    let config_maps = world.config_maps("again");
    let config_map: ConfigMap = serde_json::from_value(json!({"metadata": {"name": "t"}}))?;
    config_maps.create(&PostParams::default(), &config_map).await?;
    world.make("again", 0).await?;
    let (_process, controller) = start(&world).await?;
    config_maps.delete("t", &DeleteParams::default()).await?;
    config_maps.create(&PostParams::default(), &config_map).await?;

    controller.permits.add_permits(1);
    world.until_status("again", 1).await?;
    let conditions = world.toys("again").get("t").await?.status.unwrap_or_default().conditions;
    assert!(conditions.is_empty(), "only a failure is reported in a condition: {conditions:?}");
    assert_eq!(config_maps.get("t").await?.data, None);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_status_of_a_deleted_object_is_not_written_to_the_next_one_of_the_same_name() -> Result<()> {
    let world = World::new().await?;
    world.namespace("again").await?;
    world.make("again", 0).await?;
    let config_map: ConfigMap = serde_json::from_value(json!({"metadata": {"name": "t"}}))?;
    world.config_maps("again").create(&PostParams::default(), &config_map).await?;
    let (_process, controller) = start(&world).await?;
    // The patch changes nothing now, so the same reconcile goes on to write the status.
    world.config_maps("again").delete("t", &DeleteParams::default()).await?;
    let uid = create_again(&world, &controller).await?;

    controller.permits.add_permits(1);
    eventually(|| async { Ok(controller.log().contains(&uid)) }).await?;
    assert_eq!(world.toys("again").get("t").await?.status, None);
    Ok(())
}

//! The Secret with the SSH key is replaced, and then deleted with its namespace.

use std::time::{Duration, Instant};

use k8s_openapi::api::core::v1::{Namespace, Secret};
use kube::ResourceExt as _;
use kube::api::{Api, DeleteParams};
use serde_json::json;

use crate::support::Host;
use crate::support::cable::Cable;
use crate::support::runs::SENTINEL;
use crate::world::{NS, Process, World};

/// Waits until the Secret has so many finalizers; `None`: until it is gone.
async fn until_finalizers(secrets: &Api<Secret>, desired: Option<usize>) {
    let end = Instant::now() + Duration::from_mins(1);
    while secrets.get_opt("h").await.unwrap().map(|secret| secret.finalizers().len()) != desired {
        assert!(Instant::now() < end, "waited for {desired:?} finalizers");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

#[tokio::test]
async fn r35_a_key_can_be_replaced_and_outlives_the_machines_of_a_deleted_namespace() {
    let (world, host) = (World::new().await, Host::start());
    let cable = Cable::to(host.port).await;
    let (secrets, now) = (Api::<Secret>::namespaced(world.client.clone(), NS), DeleteParams::default());
    let process = Process::start(world.manager().await);
    world.secret("h", "value", &host.key()).await;
    world.pooled_host("h", cable.port).await;
    world.machine_with("m", &[SENTINEL], json!({"pool": "p"})).await;
    world.ready("m").await;

    secrets.delete("h", &now).await.unwrap();
    until_finalizers(&secrets, None).await;
    world.secret("h", "value", &host.key()).await;
    until_finalizers(&secrets, Some(1)).await;

    // No namespace controller runs here. Nothing may depend on the memory of the manager.
    process.end().await;
    cable.unplug();
    Api::<Namespace>::all(world.client.clone()).delete(NS, &now).await.unwrap();
    secrets.delete("h", &now).await.unwrap();
    world.hosts().delete("h", &now).await.unwrap();
    let process = Process::start(world.manager().await);
    world.delete("m").await;
    let message = world.wait_for("m", "Deleting", "True", "CleanUpFailed").await;
    assert!(message.contains("ConnectFailed"), "{message}");
    cable.plug();
    world.gone("m").await;
    host.nothing_left().await;
    until_finalizers(&secrets, None).await;
    process.end().await;
}

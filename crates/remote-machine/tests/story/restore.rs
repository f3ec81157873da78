//! A pool and its machines come back from a backup, in the worst order.

use kube::ResourceExt as _;
use kube::api::{DeleteParams, ObjectMeta, Patch, PatchParams, PostParams};
use serde_json::json;

use crate::support::Host;
use crate::support::cable::Cable;
use crate::support::runs::SENTINEL;
use crate::world::{Process, World};

pub fn restored(saved: &ObjectMeta) -> ObjectMeta {
    let ObjectMeta { name, labels, annotations, finalizers, .. } = saved.clone();
    ObjectMeta { name, labels, annotations, finalizers, ..ObjectMeta::default() }
}

#[tokio::test]
async fn r36_a_restored_host_waits_for_its_machine_and_is_not_contacted_until_its_clean_up() {
    let (world, host) = (World::new().await, Host::start());
    let cable = Cable::to(host.port).await;
    let process = Process::start(world.manager().await);
    world.secret("h", "value", &host.key()).await;
    world.pooled_host("h", cable.port).await;
    world.machine_with("m", &[SENTINEL], json!({"pool": "p"})).await;
    world.ready("m").await;
    let mut pooled = world.host_is("h", "Reserved").await;
    let mut remote = world.remotes().get("m").await.unwrap();
    process.end().await;

    let no_finalizers = Patch::Merge(json!({"metadata": {"finalizers": null}}));
    world.remotes().patch("m", &PatchParams::default(), &no_finalizers).await.unwrap();
    world.delete("m").await;
    world.hosts().delete("h", &DeleteParams::default()).await.unwrap();
    (pooled.metadata, remote.metadata) = (restored(&pooled.metadata), restored(&remote.metadata));
    world.hosts().create(&PostParams::default(), &pooled).await.unwrap();
    world.machine_with("rival", &[SENTINEL], json!({"pool": "p"})).await;
    let sent = cable.sent();
    let process = Process::start(world.manager().await);
    let message = world.wait_for("rival", "HostReserved", "False", "NoFreeHost").await;
    assert!(message.contains("RemoteMachine m"), "{message}");

    let new = world.remotes().create(&PostParams::default(), &remote).await.unwrap();
    world.ready("m").await;
    let reserved = world.host_is("h", "Reserved").await.status.unwrap().machine_ref.unwrap();
    assert_eq!(reserved.uid, new.uid());
    let (before, after) = (remote.status.unwrap(), world.remotes().get("m").await.unwrap().status.unwrap());
    assert_eq!(after.host_key_fingerprints, before.host_key_fingerprints);
    assert_eq!(after.addresses, before.addresses);
    assert_eq!(cable.sent(), sent);

    // The rival can use the host only if it has been cleaned.
    world.delete("m").await;
    world.ready("rival").await;
    process.end().await;
}

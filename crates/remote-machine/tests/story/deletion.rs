//! A RemoteMachine is deleted in each of its states.

use std::time::{Duration, Instant};

use cluster_api::names::ANNOTATION_CONTROL_PLANE_HOOK as HOOK;
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt as _;
use kube::api::{Api, DeleteParams, Patch, PatchParams};
use serde_json::json;

use crate::support::cable::Cable;
use crate::support::runs::SENTINEL;
use crate::support::{Host, until};
use crate::world::{NS, Process, World};

#[tokio::test]
async fn r5_a_deletion_ends_or_a_condition_tells_why_it_does_not() {
    let (world, host) = (World::new().await, Host::start());
    let cable = Cable::to(host.port).await;
    let process = Process::start(world.manager().await);

    // Nothing was ever sent to the host, so it is not contacted.
    world.infrastructure(false).await;
    world.machine("early", &host, cable.port, &[SENTINEL], json!({})).await;
    world.wait_for("early", "BootstrapExecSucceeded", "False", "WaitingForInfrastructure").await;
    world.delete("early").await;
    world.gone("early").await;
    assert_eq!(cable.sent(), 0);
    world.infrastructure(true).await;

    // The bootstrap is in progress, and the Machine and its data are deleted first.
    world.machine("middle", &host, cable.port, &["sleep 1000", SENTINEL], json!({})).await;
    until("the run", || host.test("pgrep -f 'sleep [1]000' > /dev/null")).await;
    let machines: Api<cluster_api::Machine> = Api::namespaced(world.client.clone(), NS);
    machines.delete("middle", &DeleteParams::default()).await.unwrap();
    Api::<Secret>::namespaced(world.client.clone(), NS)
        .delete("middle-data", &DeleteParams::default())
        .await
        .unwrap();
    let started = Instant::now();
    world.delete("middle").await;
    world.gone("middle").await;
    assert!(started.elapsed() < Duration::from_secs(15));
    assert!(!host.test("pgrep -f 'sleep [1]000' > /dev/null || [ -e /etc/k0smotron ]"));

    // a control plane holds the Machine, and the RemoteMachine has lost its owner reference.
    world.machine("member", &host, cable.port, &[SENTINEL], json!({})).await;
    world.ready("member").await;
    let (merge, metadata) = (PatchParams::default(), |fields| Patch::Merge(json!({ "metadata": fields })));
    machines.patch("member", &merge, &metadata(json!({"annotations": {HOOK: ""}}))).await.unwrap();
    world.remotes().patch("member", &merge, &metadata(json!({"ownerReferences": null}))).await.unwrap();
    world.delete("member").await;
    let message = world.wait_for("member", "Deleting", "True", "CleaningUp").await;
    assert!(message.contains("member of etcd"), "{message}");
    machines.patch("member", &merge, &metadata(json!({"annotations": {HOOK: null}}))).await.unwrap();
    world.gone("member").await;

    // The host does not answer. The clean-up is repeated until the user sets an annotation, or skipped because of the
    // spec.
    for (name, spec) in [
        ("down", json!({})),
        ("skipped", json!({"cleanUpPolicy": "Skip"})),
        ("none", json!({"cleanUpCommands": []})),
    ] {
        world.machine(name, &host, cable.port, &[SENTINEL], spec).await;
        world.ready(name).await;
        cable.unplug();
        world.delete(name).await;
        if name == "down" {
            let message = world.wait_for(name, "Deleting", "True", "CleanUpFailed").await;
            assert!(message.contains("ConnectFailed"), "{message}");
            world.annotate(name, "k0smotron.io/skip-clean-up", "true").await;
        }
        world.gone(name).await;
        cable.plug();
        // This is the command that a condition of the next machine would name.
        host.sh("sh /var/lib/k0smotron/clean-up.sh");
    }
    assert!(world.events().await.contains("HostNotCleaned"));

    // The user lacks privileges. That is reported before anything is recorded or sent, so a deletion ends at once.
    host.add_user("guest", false);
    host.add_user_with_password("asked");
    for (name, spec) in
        [("denied", json!({"user": "guest"})), ("asked", json!({"user": "asked", "useSudo": true}))]
    {
        world.machine(name, &host, cable.port, &[SENTINEL], spec).await;
        let message = world.wait_for(name, "BootstrapExecSucceeded", "False", "PrivilegeDenied").await;
        assert!(message.contains("spec.useSudo"), "{message}");
        let remote = world.remotes().get(name).await.unwrap();
        assert!(!remote.annotations().contains_key("k0smotron.io/clean-up"));
        world.delete(name).await;
        world.gone(name).await;
        host.nothing_left().await;
    }
    process.end().await;
}

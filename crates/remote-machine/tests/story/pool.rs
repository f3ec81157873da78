//! Machines take their hosts from a pool, and give them back.

use std::time::Duration;

use kube::ResourceExt as _;
use kube::api::{Api, DeleteParams, ListParams, Patch, PatchParams};
use serde_json::json;
use testbed::faults::FaultHandle;

use crate::support::{Host, until};
use crate::world::{NS, Process, World, join};

#[tokio::test]
async fn r3_r4_a_pooled_host_serves_one_machine_after_another_and_returns_only_when_it_is_clean() {
    let (world, host) = (World::new().await, Host::start());
    host.add_k0s();
    world.secret("h", "value", &host.key()).await;
    let process = Process::start(world.manager().await);
    the_first_machine_gets_the_host_and_the_second_waits(&world, &host).await;
    process.end().await;

    lose_all_status(&world).await;
    let process = Process::start(world.manager().await);
    the_first_machine_keeps_its_host(&world).await;
    world.hosts().delete("h", &DeleteParams::default()).await.unwrap();
    world.wait_for("m1", "HostReserved", "False", "PooledMachineMissing").await;
    world.pooled_host("h", host.port).await;
    the_first_machine_keeps_its_host(&world).await;

    world.delete("m1").await;
    world.ready("m2").await;
    assert!(host.sh("cat /var/lib/k0smotron/owner").starts_with("story/m2/"));
    a_host_that_was_not_cleaned_waits_for_the_user(&world, &host).await;
    process.end().await;

    for writes in 1..=if testbed::is_long_run() { 8 } else { 2 } {
        a_manager_that_is_killed_again_and_again_uses_and_returns_the_host(&world, &host, writes).await;
    }
}

#[tokio::test]
async fn r60_only_commands_undo_another_provider_and_those_added_to_a_reserved_host_run() {
    let (world, host) = (World::new().await, Host::start());
    world.secret("h", "value", &host.key()).await;
    world.pooled_host("h", host.port).await;
    let machines: Api<cluster_api::Machine> = Api::namespaced(world.client.clone(), NS);
    let how = PatchParams::default();
    for (name, commands, reason) in
        [("m1", json!(null), "BootstrapNotUndone"), ("m2", json!(["rm /var/tmp/joined"]), "Clean")]
    {
        world
            .machine_with(name, &["touch /var/tmp/joined", join().last().unwrap()], json!({"pool": "p"}))
            .await;
        let of_kubeadm = json!({"spec": {"bootstrap": {"configRef": {"kind": "KubeadmConfig"}}}});
        machines.patch(name, &how, &Patch::Merge(of_kubeadm)).await.unwrap();
        let process = Process::start(world.manager().await);
        world.ready(name).await;
        let late = json!({"spec": {"machine": {"cleanUpCommands": commands}}});
        world.hosts().patch("h", &how, &Patch::Merge(late)).await.unwrap();
        // The manager must have seen the edit before the deletion, which another watch shows.
        process.end().await;
        world.delete(name).await;
        let process = Process::start(world.manager().await);
        world.gone(name).await;
        let conditions = world.host_is("h", "Free").await.status.unwrap().conditions;
        assert_eq!(conditions.iter().find(|it| it.type_ == "Clean").unwrap().reason, reason);
        assert_eq!(host.test("[ -e /var/tmp/joined ]"), commands.is_null());
        process.end().await;
    }
    assert!(world.events().await.contains("HostNotCleaned"));
}

async fn the_first_machine_gets_the_host_and_the_second_waits(world: &World, host: &Host) {
    let steps = [vec!["touch /var/tmp/begun; until [ -e /var/tmp/go ]; do sleep 0.1; done"], join()].concat();
    world.machine_with("m1", &steps, json!({"pool": "p"})).await;
    let message = world.wait_for("m1", "BootstrapExecSucceeded", "False", "NoFreeHost").await;
    assert!(message.starts_with("spec.pool: \"p\": no PooledRemoteMachine in namespace story"), "{message}");
    world.pooled_host("h", host.port).await;
    until("the first command", || host.test("[ -e /var/tmp/begun ]")).await;
    let status = world.remotes().get("m1").await.unwrap().status.unwrap();
    assert_eq!((&*status.addresses[0].address, status.initialization), ("127.0.0.1", None), "R-33");
    host.sh("touch /var/tmp/go");
    world.ready("m1").await;
    let machines: Api<cluster_api::Machine> = Api::namespaced(world.client.clone(), NS);
    assert_eq!(machines.get("m1").await.unwrap().labels()["host"], "h", "R-21");
    let pooled = world.host_is("h", "Reserved").await;
    assert_eq!(pooled.annotations()["k0smotron.io/ssh-host-key"], status.host_key_fingerprints[0]);

    world.machine_with("m2", &join(), json!({"pool": "p"})).await;
    let message = world.wait_for("m2", "BootstrapExecSucceeded", "False", "NoFreeHost").await;
    assert!(message.contains("h is reserved for RemoteMachine m1"), "{message}");
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert_eq!(world.requests(Duration::from_secs(2)).await, Vec::<String>::new());
}

/// As after `clusterctl move`.
async fn lose_all_status(world: &World) {
    let (how, none) = (PatchParams::default(), Patch::Merge(json!({"status": null})));
    let default = world.hosts().patch_status("h", &how, &none).await.unwrap().status.unwrap();
    assert_eq!((default.machine_ref, default.observed_generation), (None, None));
    for remote in world.remotes().list(&ListParams::default()).await.unwrap() {
        world.remotes().patch_status(&remote.name_any(), &how, &none).await.unwrap();
    }
}

async fn the_first_machine_keeps_its_host(world: &World) {
    assert_eq!(world.host_is("h", "Reserved").await.status.unwrap().machine_ref.unwrap().name, "m1");
    world.wait_for("m1", "HostReserved", "True", "Reserved").await;
    world.ready("m1").await;
    world.wait_for("m2", "HostReserved", "False", "NoFreeHost").await;
}

async fn a_host_that_was_not_cleaned_waits_for_the_user(world: &World, host: &Host) {
    host.sh("touch /run/reset-fails");
    world.delete("m2").await;
    world.wait_for("m2", "Deleting", "True", "CleanUpFailed").await;
    world.host_is("h", "Reserved").await;
    world.annotate("m2", "k0smotron.io/skip-clean-up", "true").await;
    world.gone("m2").await;
    world.host_is("h", "NotClean").await;
    lose_all_status(world).await;
    world.machine_with("m3", &join(), json!({"pool": "p"})).await;
    let message = world.wait_for("m3", "BootstrapExecSucceeded", "False", "NoFreeHost").await;
    assert!(message.contains("h is not clean") && message.contains("mark-clean"), "{message}");
    host.sh("rm /run/reset-fails; sh /var/lib/k0smotron/clean-up.sh");
    world.annotate_host("h", "k0smotron.io/mark-clean", "true").await;
    world.ready("m3").await;

    // Somebody removes the finalizer by hand.
    let forced = json!({"metadata": {"finalizers": null, "annotations": {"cluster.x-k8s.io/paused": ""}}});
    world.remotes().patch("m3", &PatchParams::default(), &Patch::Merge(forced)).await.unwrap();
    world.delete("m3").await;
    world.host_is("h", "NotClean").await;
    host.sh("sh /var/lib/k0smotron/clean-up.sh");
    world.annotate_host("h", "k0smotron.io/mark-clean", "true").await;
    world.host_is("h", "Free").await;
    let events = world.events().await;
    for reason in ["NoFreeHost", "HostReserved", "HostReturned", "ReservationRestored", "MarkedClean"] {
        assert!(events.contains(reason), "{reason} is not among\n{events}");
    }
}

async fn a_manager_that_is_killed_again_and_again_uses_and_returns_the_host(
    world: &World,
    host: &Host,
    writes: usize,
) {
    let name = format!("killed-{writes}");
    world.machine_with(&name, &join(), json!({"pool": "p"})).await;
    let kills = killed_until(world, writes, world.ready(&name)).await;
    assert!(kills >= 5 / writes, "killed only {kills} times");
    assert_eq!(host.sh("cat /var/lib/k0s/installs"), "installed\n");
    world.delete(&name).await;
    killed_until(world, writes, async {
        world.gone(&name).await;
        world.host_is("h", "Free").await;
    })
    .await;
    assert!(!host.test("[ -e /var/lib/k0smotron ] || [ -e /var/lib/k0s ]"));
}

/// Runs managers, each for this number of writes, until the goal is reached. Returns how many were killed.
async fn killed_until(world: &World, writes: usize, goal: impl Future<Output = ()>) -> usize {
    let mut goal = Box::pin(goal);
    let (mut kills, mut reports) = (0, 0);
    loop {
        let faults = FaultHandle::new();
        faults.events_do_not_count();
        faults.cut_after_write(writes + reports);
        let process = Process::start(world.faulty_manager(&faults).await);
        let reached = tokio::select! {
            () = &mut goal => true,
            () = faults.until_cut() => false,
        };
        process.end().await;
        if reached {
            return kills;
        }
        kills += 1;
        // Each manager reports anew how far its connection to the host is. If that is all it could do, the next one
        // gets one more write.
        let only_reported =
            faults.writes().iter().all(|write| write.full_resource() == "remotemachines/status");
        reports = if only_reported { reports + 1 } else { 0 };
    }
}

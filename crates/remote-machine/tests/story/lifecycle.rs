//! A host becomes a Machine and is cleaned again, also by a manager that is interrupted.

use std::time::{Duration, Instant};

use kube::ResourceExt as _;
use kube::api::Api;
use serde_json::json;
use testbed::faults::FaultHandle;

use crate::support::Host;
use crate::world::{MANAGER, NS, Process, World, join};

#[tokio::test]
async fn a_host_becomes_a_machine_without_needless_requests_and_is_cleaned_for_a_second_one() {
    let (world, host) = (World::new().await, Host::start());
    host.add_k0s();
    let before = host.sh("find /etc /run /var/lib -not -path '/run/sshd*' | sort");
    let process = Process::start(world.manager().await);
    world.machine("m1", &host, host.port, &join(), json!({})).await;
    world.ready("m1").await;
    let remote = world.remotes().get("m1").await.unwrap();
    let status = remote.status.clone().unwrap();
    assert_eq!(
        remote.spec.provider_id.as_deref(),
        Some(&*format!("remote-machine://127.0.0.1:{}", host.port))
    );
    assert_eq!(status.initialization.unwrap().provisioned, Some(true));
    let first = serde_json::to_value(&status.addresses[0]).unwrap();
    assert_eq!(first, json!({"type": "ExternalIP", "address": "127.0.0.1"}), "R-25");
    assert_eq!(status.node_info.unwrap().operating_system.as_deref(), Some("linux"));
    assert!(status.host_key_fingerprints[0].starts_with("SHA256:"));
    assert_eq!(status.run.unwrap().phase.as_deref(), Some("Done"));
    let machine: Api<cluster_api::Machine> = Api::namespaced(world.client.clone(), NS);
    assert_eq!(machine.get("m1").await.unwrap().labels().get("rack").map(String::as_str), Some("r1"), "R-21");

    // Nothing is requested while nothing changes, and a restart writes nothing.
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert_eq!(world.requests(Duration::from_secs(3)).await, Vec::<String>::new());
    process.end().await;
    let before_restart = world.bed.audit().unwrap().len();
    let process = Process::start(world.manager().await);
    tokio::time::sleep(Duration::from_secs(3)).await;
    let writes: Vec<_> = world.bed.audit().unwrap()[before_restart..]
        .iter()
        .filter(|e| e.user == MANAGER && e.is_write())
        .map(|e| e.uri.clone())
        .collect();
    assert_eq!(writes, Vec::<String>::new());

    // A second machine names the same host by mistake. It is refused, and its deletion changes nothing there.
    let in_use = || host.sh("find /etc /run /var/lib -not -path '/run/sshd*' | sort; pgrep -x k0s");
    let used = in_use();
    world.machine("m2", &host, host.port, &join(), json!({})).await;
    let message = world.wait_for("m2", "BootstrapExecSucceeded", "False", "HostNotClean").await;
    assert!(message.contains("belongs to RemoteMachine story/m1"), "{message}");
    world.delete("m2").await;
    world.gone("m2").await;
    assert_eq!(in_use(), used);
    // The same is true of a copy, whose manifest contains the provider ID of the original. Here the host has a mark of
    // an earlier release, which names nobody after a move. Deleting the original cleans the host all the same.
    host.sh("echo uid-before-the-move > /var/lib/k0smotron/owner");
    world.machine("copy", &host, host.port, &join(), json!({"providerID": remote.spec.provider_id})).await;
    world.ready("copy").await;
    world.delete("copy").await;
    world.gone("copy").await;
    assert_eq!(in_use(), used);

    world.delete("m1").await;
    world.gone("m1").await;
    assert_eq!(host.sh("find /etc /run /var/lib -not -path '/run/sshd*' | sort"), before, "R-13");
    world.machine("m2", &host, host.port, &join(), json!({})).await;
    world.ready("m2").await;
    assert_eq!(host.sh("cat /var/lib/k0s/installs"), "installed\n");
    // A third machine takes the host because of an annotation. That only allows to take it from the second one.
    world.machine("m3", &host, host.port, &join(), json!({})).await;
    world.wait_for("m3", "BootstrapExecSucceeded", "False", "HostNotClean").await;
    host.sh("touch /run/reset-fails");
    world.annotate("m3", "k0smotron.io/force-provision", "true").await;
    world.annotate("m3", "k0smotron.io/retry-provision", "true").await;
    world.wait_for("m3", "BootstrapExecSucceeded", "False", "CleanUpFailed").await;
    let force =
        world.remotes().get("m3").await.unwrap().annotations()["k0smotron.io/force-provision"].clone();
    assert!(force.starts_with("story/m2/"), "{force}");
    host.sh("rm /run/reset-fails");
    world.annotate("m3", "k0smotron.io/retry-provision", "true").await;
    world.ready("m3").await;
    let m3 = world.remotes().get("m3").await.unwrap();
    assert!(!m3.annotations().contains_key("k0smotron.io/force-provision"));
    let events = world.events().await;
    for reason in ["HostKeyLearned", "RunStarted", "Provisioned", "CleanUpStarted", "Released"] {
        assert!(events.contains(reason), "{reason} is not among\n{events}");
    }
    assert!(!events.contains("super-secret"), "R-6");
    process.end().await;
}

#[tokio::test]
async fn r2_a_manager_that_is_interrupted_after_any_write_ends_with_the_same_result() {
    let (world, host) = (World::new().await, Host::start());
    host.add_k0s();
    let stride = if testbed::is_long_run() { 1 } else { 4 };
    for n in (1..).map(|round| round * stride) {
        let name = format!("m{n}");
        let faults = FaultHandle::new();
        faults.cut_after_write(n);
        let cut = world.faulty_manager(&faults).await;
        let process = Process::start(cut);
        world.machine(&name, &host, host.port, &join(), json!({})).await;
        let end = Instant::now() + Duration::from_secs(30);
        while !faults.is_cut()
            && Instant::now() < end
            && world.condition(&name, "Ready").await.is_none_or(|(is, ..)| is != "True")
        {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        let whole = !faults.is_cut();
        process.end().await;
        let process = Process::start(world.manager().await);
        world.ready(&name).await;
        assert_eq!(host.sh("cat /var/lib/k0s/installs"), "installed\n", "interrupted after write {n}");
        world.delete(&name).await;
        world.gone(&name).await;
        assert!(!host.test("[ -e /etc/k0smotron ] || [ -e /var/lib/k0s ]"));
        process.end().await;
        if whole {
            assert!(n > 4, "the story has more writes than {n}");
            return;
        }
    }
}

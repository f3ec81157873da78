//! Hosts that only a jump host reaches. Every sshd has its default limits.

use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt as _;
use kube::api::{Api, DeleteParams, PostParams};
use serde_json::{Value, json};

use crate::restore::restored;
use crate::support::runs::SENTINEL;
use crate::support::{Host, until};
use crate::world::{NS, Process, World};

const BOOTSTRAP: &str = "BootstrapExecSucceeded";

/// Stores the keys of both hops, and returns the fields that lead to the host.
async fn way_to(world: &World, name: &str, host: &Host, jump: &Host) -> Value {
    world.secret(name, "value", &host.key()).await;
    world.secret("jump", "value", &jump.key()).await;
    let fields = |it: &Host, key| json!({"address": it.sshd.address.ip(), "port": it.port, "sshKeyRef": {"name": key}});
    let mut spec = fields(host, name);
    spec["jumpHost"] = fields(jump, "jump");
    spec
}

#[tokio::test]
#[ignore = "needs root, and starts 21 SSH servers; run sudo hack/test long"]
async fn long_run_r46_twenty_hosts_behind_one_jump_host_are_bootstrapped_at_once() {
    let (world, jump) = (World::new().await, Host::jump_host(""));
    let hosts: Vec<_> = (1..=20).map(|number| (format!("m{number}"), jump.behind(number))).collect();
    // No bootstrap ends before all have begun.
    let meeting = tempfile::tempdir().unwrap();
    for (name, host) in &hosts {
        let place = meeting.path().display();
        let meet = format!("cd {place} && touch {name} && until set -- *; [ $# = 20 ]; do sleep 1; done");
        world.machine_with(name, &[&meet, SENTINEL], way_to(&world, name, host, &jump).await).await;
    }
    let process = Process::start(world.manager().await);
    for (name, host) in &hosts {
        world.ready(name).await;
        assert_eq!(host.sh("cat /etc/k0s.token"), "super-secret-join-token");
    }
    let (events, log) = (world.events().await, jump.read_log("sshd.log"));
    assert!(!events.contains("Failed") && !log.contains("MaxStartups"), "{events}{log}");
    assert!(!jump.test("[ -e /etc/k0s.token ]"));
    process.end().await;
}

#[tokio::test]
async fn r45_a_pooled_host_survives_a_killed_hop_and_a_move_and_is_cleaned_when_both_new_keys_are_accepted() {
    let (world, jump) = (World::new().await, Host::jump_host(""));
    let host = jump.behind(1);
    let process = Process::start(world.manager().await);
    let machine = way_to(&world, "h", &host, &jump).await;
    world
        .apply(json!({
            "apiVersion": "infrastructure.cluster.x-k8s.io/v1beta2", "kind": "PooledRemoteMachine",
            "metadata": {"name": "h", "namespace": NS},
            "spec": {"pool": "p", "failureDomain": "east", "machine": machine},
        }))
        .await;
    let slow = "echo once >> /var/tmp/ran; until [ -e /var/tmp/go ]; do sleep 0.2; done";
    world.machine_with("m", &[slow, SENTINEL], json!({"pool": "p"})).await;
    until("the command runs", || host.test("[ -e /var/tmp/ran ]")).await;
    jump.sshd.kill_connections();
    let message = world.wait_for("m", BOOTSTRAP, "False", "ConnectFailed").await;
    assert!(message.contains(&format!("jump host {}", jump.sshd.address)), "{message}");
    host.sh("touch /var/tmp/go");
    world.ready("m").await;
    assert_eq!(host.sh("cat /var/tmp/ran"), "once\n");
    let secret = Api::<Secret>::namespaced(world.client.clone(), NS).get("jump").await.unwrap();
    assert_eq!(secret.finalizers(), ["k0smotron.io/key-in-use"]);

    // What clusterctl move does: the copies have new uids and no status.
    let (mut pooled, mut remote) =
        (world.host_is("h", "Reserved").await, world.remotes().get("m").await.unwrap());
    let known = "k0smotron.io/jump-host-key";
    let first_key = remote.annotations()[known].clone();
    assert_eq!(pooled.annotations()[known], first_key);
    world.hosts().delete("h", &DeleteParams::default()).await.unwrap();
    world.annotate("m", "clusterctl.cluster.x-k8s.io/delete-for-move", "").await;
    world.delete("m").await;
    world.gone("m").await;
    jump.sshd.kill_connections();
    jump.change_host_key();
    host.change_host_key();
    (pooled.metadata, remote.metadata) = (restored(&pooled.metadata), restored(&remote.metadata));
    world.hosts().create(&PostParams::default(), &pooled).await.unwrap();
    world.host_is("h", "AddressInUse").await;
    world.remotes().create(&PostParams::default(), &remote).await.unwrap();
    world.ready("m").await;
    world.host_is("h", "Reserved").await;
    assert_eq!(
        world.remotes().get("m").await.unwrap().status.unwrap().failure_domain.as_deref(),
        Some("east")
    );

    world.delete("m").await;
    for accept in ["k0smotron.io/accept-new-jump-host-key", "k0smotron.io/accept-new-host-key"] {
        let asks = async {
            while !world.wait_for("m", "Deleting", "True", "CleanUpFailed").await.contains(accept) {}
        };
        tokio::time::timeout(std::time::Duration::from_mins(1), asks).await.expect(accept);
        assert!(host.test("[ -e /etc/k0s.token ]"));
        world.annotate("m", accept, "true").await;
    }
    world.gone("m").await;
    assert!(!host.test("[ -e /etc/k0s.token ]"));
    assert_ne!(world.host_is("h", "Free").await.annotations()[known], first_key);
    process.end().await;
}

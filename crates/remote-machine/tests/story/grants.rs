//! Teams in other namespaces take hosts from the platform's pool.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::{StreamExt as _, stream};
use kube::ResourceExt as _;
use kube::api::{ListParams, Patch, PatchParams};
use serde_json::{Value, json};
use testbed::faults::{Fault, FaultHandle, Rule};
use tokio::net::TcpListener;

use crate::support::Host;
use crate::world::{NS, Process, World, join};

const HAS_K0S: &str = "[ -e /var/lib/k0smotron ] || [ -e /var/lib/k0s ] || [ -e /etc/k0s.token ]";

fn from_pool() -> Value {
    json!({"pool": "p", "poolNamespace": NS})
}

async fn grant(team: &World, limit: u8) {
    team.apply(json!({
        "apiVersion": "infrastructure.cluster.x-k8s.io/v1beta2", "kind": "PoolGrant",
        "metadata": {"name": team.ns, "namespace": NS}, "spec": {"pool": "p", "namespace": team.ns, "limit": limit},
    }))
    .await;
}

async fn edit(team: &World, name: &str, patch: Value) {
    team.remotes().patch(name, &PatchParams::default(), &Patch::Merge(patch)).await.unwrap();
}

async fn is_refused(team: &World, name: &str, why: &str) {
    for _ in 0..150 {
        if team.wait_for(name, "HostReserved", "False", "NoFreeHost").await.contains(why) {
            return;
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    panic!("{name} is not told {why:?}: {:?}", team.condition(name, "HostReserved").await);
}

/// All that the team can read of its RemoteMachines.
async fn visible(team: &World) -> String {
    json!(team.remotes().list(&ListParams::default()).await.unwrap().items).to_string() + &team.events().await
}

#[tokio::test]
async fn r62_r63_whatever_a_team_edits_its_host_is_cleaned_and_passes_on_only_with_permission() {
    let (platform, host) = (World::new().await, Host::start());
    let (red, blue) = (platform.team("team-red").await, platform.team("team-blue").await);
    host.add_k0s();
    platform.secret("platform-key", "value", &host.key()).await;
    platform.pooled_host("platform-key", host.port).await;
    let process = Process::start(platform.manager().await);
    red.machine_with("m1", &join(), from_pool()).await;
    is_refused(&red, "m1", "no PoolGrant").await;
    grant(&red, 1).await;
    grant(&blue, 1).await;
    red.ready("m1").await;
    assert!(host.test(HAS_K0S));
    assert!(!visible(&red).await.contains("sshKeyRef"));
    let lent = platform.host_is("platform-key", "Reserved").await;
    for annotations in [lent.annotations(), red.remotes().get("m1").await.unwrap().annotations()] {
        assert!(annotations.contains_key("clusterctl.cluster.x-k8s.io/block-move"));
    }

    // Blue claims red's host in every way that it can, and red sends the manager to a server of its own.
    let elsewhere = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = elsewhere.local_addr().unwrap().port();
    let reds = red.remotes().get("m1").await.unwrap();
    blue.machine_with("m1", &join(), json!(reds.spec)).await;
    edit(&blue, "m1", json!({"metadata": {"annotations": {"k0smotron.io/pooled-machine": "platform-key"}}}))
        .await;
    blue.wait_for("m1", "HostReserved", "False", "PooledMachineMissing").await;
    blue.delete("m1").await;
    blue.gone("m1").await;
    assert!(host.test(HAS_K0S));
    let lies = json!({
        "metadata": {"annotations": {
            "k0smotron.io/clean-up": null, "k0smotron.io/host-owner": null, "k0smotron.io/ssh-host-key": null,
            "k0smotron.io/accept-new-host-key": "true", "k0smotron.io/pooled-machine": "another",
            "clusterctl.cluster.x-k8s.io/delete-for-move": "",
        }},
        "spec": {
            "port": port, "jumpHost": {"address": "127.0.0.1", "port": port}, "hostKeyPolicy": "Insecure",
            "sshKeyRef": {"name": "platform-key"}, "cleanUpCommands": [], "providerID": null,
        },
    });
    edit(&red, "m1", lies).await;
    let nothing = Patch::Merge(json!({"status": null}));
    red.remotes().patch_status("m1", &PatchParams::default(), &nothing).await.unwrap();
    red.ready("m1").await;
    red.delete("m1").await;
    red.gone("m1").await;
    platform.host_is("platform-key", "Used").await;
    assert!(!host.test(HAS_K0S));

    blue.machine_with("m2", &join(), from_pool()).await;
    is_refused(&blue, "m2", "has no free host").await;
    let skip = json!({"metadata": {"annotations": {"k0smotron.io/skip-clean-up": "true"}}});
    let force = json!({"metadata": {"finalizers": null}, "spec": {"poolNamespace": null}});
    for (name, is_forced) in [("m3", false), ("m4", true)] {
        red.machine_with(name, &join(), from_pool()).await;
        red.ready(name).await;
        red.annotate(name, "cluster.x-k8s.io/paused", "true").await;
        red.delete(name).await;
        edit(&red, name, if is_forced { force.clone() } else { skip.clone() }).await;
        if !is_forced {
            edit(&red, name, json!({"metadata": {"annotations": {"cluster.x-k8s.io/paused": null}}})).await;
        }
        red.gone(name).await;
        platform.host_is("platform-key", "Used").await;
        assert!(!host.test(HAS_K0S), "{name}");
    }

    // The platform is wrong: the host still has a mark of red.
    host.sh("mkdir /var/lib/k0smotron && echo team-red/m4/uid > /var/lib/k0smotron/owner");
    host.change_host_key();
    platform.annotate_host("platform-key", "k0smotron.io/mark-reinstalled", "true").await;
    blue.wait_for("m2", "BootstrapExecSucceeded", "False", "HostNotClean").await;
    host.sh("rm -r /var/lib/k0smotron");
    blue.annotate("m2", "k0smotron.io/retry-provision", "true").await;
    blue.ready("m2").await;
    assert!(!visible(&blue).await.contains("team-red") && !visible(&red).await.contains("team-blue"));
    assert!(tokio::time::timeout(Duration::from_millis(10), elsewhere.accept()).await.is_err());
    process.end().await;
}

/// There are no SSH keys, so a Machine gets as far as having its host.
#[tokio::test]
async fn r62_racing_teams_get_different_hosts_and_no_more_than_their_limits() {
    let platform = World::new().await;
    let teams = [(platform.team("red").await, 3), (platform.team("blue").await, 5)];
    for number in 1..=12 {
        platform.pooled_host(&format!("h{number}"), number).await;
    }
    let (names, steps): (Vec<_>, _) = ((0..8).map(|number| format!("m{number}")).collect(), join());
    for (team, limit) in &teams {
        grant(team, *limit).await;
        stream::iter(&names)
            .for_each_concurrent(8, |name| team.machine_with(name, &steps, from_pool()))
            .await;
    }
    let faults = FaultHandle::new();
    for fault in [Fault::Status(409), Fault::LostAnswer] {
        faults.fail(Rule::every(fault).resource("pooledremotemachines/status").times(8));
    }
    let process = Process::start(platform.faulty_manager(&faults).await);
    let mut users = BTreeMap::new();
    for (team, limit) in &teams {
        for name in &names {
            for attempt in 0.. {
                let remote = team.remotes().get(name).await.unwrap();
                let (_, _, message) = team.condition(name, "HostReserved").await.unwrap_or_default();
                if remote.spec.address.is_some() {
                    assert_eq!(users.insert(remote.spec.port, (team.ns.to_owned(), name.clone())), None);
                    break;
                }
                if message.contains("has reached its limit") {
                    break;
                }
                assert!(attempt < 300, "{name}: {message}");
                tokio::time::sleep(Duration::from_millis(200)).await;
            }
        }
        assert_eq!(users.values().filter(|(ns, _)| ns == team.ns).count(), usize::from(*limit));
    }
    process.end().await;
    for host in platform.hosts().list(&ListParams::default()).await.unwrap() {
        let reserved = host.status.filter(|it| it.reserved == Some(true)).and_then(|it| it.machine_ref);
        assert_eq!(reserved.map(|to| (to.namespace, to.name)), users.remove(&host.spec.machine.port));
    }
}

//! What follows from an observation, and what the bootstrap data looks like. The numbers in `rule_...` are those of the
//! rules in `decide.rs`.
#![allow(clippy::needless_pass_by_value)] // literal values are handed over

use bootstrap_data::{NodeSetup, cloud_config, shell};
use cluster_api::Validate as _;
use pki::SecretBytes;
use reconcile::Effect;
use serde_json::{Value, json};

use super::decide::{Start, Step, Wait, decide, start};
use super::plan::plan;
use super::setup::{Secrets, ours};
use super::{Action, Observed, address};
use crate::host::{content::Data, decide::HostStep, parts::Parts, setup::setup, testing::merge};

mod node_address;
mod server_files;

const NOW: &str = "2026-01-01T00:00:00Z";

/// A first controller that has the lock and needs nothing more, with some facts changed.
fn first(changes: Value) -> Observed {
    changed(json!({}), changes)
}

/// A controller that joins and needs nothing more, with some facts changed.
pub(super) fn joining(changes: Value) -> Observed {
    let peers = [member("InternalIP", "10.0.0.2")];
    changed(json!({"lock": null, "peers": peers, "workload": {"Yes": null}}), changes)
}

fn changed(role: Value, changes: Value) -> Observed {
    let mut value = json!({
        "now": NOW,
        "config": {"name": "config", "namespace": "ns", "uid": "u1"},
        "owner": {"name": "m1", "cluster": "c1", "version": "v1.34.1", "held": true},
        "cluster": {"name": "c1", "uid": "u2", "infrastructureProvisioned": true, "endpoint": "10.0.0.1:6443"},
        "missing": [], "missingKeys": [], "peers": [], "lock": "m1",
    });
    merge(&mut value, role);
    merge(&mut value, changes);
    let mut observed: Observed = serde_json::from_value(value).unwrap();
    observed.host.errors = observed.host.config.spec.errors();
    observed
}

fn member(type_: &str, address: &str) -> Value {
    json!({"name": "m0", "joinedAt": NOW, "addresses": [{"type": type_, "address": address}]})
}

pub(super) fn spec(spec: Value) -> Value {
    json!({"config": {"spec": spec}})
}

#[track_caller]
fn assert_refused(observed: Observed, reason: &str, text: &str) {
    let plan = plan(&observed);
    let condition = &plan.conditions[0];
    assert_eq!((&*condition.reason, &*plan.effects), (reason, &[][..]));
    assert!(condition.message.contains(text), "{}", condition.message);
}

#[test]
fn rule_3_the_token_stays_valid_until_the_controller_has_joined_or_is_released() {
    let data = json!({"ours": true, "complete": true, "token": {"id": "abcdef", "expires": NOW}});
    let step = |owner: Value| decide(&joining(json!({"data": data, "owner": owner})));
    assert_eq!(step(json!({"deleting": true})), Step::Host(HostStep::ExtendToken));
    assert_eq!(step(json!({"deleting": true, "held": false})), Step::Host(HostStep::RemoveToken));
    assert_eq!(step(json!({"joined": true})), Step::Host(HostStep::RemoveToken));
}

#[test]
fn rules_4_and_5_a_machine_that_has_joined_or_is_being_deleted_gets_no_data() {
    for role in [first, joining] {
        assert_refused(role(json!({"owner": {"joined": true}})), "Joined", "has joined");
        assert_refused(role(json!({"owner": {"deleting": true}})), "MachineDeleting", "being deleted");
    }
}

fn flatcar() -> Value {
    json!({"type": "ignition", "ignition": {"variant": "flatcar", "version": "1.1.0"}})
}

#[test]
fn rule_6_what_cannot_work_is_refused_with_its_field() {
    for (bad, text) in [
        (
            json!({"tunneling": {"enabled": true, "serverAddress": "a:1"}}),
            "spec.tunneling.serverAddress: \"a:1\"",
        ),
        (json!({"tunneling": {"enabled": true, "serverNodePort": 31443}}), "is also the serverNodePort"),
        (json!({"provisioner": {"type": "ignition"}}), "spec.provisioner.ignition: is required"),
        (
            json!({"provisioner": flatcar(), "k0s": {"spec": {"api": {"address": "{{ ds.meta_data.local_ipv4 }}"}}}}),
            "spec.k0s: uses instance data of cloud-init",
        ),
        (json!({"provisioner": {"platform": "windows"}}), "use linux"),
        (json!({"k0s": {"kind": "Pod"}}), "spec.k0s.kind: \"Pod\""),
        (json!({"k0s": {"spec": {"apy": {}}}}), "spec.k0s.spec.apy: k0s v1.34.1+k0s.0 does not know"),
        (
            json!({"version": "v1.33.1", "k0s": {"spec": {"scheduler": {"rawArgs": []}}}}),
            "spec.k0s.spec.scheduler.rawArgs",
        ),
        (
            json!({"provisioner": {"customUserDataRef": {"secretRef": {"name": "../x", "key": "k"}}}}),
            "secretRef.name: \"../x\"",
        ),
        (json!({"version": "latest"}), "spec.version: \"latest\""),
        (json!({"args": ["--data-dir=k0s"]}), "spec.args: \"k0s\""),
        (json!({"files": [{"path": "a", "content": ""}]}), "spec.files[0].path: \"a\""),
    ] {
        assert_refused(first(spec(bad)), "InvalidSpec", text);
    }
    assert_refused(first(json!({"owner": {"pool": true}})), "InvalidSpec", "MachinePool");
}

#[test]
fn r4_a_database_that_would_survive_the_clean_up_is_refused_on_a_remote_machine() {
    let kine = |source: &str| json!({"type": "kine", "kine": {"dataSource": source}});
    for (storage, refused) in [
        (json!({"type": "kine"}), Some("/var/lib/k0s/db/state.db")),
        (kine("sqlite:///mnt/state.db?mode=rwc"), Some("/mnt/state.db")),
        (kine("sqlite://file:/data/db/state.db?mode=rwc"), None),
        (kine("postgres://db"), None),
        (kine("nats://"), Some("/tmp/nats")),
        (kine("nats://?dataDir=/data/db"), None),
        (kine("nats://n?noEmbed"), None),
        (json!({"type": "kine", "kine": {"rawArgs": ["--endpoint=sqlite:///mnt/db"]}}), Some("/mnt/db")),
        (json!({"etcd": {"extraArgs": {"data-dir": "/data2"}}}), Some("/data2")),
        (json!({"etcd": {"extraArgs": {"wal-dir": "/data/wal"}}}), Some("/data/wal")),
        (json!({"etcd": {"rawArgs": ["--wal-dir", "/wal"]}}), Some("/wal")),
    ] {
        let spec = json!({"args": ["--data-dir=/data"], "k0s": {"spec": {"storage": storage}}});
        let on = |remote| first(json!({"config": {"spec": spec}, "owner": {"remote": remote}}));
        assert!(!plan(&on(false)).effects.is_empty(), "{storage}");
        match refused {
            Some(place) => assert_refused(on(true), "InvalidSpec", place),
            None => assert!(!plan(&on(true)).effects.is_empty(), "{storage}"),
        }
    }
}

#[test]
fn rules_7_and_8_the_lock_is_not_taken_while_anything_is_missing() {
    assert_refused(
        first(json!({"lock": null, "cluster": {"endpoint": null}})),
        "WaitingForEndpoint",
        "Cluster",
    );
    assert_refused(first(json!({"lock": null, "missingKeys": ["c1-sa"]})), "WaitingForKeys", "c1-sa");
    assert_refused(first(json!({"lock": null, "lacksTunnel": true})), "WaitingForKeys", "c1-frp-token");
    let missing = json!([{"field": "spec.files[0].contentFrom", "what": "Secret ns/s"}]);
    assert_refused(first(json!({"lock": null, "missing": missing})), "WaitingForContent", "ns/s");
}

#[test]
fn rule_9_the_lock_comes_before_the_data_and_both_are_decided_on_live_reads() {
    let locking = plan(&first(json!({"lock": null})));
    let [Effect::Create(lock)] = &*locking.effects else { panic!("{locking:?}") };
    assert_eq!(
        json!(lock),
        json!({
            "apiVersion": "v1", "kind": "ConfigMap", "data": {"machine": "m1"},
            "metadata": {
                "name": "c1-k0s-init", "namespace": "ns",
                "labels": {"cluster.x-k8s.io/cluster-name": "c1", "app.kubernetes.io/component": "bootstrap"},
                "ownerReferences": [{"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Cluster", "name": "c1", "uid": "u2"}],
            },
        })
    );
    let making = plan(&first(json!({})));
    assert_eq!(making.effects, [Effect::Act(Action::MakeData(Start::Initialize))]);
    assert!(locking.disruptive && making.disruptive);
}

#[test]
fn rule_9_another_controller_with_the_lock_or_with_data_is_waited_for() {
    let with_data = json!([{"name": "m0", "hasData": true, "deleting": true}]);
    for (changes, text) in [
        (json!({"lock": "m0", "peers": [{"name": "m0"}]}), "until Machine m0"),
        (json!({"lock": null, "peers": with_data}), "until Machine m0"),
        (json!({"peers": with_data}), "until Machine m0"),
        (json!({"lock": "m0"}), "delete ConfigMap c1-k0s-init"),
    ] {
        assert_refused(first(changes), "WaitingForFirstController", text);
    }
}

#[test]
fn c4_a_cluster_that_has_run_is_not_initialized_again_even_by_the_holder_of_the_lock() {
    for sign in [
        json!({"cluster": {"controlPlaneInitialized": true}}),
        json!({"cluster": {"id": "kube-system:1"}}),
        json!({"peers": [{"name": "m0", "joinedAt": "left"}]}),
    ] {
        assert_eq!(decide(&first(sign)), Step::Wait(Wait::Member));
    }
}

#[test]
fn rules_10_to_12_a_join_needs_shared_storage_an_answer_and_an_address() {
    let kine = |kine: Value| spec(json!({"k0s": {"spec": {"storage": {"type": "kine", "kine": kine}}}}));
    assert_refused(joining(spec(json!({"args": ["--single"]}))), "InvalidSpec", "--single");
    assert_refused(joining(kine(json!({}))), "InvalidSpec", "storage.type");
    let silent = json!({"workload": {"Yes": null, "No": "timeout"}});
    assert_refused(joining(silent), "WorkloadClusterUnreachable", "timeout");
    let unknown = json!({"peers": [member("Hostname", "m0")]});
    assert_refused(joining(unknown), "WaitingForController", "https://10.0.0.1:9443");
    assert_eq!(decide(&joining(kine(json!({"dataSource": "postgres://db"})))), Step::MakeData(Start::Join));
}

#[test]
fn rule_10_without_a_control_plane_a_controller_can_only_be_the_first() {
    let alone = json!({"owner": {"held": false}});
    assert_eq!(decide(&first(alone.clone())), Step::MakeData(Start::Initialize));
    assert_refused(joining(alone), "InvalidSpec", "K0sControlPlane");
}

#[test]
fn c35_the_endpoint_is_tried_first_but_used_only_if_it_answers() {
    let (mut deleting, mut left) = (member("InternalIP", "10.0.0.5"), member("InternalIP", "10.0.0.6"));
    deleting["deleting"] = json!(true);
    left["joinedAt"] = json!("left");
    let mut observed = joining(json!({
        "cluster": {"endpoint": "[fd00::1]:6443"},
        "config": {"spec": {"k0s": {"spec": {"api": {"k0sApiPort": 9444}}}}},
        "peers": [left, deleting, member("ExternalIP", "192.0.2.4"), member("InternalIP", "fd00::3"),
            member("InternalIP", "10.0.0.2")],
    }));
    let urls = ["[fd00::1]", "10.0.0.2", "[fd00::3]", "192.0.2.4", "10.0.0.5"]
        .map(|host| format!("https://{host}:9444"));
    assert_eq!(address::candidates(&observed), urls);
    assert_eq!(address::choose(&observed).as_ref(), Some(&urls[1]));
    observed.answering = Some(urls[3].clone());
    assert_eq!(address::choose(&observed), observed.answering);
    assert_eq!(decide(&joining(json!({"peers": [deleting]}))), Step::MakeData(Start::Join));
}

fn data(observed: Observed) -> NodeSetup {
    let (host, start) = (&observed.host, start(&observed));
    let names = start.key_pairs(false).iter().flat_map(|(_, public, private)| [*public, *private]);
    let secrets = Secrets {
        keys: names.map(|name| (name.to_owned(), SecretBytes::new(name))).collect(),
        token: (start == Start::Join).then(|| SecretBytes::new("TOKEN")),
        tunnel: None,
    };
    let parts = Parts::new(&host.config.spec, host.owner.as_ref().unwrap(), None).unwrap();
    let ours = ours(&parts, &host.config.spec.config, host.endpoint().unwrap(), secrets).unwrap();
    setup(&parts, &Data::new(), ours, false).unwrap()
}

/// What cloud-init gets, as a person has approved it.
#[test]
fn the_user_data_of_controllers() {
    let common = spec(json!({
        "k0s": {"spec": {"telemetry": {"enabled": false}, "api": {"externalAddress": "10.0.0.1"}}},
        "args": ["--enable-worker", "--labels=a=b"], "files": [{"path": "/etc/one", "content": "1"}],
        "preK0sCommands": ["swapoff -a"], "postK0sCommands": ["date"],
    }));
    let old = spec(json!({"version": "v1.31.2", "workingDir": "/opt/k", "args": ["--data-dir", "/data"]}));
    for (name, observed) in
        [("first", first(common.clone())), ("joining", joining(common)), ("old", joining(old))]
    {
        let text = cloud_config(&data(observed)).unwrap();
        insta::assert_snapshot!(name, text.expose_str().unwrap());
    }
}

#[test]
fn a_controller_without_an_etcd_of_its_own_neither_waits_for_it_nor_leaves_it() {
    let kine = json!({"version": "v1.31.2", "k0s": {"spec": {"storage": {"type": "kine"}}}});
    let commands = shell(&data(first(spec(kine))).commands);
    assert!(!commands.contains("etcd") && commands.contains("/readyz"), "{commands}");
}

#[test]
fn k0s35_only_etcd_3_5_gets_early_raft_snapshots_and_the_user_s_count_wins() {
    for (version, storage, argument, expected) in [
        ("v1.33.13", json!({}), "--debug", json!("500")),
        ("v1.33.13", json!({"etcd": {"extraArgs": {"snapshot-count": "7"}}}), "--debug", json!("7")),
        ("v1.33.13", json!({}), "--env=ETCD_SNAPSHOT_COUNT=7", Value::Null),
        ("v1.33.13", json!({"type": "kine"}), "--debug", Value::Null),
        ("v1.34.1", json!({}), "--debug", Value::Null),
    ] {
        let k0s = json!({"spec": {"storage": storage}});
        let setup = data(first(spec(json!({"version": version, "args": [argument], "k0s": k0s}))));
        let file = setup.files.iter().find(|file| file.path.ends_with("k0s.yaml")).unwrap();
        let config: Value = serde_json::from_str(file.content.expose_str().unwrap()).unwrap();
        assert_eq!(config["spec"]["storage"]["etcd"]["extraArgs"]["snapshot-count"], expected, "{version}");
    }
}

#[test]
fn a_controller_on_flatcar_uses_nothing_in_the_read_only_usr() {
    let setup = data(first(spec(json!({"version": "v1.31.2", "provisioner": flatcar()}))));
    let text_of = |name: &str| {
        setup.files.iter().find(|file| file.path.ends_with(name)).unwrap().content.expose_str().unwrap()
    };
    assert!(text_of("k0sleave.sh").contains("/opt/bin/k0s etcd leave"));
    assert!(text_of(bootstrap_data::SCRIPT_NAME).contains("/opt/bin/k0s install controller"));
    for file in &setup.files {
        assert!(!file.path.starts_with("/usr") && !text_of(&file.path).contains("/usr/"), "{}", file.path);
    }
}

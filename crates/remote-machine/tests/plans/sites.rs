//! Jump hosts, failure domains and capacity.

use api::{PooledRemoteMachine, RemoteMachine};
use cluster_api::Validate as _;
use kube::ResourceExt as _;
use reconcile::Effect;
use remote_machine::machine::{PoolFacts, Step, decide, namesake, plan};
use remote_machine::template;
use serde_json::{Value, json};

use crate::pool::{among, bound, course, host, reserved, waiting};
use crate::{condition, deleting, merge, refused, task, with};

fn behind(jump: &str) -> Value {
    json!({"remote": {"spec": {"jumpHost": {"address": jump}}}})
}

fn in_site(jump: &str) -> PooledRemoteMachine {
    host(1, json!({"spec": {"machine": {"jumpHost": {"address": jump}}}}))
}

#[test]
fn r45_the_key_of_the_jump_host_is_never_taken_for_that_of_the_host() {
    for mut observed in [with(behind("east")), deleting(behind("east"))] {
        observed.remote.annotations_mut().remove("k0smotron.io/ssh-host-key");
        let mut observed = task(observed, "Learn", json!({"Learned": {"fingerprint": "SHA256:j"}}), 0);
        let effects = plan(&observed).effects;
        let [Effect::Apply(written)] = &effects[..] else { panic!("{effects:?}") };
        assert_eq!(written.annotations()["k0smotron.io/jump-host-key"], "SHA256:j");
        observed.remote.annotations_mut().extend(written.annotations().clone());
        assert_eq!(decide(&observed), Step::LearnHostKey);
    }
}

#[test]
fn r45_mistakes_in_a_jump_host_name_its_fields() {
    for address in ["me@east", "east:2222", "[::1]:22", "east,west", "ssh://east", "east\r\n", " east"] {
        assert!(
            refused(behind(address), "UnsupportedField").starts_with("spec.jumpHost.address"),
            "{address}"
        );
    }
    for address in ["East.example.com", "2001:db8::1", "[2001:db8::1]"] {
        assert_eq!(with(behind(address)).errors, []);
    }
    assert_eq!(in_site("-J").errors()[0].path, "spec.machine.jumpHost.address");
    let mut insecure = behind("east");
    insecure["remote"]["spec"]["jumpHost"]["hostKeyPolicy"] = "Insecure".into();
    assert!(condition(&with(insecure), "HostKeyVerified").2.starts_with("spec.jumpHost.hostKeyPolicy"));
}

#[test]
fn r47_two_sites_can_share_an_address_but_not_in_one_cluster() {
    let mut east = with(behind("east")).remote;
    assert_eq!(course(in_site("EAST"), &[&east]), "AddressInUse/InUse");
    assert_eq!(course(in_site("west"), &[&east]), "Free/Clean");
    let message = condition(&among(waiting("n"), &[in_site("west")], &[&east]), "HostReserved").2;
    assert!(message.contains("h1 would get the provider ID of RemoteMachine m"), "{message}");

    let [a, z] = ["a", "z"]
        .map(|name| RemoteMachine { metadata: waiting(name).remote.metadata, ..with(behind(name)).remote });
    assert_eq!([&a, &z].map(|it| namesake(it, &[&a, &z])), [None, Some("a".into())]);
    assert_eq!(namesake(&a, &[&a, &east]).as_deref(), Some("m"), "it has begun");
    assert!(refused(json!({"namesake": "a"}), "UnsupportedField").contains("remote-machine://10.0.0.1:22"));

    east.labels_mut().insert("cluster.x-k8s.io/cluster-name".into(), "other".into());
    assert_eq!(namesake(&a, &[&east]), None);
    assert!(matches!(decide(&among(waiting("n"), &[in_site("west")], &[&east])), Step::Reserve(_)));
}

#[test]
fn r47_a_host_stays_with_its_machine_when_only_one_of_them_gets_a_jump_host() {
    assert_eq!(course(in_site("east"), &[&with(bound(json!({}))).remote]), "Restore (live), Reserved/InUse");
}

fn chosen(
    domain: &str,
    remote: &RemoteMachine,
    hosts: &[PooledRemoteMachine],
    others: &[&RemoteMachine],
) -> String {
    let facts = PoolFacts::of(Some(domain), remote, &Vec::from_iter(hosts), others);
    facts.choice.unwrap().spec.failure_domain.unwrap()
}

#[test]
fn r48_the_domain_of_the_machine_comes_first_unless_it_is_full_or_broken() {
    let mut hosts =
        [(2, "a"), (3, "b"), (4, "c")].map(|(n, it)| host(n, json!({"spec": {"failureDomain": it}})));
    let fellow = with(json!({"remote": {"status": {"failureDomain": "a"}}}));
    let [controller, fellow] = [waiting("c"), fellow].map(|mut it| {
        it.remote.labels_mut().insert("cluster.x-k8s.io/control-plane".into(), String::new());
        it.remote
    });
    for domain in ["a", "b", "c"] {
        assert_eq!(chosen(domain, &controller, &hosts, &[&fellow]), domain);
        assert_eq!(chosen(domain, &waiting("w").remote, &hosts, &[&controller]), domain);
    }
    assert_eq!(chosen("full", &controller, &hosts, &[&fellow]), "b", "a has a controller");
    hosts[1].annotations_mut().insert("k0smotron.io/last-failure".into(), "2026-01-01T00:00:00Z".into());
    assert_eq!(chosen("b", &controller, &hosts, &[&fellow]), "c");
}

#[test]
fn r48_the_true_domain_is_reported_and_another_than_the_desired_one_is_a_warning() {
    let mut changes = reserved("m", Some("u"));
    merge(&mut changes, json!({"spec": {"failureDomain": "b"}}));
    let mut observed = among(waiting("m"), &[host(1, changes)], &[]);
    for (desired, warns) in [(None, false), (Some("b"), false), (Some("a"), true)] {
        observed.machine.as_mut().unwrap().failure_domain = desired.map(str::to_owned);
        let plan = plan(&observed);
        assert_eq!(format!("{:?}", plan.events).contains("OtherFailureDomain"), warns);
        assert_eq!(plan.status.unwrap().failure_domain.as_deref(), Some("b"));
    }
}

#[test]
fn r49_mixed_architectures_publish_nothing_and_values_that_no_autoscaler_can_use_are_errors() {
    let offer = |architecture: &str, capacity: Value| {
        host(1, json!({"spec": {"capacity": capacity, "nodeInfo": {"architecture": architecture}}}))
    };
    let mixed = ["amd64", "arm64"].map(|it| offer(it, json!({"cpu": 4, "memory": "8Gi"})));
    assert_eq!(mixed[0].errors(), []);
    for (hosts, warnings) in [(&mixed[..], 1), (&[host(1, json!({}))], 0), (&[], 0)] {
        let plan = template::plan(hosts);
        assert_eq!((json!(plan.status), plan.events.len()), (json!({}), warnings));
    }
    let paths: Vec<_> = offer("x86_64", json!({"cpu": 0})).errors().into_iter().map(|it| it.path).collect();
    assert_eq!(paths, ["spec.capacity.cpu", "spec.capacity.memory", "spec.nodeInfo.architecture"]);
}

#[test]
fn r60_a_clean_host_comes_before_one_with_the_remains_of_another_bootstrap() {
    for used in 0..2 {
        let mut hosts = [2, 3].map(|n| host(n, json!({})));
        hosts[used].annotations_mut().insert("k0smotron.io/bootstrap-not-undone".into(), "former".into());
        let choice = |hosts: &[PooledRemoteMachine]| {
            PoolFacts::of(None, &waiting("w").remote, &Vec::from_iter(hosts), &[]).choice.unwrap().name_any()
        };
        assert_eq!(choice(&hosts), hosts[1 - used].name_any());
        assert_eq!(choice(&hosts[used..=used]), hosts[used].name_any());
    }
}

//! What k0s would reject or ignore in a configuration (K0S-7).
#![allow(clippy::unwrap_used, reason = "a test")]

use k0s::Flaw::{Doubt, MissingRange, Name, Type, Value};
use k0s::{ClusterConfig, Flaw};
use serde_json::json;

fn flaws(path: &str, value: &serde_json::Value, version: &str) -> Vec<Flaw> {
    let mut config = ClusterConfig::from_user(None).unwrap();
    config.set(path, value.clone());
    config.flaws(&version.parse().unwrap()).into_iter().map(|(flaw, _)| flaw).collect()
}

fn chart(field: &str, value: serde_json::Value) -> serde_json::Value {
    let mut chart = json!({"name": "a", "chartName": "b/c", "namespace": "d"});
    chart[field] = value;
    json!([chart])
}

#[test]
fn names_types_and_values_are_checked_at_every_depth() {
    for (path, value, expected) in [
        ("extensions.helm.charts", chart("timeout", json!("10m")), None),
        ("extensions.helm.charts", chart("version", json!(1.2)), Some(Type)),
        ("extensions.helm.charts", chart("values", json!({"a": 1})), Some(Type)),
        ("extensions.helm.charts", chart("repo", json!("a")), Some(Name)),
        ("extensions.helm.charts", chart("namespace", json!(null)), Some(Value)),
        ("workerProfiles", json!([{"name": "a", "values": {"kubeReserved": {"cpu": 1}}}]), Some(Type)),
        ("workerProfiles", json!([{"name": "a", "values": {"logging": {}}}]), None),
        ("network.calico.mtu", json!("1400"), Some(Type)),
        ("network.calico.mut", json!(1400), Some(Doubt)),
        ("network.podCIDR", json!("10.0.0.0/33"), Some(Value)),
        ("network.podCIDR", json!("fd00::/56"), Some(MissingRange)),
        ("network.provider", json!("cilium"), Some(Value)),
        ("network.kubeProxy", json!({"disabled": true, "mode": "none"}), None),
        ("api.sans", json!(["a.test", "::1", "*.a.test"]), Some(Value)),
        ("api.externalAddress", json!("[fd00::1]:443"), None),
        ("api.externalAddress", json!("https://a.test"), Some(Value)),
        ("api.extraArgs.--v", json!("2"), Some(Value)),
        ("api.sans", json!("a.test"), Some(Doubt)),
        ("api.sans", json!(["a.test", 1]), Some(Doubt)),
        ("storage.etcd.typo", json!(1), Some(Doubt)),
        ("network.typo", json!(1), Some(Doubt)),
        ("api.port", json!(70_000), Some(Value)),
        ("api.ca.expiresAfter", json!("365d"), Some(Value)),
    ] {
        assert_eq!(flaws(path, &value, "v1.36.3"), Vec::from_iter(expected), "{path}: {value}");
    }
}

#[test]
fn the_verdict_depends_on_the_version() {
    for (path, value, old, flaw, new) in [
        ("storage.kine.extraArgs.a", json!("b"), "v1.34.9", Doubt, "v1.35.1"),
        ("network.coreDNS.patches", json!([]), "v1.35.7", Doubt, "v1.36.1"),
        ("network.kubeProxy.mode", json!("nftables"), "v1.30.9", Value, "v1.31.1"),
        ("extensions.helm.charts", chart("forceUpgrade", json!(false)), "v1.30.4", Name, "v1.29.9"),
        ("extensions.helm.charts", chart("timeout", json!(0)), "v1.30.4", Type, "v1.30.5"),
    ] {
        assert_eq!((flaws(path, &value, old), flaws(path, &value, new)), (vec![flaw], vec![]), "{path}");
    }
}

#[test]
fn a_newer_k0s_may_have_new_names_and_choices_but_keeps_its_types() {
    assert_eq!(flaws("gateway.enabled", &json!(true), "v1.37.1"), [Doubt]);
    assert_eq!(flaws("network.provider", &json!("cilium"), "v1.37.1"), [Doubt]);
    assert_eq!(flaws("api.extraArgs.v", &json!(2), "v1.37.1"), [Type]);
}

#[test]
fn the_primary_address_family_is_checked_without_dual_stack() {
    assert!(flaws("network.primaryAddressFamily", &json!("IPv4"), "v1.36.3").is_empty());
    assert_eq!(flaws("network.primaryAddressFamily", &json!("ipv4"), "v1.36.3"), [Value]);
}

#[test]
fn a_small_service_range_is_refused_with_ipv6_alone() {
    let network = |services: &str| json!({"podCIDR": "fd00::/108", "serviceCIDR": services});
    assert!(flaws("network", &network("fd01::/108"), "v1.36.3").is_empty());
    assert!(flaws("network", &network("fd01::/112"), "v1.34.3").is_empty());
    assert_eq!(flaws("network", &network("fd01::/112"), "v1.36.3"), [Value]);
}

#[test]
fn an_unknown_name_in_api_is_an_error_only_where_k0s_refuses_it() {
    assert_eq!(["v1.29.9", "v1.30.0"].map(|it| flaws("api.typo", &json!(1), it)), [[Name], [Doubt]]);
}

#[test]
fn a_worker_profile_always_has_values() {
    let profiles =
        json!([{"name": "a"}, {"name": "b", "values": null}, {"name": "c", "Values": {"maxPods": 9}}, 3]);
    let config = ClusterConfig::from_user(Some(&json!({"spec": {"workerProfiles": profiles}}))).unwrap();
    let whole = json!([{"name": "a", "values": {}}, {"name": "b", "values": {}}, {"name": "c", "values": {"maxPods": 9}}, 3]);
    assert_eq!(config.get("workerProfiles"), Some(&whole));
}

#[test]
fn what_k0s_could_not_read_is_left_out_unless_it_is_a_placeholder() {
    for (sans, may_be_edited, left) in [
        (json!("a.test"), true, json!(null)),
        (json!("SANS"), false, json!(null)),
        (json!("SANS"), true, json!("SANS")),
        (json!(["b", "", null, "a"]), false, json!(["b", "a"])),
    ] {
        let given = json!({"telemetry": {}, "spec": {"api": {"sans": sans}}});
        let mut config = ClusterConfig::from_user(Some(&given)).unwrap();
        assert_eq!(config.leave_out_unreadable(may_be_edited)[0].path, "telemetry");
        let file = config.to_value();
        assert_eq!((file.get("telemetry"), &file["spec"]["api"]["sans"]), (None, &left));
    }
}

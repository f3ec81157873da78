//! Specs as users write them, and as Go stores them.

use api::HostedControlPlaneSpec;
use serde_json::{Value, json};

use super::{
    TakeOverRecord, differences, errors, excuse_additions, other_database, pending_in_control_plane,
    without_additions,
};

fn spec(parts: &[Value]) -> HostedControlPlaneSpec {
    let mut all = json!({
        "version": "v1.36.3+k0s.0",
        "ingress": {"apiHost": "api.test", "konnectivityHost": "agents.test"},
        "k0sConfig": {"spec": {"api": {"sans": ["z.test", "192.0.2.1"]}}},
    });
    for part in parts {
        k0s::merge(&mut all, part.clone());
    }
    serde_json::from_value(all).unwrap()
}

fn additions() -> Value {
    let sans =
        ["10.96.0.7", "127.0.0.1", "192.0.2.1", "api.test", "kmc-a", "kmc-a.ns.svc.cluster.local", "z.test"];
    json!({
        "version": "v1.36.3-k0s.0", "externalAddress": "192.0.2.9", "ingress": {"deploy": true, "port": 443},
        "certificateRefs": [{"type": "ca", "name": "a-ca"}], "resources": {},
        "manifests": [{"name": "kmc-a-ingress", "configMap": {"name": "kmc-a-ingress"}}],
        "monitoring": {"enabled": false, "proxyImage": ""}, "persistence": {"type": "", "autoDeletePVCs": false},
        "storage": {"type": "etcd", "etcd": {"persistence": {"size": "0"}, "defragJob": {"enabled": false}}},
        "k0sConfig": {"kind": "ClusterConfig", "metadata": {"name": "k0s"}, "spec": {
            "api": {"port": 30443, "externalAddress": "api.test:443", "sans": sans, "extraArgs": {"endpoint-reconciler-type": "none"}},
            "konnectivity": {"agentPort": 30132, "externalAddress": "agents.test:443"},
        }},
    })
}

#[test]
fn t4_only_what_a_user_has_changed_is_a_difference() {
    let stored = spec(&[additions()]);
    assert_eq!(differences(&spec(&[]), &stored, "ns", "a"), [""; 0]);
    for (field, value) in [
        ("replicas", json!(3)),
        ("externalAddress", json!("192.0.2.10")),
        ("ingress", json!({"deploy": false})),
        ("monitoring", json!({"enabled": true})),
        ("podDisruptionBudget", json!({"enabled": false})),
        ("k0sConfig", json!({"spec": {"api": {"sans": ["192.0.2.1"]}}})),
        ("k0sConfig", json!({"spec": {"telemetry": {"enabled": false}}})),
    ] {
        assert_eq!(
            differences(&spec(&[json!({field: value})]), &stored, "ns", "a"),
            [format!("spec.{field}")]
        );
    }
}

#[test]
fn only_the_manifests_that_go_adds_to_this_cluster_are_accepted() {
    let stored = spec(&[additions()]);
    for (cluster, left) in [("a", 0), ("b", 1)] {
        assert_eq!(errors(&without_additions(&stored, "ns", cluster)).len(), left);
        let mut warnings = errors(&stored).iter().map(ToString::to_string).collect();
        excuse_additions(&mut warnings, &json!(api::HostedCluster::new(cluster, stored.clone())).to_string());
        assert_eq!(warnings.len(), left);
    }
}

#[test]
fn t2_a_database_that_the_spec_does_not_name_is_found() {
    let etcd = |prefix: &str| json!({"etcd": {"externalCluster": {"endpoints": ["https://kmc-a-etcd:2379"], "etcdPrefix": prefix}}});
    let kine = |source: &str| json!({"type": "kine", "kine": {"dataSource": source}});
    for (storage, same, other) in [
        (json!({}), etcd("a"), etcd("registry")),
        (json!({"type": "kine"}), kine(""), kine("mysql://db")),
        (
            json!({"type": "kine", "kine": {"dataSourceURL": "mysql://db"}}),
            kine("mysql://db"),
            kine("mysql://other"),
        ),
        (
            json!({"type": "kine", "kine": {"dataSourceSecretName": "db"}}),
            kine(api::defaults::KINE_PLACEHOLDER),
            kine("mysql://db"),
        ),
        (json!({"type": "nats"}), kine("nats://?serverConfig=/n"), etcd("a")),
    ] {
        let spec = spec(&[json!({"storage": storage})]);
        let data = [same, other]
            .map(|it| json!({"K0SMOTRON_K0S_YAML": json!({"spec": {"storage": it}}).to_string()}));
        assert_eq!(data.map(|data| other_database(&spec, "a", &data).is_some()), [false, true], "{storage}");
        assert!(other_database(&spec, "a", &Value::Null).is_some());
    }
}

#[test]
fn t4_the_copy_of_an_address_goes_with_the_address() {
    let api = json!({"externalAddress": "192.0.2.9", "sans": ["kmc-a-lb"]});
    let stored = json!({"service": {"type": "LoadBalancer"}, "k0sConfig": {"spec": {"api": api}}});
    assert_eq!(without_additions(&serde_json::from_value(stored).unwrap(), "ns", "a").k0s_config, None);
}

#[test]
fn another_notation_is_no_pending_change() {
    let limits = json!({"limits": {"cpu": "500m", "memory": "1Gi"}});
    let template = json!({"spec": {"containers": [{"name": "controller", "image": "k0s:v1.36.3-k0s.0", "resources": limits}]}});
    let pending = |memory: &str| {
        pending_in_control_plane(
            &spec(&[json!({"resources": {"limits": {"cpu": "0.5", "memory": memory}}})]),
            &template,
        )
    };
    assert_eq!((pending("1024Mi"), pending("1G")), (vec![], vec!["spec.resources"]));
}

#[test]
fn the_stored_form_of_a_record_stays_readable() {
    let text = r#"{"at":"2026-06-01T12:00:00Z","members":3,"authorities":"ab","restartAt":"1","cronJob":["0 12 * * *","true"],"proxyUntil":"2027-01-01T00:00:00Z"}"#;
    assert_eq!(TakeOverRecord::parse(text).unwrap().text(), text);
}

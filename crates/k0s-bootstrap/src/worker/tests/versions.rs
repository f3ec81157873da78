//! Workers whose config or kubelet has another version than their Machine (C-90).

use super::*;

/// Reason and message of the condition, for a worker that has its data.
fn mismatch(owner: Value, config: Option<&str>) -> Option<(String, String)> {
    let mut changes = data(Value::Null);
    merge(&mut changes, json!({"owner": owner, "config": {"spec": {"version": config}}}));
    let plan = plan(&with(changes));
    let found = plan.conditions.into_iter().find(|it| it.type_ == "VersionMatches")?;
    assert!(plan.events.iter().any(|it| it.warning && it.message == found.message));
    Some((found.reason, found.message))
}

#[test]
fn c90_a_config_with_another_version_is_reported() {
    for (machine, config, differs) in [
        ("v1.36.4+k0s", "v1.36.3+k0s.0", true),
        ("v1.36.3+k0s.0", "v1.36.3+k0s.2", true),
        ("v1.36.3+k0s", "v1.36.3+k0s.2", false),
        ("v1.36.3", "v1.36.3+k0s.2", false),
        ("v1.36.3+k0s.0", "v1.36.3", false),
    ] {
        let reason = mismatch(json!({"version": machine}), Some(config)).map(|(reason, _)| reason);
        assert_eq!(reason.as_deref(), differs.then_some("ConfigDiffers"), "{machine} {config}");
    }
}

#[test]
fn c90_a_kubelet_that_cluster_api_never_counts_as_up_to_date_gets_a_way_out() {
    for (pool, version, kubelet, expected) in [
        (false, "v1.35.5", "v1.35.5+k0s", Some(("NotationDiffers", "delete Machine m1"))),
        (false, "v1.35.5+k0s.0", "v1.35.5+k0s", Some(("NotationDiffers", "set the version to v1.35.5+k0s"))),
        (false, "v1.35.5", "v1.35.4", Some(("KubeletDiffers", "install k0s v1.35.5+k0s.0"))),
        (false, "v1.35.5+k0s.1", "v1.35.5+k0s.0", Some(("KubeletDiffers", "install k0s v1.35.5+k0s.1"))),
        (false, "v1.35.5", "v1.35.5", None),
        (true, "v1.35.5", "v1.35.5+k0s", Some(("NotationDiffers", "replace the pool's hosts"))),
        (true, "v1.35.5", "v1.34.1", None),
        (true, "v1.35.5+k0s.2", "v1.35.5+k0s", None),
    ] {
        let found = mismatch(json!({"pool": pool, "version": version, "kubelets": [kubelet]}), None);
        assert_eq!(found.as_ref().map(|it| &*it.0), expected.map(|it| it.0), "{version} {kubelet}");
        assert!(found.iter().zip(expected).all(|(found, (_, part))| found.1.contains(part)), "{found:?}");
    }
}

#[test]
fn c90_a_worker_without_any_version_gets_that_of_its_control_plane() {
    let version = |owner: Option<&str>| {
        let observed = with(json!({"owner": {"version": owner}, "cluster": {"version": "v1.34.2+k0s.1"}}));
        let parts = Parts::of(&observed.host, observed.host.owner.as_ref().unwrap()).unwrap();
        parts.version.map(|it| it.to_string())
    };
    assert_eq!(version(None).as_deref(), Some("v1.34.2+k0s.1"));
    assert_eq!(version(Some("v1.33.4")).as_deref(), Some("v1.33.4+k0s.0"));
}

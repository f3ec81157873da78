//! The plan that follows from the annotation of a cluster.

use std::time::Duration;

use reconcile::{Effect, Requeue};
use serde_json::{Value, from_value, json};

use super::*;

/// The plan, one hour after the creation.
fn plan_of<K: Expires>(time_to_live: &str, more: Value) -> Plan<()> {
    let mut object = json!({"metadata": {
        "name": "c", "resourceVersion": "7", "creationTimestamp": "2026-01-01T00:00:00Z",
        "annotations": {"k0smotron.io/delete-after": time_to_live},
    }});
    k0s::merge(&mut object, more);
    let now = "2026-01-01T01:00:00Z".parse().unwrap();
    plan::plan(&from_value::<K>(object).unwrap(), now, false)
}

#[track_caller]
fn assert_refused(plan: &Plan<()>, text: &str) {
    assert_eq!(plan.effects, []);
    assert!(matches!(&plan.events[..], [event] if event.warning && event.message.contains(text)), "{plan:?}");
}

#[test]
fn h_67_a_cluster_is_deleted_when_its_time_is_over_and_only_as_it_was_read() {
    let early = plan_of::<HostedCluster>("1h1s", json!({}));
    assert_eq!((early.effects, early.requeue), (Vec::new(), Requeue::In(Duration::from_secs(1))));
    let due = plan_of::<HostedCluster>("1h", json!({}));
    assert!(matches!(&due.effects[..], [Effect::DeleteUnchanged { version, .. }] if version == "7"));
}

#[test]
fn h_120_a_protected_cluster_outlives_its_time() {
    let labelled = |value| {
        json!({
            "metadata": {"labels": {"k0smotron.io/deletion-protection": value}},
            "spec": {"controlPlaneRef": {"apiGroup": "controlplane.cluster.x-k8s.io", "kind": "K0sControlPlane", "name": "c"}},
        })
    };
    assert_refused(&plan_of::<HostedCluster>("1s", labelled("true")), "deletion-protection");
    assert_refused(&plan_of::<cluster_api::Cluster>("1s", labelled("yes")), "deletion-protection");
    assert_eq!(plan_of::<cluster_api::Cluster>("1s", labelled("false")).effects.len(), 1);
}

#[test]
fn h_67_zero_means_never() {
    assert_eq!(plan_of::<HostedCluster>("0s", json!({})), Plan::nothing("Settled", ""));
}

#[test]
fn h_67_a_value_that_cannot_be_read_deletes_nothing() {
    for text in ["", "1d", "30", "-5m", "1h ", "2026-01-01T00:10:00Z"] {
        assert_refused(&plan_of::<HostedCluster>(text, json!({})), &format!("{text:?}: write a duration"));
    }
}

#[test]
fn h_67_a_cluster_that_its_owner_would_create_again_stays() {
    let owned_by = |kind: &str, controller: bool| {
        let owner =
            json!({"apiVersion": "a/v1", "kind": kind, "name": "o", "uid": "u", "controller": controller});
        plan_of::<HostedCluster>("1m", json!({"metadata": {"ownerReferences": [owner]}}))
    };
    assert_refused(&owned_by("K0smotronControlPlane", false), "put it on the Cluster of Cluster API");
    assert_refused(&owned_by("Tenant", true), "Tenant o would create this object again");
    assert_eq!(owned_by("Job", false).step, "Delete");
}

#[test]
fn h_67_of_cluster_api_only_clusters_with_our_control_planes_are_deleted_and_none_that_is_paused() {
    let with = |kind: &str, paused: bool| {
        let reference = json!({"apiGroup": "controlplane.cluster.x-k8s.io", "kind": kind, "name": "c"});
        plan_of::<cluster_api::Cluster>(
            "1m",
            json!({"spec": {"controlPlaneRef": reference, "paused": paused}}),
        )
    };
    assert_eq!(with("K0sControlPlane", false).step, "Delete");
    assert_eq!(with("K0smotronControlPlane", false).step, "Delete");
    assert_eq!(with("K0sControlPlane", true).effects, []);
    assert_refused(&with("KubeadmControlPlane", false), "not one of k0smotron");
    let undecided =
        plan_of::<cluster_api::Cluster>("1m", json!({"spec": {"topology": {"version": "v1.36.3"}}}));
    assert_eq!(undecided, Plan::nothing("Settled", ""));
}

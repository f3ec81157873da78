//! Policies are named as causes, and probes only when they tell something.

use serde_json::{Value, json};

use super::{Gathered, hosted, object, shown};

const STARTUP: &str = "Startup probe failed: the API server is not ready yet";

/// What is shown of a pod that has not been Ready for so many seconds.
fn shown_after(seconds: i64, more: Value, probe: &str) -> String {
    let mut pod = object("v1", "Pod", "kmc-shop-0", &["Ready False ContainersNotReady"], json!({}));
    pod["spec"] = json!({"containers": [{"name": "controller"}]});
    pod["status"]["containerStatuses"] = json!([{"name": "controller", "state": {"running": {}}}]);
    k0s::merge(&mut pod, more);
    let event = json!({"kind": "Event", "involvedObject": {"uid": "kmc-shop-0"}, "reason": "Unhealthy", "message": probe});
    let range = json!({"kind": "LimitRange", "metadata": {"name": "thrifty"}, "spec": {"limits": [{"default": {"memory": "200Mi"}}]}});
    let now =
        "2026-01-01T00:00:00Z".parse::<jiff::Timestamp>().unwrap() + jiff::SignedDuration::from_secs(seconds);
    let hosted = Some(hosted(&["Available False NoReadyReplicas no replica is Ready yet"]));
    shown(&Gathered { hosted, others: vec![pod, event, range], now, ..Gathered::default() })
}

fn with_state(state: &Value) -> Value {
    let mut container = json!({"name": "controller", "state": {"running": {}}});
    container.as_object_mut().unwrap().extend(state.as_object().unwrap().clone());
    json!({"status": {"containerStatuses": [container]}})
}

#[test]
fn a_probe_is_quoted_only_when_it_has_failed_for_long_and_never_with_its_command() {
    assert!(!shown_after(100, json!({}), STARTUP).contains("probe"));
    assert!(shown_after(200, json!({}), STARTUP).contains(STARTUP));
    let (started, failed) = (with_state(&json!({"started": true})), "Readiness probe failed: etcd failed");
    assert!(!shown_after(30, started.clone(), failed).contains("probe"));
    assert!(!shown_after(200, started.clone(), STARTUP).contains("probe"));
    assert!(shown_after(70, started, failed).contains(failed));
    for timeout in
        ["command timed out: \"/bin/sh -c k0s\" timed out after 5s", "command \"/bin/sh -c k0s\" timed out"]
    {
        let text = shown_after(200, json!({}), &format!("Startup probe failed: {timeout}"));
        assert!(
            text.contains("Startup probe failed: no answer in time") && !text.contains("/bin/sh"),
            "{text}"
        );
    }
}

#[test]
fn a_limit_range_is_named_whether_or_not_the_container_is_killed() {
    const NAMED: &str = "its memory limit of 200Mi is the default of LimitRange thrifty";
    let limited = |set: &str, mut state: Value| {
        let annotations = json!({"kubernetes.io/limit-ranger": format!("LimitRanger plugin set: {set}")});
        let container = json!({"name": "controller", "resources": {"limits": {"memory": "200Mi"}}});
        k0s::merge(
            &mut state,
            json!({"metadata": {"annotations": annotations}, "spec": {"containers": [container]}}),
        );
        shown_after(70, state, STARTUP)
    };
    let ended = |reason| with_state(&json!({"state": {"terminated": {"reason": reason, "exitCode": 137}}}));
    for state in [json!({}), ended("OOMKilled"), ended("Error")] {
        let text = limited(
            "memory request for container controller; cpu, memory limit for container controller",
            state.clone(),
        );
        assert!(text.contains(NAMED) && text.contains("Raise the memory limit"), "{text}");
        let text =
            limited("memory request for container controller; memory limit for container proxy", state);
        assert!(!text.contains("LimitRange") && text.contains("Raise the memory limit"), "{text}");
    }
}

#[test]
fn a_volume_that_etcd_cannot_write_is_named() {
    let message = "cannot access data directory: open /var/lib/k0s/etcd/.touch: permission denied";
    let ended = json!({"state": {"terminated": {"reason": "Error", "exitCode": 1, "message": message}}});
    assert!(shown_after(10, with_state(&ended), "").contains("The volume ignores fsGroup"));
}

//! What `describe` says about objects.

mod causes;
mod policies;

use serde_json::{Value, json};

use super::gather::Gathered;
use super::{text, tree};

const NO_ROOM: &str = "0/3 nodes are available: 3 Insufficient memory.";

/// A condition is `type status reason message`.
fn object(api_version: &str, kind: &str, name: &str, conditions: &[&str], more: Value) -> Value {
    let conditions = conditions.iter().map(|text| {
        let words: Vec<_> = text.splitn(4, ' ').collect();
        json!({
            "type": words[0], "status": words[1], "reason": words[2], "message": words.get(3).unwrap_or(&""),
            "lastTransitionTime": "2026-01-01T00:00:00Z", "observedGeneration": 1,
        })
    });
    let mut object = json!({
        "apiVersion": api_version, "kind": kind, "metadata": {"name": name, "uid": name, "generation": 1},
        "status": {"conditions": conditions.collect::<Value>()},
    });
    k0s::merge(&mut object, more);
    object
}

fn hosted(conditions: &[&str]) -> Value {
    object("k0smotron.io/v1beta2", "Cluster", "shop", conditions, json!({"spec": {"replicas": 1}}))
}

fn core(kind: &str, name: &str, conditions: &[&str], more: Value) -> Value {
    object("cluster.x-k8s.io/v1beta2", kind, name, conditions, more)
}

fn shown(gathered: &Gathered) -> String {
    text::of(&tree::of(gathered), "2026-01-01T00:03:00Z".parse().ok())
}

fn without_room() -> Gathered {
    let [available, functional] = ["Available", "ControlPlaneFunctional"]
        .map(|it| format!("{it} False NoReadyReplicas kmc-shop-0: {NO_ROOM}"));
    let hosted = hosted(&[
        &available,
        &functional,
        "KubeconfigSecretAvailable False NoReadyReplicas the kubeconfig Secret is created when the first replica is Ready",
        "ControlPlaneScaling False ControlPlaneWithDesiredReplicas",
    ]);
    let pending = json!({"status": {"phase": "Pending"}});
    let pod =
        object("v1", "Pod", "kmc-shop-0", &[&format!("PodScheduled False Unschedulable {NO_ROOM}")], pending);
    Gathered { hosted: Some(hosted), others: vec![pod], ..Gathered::default() }
}

#[test]
fn a_cause_is_told_once_with_its_age_the_next_step_and_the_remedy() {
    let pod = api::reasons::pod::ready::UNSCHEDULABLE;
    let expected = format!(
        "\
Cluster.k0smotron.io shop   not Available, 0 of 1 Ready
└─Pod kmc-shop-0            Pending
    Unschedulable for 3 min
      why:  {NO_ROOM}
      next: {}
      you:  {}
",
        pod.next, pod.remedy
    );
    assert_eq!(shown(&without_room()), expected);
}

#[test]
fn a_remedy_in_the_spec_of_a_generated_cluster_names_the_object_to_edit() {
    const ADVICE: &str = "Change the spec in K0smotronControlPlane shop-cp,";
    let mut gathered = without_room();
    assert!(!shown(&gathered).contains("Change the spec"));

    let reference = json!({"apiGroup": "controlplane.cluster.x-k8s.io", "kind": "K0smotronControlPlane", "name": "shop-cp"});
    gathered.cluster = Some(core("Cluster", "shop", &[], json!({"spec": {"controlPlaneRef": reference}})));
    let version = "controlplane.cluster.x-k8s.io/v1beta2";
    let control_plane = object(version, "K0smotronControlPlane", "shop-cp", &[], json!({}));
    gathered.others.push(control_plane.clone());
    assert!(shown(&gathered).lines().last().unwrap().starts_with(ADVICE), "{}", shown(&gathered));

    gathered.others = vec![control_plane];
    gathered.hosted = Some(hosted(&["Available True Available"]));
    assert!(!shown(&gathered).contains(ADVICE));
}

#[test]
fn a_wrong_version_of_a_new_cluster_from_a_class_has_a_remedy_that_cluster_api_allows() {
    let mut gathered = without_room();
    let waiting = json!({"name": "controller", "state": {"waiting": {"reason": "ImagePullBackOff", "message": "not found"}}});
    let status = json!({"status": {"phase": "Pending", "containerStatuses": [waiting]}});
    let spec = json!({"controlPlaneRef": {"kind": "K0smotronControlPlane", "name": "cp"}, "topology": {}});
    gathered.cluster = Some(core("Cluster", "shop", &[], json!({"spec": spec})));
    gathered.others = vec![
        object("v1", "Pod", "kmc-shop-0", &["Ready False ContainersNotReady"], status),
        object("controlplane.cluster.x-k8s.io/v1beta2", "K0smotronControlPlane", "cp", &[], json!({})),
    ];
    assert!(shown(&gathered).ends_with("delete it and create it again.\n"), "{}", shown(&gathered));
}

#[test]
fn a_sleeping_cluster_names_the_way_to_wake_it_and_no_obstacle_to_a_move() {
    let with = |topology: Value, ready_to_move: &str| {
        let conditions =
            ["Available False Hibernated", "ControlPlaneFunctional False Hibernated", ready_to_move];
        let asleep =
            |version, kind| object(version, kind, "shop", &conditions, json!({"spec": {"hibernate": true}}));
        let spec = json!({"controlPlaneRef": {"kind": "K0smotronControlPlane", "name": "shop"}, "topology": topology});
        shown(&Gathered {
            cluster: Some(core("Cluster", "shop", &[], json!({"spec": spec}))),
            hosted: Some(asleep("k0smotron.io/v1beta2", "Cluster")),
            others: vec![asleep("controlplane.cluster.x-k8s.io/v1beta2", "K0smotronControlPlane")],
            ..Gathered::default()
        })
    };
    let text = with(Value::Null, "ReadyToMove False NotPrepared label the Secrets");
    assert_eq!(text.matches("kubectl k0smotron wake").count(), 1, "{text}");
    assert!(
        text.contains("Change the spec in K0smotronControlPlane shop,") && !text.contains("NotPrepared"),
        "{text}"
    );
    let text = with(json!({"version": "v1.36.3"}), "ReadyToMove False NoFinalSnapshot it has failed");
    assert!(
        text.contains("Change the spec in the topology of Cluster shop,") && text.contains("it has failed"),
        "{text}"
    );
}

#[test]
fn without_the_pods_the_cause_is_told_in_the_words_of_the_manager() {
    let gathered =
        Gathered { others: Vec::new(), unreadable: vec!["cannot list pods".into()], ..without_room() };
    let text = shown(&gathered);
    assert_eq!(text.matches(NO_ROOM).count(), 1, "{text}");
    assert!(text.contains("you:  ") && text.ends_with("Not shown: cannot list pods\n"), "{text}");
}

#[test]
fn c33_legacy_jinja_is_reported_before_any_host_waits() {
    for (value, count) in [("true", 1), ("false", 0)] {
        let more = json!({"metadata": {"annotations": {"k0smotron.io/legacy-jinja": value}}, "spec": {}});
        let cluster = core("Cluster", "shop", &["Available True Available"], more);
        let text = shown(&Gathered { cluster: Some(cluster), ..Gathered::default() });
        assert_eq!(
            (text.matches("LegacyJinja").count(), text.matches("indent(6)").count()),
            (count, count),
            "{text}"
        );
    }
}

#[test]
fn a_pod_that_starts_needs_nothing_from_the_user() {
    let hosted = hosted(&["ControlPlaneFunctional False NoReadyReplicas no replica is Ready yet"]);
    let others = vec![object("v1", "Pod", "kmc-shop-0", &[], json!({}))];
    let text = shown(&Gathered { hosted: Some(hosted), others, ..Gathered::default() });
    assert!(text.contains("Starting") && !text.contains("you:"), "{text}");
}

#[test]
fn a_cluster_that_no_manager_has_observed_says_so() {
    assert!(shown(&Gathered { hosted: Some(hosted(&[])), ..Gathered::default() }).contains("NotReconciled"));
}

#[test]
fn a_pod_that_a_quota_forbids_is_explained_by_the_event_of_its_stateful_set() {
    let set = object("apps/v1", "StatefulSet", "kmc-shop", &[], json!({"spec": {"replicas": 1}}));
    let event = |uid, message| json!({"kind": "Event", "involvedObject": {"uid": uid}, "reason": "FailedCreate", "message": message});
    let others = vec![set, event("kmc-shop", "exceeded quota"), event("former", "outdated")];
    let text = shown(&Gathered { others, ..without_room() });
    assert!(text.contains("why:  exceeded quota") && !text.contains("outdated"), "{text}");
}

#[test]
fn h153_nobody_is_told_to_allow_a_pod_that_would_start_empty() {
    let set = object("apps/v1", "StatefulSet", "kmc-shop", &[], json!({"spec": {"replicas": 1}}));
    let message =
        "ValidatingAdmissionPolicy 'k0smotron-keeps-pod' with binding 'k0smotron-keeps-pod' denied request";
    let event = json!({"kind": "Event", "involvedObject": {"uid": "kmc-shop"}, "reason": "FailedCreate", "message": message});
    let text = shown(&Gathered { others: vec![set, event], ..without_room() });
    assert!(text.contains("End the pause") && !text.contains("Allow the pod"), "{text}");
}

#[test]
fn of_many_machines_the_broken_one_is_shown_with_its_host_and_without_control_characters() {
    let of_set = |name: &str| {
        json!({
            "metadata": {"labels": {"cluster.x-k8s.io/deployment-name": "workers"}},
            "spec": {"infrastructureRef": {"kind": "RemoteMachine", "name": name}},
        })
    };
    let mut others: Vec<_> = (0..30)
        .map(|n| core("Machine", &format!("m{n}"), &["Available True Available"], of_set("")))
        .collect();
    let host = [
        "Ready False IssuesReported summed up",
        "BootstrapExecSucceeded False HostKeyMismatch other \u{1b}[2Jkey",
    ];
    others.extend([
        core(
            "Machine",
            "bad",
            &["Available False NotReady summed up", "InfrastructureReady False X summed up"],
            of_set("bad"),
        ),
        object("infrastructure.cluster.x-k8s.io/v1beta2", "RemoteMachine", "bad", &host, json!({})),
        core("MachineDeployment", "workers", &["Available False NotAvailable summed up"], json!({})),
    ]);
    let cluster = core("Cluster", "shop", &["Available False NotAvailable summed up"], json!({}));
    let text = shown(&Gathered { cluster: Some(cluster), others, ..Gathered::default() });
    for part in ["RemoteMachine bad", "accept-new-host-key", "and 20 more Machines"] {
        assert!(text.contains(part), "{part}: {text}");
    }
    assert!(!text.contains("summed up") && !text.contains('\u{1b}'), "{text}");
}

#[test]
fn failed_backups_hide_neither_the_newest_ready_snapshot_nor_the_cause_of_an_outage() {
    let snapshot = |day: u8| {
        let time = format!("2025-12-0{day}T00:00:00Z");
        let stored = (day < 3).then(|| json!({"takenAt": time, "size": 5 << 20}));
        let more = json!({"metadata": {"creationTimestamp": time}, "spec": {"clusterName": "shop", "stored": stored}});
        object("k0smotron.io/v1beta2", "Snapshot", &format!("day-{day}"), &["Ready False JobFailed"], more)
    };
    let hosted = hosted(&[
        "Available False NoReadyReplicas the outage",
        "BackupReady False JobFailed the bucket is full",
        "Restoring False Refused the key is wrong",
        "ReadyToMove False NotHibernated it runs",
    ]);
    let others = (1..=6).map(snapshot).collect();
    let text = shown(&Gathered { hosted: Some(hosted), others, ..Gathered::default() });
    for part in
        ["the outage", "bucket is full", "key is wrong", "day-4", "Ready, 2025-12-02T00:00:00Z, 5 MiB"]
    {
        assert_eq!(text.matches(part).count(), 1, "{part}: {text}");
    }
    assert!(!["it runs", "day-3", "day-1"].iter().any(|it| text.contains(it)), "{text}");
}

fn with_machine(conditions: &[&str], provider: &str) -> String {
    let of_host = json!({"spec": {"infrastructureRef": {"kind": provider, "name": "m"}}});
    let host = ["HostKeyVerified False Insecure any key is accepted"];
    let others = vec![
        core("Machine", "m", conditions, of_host),
        object("infrastructure.cluster.x-k8s.io/v1beta2", "RemoteMachine", "m", &host, json!({})),
    ];
    shown(&Gathered { cluster: Some(core("Cluster", "shop", &[], json!({}))), others, ..Gathered::default() })
}

#[test]
fn causes_that_only_cluster_api_knows_are_not_hidden_by_remarks() {
    for (cause, provider) in [
        ("Ready False NotReady the cause", "RemoteMachine"),
        ("Deleting True DrainingNode the cause", "RemoteMachine"),
        ("InfrastructureReady False NoQuota the cause", "AWSMachine"),
    ] {
        let text =
            with_machine(&["Available False NotReady", "UpToDate False NotUpToDate old", cause], provider);
        assert!(text.contains("why:  the cause"), "{text}");
    }
}

#[test]
fn a_healthy_controller_without_a_node_has_no_finding() {
    let text = with_machine(&["Available False NotReady", "APIServerHealthy True Healthy"], "AWSMachine");
    assert!(text.contains("healthy, without a Node") && !text.contains("why:"), "{text}");
}

#[test]
fn the_time_to_live_is_shown_or_why_it_does_not_count() {
    let with = |time: &str| {
        let mut hosted = hosted(&["Available True Available"]);
        hosted["metadata"]["creationTimestamp"] = json!("2026-01-01T00:00:00Z");
        hosted["metadata"]["annotations"] = json!({"k0smotron.io/delete-after": time});
        shown(&Gathered { hosted: Some(hosted), ..Gathered::default() })
    };
    assert!(with("1h").ends_with("Its time to live ends in 57 min.\n"));
    assert!(with("1d").contains("InvalidDeleteAfter"));
}

#[test]
fn a_protected_control_plane_outlives_the_time_to_live_of_its_cluster() {
    let (kind, group) = ("K0smotronControlPlane", "controlplane.cluster.x-k8s.io");
    let metadata = json!({"creationTimestamp": "2026-01-01T00:00:00Z", "annotations": {"k0smotron.io/delete-after": "1h"}});
    let spec = json!({"controlPlaneRef": {"apiGroup": group, "kind": kind, "name": "shop"}});
    let cluster = core("Cluster", "shop", &[], json!({"metadata": metadata, "spec": spec}));
    let with = |label: &str| {
        let labels = json!({"metadata": {"labels": {"k0smotron.io/deletion-protection": label}}});
        let others = vec![object(&format!("{group}/v1beta2"), kind, "shop", &[], labels)];
        shown(&Gathered { cluster: Some(cluster.clone()), others, ..Gathered::default() })
    };
    assert!(with("false").contains("Its time to live ends"));
    assert!(with("true").contains("DeleteAfterIgnored") && !with("true").contains("Its time to live ends"));
}

#[test]
fn a_pod_gets_one_line_of_its_log_and_a_remedy_that_fits() {
    let with = |conditions: &[&str], status: Value| {
        let pod = object("v1", "Pod", "kmc-shop-0", conditions, status);
        shown(&Gathered { others: vec![pod], ..without_room() })
    };
    for (line, remedy) in
        [("Error: unknown flag: --a", "Correct that flag"), ("panic: no space left on device", "Enlarge")]
    {
        let ended = json!({"reason": "Error", "exitCode": 1, "message": format!("noise\n{line}\nnoise")});
        let status =
            json!({"status": {"containerStatuses": [{"name": "a", "state": {"terminated": ended}}]}});
        let text = with(&["Ready False ContainersNotReady"], status);
        assert!(text.contains(line) && text.contains(remedy) && !text.contains("noise"), "{text}");
    }
    let text = with(&["Ready False -", "ContainersReady True -"], json!({"spec": {"nodeName": "n0"}}));
    assert!(text.contains("node n0 has stopped reporting"), "{text}");
}

#[test]
fn a_key_rotation_is_shown_once_and_is_not_taken_for_the_cause_of_an_outage() {
    let rotating = "SecretsEncrypted False AddingKey 1 of 2 API servers have the key";
    let findings = super::why::of(&hosted(&[rotating, "Available False NotAvailable it is down"]), &[]);
    assert_eq!(findings.iter().map(|it| &*it.reason).collect::<Vec<_>>(), ["AddingKey", "NotAvailable"]);
    assert_eq!(findings[0].next, api::reasons::cluster::secrets_encrypted::ADDING_KEY.next);
    assert_eq!(super::why::of(&hosted(&[rotating]), &[&findings[0]]), []);
}

//! Which rows follow from which objects. They pass the decoder, so that a field that it skips is missed here.

use jiff::Timestamp;
use kube::api::{ApiResource, GroupVersionKind};
use serde_json::{Value, json};

use super::fleet::Fleet;
use super::state::State;
use super::{read, table};

const UP: &str = "Available True Available";
const OURS: &str = "k0smotron.io";
const CORE: &str = "cluster.x-k8s.io";
const CONTROL_PLANES: &str = "controlplane.cluster.x-k8s.io";

fn now() -> Timestamp {
    "2026-01-10T00:00:00Z".parse().unwrap()
}

/// A condition is `type status reason message`.
fn object(group: &str, kind: &str, name: &str, conditions: &[&str], more: Value) -> Value {
    let conditions = conditions.iter().map(|text| {
        let words: Vec<_> = text.splitn(4, ' ').collect();
        json!({"type": words[0], "status": words[1], "reason": words[2], "message": words.get(3).unwrap_or(&""), "observedGeneration": 1})
    });
    let mut object = json!({
        "metadata": {"namespace": "red", "name": name, "generation": 1, "creationTimestamp": "2026-01-01T00:00:00Z"},
        "status": {"conditions": conditions.collect::<Value>()},
    });
    k0s::merge(&mut object, more);
    let (page, mut all) = (json!({"metadata": {}, "items": [object]}).to_string(), Vec::new());
    read::decode(&page, &ApiResource::from_gvk(&GroupVersionKind::gvk(group, "v1beta2", kind)), &mut all)
        .unwrap();
    all.remove(0)
}

fn hosted(name: &str, conditions: &[&str], more: Value) -> Value {
    object(OURS, "Cluster", name, conditions, more)
}

fn generated(name: &str) -> Value {
    hosted(
        name,
        &[UP],
        json!({"metadata": {"ownerReferences": [{"kind": "K0smotronControlPlane", "name": "cp"}]}}),
    )
}

fn cluster(name: &str, control_plane: &str) -> Value {
    let more = json!({
        "spec": {"controlPlaneRef": {"kind": control_plane, "name": "cp"}},
        "status": {"workers": {"desiredReplicas": 3, "readyReplicas": 2}},
    });
    object(CORE, "Cluster", name, &[], more)
}

fn snapshot(namespace: &str, taken: Option<&str>) -> Value {
    let mut more = json!({"metadata": {"namespace": namespace}, "spec": {"clusterName": "shop"}});
    if let Some(taken) = taken {
        more["spec"]["stored"] = json!({"takenAt": taken, "sealedKeys": "..."});
    }
    object(OURS, "Snapshot", "any", &[], more)
}

#[test]
fn each_state_comes_with_the_finding_that_explains_it() {
    let asleep = ["Available False Hibernated", "ControlPlaneFunctional False Hibernated"];
    let invalid = ["Reconciled False InvalidSpec a typo", "Stalled True InvalidSpec a typo"];
    let stalled = [UP, "ControlPlaneUpToDate False RolloutStalled", "Stalled True RolloutStalled"];
    for (conditions, hibernate, state, finding) in [
        (&[UP][..], false, State::Healthy, ""),
        (&[UP, "StorageAvailable False AlmostFull"], false, State::Healthy, "AlmostFull"),
        (&asleep, true, State::Asleep, "Hibernated"),
        (&asleep, false, State::Unavailable, "Hibernated"),
        (&[&[UP][..], &invalid].concat(), false, State::Rejected, "InvalidSpec"),
        (&[asleep, invalid].concat(), true, State::Rejected, "InvalidSpec"),
        (&stalled, false, State::Stuck, "RolloutStalled"),
        (&[UP, "BackupReady False JobFailed"], false, State::NotBackedUp, "JobFailed"),
        (&[UP, "BackupReady Unknown NoSnapshotYet"], false, State::NotBackedUp, "NoSnapshotYet"),
        (
            &["Available False NoReadyReplicas", "BackupReady False JobFailed"],
            false,
            State::Unavailable,
            "NoReadyReplicas",
        ),
        (&[UP, "StorageAvailable False Full"], false, State::Degraded, "Full"),
        (&[UP, "ControlPlaneUpToDate False OutsideWindow"], false, State::Progressing, "OutsideWindow"),
        (
            &[UP, "ControlPlaneUpToDate False OutsideWindow", "EtcdHealthy False MemberNotReady"],
            false,
            State::Degraded,
            "MemberNotReady",
        ),
        (&[UP, "Paused True Paused"], false, State::Paused, "Paused"),
    ] {
        let hosted = vec![hosted("shop", conditions, json!({"spec": {"hibernate": hibernate}}))];
        let row = Fleet { hosted, ..Fleet::default() }.rows(now()).remove(0);
        assert_eq!(
            (row.state, &*row.finding.map_or_default(|it| it.reason)),
            (state, finding),
            "{conditions:?}"
        );
    }
}

#[test]
fn a_sleeping_cluster_names_the_command_that_wakes_it_unless_it_is_waking() {
    let asleep = ["Available False Hibernated", "ControlPlaneFunctional False Hibernated"];
    for hibernate in [true, false] {
        let hosted = vec![hosted("shop", &asleep, json!({"spec": {"hibernate": hibernate}}))];
        let text = table(&Fleet { hosted, ..Fleet::default() }.rows(now()), false, now());
        assert_eq!(text.contains("`kubectl k0smotron wake -n red shop`"), hibernate, "{text}");
        assert_eq!(text.contains("spec.hibernate"), !hibernate, "{text}");
    }
}

#[test]
fn workers_without_a_deployment_are_counted_afresh_if_the_user_may_list_them() {
    let member = |kind, ready: &str, more_labels: Value| {
        let mut more = json!({"metadata": {"labels": {"cluster.x-k8s.io/cluster-name": "shop"}}});
        k0s::merge(&mut more["metadata"]["labels"], more_labels);
        object(CORE, kind, "any", &[ready], more)
    };
    let [ready, broken] =
        ["Ready True Ready", "Ready False NotReady"].map(|it| member("Machine", it, json!({})));
    let controller = member("Machine", "Ready True Ready", json!({"cluster.x-k8s.io/control-plane": ""}));
    let deployment = member("MachineDeployment", UP, json!({}));
    for (parts, is_complete, expected) in [
        (vec![ready.clone(), broken, controller], true, (1, 2)),
        (vec![], true, (0, 0)),
        (vec![], false, (2, 3)),
        (vec![ready, deployment], true, (2, 3)),
    ] {
        let clusters = vec![cluster("shop", "K0sControlPlane")];
        let rows = Fleet { clusters, parts, is_complete, ..Fleet::default() }.rows(now());
        assert_eq!(rows[0].workers.map(|it| (it.ready, it.desired)), Some(expected));
    }
}

#[test]
fn an_edit_that_no_manager_has_seen_is_no_fault() {
    let hosted = vec![hosted("shop", &[UP], json!({"metadata": {"generation": 2}}))];
    assert_eq!(Fleet { hosted, ..Fleet::default() }.rows(now())[0].state, State::Progressing);
}

#[test]
fn each_cluster_of_ours_is_listed_once() {
    let fleet = || Fleet {
        clusters: vec![
            cluster("a", "K0smotronControlPlane"),
            cluster("b", "K0sControlPlane"),
            cluster("foreign", "KubeadmControlPlane"),
            object(CORE, "Cluster", "new", &[], json!({"spec": {"topology": {"version": "v1.36.3"}}})),
        ],
        hosted: vec![generated("a"), hosted("b", &[UP], json!({})), generated("c")],
        ..Fleet::default()
    };
    let listed = |fleet: Fleet| {
        let all = fleet.rows(now()).into_iter().map(|it| format!("{} {}", it.name, it.kind.unwrap_or("-")));
        all.collect::<Vec<_>>().join(", ")
    };
    assert_eq!(listed(fleet()), "a hosted, b machines, b standalone, c hosted, new -");
    let selected = || Fleet { clusters: Vec::new(), selected: Some(fleet().hosted.split_off(1)), ..fleet() };
    assert_eq!(listed(selected()), "b standalone");
    assert_eq!(listed(Fleet { hides_clusters: true, ..selected() }), "b standalone, c hosted");
}

#[test]
fn the_finding_of_a_host_reaches_the_row_of_its_own_cluster() {
    let member = |namespace: &str, mut more: Value| {
        k0s::merge(
            &mut more,
            json!({"metadata": {"namespace": namespace, "labels": {"cluster.x-k8s.io/cluster-name": "shop"}}}),
        );
        more
    };
    let row = |namespace| {
        let refused =
            ["BootstrapExecSucceeded False AuthFailed wrong key", "Stalled True AuthFailed wrong key"];
        let reference = json!({"spec": {"infrastructureRef": {"kind": "RemoteMachine", "name": "m"}}});
        let parts = vec![
            object(CONTROL_PLANES, "K0smotronControlPlane", "cp", &[UP], json!({})),
            object(CORE, "Machine", "m", &["Available False NotReady"], member(namespace, reference)),
            object(
                "infrastructure.cluster.x-k8s.io",
                "RemoteMachine",
                "m",
                &refused,
                member(namespace, json!({})),
            ),
        ];
        let row =
            Fleet { clusters: vec![cluster("shop", "K0smotronControlPlane")], parts, ..Fleet::default() }
                .rows(now())
                .remove(0);
        (row.state, row.finding.map(|it| it.why))
    };
    assert_eq!(row("red"), (State::Stuck, Some("wrong key".into())));
    assert_eq!(row("blue"), (State::Healthy, None));
}

#[test]
fn the_snapshots_of_a_namesake_are_no_backup() {
    let (before, after) = (Some("2025-12-01T00:00:00Z"), Some("2026-01-02T00:00:00Z"));
    for (backup, snapshots, expected) in [
        ("BackupReady Unknown NoSnapshotYet", vec![snapshot("red", before), snapshot("blue", after)], None),
        ("BackupReady True BackedUp", vec![snapshot("red", before)], before),
        (
            "BackupReady False JobFailed",
            vec![snapshot("red", after), snapshot("red", before), snapshot("red", None)],
            after,
        ),
    ] {
        let fleet =
            Fleet { hosted: vec![hosted("shop", &[UP, backup], json!({}))], snapshots, ..Fleet::default() };
        assert_eq!(fleet.rows(now())[0].last_backup.map(|it| it.to_string()).as_deref(), expected);
    }
}

#[test]
fn the_certificates_of_a_controller_last_from_its_first_start_unless_an_expiry_is_recorded() {
    let (joined, recorded) = ("k0smotron.io/joined-at", "machine.cluster.x-k8s.io/certificates-expiry");
    for (annotations, lifetime, expected) in [
        (json!({}), "", None),
        (json!({joined: "2026-01-01T00:05:00Z"}), "", Some("2027-01-01T00:00:00Z")),
        (json!({joined: "2025-06-01T00:00:00Z"}), "", Some("2026-06-01T00:00:00Z")),
        (json!({joined: "2026-01-01T00:05:00Z"}), "720h0m0s", Some("2026-01-31T00:00:00Z")),
        (
            json!({joined: "2026-01-01T00:05:00Z", recorded: "2028-01-01T00:00:00Z"}),
            "",
            Some("2028-01-01T00:00:00Z"),
        ),
    ] {
        let labels = json!({"cluster.x-k8s.io/cluster-name": "shop", "cluster.x-k8s.io/control-plane": ""});
        let metadata = json!({"labels": labels, "annotations": annotations});
        let machine = json!({"metadata": metadata, "spec": {"bootstrap": {"configRef": {"name": "m"}}}});
        let config = json!({"metadata": metadata, "spec": {"k0s": {"spec": {"api": {"ca": {"certificatesExpireAfter": lifetime}}}}}});
        let parts = vec![
            object(CORE, "Machine", "m", &[], machine),
            object("bootstrap.cluster.x-k8s.io", "K0sControllerConfig", "m", &[], config),
        ];
        let fleet = Fleet { clusters: vec![cluster("shop", "K0sControlPlane")], parts, ..Fleet::default() };
        assert_eq!(fleet.rows(now())[0].certificate_expiry.map(|it| it.to_string()).as_deref(), expected);
    }
}

#[test]
fn a_row_has_every_column_and_a_message_cannot_forge_another() {
    let backup = "BackupReady False JobFailed the bucket\nis full";
    let mut hosted = generated("shop");
    hosted["status"]["databaseSize"] = json!(40 << 20);
    hosted["status"]["certificates"] =
        json!([{"notAfter": "2036-01-01T00:00:00Z"}, {"notAfter": "2026-02-09T00:00:00Z"}]);
    let versions = json!({"spec": {"version": "v1.37.0"}, "status": {"version": "v1.36.3"}});
    let fleet = Fleet {
        clusters: vec![cluster("shop", "K0smotronControlPlane")],
        hosted: vec![hosted],
        parts: vec![object(CONTROL_PLANES, "K0smotronControlPlane", "cp", &[UP, backup], versions)],
        snapshots: vec![snapshot("red", Some("2026-01-07T00:00:00Z"))],
        ..Fleet::default()
    };
    let rows = fleet.rows(now());
    let expected = "\
NAME   KIND     VERSION   STATE         WORKERS   BACKUP                CERTIFICATES   DATABASE   FINDING
shop   hosted   v1.36.3   NotBackedUp   2/3       3 days ago, failing   30 days left   40 MiB     JobFailed: the bucket is full
";
    assert_eq!(table(&rows, false, now()), expected);
    assert!(table(&rows, true, now()).contains("\nred         shop"));
}

//! Which changes make a Machine outdated, and what is said about a lost quorum.

use std::sync::Arc;
use std::time::Duration;

use api::K0sConfigSpec;
use kube::ResourceExt;
use reconcile::{Effect, Requeue};
use serde_json::{Value, from_value, json};
use workload::Reach;

use crate::action::Action;
use crate::desired::refused;
use crate::observed::annotations::{self, CONFIG_HASH, PAUSE_ROLLOUT, TEMPLATE};
use crate::observed::{LostQuorum, Observed};
use crate::plan::plan;
use crate::resources;
use crate::rollout::up_to_date::config_hash;
use crate::tests::{self, control_node, edit, machine, shown, with_controllers};

fn message(observed: &Observed, type_: &str) -> String {
    plan(observed).conditions.into_iter().find(|it| it.type_ == type_).unwrap().message
}

fn after(change: Value) -> Observed {
    let mut observed = with_controllers(3);
    shown(&mut observed).control_nodes = (0..3).map(|at| control_node(at, "v1.36.3+k0s.0")).collect();
    edit(&mut observed, change);
    observed
}

#[test]
fn i9_spelling_out_a_default_outdates_no_machine() {
    let spelled = json!({
        "args": [], "k0sInstallDir": "/usr/local/bin", "downloadURL": "https://get.k0s.sh", "useSystemHostname": false,
        "provisioner": {"type": "cloud-config", "platform": "linux"}, "tunneling": {"mode": "tunnel"},
    });
    let plan = plan(&after(json!({"k0sConfigSpec": spelled, "version": "v1.36.3+k0s.0"})));
    assert_eq!((plan.step, plan.effects.len()), ("Settled", 0));
}

/// Machines carry these records for years. If this test fails, an upgrade of the operator would replace or patch them all.
#[test]
fn i9_the_records_on_machines_are_the_same_as_in_earlier_releases() {
    let spec = json!({"args": ["--enable-worker"], "files": [{"path": "/a", "content": "b"}], "preInstalledK0s": true});
    let canonical = r#"{"args":["--enable-worker"],"files":[{"content":"b","path":"/a"}],"k0sInstallDir":"/usr/local/bin","preInstalledK0s":true,"provisioner":{"platform":"linux","type":"cloud-config"}}"#;
    let expected = format!("v1:{}", workload::digest(canonical.as_bytes()));
    assert_eq!(config_hash(&from_value::<K0sConfigSpec>(spec).unwrap()), expected);
    assert_eq!(with_controllers(1).machines[0].annotation(TEMPLATE), Some(r#"{"metadata":{},"spec":{}}"#));
}

#[test]
fn each_cause_of_a_rollout_is_named() {
    let local = json!({"k0s": {"spec": {"api": {"extraArgs": {"event-ttl": "1m"}}}}});
    assert_eq!(
        plan(&after(json!({"rollout": {"includeNodeLocalConfig": false}, "k0sConfigSpec": local}))).step,
        "Settled"
    );
    for (change, cause) in [
        (
            json!({"version": "v1.36.4", "updateStrategy": "Recreate"}),
            "Version v1.36.3+k0s.0, v1.36.4+k0s.0 required",
        ),
        (
            json!({"version": "v1.36.4", "k0sConfigSpec": {"args": ["--debug"]}}),
            "spec.k0sConfigSpec has changed",
        ),
        (json!({"k0sConfigSpec": {"downloadURL": "https://files/k0s"}}), "downloadURL"),
        (json!({"machineTemplate": {"spec": {"infrastructureRef": {"name": "other"}}}}), "infrastructureRef"),
        (json!({"rollout": {"after": "2026-02-01T00:00:00Z"}}), "spec.rollout.after"),
        (json!({"rollout": {"before": {"certificatesExpiryDays": 310}}}), "certificates expire"),
        (json!({"k0sConfigSpec": local}), "only from its file"),
    ] {
        let observed = after(change);
        assert!(
            plan(&observed).message.starts_with("creating Machine"),
            "{cause}: {}",
            plan(&observed).message
        );
        assert!(message(&observed, "MachinesUpToDate").contains(cause), "{cause}");
    }
}

#[test]
fn a_rollout_in_the_future_sets_a_timer_and_one_before_the_creation_does_nothing() {
    let at = |time| plan(&after(json!({"rollout": {"after": time}})));
    assert_eq!(at("2026-03-01T13:00:00Z").requeue, Requeue::In(Duration::from_hours(1)));
    assert_eq!([at("2026-03-01T13:00:00Z").step, at("2025-01-01T00:00:00Z").step], ["Settled"; 2]);
}

#[test]
fn a_rollout_that_would_repeat_itself_does_not_begin() {
    let mut observed = with_controllers(3);
    machine(&mut observed, 2).spec.version = Some("v1.36.2".into());
    Arc::make_mut(&mut observed.object).spec.update_strategy =
        Some(api::control_plane::UpdateStrategy::Recreate);
    let too_early = after(json!({"rollout": {"before": {"certificatesExpiryDays": 400}}}));
    for plan in [plan(&observed), plan(&too_early)] {
        assert_eq!((plan.step, plan.effects.len()), ("RolloutLoop", 0));
    }
}

#[test]
fn a_replacement_that_has_started_the_former_k0s_is_not_deleted_for_the_next_one() {
    let mut observed = with_controllers(3);
    shown(&mut observed).control_nodes = (0..3).map(|at| control_node(at, "v1.36.2+k0s.0")).collect();
    let spec = &mut Arc::make_mut(&mut observed.object).spec;
    (spec.replicas, spec.update_strategy) = (Some(2), Some(api::control_plane::UpdateStrategy::Recreate));
    assert_eq!(plan(&observed).step, "RolloutLoop");
    Arc::make_mut(&mut observed.object).annotations_mut().insert(PAUSE_ROLLOUT.into(), "true".into());
    assert_eq!(plan(&observed).effects, []);

    let mut expiring = with_controllers(3);
    let spec = &mut Arc::make_mut(&mut expiring.object).spec;
    spec.replicas = Some(2);
    spec.rollout = from_value(json!({"before": {"certificatesExpiryDays": 400}})).unwrap();
    assert_eq!(plan(&expiring).step, "RolloutLoop");

    let fewer = after(json!({"replicas": 2, "rollout": {"before": {"certificatesExpiryDays": 400}}}));
    assert_eq!(plan(&fewer).effects.len(), 1, "a user can still scale down");
}

#[test]
fn a_controller_whose_installed_k0s_is_too_old_for_an_update_is_named() {
    let mut observed = with_controllers(3);
    shown(&mut observed).control_nodes =
        vec![control_node(0, "v1.36.2+k0s.0"), control_node(2, "v1.34.3+k0s.0")];
    let why = refused::impossible_change(&observed).unwrap();
    assert!(why.starts_with("Machine m2 ") && why.contains("delete that Machine"), "{why}");

    machine(&mut observed, 2).metadata.deletion_timestamp = observed.machines[2].object.creation_timestamp();
    assert_eq!(refused::impossible_for_new_machine(&observed), None);
    let why = refused::impossible_change(&observed).expect("no update in place may include it");
    assert!(why.contains("on that host yourself"), "{why}");

    let mut all_old = with_controllers(2);
    shown(&mut all_old).control_nodes =
        vec![control_node(0, "v1.34.3+k0s.0"), control_node(1, "v1.34.4+k0s.0")];
    let why = refused::impossible_change(&all_old).unwrap();
    assert!(why.contains("set spec.version to v1.34.") && !why.contains("delete"), "{why}");

    // This version could not leave an etcd of two members.
    shown(&mut all_old).control_nodes[0] = control_node(0, "v1.36.2+k0s.0");
    let why = refused::impossible_change(&all_old).unwrap();
    assert!(why.contains("on that host yourself"), "{why}");

    shown(&mut all_old).control_nodes[1] = control_node(1, "v1.38.0+k0s.0");
    let why = refused::impossible_change(&all_old).unwrap();
    assert!(why.starts_with("spec.version: "), "{why}");
}

#[test]
fn a_long_text_in_the_workload_cluster_does_not_make_the_status_invalid() {
    let mut observed = with_controllers(3);
    let description = "é".repeat(40_000);
    shown(&mut observed).plan =
        Some(k0s::PlanFact { id: "id-cp-1".into(), description, ..Default::default() });
    let longest = plan(&observed).conditions.iter().map(|it| it.message.len()).max().unwrap();
    assert!((30_000..=32_768).contains(&longest), "{longest}");
}

#[test]
fn i9_a_record_that_cannot_be_read_is_reported_and_replaces_nothing() {
    let mut observed = after(json!({"k0sConfigSpec": {"args": ["--debug"]}}));
    machine(&mut observed, 0).annotations_mut().remove(CONFIG_HASH);
    for at in [1, 2] {
        machine(&mut observed, at).annotations_mut().insert(CONFIG_HASH.into(), "v2:abc".into());
    }
    assert_eq!(plan(&observed).step, "Settled");
    assert_eq!(message(&observed, "MachinesUpToDate").matches("no readable record").count(), 3);
}

#[test]
fn a_url_that_is_corrected_halfway_through_an_update_replaces_no_machine() {
    let mut observed =
        after(json!({"version": "v1.36.4", "k0sConfigSpec": {"downloadURL": "https://files/k0s"}}));
    assert_eq!(plan(&observed).effects, [Effect::Act(Action::StartUpdate(0))]);
    machine(&mut observed, 0).spec.version = Some("v1.36.4+k0s.0".into());
    shown(&mut observed).control_nodes[0].version = "v1.36.4+k0s.0".into();
    let [Effect::Patch { patch, .. }] = &plan(&observed).effects[..] else {
        panic!("the URL is not recorded")
    };
    assert_eq!(
        patch["metadata"]["annotations"][CONFIG_HASH],
        config_hash(&observed.object.spec.k0s_config_spec)
    );
}

/// Records the present `k0sConfigSpec` on a Machine.
fn record_config(observed: &mut Observed, at: usize) {
    let records = resources::config_records(&observed.object.spec.k0s_config_spec);
    machine(observed, at).annotations_mut().extend(records.map(|(key, it)| (key.into(), it.unwrap())));
}

fn outdated_and_updated(observed: &Observed) -> Vec<(bool, bool)> {
    observed.facts().machines.iter().map(|it| (it.outdated, it.updated)).collect()
}

#[test]
fn a_replacement_that_has_downloaded_an_older_k0s_leaves_the_other_machines_outdated() {
    let mut observed = after(json!({"k0sConfigSpec": {"downloadURL": "https://files/k0s"}}));
    record_config(&mut observed, 2);
    shown(&mut observed).control_nodes[2].version = "v1.36.2+k0s.0".into();
    assert_eq!(outdated_and_updated(&observed), [(true, false), (true, false), (false, false)]);
    assert_eq!(plan(&observed).effects, [Effect::Act(Action::StartUpdate(0))]);
}

#[test]
fn a_url_that_is_corrected_for_such_a_replacement_is_recorded_only_on_that() {
    let mut observed = after(json!({"k0sConfigSpec": {"downloadURL": "https://files/older"}}));
    record_config(&mut observed, 2);
    shown(&mut observed).control_nodes[2].version = "v1.36.2+k0s.0".into();
    edit(&mut observed, json!({"k0sConfigSpec": {"downloadURL": "https://files/k0s"}}));
    assert_eq!(outdated_and_updated(&observed), [(true, false), (true, false), (false, true)]);
}

#[test]
fn a_url_for_the_update_of_an_older_pre_installed_k0s_replaces_no_machine() {
    let mut observed = after(json!({"k0sConfigSpec": {"downloadURL": "https://files/k0s"}}));
    shown(&mut observed).control_nodes[0].version = "v1.36.2+k0s.0".into();
    shown(&mut observed).control_nodes[1].version = "v1.36.2+k0s.0".into();
    observed.errors.push(cluster_api::ValidationError::new("spec.k0sConfigSpec.k0s", "", "is wrong"));
    assert_eq!(outdated_and_updated(&observed), [(false, false); 3], "an invalid spec is not recorded");
    observed.errors.clear();
    let ahead = "will be updated with the changed download";
    for (at, text) in [(2, "was updated"), (0, ahead), (1, ahead)] {
        let plan = plan(&observed);
        assert_eq!(plan.message, format!("Machine m{at} {text}"));
        let [Effect::Patch { patch, .. }] = &plan.effects[..] else { panic!("the URL is not recorded") };
        assert!(patch["metadata"]["annotations"][CONFIG_HASH].is_string());
        record_config(&mut observed, at);
    }
    assert_eq!(plan(&observed).effects, [Effect::Act(Action::StartUpdate(0))]);
    shown(&mut observed).control_nodes = (0..3).map(|at| control_node(at, "v1.36.3+k0s.0")).collect();
    assert_eq!(plan(&observed).step, "Settled");
}

#[test]
fn a_controller_that_runs_the_new_version_is_reported_as_updated() {
    let mut observed = after(json!({"version": "v1.36.4+k0s.0"}));
    shown(&mut observed).control_nodes[1].version = "v1.36.4+k0s.0".into();
    let plan = plan(&observed);
    assert_eq!(plan.message, "Machine m1 was updated");
    assert!(plan.events.iter().any(|event| event.reason == "MachineUpdated"), "{:?}", plan.events);
}

#[test]
fn a_url_that_is_too_long_is_not_filled_in() {
    let url = format!("https://h/{}", "{version}".repeat(1000));
    assert_eq!(after(json!({"k0sConfigSpec": {"downloadURL": url}})).facts().update, None);
}

#[test]
fn nothing_is_replaced_or_updated_before_the_topology_has_set_its_version() {
    for change in [
        json!({"version": "v1.36.4"}),
        json!({"updateStrategy": "RecreateDeleteFirst", "k0sConfigSpec": {"args": ["-d"]}}),
    ] {
        let mut observed = after(change);
        assert!(!plan(&observed).effects.is_empty());
        observed.cluster.as_mut().unwrap().spec.topology = from_value(json!({"version": "v1.36.5"})).unwrap();
        let plan = plan(&observed);
        assert_eq!((plan.step, plan.effects.len()), ("WaitingForCluster", 0));
    }
}

#[test]
fn a_lost_quorum_is_reported_with_its_survivor_and_the_way_back() {
    let mut observed = after(json!({"k0sConfigSpec": {"args": ["--debug"], "workingDir": "/opt"}}));
    observed.workload = Reach::No("timeout".into());
    observed.lost_quorum = Some(LostQuorum { survivors: vec!["m1".into()] });
    let plan = plan(&observed);
    assert_eq!((plan.step, plan.effects.len()), ("QuorumLost", 0));
    for part in
        ["no answer from m0, m2; surviving: m1", "force-new-cluster", "/opt/k0s.yaml", "skip-etcd-leave"]
    {
        assert!(message(&observed, "EtcdClusterHealthy").contains(part), "{part}");
    }
}

#[test]
fn i11_a_version_that_somebody_else_has_installed_is_not_downgraded() {
    for (version, step) in [("v1.36.3", "Settled"), ("v1.36.4", "ChangeRefused")] {
        let mut observed = after(json!({ "version": version }));
        shown(&mut observed).control_nodes[0].version = "v1.37.1+k0s.0".into();
        assert_eq!(plan(&observed).step, step);
    }
}

#[test]
fn a_workload_cluster_cannot_choose_the_version_of_a_machine() {
    let claims = |change, version: &str| {
        let mut observed = after(change);
        let node = &mut shown(&mut observed).control_nodes[0];
        node.version = version.into();
        let (plan_id, status) = ("id-cp-1".into(), "Completed".into());
        node.signal =
            Some(k0s::Signal { plan: plan_id, version: version.into(), status, ..k0s::Signal::default() });
        plan(&observed).message
    };
    assert!(
        claims(json!({"version": "v1.36.4", "updateStrategy": "Recreate"}), "v1.36.4+k0s.0")
            .starts_with("creating")
    );
    assert!(
        claims(json!({"replicas": 3}), "v1.36.9+k0s.0").starts_with("updating the controllers to v1.36.3")
    );
}

#[test]
fn a_health_check_that_waits_for_the_node_of_a_controller_without_a_kubelet_replaces_nothing() {
    for (reason, step) in [("NodeStartupTimeout", "Settled"), ("UnhealthyMachine", "Progressing")] {
        let mut observed = with_controllers(3);
        let failed = ["HealthCheckSucceeded", "OwnerRemediated"].map(|type_| {
            json!({"type": type_, "status": "False", "reason": reason, "message": "", "lastTransitionTime": observed.now})
        });
        machine(&mut observed, 0).status = from_value(json!({ "conditions": failed })).unwrap();
        assert_eq!(plan(&observed).step, step);
    }
}

#[test]
fn a_machine_that_is_healthy_again_loses_the_mark_in_both_versions_of_its_conditions() {
    let mut observed = with_controllers(3);
    let both = [("HealthCheckSucceeded", "True"), ("OwnerRemediated", "False")].map(|(type_, status)| {
        json!({"type": type_, "status": status, "reason": "Any", "message": "", "lastTransitionTime": observed.now})
    });
    let of_first_machine = |observed: &Observed| plan(observed).independent.into_iter().nth_back(2);
    // The answer is written after our own conditions.
    let Some(Effect::ApplyStatus(ours)) = of_first_machine(&observed) else { unreachable!() };
    let all = [ours.data["status"]["conditions"].as_array().unwrap(), &both[..]].concat();
    let status = json!({"conditions": all, "deprecated": {"v1beta1": {"conditions": both}}});
    machine(&mut observed, 0).status = from_value(status).unwrap();
    let Some(Effect::PatchStatus { patch, .. }) = of_first_machine(&observed) else { unreachable!() };
    let status = &patch["status"];
    assert_eq!(status["deprecated"]["v1beta1"]["conditions"], json!([both[0]]));
    assert!(!status.to_string().contains("OwnerRemediated"), "{status}");
}

#[test]
fn a_first_controller_is_not_replaced_before_the_manager_has_looked_at_it() {
    let mut observed = with_controllers(1);
    has_not_joined(&mut observed, 0);
    edit(&mut observed, json!({"k0sConfigSpec": {"args": ["--debug"]}}));
    observed.workload = Reach::Yes(None);
    assert_eq!(plan(&observed).effects, []);
    observed.workload = Reach::No("refused".into());
    assert!(matches!(plan(&observed).effects[..], [Effect::Delete { .. }]));
}

#[test]
fn a_lost_machine_that_cannot_be_cleaned_does_not_keep_the_old_version_in_the_status() {
    let mut observed = with_controllers(3);
    tests::delete_first(&mut observed);
    machine(&mut observed, 0).annotations_mut().remove(cluster_api::names::ANNOTATION_CONTROL_PLANE_HOOK);
    machine(&mut observed, 0).spec.version = Some("v1.34.1".into());
    assert_eq!(plan(&observed).status.unwrap().version.as_deref(), Some("v1.36.3"));
    assert_eq!(refused::impossible_change(&observed), None);
}

#[test]
fn a_controller_that_restarts_for_its_update_is_not_reported_as_failed() {
    let mut observed = after(json!({"version": "v1.36.4"}));
    shown(&mut observed).leases[1].liveness = k0s::Liveness::Stale;
    assert_eq!(plan(&observed).message, "Machine m0 has failed");
    let signal = k0s::Signal { status: "Restart".into(), at: observed.now, ..k0s::Signal::default() };
    shown(&mut observed).control_nodes[0].signal = Some(signal);
    assert!(plan(&observed).message.starts_with("Machine m0 is being updated"));
}

#[test]
fn a_controller_that_has_completed_an_update_which_was_taken_back_is_not_up_to_date() {
    let mut observed = after(json!({"replicas": 3}));
    let node = &mut shown(&mut observed).control_nodes[0];
    node.version = "v1.37.1+k0s.0".into();
    let (plan_id, version, status) = ("id-cp-1".into(), node.version.clone(), "Completed".into());
    node.signal = Some(k0s::Signal { plan: plan_id, version, status, ..k0s::Signal::default() });
    let plan = plan(&observed);
    assert_eq!((plan.step, plan.effects.len()), ("ChangeRefused", 0));
    assert_eq!(plan.status.unwrap().up_to_date_replicas, Some(2));
}

#[test]
fn a_question_mark_in_a_password_does_not_hide_which_database_is_named() {
    let fixed = |source: &str| {
        let config = json!({"spec": {"storage": {"type": "kine", "kine": {"dataSource": source}}}});
        refused::fixed(k0s::Storage::Shared, &k0s::ClusterConfig::from_user(Some(&config)).unwrap())
    };
    assert_eq!(fixed("mysql://u:a?b@tcp(one)/k"), fixed("mysql://u:c/d@tcp(one)/k?tls=true"));
    assert_ne!(fixed("mysql://u:a?b@tcp(one)/k"), fixed("mysql://u:a?b@tcp(two)/k"));
}

#[test]
fn a_controller_that_was_started_with_an_older_k0s_is_reported_and_updated() {
    let mut observed = with_controllers(3);
    shown(&mut observed).control_nodes = vec![
        control_node(0, "v1.36.3+k0s.1"),
        control_node(1, "v1.36.3+k0s.0"),
        control_node(2, "v1.35.7+k0s.0"),
    ];
    let plan = plan(&observed);
    assert_eq!(plan.effects, [Effect::Act(Action::StartUpdate(0))]);
    let status = plan.status.unwrap();
    assert_eq!((status.version.as_deref(), status.up_to_date_replicas), (Some("v1.35.7"), Some(2)));
}

/// Takes back the record that a controller has joined.
fn has_not_joined(observed: &mut Observed, at: usize) {
    let annotations = machine(observed, at).annotations_mut();
    let since = annotations.remove(api::records::JOINED_AT).unwrap();
    annotations.insert(annotations::JOINING_SINCE.into(), since);
}

#[test]
fn a_corrected_version_replaces_a_first_controller_that_never_came_up() {
    let mut observed = with_controllers(1);
    has_not_joined(&mut observed, 0);
    observed.workload = Reach::No("refused".into());
    assert_eq!(plan(&observed).effects, []);
    edit(&mut observed, json!({"version": "v1.36.2"}));
    assert!(matches!(plan(&observed).effects[..], [Effect::Delete { .. }]));
}

#[test]
fn the_first_machine_does_not_wait_for_a_topology_that_waits_for_it() {
    let mut observed = with_controllers(0);
    observed.workload = Reach::No("refused".into());
    observed.cluster.as_mut().unwrap().spec.topology = from_value(json!({"version": "v1.36.5"})).unwrap();
    assert!(plan(&observed).message.starts_with("creating Machine"));
}

#[test]
fn the_quorum_counts_as_lost_only_if_at_most_half_of_those_that_may_vote_answer() {
    let is_lost = |observed: &Observed, running: usize| {
        let running: Vec<_> = observed.machines.iter().take(running).collect();
        LostQuorum::of(observed, &observed.facts(), &running).is_some()
    };
    assert_eq!([1, 2].map(|running| is_lost(&with_controllers(3), running)), [true, false]);
    for version in ["v1.35.2", "v1.36.3"] {
        let mut observed = with_controllers(2);
        has_not_joined(&mut observed, 1);
        machine(&mut observed, 0).spec.version = Some(version.into());
        assert!(is_lost(&observed, 1), "{version}");
    }
}

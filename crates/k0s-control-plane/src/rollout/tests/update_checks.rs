//! Updates that are held back or warned about (K0S-33, K0S-34).

use std::sync::Arc;

use api::records::{ALLOW_UNSAFE_UPDATE, survey};
use jiff::SignedDuration;
use kube::ResourceExt;
use reconcile::Effect;
use serde_json::{Value, json};

use crate::action::Action;
use crate::observed::Observed;
use crate::plan::plan;
use crate::tests::{control_node, edit, give_logins, machine, patch_machines, shown, with_spec};

const DROP_IN: &str = "/etc/k0s/containerd.d/gpu.toml";

fn updating(count: usize, from: &str, to: &str, config: &Value) -> Observed {
    let mut observed = with_spec(count, json!({"replicas": count, "version": from, "k0sConfigSpec": config}));
    shown(&mut observed).control_nodes = (0..count).map(|at| control_node(at, from)).collect();
    edit(&mut observed, json!({"version": to}));
    observed
}

fn starts(observed: &Observed) -> bool {
    plan(observed).effects == [Effect::Act(Action::StartUpdate(0))]
}

#[track_caller]
fn is_held(observed: &Observed, parts: &[&str]) {
    let plan = plan(observed);
    assert_eq!((plan.step, plan.effects.len()), ("ChangeRefused", 0), "{}", plan.message);
    assert!(parts.iter().all(|part| plan.message.contains(part)), "{}", plan.message);
}

fn warnings(observed: &Observed) -> String {
    plan(observed).events.into_iter().filter(|it| it.reason == "UpdateWarning").map(|it| it.message).collect()
}

fn allow(observed: &mut Observed, version: &str) {
    Arc::make_mut(&mut observed.object).annotations_mut().insert(ALLOW_UNSAFE_UPDATE.into(), version.into());
}

/// Carries out the requests, and lets each host give this answer.
fn surveyed(observed: &mut Observed, host: &Value) {
    let requests = plan(observed).independent;
    patch_machines(observed, &only_surveys(requests));
    for at in 0..observed.machines.len() {
        let machine = machine(observed, at);
        let answer = json!({"requested": survey::requested(machine).unwrap(), "host": host});
        machine.annotations_mut().insert(survey::ANSWER.into(), answer.to_string());
    }
}

fn only_surveys(mut effects: Vec<Effect<Action>>) -> Vec<Effect<Action>> {
    effects.retain(|it| format!("{it:?}").contains(survey::REQUESTED));
    effects
}

#[test]
fn k0s_34_etcd_is_repaired_before_3_6() {
    let mut observed = updating(3, "v1.33.8+k0s.0", "v1.34.10", &json!({}));
    is_held(&observed, &["v1.33.8+k0s.1", "allow-unsafe-update=v1.34.10+k0s.0"]);
    allow(&mut observed, "v1.34.9");
    Arc::make_mut(&mut observed.object)
        .labels_mut()
        .insert("topology.cluster.x-k8s.io/owned".into(), String::new());
    is_held(&observed, &["disable-update-version-check"]);
    Arc::make_mut(&mut observed.object).labels_mut().remove("topology.cluster.x-k8s.io/owned");
    allow(&mut observed, "v1.34.10");
    assert!(starts(&observed));
    assert!(starts(&updating(3, "v1.33.8+k0s.1", "v1.34.10", &json!({}))));
    assert!(starts(&updating(3, "v1.33.8+k0s.0", "v1.33.13", &json!({}))));
    let single = updating(1, "v1.33.8+k0s.0", "v1.34.10", &json!({}));
    assert!(starts(&single) && warnings(&single).contains("3.5.26"));
}

#[test]
fn k0s_33_an_old_drop_in_in_the_spec_holds_back_1_36_until_it_is_rewritten() {
    let config = |text| json!({"args": ["--enable-worker"], "files": [{"path": DROP_IN, "content": text}]});
    let mut observed = updating(3, "v1.35.7+k0s.0", "v1.36.3", &config("version = 2"));
    is_held(&observed, &[DROP_IN, "version = 3"]);
    edit(&mut observed, json!({"updateStrategy": "RecreateDeleteFirst"}));
    is_held(&observed, &[DROP_IN]);
    edit(&mut observed, json!({"updateStrategy": "InPlace", "k0sConfigSpec": config("version = 3")}));
    assert!(plan(&observed).message.starts_with("creating Machine"));

    let without_kubelet = json!({"files": config("version = 2")["files"]});
    assert!(starts(&updating(3, "v1.35.7+k0s.0", "v1.36.3", &without_kubelet)));
}

#[test]
fn r57_an_update_waits_for_the_hosts_but_not_for_ever() {
    let mut observed = updating(3, "v1.34.10+k0s.0", "v1.35.7", &json!({"args": ["--enable-worker"]}));
    assert_eq!(plan(&observed).step, "WaitingForUpdate");
    let requests = only_surveys(plan(&observed).independent);
    patch_machines(&mut observed, &requests);
    assert_eq!((requests.len(), plan(&observed).step), (3, "WaitingForUpdate"));
    observed.now += SignedDuration::from_mins(2);
    assert!(starts(&observed) && warnings(&observed).contains("could not be inspected"));

    edit(&mut observed, json!({"version": "v1.34.10"}));
    let withdrawals = only_surveys(plan(&observed).independent);
    patch_machines(&mut observed, &withdrawals);
    assert!(observed.machines.iter().all(|it| !it.has(survey::REQUESTED)));
}

#[test]
fn k0s_33_cgroup_v1_holds_back_an_update_in_place_but_not_a_replacement() {
    let mut observed = updating(3, "v1.34.10+k0s.0", "v1.35.7", &json!({"args": ["--enable-worker"]}));
    surveyed(&mut observed, &json!({"cgroupV1": true, "profile": "default"}));
    is_held(&observed, &["Machine m0", "--ignore-pre-flight-checks", "failCgroupV1"]);
    let mut replaced = observed.clone();
    edit(
        &mut replaced,
        json!({"k0sConfigSpec": {"args": ["--enable-worker", "--ignore-pre-flight-checks"]}}),
    );
    assert!(plan(&replaced).message.starts_with("creating Machine"));

    surveyed(&mut observed, &json!({"cgroupV1": true, "profile": "default", "ignoresChecks": true}));
    is_held(&observed, &["failCgroupV1"]);
    let profiles = json!([{"name": "default", "values": {"failCgroupV1": false}}]);
    edit(&mut observed, json!({"k0sConfigSpec": {"k0s": {"spec": {"workerProfiles": profiles}}}}));
    assert!(starts(&observed));
}

#[test]
fn what_may_still_work_gets_only_a_warning() {
    let config = json!({"args": ["--enable-worker"], "preInstalledK0s": true});
    let mut observed = updating(3, "v1.35.7+k0s.0", "v1.36.3", &config);
    surveyed(&mut observed, &json!({"oldDropIns": [DROP_IN], "ignoresChecks": true}));
    observed.kubelets = vec![k0s::Kubelet { node: "old".into(), version: "v1.32.9+k0s".parse().unwrap() }];
    assert!(starts(&observed));
    for part in ["get.k0sproject.io", "old (v1.32.9", DROP_IN] {
        assert!(warnings(&observed).contains(part), "{}", warnings(&observed));
    }
}

#[test]
fn i46_a_flag_that_etcd_3_7_lacks_holds_back_1_37_until_it_is_replaced() {
    let config = |etcd| json!({"k0s": {"spec": {"storage": {"etcd": etcd}}}});
    let raw = config(json!({"rawArgs": ["--experimental-corrupt-check-time", "1h"]}));
    assert!(starts(&updating(3, "v1.35.7+k0s.0", "v1.36.3", &raw)));
    let extra = config(json!({"extraArgs": {"experimental-corrupt-check-time": "1h"}}));
    is_held(&updating(1, "v1.36.3+k0s.0", "v1.37.1", &extra), &["with --corrupt-check-time"]);

    let mut observed = updating(3, "v1.36.3+k0s.0", "v1.37.1", &raw);
    is_held(&observed, &["storage.etcd", "with --corrupt-check-time"]);
    let corrected = json!({"rawArgs": ["--corrupt-check-time", "1h"]});
    edit(&mut observed, json!({"k0sConfigSpec": config(corrected)}));
    assert!(plan(&observed).message.starts_with("creating Machine"));
    let mut on_hosts = observed.clone();
    give_logins(&mut on_hosts);
    assert!(plan(&on_hosts).message.starts_with("restarting k0s"), "{}", plan(&on_hosts).message);
    edit(&mut observed, json!({"rollout": {"includeNodeLocalConfig": false}}));
    is_held(&observed, &["Machine m0", "spec.rollout.after"]);
    edit(&mut observed, json!({"rollout": {"includeNodeLocalConfig": true}}));
    assert!(plan(&observed).message.starts_with("creating Machine"), "{}", plan(&observed).message);
}

#[test]
fn i46_a_flag_that_the_kubelet_lacks_holds_back_1_37_in_the_spec_and_on_a_host() {
    let config = json!({"args": ["--enable-worker", "--kubelet-extra-args=--boot-id-file=/a"]});
    let mut observed = updating(3, "v1.36.3+k0s.0", "v1.37.1", &config);
    is_held(&observed, &["spec.k0sConfigSpec.args", "--boot-id-file"]);
    edit(&mut observed, json!({"k0sConfigSpec": {"args": ["--enable-worker"]}}));
    assert!(plan(&observed).message.starts_with("creating Machine"));

    let mut observed = updating(3, "v1.36.3+k0s.0", "v1.37.1", &json!({"args": ["--enable-worker"]}));
    surveyed(&mut observed, &json!({"cadvisorFlags": ["--boot-id-file"]}));
    is_held(&observed, &["Machine m0", "--boot-id-file"]);
    surveyed(&mut observed, &json!({}));
    assert!(starts(&observed));
}

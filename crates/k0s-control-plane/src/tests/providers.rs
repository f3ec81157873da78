//! What Cluster API, load balancers and other providers expect.

use api::defaults::K0S_VERSION;
use cluster_api::names::LABEL_CONTROL_PLANE as LABEL;
use jiff::SignedDuration;

use super::*;
use crate::desired::version;
use crate::observed::HealthCheck;
use crate::observed::annotations::{self, ENDPOINT_SETTINGS, JOINING_SINCE};
use crate::{messages, tests};

const FILE: &str = "/var/lib/k0s/k0smotron-health-paths.yaml";

pub fn edit_cluster(observed: &mut Observed, spec: Value) {
    let mut cluster = json!(observed.cluster);
    k0s::merge(&mut cluster["spec"], spec);
    observed.cluster = from_value(cluster).unwrap();
    observed.desired = Desired::of(observed);
}

fn edit_api(observed: &mut Observed, api: &Value) {
    edit(observed, json!({"k0sConfigSpec": {"k0s": {"spec": {"api": api}}}}));
}

fn recent(count: usize) -> Observed {
    with_spec(count, json!({"version": K0S_VERSION, "rollout": {"includeNodeLocalConfig": true}}))
}

/// The spec of the next K0sControllerConfig.
pub fn next_config(observed: &Observed) -> Value {
    resources::of_machine(observed, &observed.facts(), "new").unwrap()[1].data["spec"].clone()
}

pub fn next_api(observed: &Observed) -> Value {
    next_config(observed)["k0s"]["spec"]["api"].clone()
}

fn next_labels(observed: &Observed) -> [String; 3] {
    resources::of_machine(observed, &observed.facts(), "new").unwrap().map(|it| it.labels()[LABEL].clone())
}

pub fn warning(observed: &Observed, reason: &str) -> Option<String> {
    plan(observed).events.into_iter().find(|it| it.warning && it.reason == reason).map(|it| it.message)
}

fn last_patch(observed: &Observed) -> Value {
    let Some(Effect::Patch { patch, .. }) = plan(observed).effects.pop() else { panic!("no patch") };
    patch
}

fn without_version(mut observed: Observed) -> Observed {
    Arc::make_mut(&mut observed.object).spec.version = None;
    observed.desired = None;
    observed
}

#[test]
fn i19_only_a_new_cluster_gets_the_default_version() {
    assert_eq!(last_patch(&without_version(with_controllers(0))), json!({"spec": {"version": K0S_VERSION}}));
    let mut observed = without_version(with_spec(3, json!({"version": "v1.34.1"})));
    assert_eq!(last_patch(&observed), json!({"spec": {"version": "v1.34.1+k0s.0"}}));
    machine(&mut observed, 1).spec.version = Some("v1.34.10+k0s.1".into());
    assert_eq!(last_patch(&observed)["spec"]["version"], "v1.34.10+k0s.1");
    machine(&mut observed, 1).annotations_mut().remove(JOINED_AT);
    assert_eq!(version::to_record(&observed).unwrap(), "v1.34.1+k0s.0");

    // A restore has brought back the Cluster, but not the Machines yet.
    observed.machines.clear();
    observed.cluster.as_mut().unwrap().annotations_mut().insert(api::records::CLUSTER_ID.into(), "id".into());
    assert_eq!(plan(&observed).effects, []);
}

#[test]
fn i20_the_label_is_empty_in_a_new_topology_and_otherwise_stays() {
    for (controllers, in_topology, value) in [(0, true, ""), (0, false, "true"), (1, true, "true")] {
        let mut observed = with_controllers(controllers);
        edit_cluster(&mut observed, json!({"topology": in_topology.then(|| json!({"version": "v1.36.3"}))}));
        assert_eq!(next_labels(&observed), [value; 3]);
    }
}

#[test]
fn i20_a_new_topology_gets_the_value_that_its_health_checks_need() {
    for (named, kind, value) in [
        (&["true"][..], "RemoteMachineTemplate", "true"),
        (&["true", ""], "RemoteMachineTemplate", ""),
        (&["true"], "DockerMachineTemplate", ""),
    ] {
        let mut observed =
            with_spec(0, json!({"machineTemplate": {"spec": {"infrastructureRef": {"kind": kind}}}}));
        edit_cluster(&mut observed, json!({"topology": {"version": "v1.36.3"}}));
        let check = |it| json!({"metadata": {}, "spec": {"selector": {"matchLabels": {LABEL: it}}}});
        observed.health_checks =
            named.iter().map(|it| HealthCheck::of(&from_value(check(it)).unwrap())).collect();
        assert_eq!(next_labels(&observed), [value; 3]);
    }
}

#[test]
fn i20_a_label_in_the_template_that_an_earlier_release_has_ignored_stays_ignored() {
    let mut observed = with_spec(1, json!({"machineTemplate": {"metadata": {"labels": {LABEL: ""}}}}));
    machine(&mut observed, 0).labels_mut().insert(LABEL.into(), "true".into());
    assert_eq!(next_labels(&observed), ["true"; 3]);
}

#[test]
fn i20_the_template_chooses_the_label_but_cannot_remove_it() {
    let with = |value| json!({"machineTemplate": {"metadata": {"labels": {LABEL: value}}}});
    let mut observed = with_controllers(3);
    edit(&mut observed, with(""));
    assert_eq!(next_labels(&observed), [""; 3]);
    assert_eq!(last_patch(&observed)["metadata"]["labels"], json!({LABEL: ""}));
    edit(&mut observed, with("false"));
    assert_eq!(next_labels(&observed), ["true"; 3]);
    assert_eq!(last_patch(&observed)["metadata"]["labels"], json!({}));

    let mut observed = with_spec(3, with(""));
    Arc::make_mut(&mut observed.object).spec.machine_template.metadata = None;
    assert_eq!(next_labels(&observed), [""; 3]);
    assert_eq!(last_patch(&observed)["metadata"]["labels"], json!({}));
}

#[test]
fn i20_a_health_check_that_knows_only_the_other_value_is_reported() {
    let by = |operator, values: &[&str]| json!({"matchExpressions": [{"key": LABEL, "operator": operator, "values": values}]});
    for (selector, warns) in [
        (json!({"matchLabels": {LABEL: ""}}), true),
        (json!({"matchLabels": {LABEL: "true"}}), false),
        (json!({"matchLabels": {"other": ""}}), false),
        (by("In", &[""]), true),
        (by("NotIn", &[""]), true),
        (by("In", &["", "true"]), false),
        (by("Exists", &[]), false),
    ] {
        let mut observed = with_controllers(3);
        let check = json!({"metadata": {"name": "check"}, "spec": {"selector": selector}});
        observed.health_checks.push(HealthCheck::of(&from_value(check).unwrap()));
        assert_eq!(warning(&observed, "HealthCheckMismatch").is_some(), warns, "{selector}");
    }
}

#[test]
fn i21_only_the_health_paths_are_opened() {
    for observed in [recent(0), recent(3)] {
        assert_eq!(next_api(&observed)["extraArgs"], json!({"authentication-config": FILE}));
        assert_eq!(observed.desired.as_ref().unwrap().config.dynamic_part(), json!({}));
        let file = &next_config(&observed)["files"][0];
        assert_eq!(file["path"], FILE);
        let content: Value = serde_saphyr::from_str(file["content"].as_str().unwrap()).unwrap();
        let paths = ["/healthz", "/livez", "/readyz"].map(|path| json!({ "path": path }));
        assert_eq!(content["anonymous"], json!({"enabled": true, "conditions": paths}));
    }
    assert_eq!(plan(&recent(3)).step, "Settled");
}

#[test]
fn i21_authentication_arguments_of_the_user_win_also_when_they_come_later() {
    for (mut api, closes) in [
        (json!({"extraArgs": {"anonymous-auth": "true"}}), false),
        (json!({"extraArgs": {"anonymous-auth": "false"}}), true),
        (json!({"extraArgs": {"authentication-config": "/own"}}), false),
        (json!({"extraArgs": {"oidc-client-id": "a"}}), true),
        (json!({"rawArgs": ["--oidc-client-id", "a"]}), true),
        (json!({"rawArgs": ["--anonymous-auth"]}), false),
    ] {
        let mut observed = recent(3);
        edit_api(&mut observed, &api);
        api["externalAddress"] = "lb".into();
        assert_eq!(next_api(&observed), api);
        assert_eq!(next_config(&observed)["files"], Value::Null);
        assert_eq!(warning(&observed, "HealthPathsClosing").is_some(), closes, "{api}");
    }
}

#[test]
fn i21_neither_an_update_of_k0s_nor_one_of_the_manager_replaces_a_machine() {
    let mut observed = with_controllers(3);
    edit(&mut observed, json!({"version": K0S_VERSION, "rollout": {"includeNodeLocalConfig": true}}));
    (0..3).for_each(|at| machine(&mut observed, at).spec.version = Some(K0S_VERSION.into()));
    assert_eq!(plan(&observed).step, "Settled");

    (0..3).for_each(|at| drop(machine(&mut observed, at).annotations_mut().remove(ENDPOINT_SETTINGS)));
    edit_cluster(
        &mut observed,
        json!({"controlPlaneEndpoint": {"port": 443}, "clusterNetwork": {"apiServerPort": 7443}}),
    );
    assert_eq!(plan(&observed).step, "Settled");
    assert_eq!(next_api(&observed), json!({"externalAddress": "lb"}));
    let [.., later] = resources::of_machine(&observed, &observed.facts(), "new").unwrap();
    assert!(!later.annotations().contains_key(ENDPOINT_SETTINGS));
    assert!(warning(&observed, "EndpointPortMismatch").unwrap().contains("\"lb:443\""));
}

#[test]
fn i21_no_version_is_installed_in_place_that_would_not_start_with_the_file() {
    let mut observed = recent(3);
    edit(&mut observed, json!({"version": "v1.36.2"}));
    assert_eq!((plan(&observed).step, plan(&observed).effects.len()), ("ChangeRefused", 0));
    edit(&mut observed, json!({"updateStrategy": "Recreate"}));
    assert!(plan(&observed).message.starts_with("creating Machine"));
}

#[test]
fn i21_an_older_pre_installed_k0s_starts_without_the_file() {
    let folder = tempfile::Builder::new().prefix("a b").tempdir().unwrap();
    let (dir, mut observed) = (folder.path(), recent(0));
    edit(
        &mut observed,
        json!({"k0sConfigSpec": {"preInstalledK0s": true, "k0sInstallDir": dir, "workingDir": dir}}),
    );
    let (config, path) = (next_config(&observed), k0s::names::rendered_config_path(dir.to_str()));
    // `k0s version` then runs the script of that name.
    std::os::unix::fs::symlink("/bin/sh", dir.join("k0s")).unwrap();
    for version in "v1.29.9+k0s.0 v1.35.12+k0s.1 v1.36.2+k0s.1 v1.36.3-rc.0+k0s.1 v1.36.3+k0s.0 v1.36.3+k0s.1 v1.36.10+k0s.0 v1.37.0+k0s.0".split(' ') {
        std::fs::write(dir.join("version"), format!("echo {version}")).unwrap();
        std::fs::write(&path, config["k0s"].to_string()).unwrap();
        let command = config["preK0sCommands"][0].as_str().unwrap();
        assert!(std::process::Command::new("sh").args(["-ec", command]).current_dir(dir).status().unwrap().success());
        let written: Value = serde_json::from_slice(&std::fs::read(&path).unwrap()).unwrap();
        let opens = k0s::Feature::AnonymousProbes.in_version(&version.parse().unwrap());
        let desired = if opens { json!({"authentication-config": FILE}) } else { json!({"anonymous-auth": "false"}) };
        assert_eq!(written["spec"]["api"]["extraArgs"], desired, "{version}");
    }
}

/// The last controller has had its data and its host for so many minutes, and has not joined.
fn joining(mut observed: Observed, minutes: i64) -> Observed {
    let (at, since) = (observed.machines.len() - 1, observed.now - SignedDuration::from_mins(minutes));
    shown(&mut observed).members.as_mut().unwrap().pop();
    let joiner = machine(&mut observed, at);
    joiner.annotations_mut().remove(JOINED_AT);
    joiner.annotations_mut().insert(JOINING_SINCE.into(), since.to_string());
    (joiner.spec.bootstrap.data_secret_name, joiner.spec.provider_id) =
        (Some("data".into()), Some("host".into()));
    observed
}

#[test]
fn closed_health_paths_are_named_while_the_first_controller_cannot_be_reached() {
    for (first, minutes, closed) in [
        (Box::new(with_controllers(1)), 1, false),
        (Box::new(with_controllers(1)), 15, true),
        (Box::new(with_controllers(1)), 30, true),
        (Box::new(recent(1)), 15, false),
    ] {
        let mut observed = joining(*first, minutes);
        observed.workload = Reach::No("connection reset".into());
        let message = plan(&observed).message;
        assert_eq!(message.contains("k0s v1.36.3+k0s.0 is older"), closed, "{message}");
    }
    let spec = json!({"version": K0S_VERSION, "k0sConfigSpec": {"preInstalledK0s": true}});
    let mut observed = joining(with_spec(1, spec), 15);
    observed.workload = Reach::No("connection reset".into());
    assert!(plan(&observed).message.contains("correct spec.version"));
}

#[test]
fn i21_pods_are_sent_to_the_port_of_the_endpoint() {
    for (host, port, bound, own, desired) in [
        ("lb", 443, None, json!({}), json!({"externalAddress": "lb:443"})),
        ("fd00::1", 443, None, json!({}), json!({"externalAddress": "[fd00::1]:443"})),
        ("lb", 443, Some(443), json!({}), json!({"externalAddress": "lb:443"})),
        ("lb", 6443, Some(7443), json!({}), json!({"externalAddress": "lb"})),
        ("lb", 7443, Some(7443), json!({}), json!({"externalAddress": "lb", "port": 7443})),
        ("lb", 7443, Some(7443), json!({"port": 6443}), json!({"externalAddress": "lb:7443", "port": 6443})),
        ("lb", 443, None, json!({"externalAddress": "lb"}), json!({"externalAddress": "lb"})),
    ] {
        let mut observed = with_controllers(0);
        edit_api(&mut observed, &own);
        edit_cluster(
            &mut observed,
            json!({"controlPlaneEndpoint": {"host": host, "port": port}, "clusterNetwork": {"apiServerPort": bound}}),
        );
        assert_eq!(next_api(&observed), desired);
        assert_eq!(warning(&observed, "EndpointPortMismatch"), None);
    }
    let mut old = with_spec(0, json!({"version": "v1.33.5"}));
    edit_cluster(&mut old, json!({"controlPlaneEndpoint": {"port": 443}}));
    assert_eq!(next_api(&old), json!({"externalAddress": "lb"}));
    assert!(warning(&old, "EndpointPortMismatch").unwrap().contains("v1.34"));
    let mut with_old_files = with_controllers(1);
    edit_cluster(&mut with_old_files, json!({"controlPlaneEndpoint": {"port": 443}}));
    assert!(warning(&with_old_files, "EndpointPortMismatch").is_some());
}

#[test]
fn a_join_that_waits_for_a_dead_member_is_no_failed_join() {
    let mut observed = joining(with_controllers(4), 6);
    let since = observed.now.to_string();
    machine(&mut observed, 0).annotations_mut().insert(annotations::UNHEALTHY_SINCE.into(), since);
    tests::delete_first(&mut observed);
    shown(&mut observed).leases[1].liveness = k0s::Liveness::Stale;
    shown(&mut observed).members.as_mut().unwrap()[0].leave = true;
    let conditions = plan(&observed).conditions;
    let etcd = conditions.iter().find(|it| it.type_ == "EtcdClusterHealthy").unwrap();
    assert!(etcd.reason == "QuorumAtRisk" && etcd.message.contains("m0"), "{etcd:?}");
    let (_, waiting) = messages::of_cause(&observed, &membership::Cause::Joining("m3".into()));
    assert!(waiting.ends_with("etcd takes no new member while m0 is down"), "{waiting}");
}

#[test]
fn a_slow_host_gets_the_time_that_the_spec_allows() {
    let after = |minutes, seconds: Option<i32>| {
        let spec = json!({"remediation": {"lostNodeTimeoutSeconds": 600, "joinTimeoutSeconds": seconds}});
        plan(&joining(with_spec(2, spec), minutes))
    };
    assert_eq!(after(20, None).message, "deleting Machine m1, because it has not joined within 20 minutes");
    let remediating = after(20, None).conditions.into_iter().find(|it| it.type_ == "Remediating").unwrap();
    assert_eq!(remediating.message, after(20, None).message);
    let waiting = after(59, Some(3600));
    assert_eq!(
        (waiting.step, waiting.requeue),
        ("WaitingForJoin", reconcile::Requeue::In(std::time::Duration::from_secs(15)))
    );
    assert!(after(60, Some(3600)).message.ends_with("within 60 minutes"));
    assert!(after(2, Some(90)).message.ends_with("within 90 seconds"));
}

#[test]
fn a_joiner_that_fails_its_health_check_goes_when_its_time_is_over() {
    for (seconds, minutes, goes) in [(Some(90), 2, true), (Some(90), 1, false), (None, 19, false)] {
        let mut observed =
            joining(with_spec(2, json!({"remediation": {"joinTimeoutSeconds": seconds}})), minutes);
        let now = observed.now;
        let failed = ["HealthCheckSucceeded", "OwnerRemediated"].map(|type_| {
            json!({"type": type_, "status": "False", "reason": "NodeStartupTimeout", "message": "", "lastTransitionTime": now})
        });
        machine(&mut observed, 1).status = from_value(json!({ "conditions": failed })).unwrap();
        assert_eq!(matches!(plan(&observed).effects.last(), Some(Effect::Delete { .. })), goes, "{minutes}");
        machine(&mut observed, 1).metadata.deletion_timestamp = Some(Time(now));
        assert_eq!(plan(&observed).message == "revoking the join token of Machine m1", goes, "{minutes}");
    }
}

#[test]
fn a_new_machine_controls_its_config_without_waiting_for_cluster_api() {
    let owners = |change: fn(&mut Machine, &mut ObjectMeta)| {
        let mut observed = with_controllers(1);
        let [_, config, _] = resources::of_machine(&observed, &observed.facts(), "m0").unwrap();
        let mut meta = config.metadata.clone();
        change(machine(&mut observed, 0), &mut meta);
        observed.machines[0].config = Some(entry(&meta, kept::config(config).unwrap()));
        let recorded = Arc::make_mut(&mut observed.object).annotations_mut();
        recorded.insert(annotations::CREATING.into(), "m0@1".into());
        plan(&observed).independent.into_iter().find_map(|effect| match effect {
            Effect::Patch { what, patch, .. } if what.resource.kind == "K0sControllerConfig" => {
                let all = patch["metadata"]["ownerReferences"].as_array()?;
                Some(all.iter().map(|it| json!([it["uid"], it["controller"]])).collect::<Value>())
            }
            _ => None,
        })
    };
    assert_eq!(owners(|_, _| {}), Some(json!([["u", null], ["m0", true]])));
    assert_eq!(owners(|_, config| config.owner_references.as_mut().unwrap()[0].uid = "other".into()), None);
    assert_eq!(owners(|it, _| it.metadata.deletion_timestamp = it.creation_timestamp()), None);
    assert_eq!(
        owners(|it, _| drop(it.annotations_mut().insert("cluster.x-k8s.io/paused".into(), String::new()))),
        None
    );
}

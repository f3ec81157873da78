//! What follows from an observation, and what the bootstrap data looks like. The numbers in `rule_...` are those of the
//! rules in `decide.rs`.
#![allow(clippy::needless_pass_by_value)] // literal values are handed over

mod args;
mod custom_user_data;
mod formats;
mod pools;
mod sizes;
mod taints;
mod versions;

use std::collections::BTreeMap;
use std::time::Duration;

use api::K0sWorkerConfigSpec;
use bootstrap_data::{cloud_config, from_json, shell, to_json};
use cluster_api::Validate as _;
use pki::SecretBytes;
use reconcile::{ConditionStatus, Effect, Requeue};
use serde_json::{Value, json};

use super::decide::{Step, Wait, Write, decide};
use super::plan::plan;
use super::setup::ours;
use super::{Action, Observed};
use crate::host::{decide::HostStep, parts::Parts, setup::setup, testing::merge};

/// A worker that needs nothing more, before its data is created.
fn ready() -> Value {
    json!({
        "now": "2026-01-01T00:00:00Z",
        "config": {"name": "w1", "namespace": "ns", "uid": "u1", "generation": 3},
        "owner": {"name": "m1", "cluster": "c1", "version": "v1.34.1+k0s"},
        "cluster": {
            "name": "c1", "infrastructureProvisioned": true, "endpoint": "10.0.0.1:6443",
            "controlPlaneInitialized": true,
        },
        "hasCa": true,
        "missing": [],
        "served": {"Yes": ["default-1.34", "default-1.33"]},
    })
}

/// The worker of `ready` with some facts changed; `null` removes one.
fn with(changes: Value) -> Observed {
    let mut value = ready();
    merge(&mut value, changes);
    let mut observed: Observed = serde_json::from_value(value).unwrap();
    observed.host.errors = observed.host.config.spec.errors();
    observed
}

fn data(token: Value) -> Value {
    json!({"data": {"uid": "s1", "ours": true, "complete": true, "token": token}, "missing": null, "served": null})
}

fn reason(observed: &Observed) -> (ConditionStatus, String, String) {
    let plan = plan(observed);
    let condition = plan.conditions.iter().find(|one| one.type_ == "DataSecretAvailable").unwrap();
    (condition.status, condition.reason.clone(), condition.message.clone())
}

#[test]
fn the_data_is_made_when_everything_exists() {
    assert_eq!(decide(&with(json!({}))), Step::MakeData);
}

#[test]
fn rule_1_a_config_that_is_being_deleted_is_left_alone() {
    assert_eq!(decide(&with(json!({"config": {"deleting": true}}))), Step::Host(HostStep::Leave));
}

#[test]
fn rule_2_without_an_owner_nothing_is_written() {
    let observed = with(json!({"owner": null}));
    let plan = plan(&observed);
    assert_eq!((plan.effects.len(), plan.status, plan.conditions.len()), (0, None, 0));
}

#[test]
fn rule_3_the_data_does_not_change_with_the_spec() {
    let mut changes = data(Value::Null);
    merge(&mut changes, json!({"config": {"spec": {"version": "nonsense", "args": ["--debug"]}}}));
    let observed = with(changes);
    assert_eq!(decide(&observed), Step::Host(HostStep::Settled { requeue: Requeue::OnChange }));
    let status = plan(&observed).status.unwrap();
    assert_eq!(status.data_secret_name.as_deref(), Some("w1"));
    assert_eq!(status.initialization.unwrap().data_secret_created, Some(true));
    assert_eq!(status.observed_generation, Some(3));
}

#[test]
fn rule_3_a_token_is_extended_after_half_an_hour_while_the_machine_has_no_node() {
    let at = |expires: &str| decide(&with(data(json!({"id": "abcdef", "expires": expires}))));
    let settled = Step::Host(HostStep::Settled { requeue: Requeue::In(Duration::from_mins(30)) });
    assert_eq!(at("2026-01-01T01:00:00Z"), settled);
    assert_eq!(at("2026-01-01T00:30:00Z"), Step::Host(HostStep::ExtendToken));
    assert_eq!(at("2025-12-31T00:00:00Z"), Step::Host(HostStep::ExtendToken), "also after it has expired");
}

#[test]
fn rule_3_a_token_stays_while_the_machine_has_the_node_of_a_former_machine_on_its_host() {
    let step = |node: &str, system_hostname: bool| {
        let mut changes = data(json!({"id": "abcdef", "expires": "2026-01-01T00:50:00Z"}));
        let owner = json!({"joined": true, "remote": true, "node": node});
        merge(
            &mut changes,
            json!({"owner": owner, "config": {"spec": {"useSystemHostname": system_hostname}}}),
        );
        decide(&with(changes))
    };
    assert_eq!(
        step("m0", false),
        Step::Host(HostStep::Settled { requeue: Requeue::In(std::time::Duration::from_mins(50)) })
    );
    assert_eq!(step("m1", false), Step::Host(HostStep::RemoveToken));
    assert_eq!(step("host", true), Step::Host(HostStep::RemoveToken));
}

#[test]
fn rule_3_a_token_is_removed_when_the_machine_has_a_node_and_never_in_a_pool() {
    let joined = |pool: bool, token: Value| {
        let mut changes = data(token);
        merge(&mut changes, json!({"owner": {"joined": !pool, "pool": pool}}));
        changes["data"]["inputs"] = json!(pool.then_some(pools::INPUTS));
        decide(&with(changes))
    };
    let token = json!({"id": "abcdef", "expires": "2026-01-01T00:50:00Z"});
    assert_eq!(joined(false, token.clone()), Step::Host(HostStep::RemoveToken));
    assert_eq!(
        joined(true, token),
        Step::Host(HostStep::Settled { requeue: Requeue::In(Duration::from_mins(20)) })
    );
    assert_eq!(
        joined(false, json!({"id": "abcdef"})),
        Step::Host(HostStep::Settled { requeue: Requeue::OnChange }),
        "it was removed before"
    );
}

#[test]
fn an_expired_token_is_reported_and_the_data_stays_available() {
    let observed = with(data(json!({"id": "abcdef", "expires": "2025-12-31T00:00:00Z"})));
    let plan = plan(&observed);
    let token = plan.conditions.iter().find(|one| one.type_ == "JoinTokenValid").unwrap();
    assert_eq!((token.status, &*token.reason), (ConditionStatus::False, "Expired"));
    assert_eq!(reason(&observed).0, ConditionStatus::True);
}

#[test]
fn rule_3_a_secret_of_somebody_else_is_never_used() {
    let mut changes = data(Value::Null);
    merge(&mut changes, json!({"data": {"ours": false}}));
    let observed = with(changes);
    assert_eq!(decide(&observed), Step::Host(HostStep::Occupied));
    assert_eq!(reason(&observed).1, "DataSecretGenerationFailed");
}

#[test]
fn rule_4_lost_data_is_not_made_again_for_a_machine_that_has_a_node() {
    let observed = with(json!({"owner": {"joined": true}, "status": {"dataSecretName": "w1"}}));
    assert_eq!(decide(&observed), Step::Host(HostStep::Joined));
    assert_eq!(reason(&observed).0, ConditionStatus::True);
}

#[test]
fn c30_data_that_is_lost_before_the_machine_has_a_node_is_made_again() {
    let observed =
        with(json!({"status": {"dataSecretName": "w1", "initialization": {"dataSecretCreated": true}}}));
    assert_eq!(decide(&observed), Step::MakeData);
    let status = plan(&observed).status.unwrap();
    assert_eq!(status.data_secret_name.as_deref(), Some("w1"), "Cluster API has copied the name");
}

#[test]
fn rule_5_all_validation_errors_are_reported_at_once_with_field_value_and_remedy() {
    let spec = json!({
        "version": "1.34.x",
        "downloadURL": "ftp://h/k0s",
        "workingDir": "etc",
        "provisioner": {"type": "ignition", "platform": "windows"},
        "files": [
            {"path": "a", "content": ""},
            {"path": "/a", "content": "", "permissions": "0999"},
            {"path": "/a", "content": "x", "contentFrom": {"secretRef": {"name": "s", "key": "k"}}},
            {"path": "/b"},
            {"path": "/c", "contentFrom": {}},
        ],
    });
    let (status, reason, message) = reason(&with(json!({"config": {"spec": spec}})));
    assert_eq!((status, &*reason), (ConditionStatus::False, "InvalidSpec"));
    for field in [
        "spec.version: ",
        "spec.downloadURL: ",
        "spec.workingDir: ",
        "spec.provisioner.ignition: ",
        "spec.provisioner.platform: ",
        "spec.files[0].path: ",
        "spec.files[1].permissions: ",
        "spec.files[2].path: ",
        "spec.files[2]: ",
        "spec.files[3]: ",
        "spec.files[4].contentFrom: ",
    ] {
        assert!(message.contains(field), "{field} in {message}");
    }
    assert!(message.contains("\"0999\"") && message.contains("ftp://h/k0s"), "{message}");
}

#[test]
fn rule_5_texts_that_cannot_be_read_are_reported_once_together_with_the_other_errors() {
    let spec = json!({"downloadURL": "oci://h/k0s:latest", "workingDir": "etc"});
    let (_, _, message) = reason(&with(json!({"config": {"spec": spec}, "owner": {"version": "latest"}})));
    for error in ["spec.workingDir: ", "version of the Machine: ", "spec.downloadURL: "] {
        assert_eq!(message.matches(error).count(), 1, "{error} in {message}");
    }
    let (_, _, message) = reason(&with(json!({"config": {"spec": {"version": "latest"}}})));
    assert_eq!(message.matches("spec.version: ").count(), 1, "{message}");
}

/// This is how Go clients store a file with a reference.
#[test]
fn rule_5_a_file_may_have_an_empty_content_and_a_reference() {
    let file = json!({"path": "/a", "content": "", "contentFrom": {"secretRef": {"name": "s", "key": "k"}}});
    assert_eq!(decide(&with(json!({"config": {"spec": {"files": [file]}}}))), Step::MakeData);
}

#[test]
fn rules_6_to_9_have_a_reason_and_a_message_each() {
    let waits = [
        (json!({"cluster": null}), "WaitingForCluster"),
        (json!({"cluster": {"infrastructureProvisioned": false}}), "WaitingForInfrastructure"),
        (json!({"cluster": {"endpoint": null}}), "WaitingForEndpoint"),
        (json!({"cluster": {"controlPlaneInitialized": false}}), "WaitingForControlPlaneInitialization"),
        (json!({"hasCa": false}), "WaitingForCA"),
        (
            json!({"missing": [{"field": "spec.files[0].contentFrom", "what": "Secret ns/s"}]}),
            "WaitingForContent",
        ),
        (json!({"served": {"Yes": null, "No": "no answer"}}), "WorkloadClusterUnreachable"),
        (json!({"served": {"Yes": []}}), "WaitingForWorkerConfiguration"),
        (json!({"served": {"Yes": ["default-1.35"]}}), "WorkerMinorNotServed"),
    ];
    for (changes, expected) in waits {
        let observed = with(changes);
        let (status, reason, message) = reason(&observed);
        assert_eq!((status, &*reason), (ConditionStatus::False, expected));
        assert!(!message.is_empty(), "{reason}");
        assert_eq!(plan(&observed).effects, [], "{reason}");
    }
}

#[test]
fn k0s_21_a_worker_waits_for_its_minor_version_and_profile_unless_its_version_is_unknown() {
    let desired = |spec: Value| match decide(&with(json!({"config": {"spec": spec}}))) {
        Step::Wait(Wait::NotServed { desired, .. }) => Some(desired),
        Step::MakeData => None,
        other => panic!("{other:?}"),
    };
    assert_eq!(desired(json!({"version": "v1.35.1+k0s.0"})).as_deref(), Some("default-1.35"));
    assert_eq!(desired(json!({"args": ["--profile=big"]})).as_deref(), Some("big-1.34"));
    assert_eq!(desired(json!({"args": ["--profile", "big"]})).as_deref(), Some("big-1.34"));
    assert_eq!(
        decide(&with(json!({"owner": {"version": null}, "served": {"Yes": ["default-1.36"]}}))),
        Step::MakeData
    );
}

#[test]
fn the_data_is_made_by_one_action_with_one_event() {
    let observed = with(json!({}));
    let plan = plan(&observed);
    assert_eq!(plan.effects, [Effect::Act(Action::MakeData(Write::Create))]);
    assert_eq!(plan.events[0].reason, "DataSecretCreated");
    assert_eq!(plan.status.unwrap().data_secret_name, None, "the Secret does not exist yet");
}

fn parts(spec: Value, owner: &Value) -> Parts<'static> {
    let spec: K0sWorkerConfigSpec = serde_json::from_value(spec).unwrap();
    Parts::new(
        &*Box::leak(Box::new(spec)),
        Box::leak(Box::new(serde_json::from_value(owner.clone()).unwrap())),
        None,
    )
    .unwrap()
}

fn install(spec: Value) -> String {
    let parts = parts(spec, &json!({"name": "m1"}));
    install_of(&parts)
}

fn install_of(parts: &Parts<'_>) -> String {
    ours(parts, &parts.words, SecretBytes::new("TOKEN")).start[0].command.to_posix()
}

#[test]
fn install_commands_are_written_as_the_go_implementation_writes_them() {
    let (first, label) = (
        "/usr/local/bin/k0s install worker --token-file /etc/k0s.token",
        "--labels=k0smotron.io/machine-name=m1",
    );
    let (start, renamed) =
        (format!("{first} {label}"), format!("{first} --env AUTOPILOT_HOSTNAME=m1 {label}"));
    let with_args = json!({"args": ["--debug", "--kubelet-extra-args=\"--v=2\""]});
    assert_eq!(
        install(with_args.clone()),
        format!("{renamed} --debug --kubelet-extra-args=\"--hostname-override=m1 --v=2\"")
    );
    let mut with_system_hostname = with_args;
    with_system_hostname["useSystemHostname"] = json!(true);
    assert_eq!(install(with_system_hostname), format!("{start} --debug --kubelet-extra-args=\"--v=2\""));
    assert_eq!(install(json!({"useSystemHostname": true})), start);
    assert_eq!(
        install(json!({"args": ["--taints=a=b c:NoSchedule"]})),
        format!("{renamed} '--taints=a=b c:NoSchedule' --kubelet-extra-args=\"--hostname-override=m1\"")
    );
}

#[test]
fn c48_hosts_of_a_pool_keep_their_own_names() {
    let parts = parts(json!({}), &json!({"name": "p1", "pool": true}));
    let command = install_of(&parts);
    assert_eq!(command, "/usr/local/bin/k0s install worker --token-file /etc/k0s.token");
}

#[test]
fn the_version_is_that_of_the_config_or_else_that_of_its_owner() {
    let version = |spec: Value, owner: Value| parts(spec, &owner).version.map(|version| version.to_string());
    let owner = json!({"name": "m1", "version": "v1.34.1"});
    assert_eq!(version(json!({"version": "v1.33.2-k0s.1"}), owner.clone()).as_deref(), Some("v1.33.2+k0s.1"));
    assert_eq!(version(json!({"version": ""}), owner).as_deref(), Some("v1.34.1+k0s.0"));
    assert_eq!(version(json!({}), json!({"name": "m1"})), None);
}

fn commands(spec: &Value, script: bool) -> (bootstrap_data::NodeSetup, String) {
    let parts = parts(spec.clone(), &json!({"name": "m1", "version": "v1.31.2"}));
    let contents: BTreeMap<String, SecretBytes> = [
        ("spec.files[1].contentFrom".to_owned(), "{{ helm }}".to_owned().into()),
        ("spec.provisioner.customUserDataRef".to_owned(), "packages: [c]\n".to_owned().into()),
    ]
    .into();
    let setup =
        setup(&parts, &contents, ours(&parts, &parts.words, "TOKEN".to_owned().into()), script).unwrap();
    let text = shell(&setup.commands);
    (setup, text)
}

fn retried(command: &str) -> String {
    format!("for k0smotron_pause in 0 3 10; do sleep $k0smotron_pause; {command} && break; done")
}

#[test]
fn files_and_commands_have_a_fixed_order() {
    let spec = json!({
        "preK0sCommands": ["pre && true"], "postK0sCommands": ["post | cat"], "workingDir": "/opt/k",
        "files": [
            {"path": "/etc/one", "content": "1", "permissions": "0600"},
            {"path": "/etc/two", "contentFrom": {"configMapRef": {"name": "m", "key": "k"}}},
        ],
    });
    let (setup, text) = commands(&spec, false);
    let files: Vec<_> =
        setup.files.iter().map(|file| (file.path.as_str(), file.permissions.to_string())).collect();
    let expected = [("/opt/k/k0s.token", "0600"), ("/etc/one", "0600"), ("/etc/two", "0644")];
    assert_eq!(files, expected.map(|(path, mode)| (path, mode.to_owned())));
    assert_eq!(setup.files[2].content.expose(), b"{{ helm }}");
    let lines: Vec<&str> = text.lines().collect();
    let download = retried(
        "k0smotron_piped=$(curl -sSfL --retry 5 https://get.k0s.sh) && printf '%s\\n' \"$k0smotron_piped\" | \
         K0S_INSTALL_PATH=/usr/local/bin K0S_VERSION=v1.31.2+k0s.0 sh",
    );
    assert_eq!(lines[..2], ["pre && true", &download]);
    assert!(
        lines[2].starts_with("/usr/local/bin/k0s install worker --token-file /opt/k/k0s.token "),
        "{}",
        lines[2]
    );
    assert!(lines[3].contains(k0s::names::KUBELET_VERSION_VARIABLE), "{}", lines[3]);
    assert_eq!(lines[7..], ["fi", k0s::START_WORKER, "post | cat", bootstrap_data::SENTINEL]);
}

#[test]
fn on_flatcar_k0s_is_downloaded_to_opt_unless_the_spec_names_another_place() {
    for (mut spec, binary) in [
        (json!({}), "/opt/bin/k0s"),
        (json!({"k0sInstallDir": "/usr/local/bin"}), "/opt/bin/k0s"),
        (json!({"k0sInstallDir": ""}), "/opt/bin/k0s"),
        (json!({"k0sInstallDir": "/opt/k0s"}), "/opt/k0s/k0s"),
        (json!({"k0sInstallDir": "/usr/local/bin", "preInstalledK0s": true}), "/usr/local/bin/k0s"),
        (json!({"k0sInstallDir": "", "preInstalledK0s": true}), "k0s"),
    ] {
        spec["provisioner"] =
            json!({"type": "ignition", "ignition": {"variant": "flatcar", "version": "1.1.0"}});
        assert_eq!(install(spec.clone()).split(' ').next(), Some(binary), "{spec}");
    }
}

#[test]
fn with_ignition_custom_user_data_is_not_waited_for_and_the_event_says_that_it_is_ignored() {
    let observed = with(json!({"config": {"spec": {"provisioner": {
        "type": "ignition", "ignition": {"variant": "fcos", "version": "1.4.0"},
        "customUserDataRef": {"secretRef": {"name": "s", "key": "k"}},
    }}}}));
    assert!(observed.host.config.spec.host().sources("spec").is_empty());
    let event = format!("{:?}", plan(&observed).events[0]);
    assert!(event.contains("spec.provisioner.customUserDataRef: is ignored with Ignition"), "{event}");
}

#[test]
fn the_binary_comes_from_where_the_spec_says() {
    let download = |spec: Value| {
        commands(&spec, false)
            .1
            .lines()
            .take_while(|line| !line.contains("install worker"))
            .map(str::to_owned)
            .collect::<Vec<_>>()
    };
    assert_eq!(download(json!({"preInstalledK0s": true})), Vec::<String>::new());
    assert_eq!(
        download(json!({"downloadURL": "https://h/k0s"})),
        [&retried("curl -sSfL --retry 5 https://h/k0s -o /usr/local/bin/k0s"), "chmod +x /usr/local/bin/k0s"]
    );
    assert_eq!(
        download(json!({"downloadURL": "oci://r.example/k0s@sha256:ab"}))[1],
        retried("oras blob fetch --output /usr/local/bin/k0s r.example/k0s@sha256:ab")
    );
}

/// A RemoteMachine reports the failure and tries again. Elsewhere nobody would see why the host does not join.
#[test]
fn c29_a_failing_command_of_the_user_stops_the_bootstrap_over_ssh_unless_the_spec_says_otherwise() {
    for (spec, remote, stops) in [
        (json!({}), true, true),
        (json!({}), false, false),
        (json!({"failOnCommandError": false}), true, false),
        (json!({"failOnCommandError": true}), false, true),
    ] {
        let parts = parts(spec.clone(), &json!({"name": "m1", "remote": remote}));
        assert_eq!(parts.fail_on_command_error, stops, "{spec} remote={remote}");
    }
}

#[test]
fn the_json_form_for_remote_machines_is_read_back() {
    let (setup, _) = commands(&json!({"preK0sCommands": ["a"]}), true);
    assert_eq!(from_json(to_json(&setup).expose()).unwrap(), setup);
}

/// What cloud-init gets, as a person has approved it.
#[test]
fn the_user_data_of_a_worker() {
    let spec = json!({
        "preK0sCommands": ["swapoff -a"], "args": ["--taints=a=b c:NoSchedule"],
        "files": [{"path": "/etc/one", "content": "1\n"}, {"path": "/etc/two", "contentFrom": {"configMapRef": {"name": "m", "key": "k"}}}],
    });
    let (setup, _) = commands(&spec, false);
    let text = cloud_config(&setup).unwrap();
    insta::assert_snapshot!(text.expose_str().unwrap());
}

#[test]
fn i40_a_worker_that_has_not_joined_is_said_to_keep_a_former_endpoint() {
    for (endpoint, joined, expected) in [
        (json!("typo:6443"), false, "EndpointChanged"),
        (json!("typo:6443"), true, "Valid"),
        (json!("10.0.0.1:6443"), false, "Valid"),
        (Value::Null, false, "Valid"),
    ] {
        let mut changes = data(json!({"id": "abcdef", "expires": "2026-01-01T01:00:00Z"}));
        merge(&mut changes, json!({"data": {"endpoint": endpoint}, "owner": {"joined": joined}}));
        let plan = plan(&with(changes));
        assert_eq!(plan.conditions.iter().find(|it| it.type_ == "JoinTokenValid").unwrap().reason, expected);
        assert_eq!(plan.events.iter().any(|it| it.warning), expected != "Valid");
    }
}

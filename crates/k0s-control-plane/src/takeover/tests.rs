//! Control planes of the Go implementation.

use takeover::machines::FORCE;
use takeover::tunnel::KEPT;
use workload::{SecretFact, keys};

use crate::action::Action;
use crate::observed::annotations::{CONFIG, CONFIG_HASH, CREATED_FROM};
use crate::tests::*;
use crate::tunnel;

/// Three Machines, each with one of these records of its spec.
fn of_go(spec: &Value, records: [&str; 3]) -> Observed {
    let mut observed = with_spec(3, json!({ "k0sConfigSpec": spec }));
    for (at, record) in records.into_iter().enumerate() {
        let machine = machine(&mut observed, at);
        machine.annotations_mut().retain(|key, _| key != CONFIG_HASH && key != CREATED_FROM);
        machine.annotations_mut().insert(CONFIG.into(), record.into());
        (machine.spec.provider_id, machine.spec.bootstrap.data_secret_name) =
            (Some("id".into()), Some("data".into()));
    }
    observed
}

/// Which Machines are outdated after the take-over.
fn outdated_afterwards(mut observed: Observed) -> Vec<bool> {
    for (at, effect) in plan(&observed).effects[1..].iter().enumerate() {
        let Effect::Patch { patch, .. } = effect else { panic!("{effect:?}") };
        let hash = patch["metadata"]["annotations"][CONFIG_HASH].as_str().unwrap();
        machine(&mut observed, at).annotations_mut().insert(CONFIG_HASH.into(), hash.into());
    }
    observed.facts().machines.iter().map(|it| it.outdated).collect()
}

#[test]
fn t20_records_of_both_versions_are_read_and_a_change_that_has_not_begun_is_only_named() {
    let records = [
        r#"{"k0sInstallDir":"/usr/local/bin","preStartCommands":["a"],"tunneling":{}}"#,
        r#"{"provisioner":{"type":"cloud-config"},"preK0sCommands":["a"],"downloadURL":"https://get.k0s.sh"}"#,
        r#"{"provisioner":{},"preK0sCommands":["a"],"args":null,"tunneling":{"mode":"tunnel"},"k0s":{"spec":{}}}"#,
    ];
    for (command, warnings) in [("a", 0), ("b", 3)] {
        let observed = of_go(&json!({"preK0sCommands": [command]}), records);
        let events = plan(&observed).events;
        assert_eq!(events.iter().filter(|it| it.warning).count(), warnings, "{events:?}");
        assert!(events.iter().all(|it| !it.warning || it.message.contains(" in preK0sCommands;")));
        assert_eq!(outdated_afterwards(observed), [false; 3]);
    }
    assert_eq!(outdated_afterwards(of_go(&json!({}), ["", "[]", r#"{"args":1}"#])), [false; 3]);
}

#[test]
fn t21_a_change_under_way_is_named_and_nothing_is_written() {
    let names = |text: &str, change: fn(&mut Observed)| {
        let mut observed = of_go(&json!({}), ["{}"; 3]);
        change(&mut observed);
        let plan = plan(&observed);
        assert_eq!((plan.step, plan.effects.len(), plan.independent.len()), ("NotTakenOver", 0, 0));
        assert!(plan.message.contains(text) && plan.status.is_some(), "{}", plan.message);
    };
    names("Go is active", |it| it.take_over_blocker = Some("Go is active".into()));
    names("m0 is being deleted", delete_first);
    names("m2 is not provisioned", |it| machine(it, 2).spec.provider_id = None);
    names("spec.replicas is 5", |it| edit(it, json!({"replicas": 5})));
    names("instead of v1.36.4", |it| edit(it, json!({"version": "v1.36.4"})));
    names("Version v1.36.2", |it| shown(it).control_nodes.push(control_node(1, "v1.36.2+k0s.0")));
    names("infrastructureRef has changed", |it| {
        edit(it, json!({"machineTemplate": {"spec": {"infrastructureRef": {"name": "new"}}}}));
    });
}

#[test]
fn t21_a_user_can_have_a_rollout_finished_here() {
    let mut observed = of_go(&json!({"args": ["--debug"]}), ["{}", "{}", r#"{"args":["--debug"]}"#]);
    assert!(plan(&observed).message.contains("m0 is still to be replaced for a change of args"));
    Arc::make_mut(&mut observed.object).annotations_mut().insert(FORCE.into(), "true".into());
    assert_eq!(outdated_afterwards(observed), [true, true, false]);
}

fn with_kept_tunnel() -> Observed {
    const RECORD: &str = r#"{"serverAddress":"10.0.0.1","serverNodePort":31700,"tunnelingNodePort":31443,"mode":"proxy","forManagers":true}"#;
    let spec = json!({"args": ["--enable-worker"], "tunneling": {"enabled": true, "mode": "proxy"}});
    let mut observed = with_spec(3, json!({ "k0sConfigSpec": spec }));
    let meta =
        json!({"annotations": {KEPT: RECORD}, "ownerReferences": [resources::as_controller(&observed)]});
    let meta = from_value(meta).unwrap();
    observed.tunnel.secret = Some(entry(&meta, SecretFact::default()));
    observed.tunnel.server = Some(entry(&meta, true));
    observed
}

#[test]
fn t24_only_the_kubeconfig_of_a_kept_tunnel_is_renewed_even_while_a_change_is_refused() {
    let mut observed = with_kept_tunnel();
    assert_eq!((tunnel::effects(&observed), tunnel::blocker(&observed)), (vec![], None));
    edit(&mut observed, json!({"k0sConfigSpec": {"tunneling": {"tunnelingNodePort": 32000}}}));
    assert!(tunnel::blocker(&observed).unwrap().ends_with("set it back to 31443"));
    let plain = resources::desired_keys(&observed, observed.cluster.as_ref().unwrap());
    let route = tunnel::for_users(&observed, plain).unwrap().route.unwrap();
    assert_eq!(
        json!(route),
        json!({"secrets": ["c-proxied-kubeconfig"], "server": "https://lb:6443", "proxy_url": "http://10.0.0.1:31443"})
    );
    let renewal = keys::Action::WriteKubeconfig(route.secrets);
    observed.tunnel.keys.action = Some(renewal.clone());
    assert_eq!(
        tunnel::effects(&observed),
        [Effect::Act(Action::Tunnel(tunnel::stored::Action::WriteKubeconfigs(renewal)))]
    );
}

#[test]
fn t24_a_kept_tunnel_is_removed_only_if_cluster_api_does_without_it() {
    let deleted = |observed: &Observed| match &tunnel::effects(observed)[..] {
        [Effect::Delete { what, .. }] => what.resource.kind.clone(),
        other => format!("{other:?}"),
    };
    let mut observed = with_kept_tunnel();
    edit(&mut observed, json!({"k0sConfigSpec": {"tunneling": {"enabled": false}}}));
    assert_eq!((&*deleted(&observed), &*tunnel::condition(&observed).unwrap().reason), ("[]", "StillNeeded"));
    let probe = json!({"type": "RemoteConnectionProbe", "status": "True", "reason": "R", "message": "", "lastTransitionTime": CREATED});
    observed.cluster.as_mut().unwrap().status.as_mut().unwrap().conditions.push(from_value(probe).unwrap());
    assert_eq!(deleted(&observed), "Deployment");
    observed.tunnel.server = None;
    assert_eq!(deleted(&observed), "Secret");
    let mut of_user = observed.tunnel.secret.take().unwrap().meta();
    of_user.owner_references = None;
    observed.tunnel.secret = Some(entry(&of_user, SecretFact::default()));
    assert!(deleted(&observed).starts_with("[Patch"), "a Secret that it does not own only loses the record");
}

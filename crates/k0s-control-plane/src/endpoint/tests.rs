//! The host that is the endpoint, moves, and virtual addresses.

use cluster_api::Validate as _;
use cluster_api::names::{ANNOTATION_DELETE_MACHINE, SECRET_TYPE};
use workload::SecretFact;
use workload::keys::ISSUED_FOR;

use super::late;
use crate::observed::annotations;
use crate::tests::providers::{edit_cluster, next_api, warning};
use crate::tests::*;
use crate::{endpoint, upkeep};

fn set_address(observed: &mut Observed, at: usize, address: &str) {
    let host = Arc::make_mut(observed.machines[at].infrastructure.as_mut().unwrap());
    host.fact.addresses = from_value(json!([{"type": "InternalIP", "address": address}])).unwrap();
}

fn set_kubeconfig(observed: &mut Observed, host: &str, digest: &str) {
    let owner = json!({"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Cluster", "name": "c", "uid": "c"});
    let meta =
        from_value(json!({"annotations": {ISSUED_FOR: "issued"}, "ownerReferences": [owner]})).unwrap();
    let server = Some(format!("https://{host}:6443"));
    let fact =
        SecretFact { server, digest: digest.into(), type_: SECRET_TYPE.into(), ..SecretFact::default() };
    observed.tunnel.kubeconfig = Some(entry(&meta, fact));
}

fn move_to(observed: &mut Observed, host: &str) {
    edit_cluster(observed, json!({"controlPlaneEndpoint": {"host": host}}));
}

/// From `lb` to an endpoint that does not answer yet.
fn moving(count: usize) -> Observed {
    let mut observed = with_controllers(count);
    set_kubeconfig(&mut observed, "lb", "issued");
    move_to(&mut observed, "192.0.2.1");
    Observed { new_endpoint_problem: Some("refused".into()), ..observed }
}

fn route(observed: &Observed) -> Option<String> {
    let plain = resources::desired_keys(observed, observed.cluster.as_ref().unwrap());
    endpoint::kubeconfig(observed, plain).route.map(|it| it.server)
}

fn virtual_address() -> serde_json::Value {
    let balancing = json!({"enabled": true, "type": "Keepalived", "keepalived": {
        "vrrpInstances": [{"virtualIPs": ["192.0.2.1/24"], "authPass": "example"}],
        "virtualServers": [{"ipAddress": "192.0.2.1"}],
    }});
    json!({"k0sConfigSpec": {"k0s": {"spec": {"network": {"controlPlaneLoadBalancing": balancing}}}}})
}

fn add_virtual_address(observed: &mut Observed) {
    edit(observed, virtual_address());
}

#[track_caller]
fn assert_says(observed: &Observed, text: &str) {
    let message = plan(observed).message;
    assert!(message.contains(text), "{message}");
}

#[test]
fn i23_a_rollout_replaces_the_host_that_is_the_endpoint_only_when_asked() {
    for (address, host) in [("LB", "lb"), ("192.0.2.5", "192.0.2.5"), ("2001:db8:0::5", "[2001:db8::5]")] {
        let mut observed = with_controllers(1);
        move_to(&mut observed, host);
        edit(&mut observed, json!({"replicas": 1, "k0sConfigSpec": {"args": ["--verbose"]}}));
        assert_says(&observed, "creating Machine");
        set_address(&mut observed, 0, address);
        assert!(warning(&observed, "HostIsEndpoint").unwrap().contains("is the endpoint"));
        assert_eq!(plan(&observed).effects, []);
        machine(&mut observed, 0).annotations_mut().insert(ANNOTATION_DELETE_MACHINE.into(), String::new());
        assert_says(&observed, "creating Machine");
    }
}

#[test]
fn i23_other_machines_go_first_unless_they_share_the_address() {
    let rollout = json!({"updateStrategy": "RecreateDeleteFirst", "k0sConfigSpec": {"args": ["--verbose"]}});
    for change in [json!({"replicas": 1}), rollout] {
        let mut observed = with_controllers(3);
        edit(&mut observed, change);
        set_address(&mut observed, 0, "lb");
        assert_says(&observed, "deleting Machine m2");
        set_address(&mut observed, 1, "lb");
        assert_says(&observed, "deleting Machine m0");
    }
}

#[test]
fn i23_the_last_holder_of_a_virtual_endpoint_stays_if_no_new_controller_gets_it() {
    for (count, is_held) in [(1, true), (2, false)] {
        let mut observed = with_spec(count, virtual_address());
        move_to(&mut observed, "192.0.2.1");
        assert_eq!(endpoint::held_by(&observed, &observed.machines[0]), None);
        let network = json!({"controlPlaneLoadBalancing": {"enabled": false}});
        edit(&mut observed, json!({"k0sConfigSpec": {"k0s": {"spec": {"network": network}}}}));
        assert_eq!(endpoint::held_by(&observed, &observed.machines[0]).is_some(), is_held);
    }
}

#[test]
fn i23_no_controller_gets_the_address_of_another_as_its_virtual_one() {
    let mut observed = with_controllers(1);
    add_virtual_address(&mut observed);
    assert_says(&observed, "creating Machine");
    set_address(&mut observed, 0, "192.0.2.1");
    assert_says(&observed, "choose an unused one");
}

#[test]
fn i23_a_held_host_is_still_updated_in_place() {
    let mut observed = with_controllers(1);
    set_address(&mut observed, 0, "lb");
    shown(&mut observed).control_nodes.push(control_node(0, "v1.36.3+k0s.0"));
    edit(
        &mut observed,
        json!({"replicas": 1, "version": "v1.36.4", "k0sConfigSpec": {"args": ["--verbose"]}}),
    );
    assert_says(&observed, "updating the controllers");
}

#[test]
fn i24_the_kubeconfig_moves_when_the_machines_are_marked_and_the_endpoint_answers() {
    let mut observed = moving(3);
    let answering = |it: &Observed| Observed { new_endpoint_problem: None, ..it.clone() };
    assert_eq!(route(&answering(&observed)).unwrap(), "https://lb:6443");
    let marks = endpoint::marks(&observed);
    assert!(marks.iter().all(|it| plan(&observed).independent.contains(it)));
    patch_machines(&mut observed, &marks);
    assert_eq!(route(&observed).unwrap(), "https://lb:6443");
    assert!(warning(&observed, "EndpointMoved").unwrap().contains("waits until"));

    let mut undone = answering(&observed);
    move_to(&mut undone, "lb");
    assert_eq!((route(&undone), endpoint::advice(&undone)), (None, None));

    observed = answering(&observed);
    assert_eq!(route(&observed).unwrap(), "https://192.0.2.1:6443");
    set_kubeconfig(&mut observed, "192.0.2.1", "issued");
    assert_eq!((plan(&observed).step, &*route(&observed).unwrap()), ("Settled", "https://192.0.2.1:6443"));
    assert!(
        warning(&observed, "EndpointMoved").unwrap().contains("m0, m1, m2 by setting spec.rollout.after")
    );
    edit(&mut observed, json!({"rollout": {"after": "2026-02-01T00:00:00Z"}}));
    assert_says(&observed, "creating Machine");
    assert_eq!(next_api(&observed)["externalAddress"], "192.0.2.1");
}

#[test]
fn i24_a_silent_endpoint_changes_no_machine_unless_a_new_one_brings_it() {
    for (count, with_virtual) in [(1, "creating Machine"), (3, "creating Machine"), (4, "does not answer")] {
        let mut observed = moving(count);
        assert_eq!((plan(&observed).step, plan(&observed).effects), ("NewEndpointUnreachable", vec![]));
        add_virtual_address(&mut observed);
        assert_says(&observed, with_virtual);
    }
}

#[test]
fn i24_neither_an_edited_kubeconfig_nor_a_move_under_an_earlier_release_is_a_move() {
    for (host, digest) in [("elsewhere", "edited"), ("192.0.2.1", "issued")] {
        let mut observed = moving(3);
        set_kubeconfig(&mut observed, host, digest);
        assert_eq!(
            (route(&observed), endpoint::marks(&observed), plan(&observed).step),
            (None, vec![], "Settled")
        );
    }
}

#[test]
fn k0s7_a_virtual_address_is_never_combined_with_what_k0s_refuses() {
    let mut observed = with_controllers(0);
    add_virtual_address(&mut observed);
    assert_eq!(next_api(&observed), json!({"externalAddress": "lb"}));
    edit(&mut observed, json!({"version": "v1.31.2+k0s.0"}));
    assert_eq!((next_api(&observed), observed.object.spec.errors()), (json!({"sans": ["lb"]}), vec![]));
    let k0s = json!({"spec": {"api": {"externalAddress": "lb"}}});
    edit(&mut observed, json!({"replicas": 1, "k0sConfigSpec": {"args": ["--single"], "k0s": k0s}}));
    assert_eq!((observed.object.spec.errors(), plan(&observed).effects), (vec![], vec![]));
    let errors = plan(&observed).message;
    for part in
        ["controlPlaneLoadBalancing.enabled", "--single in spec.k0sConfigSpec.args", "move it to sans"]
    {
        assert!(errors.contains(part), "{errors}");
    }
}

/// The first controller has its data, and perhaps a host, and has never answered.
fn founding(has_started: bool) -> Observed {
    let mut observed = with_spec(1, json!({"replicas": 1}));
    observed.workload = Reach::No("refused".into());
    let now = observed.now.to_string();
    let first = machine(&mut observed, 0);
    first.annotations_mut().remove(JOINED_AT);
    first.spec.bootstrap.data_secret_name = Some("m0".into());
    if has_started {
        first.annotations_mut().insert(annotations::JOINING_SINCE.into(), now);
        set_address(&mut observed, 0, "192.0.2.5");
    }
    observed
}

#[test]
fn i40_a_first_controller_for_a_former_endpoint_is_replaced_only_if_it_cannot_have_started() {
    let mut idle = founding(false);
    assert_eq!(plan(&idle).effects, []);
    move_to(&mut idle, "192.0.2.1");
    assert!(matches!(plan(&idle).effects[..], [Effect::Delete { .. }]), "{}", plan(&idle).message);

    let mut started = founding(true);
    assert_eq!(warning(&started, "EndpointMoved"), None);
    move_to(&mut started, "192.0.2.1");
    for _ in ["at once", "after its time to join"] {
        assert_eq!(plan(&started).effects, []);
        assert!(warning(&started, "EndpointMoved").unwrap().contains("delete the Machine"));
        assert_says(
            &started,
            "set up for lb and still uses that address, but the endpoint is now 192.0.2.1:6443",
        );
        started.now += jiff::SignedDuration::from_hours(1);
    }
    move_to(&mut started, "lb");
    assert_eq!(warning(&started, "EndpointMoved"), None);
}

#[test]
fn i40_a_first_controller_that_answers_at_the_corrected_endpoint_is_reported_and_stays() {
    for (host, remedy) in [("192.0.2.1", "spec.rollout.after"), ("192.0.2.5", "create the Cluster again")] {
        let mut observed = with_spec(1, json!({"replicas": 1}));
        set_address(&mut observed, 0, "192.0.2.5");
        move_to(&mut observed, host);
        observed.push.applied = upkeep::config_digest(&observed);
        assert_eq!(plan(&observed).effects, []);
        assert!(warning(&observed, "EndpointMoved").unwrap().contains(remedy));
    }
    assert_eq!(late::advice(&moving(1)), None, "a move has other steps");
}

#[test]
fn i40_a_first_controller_is_said_to_keep_a_former_node_address() {
    let mut observed = founding(true);
    edit(&mut observed, json!({"k0sConfigSpec": {"nodeAddress": {"ipv4": ["eth1"]}}}));
    assert_eq!(plan(&observed).effects, []);
    assert_says(&observed, "keeps the old values (spec.k0sConfigSpec has changed); delete the Machine");
}

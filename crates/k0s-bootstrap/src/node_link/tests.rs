//! Which Node is linked to a Machine. The numbers in `rule_...` are those of the rules in `decide.rs`.

use reconcile::Effect;
use serde_json::{Value, json};
use workload::Reach;

use super::decide::{Step, Wait, decide};
use super::observe::MachineFacts;
use super::plan::plan;
use super::*;

fn node(name: &str, provider_id: Option<&str>, label: Option<&str>, address: &str) -> Value {
    let labels = label.map(|machine| json!({(crate::MACHINE_NAME_LABEL): machine}));
    json!({
        "name": name, "uid": format!("uid-{name}"), "providerId": provider_id, "labels": labels.unwrap_or(json!({})),
        "addresses": [{"type": "InternalIP", "address": address}],
    })
}

fn observed(nodes: &[Value]) -> Observed {
    let value = json!({
        "now": "2026-01-01T00:00:00Z",
        "machine": {
            "name": "m1", "namespace": "ns", "uid": "u1", "cluster": "c1", "ours": true,
            "providerId": "remote-machine://h:22", "addresses": ["10.0.0.1", "127.0.0.1"],
        },
        "nodes": {"Yes": nodes},
    });
    serde_json::from_value(value).unwrap()
}

fn linked_to(step: Step) -> Option<(String, Option<String>)> {
    match step {
        Step::Link { node, provider_id } => Some((node.name, provider_id)),
        _ => None,
    }
}

const ID: &str = "remote-machine://h:22";

#[test]
fn rule_1_only_machines_of_ours_that_have_a_kubelet_are_linked() {
    let ours = observed(&[node("m1", None, None, "10.0.0.9")]);
    let changes: [fn(&mut MachineFacts); 4] =
        [|m| m.ours = false, |m| m.nodeless = true, |m| m.paused = true, |m| m.deleting = true];
    for change in changes {
        let mut observed = ours.clone();
        change(&mut observed.machine);
        assert!(matches!(decide(&observed), Step::Leave(_)));
        assert!(decide::before_reads(&observed).is_some(), "the workload cluster is not asked");
    }
}

#[test]
fn rule_2_the_workload_cluster_is_not_asked_for_a_machine_with_a_node() {
    let mut observed = observed(&[]);
    observed.machine.node = Some("m1".to_owned());
    assert_eq!(decide::before_reads(&observed), Some(Step::Linked));
    assert_eq!(decide(&observed), Step::Linked);
}

#[test]
fn c51_rule_2_a_silent_node_is_deleted_only_if_the_machine_runs_another() {
    let ready = |mut node: Value| {
        node["ready"] = json!(true);
        node
    };
    let deletes = |nodes: &[Value]| {
        let mut observed = observed(nodes);
        (observed.machine.node, observed.machine.node_silent) = (Some("m0".to_owned()), true);
        let plan = plan(&observed);
        match &plan.effects[..] {
            [] => false,
            [Effect::Act(Action::Delete(node))] if node.name == "m0" && plan.disruptive => true,
            other => panic!("{other:?}"),
        }
    };
    let old = |label| node("m0", Some(ID), Some(label), "10.0.0.1");
    let new = |name| node(name, None, Some("m1"), "10.0.0.1");
    assert!(deletes(&[old("m0"), ready(new("m1"))]));
    assert!(deletes(&[old("m0"), ready(new("host"))]));
    assert!(deletes(&[old("m1"), ready(new("m1"))]));
    assert!(!deletes(&[old("m1"), ready(new("host"))]));
    assert!(!deletes(&[old("m0")]));
    assert!(!deletes(&[old("m0"), new("m1")]));
    assert!(!deletes(&[ready(old("m0")), ready(new("m1"))]));
    assert!(!deletes(&[old("m0"), ready(node("m1", None, None, "10.0.0.1"))]));
    assert!(!deletes(&[old("m0"), ready(node("m1", Some("aws:///i-1"), Some("m1"), "10.0.0.1"))]));
}

#[test]
fn rule_9_a_machine_that_got_the_deleted_node_of_a_former_one_is_linked_to_its_own() {
    let mut observed = observed(&[node("m1", None, Some("m1"), "10.0.0.1")]);
    observed.machine.node = Some("m0".to_owned());
    observed.machine.node_deleted = true;
    let effects = plan(&observed).effects;
    let forget = json!({"status": {"nodeRef": null}});
    assert!(matches!(&effects[..], [Effect::PatchStatus { patch, .. }] if *patch == forget), "{effects:?}");
    let without_a_node = Observed { nodes: Some(Reach::Yes(Vec::new())), ..observed.clone() };
    assert!(plan(&without_a_node).effects.is_empty(), "a MachineHealthCheck must still see the deleted Node");
    let beside = |other| Observed { nodes: self::observed(&[other]).nodes, ..observed.clone() };
    assert_eq!(decide(&beside(node("m2", None, Some("m2"), "10.0.0.1"))), Step::Wait(Wait::Node));
    assert!(matches!(decide(&beside(node("m1", Some(ID), Some("m1"), "10.0.0.1"))), Step::ForgetNode { .. }));
    observed.machine.node = None;
    assert_eq!(linked_to(decide(&observed)), Some(("m1".to_owned(), Some(ID.to_owned()))));
}

#[test]
fn rules_3_to_5_wait_for_provider_id_workload_cluster_and_node() {
    let mut waiting = observed(&[]);
    assert_eq!(decide(&waiting), Step::Wait(Wait::Node));
    waiting.nodes = Some(Reach::No("no answer".to_owned()));
    assert_eq!(decide(&waiting), Step::Wait(Wait::WorkloadCluster("no answer".to_owned())));
    waiting.machine.provider_id = None;
    assert_eq!(decide(&waiting), Step::Wait(Wait::ProviderId));
}

#[test]
fn c51_the_strongest_match_wins() {
    let by_address = node("a", None, None, "10.0.0.1");
    let by_name = node("m1", None, None, "10.0.0.9");
    let by_label = node("l", None, Some("m1"), "10.0.0.9");
    let by_id = node("i", Some(ID), Some("m1"), "10.0.0.9");
    let id = Some(ID.to_owned());
    assert_eq!(
        linked_to(decide(&observed(std::slice::from_ref(&by_address)))),
        Some(("a".to_owned(), id.clone()))
    );
    let two = [by_address.clone(), by_name.clone()];
    assert_eq!(linked_to(decide(&observed(&two))), Some(("m1".to_owned(), id.clone())));
    let three = [by_address.clone(), by_name.clone(), by_label.clone()];
    assert_eq!(linked_to(decide(&observed(&three))), Some(("l".to_owned(), id)));
    assert_eq!(decide(&observed(&[by_address, by_name, by_label, by_id])), Step::Linked);
}

#[test]
fn c51_rule_6_two_nodes_that_fit_equally_well_are_reported_and_not_changed() {
    let observed = observed(&[node("a", None, None, "10.0.0.1"), node("b", None, None, "10.0.0.1")]);
    let step = decide(&observed);
    assert_eq!(step, Step::Ambiguous { nodes: vec!["a".to_owned(), "b".to_owned()] });
    let plan = plan(&observed);
    assert!(matches!(&plan.effects[..], [Effect::ApplyStatus(_)]));
    assert_eq!(plan.events[0].reason, "AmbiguousNode");
}

#[test]
fn a_loopback_address_does_not_count() {
    assert_eq!(decide(&observed(&[node("a", None, None, "127.0.0.1")])), Step::Wait(Wait::Node));
}

#[test]
fn rule_7_a_node_that_has_the_provider_id_gets_the_label_alone() {
    let step = decide(&observed(&[node("a", Some(ID), None, "10.0.0.9")]));
    assert_eq!(linked_to(step), Some(("a".to_owned(), None)));
}

#[test]
fn c51_rule_8_another_provider_id_is_never_overwritten() {
    let observed = observed(&[node("m1", Some("aws:///i-1"), None, "10.0.0.1")]);
    let step = decide(&observed);
    assert_eq!(step, Step::Mismatch { node: "m1".to_owned(), found: "aws:///i-1".to_owned() });
    let plan = plan(&observed);
    let Effect::ApplyStatus(object) = &plan.effects[0] else { panic!("{:?}", plan.effects) };
    let condition = &object.data["status"]["conditions"][0];
    assert_eq!(
        (&condition["type"], &condition["reason"]),
        (&json!("NodeLinked"), &json!("ProviderIDMismatch"))
    );
    assert_eq!(condition["lastTransitionTime"], "2026-01-01T00:00:00Z");
}

#[test]
fn a_node_that_is_being_deleted_does_not_count() {
    let mut deleting = node("m1", None, None, "10.0.0.1");
    deleting["deleting"] = json!(true);
    assert_eq!(decide(&observed(&[deleting])), Step::Wait(Wait::Node));
}

#[test]
fn only_a_machine_that_had_a_problem_gets_a_condition_when_it_is_linked() {
    let mut observed = observed(&[node("m1", Some(ID), Some("m1"), "10.0.0.1")]);
    assert!(plan(&observed).effects.is_empty());
    let condition = json!({"type": "NodeLinked", "status": "False", "reason": "AmbiguousNode", "message": "",
        "lastTransitionTime": "2025-01-01T00:00:00Z"});
    observed.machine.condition = Some(serde_json::from_value(condition).unwrap());
    let effects = plan(&observed).effects;
    let Effect::ApplyStatus(object) = &effects[0] else { panic!("{effects:?}") };
    assert_eq!(object.data["status"]["conditions"][0]["status"], "True");
}

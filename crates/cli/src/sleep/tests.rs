//! What is edited, and what is waited for.

use serde_json::{Value, json};

use super::decide::{Edit, check_class, edits, is_done};

fn set_by(managers: &[&str]) -> Value {
    let fields =
        managers.iter().map(|it| json!({"manager": it, "fieldsV1": {"f:spec": {"f:hibernate": {}}}}));
    json!({"metadata": {"managedFields": fields.collect::<Value>()}, "spec": {"hibernate": !managers.is_empty()}})
}

#[test]
fn without_a_class_the_spec_is_edited_once() {
    for cluster in [None, Some(&json!({"spec": {}}))] {
        assert_eq!(edits(&set_by(&[]), cluster, true), [Edit::Spec]);
        assert_eq!(edits(&set_by(&["kubectl"]), cluster, false), [Edit::Spec]);
        assert_eq!(edits(&set_by(&["kubectl"]), cluster, true), []);
        assert_eq!(edits(&set_by(&[]), cluster, false), []);
    }
}

#[test]
fn with_a_class_the_variable_is_edited_and_the_spec_only_if_somebody_has_set_it() {
    let [on, off] = [true, false]
        .map(|it| json!({"spec": {"topology": {"variables": [{"name": "hibernate", "value": it}]}}}));
    for (managers, cluster, to_sleep, expected) in [
        (&[][..], &off, true, vec![Edit::Variable(&off)]),
        // Cluster API has not passed the last edit on yet.
        (&["capi-topology"], &off, true, vec![Edit::Variable(&off)]),
        (&[], &on, false, vec![Edit::Variable(&on)]),
        (&["capi-topology"], &on, true, vec![]),
        (&["capi-topology"], &on, false, vec![Edit::Variable(&on)]),
        (&["kubectl"], &off, true, vec![]),
        (&["kubectl"], &off, false, vec![Edit::Spec]),
        (&["kubectl", "capi-topology"], &on, false, vec![Edit::Variable(&on), Edit::Spec]),
    ] {
        assert_eq!(edits(&set_by(managers), Some(cluster), to_sleep), expected, "{managers:?} {to_sleep}");
    }
}

#[test]
fn a_class_may_have_the_variable_from_an_extension() {
    check_class(&json!({"status": {"variables": [{"name": "hibernate"}]}}), "shop").unwrap();
    let old = json!({"metadata": {"name": "old"}, "spec": {"variables": [{"name": "backup"}]}});
    assert!(
        check_class(&old, "shop").unwrap_err().to_string().starts_with("ClusterClass old has no variable")
    );
}

fn hosted(hibernate: bool, conditions: &[[&str; 4]], status: Value) -> Value {
    let conditions = conditions
        .iter()
        .map(|it| json!({"type": it[0], "status": it[1], "reason": it[2], "message": it[3]}));
    let mut hosted = json!({
        "metadata": {"name": "shop", "generation": 2}, "spec": {"hibernate": hibernate},
        "status": {"observedGeneration": 2, "replicas": 0, "conditions": conditions.collect::<Value>()},
    });
    k0s::merge(&mut hosted["status"], status);
    hosted
}

const UP: [&str; 4] = ["Available", "True", "Available", ""];
const ASLEEP: [&str; 4] = ["Available", "False", "Hibernated", ""];

#[test]
fn only_an_answer_to_the_present_spec_counts_and_all_pods_must_have_stopped() {
    for (hibernate, available, status, to_sleep, expected) in [
        (true, ASLEEP, json!({}), true, true),
        (true, ASLEEP, json!({"replicas": 1}), true, false),
        (true, ASLEEP, json!({"etcd": {"members": [{"ready": false}, {"ready": true}]}}), true, false),
        (true, ASLEEP, json!({"observedGeneration": 1}), true, false),
        (false, ASLEEP, json!({}), true, false),
        (true, ["Available", "False", "NoReadyReplicas", ""], json!({}), true, false),
        (false, UP, json!({}), false, true),
        (false, UP, json!({"observedGeneration": 1}), false, false),
        (true, UP, json!({}), false, false),
        (false, ASLEEP, json!({}), false, false),
    ] {
        let hosted = hosted(hibernate, &[available], status);
        assert_eq!(is_done(&hosted, to_sleep, "").unwrap(), expected, "{hosted}");
    }
}

#[test]
fn nobody_waits_for_a_paused_cluster_or_a_refused_hibernation() {
    let with = |condition| is_done(&hosted(true, &[UP, condition], json!({})), true, "wake shop");
    assert!(with(["Paused", "True", "Paused", ""]).unwrap_err().to_string().contains("end the pause"));
    let refused = with(["Reconciled", "False", "InvalidSpec", "spec.hibernate: would delete the data"]);
    assert!(refused.unwrap_err().to_string().ends_with("the data; `wake shop` takes the request back"));
    assert!(!with(["Reconciled", "False", "InvalidSpec", "spec.replicas: too many"]).unwrap());
}

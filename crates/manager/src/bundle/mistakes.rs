//! The admission policies that catch a mistake which would cost a cluster or its workers. Our webhooks see neither the kinds
//! of Cluster API nor changes of metadata.

use api::time_to_live::{DELETE_AFTER, DELETION_PROTECTION as LABEL};
use cluster_api::names::ANNOTATION_BLOCK_MOVE;
use serde_json::{Value, json};

use super::protection::{BY_CONTROLLER, binding, policy};

const CLUSTER_GROUPS: [&str; 2] = ["cluster.x-k8s.io", "k0smotron.io"];

/// Refuses a new time to live that has already passed (P-55).
pub(super) fn time_is_over(name: &str) -> Vec<Value> {
    let time = |object: &str| format!("{object}.metadata.?annotations[?'{DELETE_AFTER}'].orValue('0s')");
    let (new, old) = (time("object"), time("oldObject"));
    let variables = [
        ("text", new.as_str()),
        ("time", "duration(variables.text)"),
        // CEL has no clock, but the API server has just noted the time of this write.
        (
            "age",
            "dyn(object.metadata).managedFields.filter(it, has(it.time)).map(it, timestamp(it.time)).max() \
             - timestamp(dyn(object.metadata).creationTimestamp)",
        ),
        ("minutes", "(variables.age + variables.time).getMinutes() + 1"),
    ];
    let spec = json!({
        // The controller reports a value that is no duration.
        "failurePolicy": "Ignore",
        "matchConstraints": {"resourceRules": [rule(&["UPDATE"], &CLUSTER_GROUPS, &["clusters"])]},
        "matchConditions": [{"name": "changes", "expression": format!("{new} != {old}")}],
        "variables": variables.map(|(name, expression)| json!({"name": name, "expression": expression})),
        "validations": [{
            "expression": "variables.time <= duration('0s') || variables.age < variables.time",
            "messageExpression": format!(
                "'annotation {DELETE_AFTER} counts from the creation of the cluster, so ' + string(variables.text) \
                 + ' is over and would delete it at once; for ' + string(variables.text) + ' from now, set ' \
                 + string(variables.minutes / 60) + 'h' + string(variables.minutes % 60) + 'm'"
            ),
        }],
    });
    // A stored binding of the policy's name warns. Another tool's apply would add to its actions, which cannot be both.
    vec![policy(name, &spec), binding(&format!("{name}-deny"), name, json!({}))]
}

/// Refuses to let `clusterctl move` take one end of a lent host, although it asks for the annotation's removal.
pub(super) fn move_of_lent_host(name: &str) -> Vec<Value> {
    let has = |object: &str, key: &str| format!("{object}.metadata.?annotations[?'{key}'].hasValue()");
    let (blocked, blocks) = (has("oldObject", ANNOTATION_BLOCK_MOVE), has("object", ANNOTATION_BLOCK_MOVE));
    let resources = ["remotemachines", "pooledremotemachines"];
    let spec = json!({
        "failurePolicy": "Ignore",
        "matchConstraints": {"resourceRules": [rule(&["UPDATE"], &["infrastructure.cluster.x-k8s.io"], &resources)]},
        "matchConditions": [{"name": "unblocks", "expression": format!("{blocked} && !{blocks}")}],
        "validations": [{
            "expression": format!(
                "dyn(oldObject).spec.?poolNamespace.orValue(request.namespace) == request.namespace && !{}",
                has("object", api::records::LOAN)
            ),
            "message": "the host is lent from one namespace to another, and moving one of them would have it wiped or \
                stranded; first replace the Machine with one whose pool is in its own namespace",
        }],
    });
    vec![policy(name, &spec), binding(name, name, json!({}))]
}

/// Refuses the key of the label as a new annotation, which would protect nothing (P-58).
pub(super) fn protection_as_annotation(name: &str) -> Vec<Value> {
    let has = |object: &str, map: &str, key: &str| format!("{object}.metadata.?{map}[?'{key}'].hasValue()");
    let writes = |groups: &[&str], resources: &[&str]| rule(&["CREATE", "UPDATE"], groups, resources);
    // A stored object keeps the annotation, also through a move or a restore. Its copy has finalizers or Velero's label.
    let is_stored = format!(
        "oldObject == null ? has(object.metadata.finalizers) || {} : {}",
        has("object", "labels", "velero.io/restore-name"),
        has("oldObject", "annotations", LABEL)
    );
    let spec = json!({
        "failurePolicy": "Ignore",
        "matchConstraints": {"resourceRules": [
            writes(&CLUSTER_GROUPS, &["clusters"]),
            writes(&["controlplane.cluster.x-k8s.io"], &["k0scontrolplanes", "k0smotroncontrolplanes"]),
            writes(&[""], &["secrets"]),
        ]},
        "matchConditions": [{"name": "annotated", "expression": has("object", "annotations", LABEL)}],
        "validations": [{
            "expression": format!("{} || ({is_stored}) || {BY_CONTROLLER}", has("object", "labels", LABEL)),
            "message": format!("{LABEL} protects nothing as an annotation; move it to metadata.labels"),
        }],
    });
    vec![policy(name, &spec), binding(name, name, json!({}))]
}

/// Warns of a new version for hosts that have their k0s already (C-99).
pub(super) fn pre_installed(name: &str) -> Vec<Value> {
    let of_class = "dyn(object).spec.?topology.?variables.orValue([])\
        .exists(it, it.name == 'k0s' && it.value.?preInstalled.orValue(false) == true)";
    let of_template = "dyn(object).spec.template.spec.bootstrap.?configRef.?name.orValue('') == params.metadata.name \
        && params.spec.template.?spec.?preInstalledK0s.orValue(false)";
    let cases = [
        ("clusters", "topology", of_class, None),
        ("machinedeployments", "template.?spec", of_template, Some("K0sWorkerConfigTemplate")),
    ];
    let each = cases.into_iter().flat_map(|(resource, path, is_pre_installed, parameter)| {
        let [new, old] = ["object", "oldObject"].map(|it| format!("dyn({it}).?spec.?{path}.?version.orValue('')"));
        let mut spec = json!({
            "failurePolicy": "Ignore",
            "matchConstraints": {"resourceRules": [rule(&["UPDATE"], &["cluster.x-k8s.io"], &[resource])]},
            "matchConditions": [{"name": "changes", "expression": format!("{new} != {old} && !{BY_CONTROLLER}")}],
            "validations": [{
                "expression": format!("!({is_pre_installed})"),
                "message": "k0s is pre-installed, so a new worker runs whatever its host has; put the new k0s and its \
                    images on the hosts or into their image",
            }],
        });
        let name = format!("{name}-{resource}");
        let mut binding = binding(&name, &name, json!({}));
        binding["spec"]["validationActions"] = json!(["Warn"]);
        if let Some(kind) = parameter {
            spec["paramKind"] = json!({"apiVersion": "bootstrap.cluster.x-k8s.io/v1beta2", "kind": kind});
            binding["spec"]["paramRef"] = json!({"selector": {}, "parameterNotFoundAction": "Allow"});
        }
        [policy(&name, &spec), binding]
    });
    each.collect()
}

fn rule(operations: &[&str], groups: &[&str], resources: &[&str]) -> Value {
    json!({
        "apiGroups": groups, "apiVersions": ["*"], "resources": resources, "operations": operations,
        "scope": "Namespaced",
    })
}

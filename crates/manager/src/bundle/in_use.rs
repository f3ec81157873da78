//! The admission policy that refuses to delete a CRD or the manager's namespace while objects of ours would go with it
//! (P-53). It is in no bundle: nothing can refuse the deletion of a policy, so `kubectl delete -f` would remove it. The
//! manager writes it instead.

use serde_json::{Value, json};

use super::protection::{binding, policy};
use crate::mode::Mode;

/// Annotation on the binding: the names of the CRDs and of the namespace, with commas between them.
pub const NAMES: &str = "k0smotron.io/in-use";

/// The name of the policy and of its binding.
pub fn name(mode: Mode) -> String {
    format!("k0smotron-in-use{}", mode.suffix())
}

/// The policy and its binding.
///
/// A policy cannot look for objects in all namespaces, so it is told the names. The binding is its own parameter, because
/// a changed parameter counts at once, and a changed policy only after a second.
pub fn objects(mode: Mode, names: &str) -> [Value; 2] {
    let name = name(mode);
    let spec = json!({
        // A starting API server may not know the parameter yet, and must not refuse to delete any namespace then.
        "failurePolicy": "Ignore",
        "paramKind": {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingAdmissionPolicyBinding"},
        "matchConstraints": {"resourceRules": [{
            "apiGroups": ["", "apiextensions.k8s.io"], "apiVersions": ["v1"], "operations": ["DELETE"],
            "resources": ["namespaces", "customresourcedefinitions"], "scope": "Cluster",
        }]},
        "validations": [{
            "expression": format!(
                "has(oldObject.metadata.deletionTimestamp) \
                 || !(oldObject.metadata.name in params.metadata.annotations['{NAMES}'].split(','))"
            ),
            "reason": "Forbidden",
            "message": "objects of k0smotron would be deleted with it; uninstall in this order: with the manager \
                installed, delete the clusters, then all else that `kubectl get k0smotron -A` lists, and then k0smotron",
        }],
    });
    let mut binding =
        binding(&name, &name, json!({"paramRef": {"name": name, "parameterNotFoundAction": "Allow"}}));
    binding["metadata"]["annotations"] = json!({NAMES: names});
    [policy(&name, &spec), binding].map(|mut object| {
        // With the other labels of a bundle, clusterctl or a GitOps tool would delete it.
        object["metadata"]["labels"] = json!({"app.kubernetes.io/part-of": "k0smotron"});
        object
    })
}

//! The admission policy that keeps a cluster with sqlite on an emptyDir from starting empty (H-153).
//!
//! The manager cannot always be first: it may be paused, or have gone with the same node as the pod. And a check in the start
//! script would need a new pod.

use api::records::KEEPS_POD;
use serde_json::{Value, json};

use super::Bundle;
use super::protection::{binding, policy};

/// The policy and its binding.
pub(super) fn objects(bundle: Bundle) -> Vec<Value> {
    if !bundle.runs().hosted() {
        return Vec::new();
    }
    let name = format!("k0smotron-keeps-pod{}", bundle.suffix());
    let spec = json!({
        // Otherwise a missing CRD would stop the pods of all control planes.
        "failurePolicy": "Ignore",
        "paramKind": {"apiVersion": "k0smotron.io/v1beta2", "kind": "Cluster"},
        "matchConstraints": {
            "objectSelector": {"matchLabels": {"app": "k0smotron", "component": "cluster"}},
            "resourceRules": [{"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"], "operations": ["CREATE"]}],
        },
        // A backup tool may restore the pod together with its files.
        "matchConditions": [{
            "name": "stateful-set",
            "expression": "request.userInfo.username in \
                ['system:kube-controller-manager', 'system:serviceaccount:kube-system:statefulset-controller']",
        }],
        "validations": [{
            "expression": "object.metadata.labels[?'cluster'].orValue('') != params.metadata.name",
            "reason": "Forbidden",
            "message": "the cluster would start empty, because its database was on the emptyDir of its former pod; see \
                `kubectl k0smotron describe`",
        }],
    });
    let selector = json!({"matchExpressions": [{"key": KEEPS_POD, "operator": "Exists"}]});
    let labelled = json!({"paramRef": {"selector": selector, "parameterNotFoundAction": "Allow"}});
    vec![policy(&name, &spec), binding(&name, &name, labelled)]
}

//! The admission policies that make a deletion in the foreground wait for its Snapshot (H-161).
//!
//! Finalizers cannot do that. Garbage collection goes on to what a deleted object owns, so it would end the pods of a
//! StatefulSet and the servers of Machines. Only garbage collection is refused, and it tries again by itself.

use api::backup::SNAPSHOT_BEFORE_DELETION as LABEL;
use serde_json::{Value, json};

use super::Bundle;
use super::protection::{binding, policy};

/// The policies and their bindings. A kind of control plane can only exist with its provider.
pub(super) fn objects(bundle: Bundle) -> Vec<Value> {
    if matches!(bundle, Bundle::Bootstrap | Bundle::Infrastructure) {
        return Vec::new();
    }
    let name = |part: &str| format!("k0smotron-snapshot-before-deletion-{part}{}", bundle.suffix());
    let mut all = Vec::from(hold(
        &name("hosted"),
        ("k0smotron.io", "Cluster", api::records::HOSTED_FINALIZER),
        &[("apps", "statefulsets"), ("networking.k8s.io", "networkpolicies")],
    ));
    if bundle.serves_cluster_api() {
        all.extend(hold(
            &name("machines"),
            ("controlplane.cluster.x-k8s.io", "K0sControlPlane", "k0s.controlplane.cluster.x-k8s.io"),
            // The Job of the Snapshot is created through the load balancer or the tunnel.
            &[
                ("cluster.x-k8s.io", "machines"),
                ("infrastructure.cluster.x-k8s.io", "*"),
                ("apps", "deployments"),
            ],
        ));
    }
    all
}

/// Keeps what a labelled control plane owns, and what its Cluster of Cluster API or K0smotronControlPlane owns. That ends with the finalizer at the
/// latest, so a label that an older manager does not remove holds up nothing.
fn hold(name: &str, (group, kind, finalizer): (&str, &str, &str), resources: &[(&str, &str)]) -> [Value; 2] {
    let all = [("", "secrets"), ("", "configmaps"), ("", "services")].iter().chain(resources);
    let rules = all.map(|(group, resource)| {
        json!({
            "apiGroups": [group], "apiVersions": ["*"], "resources": [resource], "operations": ["DELETE"],
            "scope": "Namespaced",
        })
    });
    let spec = json!({
        // Otherwise a missing CRD would stop garbage collection in all namespaces.
        "failurePolicy": "Ignore",
        "paramKind": {"apiVersion": format!("{group}/v1beta2"), "kind": kind},
        "matchConstraints": {
            // With a selector, `Ignore` also covers a namespace that no longer exists.
            "namespaceSelector": {"matchExpressions": [{"key": "kubernetes.io/metadata.name", "operator": "Exists"}]},
            "resourceRules": rules.collect::<Vec<_>>(),
        },
        "matchConditions": [{
            "name": "garbage-collection",
            "expression": "request.userInfo.username in \
                ['system:kube-controller-manager', 'system:serviceaccount:kube-system:generic-garbage-collector']",
        }],
        "validations": [{
            "expression": format!(
                "!('{finalizer}' in params.metadata.?finalizers.orValue([])) \
                 || !oldObject.metadata.?ownerReferences.orValue([]).exists(owner, owner.uid == params.metadata.uid \
                 || params.metadata.?ownerReferences.orValue([]).exists(it, it.uid == owner.uid \
                 && it.kind in ['Cluster', 'K0smotronControlPlane']))"
            ),
            "reason": "Forbidden",
            "message": "it stays until its control plane has taken the Snapshot before its deletion",
        }],
    });
    let labelled = json!({
        // Without a namespace, `paramRef` means that of the request.
        "paramRef": {
            "selector": {"matchExpressions": [{"key": LABEL, "operator": "Exists"}]},
            "parameterNotFoundAction": "Allow",
        },
    });
    [policy(name, &spec), binding(name, name, labelled)]
}

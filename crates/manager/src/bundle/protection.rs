//! The admission policies that refuse to delete a protected cluster (H-120). They need no running manager.
//!
//! One policy judges objects by their own label. The others get each labelled Cluster, control plane or Secret in the
//! namespace of the request as `params`, and judge what belongs to it. In a namespace without one, the API server evaluates
//! no expression.

use api::records::USED_BY;
use api::time_to_live::DELETION_PROTECTION as LABEL;
use cluster_api::names::LABEL_CLUSTER_NAME;
use serde_json::{Value, json};

use super::{Bundle, mistakes};

const CLUSTER_API_GROUPS: [&str; 5] = [
    "cluster.x-k8s.io",
    "bootstrap.cluster.x-k8s.io",
    "controlplane.cluster.x-k8s.io",
    "infrastructure.cluster.x-k8s.io",
    "k0smotron.io",
];

/// A deletion that has begun must end, and `clusterctl move` deletes only what it has copied.
const GOES_ANYWAY: &str = "has(oldObject.metadata.deletionTimestamp) \
    || 'clusterctl.cluster.x-k8s.io/delete-for-move' in oldObject.metadata.?annotations.orValue({}) \
    || request.userInfo.username == 'system:serviceaccount:kube-system:namespace-controller'";

/// Controllers are known by name, because a GitOps tool has all of their rights. clusterctl can change their namespace.
/// The vSphere provider ends a deletion only after it has deleted its credentials, which our templates protect.
pub(super) const BY_CONTROLLER: &str = "request.userInfo.username.matches(\
    '^system:serviceaccount:[^:]+:(capi-manager|capv-manager|k0smotron-controller-manager)')";

/// The garbage collector may follow only owners that these policies guard too, and not an ExternalSecret, say (P-57).
/// Without service accounts for its controllers, kube-controller-manager also empties namespaces under this name.
const BY_COLLECTOR: &str = "request.userInfo.username in \
    ['system:kube-controller-manager', 'system:serviceaccount:kube-system:generic-garbage-collector'] \
    && (oldObject.metadata.?ownerReferences.orValue([])\
    .all(it, it.apiVersion.matches('^([^/]+[.])?(k0smotron[.]io|cluster[.]x-k8s[.]io)/')) \
    || request.resource.resource != 'namespaces' && has(namespaceObject.metadata.deletionTimestamp))";

/// Whether the request is for the Cluster whose control plane is `params` or owns it. Cluster API would delete the workers
/// first, and the control plane as a controller (P-56).
const IS_ITS_CLUSTER: &str = "request.resource.resource == 'clusters' && has(variables.controlPlane.kind) \
    && (variables.controlPlane.kind == params.kind && variables.controlPlane.name == params.metadata.name \
    || params.metadata.?ownerReferences.orValue([])\
    .exists(it, it.kind == variables.controlPlane.kind && it.name == variables.controlPlane.name))";

/// The policies and their bindings. A kind of cluster can only exist with the provider of control planes.
pub(super) fn objects(bundle: Bundle) -> Vec<Value> {
    if matches!(bundle, Bundle::Bootstrap | Bundle::Infrastructure) {
        return Vec::new();
    }
    let name = |part: &str| format!("k0smotron-deletion-protection{part}{}", bundle.suffix());
    let mut all = labelled(&name(""));
    all.extend(namespaces_of_secrets(&name("-secrets")));
    if bundle.serves_cluster_api() {
        all.extend(mistakes::pre_installed(&format!("k0smotron-pre-installed{}", bundle.suffix())));
        all.extend(mistakes::move_of_lent_host(&format!("k0smotron-lent-hosts{}", bundle.suffix())));
        all.extend(last_controller(&format!("k0smotron-last-controller{}", bundle.suffix())));
        for (part, group, kind) in [
            ("-hosted", "k0smotron.io", "Cluster"),
            ("-cluster-api", "cluster.x-k8s.io", "Cluster"),
            ("-in-pods", "controlplane.cluster.x-k8s.io", "K0smotronControlPlane"),
            ("-on-machines", "controlplane.cluster.x-k8s.io", "K0sControlPlane"),
        ] {
            all.extend(parts(&name(part), group, kind, &[deletions(&CLUSTER_API_GROUPS, "*")]));
        }
    } else {
        all.extend(parts(&name("-hosted"), "k0smotron.io", "Cluster", &[]));
    }
    all.extend(mistakes::protection_as_annotation(&name("-annotation")));
    all.extend(mistakes::time_is_over(&format!("k0smotron-delete-after{}", bundle.suffix())));
    all
}

/// Protects the objects that have the label themselves.
fn labelled(name: &str) -> Vec<Value> {
    let rules = [
        deletions(&CLUSTER_API_GROUPS, "*"),
        deletions(&[""], "configmaps"),
        deletions(&[""], "persistentvolumeclaims"),
        deletions(&[""], "secrets"),
    ];
    let spec = json!({
        "failurePolicy": "Fail",
        "matchConstraints": {"objectSelector": protected(), "resourceRules": rules},
        "validations": [{
            // The garbage collector must not take a Cluster with its owner.
            "expression": format!("{GOES_ANYWAY} || request.resource.resource != 'clusters' && ({BY_CONTROLLER} || {BY_COLLECTOR})"),
            "reason": "Forbidden",
            "messageExpression": format!("'it is protected from deletion; to lift that, run `' + {}", label_it("-")),
        }],
    });
    vec![policy(name, &spec), binding(name, name, json!({}))]
}

/// Protects the Machine of the only controller, and the infrastructure machine of each (I-48).
fn last_controller(name: &str) -> Vec<Value> {
    let spec = json!({
        "failurePolicy": "Fail",
        "matchConstraints": {
            "objectSelector": {"matchLabels": {api::records::KEEPS_CLUSTER: "true"}},
            "resourceRules": [deletions(&["cluster.x-k8s.io"], "machines"), deletions(&["infrastructure.cluster.x-k8s.io"], "*")],
        },
        "validations": [{
            "expression": format!("{GOES_ANYWAY} || {BY_CONTROLLER} || {BY_COLLECTOR}"),
            "reason": "Forbidden",
            "messageExpression": "request.resource.group != 'cluster.x-k8s.io' \
                ? 'its provider would destroy the host of a controller at once; delete its Machine instead' \
                : 'it is the only controller of its cluster; to replace it, set spec.rollout.after of the K0sControlPlane to \
                the current time, or to lose it, annotate it with k0smotron.io/discard-last-controller=' + string(oldObject.metadata.uid)",
        }],
    });
    vec![policy(name, &spec), binding(name, name, json!({}))]
}

/// Protects the namespace of each labelled Secret, such as the key without which no Snapshot can be read (P-57). The API
/// server has all Secrets in a cache anyway.
fn namespaces_of_secrets(name: &str) -> Vec<Value> {
    let spec = json!({
        "failurePolicy": "Ignore",
        "paramKind": {"apiVersion": "v1", "kind": "Secret"},
        "matchConstraints": {"resourceRules": [namespaces()]},
        "validations": [{
            "expression": format!("{GOES_ANYWAY} || has(params.metadata.deletionTimestamp)"),
            "reason": "Forbidden",
            "messageExpression": format!(
                "'Secret ' + string(params.metadata.name) + ' is protected from deletion; to lift that, run `kubectl label \
                 secrets ' + string(params.metadata.name) + ' -n ' + string(params.metadata.namespace) + ' {LABEL}-`'"
            ),
        }],
    });
    vec![policy(name, &spec), binding(name, name, json!({"paramRef": each_protected()}))]
}

/// Protects the cluster of each labelled object of this kind: its namespace, its parts and its Cluster of Cluster API.
fn parts(name: &str, group: &str, kind: &str, of_cluster_api: &[Value]) -> Vec<Value> {
    let (secrets, claims) = (deletions(&[""], "secrets"), deletions(&[""], "persistentvolumeclaims"));
    let always = [&[namespaces()], of_cluster_api].concat();
    let has = |key| json!({"matchExpressions": [{"key": key, "operator": "Exists"}]});
    // With these selectors, the Secrets and PVCs of others do not even cause a look at the Clusters.
    let mut selected = vec![
        ("", always.clone(), json!({})),
        ("-keys", vec![secrets.clone()], has(LABEL_CLUSTER_NAME)),
        ("-volumes", vec![claims.clone()], json!({"matchLabels": {"app": "k0smotron"}})),
    ];
    if !of_cluster_api.is_empty() {
        selected.push(("-ssh-keys", vec![secrets.clone()], has(takeover::back::KEY_IN_USE)));
    }
    let cluster = match kind {
        "Cluster" => "params.metadata.name".to_owned(),
        _ => format!("params.metadata.?labels[?'{LABEL_CLUSTER_NAME}'].orValue(params.metadata.name)"),
    };
    let plural = format!("{}s", kind.to_lowercase());
    let variables = [
        ("cluster", cluster),
        ("controlPlane", "dyn(oldObject).?spec.?controlPlaneRef.orValue({})".to_owned()),
        ("isItsCluster", IS_ITS_CLUSTER.to_owned()),
        ("labels", "oldObject.metadata.?labels.orValue({})".to_owned()),
        ("owners", "oldObject.metadata.?ownerReferences.orValue([])".to_owned()),
        ("isPart", is_part()),
    ];
    let spec = json!({
        // Otherwise a missing CRD would stop deletions in all namespaces.
        "failurePolicy": "Ignore",
        "paramKind": {"apiVersion": format!("{group}/v1beta2"), "kind": kind},
        "matchConstraints": {
            // It selects every namespace. If one no longer exists, the API server then fails while it matches, which
            // `Ignore` covers. A later failure would refuse to delete what that namespace has left.
            "namespaceSelector": has("kubernetes.io/metadata.name"),
            "resourceRules": ([always, vec![secrets, claims]].concat()),
        },
        "variables": variables.map(|(name, expression)| json!({"name": name, "expression": expression})),
        "validations": [{
            "expression": format!(
                "{GOES_ANYWAY} || has(params.metadata.deletionTimestamp) \
                 || oldObject.metadata.uid == params.metadata.uid \
                 || !variables.isItsCluster && ({BY_CONTROLLER} || {BY_COLLECTOR} \
                 || variables.labels[?'{LABEL}'].orValue('') == 'false' || !variables.isPart)"
            ),
            "reason": "Forbidden",
            "messageExpression": format!(
                "'cluster ' + string(variables.cluster) + ' is protected from deletion; to lift that, run `kubectl label \
                 {plural}.{group} ' + string(params.metadata.name) + ' -n ' + string(params.metadata.namespace) + ' {LABEL}-`' \
                 + (request.resource.resource == 'namespaces' || variables.isItsCluster ? '' \
                 : ', or for this object alone `' + {})",
                label_it("=false --overwrite")
            ),
        }],
    });
    let bindings = selected.into_iter().map(|(part, rules, selector)| {
        let spec = json!({
            "paramRef": each_protected(),
            "matchResources": {"resourceRules": rules, "objectSelector": selector},
        });
        binding(&format!("{name}{part}"), name, spec)
    });
    [policy(name, &spec)].into_iter().chain(bindings).collect()
}

/// Whether the cluster needs the object, and no controller would create it again.
///
/// Objects with other owners are left to the controllers of infrastructure providers, whose names are not known. A pooled
/// host names only its RemoteMachine.
fn is_part() -> String {
    format!(
        "request.resource.resource == 'namespaces' ? true \
         : request.resource.resource == 'secrets' ? ['ca', 'etcd', 'proxy', 'sa', 'encryption', 'ssh-key']\
         .exists(it, oldObject.metadata.name == variables.cluster + '-' + it) \
         : request.resource.resource == 'persistentvolumeclaims' \
         ? variables.labels[?'cluster'].orValue('') == variables.cluster \
         : request.resource.resource == 'pooledremotemachines' \
         ? oldObject.metadata.?annotations[?'{USED_BY}'].orValue('').startsWith(variables.cluster + '-') \
         : (variables.labels[?'{LABEL_CLUSTER_NAME}'].orValue('') == variables.cluster \
         || dyn(oldObject).?spec.?clusterName.orValue('') == variables.cluster \
         || variables.owners.exists(it, it.uid == params.metadata.uid \
         || it.kind == 'Cluster' && it.name == variables.cluster)) \
         && (request.resource.group != 'k0smotron.io' || request.resource.resource == 'clusters') \
         && variables.owners.all(it, it.kind == 'Cluster' || request.resource.resource != 'machines' \
         && it.kind in ['K0smotronControlPlane', 'Machine', 'MachinePool'])"
    )
}

/// An expression for the command that labels the object of the request, with the closing backtick.
fn label_it(change: &str) -> String {
    format!(
        "'kubectl label ' + request.resource.resource + (request.resource.group == '' ? '' : '.' + request.resource.group) \
         + ' ' + string(oldObject.metadata.name) + ' -n ' + string(oldObject.metadata.namespace) + ' {LABEL}{change}`'"
    )
}

fn protected() -> Value {
    json!({"matchExpressions": [
        {"key": LABEL, "operator": "Exists"}, {"key": LABEL, "operator": "NotIn", "values": ["false"]},
    ]})
}

/// Without a namespace, `paramRef` means that of the request; for a Namespace, that is itself.
///
/// While an API server cannot list the kind of the parameter, each binding that matches a deletion delays
/// it by up to a second, even if nothing is protected.
fn each_protected() -> Value {
    json!({"selector": protected(), "parameterNotFoundAction": "Allow"})
}

fn namespaces() -> Value {
    json!({"apiGroups": [""], "apiVersions": ["v1"], "resources": ["namespaces"], "operations": ["DELETE"]})
}

/// With every version named, the API server converts nothing for the policy.
fn deletions(groups: &[&str], resource: &str) -> Value {
    json!({
        "apiGroups": groups, "apiVersions": ["*"], "resources": [resource], "operations": ["DELETE"],
        "scope": "Namespaced",
    })
}

pub(super) fn policy(name: &str, spec: &Value) -> Value {
    json!({
        "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingAdmissionPolicy",
        "metadata": {"name": name}, "spec": spec,
    })
}

pub(super) fn binding(name: &str, policy: &str, mut spec: Value) -> Value {
    spec["policyName"] = policy.into();
    spec["validationActions"] = json!(["Deny"]);
    json!({
        "apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingAdmissionPolicyBinding",
        "metadata": {"name": name}, "spec": spec,
    })
}

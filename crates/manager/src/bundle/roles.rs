//! The RBAC rules: one table for each bundle, with the rights that the code uses and no others (P-14). No role may
//! run commands in pods or has a wildcard verb (H-59), and the roles for users give no access to Secrets.

use serde_json::{Value, json};

use super::{Bundle, NAMESPACE, WebhookNames, in_use};

const READ: &[&str] = &["get", "list", "watch"];
const GET: &[&str] = &["get"];
const LIST: &[&str] = &["list"];
const PATCH: &[&str] = &["patch"];
const UPDATE: &[&str] = &["update"];
/// For our own kinds. The driver reads an object again before a disruptive step.
const READ_PATCH: &[&str] = &["get", "list", "watch", "patch"];
const READ_PATCH_DELETE: &[&str] = &["get", "list", "watch", "patch", "delete"];
/// Most other kinds are only read through a watch.
const WATCH: &[&str] = &["list", "watch"];
/// For objects that the manager creates, maintains and deletes. It writes by server-side apply (patch) and creation,
/// never by update.
const OWN: &[&str] = &["get", "list", "watch", "create", "patch", "delete"];
const CREATE: &[&str] = &["create"];
const PUBLISH: &[&str] = &["create", "patch"];

type Rule = (&'static str, &'static [&'static str], &'static [&'static str]);

/// Rights that every manager needs.
const COMMON: &[Rule] = &[
    ("events.k8s.io", &["events"], PUBLISH),
    ("apiextensions.k8s.io", &["customresourcedefinitions"], WATCH),
    // The diagnostics server checks the tokens of its clients.
    ("authentication.k8s.io", &["tokenreviews"], CREATE),
    ("authorization.k8s.io", &["subjectaccessreviews"], CREATE),
];

const BOOTSTRAP: &[Rule] = &[
    // A MachinePool has a Secret for each version, and the superseded ones are deleted.
    ("", &["secrets"], OWN),
    // For the content of files, and for the lock that says which Machine initializes a cluster.
    ("", &["configmaps"], GET),
    ("", &["configmaps"], CREATE),
    // A hosted control plane is reached through its Service.
    ("", &["services"], LIST),
    ("cluster.x-k8s.io", &["clusters", "machines"], READ),
    ("cluster.x-k8s.io", &["machinepools"], WATCH),
    // Only the infrastructure object tells whether large data reaches its host.
    ("infrastructure.cluster.x-k8s.io", &["*"], GET),
    // For the condition NodeLinked, and to end the drain of a dead Node.
    ("cluster.x-k8s.io", &["machines", "machines/status"], PATCH),
    ("bootstrap.cluster.x-k8s.io", &["k0scontrollerconfigs", "k0sworkerconfigs"], READ),
    ("bootstrap.cluster.x-k8s.io", &["k0scontrollerconfigs/status", "k0sworkerconfigs/status"], PATCH),
];

const STANDALONE: &[Rule] = &[
    ("", &["secrets", "configmaps", "services"], OWN),
    // A restore creates the PVC that it fills.
    ("", &["persistentvolumeclaims"], &["list", "watch", "create", "patch", "delete"]),
    ("batch", &["jobs"], &["get", "list", "watch", "create", "delete"]),
    // The Go implementation defragments etcd with one, which ends when its cluster is converted.
    ("batch", &["cronjobs"], &["get", "delete"]),
    ("k0smotron.io", &["snapshots"], OWN),
    ("k0smotron.io", &["snapshots/status"], PATCH),
    // A finalizer keeps the one for a store's role until the Snapshot before a deletion.
    ("", &["serviceaccounts"], WATCH),
    ("", &["nodes"], WATCH),
    // OpenShift names the user of restricted pods in annotations of their namespace.
    ("", &["namespaces"], GET),
    // Only the volume tells whether it has left with a node, and whether it honours `fsGroup`.
    ("", &["persistentvolumes"], GET),
    ("storage.k8s.io", &["csidrivers"], GET),
    // A new cluster gets larger volumes if they could never grow.
    ("storage.k8s.io", &["storageclasses"], &["list"]),
    // Pods are created only as a dry run, before a changed pod template restarts one.
    ("", &["pods"], &["list", "watch", "create", "delete"]),
    // Only the log has the error of a scheduler or controller manager that exits.
    ("", &["pods/log"], GET),
    ("apps", &["statefulsets"], OWN),
    ("policy", &["poddisruptionbudgets"], &["list", "watch", "create", "patch", "delete"]),
    ("networking.k8s.io", &["ingresses", "networkpolicies"], OWN),
    ("gateway.networking.k8s.io", &["tlsroutes"], OWN),
    // A Cluster is deleted when its time to live is over, or together with its K0smotronControlPlane.
    ("k0smotron.io", &["clusters", "jointokenrequests"], READ_PATCH_DELETE),
    ("k0smotron.io", &["clusters/status", "jointokenrequests/status"], PATCH),
    // Generated objects have owner references with `blockOwnerDeletion`. With the admission plugin
    // OwnerReferencesPermissionEnforcement only those may set it who may update the finalizers of the owner.
    ("k0smotron.io", &["clusters/finalizers"], UPDATE),
];

const CONTROL_PLANE: &[Rule] = &[
    // A Cluster is deleted when its time to live is over.
    ("cluster.x-k8s.io", &["clusters"], READ_PATCH_DELETE),
    ("cluster.x-k8s.io", &["machinepools"], WATCH),
    // For the warning that a selector misses the controllers.
    ("cluster.x-k8s.io", &["machinehealthchecks"], WATCH),
    ("cluster.x-k8s.io", &["machines"], &["list", "watch", "create", "patch", "delete"]),
    ("cluster.x-k8s.io", &["machines/status"], PATCH),
    ("bootstrap.cluster.x-k8s.io", &["k0scontrollerconfigs"], OWN),
    ("controlplane.cluster.x-k8s.io", &["k0smotroncontrolplanes", "k0scontrolplanes"], READ_PATCH),
    ("controlplane.cluster.x-k8s.io", &["k0smotroncontrolplanes/status", "k0scontrolplanes/status"], PATCH),
    // The server of a tunnel.
    ("apps", &["deployments"], OWN),
    // The k0smotron.io Cluster of a K0smotronControlPlane.
    ("k0smotron.io", &["clusters"], CREATE),
    // The endpoint is written to the infrastructure object of any provider, and its machines are made from templates.
    ("infrastructure.cluster.x-k8s.io", &["*"], OWN),
];

const INFRASTRUCTURE: &[Rule] = &[
    // A finalizer keeps SSH keys until their hosts are clean, if their namespace is deleted.
    ("", &["secrets"], READ_PATCH),
    ("", &["namespaces"], GET),
    // For provisionJob. A pod has the result in its status, and only events tell why none starts.
    ("batch", &["jobs"], &["get", "list", "watch", "create", "delete"]),
    ("", &["secrets"], &["create", "delete"]),
    ("", &["pods"], WATCH),
    // Its pod is tried in a dry run, and modelled on the control plane if the namespace refuses it.
    ("", &["pods"], CREATE),
    ("apps", &["statefulsets"], LIST),
    ("", &["events"], LIST),
    ("", &["services"], LIST),
    ("cluster.x-k8s.io", &["clusters"], WATCH),
    // Labels of a RemoteMachine are copied to its Machine.
    ("cluster.x-k8s.io", &["machines"], READ_PATCH),
    ("cluster.x-k8s.io", &["machines/status"], PATCH),
    (
        "infrastructure.cluster.x-k8s.io",
        &["remotemachines", "pooledremotemachines", "poolgrants"],
        READ_PATCH,
    ),
    ("infrastructure.cluster.x-k8s.io", &["pooledremotemachines/status"], PATCH),
    ("infrastructure.cluster.x-k8s.io", &["remoteclusters", "remotemachinetemplates"], READ),
    ("infrastructure.cluster.x-k8s.io", &["remotemachinetemplates/status"], PATCH),
    // Only the failure domains of its pool can take controllers.
    ("controlplane.cluster.x-k8s.io", &["k0scontrolplanes"], READ),
    ("infrastructure.cluster.x-k8s.io", &["remotemachines/status", "remoteclusters/status"], PATCH),
];

/// The runtime extension writes nothing here. It reads what a call is about, and reaches workload clusters as the
/// managers do.
pub(super) const EXTENSION: &[Rule] = &[
    ("", &["secrets"], READ),
    ("", &["services"], LIST),
    ("cluster.x-k8s.io", &["clusters", "machinesets"], GET),
    ("cluster.x-k8s.io", &["machines"], &["get", "list"]),
    ("bootstrap.cluster.x-k8s.io", &["k0sworkerconfigs", "k0sworkerconfigtemplates"], GET),
];

/// The rights for a self-signed certificate. The right to create cannot be limited to a name.
pub(super) fn for_certificate(secret: &str) -> [Value; 2] {
    [
        named(&("", &["secrets"], &["list", "watch", "update"]), &[secret.to_owned()]),
        rule(&("", &["secrets"], CREATE)),
    ]
}

/// The rights of the manager of a bundle.
pub(super) fn rules(bundle: Bundle) -> Vec<Rule> {
    let own: &[&[Rule]] = match bundle {
        Bundle::Bootstrap => &[BOOTSTRAP],
        Bundle::ControlPlane => &[STANDALONE, CONTROL_PLANE],
        Bundle::Infrastructure => &[INFRASTRUCTURE],
        Bundle::Standalone => &[STANDALONE],
        Bundle::Everything => &[BOOTSTRAP, STANDALONE, CONTROL_PLANE, INFRASTRUCTURE],
    };
    let mut all = Vec::new();
    for rule in [&[COMMON], own].concat().concat() {
        if !all.contains(&rule) {
            all.push(rule);
        }
    }
    all
}

/// The rights for the CA bundles and for the migration of stored objects, limited to what the bundle has installed.
fn for_versions(bundle: Bundle) -> Vec<Value> {
    let crds: Vec<_> = bundle.runs().kinds().map(api::kinds::Kind::crd_name).collect();
    let configuration = WebhookNames::of(bundle.runs()).validating;
    let mut all = vec![
        named(&("apiextensions.k8s.io", &["customresourcedefinitions"], &["get", "patch"]), &crds),
        named(&("apiextensions.k8s.io", &["customresourcedefinitions/status"], PATCH), &crds),
        named(
            &(
                "admissionregistration.k8s.io",
                &["validatingwebhookconfigurations"],
                &["list", "watch", "patch"],
            ),
            &[configuration],
        ),
    ];
    let of_kind = |kind: &api::kinds::Kind| json!({ "apiGroups": [kind.group], "resources": [kind.plural], "verbs": ["get", "list", "patch"] });
    all.extend(bundle.runs().kinds().map(of_kind));
    all
}

/// The rights for the policy against uninstalling, which is the only policy that a manager can write (P-53).
fn for_policy(bundle: Bundle) -> Vec<Value> {
    const GROUP: &str = "admissionregistration.k8s.io";
    const KINDS: &[&str] = &["validatingadmissionpolicies", "validatingadmissionpolicybindings"];
    let mut all = vec![
        // The creation by server-side apply has a name, unlike others.
        named(&(GROUP, KINDS, OWN), &[in_use::name(bundle.runs())]),
        // The author of a policy must be allowed to read all objects of the kind of its parameter.
        rule(&(GROUP, &["validatingadmissionpolicybindings"], GET)),
    ];
    let of_kind = |kind: &api::kinds::Kind| json!({ "apiGroups": [kind.group], "resources": [kind.plural], "verbs": WATCH });
    all.extend(bundle.runs().kinds().map(of_kind));
    all
}

/// The rights for the role of a store, limited to one name, so that no other ServiceAccount can be impersonated (S-14).
fn for_web_identity(bundle: Bundle) -> Vec<Value> {
    const RULES: [Rule; 2] =
        [("", &["serviceaccounts"], &["get", "patch"]), ("", &["serviceaccounts/token"], CREATE)];
    let names = [snapshot_client::SERVICE_ACCOUNT.to_owned()];
    RULES.iter().filter(|_| bundle.runs().hosted()).map(|rule| named(rule, &names)).collect()
}

/// ServiceAccount, roles and bindings.
pub(super) fn objects(bundle: Bundle) -> Vec<Value> {
    let suffix = bundle.suffix();
    let account = format!("k0smotron-controller-manager{suffix}");
    let manager = format!("k0smotron-manager-role{suffix}");
    let leader = format!("k0smotron-leader-election-role{suffix}");
    let subjects = json!([{ "kind": "ServiceAccount", "name": account, "namespace": NAMESPACE }]);
    let [keep_certificate, create_certificate] = for_certificate(&WebhookNames::of(bundle.runs()).secret);
    let mut all = vec![
        json!({ "apiVersion": "v1", "kind": "ServiceAccount", "metadata": { "name": account, "namespace": NAMESPACE } }),
        json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role",
            "metadata": { "name": leader, "namespace": NAMESPACE },
            "rules": [
                rule(&("coordination.k8s.io", &["leases"], &["get", "list", "watch", "create", "update"])),
                keep_certificate,
                create_certificate,
            ],
        }),
        json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding",
            "metadata": { "name": format!("k0smotron-leader-election-rolebinding{suffix}"), "namespace": NAMESPACE },
            "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": leader },
            "subjects": subjects,
        }),
        json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
            "metadata": { "name": manager },
            "rules": rules(bundle).iter().map(rule).chain(for_web_identity(bundle)).chain(for_versions(bundle))
                .chain(for_policy(bundle)).collect::<Vec<_>>(),
        }),
        json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding",
            "metadata": { "name": format!("k0smotron-manager-rolebinding{suffix}") },
            "roleRef": { "apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": manager },
            "subjects": subjects,
        }),
        json!({
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
            "metadata": { "name": format!("k0smotron-metrics-reader{suffix}") },
            "rules": [{ "nonResourceURLs": ["/metrics"], "verbs": ["get"] }],
        }),
    ];
    if bundle.runs().hosted() {
        all.extend(for_users());
    }
    all
}

/// The kinds that have no field for a command, a file, a data source or a key, and so none that could hold a secret.
const WITHOUT_SECRETS: [&str; 3] = ["JoinTokenRequest", "RemoteCluster", "RemoteClusterTemplate"];

/// ClusterRoles for users. All but `reader` are aggregated to the role of that name in Kubernetes, whose `view` promises
/// that it shows no secrets.
fn for_users() -> Vec<Value> {
    const GROUPS: [&str; 4] = [
        "k0smotron.io",
        "bootstrap.cluster.x-k8s.io",
        "controlplane.cluster.x-k8s.io",
        "infrastructure.cluster.x-k8s.io",
    ];
    let write = ["get", "list", "watch", "create", "update", "patch", "delete", "deletecollection"];
    [("view", READ), ("reader", READ), ("edit", &write[..]), ("admin", &write[..])]
        .into_iter()
        .map(|(name, verbs)| {
            let kinds =
                api::kinds::KINDS.iter().filter(|it| name != "view" || WITHOUT_SECRETS.contains(&it.kind));
            let of_group = |group: &&str| {
                let plurals: Vec<_> =
                    kinds.clone().filter(|it| it.group == *group).map(|it| it.plural).collect();
                (!plurals.is_empty())
                    .then(|| json!({ "apiGroups": [group], "resources": plurals, "verbs": verbs }))
            };
            let mut role = json!({
                "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
                "metadata": { "name": format!("k0smotron-{name}") },
                "rules": GROUPS.iter().filter_map(of_group).collect::<Vec<_>>(),
            });
            if name == "reader" {
                // `describe` begins with these, and Cluster API aggregates them to no role.
                let of_cluster_api =
                    ["clusters", "machinedeployments", "machinepools", "machines", "machinesets"];
                let further =
                    json!({ "apiGroups": ["cluster.x-k8s.io"], "resources": of_cluster_api, "verbs": READ });
                role["rules"] = GROUPS.iter().filter_map(of_group).chain([further]).collect();
            } else {
                role["metadata"]["labels"][format!("rbac.authorization.k8s.io/aggregate-to-{name}")] =
                    json!("true");
            }
            role
        })
        .collect()
}

pub(super) fn rule((group, resources, verbs): &Rule) -> Value {
    json!({ "apiGroups": [group], "resources": resources, "verbs": verbs })
}

fn named(what: &Rule, names: &[String]) -> Value {
    let mut rule = rule(what);
    rule["resourceNames"] = json!(names);
    rule
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn h_59_no_bundle_may_exec_into_pods_or_has_a_wildcard_verb() {
        for bundle in Bundle::ALL {
            for (_, resources, verbs) in rules(bundle) {
                let enters_pods = resources.iter().any(|resource| resource.starts_with("pods/"));
                assert!(!enters_pods || (resources == ["pods/log"] && verbs == GET), "{bundle:?}");
                assert!(!verbs.contains(&"*"), "{bundle:?}");
            }
        }
    }

    /// The driver reads a single object again before a disruptive step, and to report that it cannot be decoded.
    #[test]
    fn a_manager_that_watches_one_of_our_kinds_may_also_read_a_single_object() {
        for bundle in Bundle::ALL {
            for kind in api::kinds::KINDS {
                let rules = rules(bundle);
                let of_kind = rules
                    .iter()
                    .filter(|(group, resources, _)| *group == kind.group && resources.contains(&kind.plural));
                let verbs: Vec<_> = of_kind.flat_map(|(.., verbs)| verbs.iter().copied()).collect();
                assert_eq!(verbs.contains(&"watch"), verbs.contains(&"get"), "{bundle:?}: {}", kind.plural);
            }
        }
    }
}

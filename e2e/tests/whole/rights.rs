//! The roles in the bundles contain all rights that the managers need, and no others (H-59, P-14).

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use e2e::bed::NAMESPACE;
use serde_json::Value;
use testbed::control_plane::AuditEntry;

use crate::operations::overlaps::WITH_QUOTA;
use crate::operations::self_growth::WITH_FIXED_CLASS;
use crate::support::{TestRun, kubectl};

const INTERRUPTED: &str = "a Machine whose creation was interrupted; tested in crates/k0s-control-plane";

const ROUTES: &str =
    "clusters behind an Ingress or a Gateway; used in the long run, by the scenario one-address";

const SNAPSHOTS: &str = "snapshots and restores; used in the long run, by the scenarios backups and restores";

const ROLES: &str = "a store with a role; used in the long run, by the scenario web-identity";

const POOLS: &str = "a MachinePool with a new version; used in the long run, by the scenario aws-pool";

const JOBS: &str = "provisionJob; used in the long run, by the scenario jobs";

const UNUSED_KINDS: &str = "the deletion of a provider's last object; tested in crates/manager/tests/process";

/// Rights that this test does not use: mode and verb (`*` means any), group and resource, and what needs it.
const NOT_EXERCISED: &[(&str, &str, &str, &str)] = &[
    (
        "*",
        "create",
        "authentication.k8s.io/tokenreviews",
        "clients of metrics; tested in crates/manager/tests/process",
    ),
    (
        "*",
        "create",
        "authorization.k8s.io/subjectaccessreviews",
        "clients of metrics; tested in crates/manager/tests/process",
    ),
    (
        "bootstrap",
        "patch",
        "cluster.x-k8s.io/machines",
        "a dead worker; used in the long run, by the scenario defaults-machines",
    ),
    ("control-plane", "*", "batch/cronjobs", "used in the long run, by the scenario from-go"),
    (
        "control-plane",
        "get",
        "/namespaces",
        "spec.podSecurity; used in the long run, by the scenario restricted",
    ),
    ("control-plane", "get", "storage.k8s.io/csidrivers", "a switch of spec.podSecurity on a CSI volume"),
    (
        "control-plane",
        "get",
        "/persistentvolumes",
        "a replaced node; used in the long run, by bench recovery",
    ),
    (
        "control-plane",
        "get",
        "/pods/log",
        "a failing component; used in the long run, by the scenario catalogue",
    ),
    ("control-plane", "get", "/serviceaccounts", ROLES),
    ("control-plane", "patch", "/serviceaccounts", ROLES),
    ("control-plane", "create", "/serviceaccounts/token", ROLES),
    ("control-plane", "get", "batch/jobs", SNAPSHOTS),
    ("control-plane", "create", "batch/jobs", SNAPSHOTS),
    ("control-plane", "delete", "batch/jobs", SNAPSHOTS),
    ("control-plane", "create", "k0smotron.io/snapshots", SNAPSHOTS),
    ("control-plane", "delete", "k0smotron.io/snapshots", SNAPSHOTS),
    ("control-plane", "patch", "k0smotron.io/snapshots/status", SNAPSHOTS),
    ("control-plane", "create", "/persistentvolumeclaims", SNAPSHOTS),
    ("control-plane", "get", "networking.k8s.io/ingresses", ROUTES),
    ("control-plane", "create", "networking.k8s.io/ingresses", ROUTES),
    ("control-plane", "patch", "networking.k8s.io/ingresses", ROUTES),
    ("control-plane", "delete", "networking.k8s.io/ingresses", ROUTES),
    ("control-plane", "*", "gateway.networking.k8s.io/tlsroutes", ROUTES),
    (
        "control-plane",
        "*",
        "networking.k8s.io/networkpolicies",
        "used in the long run, by the scenario observed",
    ),
    ("control-plane", "create", "/pods", "the dry run for a changed pod template; tested in crates/hosted"),
    ("bootstrap", "delete", "/secrets", POOLS),
    (
        "bootstrap",
        "get",
        "infrastructure.cluster.x-k8s.io/*",
        "data above 16 KiB; used in the long run, by the scenario aws-pool",
    ),
    ("infrastructure", "*", "batch/jobs", JOBS),
    ("infrastructure", "*", "/pods", JOBS),
    ("infrastructure", "list", "apps/statefulsets", JOBS),
    ("infrastructure", "list", "/events", JOBS),
    ("infrastructure", "delete", "/secrets", JOBS),
    (
        "infrastructure",
        "patch",
        "infrastructure.cluster.x-k8s.io/remotemachinetemplates/status",
        "used in the long run, by the scenario domains",
    ),
    ("infrastructure", "get", "/namespaces", "used in the long run, by the scenario namespace-deletion"),
    ("*", "delete", "admissionregistration.k8s.io/validatingadmissionpolicies", UNUSED_KINDS),
    ("*", "delete", "admissionregistration.k8s.io/validatingadmissionpolicybindings", UNUSED_KINDS),
    ("*", "patch", "events.k8s.io/events", "an event that is repeated within minutes"),
    (
        "*",
        "update",
        "/secrets",
        "the renewal of the webhook certificate; tested in crates/manager/tests/process",
    ),
    ("control-plane", "get", "bootstrap.cluster.x-k8s.io/k0scontrollerconfigs", INTERRUPTED),
    ("control-plane", "delete", "bootstrap.cluster.x-k8s.io/k0scontrollerconfigs", INTERRUPTED),
    ("control-plane", "delete", "infrastructure.cluster.x-k8s.io/*", INTERRUPTED),
    (
        "control-plane",
        "patch",
        "bootstrap.cluster.x-k8s.io/k0scontrollerconfigs",
        "changed labels in machineTemplate; tested in crates/k0s-control-plane",
    ),
    (
        "*",
        "patch",
        "cluster.x-k8s.io/machines/status",
        "a Node that cannot be linked; tested in crates/k0s-bootstrap/tests/story",
    ),
    (
        "control-plane",
        "delete",
        "/services",
        "the Service of a former type, after ten minutes (H-38); tested in crates/hosted",
    ),
    (
        "control-plane",
        "delete",
        "/configmaps",
        "the agents of konnectivity for k0s 1.34, when an ingress is removed or k0s is upgraded (H-8)",
    ),
    (
        "control-plane",
        "delete",
        "k0smotron.io/jointokenrequests",
        "requests of a deleted cluster (H-56); tested in crates/hosted",
    ),
    (
        "control-plane",
        "update",
        "k0smotron.io/clusters/finalizers",
        "the admission plugin OwnerReferencesPermissionEnforcement, which checks it without a request",
    ),
];

/// One verb on one resource (`pods`, `clusters/status`) of one group.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Right {
    group: String,
    resource: String,
    verb: String,
}

impl Right {
    fn what(&self) -> String {
        format!("{}/{}", self.group, self.resource)
    }
}

pub fn no_manager_lacks_a_right(run: &TestRun) -> Result<()> {
    let ours = format!("system:serviceaccount:{NAMESPACE}:");
    let mut refused = run.bed.cluster.audit()?;
    // A deleted namespace refuses new objects with the same code, whatever the role allows.
    let mut deleted = BTreeSet::new();
    refused.retain(|entry| {
        if entry.resource == "namespaces" && entry.verb == "delete" {
            deleted.insert(entry.name.clone());
        } else if entry.resource == "namespaces" && entry.code == 201 {
            deleted.remove(&entry.name);
        }
        let is_too_late = deleted.contains(&entry.namespace) && ["create", "patch"].contains(&&*entry.verb);
        // So do Pod Security and quotas. The scenario that sets them up checks that they are the cause.
        let is_restricted = ["strict", "memory"].iter().chain(&WITH_QUOTA).any(|it| *it == entry.namespace)
            || [crate::catalogue::NAME, crate::restricted::PREFIX, crate::operations::policies::NAME]
                .iter()
                .any(|it| entry.namespace.starts_with(it));
        let is_expansion = entry.resource == "persistentvolumeclaims" && entry.uri.contains("dryRun=All");
        let is_provoked = (is_restricted && entry.uri.contains("/pods?&dryRun=All"))
            || (entry.namespace == WITH_FIXED_CLASS && is_expansion);
        // The Go manager has the same ServiceAccounts, and the user agent of client-go.
        let is_manager =
            entry.user.starts_with(&ours) || entry.user.contains(":k0smotron-controller-manager");
        let is_ours = is_manager && !entry.user_agent.contains(" kubernetes/");
        is_ours && entry.code == 403 && !is_too_late && !is_provoked
    });
    ensure!(refused.is_empty(), "requests of managers were refused: {refused:#?}");
    Ok(())
}

/// Must run at the end of the test, when all requests have been made.
pub async fn no_manager_has_a_right_that_it_never_uses(run: &TestRun) -> Result<()> {
    let all = run.bed.cluster.audit()?;
    let mut unused = Vec::new();
    for mode in ["bootstrap", "control-plane", "infrastructure"] {
        let user = format!("system:serviceaccount:{NAMESPACE}:k0smotron-controller-manager-{mode}");
        let requests: Vec<_> = all.iter().filter(|entry| entry.user == user).collect();
        ensure!(!requests.is_empty(), "{user} has made no request");
        let exercised: BTreeSet<Right> = requests.iter().flat_map(|entry| needed(entry)).collect();
        let granted = granted(run, mode).await?;
        run.log(&format!("{mode} has {} rights", granted.len()));
        for right in granted {
            let any = right.resource == "*";
            let is_exercised = exercised.iter().any(|one| {
                one.group == right.group && one.verb == right.verb && (any || one.resource == right.resource)
            });
            let known = NOT_EXERCISED.iter().any(|(of, verb, what, _)| {
                (*of == mode || *of == "*") && (*verb == right.verb || *verb == "*") && *what == right.what()
            });
            if !is_exercised && !known && !is_for_migration(&right, &exercised) {
                unused.push(format!("{mode}: {} {}", right.verb, right.what()));
            }
        }
    }
    ensure!(
        unused.is_empty(),
        "these rights were not used, and nothing in NOT_EXERCISED needs them:\n{}",
        unused.join("\n")
    );
    run.log("all rights of the managers are needed");
    Ok(())
}

/// A manager looks at each kind that it has installed. It reads and rewrites objects only if there are any, stored as
/// v1beta1, and this test has such objects of one kind for each manager.
fn is_for_migration(right: &Right, exercised: &BTreeSet<Right>) -> bool {
    let is_ours =
        api::kinds::KINDS.iter().any(|kind| kind.group == right.group && kind.plural == right.resource);
    let is_listed = exercised.contains(&Right { verb: "list".into(), ..right.clone() });
    is_ours && is_listed && ["get", "patch"].contains(&right.verb.as_str())
}

/// The rights that a request needs. An apply that creates the object also needs the right to create it.
fn needed(entry: &AuditEntry) -> Vec<Right> {
    let resource = match entry.subresource.as_str() {
        "" => entry.resource.clone(),
        subresource => format!("{}/{subresource}", entry.resource),
    };
    let right =
        |verb: &str| Right { group: entry.group.clone(), resource: resource.clone(), verb: verb.to_owned() };
    let mut all = vec![right(&entry.verb)];
    if entry.verb == "patch" && entry.code == 201 {
        all.push(right("create"));
    }
    all
}

/// The rights in the roles of a manager.
async fn granted(run: &TestRun, mode: &str) -> Result<BTreeSet<Right>> {
    let names = [
        ("clusterrole", format!("k0smotron-manager-role-{mode}")),
        ("role", format!("k0smotron-leader-election-role-{mode}")),
    ];
    let mut all = BTreeSet::new();
    for (kind, name) in names {
        let text = kubectl(&run.kubeconfig(), &["get", "-n", NAMESPACE, kind, &name, "-o", "json"]).await?;
        let role: Value = serde_json::from_str(&text)?;
        for rule in role["rules"].as_array().context("the role has no rules")? {
            let list = |key: &str| -> Vec<String> {
                let items = rule[key].as_array().into_iter().flatten();
                items.filter_map(|item| item.as_str().map(ToOwned::to_owned)).collect()
            };
            for group in list("apiGroups") {
                for resource in list("resources") {
                    all.extend(list("verbs").into_iter().map(|verb| Right {
                        group: group.clone(),
                        resource: resource.clone(),
                        verb,
                    }));
                }
            }
        }
    }
    Ok(all)
}

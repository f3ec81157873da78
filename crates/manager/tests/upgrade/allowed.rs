//! What a manager may write when it takes over settled clusters from another release.

use testbed::control_plane::AuditEntry;

use crate::labels;
use crate::managers::Release;
use crate::snapshot::Change;

/// What may change between 138be96 and later releases. An entry has the plural of a kind and
/// the prefix of field paths, and needs a comment that says why it restarts no pod and replaces no Machine.
const SINCE_THE_FIRST_RELEASE: &[(&str, &str)] = &[
    // Only metadata: SSH keys are held, and what a restore would lose with the status is recorded.
    ("secrets", "/metadata/finalizers"),
    ("secrets", "/metadata/labels/k0smotron.io/key-in-use"),
    ("remotemachines", "/metadata/annotations/k0smotron.io/reported-addresses"),
    ("pooledremotemachines", "/metadata/annotations/k0smotron.io/used-by"),
    // The data of a MachinePool stays, and gets a record of its inputs so that it can follow later changes.
    ("secrets", "/metadata/annotations/k0smotron.io/bootstrap-inputs"),
    // Generated CAs keep their data, and get the mark by which they are recognized after a restore.
    ("secrets", "/metadata/annotations/k0smotron.io/generated-for"),
    // Only clusterctl reads it. It now covers a data source that names no server.
    ("clusters", "/metadata/annotations/clusterctl.cluster.x-k8s.io/block-move"),
    // With autoDeletePVCs a StatefulSet no longer owns its PVCs. The policy is no part of the pod template.
    ("statefulsets", "/spec/persistentVolumeClaimRetentionPolicy"),
    ("persistentvolumeclaims", "/metadata/ownerReferences"),
    // Allocated node ports keep their numbers, and get a field owner so that Velero restores them.
    ("services", "/nodePortsHaveAnOwner"),
    // Only the start script of a later template looks for this file, and k0s ignores it.
    ("configmaps", "/data/has-data"),
    // The mark of a cluster that has served. Annotations of k0smotron reach no generated object.
    ("clusters", "/metadata/annotations/k0smotron.io/served-as"),
    // A control plane behind port 443 keeps its configuration, and warns about it.
    ("events", "/EndpointPortMismatch"),
];

/// What may change since all releases up to a20081a3, which have no health checks. It is only status and events.
const WITH_HEALTH_CHECKS: &[&str] = &[
    "/status/conditions/ControlPlaneComponentsHealthy/",
    "/status/conditions/EndpointReachable/",
    "/status/health",
    // These no longer claim that the address can be reached.
    "/status/conditions/Available/message",
    "/status/conditions/ControlPlaneExposed/message",
    // The simulated clusters do lack these components.
    "/SchedulerUnhealthy",
    "/ControllerManagerUnhealthy",
];

/// What may change since all releases up to a20081a3 about bootstrap data, whose Secret keeps its name and content.
const ABOUT_BOOTSTRAP_DATA: &[&str] = &[
    // A MachinePool's data gets a record of its version, so that a later change can be told.
    "/metadata/annotations/k0smotron.io/bootstrap-version",
    // The size of large data comes without advice for AWS on other providers.
    "/status/conditions/DataSecretAvailable/message",
];

/// What the retention policy entails for the one cluster with `autoDeletePVCs`: its StatefulSet gets a new generation, and
/// both releases take the moment until that is observed for a rollout. Its template and its pods must stay like all others.
const WITH_NEW_POLICY: &[(&str, &str, &str)] = &[
    ("statefulsets", "kmc-members-etcd", "/metadata/generation"),
    ("statefulsets", "kmc-members-etcd", "/status/observedGeneration"),
    ("clusters", "members", "/status/conditions/ControlPlaneUpToDate/lastTransitionTime"),
    ("events", "members", "/RolloutFinished"),
];

/// What may change since 5146e430 too: the one cluster that does not serve, for want of a Gateway, tells GitOps tools so.
fn reports_progress(change: &Change) -> bool {
    let (plural, _, name) = &change.object;
    plural == "clusters" && name == "gateway" && change.path.starts_with("/status/conditions/Reconciling/")
}

/// What may change since all releases up to adbdf4fc: the marks of data, and files in a mounted ConfigMap, which is no part of
/// a pod template. A running k0s only applies the policy for autopilot.
fn is_mark_or_policy(change: &Change) -> bool {
    let (plural, _, name) = &change.object;
    let is_mark = change.path == "/metadata/annotations/k0smotron.io/data-mark";
    let is_file = change.path == "/data/k0smotron-owner" || change.path.starts_with("/data/autopilot-");
    (plural == "persistentvolumeclaims" && is_mark)
        || (plural == "configmaps" && name.ends_with("-telemetry-config") && (is_mark || is_file))
}

/// What may change since all releases up to adbdf4fc about sqlite on an emptyDir: its budget, the recorded type of its volume, and
/// the pause that this record causes after a rollback. None is a part of a pod template.
fn keeps_an_empty_dir(change: &Change) -> bool {
    const RECORDS: [&str; 3] = [
        "/metadata/annotations/k0smotron.io/data-volume",
        "/metadata/annotations/k0smotron.io/features",
        "/metadata/labels/k0smotron.io/keeps-pod",
    ];
    let (plural, _, name) = &change.object;
    let is_pause = change.path.starts_with("/status/conditions/Paused/");
    crate::hosted::ON_EMPTY_DIR.iter().any(|cluster| match plural.as_str() {
        "poddisruptionbudgets" => *name == format!("kmc-{cluster}"),
        "secrets" => *name == format!("kmc-{cluster}-accepted-spec") && change.path == "/data/spec.json",
        "clusters" => name == cluster && (is_pause || RECORDS.contains(&&*change.path)),
        "k0smotroncontrolplanes" | "remoteclusters" => name == cluster && is_pause,
        // This request belongs to the cluster `remote`. The next manager can look at it before it lifts that cluster's pause.
        "jointokenrequests" => name == "lasts" && (is_pause || change.path.ends_with("/lastTransitionTime")),
        "events" if name.starts_with("lasts.") => change.path == "/ClusterPaused",
        "events" if name.starts_with(&format!("{cluster}.")) => change.path == "/UnknownFeature",
        _ => false,
    })
}

/// What may change since all releases up to adbdf4fc on controllers: records in their metadata, which start no rollout.
fn accepts_a_controller(change: &Change) -> bool {
    let is_label = change.path == "/metadata/labels/k0smotron.io/keeps-cluster";
    is_label
        // Another remedy for the same difference.
        || change.path == "/status/conditions/K0sConfigSynced/message"
        || (change.object.0 == "machines"
            && change.path == "/metadata/annotations/k0smotron.io/node-local-config")
}

/// Both releases have the same version number, but only 138be96 lacks Snapshots.
fn is_first_release(base: &Release) -> bool {
    !base.bundle.iter().any(|it| it["metadata"]["name"] == "snapshots.k0smotron.io")
}

/// Whether a write may be the one that gives a CA bundle to a CRD or to webhooks that the base lacks.
pub fn is_for_new_webhook(base: &Release, write: &AuditEntry) -> bool {
    write.verb == "patch"
        && write.subresource.is_empty()
        && match write.resource.as_str() {
            "customresourcedefinitions" => base.bundle.iter().all(|it| it["metadata"]["name"] != *write.name),
            "validatingwebhookconfigurations" => {
                is_first_release(base) && write.name == "k0smotron-validating-webhook-configuration"
            }
            _ => false,
        }
}

/// Whether a write is for the policy against uninstalling, which is no object of a cluster.
pub fn is_against_uninstalling(write: &AuditEntry) -> bool {
    write.verb == "patch" && write.name == "k0smotron-in-use"
}

/// The writes and the changes that the list does not cover. Writes also show changes that were undone later.
pub fn findings(base: &Release, writes: &[AuditEntry], changes: &[Change]) -> Vec<String> {
    let is_allowed = |change: &Change| {
        let (plural, _, name) = &change.object;
        // An event is named after its object, with a suffix.
        let name = name.split('.').next().unwrap_or_default();
        WITH_NEW_POLICY.contains(&(plural, name, &change.path))
            || SINCE_THE_FIRST_RELEASE
                .iter()
                .any(|(plural, path)| change.object.0 == *plural && change.path.starts_with(path))
    };
    let is_explained = |write: &AuditEntry| {
        changes.iter().any(|it| {
            let (plural, namespace, name) = &it.object;
            // The audit log lacks the names that the API server generates.
            (plural, namespace) == (&write.resource, &write.namespace)
                && (write.name.is_empty() || write.name == *name)
                && it.path.starts_with("/status") == (write.subresource == "status")
        })
    };
    // A stored pod template is applied once as it is. Any change of the spec, even an undone one, would show in the generation.
    let keeps_template = |write: &AuditEntry| {
        let is_same = |it: &&AuditEntry| it.uri == write.uri;
        (&*write.resource, &*write.verb) == ("statefulsets", "patch")
            && writes.iter().filter(is_same).count() == 1
    };
    let writes = writes
        .iter()
        .filter(|it| !is_explained(it) && !keeps_template(it))
        .map(|it| format!("{} {}", it.verb, it.uri));
    let is_before_adbdf4fc = !base.has_health_checks();
    let came_with_adbdf4fc = |change: &Change| {
        WITH_HEALTH_CHECKS.iter().any(|path| change.path.starts_with(path))
            || ABOUT_BOOTSTRAP_DATA.contains(&&*change.path)
            // Backup tools select PVCs by this label.
            || (change.object.0 == "persistentvolumeclaims" && change.path == "/metadata/labels/cluster.x-k8s.io/cluster-name")
    };
    let changes = changes.iter().filter(|it| {
        !labels::is_expected(it)
            && !is_mark_or_policy(it)
            && !keeps_an_empty_dir(it)
            && !accepts_a_controller(it)
    });
    let changes = changes.filter(|it| !(is_before_adbdf4fc && came_with_adbdf4fc(it))).filter(|it| {
        !((!base.has_security() && reports_progress(it)) || (is_first_release(base) && is_allowed(it)))
    });
    writes
        .chain(
            changes.map(|it| format!("{:?} {}: {:.300} -> {:.300}", it.object, it.path, it.before, it.after)),
        )
        .collect()
}

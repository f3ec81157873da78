//! The marks of deployment tools on generated objects, with and without `--instance-labels=copy` (H-5, P-46).

use cluster_api::tracking::is_tracking;

use crate::hosted::WITH_VOLUME;
use crate::managers::Release;
use crate::snapshot::{Change, Snapshot};

const INSTANCE: &str = "app.kubernetes.io/instance";
const MANAGED_BY: &str = "app.kubernetes.io/managed-by";
const ROOT_OWNER: &str = "remote-root-owner";
const PVCS: &str = "persistentvolumeclaims";
/// The kinds that get copies, and PVCs, which must get none. Pods are not among them.
const GENERATED: [&str; 8] = [
    "secrets",
    "configmaps",
    "services",
    "statefulsets",
    PVCS,
    "poddisruptionbudgets",
    "remotemachines",
    "machines",
];
/// The objects of the fixture that have both labels and own others, and the owner in the hosting cluster.
const OWNERS: [&str; 6] = [WITH_VOLUME, "sql", "remote", ROOT_OWNER, "expires", "lasts"];

/// Whether only one of the two releases copies the label or annotation that has changed. Metadata restarts nothing.
pub fn is_expected(change: &Change, releases: [&Release; 2]) -> bool {
    let mut fields = ["/metadata/labels/", "/metadata/annotations/"].into_iter();
    let Some(key) = fields.find_map(|field| change.path.strip_prefix(field)) else { return false };
    let [before, after] = releases.map(|it| {
        it.copies_all_labels() || (it.copies_instance_labels && [INSTANCE, MANAGED_BY].contains(&key))
    });
    let kind = &*change.object.0;
    GENERATED.contains(&kind) && kind != PVCS && is_tracking(key) && before != after
}

/// The generated objects whose labels do not follow the setting.
pub fn findings(objects: &Snapshot, is_on: bool) -> Vec<String> {
    let mut found = Vec::new();
    // The bundle has labels of its own.
    for (id, object) in objects.iter().filter(|(id, _)| GENERATED.contains(&&*id.0) && id.1 != "k0smotron") {
        let metadata = &object["metadata"];
        let mut owners = metadata["ownerReferences"].as_array().into_iter().flatten();
        let is_hosted =
            owners.any(|owner| OWNERS.iter().any(|name| owner["name"] == *name)) || id.2 == ROOT_OWNER;
        let is_hosted = is_hosted && id.0 != PVCS;
        let is_pooled = id.0.ends_with("machines") && id.1 == "tunnel";
        for (key, is_copied) in [(INSTANCE, is_hosted || is_pooled), (MANAGED_BY, is_hosted)] {
            let label = &metadata["labels"][key];
            if label.is_string() != (is_on && is_copied) {
                found.push(format!("{id:?} has the label {key}: {label}"));
            }
        }
    }
    found
}

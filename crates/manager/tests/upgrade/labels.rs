//! The marks of deployment tools on generated objects, which a base may have stored (H-5).

use cluster_api::tracking::is_tracking;

use crate::snapshot::{Change, Snapshot};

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

/// Whether such a mark has come or gone, which restarts nothing, or the warning about that.
pub fn is_expected(change: &Change) -> bool {
    let mut fields = ["/metadata/labels/", "/metadata/annotations/"].into_iter();
    let kind = &*change.object.0;
    let is_mark = fields.find_map(|field| change.path.strip_prefix(field)).is_some_and(is_tracking);
    (GENERATED.contains(&kind) && kind != PVCS && is_mark) || change.path == "/LabelsRemoved"
}

/// The generated objects that have such a label.
pub fn findings(objects: &Snapshot) -> Vec<String> {
    // The bundle has labels of its own.
    let generated = objects.iter().filter(|(id, _)| GENERATED.contains(&&*id.0) && id.1 != "k0smotron");
    let labels = generated.filter_map(|(id, object)| Some((id, object["metadata"]["labels"].as_object()?)));
    labels
        .filter_map(|(id, all)| {
            Some(format!("{id:?} has the label {}", all.keys().find(|key| is_tracking(key))?))
        })
        .collect()
}

//! Lets a setting of the initial k0s configuration be removed (H-16).
//!
//! k0s creates the ClusterConfig from its file, and so owns those fields. An apply only shares them, and a field stays
//! while it has an owner. So k0s gives up what we have applied too. It keeps the rest, such as an adopted cluster's
//! settings.

use kube::Api;
use kube::api::{DynamicObject, Patch, PatchParams};
use reconcile::FieldManager;
use serde_json::{Value, json};

/// A running cluster would not survive their return to the defaults.
const FIXED: [&str; 3] = ["f:provider", "f:podCIDR", "f:dualStack"];

/// This must precede an apply, which overwrites the record of what was applied before.
pub(crate) async fn release(api: &Api<DynamicObject>) -> kube::Result<()> {
    let live = match api.get("k0s").await {
        Err(kube::Error::Api(status)) if status.code == 404 => return Ok(()),
        live => live?.metadata,
    };
    let entries: Vec<Value> = live.managed_fields.iter().flatten().map(|entry| json!(entry)).collect();
    let Some(fields) = released(&entries) else { return Ok(()) };
    let patch = json!({"metadata": {"resourceVersion": live.resource_version, "managedFields": fields}});
    api.patch("k0s", &PatchParams::default(), &Patch::Merge(patch)).await.map(drop)
}

/// The new `managedFields`, if they differ.
fn released(before: &[Value]) -> Option<Vec<Value>> {
    let ours = before
        .iter()
        .find(|entry| entry["manager"] == FieldManager::OPERATOR.name() && entry["operation"] == "Apply")?;
    let mut after = before.to_vec();
    for entry in after.iter_mut().filter(|entry| entry["manager"] == "k0s") {
        subtract(&mut entry["fieldsV1"], &ours["fieldsV1"]);
    }
    (after != before).then_some(after)
}

/// Subtracts sets in the FieldsV1 format, and returns whether `theirs` has fields left.
fn subtract(theirs: &mut Value, ours: &Value) -> bool {
    let Some(theirs) = theirs.as_object_mut() else { return false };
    // The schema requires both halves of an image.
    if theirs.contains_key("f:version") && ours.get("f:image").is_some() != ours.get("f:version").is_some() {
        return true;
    }
    theirs.retain(|key, below| match ours.get(key) {
        // A list item goes as a whole, because its defaults would keep it alive.
        Some(_) if key.starts_with("k:") => false,
        Some(ours) if key != "." && !FIXED.contains(&key.as_str()) => subtract(below, ours),
        _ => true,
    });
    theirs.keys().any(|key| key != ".")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn h16_k0s_gives_up_only_what_we_have_applied_and_can_safely_remove() {
        let image = json!({".": {}, "f:image": {}, "f:version": {}});
        let (a, b) = (r#"k:{"name":"a"}"#, r#"k:{"name":"b"}"#);
        let gate = json!({".": {}, "f:name": {}, "f:components": {}});
        let initial = json!({
            "f:featureGates": {".": {}, a: gate, b: gate},
            "f:images": {"f:coredns": image, "f:pause": image},
            "f:network": {"f:provider": {}, "f:calico": {".": {}, "f:mtu": {}, "f:mode": {}}},
        });
        let ours = json!({
            "f:featureGates": {a: {".": {}, "f:name": {}}},
            "f:images": {"f:coredns": {"f:image": {}, "f:version": {}}, "f:pause": {"f:version": {}}},
            "f:network": {"f:provider": {}, "f:calico": {"f:mtu": {}}},
        });
        let left = json!({
            "f:featureGates": {".": {}, b: gate},
            "f:images": {"f:pause": image},
            "f:network": {"f:provider": {}, "f:calico": {".": {}, "f:mode": {}}},
        });
        let entries = |k0s| {
            [("k0s", k0s), ("kubectl", &initial), (FieldManager::OPERATOR.name(), &ours)]
                .map(|(manager, spec)| json!({"manager": manager, "operation": "Apply", "fieldsV1": {"f:spec": spec}}))
        };
        assert_eq!(released(&entries(&initial)).unwrap(), entries(&left));
        assert_eq!(released(&entries(&left)), None);
        assert_eq!(released(&entries(&initial)[..2]), None);
    }
}

//! The validation rule of `secretsEncryption`.

use serde_json::{Value, json};

/// A change that the controller has refused must be undone, so the rule needs the status, and belongs to the whole object.
/// The controller compares the generation with its keys in any case.
pub(crate) fn key_generation(root: &mut Value) {
    if root.pointer("/properties/spec/properties/secretsEncryption").is_none() {
        return;
    }
    let rule = json!({
        "rule": "self.?spec.?secretsEncryption.?keyGeneration.orValue(0) >= \
                 oldSelf.?spec.?secretsEncryption.?keyGeneration.orValue(0) || \
                 (has(oldSelf.status) && has(oldSelf.status.conditions) && \
                  oldSelf.status.conditions.exists(c, c.reason == 'InvalidSpec' || c.reason == 'ChangeRefused'))",
        "fieldPath": ".spec.secretsEncryption.keyGeneration",
        "message": "keyGeneration cannot be lowered or removed; keep it, or raise it to rotate the key",
    });
    super::append(root, rule);
}

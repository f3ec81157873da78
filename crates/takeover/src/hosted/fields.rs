//! Who owns the pod template of a StatefulSet.

use serde_json::{Value, json};

use super::list;

/// The `managedFields` with which an apply by `manager` replaces the whole pod template. Otherwise parts of Go's would
/// stay wherever an update or a restore from a backup has written them, such as an init container. `None` if it does already.
pub fn with_one_template_owner(managed_fields: &Value, manager: &str) -> Option<Vec<Value>> {
    let is_own =
        |it: &Value| it["manager"] == manager && it["operation"] == "Apply" && it["subresource"].is_null();
    let (mut own, mut others): (Vec<_>, Vec<_>) = list(managed_fields).cloned().partition(is_own);
    let mut own = own.pop().unwrap_or_else(|| {
        json!({"manager": manager, "operation": "Apply", "apiVersion": "apps/v1", "fieldsType": "FieldsV1", "fieldsV1": {}})
    });
    let mut has_changed = false;
    for entry in &mut others {
        let Some(spec) = entry.pointer_mut("/fieldsV1/f:spec").and_then(Value::as_object_mut) else {
            continue;
        };
        if let Some(template) = spec.shift_remove("f:template") {
            has_changed = true;
            k0s::merge(&mut own["fieldsV1"], json!({"f:spec": {"f:template": template}}));
        }
    }
    others.push(own);
    has_changed.then_some(others)
}

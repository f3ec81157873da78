//! JSON patches, with limits. A few operations that copy a value into itself would use all memory, or all of the stack.

use json_patch::{Patch, PatchOperation};
use serde_json::Value;

/// In all patches for one object.
pub(crate) const MOST_OPERATIONS: usize = 200;
/// Twice as much as patches can add without copies.
const MOST_BYTES: usize = 256 * 1024;
/// Twice as many as a StatefulSet has.
const MOST_LEVELS: usize = 32;

pub(crate) fn apply(object: &mut Value, content: Value, left: &mut usize) -> Result<(), String> {
    let Patch(operations) = serde_json::from_value(content).map_err(|error| error.to_string())?;
    *left = left
        .checked_sub(operations.len())
        .ok_or_else(|| format!("the patches for one object may have {MOST_OPERATIONS} operations at most"))?;
    for (index, operation) in operations.iter().enumerate() {
        json_patch::patch(object, std::slice::from_ref(operation))
            .map_err(|error| format!("operation {index} at {}: {}", error.path, error.kind))?;
        let multiplies = matches!(operation, PatchOperation::Copy(_));
        if levels(object) > MOST_LEVELS || (multiplies && object.to_string().len() > MOST_BYTES) {
            return Err(format!("operation {index} makes the object too large"));
        }
    }
    Ok(())
}

fn levels(value: &Value) -> usize {
    let below = match value {
        Value::Object(members) => members.values().map(levels).max(),
        Value::Array(items) => items.iter().map(levels).max(),
        _ => None,
    };
    below.map_or(0, |below| below + 1)
}

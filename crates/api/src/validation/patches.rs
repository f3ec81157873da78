//! Validation of `patches`. Whether a patch fits its object only the controller can tell.

use cluster_api::ValidationError;
use serde_json::Value;

use crate::hosted::{Patch, PatchContent, PatchType};

/// Each reconcile applies all patches, so together they may have this size at most.
const MOST_BYTES: usize = 128 * 1024;

impl PatchContent {
    /// Its content, or why that cannot be read.
    pub fn parsed(&self) -> Result<Value, String> {
        let value: Value = serde_saphyr::from_str(&self.content).map_err(|error| {
            let text = error.to_string();
            format!("is neither YAML nor JSON: {}", text.lines().next().unwrap_or_default())
        })?;
        match self.type_ {
            PatchType::Json if !value.is_array() => {
                Err("must be a list of operations, such as [{op: add, path: /a, value: b}]".to_owned())
            }
            PatchType::Merge | PatchType::Strategic if !value.is_object() => {
                Err("must be a part of the object, such as {metadata: {labels: {a: b}}}".to_owned())
            }
            _ => Ok(value),
        }
    }
}

pub(super) fn errors(patches: &[Patch]) -> Vec<ValidationError> {
    let bytes: usize = patches.iter().map(|patch| patch.patch.content.len()).sum();
    if bytes > MOST_BYTES {
        let remedy = format!("have {bytes} bytes together, but at most {MOST_BYTES} are possible");
        return vec![ValidationError::new("spec.patches", "", remedy).tolerated()];
    }
    let error = |(index, patch): (usize, &Patch)| {
        let why = patch.patch.parsed().err()?;
        Some(ValidationError::new(format!("spec.patches[{index}].patch.content"), "", why).tolerated())
    };
    patches.iter().enumerate().filter_map(error).collect()
}

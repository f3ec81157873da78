//! Validation of `patches`. Whether a patch fits its object only the controller can tell.

use cluster_api::ValidationError;
use serde_json::{Value, json};

use crate::hosted::{HostedControlPlaneSpec, Patch, PatchContent, PatchType};

/// Each reconcile applies all patches and pod templates, so together they may have this size at most.
const MOST_BYTES: usize = 128 * 1024;
const MOST_PATCHES: usize = 50;

/// Reads YAML or JSON from a patch. Aliases are refused, because with them a kilobyte can stand for many megabytes.
pub fn read_yaml(text: &str) -> Result<Value, String> {
    let options = serde_saphyr::options! { budget: serde_saphyr::budget! { max_aliases: 0, max_depth: 32 } };
    serde_saphyr::from_str_with_options(text, options).map_err(|error| {
        let text = error.to_string();
        format!("is neither JSON nor YAML without aliases: {}", text.lines().next().unwrap_or_default())
    })
}

impl PatchContent {
    /// The patch's content, or why that cannot be read.
    pub fn parsed(&self) -> Result<Value, String> {
        let value = read_yaml(&self.content)?;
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

impl HostedControlPlaneSpec {
    /// The error if patches and pod templates are too large to be applied.
    pub fn too_customised(&self) -> Option<ValidationError> {
        let templates =
            self.pod_template.iter().chain(self.etcd().and_then(|etcd| etcd.pod_template.as_ref()));
        let patches = self.patches.iter().map(|patch| patch.patch.content.len());
        let bytes: usize = templates.map(|template| json!(template).to_string().len()).chain(patches).sum();
        (bytes > MOST_BYTES || self.patches.len() > MOST_PATCHES).then(|| {
            let remedy = format!(
                "at most {MOST_PATCHES} are possible, with at most {MOST_BYTES} bytes together with the pod templates; \
                 these are {} with {bytes} bytes",
                self.patches.len()
            );
            ValidationError::new("spec.patches", "", remedy).tolerated()
        })
    }
}

pub(super) fn errors(spec: &HostedControlPlaneSpec) -> Vec<ValidationError> {
    if let Some(error) = spec.too_customised() {
        return vec![error];
    }
    let error = |(index, patch): (usize, &Patch)| {
        let why = patch.patch.parsed().err()?;
        Some(ValidationError::new(format!("spec.patches[{index}].patch.content"), "", why).tolerated())
    };
    spec.patches.iter().enumerate().filter_map(error).collect()
}

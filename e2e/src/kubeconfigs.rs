//! Creates one kubeconfig for both clusters of the quickstart.

use std::path::Path;

use anyhow::{Context, Result};
use serde_json::{Value, json};

/// Merges the kubeconfig files of the clusters. The contexts are `demo` and `management`. The latter is current,
/// because the plugin and clusterctl work there.
pub fn both(demo: &Path, management: &Path) -> Result<String> {
    let mut merged = json!({ "apiVersion": "v1", "kind": "Config", "current-context": "management" });
    for (name, path) in [("demo", demo), ("management", management)] {
        let text = std::fs::read_to_string(path).with_context(|| path.display().to_string())?;
        let config: Value = serde_saphyr::from_str(&text).with_context(|| path.display().to_string())?;
        // Each file has one cluster, one user and one context.
        let entry = |list: &str, field: &str| json!({ "name": name, field: config[list][0][field] });
        let context = json!({ "name": name, "context": { "cluster": name, "user": name } });
        for (list, entry) in [
            ("clusters", entry("clusters", "cluster")),
            ("users", entry("users", "user")),
            ("contexts", context),
        ] {
            match merged[list].as_array_mut() {
                Some(entries) => entries.push(entry),
                None => merged[list] = json!([entry]),
            }
        }
    }
    Ok(format!("{merged:#}\n"))
}

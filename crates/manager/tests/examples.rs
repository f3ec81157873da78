//! The examples, charts and manual agree with what the tests on API servers cover.

#[path = "process/example_files.rs"]
mod example_files;

use std::fs;

use anyhow::{Result, ensure};
use example_files::{MANIFESTS, in_repository};
use serde_json::Value;
use testbed::tools::OLDEST_KUBERNETES;
use testbed::yaml;

#[test]
fn each_example_is_listed_says_that_it_has_not_run_and_has_the_objects_that_it_refers_to() -> Result<()> {
    for entry in fs::read_dir(in_repository("docs/examples"))? {
        let path = entry?.path();
        let name = path.display();
        ensure!(MANIFESTS.iter().any(|(file, _)| path.ends_with(file)), "add {name} to MANIFESTS");
        ensure!(fs::read_to_string(&path)?.contains("not run in a cloud"), "{name} lacks the notice");
        let objects = yaml::read(&path)?;
        for wanted in objects.iter().flat_map(references) {
            let fits =
                |one: &Value| one["kind"] == wanted["kind"] && one["metadata"]["name"] == wanted["name"];
            ensure!(objects.iter().any(fits), "{name} lacks {wanted}");
        }
    }
    Ok(())
}

#[test]
fn the_charts_and_the_manual_name_the_minimum_that_is_tested() -> Result<()> {
    let (minor, _) = OLDEST_KUBERNETES.trim_start_matches('v').rsplit_once('.').unwrap();
    for chart in ["k0smotron", "k0smotron-crds"] {
        let chart = yaml::read(&in_repository(&format!("charts/{chart}/Chart.yaml")))?;
        assert_eq!(chart[0]["kubeVersion"], format!(">={minor}.0-0"));
    }
    let page = fs::read_to_string(in_repository("docs/install.md"))?;
    assert!(page.contains(&format!("Kubernetes {minor} or newer")));
    Ok(())
}

/// References that name an API group. Those to Secrets, which users create themselves, do not.
fn references(value: &Value) -> Vec<&Value> {
    let has = |field: &str| value.get(field).is_some();
    match value {
        Value::Object(_) if has("name") && (has("apiGroup") || has("apiVersion")) => vec![value],
        Value::Object(fields) => fields.values().flat_map(references).collect(),
        Value::Array(items) => items.iter().flat_map(references).collect(),
        _ => Vec::new(),
    }
}

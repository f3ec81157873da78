//! The examples, cloud templates, charts and manual agree with what the tests on API servers cover.

#[path = "process/example_files.rs"]
mod example_files;

use std::collections::BTreeSet;
use std::fs;

use anyhow::{Result, ensure};
use example_files::{MANIFESTS, VARIABLES, in_repository, objects};
use serde_json::Value;
use testbed::tools::OLDEST_KUBERNETES;
use testbed::yaml;

const CLOUDS: &str = "templates/clouds";

/// The paths of the files in a folder of the repository.
fn files(folder: &str) -> Result<Vec<String>> {
    fs::read_dir(in_repository(folder))?
        .map(|it| Ok(format!("{folder}/{}", it?.file_name().display())))
        .collect()
}

#[test]
fn each_example_and_cloud_template_is_listed_and_has_the_objects_that_it_refers_to() -> Result<()> {
    for name in [files("docs/examples")?, files(CLOUDS)?].concat() {
        ensure!(MANIFESTS.iter().any(|(file, _)| name == *file), "add {name} to MANIFESTS");
        let objects = objects(&name)?;
        for desired in objects.iter().flat_map(references) {
            let fits =
                |one: &Value| one["kind"] == desired["kind"] && one["metadata"]["name"] == desired["name"];
            ensure!(objects.iter().any(fits), "{name} lacks {desired}");
        }
    }
    Ok(())
}

#[test]
fn each_example_says_that_it_has_not_run() -> Result<()> {
    for name in files("docs/examples")? {
        let text = fs::read_to_string(in_repository(&name))?;
        ensure!(text.contains("not run in a cloud"), "{name} lacks the notice");
    }
    Ok(())
}

#[test]
fn the_header_of_a_cloud_template_lists_its_variables() -> Result<()> {
    for name in files(CLOUDS)? {
        let text = fs::read_to_string(in_repository(&name))?;
        let text = text
            .replace("_ZONE_B", "_ZONE_A")
            .replace("_ZONE_C_", "_ZONE_A_")
            .replace("_ZONE_C:", "_ZONE_A:");
        let header = text.lines().take_while(|line| line.starts_with('#'));
        let mut listed: BTreeSet<_> =
            header.filter_map(|it| it.strip_prefix("#   ")?.split(' ').next()).collect();
        listed.retain(|it| it.starts_with(char::is_uppercase));
        let mut used: BTreeSet<_> =
            text.split("${").skip(1).filter_map(|it| it.split([':', '}']).next()).collect();
        used.retain(|it| !["CLUSTER_NAME", "NAMESPACE"].contains(it));
        assert_eq!(listed, used, "{name}");
    }
    Ok(())
}

#[test]
fn passwords_stay_text_in_cloud_templates() -> Result<()> {
    for (file, variables) in [
        ("vsphere-hosted", &["VSPHERE_USERNAME", "VSPHERE_PASSWORD"][..]),
        ("vsphere-machines", &["VSPHERE_USERNAME", "VSPHERE_PASSWORD", "VRRP_PASSWORD"]),
    ] {
        let json = Value::from(objects(&format!("{CLOUDS}/{file}.yaml"))?).to_string();
        for (name, value) in VARIABLES.iter().filter(|it| variables.contains(&it.0)) {
            ensure!(json.contains(&Value::from(*value).to_string()), "{file} changes {name}");
        }
    }
    Ok(())
}

#[test]
fn the_cloud_templates_turn_the_safeguards_on() -> Result<()> {
    for file in ["aws-hosted", "aws-machines", "vsphere-hosted", "vsphere-machines"] {
        let all = objects(&format!("{CLOUDS}/{file}.yaml"))?;
        for object in &all {
            let is_protected = object["metadata"]["labels"]["k0smotron.io/deletion-protection"] == "true";
            assert_eq!(
                is_protected,
                object["kind"] == "Cluster" || object["kind"] == "Secret",
                "{file}: {object}"
            );
        }
        let field = if file.ends_with("-hosted") { "maxSize" } else { "replaceFirstMachine" };
        ensure!(Value::from(all).to_string().contains(field), "{file} lacks {field}");
    }
    Ok(())
}

/// Otherwise a second cluster would change the first one.
#[test]
fn only_the_cluster_has_variables_in_the_template_with_a_class() -> Result<()> {
    for object in yaml::read(&in_repository(&format!("{CLOUDS}/aws-hosted.yaml")))? {
        assert_eq!(object.to_string().contains("${"), object["kind"] == "Cluster", "{}", object["kind"]);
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
    let page = fs::read_to_string(in_repository("docs/install/README.md"))?;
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

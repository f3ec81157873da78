//! Finds Kamaji's binary and chart, and renders the chart.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};
use testbed::run::output;
use testbed::tools::{self, Tool};

use crate::peer::{certificates, path_in};

/// The namespace of Kamaji and its data store. The chart's CRDs name it.
pub const SYSTEM: &str = "kamaji-system";

/// What the environment names.
pub struct Chart {
    /// Kamaji's binary.
    pub program: PathBuf,
    folder: PathBuf,
}

impl Chart {
    pub fn find() -> Result<Self> {
        let program = path_in("--kamaji", "K0SMOTRON_KAMAJI")?;
        ensure!(program.is_file(), "K0SMOTRON_KAMAJI={} is no file; name Kamaji's binary", program.display());
        let folder = path_in("--kamaji", "K0SMOTRON_KAMAJI_CHART")?;
        ensure!(
            folder.join("Chart.yaml").is_file(),
            "K0SMOTRON_KAMAJI_CHART={} has no Chart.yaml; name the folder charts/kamaji of that release",
            folder.display()
        );
        Ok(Self { program, folder })
    }

    /// The objects of a Kamaji with this image, without telemetry and without a data store.
    pub fn objects(&self, image: &str) -> Result<Vec<Value>> {
        let (repository, tag) = image.rsplit_once(':').context("the image has no tag")?;
        // Helm wants the chart of the data store even if it is turned off.
        let copy = tempfile::tempdir()?;
        output(Command::new("cp").arg("-RLT").arg(&self.folder).arg(copy.path()))?;
        let file = copy.path().join("Chart.yaml");
        let mut chart = testbed::yaml::read(&file)?.pop().context("Kamaji's Chart.yaml is empty")?;
        chart.as_object_mut().context("Kamaji's Chart.yaml is no map")?.remove("dependencies");
        fs::write(&file, chart.to_string())?;
        if copy.path().join("charts").exists() {
            fs::remove_dir_all(copy.path().join("charts"))?;
        }
        // Kamaji's own benchmark lifts the limits too. A fifth of a core would slow down the generation of keys.
        let values = json!({
            "telemetry": {"disabled": true}, "resources": null,
            "image": {"repository": repository, "tag": tag, "pullPolicy": "IfNotPresent"},
        });
        let text = output(
            Command::new(tools::path(Tool::Helm)?)
                .args(["template", "kamaji", "--namespace", SYSTEM, "--include-crds", "--set-json"])
                .arg(values.to_string())
                .arg(copy.path())
                .env("KUBECONFIG", "/dev/null"),
        )?;
        let mut objects = testbed::yaml::objects(&text)?;
        ensure_no_telemetry(&objects)?;
        certificates::issue(&mut objects).context("Kamaji's chart")?;
        Ok(objects)
    }
}

fn ensure_no_telemetry(objects: &[Value]) -> Result<()> {
    let containers = objects.iter().filter_map(|it| it.pointer("/spec/template/spec/containers")?.as_array());
    for container in containers.flatten() {
        ensure!(
            container["args"].as_array().is_some_and(|args| args.contains(&json!("--disable-telemetry"))),
            "the chart does not pass --disable-telemetry to the container {}; use the chart of Kamaji 26.8.2-edge",
            container["name"]
        );
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_chart_that_ignores_the_value_for_telemetry_is_refused() {
        let with = |args: Value| [json!({"spec": {"template": {"spec": {"containers": [{"args": args}]}}}})];
        assert!(ensure_no_telemetry(&with(json!(["manager", "--disable-telemetry"]))).is_ok());
        assert!(ensure_no_telemetry(&with(json!(["manager"]))).is_err());
        assert!(ensure_no_telemetry(&with(Value::Null)).is_err());
    }
}

//! The charts of this clone, with real Helm (P-33).

mod installed;
mod values;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Result;
use serde_json::Value;
use testbed::run::output;
use testbed::tools::{self, Tool};
use testbed::{manual, yaml};

fn chart(name: &str) -> PathBuf {
    manual::file(&format!("charts/{name}"))
}

fn helm(args: &[&str], chart: &Path, values: &Value) -> Result<String> {
    let file = tempfile::NamedTempFile::new()?;
    serde_json::to_writer(&file, values)?;
    let given = std::env::var_os("K0SMOTRON_HELM");
    let mut helm = Command::new(given.map_or_else(|| tools::path(Tool::Helm), |path| Ok(path.into()))?);
    output(helm.args(args).arg(chart).arg("--values").arg(file.path()))
}

/// The objects by kind and name, which must be unique.
fn by_name(objects: Vec<Value>) -> BTreeMap<String, Value> {
    let mut all = BTreeMap::new();
    for object in objects {
        let name = format!("{} {}", text(&object["kind"]), text(&object["metadata"]["name"]));
        assert!(all.insert(name.clone(), object).is_none(), "{name} is there twice");
    }
    all
}

fn rendered(chart: &Path, values: &Value) -> Result<Vec<Value>> {
    yaml::objects(&helm(&["template", "--namespace=default"], chart, values)?)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

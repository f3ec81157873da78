//! What Helm makes of the released charts (P-33). The manager's process tests cover their values.

use std::collections::BTreeMap;
use std::process::Command;

use anyhow::Result;
use serde_json::{Value, json};
use testbed::run::output;
use testbed::yaml;
use tools::Tool;

use crate::dist;

fn rendered(chart: &str, values: &Value) -> Result<Vec<Value>> {
    let file = tempfile::NamedTempFile::new()?;
    serde_json::to_writer(&file, values)?;
    let chart = dist(&format!("{chart}-{}.tgz", env!("CARGO_PKG_VERSION")));
    let mut helm = Command::new(tools::path(Tool::Helm)?);
    yaml::objects(&output(
        helm.args(["template", "--namespace=default", "--values"]).arg(file.path()).arg(chart),
    )?)
}

fn by_name(objects: Vec<Value>) -> BTreeMap<String, Value> {
    let name =
        |it: &Value| format!("{} {}", it["kind"].as_str().unwrap(), it["metadata"]["name"].as_str().unwrap());
    objects.into_iter().map(|it| (name(&it), it)).collect()
}

#[test]
fn their_objects_are_those_of_the_plain_files() -> Result<()> {
    for (file, values) in
        [("install.yaml", json!({})), ("install-standalone.yaml", json!({"mode": "standalone"}))]
    {
        let mut plain = yaml::read(&dist(file))?;
        for object in &mut plain {
            object["metadata"]["labels"]["app.kubernetes.io/managed-by"] = json!("Helm");
        }
        let of_helm = [rendered("k0smotron-crds", &values)?, rendered("k0smotron", &values)?].concat();
        assert_eq!(of_helm.len(), plain.len());
        let of_helm = by_name(of_helm);
        for (name, object) in by_name(plain) {
            assert!(of_helm.get(&name) == Some(&object), "{name} of {file} differs");
        }
    }
    Ok(())
}

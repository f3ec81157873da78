//! The Helm charts. `charts/` has their templates and values; the objects are added here, as files that the templates read.

use anyhow::Result;
use serde_json::Value;

use crate::install::Manager;
use crate::{Files, REPOSITORY, TAG, source};

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Both charts, packaged.
pub fn files(manager: Manager) -> Result<Files> {
    let (mut objects, mut crds) = (chart("k0smotron")?, chart("k0smotron-crds")?);
    // Helm stores a release in one Secret of at most 1 MiB. It has the rendered objects and the files of the chart, but not
    // those of its subcharts. So the CRDs, which would not fit twice, are the files of a subchart.
    let mut definitions = Files::default();
    definitions.add("Chart.yaml", format!("apiVersion: v2\nname: definitions\nversion: {VERSION}\n"));
    for bundle in ["all", "standalone", "runtime-extension"] {
        let (text, mut of_crds, mut others) = (manager.bundle(bundle)?, Vec::new(), Vec::new());
        for document in text.split("\n---\n") {
            let object: Value = serde_saphyr::from_str(document)?;
            if object["kind"] == "CustomResourceDefinition" {
                of_crds.push(document);
            } else {
                others.push(object);
            }
        }
        objects.add(&format!("objects/{bundle}.json"), serde_json::to_vec_pretty(&others)?);
        if !of_crds.is_empty() {
            definitions.add(&format!("{bundle}.yaml"), of_crds.join("\n---\n"));
        }
    }
    crds.extend(definitions.below("charts/definitions"));
    let mut packaged = Files::default();
    for (name, files) in [("k0smotron", objects), ("k0smotron-crds", crds)] {
        packaged.add(&format!("{name}-{VERSION}.tgz"), files.below(name).archive(&[])?);
    }
    Ok(packaged)
}

fn chart(name: &str) -> Result<Files> {
    let mut files = Files::read(&source(&format!("charts/{name}")))?;
    let release = format!("version: {VERSION}\nappVersion: {TAG}\nhome: {REPOSITORY}\n");
    files.add("Chart.yaml", [files.get("Chart.yaml")?, release.as_bytes()].concat());
    files.copy("LICENSE", &source("LICENSE"))?;
    Ok(files)
}

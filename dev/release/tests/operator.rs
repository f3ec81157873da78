//! The OCI artifact, read as the Cluster API operator reads it.

use std::path::Path;
use std::process::Command;

use anyhow::Result;
use release::install::Manager;
use serde_json::Value;
use sha2::{Digest as _, Sha256};

fn blob(layout: &Path, descriptor: &Value) -> Result<Vec<u8>> {
    let digest = descriptor["digest"].as_str().unwrap_or_default();
    let content = std::fs::read(layout.join("blobs").join(digest.replace(':', "/")))?;
    assert_eq!(digest, format!("sha256:{}", hex::encode(Sha256::digest(&content))));
    assert_eq!(descriptor["size"], content.len());
    Ok(content)
}

#[test]
fn p50_each_type_of_provider_finds_its_components_and_the_chart_names_their_repository() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let folder = folder.path();
    // This manager prints its arguments in place of a bundle.
    let manager = Manager { program: Path::new("echo"), image: "localhost:5000/team/k0smotron:v3" };
    release::operator::files(manager)?.write(folder)?;
    release::charts::files(manager)?.write(folder)?;
    let chart = format!("k0smotron-providers-{}.tgz", env!("CARGO_PKG_VERSION"));
    for archive in [release::operator::ARCHIVE, &chart] {
        assert!(Command::new("tar").args(["-xzf", archive]).current_dir(folder).status()?.success());
    }
    let index: Value = serde_json::from_slice(&std::fs::read(folder.join("index.json"))?)?;
    let manifest: Value = serde_json::from_slice(&blob(folder, &index["manifests"][0])?)?;
    assert_eq!(blob(folder, &manifest["config"])?, b"{}");
    let file = |title: &str| {
        let mut layers = manifest["layers"].as_array().unwrap().iter();
        let layer = layers.find(|it| it["annotations"]["org.opencontainers.image.title"] == title);
        String::from_utf8(blob(folder, layer.unwrap()).unwrap()).unwrap()
    };
    assert!(file("metadata.yaml").contains("releaseSeries"));
    for type_ in ["bootstrap", "control-plane", "infrastructure"] {
        assert_eq!(file(&format!("{type_}-components.yaml")), manager.bundle(type_)?);
    }
    assert_eq!(file("runtimeextension-components.yaml"), manager.bundle("runtime-extension")?);
    let values = std::fs::read_to_string(folder.join("k0smotron-providers/values.yaml"))?;
    assert!(values.contains("\ncomponents: localhost:5000/team/k0smotron-components\n"), "{values}");
    Ok(())
}

//! The providers' components as an OCI artifact, for `fetchConfig.oci` of the Cluster API operator (P-50).

use anyhow::{Context as _, Result};
use serde_json::{Value, json};

use crate::files::sha256;
use crate::install::Manager;
use crate::{Files, TAG, source};

/// The release file: an OCI image layout, as a compressed tar archive.
pub const ARCHIVE: &str = "k0smotron-components.tar.gz";
const MANIFEST: &str = "application/vnd.oci.image.manifest.v1+json";

/// Each bundle, and the operator's name for its type of provider.
const TYPES: [(&str, &str); 4] = [
    ("bootstrap", "bootstrap"),
    ("control-plane", "control-plane"),
    ("infrastructure", "infrastructure"),
    ("runtime-extension", "runtimeextension"),
];

/// The repository to which the artifact is pushed, beside that of the image.
pub(crate) fn repository(manager: Manager) -> Result<String> {
    let (repository, _) = manager.image.rsplit_once(':').context("the image has no tag")?;
    Ok(format!("{repository}-components"))
}

/// The archive. The operator finds a file by the title of its layer, and these titles fit any name of a provider.
pub fn files(manager: Manager) -> Result<Files> {
    let mut layout = Files::default();
    let mut blob = |media_type: &str, content: String, annotations: Value| {
        let (sum, size) = (sha256(content.as_bytes()), content.len());
        layout.add(&format!("blobs/sha256/{sum}"), content);
        json!({"mediaType": media_type, "digest": format!("sha256:{sum}"), "size": size, "annotations": annotations})
    };
    let mut contents = vec![("metadata.yaml".to_owned(), std::fs::read_to_string(source("metadata.yaml"))?)];
    for (bundle, type_) in TYPES {
        contents.push((format!("{type_}-components.yaml"), manager.bundle(bundle)?));
    }
    let layer =
        |(title, text)| blob("application/yaml", text, json!({"org.opencontainers.image.title": title}));
    let layers: Vec<_> = contents.into_iter().map(layer).collect();
    let manifest = json!({
        "schemaVersion": 2, "mediaType": MANIFEST, "artifactType": "application/vnd.k0smotron.components.v1",
        "config": blob("application/vnd.oci.empty.v1+json", "{}".to_owned(), json!({})), "layers": layers,
    });
    let name = format!("{}:{TAG}", repository(manager)?);
    let names = json!({"org.opencontainers.image.ref.name": TAG, "io.containerd.image.name": name});
    let index = json!({"schemaVersion": 2, "manifests": [blob(MANIFEST, manifest.to_string(), names)]});
    layout.add("index.json", index.to_string());
    layout.add("oci-layout", json!({"imageLayoutVersion": "1.0.0"}).to_string());
    let mut release = Files::default();
    release.add(ARCHIVE, layout.archive(&[])?);
    Ok(release)
}

//! Image archives that are small as files, but costly to read.

use std::io::Write as _;

use anyhow::Result;
use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

/// A compressed archive whose first file name has 1 GiB.
pub fn long_name() -> Result<Vec<u8>> {
    let gzip = |bytes: &[u8]| {
        let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
        encoder.write_all(bytes)?;
        encoder.finish()
    };
    let mut header = tar::Header::new_gnu();
    header.set_path("LongLink")?;
    header.set_entry_type(tar::EntryType::GNULongName);
    header.set_size(1 << 30);
    header.set_cksum();
    Ok([gzip(header.as_bytes())?, gzip(&vec![b'a'; 1 << 20])?.repeat(1024)].concat())
}

/// An OCI archive with the image `app:1`, and before it this number of index entries without a name.
pub fn nameless_entries(count: usize) -> Result<Vec<u8>> {
    let mut tar = tar::Builder::new(Vec::new());
    let mut add = |path: &str, text: &str| {
        let mut header = tar::Header::new_gnu();
        header.set_size(text.len() as u64);
        tar.append_data(&mut header, path, text.as_bytes())
    };
    let mut blob = |type_: &str, text: &str| -> Result<Value> {
        let (type_, digest) =
            (format!("application/vnd.oci.image.{type_}"), hex::encode(Sha256::digest(text)));
        add(&format!("blobs/sha256/{digest}"), text)?;
        Ok(json!({"mediaType": type_, "digest": format!("sha256:{digest}"), "size": text.len()}))
    };
    let layer = blob("layer.v1.tar", "the files of a layer")?;
    let files = json!({"type": "layers", "diff_ids": [layer["digest"]]});
    let config = json!({"os": "linux", "architecture": "amd64", "rootfs": files});
    let config = blob("config.v1+json", &config.to_string())?;
    let manifest = json!({"schemaVersion": 2, "config": config, "layers": [layer]});
    let mut entries = vec![blob("manifest.v1+json", &manifest.to_string())?; count + 1];
    entries[count]["annotations"] = json!({"org.opencontainers.image.ref.name": "app:1"});
    add("index.json", &json!({"schemaVersion": 2, "manifests": entries}).to_string())?;
    add("oci-layout", r#"{"imageLayoutVersion":"1.0.0"}"#)?;
    Ok(tar.into_inner()?)
}

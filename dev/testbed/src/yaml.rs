//! Reads YAML files with Kubernetes objects.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Mutex, PoisonError};

use anyhow::{Context, Result};
use serde_json::Value;

/// The objects in a text with any number of documents. Empty documents are left out.
pub fn objects(text: &str) -> Result<Vec<Value>> {
    let documents: Vec<Value> = serde_saphyr::from_multiple(text)?;
    Ok(documents.into_iter().filter(|document| !document.is_null()).collect())
}

/// The objects of a file. Many tests read the same large CRDs, so each text is parsed only once.
pub fn read(path: &Path) -> Result<Vec<Value>> {
    static PARSED: Mutex<BTreeMap<String, Vec<Value>>> = Mutex::new(BTreeMap::new());
    let text = std::fs::read_to_string(path).with_context(|| path.display().to_string())?;
    let mut parsed = PARSED.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(known) = parsed.get(&text) {
        return Ok(known.clone());
    }
    let all = objects(&text).with_context(|| path.display().to_string())?;
    parsed.insert(text, all.clone());
    Ok(all)
}

/// The objects in all YAML files of a directory, sorted by file name. Subdirectories are ignored.
pub fn read_dir(dir: &Path) -> Result<Vec<Value>> {
    let entries = std::fs::read_dir(dir).with_context(|| dir.display().to_string())?;
    let mut files: Vec<_> = entries.flatten().map(|entry| entry.path()).collect();
    files.retain(|path| path.extension().is_some_and(|end| end == "yaml" || end == "yml"));
    files.sort();
    let mut all = Vec::new();
    for file in files {
        all.extend(read(&file)?);
    }
    Ok(all)
}

//! The contents of `faults.yaml`. Its commands are shell, with the functions in `user.sh`.

use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use serde::Deserialize;

/// A cluster, and the faults that it suffers in turn.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Group {
    pub cluster: String,
    /// Groups with the same number run one after the other.
    pub track: usize,
    #[serde(default)]
    pub hosts: usize,
    #[serde(default)]
    pub on_machines: bool,
    /// Creates the cluster. Without this, each fault creates its own.
    pub create: Option<String>,
    pub faults: Vec<Fault>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Fault {
    pub name: String,
    /// Where the manual shows it.
    pub heading: String,
    pub cause: String,
    /// Part of any message that names the true cause, whichever manager writes it.
    pub names: String,
    /// Must succeed before the remedy.
    pub unrepaired: Option<String>,
    /// The words of `describe` that `remedy` carries out.
    pub advises: String,
    pub remedy: String,
    /// Prepares the cluster for the next fault.
    pub afterwards: Option<String>,
}

/// A file of this scenario. Tests run in the folder of their package.
pub fn file(name: &str) -> Result<PathBuf> {
    Ok(std::path::absolute("tests/whole/catalogue")?.join(name))
}

/// The clusters and faults in `K0SMOTRON_ONLY`, or else all.
pub fn selected() -> Result<Vec<Group>> {
    let text = std::fs::read_to_string(file("faults.yaml")?).context("cannot read faults.yaml")?;
    let mut groups: Vec<Group> = serde_saphyr::from_str(&text)?;
    let only = std::env::var("K0SMOTRON_ONLY").unwrap_or_default();
    let only: Vec<_> = only.split_terminator(',').collect();
    for name in &only {
        let has_it = |it: &Group| it.cluster == *name || it.faults.iter().any(|it| it.name == *name);
        ensure!(groups.iter().any(has_it), "K0SMOTRON_ONLY: faults.yaml has no cluster or fault {name}");
    }
    for group in groups.iter_mut().filter(|it| !only.is_empty() && !only.contains(&&*it.cluster)) {
        group.faults.retain(|it| only.contains(&&*it.name));
    }
    Ok(groups)
}

//! The Helm charts. In `charts/` they have copies of the committed bundles; a package gets those of the released manager.

use anyhow::{Result, ensure};

use crate::install::Manager;
use crate::{Files, REPOSITORY, TAG, source};

const VERSION: &str = env!("CARGO_PKG_VERSION");
/// The version of a chart that is installed from a clone.
const UNRELEASED: &str = "\nversion: 0.0.0-dev\n";

/// Both charts, packaged.
pub fn files(manager: Manager) -> Result<Files> {
    let mut packaged = Files::default();
    for name in ["k0smotron", "k0smotron-crds"] {
        let mut files = chart(name)?;
        for bundle in ["all", "standalone", "runtime-extension"] {
            files.add(&format!("charts/definitions/{bundle}.yaml"), manager.bundle(bundle)?);
        }
        packaged.add(&format!("{name}-{VERSION}.tgz"), files.below(name).archive(&[])?);
    }
    Ok(packaged)
}

fn chart(name: &str) -> Result<Files> {
    let mut files = Files::read(&source(&format!("charts/{name}")))?;
    let about = str::from_utf8(files.get("Chart.yaml")?)?.to_owned();
    ensure!(about.contains(UNRELEASED), "charts/{name}/Chart.yaml must have {}", UNRELEASED.trim());
    let release = format!("\nversion: {VERSION}\nappVersion: {TAG}\nhome: {REPOSITORY}\n");
    files.add("Chart.yaml", about.replace(UNRELEASED, &release));
    files.copy("LICENSE", &source("LICENSE"))?;
    Ok(files)
}

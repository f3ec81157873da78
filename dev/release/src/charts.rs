//! The Helm charts. In `charts/` they have copies of the committed bundles; a package gets those of the released manager.

use anyhow::{Result, ensure};

use crate::install::Manager;
use crate::{Files, REPOSITORY, TAG, operator, source};

const VERSION: &str = env!("CARGO_PKG_VERSION");
/// The version of a chart that is installed from a clone.
const UNRELEASED: &str = "\nversion: 0.0.0-dev\n";
/// The chart for the Cluster API operator, which names the components instead of containing them.
const PROVIDERS: &str = "k0smotron-providers";
const NO_COMPONENTS: &str = "\ncomponents: \"\"\n";

/// All charts, packaged.
pub fn files(manager: Manager) -> Result<Files> {
    let mut packaged = Files::default();
    for name in ["k0smotron", "k0smotron-crds"] {
        let mut files = chart(name)?;
        for bundle in ["all", "standalone", "runtime-extension"] {
            files.add(&format!("charts/definitions/{bundle}.yaml"), manager.bundle(bundle)?);
        }
        packaged.add(&format!("{name}-{VERSION}.tgz"), files.below(name).archive(&[])?);
    }
    let mut providers = chart(PROVIDERS)?;
    let values = str::from_utf8(providers.get("values.yaml")?)?.to_owned();
    ensure!(
        values.contains(NO_COMPONENTS),
        "charts/{PROVIDERS}/values.yaml must have {}",
        NO_COMPONENTS.trim()
    );
    let components = format!("\ncomponents: {}\n", operator::repository(manager)?);
    providers.add("values.yaml", values.replace(NO_COMPONENTS, &components));
    packaged.add(&format!("{PROVIDERS}-{VERSION}.tgz"), providers.below(PROVIDERS).archive(&[])?);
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

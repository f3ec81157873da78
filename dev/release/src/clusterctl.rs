//! The files for clusterctl: as a release page has them, and in the folders that clusterctl wants on a disk.

use anyhow::Result;
use serde_json::{Value, json};

use crate::install::Manager;
use crate::{Files, REPOSITORY, TAG, source};

/// The name of each bundle, which is also what clusterctl puts before a provider's name, and its type.
const PROVIDERS: [(&str, &str); 4] = [
    ("bootstrap", "BootstrapProvider"),
    ("control-plane", "ControlPlaneProvider"),
    ("infrastructure", "InfrastructureProvider"),
    ("runtime-extension", "RuntimeExtensionProvider"),
];
/// clusterctl knows the second name by itself, and installations of the Go implementation have it.
const NAMES: [&str; 2] = ["k0smotron", "k0sproject-k0smotron"];

/// What clusterctl reads of one provider.
pub fn of_provider(manager: Manager, bundle: &str) -> Result<Files> {
    let mut all = if bundle == "infrastructure" {
        Files::read(&source("templates"))?.top_level()
    } else {
        Files::default()
    };
    all.add(&components(bundle), manager.bundle(bundle)?);
    all.copy("metadata.yaml", &source("metadata.yaml"))?;
    Ok(all)
}

/// The files for a release page. Among them is the archive for computers without a network.
pub fn files(manager: Manager) -> Result<Files> {
    let (mut page, mut disk) = (Files::default(), Files::default());
    for (bundle, _) in PROVIDERS {
        let files = of_provider(manager, bundle)?;
        for name in NAMES {
            disk.extend(files.clone().below(&folder(bundle, name)));
        }
        page.extend(files);
    }
    // These are for the infrastructure of other providers, so they are not among the flavors of ours.
    page.extend(Files::read(&source("templates/clouds"))?);
    // clusterctl replaces variables in these addresses, and accepts only absolute paths.
    let on_disk =
        |bundle: &str, name: &str| format!("file://${{K0SMOTRON_REPOSITORY}}/{}", folder(bundle, name));
    disk.add("clusterctl.yaml", config(on_disk)?);
    page.add("k0smotron-clusterctl.tar.gz", disk.below("k0smotron-clusterctl").archive(&[])?);
    // With "latest", this file would lead to another release as soon as there is one.
    page.add("clusterctl.yaml", config(|_, _| format!("{REPOSITORY}/releases/{TAG}"))?);
    Ok(page)
}

fn components(bundle: &str) -> String {
    format!("{bundle}-components.yaml")
}

fn folder(bundle: &str, name: &str) -> String {
    format!("{bundle}-{name}/{TAG}")
}

fn config(address: impl Fn(&str, &str) -> String) -> Result<String> {
    let entry = |name, (bundle, type_)| json!({"name": name, "type": type_, "url": format!("{}/{}", address(bundle, name), components(bundle))});
    let providers: Vec<Value> =
        NAMES.into_iter().flat_map(|name| PROVIDERS.map(|it| entry(name, it))).collect();
    let options = serde_saphyr::ser_options! { folded_wrap_chars: 1000 };
    Ok(serde_saphyr::to_string_with_options(&json!({"providers": providers}), options)?)
}

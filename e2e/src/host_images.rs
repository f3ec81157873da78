//! The images that k0s' own pods use on hosts of the test bed, and where they come from.

use std::path::PathBuf;
use std::process::Command;
use std::sync::OnceLock;

use anyhow::{Context, Result, bail, ensure};
use testbed::machine::Machine;

use crate::k0s::K0s;
use crate::{demo, stand_in};

/// The registry from which k0s takes the images of its pods.
const REGISTRY: &str = "https://quay.io/v2/";
/// The component of k0s whose program the test bed does not have.
pub const METRICS_SERVER: &str = "metrics-server";

/// Where hosts get the images from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HostImages {
    /// The stand-in contains them.
    Included,
    /// From the archive of images of the release, which `K0S_AIRGAP_BUNDLE` names.
    Archive(PathBuf),
    /// From the registry, as on any host with a network.
    Registry,
    /// There is no network, so images of the stand-in take their place.
    Substitutes,
}

impl HostImages {
    /// The first of these possibilities that is available.
    pub fn of(k0s: &K0s) -> Result<Self> {
        let archive =
            std::env::var_os("K0S_AIRGAP_BUNDLE").filter(|path| !path.is_empty()).map(PathBuf::from);
        match archive {
            Some(path) => {
                ensure!(path.is_file(), "K0S_AIRGAP_BUNDLE: {} is not a file", path.display());
                ensure!(
                    k0s.genuine(),
                    "K0S_AIRGAP_BUNDLE requires K0S_BINARY, because the stand-in has its own images"
                );
                Ok(Self::Archive(path))
            }
            None if !k0s.genuine() => Ok(Self::Included),
            None if registry_answers() => Ok(Self::Registry),
            None => Ok(Self::Substitutes),
        }
    }

    /// Whether k0s itself provides the pod network. The test bed has no substitute for its program.
    pub fn bring_a_pod_network(&self) -> bool {
        *self != Self::Substitutes
    }

    /// Imports those images into a host that it cannot get otherwise.
    pub async fn import(&self, machine: &Machine, k0s: &K0s) -> Result<()> {
        match self {
            Self::Included | Self::Registry => Ok(()),
            Self::Archive(path) => machine
                .import_image(path)
                .await
                .with_context(|| format!("K0S_AIRGAP_BUNDLE={}", path.display())),
            Self::Substitutes => substitute(machine, k0s).await,
        }
    }
}

/// Whether hosts can pull images: a registry must answer without a proxy, because hosts have none.
fn registry_answers() -> bool {
    static ANSWERS: OnceLock<bool> = OnceLock::new();
    let offline = || std::env::var_os("K0SMOTRON_OFFLINE").is_some_and(|value| !value.is_empty());
    let ask = || {
        let asked = Command::new("curl")
            .args(["--silent", "--noproxy", "*", "--connect-timeout", "5", "--max-time", "10", REGISTRY])
            .output();
        asked.is_ok_and(|asked| asked.status.success())
    };
    *ANSWERS.get_or_init(|| !offline() && ask())
}

/// Imports the images of the stand-in, and gives them the names that this version of k0s uses.
async fn substitute(machine: &Machine, k0s: &K0s) -> Result<()> {
    let version = k0s.version.clone();
    let images = tokio::task::spawn_blocking(move || stand_in::host_images(&version)).await??;
    machine.import_image(&images).await?;
    rename_substitutes(k0s, async |command| machine.exec(command).await).await
}

/// Gives them these names on a worker on which `exec` runs commands.
pub async fn rename_substitutes(k0s: &K0s, exec: impl AsyncFn(&str) -> Result<String>) -> Result<()> {
    // The host may still have another version.
    let config = tempfile::NamedTempFile::new()?;
    serde_json::to_writer(&config, &demo::config(k0s)?)?;
    let arguments = ["airgap", "list-images", "--config", &config.path().to_string_lossy()];
    let listed = crate::run::output(&k0s.binary.to_string_lossy(), &arguments)?;
    let there = exec("ctr -n k8s.io images ls -q").await?;
    for name in listed.lines() {
        let repository = repository(name);
        // Older versions also list the images of network providers that are not used.
        if [METRICS_SERVER, "/calico-", "/cni-node"].iter().any(|unused| repository.contains(unused)) {
            continue;
        }
        let Some(ours) = there.lines().find(|ours| self::repository(ours) == repository) else {
            bail!(
                "the test bed has no substitute for the image {name} of {}; set K0S_AIRGAP_BUNDLE",
                k0s.version
            );
        };
        if !there.lines().any(|ours| ours == name) {
            exec(&format!("ctr -n k8s.io images tag {ours} {name}")).await?;
        }
    }
    Ok(())
}

fn repository(image: &str) -> &str {
    image.rsplit_once(':').map_or(image, |(repository, _)| repository)
}

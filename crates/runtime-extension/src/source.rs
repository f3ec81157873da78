//! Which k0s a worker gets, and from where.

use api::worker_config::Platform;
use k0s::{Checksums, Update, Version};
use serde::{Deserialize, Serialize};

/// The fields of a K0sWorkerConfig that say this. All others are skipped while a request is read, so they take no
/// memory. It is serialised as a merge patch, in which `null` removes a field.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(default)]
pub struct Source {
    version: Option<String>,
    #[serde(rename = "downloadURL")]
    download_url: Option<String>,
    #[serde(rename = "downloadSHA256")]
    checksums: Option<ByArchitecture>,
    #[serde(skip_serializing)]
    provisioner: Provisioner,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
struct ByArchitecture {
    amd64: Option<String>,
    arm64: Option<String>,
    arm: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
struct Provisioner {
    platform: Platform,
}

/// An object with a spec, such as a K0sWorkerConfig.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct WithSpec<S> {
    #[serde(default)]
    pub spec: S,
}

/// The spec of a template or a MachineSet.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(bound = "S: Default + Deserialize<'de>")]
pub struct Template<S> {
    #[serde(default)]
    pub template: WithSpec<S>,
}

/// What is installed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Target {
    pub version: Version,
    pub update: Update,
}

impl Source {
    /// The version of the config, or else that of its Machine, as for a new host. `None` is the latest one.
    pub fn version<'a>(&'a self, of_machine: Option<&'a str>) -> Option<&'a str> {
        [self.version.as_deref(), of_machine].into_iter().flatten().find(|text| !text.is_empty())
    }

    /// The error says why autopilot cannot install it. `preInstalledK0s` makes no difference, as for controllers.
    pub fn target(&self, of_machine: Option<&str>) -> Result<Target, String> {
        if self.provisioner.platform != Platform::Linux {
            return Err("spec.provisioner.platform must be linux".to_owned());
        }
        let version =
            self.version(of_machine).ok_or("neither the Machine nor its config has a spec.version")?;
        let version = version.parse::<Version>().map_err(|error| error.to_string())?.completed();
        let url =
            self.download_url.as_deref().filter(|url| !url.is_empty() && *url != k0s::names::INSTALL_SCRIPT);
        if url.is_some_and(|url| url.starts_with("oci://")) {
            return Err("autopilot cannot download from a registry; use an http(s) URL in spec.downloadURL"
                .to_owned());
        }
        let binaries = k0s::binaries(url, &self.checksums(), &version).map_err(|error| error.to_string())?;
        Ok(Target { update: Update { version: version.to_string(), binaries }, version })
    }

    fn checksums(&self) -> Checksums {
        let ByArchitecture { amd64, arm64, arm } = self.checksums.clone().unwrap_or_default();
        let all = [("amd64", amd64), ("arm64", arm64), ("arm", arm)];
        all.into_iter().filter_map(|(architecture, sum)| Some((architecture.to_owned(), sum?))).collect()
    }
}

/// The name in `bootstrap.configRef`, if that refers to this kind of ours.
pub fn ours<'a>(bootstrap: &'a cluster_api::Bootstrap, kind: &str) -> Option<&'a str> {
    let named = bootstrap.config_ref.as_ref()?;
    named.is_a("bootstrap.cluster.x-k8s.io", kind).then_some(&named.name)
}

//! K0sWorkerConfig and its template: how a host becomes a worker node.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    Sensitive, cel,
    shared::{ContentSource, File, LabelsAndAnnotations, NodeAddress, TemplateMetadata},
};

cluster_api::kind! {
    /// Describes how a host becomes a worker node.
    K0sWorkerConfig { group: "bootstrap.cluster.x-k8s.io", version: "v1beta2", kind: "K0sWorkerConfig", plural: "k0sworkerconfigs", spec: K0sWorkerConfigSpec, status: ConfigStatus }
}

cluster_api::kind! {
    /// Template for K0sWorkerConfigs, for MachineDeployments and ClusterClasses.
    K0sWorkerConfigTemplate { group: "bootstrap.cluster.x-k8s.io", version: "v1beta2", kind: "K0sWorkerConfigTemplate", plural: "k0sworkerconfigtemplates", spec: K0sWorkerConfigTemplateSpec }
}

/// Describes how a host becomes a worker node. The bootstrap data is created once; later changes do not affect it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = cel::config_version, transform = cel::host_spec)]
pub struct K0sWorkerConfigSpec {
    /// Format of the bootstrap data. Default: cloud-config for Linux.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub provisioner: Option<Provisioner>,
    /// Directory on the host to which the binary `k0s` is downloaded, or in which it already is. Default
    /// `/usr/local/bin`, which means `/opt/bin` if k0s is downloaded to a host with Ignition variant `flatcar`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = "/usr/local/bin"))]
    pub k0s_install_dir: Option<String>,
    /// Version of k0s, e.g. `v1.34.1+k0s.0`. Default: the version of the Machine, or else that of the control plane.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// Whether the Node gets the name of the host instead of the name of the Machine. Default false.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = false))]
    pub use_system_hostname: Option<bool>,
    /// The address of the Node. Default: that of the default route. Linux only.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node_address: Option<NodeAddress>,
    /// Files that are written to the host before k0s is installed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<File>,
    /// Additional arguments of `k0s install worker`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub args: Vec<String>,
    /// Whether the host's shell expands `$(...)` and variables in `args` and `downloadURL`. Whoever can set these, also
    /// through a ClusterClass variable, can then run commands as root. Default: the manager's
    /// `--bootstrap-shell-expansion`, which is false.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shell_expansion: Option<bool>,
    /// Commands that run before k0s is downloaded. Each runs in its own shell, which starts with the working
    /// directory and the variables of the previous one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pre_k0s_commands: Vec<String>,
    /// Commands that run after k0s has been started, in the same way as `preK0sCommands`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub post_k0s_commands: Vec<String>,
    /// Whether the binary `k0s` is already on the host. Default false: it is downloaded.
    #[serde(rename = "preInstalledK0s", default, skip_serializing_if = "Option::is_none")]
    pub pre_installed_k0s: Option<bool>,
    /// URL from which the binary is downloaded (`https`, `http` or `oci`). In the first two, `{version}` stands for the
    /// version and `{arch}` for `amd64`, `arm64` or `arm`. Default: the script at `https://get.k0s.sh` downloads it.
    #[serde(rename = "downloadURL", default, skip_serializing_if = "Option::is_none")]
    pub download_url: Option<String>,
    /// SHA-256 of the binary for each architecture (`amd64`, `arm64`, `arm`). If any is given, new hosts and updates in
    /// place install only a binary that has the checksum for its architecture.
    #[serde(rename = "downloadSHA256", default, skip_serializing_if = "BTreeMap::is_empty")]
    pub download_sha256: BTreeMap<String, String>,
    /// Labels and annotations of the Secret with the bootstrap data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret_metadata: Option<LabelsAndAnnotations>,
    /// Whether the bootstrap stops if one of `preK0sCommands` and `postK0sCommands` fails. Default: true for
    /// RemoteMachines, which show the failure in a condition; false for other hosts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fail_on_command_error: Option<bool>,
    /// Directory on the host for the join token. Default: the token is stored in `/etc/k0s.token`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub working_dir: Option<String>,
}

/// Format of the bootstrap data, and the operating system that reads it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = cel::provisioner)]
pub struct Provisioner {
    /// Format of the bootstrap data. Default `cloud-config`; `powershell` and `powershell-xml` are for Windows.
    #[serde(rename = "type", default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = "cloud-config"))]
    pub type_: Option<ProvisionerType>,
    /// Operating system of the host. Default `linux`; `windows` is experimental, and only for workers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = "linux"))]
    pub platform: Option<Platform>,
    /// Settings for type `ignition`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ignition: Option<Ignition>,
    /// Secret or ConfigMap with your own user data. It is merged with the generated one, and ignored with Ignition.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub custom_user_data_ref: Option<ContentSource>,
}

/// Format of bootstrap data.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ProvisionerType {
    /// cloud-config, the format of cloud-init.
    #[default]
    #[serde(alias = "")]
    CloudConfig,
    /// Ignition.
    Ignition,
    /// A PowerShell script.
    Powershell,
    /// A PowerShell script in XML tags, as some clouds require it.
    PowershellXml,
}

/// Operating system of a host.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Platform {
    /// Linux.
    #[default]
    #[serde(alias = "")]
    Linux,
    /// Windows.
    Windows,
}

/// Settings of Ignition.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Ignition {
    /// Butane variant: the operating system of the host.
    pub variant: IgnitionVariant,
    /// Butane version, e.g. `1.1.0`. It determines the version of the Ignition specification, from 3.0 to 3.5.
    pub version: String,
    /// A complete Butane document in YAML, or an Ignition config in JSON. It is merged into the generated config. Local
    /// files, `boot_device`, `grub` and experimental versions are refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub additional_config: Option<Sensitive>,
}

/// Butane variant.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum IgnitionVariant {
    /// Fedora CoreOS.
    #[default]
    Fcos,
    /// Flatcar.
    Flatcar,
    /// OpenShift.
    Openshift,
    /// RHEL for Edge.
    R4e,
    /// Fedora IoT.
    Fiot,
}

/// Observed state of a K0sWorkerConfig or K0sControllerConfig.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ConfigStatus {
    /// The `metadata.generation` of the spec that this status is based on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// Steps of the initial provisioning that are complete.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub initialization: Option<ConfigInitialization>,
    /// Name of the Secret with the bootstrap data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data_secret_name: Option<String>,
    /// Conditions of the config.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<Condition>,
}

/// Steps of the initial provisioning that are complete.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ConfigInitialization {
    /// The Secret with the bootstrap data exists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data_secret_created: Option<bool>,
}

/// Spec of a template.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct K0sWorkerConfigTemplateSpec {
    /// Template for each K0sWorkerConfig.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub template: Option<K0sWorkerConfigTemplateResource>,
}

/// Metadata and spec of the K0sWorkerConfigs that are created from a template.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct K0sWorkerConfigTemplateResource {
    /// Labels and annotations of the K0sWorkerConfigs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<TemplateMetadata>,
    /// Their spec.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub spec: Option<K0sWorkerConfigSpec>,
}

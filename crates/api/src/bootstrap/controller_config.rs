//! K0sControllerConfig: how a host becomes a controller.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    FreeForm, cel,
    hosted::ServiceType,
    shared::{File, LabelsAndAnnotations, NodeAddress},
    worker_config::{ConfigStatus, Provisioner},
};

cluster_api::kind! {
    /// Describes how a host becomes a controller.
    K0sControllerConfig { group: "bootstrap.cluster.x-k8s.io", version: "v1beta2", kind: "K0sControllerConfig", plural: "k0scontrollerconfigs", spec: K0sControllerConfigSpec, status: ConfigStatus }
}

/// Describes how a host becomes a controller. The bootstrap data is created once; later changes do not affect it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(transform = cel::config_version)]
pub struct K0sControllerConfigSpec {
    /// Version of k0s, e.g. `v1.34.1+k0s.0`. Default: the version of the Machine, or else that of the control plane.
    /// Without any, the first controller gets the latest one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// Everything that a K0sControlPlane has in `spec.k0sConfigSpec`.
    #[serde(flatten)]
    pub config: K0sConfigSpec,
}

/// Describes how k0s is installed and configured on the host of a controller.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = cel::host_spec)]
pub struct K0sConfigSpec {
    /// Format of the bootstrap data. Default: cloud-config for Linux.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub provisioner: Option<Provisioner>,
    /// Directory on the host to which the binary `k0s` is downloaded, or in which it already is. Default
    /// `/usr/local/bin`, which means `/opt/bin` if k0s is downloaded to a host with Ignition variant `flatcar`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = "/usr/local/bin"))]
    pub k0s_install_dir: Option<String>,
    /// Configuration of k0s: a ClusterConfig, in which `apiVersion` and `kind` may be left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub k0s: Option<FreeForm>,
    /// Whether the Node gets the name of the host instead of the name of the Machine. Default false.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = false))]
    pub use_system_hostname: Option<bool>,
    /// The address of the API server, etcd and the Node. Default: k0s takes the first interface, whatever the routes are.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node_address: Option<NodeAddress>,
    /// Files that are written to the host before k0s is installed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<File>,
    /// Additional arguments of `k0s install controller`, e.g. `--enable-worker`.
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
    /// Directory on the host for the configuration `k0s.yaml` and the join token `k0s.token`. Default `/etc`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub working_dir: Option<String>,
    /// A tunnel through which the management cluster reaches the API server. It needs a K0sControlPlane.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tunneling: Option<Tunneling>,
}

/// A tunnel through which the management cluster reaches the API server of a workload cluster.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = cel::tunneling)]
pub struct Tunneling {
    /// Whether there is a tunnel. Default false. Its client is a pod, so controllers need
    /// `--enable-worker` unless the endpoint can be reached too.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = false))]
    pub enabled: Option<bool>,
    /// DNS name or IP address at which hosts reach the server of the tunnel. Default: that of a node of the management
    /// cluster, of the load balancer or of the Service, depending on `serviceType`. A change replaces the Machines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub server_address: Option<String>,
    /// Port to which the clients of the tunnel connect. Default 31700; with 0, Kubernetes chooses a node port, and other
    /// types of Services use 7000. A change replaces the Machines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = 31700))]
    pub server_node_port: Option<i32>,
    /// Port at which the API server is reached through the tunnel. Default 31443; with 0, Kubernetes chooses a node port,
    /// and other types of Services use 6443.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = 31443))]
    pub tunneling_node_port: Option<i32>,
    /// How clients use the tunnel. Default `tunnel`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = "tunnel"))]
    pub mode: Option<TunnelingMode>,
    /// Type of the Service that has both ports. Default `NodePort`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service_type: Option<ServiceType>,
    /// Image with `frps` in its `PATH`, in version 0.64 or later. Default: the official one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub server_image: Option<String>,
    /// The same for `frpc`. A change replaces the Machines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_image: Option<String>,
}

/// How clients use a tunnel.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum TunnelingMode {
    /// As the address of the API server.
    #[default]
    #[serde(alias = "")]
    Tunnel,
    /// As an HTTP proxy.
    Proxy,
}

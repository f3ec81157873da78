//! RemoteMachine and its template: an existing host that is reached over SSH.

use std::collections::BTreeMap;

use k8s_openapi::{
    api::batch::v1::JobTemplateSpec,
    apimachinery::pkg::{
        api::resource::Quantity,
        apis::meta::v1::{Condition, Time},
    },
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::pool_grant::NAMESPACE_PATTERN;
use crate::{cel, decode, schema, shared::TemplateMetadata};

cluster_api::kind! {
    /// An existing host that becomes a Machine of Cluster API. It is reached over SSH.
    RemoteMachine { group: "infrastructure.cluster.x-k8s.io", version: "v1beta2", kind: "RemoteMachine", plural: "remotemachines", spec: RemoteMachineSpec, status: RemoteMachineStatus }
}

cluster_api::kind! {
    /// Template for RemoteMachines, for MachineDeployments and ClusterClasses.
    RemoteMachineTemplate { group: "infrastructure.cluster.x-k8s.io", version: "v1beta2", kind: "RemoteMachineTemplate", plural: "remotemachinetemplates", spec: RemoteMachineTemplateSpec, status: RemoteMachineTemplateStatus }
}

/// The length of the longest DNS name.
pub const LONGEST_ADDRESS: usize = 253;

/// Address of a host, and how to connect to it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = cel::remote_machine_spec)]
pub struct RemoteMachineSpec {
    /// Takes a host from this pool of PooledRemoteMachines. `address` and the other fields of that host are then copied
    /// to this spec. The host is never exchanged for another one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pool: Option<String>,
    /// Namespace of the pool. Default: the same namespace. Another one needs a PoolGrant. Its hosts are reached and
    /// cleaned only as their PooledRemoteMachines say, so of the other fields only `timeouts` and `cleanUpPolicy` apply.
    /// A host whose cleanup is skipped or given up here is cleaned afterwards.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("pattern" = NAMESPACE_PATTERN))]
    pub pool_namespace: Option<String>,
    /// Provider ID of the host, `remote-machine://<address>:<port>`. It is set when the host is provisioned.
    #[serde(rename = "providerID", default, skip_serializing_if = "Option::is_none")]
    pub provider_id: Option<String>,
    /// IP address or DNS name of the host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<String>,
    /// Port of its SSH server. Default 22; 0 means 22.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = 22), transform = schema::no_format)]
    pub port: Option<i64>,
    /// User to log in as. Default `root`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = "root"))]
    pub user: Option<String>,
    /// Whether commands run and files are written with root privileges, through sudo or doas unless `user` is root.
    /// Default false.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub use_sudo: Option<bool>,
    /// Whether all commands run as one script, so that `cd` and `export` affect the following ones. Default false:
    /// each command runs in its own shell.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = false))]
    pub commands_as_script: Option<bool>,
    /// Directory on the host for the bootstrap script and the state of the bootstrap. Must be absolute. Default
    /// `/etc/k0smotron`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = "/etc/k0smotron"))]
    pub working_dir: Option<String>,
    /// Secret in the same namespace with the private SSH key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ssh_key_ref: Option<SshKeyRef>,
    /// Commands that run on the host when this object is deleted, instead of the built-in clean-up. With an empty
    /// list nothing is done on the host. If absent, those of its PooledRemoteMachine run, or else the built-in
    /// clean-up, which undoes only k0s.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub clean_up_commands: Option<Vec<String>>,
    /// Provisions the host by a Job instead of the built-in SSH client.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub provision_job: Option<ProvisionJob>,
    /// How the host key of the SSH server is checked. `TrustOnFirstUse` (default): the first key is accepted, and a
    /// different one later is not. `Pinned`: the key must be in `hostKeys` or `hostKeysRef`; this is the default if
    /// one of them is set. `Insecure`: any key is accepted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub host_key_policy: Option<HostKeyPolicy>,
    /// Accepted host keys: fingerprints (`SHA256:...`) or public keys (`ssh-ed25519 AAAA...`).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub host_keys: Vec<String>,
    /// Secret in the same namespace with accepted host keys, in the format of `known_hosts`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub host_keys_ref: Option<HostKeysRef>,
    /// Connects through this SSH server, which resolves `address` and must allow TCP forwarding to it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub jump_host: Option<JumpHost>,
    /// Time limits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timeouts: Option<Timeouts>,
    /// Whether this object can be deleted although its host could not be cleaned up. `Required` (default): no, unless
    /// it has the annotation `k0smotron.io/skip-clean-up: "true"`. `BestEffort`: yes, after three attempts. `Skip`:
    /// yes, the host is not cleaned up.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub clean_up_policy: Option<CleanUpPolicy>,
}

/// A Secret with a private SSH key. An empty name means that there is none.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SshKeyRef {
    /// Name of the Secret.
    pub name: String,
    /// Key in the Secret. Default: `value` or `ssh-privatekey`. A passphrase is read from the key `passphrase`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
}

/// A Secret with host keys in the format of `known_hosts`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HostKeysRef {
    /// Name of the Secret.
    #[schemars(length(min = 1))]
    pub name: String,
    /// Key in the Secret. Default `known_hosts`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
}

/// How the host key of an SSH server is checked.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
pub enum HostKeyPolicy {
    /// The first key is accepted, and a different one later is not.
    #[default]
    TrustOnFirstUse,
    /// The key must be one of those in the spec.
    Pinned,
    /// Any key is accepted.
    Insecure,
}

/// Whether a RemoteMachine can be deleted although its host could not be cleaned up.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
pub enum CleanUpPolicy {
    /// No; the clean-up is repeated until it succeeds.
    #[default]
    Required,
    /// Yes, after three attempts.
    BestEffort,
    /// Yes; there is no attempt to clean up.
    Skip,
}

/// A host through which SSH connections are made.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct JumpHost {
    /// IP address or DNS name.
    #[schemars(length(min = 1))]
    pub address: String,
    /// Port of its SSH server. Default 22.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 65535))]
    pub port: Option<i64>,
    /// User to log in as. Default `root`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// Secret with the private SSH key. Default: that of the machine.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ssh_key_ref: Option<SshKeyRef>,
    /// How its host key is checked, as for the machine.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub host_key_policy: Option<HostKeyPolicy>,
    /// Accepted host keys.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub host_keys: Vec<String>,
    /// Secret with accepted host keys, in the format of `known_hosts`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub host_keys_ref: Option<HostKeysRef>,
}

/// Time limits in seconds.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Timeouts {
    /// For establishing a connection. Default 15.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub connect_seconds: Option<i32>,
    /// For one command. Default 1800.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub command_seconds: Option<i32>,
    /// For the whole bootstrap. Default 3600.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub total_seconds: Option<i32>,
    /// For one attempt to clean up the host. Default 900.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub clean_up_seconds: Option<i32>,
}

/// A Job that provisions hosts, for access methods that need special clients.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = cel::provision_job)]
pub struct ProvisionJob {
    /// The `ssh` command, which may include options. Default `ssh`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = "ssh"))]
    pub ssh_command: Option<String>,
    /// The `scp` command, which may include options. Default `scp`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = "scp"))]
    pub scp_command: Option<String>,
    /// Template of the Job. Its first container must contain `sh`, the clients and the credentials. A name is
    /// used as a prefix.
    #[serde(default, deserialize_with = "decode::quantities", skip_serializing_if = "Option::is_none")]
    pub job_spec_template: Option<JobTemplateSpec>,
}

/// Observed state of a RemoteMachine.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RemoteMachineStatus {
    /// The `metadata.generation` of the spec that this status is based on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// Steps of the initial provisioning that are complete.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub initialization: Option<MachineInitialization>,
    /// Addresses of the host.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub addresses: Vec<MachineAddress>,
    /// Failure domain of the pooled host. It may differ from the one that the Machine asks for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure_domain: Option<String>,
    /// Fingerprints of the accepted host keys of the SSH server.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub host_key_fingerprints: Vec<String>,
    /// Progress of the bootstrap on the host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub run: Option<RunStatus>,
    /// Architecture and operating system of the host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node_info: Option<HostInfo>,
    /// Conditions of the RemoteMachine.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<Condition>,
    /// Fields that exist only for clients of older API versions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deprecated: Option<RemoteMachineDeprecated>,
}

/// Steps of the initial provisioning that are complete.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MachineInitialization {
    /// The bootstrap commands have succeeded. Stays true from then on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub provisioned: Option<bool>,
}

/// An address of a host.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub struct MachineAddress {
    /// Type of the address.
    #[serde(rename = "type")]
    pub type_: MachineAddressType,
    /// The address.
    #[schemars(length(min = 1, max = 256))]
    pub address: String,
}

/// Type of an address.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
pub enum MachineAddressType {
    /// A host name.
    Hostname,
    /// An IP address that can be reached from outside.
    #[default]
    #[serde(rename = "ExternalIP")]
    ExternalIp,
    /// An IP address in the network of the host.
    #[serde(rename = "InternalIP")]
    InternalIp,
    /// A DNS name that can be resolved from outside.
    #[serde(rename = "ExternalDNS")]
    ExternalDns,
    /// A DNS name that can be resolved in the network of the host.
    #[serde(rename = "InternalDNS")]
    InternalDns,
}

/// Progress of the bootstrap on a host.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RunStatus {
    /// ID of the bootstrap: a digest of the UID of the RemoteMachine and of the bootstrap data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    /// The current phase, in one word.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub phase: Option<String>,
    /// Number of the current command, from 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step: Option<i32>,
    /// Number of commands.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub steps: Option<i32>,
    /// Number of the current attempt, from 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub attempt: Option<i32>,
    /// When it began.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub start_time: Option<Time>,
    /// When it ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub finish_time: Option<Time>,
}

/// Architecture and operating system of a host.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct HostInfo {
    /// Processor architecture as Kubernetes names it, e.g. `amd64`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub architecture: Option<String>,
    /// Operating system as Kubernetes names it, e.g. `linux`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub operating_system: Option<String>,
}

/// Fields that exist only for clients of older API versions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RemoteMachineDeprecated {
    /// Fields of v1beta1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub v1beta1: Option<RemoteMachineDeprecatedV1Beta1>,
}

/// Fields of v1beta1.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RemoteMachineDeprecatedV1Beta1 {
    /// Reason of a permanent failure. It stays empty, because failures are always retried.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure_reason: Option<String>,
    /// Message of a permanent failure. It stays empty, because failures are always retried.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure_message: Option<String>,
}

/// Spec of a template.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RemoteMachineTemplateSpec {
    /// Template for each RemoteMachine.
    pub template: RemoteMachineTemplateResource,
}

/// Metadata and spec of the RemoteMachines that are created from a template.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RemoteMachineTemplateResource {
    /// Labels and annotations of the RemoteMachines.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metadata: Option<TemplateMetadata>,
    /// Their spec.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub spec: Option<RemoteMachineTemplateResourceSpec>,
}

/// Spec of the RemoteMachines that are created from a template. Address, user and key come from the pool.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RemoteMachineTemplateResourceSpec {
    /// The pool from which hosts are taken: the PooledRemoteMachines with this `spec.pool`.
    pub pool: String,
    /// Namespace of the pool. Default: the same namespace. Another one needs a PoolGrant, and allows no `provisionJob`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("pattern" = NAMESPACE_PATTERN))]
    pub pool_namespace: Option<String>,
    /// Provisions the hosts by a Job instead of the built-in SSH client.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub provision_job: Option<ProvisionJob>,
    /// Time limits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timeouts: Option<Timeouts>,
    /// Whether a RemoteMachine can be deleted although its host could not be cleaned up. Default `Required`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub clean_up_policy: Option<CleanUpPolicy>,
}

/// Observed state of a RemoteMachineTemplate: what its hosts offer, for autoscalers that start from zero.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RemoteMachineTemplateStatus {
    /// The smallest `spec.capacity` of each resource in the pool. Empty if a host has none, or if `spec.nodeInfo`
    /// differs between hosts.
    #[serde(default, deserialize_with = "decode::quantity_map", skip_serializing_if = "BTreeMap::is_empty")]
    pub capacity: BTreeMap<String, Quantity>,
    /// Architecture and operating system of a host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node_info: Option<HostInfo>,
}

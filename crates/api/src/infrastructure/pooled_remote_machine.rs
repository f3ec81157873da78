//! PooledRemoteMachine: a host in a pool, from which RemoteMachines take their hosts.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::remote_machine::{HostInfo, HostKeyPolicy, HostKeysRef, JumpHost, RemoteMachineSpec, SshKeyRef};
use crate::{cel, decode, schema};

cluster_api::kind! {
    /// An existing host in a pool, from which RemoteMachines take their hosts.
    PooledRemoteMachine { group: "infrastructure.cluster.x-k8s.io", version: "v1beta2", kind: "PooledRemoteMachine", plural: "pooledremotemachines", spec: PooledRemoteMachineSpec, status: PooledRemoteMachineStatus }
}

/// A host and its pool.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = cel::pooled_remote_machine_spec)]
pub struct PooledRemoteMachineSpec {
    /// Name of the pool. RemoteMachines with the same `spec.pool` can take this host, if they are in the same namespace
    /// or have a PoolGrant.
    pub pool: String,
    /// Address of the host, and how to connect to it. These fields are copied to the RemoteMachine that takes the
    /// host, so later changes affect only the next one. For a RemoteMachine in another namespace they apply at once.
    pub machine: PooledHost,
    /// Failure domain of the host, such as its rack or site. A Machine gets a host of its own domain if one is free,
    /// and a K0sControlPlane spreads its Machines over the domains of its pool.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 256))]
    pub failure_domain: Option<String>,
    /// Resources of the host, at least `cpu` and `memory`, for autoscalers that start from zero. They are not
    /// checked against the host.
    #[serde(default, deserialize_with = "decode::quantity_map", skip_serializing_if = "BTreeMap::is_empty")]
    pub capacity: BTreeMap<String, Quantity>,
    /// Architecture and operating system of the host, for autoscalers that start from zero.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node_info: Option<HostInfo>,
}

/// Address of a host, and how to connect to it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = cel::pooled_host)]
pub struct PooledHost {
    /// IP address or DNS name of the host.
    pub address: String,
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
    pub ssh_key_ref: SshKeyRef,
    /// Commands that run on the host when its RemoteMachine is deleted, instead of the built-in clean-up. If they
    /// leave k0s installed, or if the list is empty, the host stays out of the pool until this object gets the
    /// annotation `k0smotron.io/mark-clean: "true"`. Commands that are added while the host is reserved run too, unless
    /// its RemoteMachine has some.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub clean_up_commands: Option<Vec<String>>,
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
}

impl PooledHost {
    /// The host's fields as the spec of a RemoteMachine, which has their defaults and their validation.
    pub fn to_spec(&self) -> RemoteMachineSpec {
        RemoteMachineSpec {
            address: Some(self.address.clone()),
            port: self.port,
            user: self.user.clone(),
            use_sudo: self.use_sudo,
            commands_as_script: self.commands_as_script,
            working_dir: self.working_dir.clone(),
            ssh_key_ref: Some(self.ssh_key_ref.clone()),
            clean_up_commands: self.clean_up_commands.clone(),
            host_key_policy: self.host_key_policy,
            host_keys: self.host_keys.clone(),
            host_keys_ref: self.host_keys_ref.clone(),
            jump_host: self.jump_host.clone(),
            ..RemoteMachineSpec::default()
        }
    }
}

/// Observed state of a PooledRemoteMachine.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PooledRemoteMachineStatus {
    /// The `metadata.generation` of the spec that this status is based on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// Whether the host is reserved for a RemoteMachine.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reserved: Option<bool>,
    /// The RemoteMachine for which the host is reserved. Name and namespace are empty while there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub machine_ref: Option<RemoteMachineRef>,
    /// Conditions of the PooledRemoteMachine.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<Condition>,
}

/// A reference to a RemoteMachine.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RemoteMachineRef {
    /// Its name.
    pub name: String,
    /// Its namespace.
    pub namespace: String,
    /// Its UID.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uid: Option<String>,
}

//! The smaller parts of an observation.

use std::collections::BTreeMap;

use k0s::{ClusterConfig, Version};
use kube::api::ApiResource;
use reconcile::{Entry, ObjectId};
use serde_json::Value;
use workload::ContentDigests;

use crate::observed;

/// The template of infrastructure machines.
#[derive(Clone)]
pub struct Template {
    pub resource: ApiResource,
    pub entry: std::sync::Arc<Entry<Value>>,
}

impl Template {
    pub fn is_remote(&self) -> bool {
        self.resource.kind == "RemoteMachineTemplate"
    }
}

/// The config or the infrastructure machine with the name of the Machine that is being created.
#[derive(Clone)]
pub struct Part {
    pub id: ObjectId,
    pub uid: String,
    /// The control plane owns it, and no Machine has taken it over.
    pub ours: bool,
    /// The part comes from a backup, and its Machine may still arrive.
    pub is_restored: bool,
    pub deleting: bool,
}

#[derive(Clone)]
pub struct InitLock {
    pub id: ObjectId,
    pub uid: String,
    pub machine: String,
}

/// Too few members of etcd answer.
#[derive(Clone, Debug)]
pub struct LostQuorum {
    /// The Machines whose etcd accepts connections. There are none if the manager cannot reach the hosts directly.
    pub survivors: Vec<String>,
}

/// What a valid spec asks for.
#[derive(Clone)]
pub struct Desired {
    /// The version, with its suffix.
    pub version: Version,
    /// What all controllers have in common.
    pub config: ClusterConfig,
    /// What is recorded as `ENDPOINT_SETTINGS`.
    pub settings_for: Option<Version>,
    /// The running ranges, if they take the place of those of the Cluster.
    pub kept_ranges: Option<k0s::Ranges>,
}

/// What matters of a MachineHealthCheck.
#[derive(Clone, PartialEq)]
pub struct HealthCheck {
    pub name: String,
    pub cluster: String,
    /// The values of the label that its selector names, whether to include or to exclude them.
    pub values: Vec<&'static str>,
}

/// Referenced content. Fields have their paths in a K0sControllerConfig.
#[derive(Clone, Default)]
pub struct Content {
    /// The digest of each field's content.
    pub present: BTreeMap<String, String>,
    /// A message for each of the other fields.
    pub unwatched: Vec<String>,
    /// What the bootstrap Secrets record, by the name of the Machine.
    pub rendered: BTreeMap<String, ContentDigests>,
}

/// A controller that is copied.
#[derive(Clone)]
pub struct Original {
    pub machine: String,
    /// The observation as it would be if the spec asked for that controller.
    pub observed: Box<observed::Observed>,
}

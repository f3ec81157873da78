//! A Machine of the control plane, with the objects that it refers to.

use std::net::IpAddr;
use std::sync::Arc;

use api::K0sControllerConfig;
use api::records::restart::{Outcome, Request};
use cluster_api::conditions::{HEALTH_CHECK_SUCCEEDED, OWNER_REMEDIATED, find, is_false};
use cluster_api::names::{
    ANNOTATION_CONTROL_PLANE_HOOK, ANNOTATION_PRE_TERMINATE_PREFIX, ANNOTATION_REMEDIATE_MACHINE,
};
use cluster_api::{Machine, MachineAddress};
use jiff::Timestamp;
use k0s::{ClusterConfig, Version};
use kube::ResourceExt;
use kube::api::ApiResource;
use membership::{JoinRecord, Mark};
use reconcile::{Entry, ObjectId};

use super::annotations;
use super::kept::{Config, Infrastructure};

pub use api::records::WORKER_ENABLED;

/// A Machine of the control plane. What it refers to is `None` if that is missing or cannot be read.
#[derive(Clone)]
pub struct OwnMachine {
    pub object: Arc<Machine>,
    pub config: Option<Arc<Entry<Config>>>,
    pub infrastructure: Option<Arc<Entry<Infrastructure>>>,
    /// The infrastructure machine was found, or is known not to exist.
    pub infrastructure_read: bool,
    /// The config was found, or is known not to exist.
    pub config_read: bool,
    /// The kind of the infrastructure machine.
    pub infrastructure_kind: Option<ApiResource>,
}

impl OwnMachine {
    pub fn name(&self) -> &str {
        self.object.metadata.name.as_deref().unwrap_or_default()
    }

    pub fn has(&self, annotation: &str) -> bool {
        self.object.annotations().contains_key(annotation)
    }

    pub fn annotation(&self, key: &str) -> Option<&str> {
        self.object.annotations().get(key).map(String::as_str)
    }

    pub fn created(&self) -> Timestamp {
        self.object.creation_timestamp().map_or_default(|time| time.0)
    }

    /// Whether [`Self::parts`] is complete.
    pub fn is_read(&self) -> bool {
        self.infrastructure_read && self.config_read
    }

    /// The Machine's infrastructure machine and its config, with their uids.
    pub fn parts(&self) -> impl Iterator<Item = (ObjectId, String)> + use<> {
        let id = |resource, name: &str| ObjectId {
            resource,
            namespace: self.object.namespace(),
            name: name.to_owned(),
        };
        let infrastructure = self.infrastructure_kind.clone().zip(self.infrastructure.as_ref());
        let infrastructure = infrastructure.map(|(kind, it)| (id(kind, it.name()), it.uid().to_owned()));
        let config_kind = ApiResource::erase::<K0sControllerConfig>(&());
        let config = self.config.as_ref().map(|it| (id(config_kind, it.name()), it.uid().to_owned()));
        infrastructure.into_iter().chain(config)
    }

    pub fn is_remote(&self) -> bool {
        self.object.spec.infrastructure_ref.kind == "RemoteMachine"
    }

    pub fn has_login(&self) -> bool {
        self.is_remote() && self.infrastructure.as_ref().is_some_and(|it| it.fact.has_login)
    }

    /// The last request for a restart over a login, and its outcome if there is one yet.
    pub fn restart(&self) -> Option<(Request, Option<Outcome>)> {
        let request = Request::of(self.object.annotations())?;
        let outcome = request.outcome(self.object.annotations());
        Some((request, outcome))
    }

    /// A RemoteMachine that is deleted stays until its controller has left.
    pub fn is_host_gone(&self) -> bool {
        self.infrastructure
            .as_ref()
            .map_or(self.infrastructure_read && !self.awaits_restore(), |it| it.deleting())
    }

    /// The Machine has had a host, but in this management cluster Cluster API has never seen its infrastructure machine.
    fn awaits_restore(&self) -> bool {
        let observed =
            self.object.status.as_ref().and_then(|it| it.initialization.as_ref()?.infrastructure_provisioned);
        self.object.spec.provider_id.is_some() && observed != Some(true) && !self.object.is_deleting()
    }

    /// A MachineHealthCheck that has its own template for remediation leaves `OwnerRemediated` unset.
    pub fn mark(&self) -> Option<Mark> {
        if self.has(ANNOTATION_REMEDIATE_MACHINE) {
            return Some(Mark::Forced);
        }
        let conditions = self.object.conditions();
        let check = find(conditions, HEALTH_CHECK_SUCCEEDED).filter(|check| check.status == "False")?;
        (is_false(conditions, OWNER_REMEDIATED) && !self.lacks_only_a_node())
            .then_some(Mark::Failed(check.last_transition_time.0))
    }

    /// Whether a health check waits for the Node of a controller that has joined and has no kubelet. Each replacement
    /// would fail in the same way.
    pub fn lacks_only_a_node(&self) -> bool {
        let check = find(self.object.conditions(), HEALTH_CHECK_SUCCEEDED);
        check.is_some_and(|it| it.reason == "NodeStartupTimeout")
            && !self.has_kubelet()
            && matches!(self.record(), JoinRecord::Joined(_))
    }

    /// The Machine is deleted and no longer held, so it only waits for the clean-up of its host, which may never end.
    pub fn is_released(&self) -> bool {
        self.object.is_deleting() && !self.has(ANNOTATION_CONTROL_PLANE_HOOK)
    }

    /// A login or a download may fail for hours and then succeed, so the time to join begins again when k0s is started.
    pub fn record(&self) -> JoinRecord {
        let started = self.infrastructure.as_ref().and_then(|it| it.fact.bootstrapped);
        match (annotations::record(self.object.annotations()), started) {
            (JoinRecord::Joining(since), Some(started)) => JoinRecord::Joining(since.max(started)),
            (record, _) => record,
        }
    }

    /// The Machine is deleted and held, and its RemoteMachine may start k0s at any moment.
    pub fn is_held_while_starting(&self) -> bool {
        let unread = !self.infrastructure_read && self.is_remote();
        let bootstrapping = self.infrastructure.as_ref().map_or(unread, |it| it.fact.bootstrapping);
        bootstrapping && self.object.is_deleting() && self.has(ANNOTATION_CONTROL_PLANE_HOOK)
    }

    pub fn version(&self) -> Option<Version> {
        let given: Version = self.object.spec.version.as_ref()?.parse().ok()?;
        Some(self.adopted_as(&given).unwrap_or_else(|| given.completed()))
    }

    /// The k0s configuration with which it was created.
    pub fn k0s_config(&self) -> Option<&ClusterConfig> {
        self.config.as_ref()?.fact.k0s.as_ref()
    }

    pub fn has_kubelet(&self) -> bool {
        self.object.labels().get(WORKER_ENABLED).is_some_and(|value| value == "true")
    }

    /// Cluster API copies addresses to the Machine only when its host is provisioned.
    pub fn addresses(&self) -> impl Iterator<Item = &MachineAddress> {
        self.object.addresses().iter().chain(self.infrastructure.iter().flat_map(|it| &it.fact.addresses))
    }

    /// The address under which etcd probably knows it.
    pub fn peer_address(&self) -> Option<IpAddr> {
        let all =
            self.addresses().filter_map(|it| Some((it.type_ != "InternalIP", it.address.parse().ok()?)));
        all.min_by_key(|(external, _)| *external).map(|(_, address)| address)
    }

    /// A RemoteMachine publishes its addresses before it runs a command. Other providers promise no such thing.
    pub fn can_join(&self) -> bool {
        let spec = &self.object.spec;
        let without_host = self.is_remote()
            && self.infrastructure_read
            && spec.provider_id.is_none()
            && self.addresses().next().is_none();
        self.object.data_secret_name().is_some() && !without_host
    }

    /// Nothing shows that another provider has ever had a host for it. That alone does not prove that there is none.
    pub fn shows_no_host(&self) -> bool {
        !self.is_remote()
            && matches!(self.record(), JoinRecord::None | JoinRecord::Joining(_))
            && self.object.spec.provider_id.is_none()
            && self.addresses().next().is_none()
            && self.infrastructure.as_ref().is_some_and(|it| !it.fact.shows_host)
    }

    /// Why its provider has failed to create a host (I-41).
    pub fn refusal(&self) -> Option<&str> {
        self.infrastructure.as_ref()?.fact.refusal.as_deref().filter(|_| self.shows_no_host())
    }

    /// The Machine's RemoteMachine has not touched the host, and will not because the Machine is deleted.
    pub fn will_not_start(&self) -> bool {
        let confirmed = self.infrastructure.as_ref().is_some_and(|it| it.fact.knows_of_deletion);
        self.object.is_deleting() && !self.can_join() && confirmed
    }

    /// A pre-terminate hook of somebody else. It goes first, because it may need the controller.
    pub fn other_hook(&self) -> Option<&String> {
        let mut keys = self.object.annotations().keys();
        keys.find(|key| {
            key.starts_with(ANNOTATION_PRE_TERMINATE_PREFIX) && *key != ANNOTATION_CONTROL_PLANE_HOOK
        })
    }
}

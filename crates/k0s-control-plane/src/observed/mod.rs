//! Everything that a decision looks at, as plain data.

pub mod annotations;
mod facts;
pub mod kept;
mod machine;
pub mod patch;
mod refusal;

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;

use api::K0sControlPlane;
use api::records::CLUSTER_ID;
use cluster_api::{Cluster, Machine, ValidationError};
use jiff::Timestamp;
use k0s::{ControlNodeFact, Controllers, Version};
use kube::ResourceExt;
use membership::JoinRecord;
use reconcile::Entry;
use workload::{PushState, Reach, keys};

use crate::{adoption, encryption, etcd, restore, tunnel};

pub use facts::{Content, Desired, HealthCheck, InitLock, LostQuorum, Original, Part, Template};
pub use machine::{OwnMachine, WORKER_ENABLED};

pub const GROUP: &str = "controlplane.cluster.x-k8s.io";
pub const KIND: &str = "K0sControlPlane";
pub const FINALIZER: &str = "k0s.controlplane.cluster.x-k8s.io";

/// The facts of a reconcile.
#[derive(Clone)]
pub struct Observed {
    pub object: Arc<K0sControlPlane>,
    pub errors: Vec<ValidationError>,
    pub now: Timestamp,
    pub seed: u64,
    /// The Cluster whose control plane this is.
    pub cluster: Option<Cluster>,
    /// `None` if there are errors, or the Cluster has no endpoint.
    pub desired: Option<Desired>,
    pub machines: Vec<OwnMachine>,
    /// Control plane Machines of the Cluster that this control plane does not own.
    pub others: Vec<Arc<Machine>>,
    /// The number of worker Machines and MachinePools, counted only during a deletion or for a tunnel.
    pub workers: usize,
    /// The MachineHealthChecks of the Cluster.
    pub health_checks: Vec<HealthCheck>,
    pub secrets: keys::KeyFacts,
    pub keys: keys::Verdict,
    pub keyring: encryption::facts::Facts,
    pub adoption: adoption::facts::Facts,
    pub joins: etcd::facts::Facts,
    pub content: Content,
    pub restore: restore::stored::Facts,
    pub before: snapshot_client::before::Facts,
    pub tunnel: tunnel::stored::Facts,
    pub template: Result<Template, String>,
    pub parts: Vec<Part>,
    /// What a new Machine would lack. It is read only when one is due.
    pub missing: Option<(cluster_api::Reason, String)>,
    /// The init lock is read only while it may have to be released.
    pub init_lock: Option<InitLock>,
    /// The init lock's metadata, at any time.
    pub cached_lock: Option<Arc<Entry<()>>>,
    /// `None` inside while the watches begin.
    pub workload: Reach<Option<Controllers>>,
    /// Why the endpoint does not answer. It is asked only while the kubeconfig has a former one.
    pub new_endpoint_problem: Option<String>,
    pub lost_quorum: Option<LostQuorum>,
    /// The kubelets of the workload cluster. They are read only when a step raises the minor version.
    pub kubelets: Vec<k0s::Kubelet>,
    pub push: PushState,
    /// What the health checks have found, while they run.
    pub health: Option<health::Findings>,
    /// What a lost controller is replaced by while the spec is unusable. It is read only when that is due.
    pub original: Option<Result<Original, String>>,
    /// The change with which a controller has just restarted. It is read only then.
    pub applied_change: Option<api::records::restart::Change>,
    /// Why this manager takes nothing over now.
    pub take_over_blocker: Option<String>,
}

impl Observed {
    /// Before anything else is read.
    pub fn new(object: Arc<K0sControlPlane>, now: Timestamp) -> Self {
        Self {
            restore: restore::stored::Facts::of(&object),
            object,
            errors: Vec::new(),
            now,
            seed: 0,
            cluster: None,
            desired: None,
            machines: Vec::new(),
            others: Vec::new(),
            workers: 0,
            health_checks: Vec::new(),
            secrets: keys::KeyFacts::default(),
            keys: keys::Verdict::default(),
            keyring: encryption::facts::Facts::default(),
            adoption: adoption::facts::Facts::default(),
            joins: etcd::facts::Facts::default(),
            content: Content::default(),
            before: snapshot_client::before::Facts::default(),
            tunnel: tunnel::stored::Facts::default(),
            template: Err(String::new()),
            parts: Vec::new(),
            missing: None,
            init_lock: None,
            cached_lock: None,
            workload: Reach::No("no controller has started".to_owned()),
            new_endpoint_problem: None,
            lost_quorum: None,
            kubelets: Vec::new(),
            push: PushState::default(),
            health: None,
            original: None,
            applied_change: None,
            take_over_blocker: None,
        }
    }

    pub fn namespace(&self) -> &str {
        self.object.metadata.namespace.as_deref().unwrap_or_default()
    }

    pub fn cluster_name(&self) -> &str {
        cluster_api::cluster_name(&self.object.metadata).unwrap_or_default()
    }

    pub fn is_deleting(&self) -> bool {
        self.object.metadata.deletion_timestamp.is_some()
    }

    /// The driver knows that only from its cache.
    pub fn is_paused(&self) -> bool {
        self.cluster.as_ref().is_some_and(Cluster::paused)
    }

    pub fn controllers(&self) -> Option<&Controllers> {
        self.workload.yes()?.as_ref()
    }

    pub fn control_node(&self, name: &str) -> Option<&ControlNodeFact> {
        self.controllers()?.control_nodes.iter().find(|node| node.name == name)
    }

    pub fn machine(&self, name: &str) -> Option<&OwnMachine> {
        self.machines.iter().find(|machine| machine.name() == name)
    }

    /// The addresses at which the manager may reach a host. Those behind a tunnel are in another network.
    pub fn direct_addresses(&self, machine: &OwnMachine) -> impl Iterator<Item = IpAddr> + use<> {
        let is_direct = self.object.spec.k0s_config_spec.tunnel().is_none();
        let addresses: BTreeSet<IpAddr> =
            machine.addresses().filter_map(|it| it.address.parse().ok()).collect();
        addresses.into_iter().filter(move |address| is_direct && !workload::is_local(*address))
    }

    /// Whether any controller has a kubelet, or new ones get one.
    pub fn has_kubelets(&self) -> bool {
        k0s::is_workerish(&self.object.spec.k0s_config_spec.words())
            || self.machines.iter().any(OwnMachine::has_kubelet)
    }

    /// The Machines that have joined and not left, also those that were released without a leave.
    pub fn voters(&self) -> impl Iterator<Item = &OwnMachine> + Clone {
        self.machines.iter().filter(|machine| matches!(machine.record(), JoinRecord::Joined(_)))
    }

    /// The voters whose hosts stay.
    pub fn joined(&self) -> impl Iterator<Item = &OwnMachine> + Clone {
        self.voters().filter(|machine| !machine.is_released())
    }

    /// Whether new controllers join. Cluster API is never told that a restore has reset this.
    pub fn is_founded(&self) -> bool {
        self.is_initialized() && !self.awaits_founder()
    }

    /// Any one of these records is enough, because each of them can be lost (I-6).
    pub fn is_initialized(&self) -> bool {
        let own =
            self.object.status.as_ref().and_then(|it| it.initialization.as_ref()?.control_plane_initialized);
        let cluster = self.cluster.as_ref();
        own == Some(true)
            || cluster
                .is_some_and(|it| it.control_plane_initialized() || it.annotations().contains_key(CLUSTER_ID))
            || self
                .machines
                .iter()
                .any(|machine| matches!(machine.record(), JoinRecord::Joined(_) | JoinRecord::Left))
    }

    /// The version that runs, which need not be that of the Machine if k0s was installed before.
    pub fn running_version(&self, machine: &OwnMachine) -> Option<Version> {
        self.control_node(machine.name())
            .and_then(|node| node.version.parse().ok())
            .or_else(|| machine.version())
    }
}

pub fn machines_of_go(observed: &Observed) -> impl Iterator<Item = &OwnMachine> {
    observed.machines.iter().filter(|it| takeover::machines::is_of_go(&it.object))
}

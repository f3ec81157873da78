//! Everything that a decision looks at, and the reads that find it out.

mod creation;
mod facts;
pub mod kept;
mod machine;
mod outage;

use std::sync::Arc;

use api::{K0sControlPlane, K0sControllerConfig};
use cluster_api::names::LABEL_CLUSTER_NAME;
use cluster_api::{Cluster, ContractVersionedObjectReference as Reference, Machine, ValidationError};
use jiff::Timestamp;
use k0s::{ControlNodeFact, Controllers};
use kube::{Resource, ResourceExt};
use membership::Record;
use reconcile::{Entry, Key, Lookup, Reads, Reconcile, Referred, Served};
use workload::{PushState, Reach, keys};

pub use creation::{InitLock, Part, Template};
pub use machine::{OwnMachine, WORKER_ENABLED};
pub use outage::LostQuorum;

use crate::annotations::UNHEALTHY_SINCE;
use crate::config::Desired;
use crate::label::HealthCheck;
use crate::{ControlPlanes, GROUP, KIND, adoption, content, objects, recovery, tunnel};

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
    pub adoption: adoption::Facts,
    pub content: content::Facts,
    pub recovery: recovery::Facts,
    pub tunnel: tunnel::Facts,
    pub template: Result<Template, String>,
    pub parts: Vec<Part>,
    /// What a new Machine would lack. It is read only when one is due.
    pub missing: Option<String>,
    /// It is read only while it may have to be released.
    pub init_lock: Option<InitLock>,
    /// Its metadata, at any time.
    pub cached_lock: Option<Arc<Entry<()>>>,
    /// `None` inside while the watches begin.
    pub workload: Reach<Option<Controllers>>,
    pub lost_quorum: Option<LostQuorum>,
    pub push: PushState,
}

impl Observed {
    /// Before anything else is read.
    pub fn new(object: Arc<K0sControlPlane>, now: Timestamp) -> Self {
        Self {
            recovery: recovery::Facts::of(&object),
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
            adoption: adoption::Facts::default(),
            content: content::Facts::default(),
            tunnel: tunnel::Facts::default(),
            template: Err(String::new()),
            parts: Vec::new(),
            missing: None,
            init_lock: None,
            cached_lock: None,
            workload: Reach::No("no controller has started".to_owned()),
            lost_quorum: None,
            push: PushState::default(),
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

    /// Whether any controller has a kubelet, or new ones get one.
    pub fn has_kubelets(&self) -> bool {
        k0s::is_workerish(&self.object.spec.k0s_config_spec.words())
            || self.machines.iter().any(OwnMachine::has_kubelet)
    }

    /// The Machines that have joined and not left, also those that were released without a leave.
    pub fn voters(&self) -> impl Iterator<Item = &OwnMachine> {
        self.machines.iter().filter(|machine| matches!(machine.record(), Record::Joined(_)))
    }

    /// The voters whose hosts stay.
    pub fn joined(&self) -> impl Iterator<Item = &OwnMachine> {
        self.voters().filter(|machine| !machine.is_released())
    }
}

/// Every read of a reconcile.
pub async fn observe(
    controller: &ControlPlanes,
    reconcile: &Reconcile<K0sControlPlane>,
) -> anyhow::Result<Observed> {
    let object = &reconcile.object;
    let mut observed = Observed::new(object.clone(), reconcile.now);
    (observed.errors, observed.seed) = (reconcile.errors.clone(), reconcile.seed);
    if let Some(owner) = cluster_api::cluster_owner(&object.metadata) {
        let cluster =
            reconcile.get_here(&controller.clusters, owner.name).await?.map(|entry| entry.fact.clone());
        observed.cluster = cluster.filter(|cluster| {
            cluster.spec.control_plane_ref.as_ref().is_some_and(|it| it.is(GROUP, KIND, &reconcile.key.name))
        });
    }
    read_machines(controller, reconcile, &mut observed).await?;
    let Some(cluster) = observed.cluster.clone().filter(|_| !observed.is_deleting()) else {
        controller.workloads.forget(&reconcile.key, &controller.wake);
        return Ok(observed);
    };
    let key = Key::of(&cluster);
    observed.tunnel = controller.tunnels.objects(&controller.client, &observed).await?;
    if observed.errors.is_empty() {
        observed.desired = Desired::of(&observed);
        observed.template = creation::template(controller, reconcile).await;
        observed.content = controller.content.observe(reconcile, &observed.machines).await?;
    }
    if let Served::Yes(checks) = controller.health_checks.now() {
        let all = checks.list(&key.namespace, &[]);
        observed.health_checks =
            all.iter().map(|it| &it.fact).filter(|it| it.cluster == key.name).cloned().collect();
    }
    observed.cached_lock =
        controller.init_locks.get(&Key::new(&*key.namespace, api::records::init_lock(&key.name)));
    observed.parts = creation::parts(controller, reconcile).await?;
    let mut pushed = object.status.as_ref().and_then(|status| status.dynamic_config.as_ref());
    if observed.awaits_founder() {
        // The Snapshot brings back the configuration of its time.
        pushed = None;
        controller.pushes.forget(&reconcile.key);
    }
    observed.push = controller.pushes.observe(&reconcile.key, pushed.map(|pushed| pushed.digest.as_str()));
    if observed.is_founded() || observed.machines.iter().any(OwnMachine::can_join) {
        controller.workloads.fall_back_to(&key, &observed.dropped_api_servers()).await?;
        observed.workload = read_workload(controller, reconcile, &key).await?;
        adoption::name_control_nodes(&mut observed);
        recovery::hide_strangers(&mut observed);
    } else {
        observed.init_lock = creation::lock(&controller.client, &key.namespace, &key.name).await?;
    }
    observed.tunnel.clients_have_moved = tunnel::clients_have_moved(controller, &observed).await?;
    read_keys(controller, reconcile, &mut observed, &cluster).await?;
    adoption::observe(controller, &mut observed, &key).await?;
    observed.recovery = recovery::observe(controller, reconcile, &observed).await?;
    let facts = observed.facts();
    observed.lost_quorum = outage::lost_quorum(controller, &observed, &facts, &key).await?;
    let step = membership::decide(&facts);
    observed.tunnel.clients = tunnel::clients(controller, &observed, &step).await?;
    if step.needs_new_machine() || observed.recovery.record.run_in(recovery::Phase::Checked).is_some() {
        observed.missing = creation::missing_reference(controller, &observed).await?;
    }
    Ok(observed)
}

/// This follows the workload cluster, because the kubeconfig depends on whether the endpoint answers.
async fn read_keys(
    controller: &ControlPlanes,
    reconcile: &Reconcile<K0sControlPlane>,
    observed: &mut Observed,
    cluster: &Cluster,
) -> anyhow::Result<()> {
    let plain = objects::wanted_keys(observed, cluster);
    let for_users = tunnel::for_users(observed, plain.clone());
    let further = for_users.iter().flat_map(keys::Wanted::kubeconfig_secrets).collect();
    let secrets = controller.keys.observe(reconcile, &plain.cluster, further).await?;
    observed.keys = keys::check_only(
        adoption::needed_keys(observed),
        &tunnel::for_cluster_api(observed, plain),
        &secrets,
        reconcile.now,
    );
    observed.tunnel.keys = for_users.map(|it| keys::check(&it, &secrets, reconcile.now)).unwrap_or_default();
    observed.secrets = secrets;
    Ok(())
}

async fn read_machines(
    controller: &ControlPlanes,
    reconcile: &Reconcile<K0sControlPlane>,
    observed: &mut Observed,
) -> anyhow::Result<()> {
    let label = cluster_api::cluster_name(&reconcile.object.metadata).map(|name| (LABEL_CLUSTER_NAME, name));
    let all = reconcile.list_here(&controller.machines, label.as_slice()).await?;
    if (observed.is_deleting() || observed.object.spec.k0s_config_spec.tunnel().is_some()) && label.is_some()
    {
        observed.workers = all.iter().filter(|entry| entry.fact.is_none()).count()
            + reconcile.list_here(&controller.machine_pools, label.as_slice()).await?.len();
    }
    let mut cached = reconcile.clone();
    cached.reads = Reads::Cached;
    for object in all.iter().filter_map(|entry| entry.fact.clone()) {
        if objects::controller_of(&object).map(|owner| &owner.uid) != reconcile.object.metadata.uid.as_ref() {
            observed.others.push(object);
            continue;
        }
        // Its host decides whether a Machine that has not joined or is unhealthy may go. Nothing else needs a live read.
        let recorded = object.annotations();
        let in_doubt =
            !recorded.contains_key(api::records::JOINED_AT) || recorded.contains_key(UNHEALTHY_SINCE);
        let stays = !object.is_deleting() && !observed.is_deleting();
        let reads = if in_doubt && !observed.is_deleting() { reconcile } else { &cached };
        let config = match &object.spec.bootstrap.config_ref {
            Some(it) => confirmed(&controller.configs, &cached, &config_named(&it.name), stays).await,
            None => Lookup::Absent,
        };
        let infrastructure =
            confirmed(&controller.infrastructure, reads, &object.spec.infrastructure_ref, stays).await;
        observed.machines.push(OwnMachine {
            infrastructure_kind: controller.infrastructure.resource(&object.spec.infrastructure_ref),
            object,
            config_read: is_read(&config),
            config: found(config),
            infrastructure_read: is_read(&infrastructure),
            infrastructure: found(infrastructure),
        });
    }
    Ok(())
}

/// An object that `should_exist` counts as gone only if the API server says so. A cache may simply lack it (I-5).
async fn confirmed<F: Clone + Send + Sync + 'static>(
    objects: &Referred<F>,
    reconcile: &Reconcile<K0sControlPlane>,
    reference: &Reference,
    should_exist: bool,
) -> Lookup<F> {
    match objects.get(reconcile, reference).await {
        Lookup::Absent if should_exist && reconcile.reads == Reads::Cached => {
            let mut live = reconcile.clone();
            live.reads = Reads::Live;
            objects.get(&live, reference).await
        }
        lookup => lookup,
    }
}

fn is_read<F>(lookup: &Lookup<F>) -> bool {
    matches!(lookup, Lookup::Found(..) | Lookup::Absent)
}

fn found<F>(lookup: Lookup<F>) -> Option<Arc<Entry<F>>> {
    if let Lookup::Found(_, entry) = lookup { Some(entry) } else { None }
}

fn config_named(name: &str) -> Reference {
    let (api_group, kind) = (K0sControllerConfig::group(&()).into(), K0sControllerConfig::kind(&()).into());
    Reference { api_group, kind, name: name.to_owned() }
}

async fn read_workload(
    controller: &ControlPlanes,
    reconcile: &Reconcile<K0sControlPlane>,
    cluster: &Key,
) -> anyhow::Result<Reach<Option<Controllers>>> {
    let workloads = &controller.workloads;
    let workload = match workloads.of(cluster, false).await? {
        Reach::Yes(workload) => workload,
        Reach::No(why) => return Ok(Reach::No(why)),
    };
    Ok(match workloads.follow_controllers(&workload, &reconcile.key, &controller.wake) {
        Reach::Yes(Some(_)) if reconcile.reads == Reads::Live => {
            workloads.read_controllers(&workload).await.map(Some)
        }
        watched => watched,
    })
}

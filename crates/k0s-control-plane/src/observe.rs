//! The reads of a reconcile.

use std::sync::Arc;

use api::{K0sControlPlane, K0sControllerConfig};
use cluster_api::names::LABEL_CLUSTER_NAME;
use cluster_api::{Cluster, ContractVersionedObjectReference as Reference};
use k0s::Controllers;
use kube::{Resource, ResourceExt};
use reconcile::{Entry, Key, Lookup, Reads, Reconcile, Referred, Served};
use workload::{Reach, keys};

use crate::adoption::facts::name_control_nodes;
use crate::adoption::{self, needed_keys};
use crate::etcd::observe::{joins, outage};
use crate::observed::annotations::UNHEALTHY_SINCE;
use crate::observed::{Desired, GROUP, KIND, Observed, OwnMachine};
use crate::restore::stored::Phase;
use crate::restore::{self, hide_strangers};
use crate::rollout::{restarts, update_checks};
use crate::scaling::observe::original;
use crate::scaling::{self, repair};
use crate::tunnel::{self, for_users};
use crate::{ControlPlanes, encryption, endpoint, health, resources};

/// The reads that no step depends on. They give the facts about the members, unless the Cluster is missing or the control
/// plane is being deleted.
pub async fn observe(
    controller: &ControlPlanes,
    reconcile: &Reconcile<K0sControlPlane>,
) -> anyhow::Result<(Observed, Option<membership::Facts>)> {
    let object = &reconcile.object;
    let mut observed = Observed::new(object.clone(), reconcile.now);
    (observed.errors, observed.seed) = (reconcile.errors.clone(), reconcile.seed);
    observed.take_over_blocker = controller.context.take_over_blocker();
    if let Some(owner) = cluster_api::cluster_owner(&object.metadata) {
        let cluster =
            reconcile.get_here(&controller.clusters, owner.name).await?.map(|entry| entry.fact.clone());
        observed.cluster = cluster.filter(|cluster| {
            cluster.spec.control_plane_ref.as_ref().is_some_and(|it| it.is(GROUP, KIND, &reconcile.key.name))
        });
    }
    read_machines(controller, reconcile, &mut observed).await?;
    observed.before = controller.snapshots.before(&**object, object.spec.backup.as_ref()).await;
    Box::pin(encryption::observe::observe(controller, reconcile, &mut observed)).await?;
    let Some(cluster) = observed.cluster.clone().filter(|_| !observed.is_deleting()) else {
        controller.workloads.forget(&reconcile.key, &controller.wake);
        controller.monitors.forget(&reconcile.key);
        return Ok((observed, None));
    };
    let key = Key::of(&cluster);
    observed.tunnel = controller.tunnels.objects(&controller.client, &observed).await?;
    if observed.errors.is_empty() {
        observed.desired = Desired::of(&observed);
        observed.template = scaling::observe::template(controller, reconcile).await;
        observed.content = controller.content.observe(reconcile, &observed.machines).await?;
    }
    if let Served::Yes(checks) = controller.health_checks.listed().await {
        let all = checks.list(&key.namespace, &[]);
        observed.health_checks =
            all.iter().map(|it| &it.fact).filter(|it| it.cluster == key.name).cloned().collect();
    }
    observed.cached_lock =
        controller.init_locks.get(&Key::new(&*key.namespace, api::records::init_lock(&key.name)));
    if let Some((machine, request)) = restarts::completed(&observed).filter(|(_, it)| it.config.is_some()) {
        let name = api::records::restart::secret(machine.name());
        let secret = reconcile::read_secret(&controller.client, &key.namespace, &name).await?;
        observed.applied_change = secret.and_then(|it| request.change(&it.data?));
    }
    observed.parts = scaling::observe::parts(controller, reconcile).await?;
    let mut pushed = object.status.as_ref().and_then(|status| status.dynamic_config.as_ref());
    if observed.awaits_founder() {
        // The Snapshot brings back the configuration of its time.
        pushed = None;
        controller.pushes.forget(&reconcile.key);
    }
    observed.push = controller.pushes.observe(&reconcile.key, pushed.map(|pushed| pushed.digest.as_str()));
    if observed.is_founded() || observed.machines.iter().any(OwnMachine::can_join) {
        controller.workloads.fall_back_to(&key, &observed.direct_api_servers()).await?;
        observed.workload = read_workload(controller, reconcile, &key).await?;
        name_control_nodes(&mut observed);
        hide_strangers(&mut observed);
    } else {
        observed.init_lock = scaling::observe::lock(&controller.client, &key.namespace, &key.name).await?;
    }
    observed.health = controller.monitors.follow(&reconcile.key, health::subject(&observed), reconcile.now);
    observed.tunnel.clients_have_moved = tunnel::observe::clients_have_moved(controller, &observed).await?;
    observed.new_endpoint_problem =
        Box::pin(endpoint::observe::problem(controller, &observed, &cluster)).await?;
    read_keys(controller, reconcile, &mut observed, &cluster).await?;
    adoption::observe::observe(controller, &mut observed, &key).await?;
    observed.restore = restore::observe::observe(controller, reconcile, &observed).await?;
    Box::pin(joins::observe(controller, &mut observed, (&reconcile.key, &key))).await?;
    let facts = observed.facts();
    observed.lost_quorum = Box::pin(outage::lost_quorum(controller, &observed, &facts, &key)).await?;
    Ok((observed, Some(facts)))
}

/// The reads that only the next step about the members needs.
pub async fn for_step(
    controller: &ControlPlanes,
    reconcile: &Reconcile<K0sControlPlane>,
    observed: &mut Observed,
    (facts, step): (&membership::Facts, &membership::Step),
) -> anyhow::Result<()> {
    let Some(key) = observed.cluster.as_ref().map(Key::of) else { return Ok(()) };
    observed.tunnel.clients = tunnel::observe::clients(controller, observed, step).await?;
    if update_checks::raises_minor(observed, step) {
        observed.kubelets = Box::pin(read_kubelets(controller, &key)).await?;
    }
    let is_repairing = observed.errors.is_empty() && repair::recorded_size(observed).is_some();
    if step.needs_new_machine() || is_repairing || observed.restore.record.run_in(Phase::Checked).is_some() {
        observed.missing = scaling::observe::missing_reference(controller, observed).await?;
        observed.adoption.lacks_cluster_config =
            Box::pin(adoption::observe::lacks_cluster_config(controller, observed, &key)).await?;
    }
    Box::pin(original::observe(controller, reconcile, observed, facts)).await?;
    Ok(())
}

/// This follows the workload cluster, because the kubeconfig depends on whether the endpoint answers.
async fn read_keys(
    controller: &ControlPlanes,
    reconcile: &Reconcile<K0sControlPlane>,
    observed: &mut Observed,
    cluster: &Cluster,
) -> anyhow::Result<()> {
    let plain = resources::desired_keys(observed, cluster);
    let for_users = for_users(observed, plain.clone());
    let further = for_users.iter().flat_map(keys::DesiredKeys::kubeconfig_secrets).collect();
    let secrets = controller.keys.observe(reconcile, &plain.cluster, further).await?;
    observed.keys =
        keys::check(needed_keys(observed), &endpoint::kubeconfig(observed, plain), &secrets, reconcile.now);
    observed.tunnel.keys =
        for_users.map_or_default(|it| keys::check(&keys::Purpose::ALL, &it, &secrets, reconcile.now));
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
        if resources::controller_of(&object).map(|owner| &owner.uid) != reconcile.object.metadata.uid.as_ref()
        {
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

pub(crate) fn config_named(name: &str) -> Reference {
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

/// They only lead to a warning, so a cluster that does not list its Nodes has none.
async fn read_kubelets(controller: &ControlPlanes, cluster: &Key) -> anyhow::Result<Vec<k0s::Kubelet>> {
    let Reach::Yes(workload) = controller.workloads.of(cluster, false).await? else { return Ok(Vec::new()) };
    let nodes = workload.nodes().await.required().unwrap_or_default().into_iter();
    Ok(nodes
        .filter_map(|node| {
            Some(k0s::Kubelet { version: node.kubelet_version.parse().ok()?, node: node.name })
        })
        .collect())
}

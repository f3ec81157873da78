//! What is more than a write to the management cluster. Each action can be repeated.

use anyhow::Context as _;
use api::K0sControlPlane;
use api::records::CLUSTER_ID;
use cluster_api::Cluster;
use kube::ResourceExt;
use membership::Members;
use reconcile::{Key, ObjectId, Reconcile, part_of};
use serde_json::json;
use workload::{WorkloadCluster, keys};

use crate::observe::Observed;
use crate::{ControlPlanes, objects};

/// Objects of the workload cluster are given by the name of their Machine, and taken from the live observation.
#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    Keys(keys::Action),
    PushConfig,
    RecordClusterId,
    /// Ask a member to leave, or withdraw the request.
    SetLeave(String, bool),
    SignalLeave(String),
    DeleteControlNode(String),
    /// This is the name of the lease.
    DeleteLease(String),
    /// Delete EtcdMember, lease and ControlNode.
    CleanUp(String),
}

pub async fn act(
    controller: &ControlPlanes,
    reconcile: &Reconcile<K0sControlPlane>,
    observed: &Observed,
    action: &Action,
) -> anyhow::Result<bool> {
    let cluster = observed.cluster.as_ref().context("the control plane has no Cluster")?;
    let key = Key::of(cluster);
    let workload = || async { controller.workloads.of(&key, false).await?.required() };
    let facts = observed.facts();
    let members = || Members::of(&facts).context("the members of etcd are not known");
    let control_node = |name: &str| {
        let mut all = observed.controllers().into_iter().flat_map(|shown| &shown.control_nodes);
        all.find(|node| node.name == name).with_context(|| format!("there is no ControlNode {name}"))
    };
    match action {
        Action::Keys(action) => {
            return controller.keys.act(reconcile, &objects::wanted_keys(observed, cluster), action).await;
        }
        Action::RecordClusterId => {
            let id = format!("kube-system:{}", workload().await?.uid().await.required()?);
            let what = ObjectId::of::<Cluster>(&key.namespace, &key.name);
            let mut part = part_of(&what, &cluster.uid().unwrap_or_default(), json!({}));
            part.annotations_mut().insert(CLUSTER_ID.to_owned(), id);
            return reconcile.apply(&part).await;
        }
        Action::PushConfig => {
            let part = observed.desired.as_ref().context("the spec is invalid")?.config.dynamic_part();
            controller.pushes.push(&reconcile.key, &workload().await?, part, reconcile.now).await;
        }
        Action::SetLeave(name, leave) => {
            let member = members()?.named(name).and_then(|one| one.member);
            let member = member.with_context(|| format!("Machine {name} has no EtcdMember"))?;
            workload().await?.set_leave(member, *leave, reconcile.now).await.required()?;
        }
        Action::SignalLeave(name) => workload().await?.signal_leave(control_node(name)?).await.required()?,
        Action::DeleteControlNode(name) => {
            workload().await?.delete_control_node(control_node(name)?).await.required()?;
        }
        Action::DeleteLease(name) => {
            let lease =
                observed.controllers().and_then(|shown| shown.leases.iter().find(|it| it.name == *name));
            let lease = lease.with_context(|| format!("there is no lease {name}"))?;
            workload().await?.delete_lease(lease).await.required()?;
        }
        Action::CleanUp(name) => clean_up(&workload().await?, &members()?, name).await?,
    }
    Ok(true)
}

/// k0s gets stuck on a member without a lease, so the member goes first. The ControlNode goes last, because after a
/// crash the lease is found by the host name in it.
async fn clean_up(workload: &WorkloadCluster, members: &Members<'_>, name: &str) -> anyhow::Result<()> {
    let Some(former) = members.named(name) else { return Ok(()) };
    if let Some(member) = former.member {
        workload.delete_member(member).await.required()?;
    }
    // A lease may have the name of a host, which a successor may have too.
    let users = members.controllers.iter().filter(|one| one.lease == former.lease).count();
    if let Some(lease) = former.lease.filter(|_| users == 1) {
        workload.delete_lease(lease).await.required()?;
    }
    if let Some(node) = former.control_node {
        workload.delete_control_node(node).await.required()?;
    }
    Ok(())
}

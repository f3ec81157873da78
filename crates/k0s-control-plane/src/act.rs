//! What is more than a write to the management cluster. Each action can be repeated.

use std::time::Duration;

use anyhow::Context as _;
use api::K0sControlPlane;
use api::records::CLUSTER_ID;
use cluster_api::Cluster;
use k0s::PeerFact;
use kube::ResourceExt;
use membership::{Members, Orphan, Role};
use reconcile::{Key, ObjectId, Reconcile, part_of};
use serde_json::json;
use workload::WorkloadCluster;

use crate::action::Action;
use crate::etcd::observe::joins;
use crate::observed::Observed;
use crate::rollout::in_place;
use crate::{ControlPlanes, certificates, endpoint, health, resources, restore, tunnel};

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
        observed.stored_control_node(name).with_context(|| format!("there is no ControlNode {name}"))
    };
    match action {
        Action::Keys(action) => {
            let desired = endpoint::kubeconfig(observed, resources::desired_keys(observed, cluster));
            return controller.keys.act(reconcile, &desired, action).await;
        }
        Action::Tunnel(action) => {
            return tunnel::act::act(controller, reconcile, (observed, cluster), action).await;
        }
        Action::Restore(action) => {
            return Box::pin(restore::act::act(controller, reconcile, (observed, cluster), *action)).await;
        }
        Action::WriteKeyring(change) => {
            return encryption::write(
                reconcile,
                key_secret(controller, observed),
                observed.keyring.ring(),
                *change,
            )
            .await;
        }
        Action::RewriteSecrets(pass) => {
            controller.rewrites.step(&reconcile.key, controller.workloads.of(&key, false).await?, pass).await;
            // After a change no status is written, and a rewrite may take many turns.
            return Ok(false);
        }
        Action::RecordClusterId => {
            let id = format!("kube-system:{}", workload().await?.uid().await.required()?);
            let what = ObjectId::of::<Cluster>(&key.namespace, &key.name);
            let mut part = part_of(&what, &cluster.uid().unwrap_or_default(), json!({}));
            part.annotations_mut().insert(CLUSTER_ID.to_owned(), id);
            return reconcile.apply(&part).await;
        }
        Action::PushConfig => {
            let part = health::in_force(observed).context("the spec is invalid")?;
            controller.pushes.push(&reconcile.key, &workload().await?, part, reconcile.now).await;
        }
        Action::SetLeave(name, leave) => {
            let member = members()?.named(name).and_then(|one| one.member);
            let member = member.with_context(|| format!("Machine {name} has no EtcdMember"))?;
            workload().await?.set_leave(member, *leave, reconcile.now).await.required()?;
        }
        Action::SignalLeave(name) => workload().await?.signal_leave(&control_node(name)?).await.required()?,
        Action::DeleteControlNode(name) => {
            workload().await?.delete_control_node(&control_node(name)?).await.required()?;
        }
        Action::DeleteLease(name) => {
            let lease =
                observed.controllers().and_then(|shown| shown.leases.iter().find(|it| it.name == *name));
            let lease = lease.with_context(|| format!("there is no lease {name}"))?;
            workload().await?.delete_lease(lease).await.required()?;
        }
        Action::CleanUp(name) => {
            let members = members()?;
            let former = members.named(name).with_context(|| format!("there is no Machine {name}"))?;
            // A lease may have the name of a host, which a successor may have too.
            let users = members.controllers.iter().filter(|one| one.lease == former.lease).count();
            let lease = former.lease.filter(|_| users == 1);
            let node = observed.stored_control_node(name);
            clean_up(
                &workload().await?,
                Orphan { member: former.member, control_node: node.as_ref(), lease },
            )
            .await?;
        }
        Action::Forget(name) => clean_up(&workload().await?, members()?.orphan(name)).await?,
        Action::RemoveMember(name) => {
            let member =
                members()?.orphan(name).member.with_context(|| format!("there is no EtcdMember {name}"))?;
            workload().await?.set_leave(member, true, reconcile.now).await.required()?;
        }
        Action::RevokeToken(name) => {
            let id = observed.joins.tokens.get(name).and_then(|token| token.id.as_ref());
            let id = id.with_context(|| format!("the join token of Machine {name} cannot be read"))?;
            workload().await?.revoke_token(id).await.required()?;
        }
        Action::RemoveStray(peer) => {
            Box::pin(remove_stray(controller, (observed, &members()?), &workload().await?, peer)).await?;
        }
        Action::CancelUpdate => workload().await?.delete_plan(facts.own_plan()).await.required()?,
        Action::Restart(name, attempt) => {
            let update = certificates::update(observed).map_err(anyhow::Error::msg)?;
            let prefix = certificates::plan_prefix(observed);
            let mut plan = update.plan(&prefix, &[observed.autopilot_name(name)], *attempt, reconcile.now);
            k0s::force(&mut plan);
            let workload = workload().await?;
            workload.delete_plan(facts.replaceable_plan()).await.required()?;
            workload.create_plan(&plan).await.required()?;
        }
        Action::StartUpdate(attempt) => {
            let update = in_place::update(observed).context("the spec asks for no update in place")?;
            let controllers: Vec<_> =
                members()?.with_role(Role::Voter).map(|one| observed.autopilot_name(&one.name())).collect();
            let workload = workload().await?;
            workload.delete_plan(facts.replaceable_plan()).await.required()?;
            let plan = update.plan(&facts.plan_prefix, &controllers, *attempt, reconcile.now);
            workload.create_plan(&plan).await.required()?;
        }
    }
    Ok(true)
}

pub(crate) fn key_secret<'a>(controller: &'a ControlPlanes, observed: &'a Observed) -> encryption::Place<'a> {
    encryption::Place { client: &controller.client, cluster: observed.cluster_name(), moves: true }
}

/// The request is deleted whatever its result, so that k0s cannot carry it out later, when it may be unsafe.
async fn remove_stray(
    controller: &ControlPlanes,
    (observed, members): (&Observed, &Members<'_>),
    workload: &WorkloadCluster,
    peer: &PeerFact,
) -> anyhow::Result<()> {
    const LOOKS: u32 = 10;
    let name =
        if members.removes_by_id() { format!("k0smotron-{:x}", peer.id) } else { peer.name.to_lowercase() };
    let request = workload.request_removal(&name, peer).await.required()?;
    let mut is_listed = true;
    for _ in 0..LOOKS {
        reconcile::without_slot(reconcile::clock::sleep(Duration::from_secs(1))).await;
        let list = joins::agreed_list(controller, observed, members).await;
        is_listed = list.is_none_or(|all| all.iter().any(|it| it.id == peer.id));
        if !is_listed {
            break;
        }
    }
    workload.delete_member(&request).await.required()?;
    anyhow::ensure!(
        !is_listed,
        "k0s has not removed the etcd member that a failed join has left at {0}; if this lasts, run `k0s etcd leave \
         --peer-address {0}` on a healthy controller",
        peer.address
    );
    Ok(())
}

/// k0s gets stuck on a member without a lease, so the member goes first. The ControlNode goes last, because after a
/// crash the lease is found by the host name in it.
async fn clean_up(workload: &WorkloadCluster, former: Orphan<'_>) -> anyhow::Result<()> {
    if let Some(member) = former.member {
        workload.delete_member(member).await.required()?;
    }
    if let Some(lease) = former.lease {
        workload.delete_lease(lease).await.required()?;
    }
    if let Some(node) = former.control_node {
        workload.delete_control_node(node).await.required()?;
    }
    Ok(())
}

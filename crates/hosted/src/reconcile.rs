//! The operations of a hosted control plane, in their order.
//!
//! A control plane is mostly a set of objects that each reconcile declares; an apply that would change nothing is not
//! sent. What cannot be declared happens one step at a time. Each operation makes a `Proposal`, and the first step that
//! the table of permits allows is taken.

use cluster_api::ValidationError;

use crate::desired::{self, validation};
use crate::observed::Observed;
use crate::plan::{ClusterPlan, reject};
use crate::preflight::disrupt;
use crate::preflight::permits::StatefulSetRole::{ControlPlane, Etcd};
use crate::preflight::permits::{Disruption, Urgency};
use crate::proposal::{Decision, Kind};
use crate::rollout::missing::Missing;
use crate::rollout::plan::image_check;
use crate::situation::Situation;
use crate::status::{Report, events};
use crate::{
    ca_replacement, certificates, data_loss, deletion, encryption, endpoint, etcd, health, hibernation,
    hosting_cluster, nodes, ownership, quorum_recovery, resources, restore, rollout, snapshot_gate, storage,
    takeover,
};

/// The plan for an observation.
pub fn plan(observed: &Observed) -> ClusterPlan {
    // These come before the spec is looked at, because they need no valid one.
    if let Some(plan) = takeover::plan::plan(observed).or_else(|| hosting_cluster::plan::plan(observed)) {
        return plan;
    }
    if observed.deleting {
        return deletion::plan::plan(observed);
    }
    // The last valid spec is followed although this release may find an error in it (H-3).
    let errors = if observed.followed.is_current() { validation::errors(observed) } else { Vec::new() };
    match Situation::of(observed) {
        Ok(situation) if errors.is_empty() => {
            maintain(&situation).unwrap_or_else(|error| reject(observed, &[error]))
        }
        Err(errors_of_situation) if errors.is_empty() => reject(observed, &errors_of_situation),
        _ => reject(observed, &errors),
    }
}

/// The next step of a cluster that has a valid spec and is not being deleted.
pub fn decide<'a>(situation: &'a Situation<'a>) -> Decision<'a> {
    // These three stop the cluster and work on its volumes, so only one goes on. A restore or a final Snapshot would
    // start etcd on the volume that a recovery works on.
    let before_restore =
        quorum_recovery::plan::propose(situation).or_else(|| ca_replacement::plan::propose(situation));
    let is_restore_suspended = before_restore.is_some();
    let mut offline = before_restore.unwrap_or_else(|| restore::plan::propose(situation));
    let progress = offline.progress.take();

    // Each of these keeps everything below it from happening.
    let mut proposals = vec![
        ownership::plan::refuse_taken_names(situation),
        restore::plan::refuse_while_paused(situation),
        offline,
        data_loss::plan::propose(situation),
        ownership::plan::await_backup(situation),
        storage::plan::refuse_former_volumes(situation),
        ownership::plan::take_back(situation),
        storage::plan::correct_volumes(situation),
        endpoint::plan::open(situation),
        storage::plan::await_stateful_set(situation),
        hibernation::plan::propose(situation, progress.clone()),
    ];
    // These write along with other steps.
    proposals.extend([
        encryption::plan::keep_keys(situation),
        certificates::plan::propose(situation),
        encryption::plan::rotate(situation),
        restore::plan::upkeep(situation, is_restore_suspended),
        ca_replacement::plan::record_cas(situation),
        desired::plan::propose(situation),
    ]);
    // Repairs come first, and etcd before the control plane, which needs it (H-24, H-31).
    proposals.extend([
        nodes::plan::propose(situation),
        rollout::plan::repair(situation, Etcd),
        rollout::plan::repair(situation, ControlPlane),
        etcd::plan::change_members(situation),
        quorum_recovery::plan::refresh_offer(situation),
        rollout::plan::restart(situation, Etcd),
        rollout::plan::restart(situation, ControlPlane),
        rollout::plan::hold(situation),
        snapshot_gate::plan::propose(situation),
        image_check::propose(situation),
        health::plan::propose(situation),
    ]);
    proposals.extend(storage::plan::grow(situation));
    proposals.extend([
        etcd::plan::defragment(situation),
        endpoint::plan::await_address(situation),
        rollout::plan::await_replicas(situation),
        endpoint::plan::await_routes(situation),
        certificates::plan::await_kubeconfig(situation),
        ownership::plan::remove_tracking(situation),
    ]);
    Decision::of(situation, proposals, progress)
}

/// Fails if a patch in the spec does not fit its object.
fn maintain(situation: &Situation<'_>) -> Result<ClusterPlan, ValidationError> {
    let decision = decide(situation);
    let mut plan = report(situation, &decision).into_plan(situation, &decision);
    let Decision { step, permit, upkeep, .. } = decision;
    (step.write)(&mut plan, permit);
    resources::plan::finish(&mut plan, situation)?;
    plan.disruptive |= disrupt::needs_live_reads(situation.observed, &plan);
    for upkeep in upkeep {
        if (upkeep.goes_with)(&step.kind, plan.disruptive) {
            upkeep.writes.add_to(&mut plan);
        }
    }
    let pruned = events::of_pruned(plan.all_effects(), plan.disruptive);
    plan.events.extend(pruned);
    Ok(plan)
}

/// The status and the conditions, in the order in which they are shown.
fn report(situation: &Situation<'_>, decision: &Decision<'_>) -> Report {
    let progress = decision.offline.as_ref();
    let downtime = quorum_recovery::status::downtime(situation, progress)
        .or_else(|| restore::status::downtime(situation, progress));
    let mut report = Report::of(situation, decision, downtime.as_deref());
    quorum_recovery::status::add(&mut report, situation, progress);
    ca_replacement::status::add(&mut report, situation);
    restore::status::add(&mut report, situation, progress);
    health::status::add(&mut report, situation);
    report
}

/// The pod that would follow the one that restarts next, unless that is a repair.
pub(crate) fn successor(observed: &Observed) -> Option<Missing<'_>> {
    let situation = Situation::of(observed).ok()?;
    let Decision { step, permit, .. } = decide(&situation);
    match (step.kind, permit?.disruption()) {
        (Kind::Restart(name), Disruption::Restart(role, Urgency::Routine | Urgency::Urgent)) => {
            Some(Missing { set: role.of(observed)?, name })
        }
        _ => None,
    }
}

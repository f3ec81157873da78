//! What is done next for a worker that waits for its update: the rules, in their order.

use jiff::{SignedDuration, Timestamp};
use k0s::{PlanFact, Signal, Version, WorkerFact};

use super::observe::Observed;
use super::worker::Worker;
use crate::source::Target;

/// A step of a host that takes longer counts as stuck. One attempt to drain a Node takes as long.
const TIMEOUT: SignedDuration = SignedDuration::from_mins(2);

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    Done {
        remove_plan: bool,
    },
    /// Create a Plan, in place of the present one.
    Start {
        attempt: u32,
    },
    Wait(Wait),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Wait {
    /// Autopilot is at work.
    Progress,
    /// The host has had this status for too long; it is empty if the host has not answered.
    Stuck(String),
    /// The Plan has not led to the version. The next attempt is at this time.
    Failed(Timestamp),
    NoNode,
    NotReady,
    /// The Node runs a later minor version, whose data the desired one may not be able to read.
    Downgrade,
    /// There are checksums, but none for the architecture of the Node.
    NoChecksum,
    /// The control plane has no worker configuration for the minor version.
    NotServed,
    /// The host has not been inspected yet.
    Survey,
    /// The new k0s would not start on the host, for this reason.
    WouldNotStart(String),
    PlanForOtherWorkers,
    PlanForControllers,
    ForeignPlan,
}

/// The rules, in order:
///
/// 1. The Node runs the version and is Ready: the update has ended (C-24). Our Plan is removed, unless others need it.
/// 2. Our Plan for this Node installs what is desired: wait while it runs. If it has ended, make it again after a pause.
/// 3. The host is in the middle of an update: let it finish, unless it is stuck.
/// 4. The Node is not Ready, runs a later minor version or has no checksum, its new minor version is not served
///    (K0S-21), or the new k0s may not start on its host (K0S-33): wait.
/// 5. There is another Plan: wait until it gives way (I-18). That of somebody else never does (I-17).
/// 6. Create a Plan.
pub fn decide(observed: &Observed) -> Step {
    let Observed { worker, now, .. } = observed;
    let Some(node) = &observed.node else { return Step::Wait(Wait::NoNode) };
    let for_workers = observed.plan.as_ref().filter(|plan| plan.is_for_workers());
    if is_updated(worker, node) && node.ready {
        let is_over = |plan: &PlanFact| plan.state == "Completed" || !observed.others_need_plan;
        return Step::Done { remove_plan: for_workers.is_some_and(is_over) };
    }
    let ours = for_workers.filter(|plan| plan.workers.contains(&worker.node));
    let mut attempt = 0;
    if let Some(plan) = ours.filter(|plan| plan.digest == worker.target().update.digest()) {
        match follow(observed, node, plan) {
            Some(wait) => return Step::Wait(wait),
            None => attempt = plan.attempt.saturating_add(1),
        }
    }
    if node.signal.as_ref().is_some_and(|it| is_at_work(it) && !is_old(it, *now)) {
        return Step::Wait(Wait::Progress);
    }
    let other_plan = observed.plan.as_ref().filter(|_| ours.is_none());
    let wait = blocker(node, worker.target())
        .or_else(|| (!is_served(observed, node)).then_some(Wait::NotServed))
        .or_else(|| observed.hold.clone())
        .or_else(|| wait_for(observed, other_plan?));
    wait.map_or(Step::Start { attempt }, Step::Wait)
}

/// Whether another worker can be a part of the Plan for this target.
pub fn joins(worker: &Worker, node: &WorkerFact, target: &Target) -> bool {
    worker.target() == target
        && blocker(node, target).is_none()
        && !is_updated(worker, node)
        && !is_left_cordoned(node)
        && !node.signal.as_ref().is_some_and(is_at_work)
}

/// If an update names the version that runs, autopilot completes it at once and leaves the Node cordoned, unless it is
/// forced. Others are not forced, because autopilot would then accept whatever version it has downloaded.
pub fn needs_force(node: &WorkerFact, target: &Target) -> bool {
    is_left_cordoned(node) && has_kubelet_of(node, target)
}

fn has_kubelet_of(node: &WorkerFact, target: &Target) -> bool {
    kubelet(node).is_some_and(|running| running.numbers() == target.version.numbers())
}

/// Whether an update that has not ended has cordoned the Node.
fn is_left_cordoned(node: &WorkerFact) -> bool {
    node.cordoned && node.signal.as_ref().is_some_and(|signal| signal.status != "Completed")
}

/// A kubelet does not report the build of k0s. But autopilot completes a signal that is not forced only if k0s runs exactly
/// its version.
fn is_updated(worker: &Worker, node: &WorkerFact) -> bool {
    let completed = node.signal.as_ref().filter(|signal| signal.status == "Completed");
    [&worker.own, worker.target()].iter().any(|target| {
        completed.is_some_and(|signal| signal.version == target.update.version)
            && has_kubelet_of(node, target)
    })
}

/// Rule 2; `None` if the next attempt is due.
fn follow(observed: &Observed, node: &WorkerFact, plan: &PlanFact) -> Option<Wait> {
    let signal = node.signal.as_ref().filter(|signal| signal.plan == plan.id);
    let next_attempt = plan.started.checked_add(plan.pause()).unwrap_or(Timestamp::MAX);
    let failed = (observed.now < next_attempt).then_some(Wait::Failed(next_attempt));
    match signal {
        Some(signal) if signal.has_failed() => failed,
        // The kubelet starts after autopilot, and the Plan may fail because of another host.
        Some(signal) if !is_old(signal, observed.now) => Some(Wait::Progress),
        Some(_) if is_updated(&observed.worker, node) => Some(Wait::NotReady),
        Some(signal) if signal.status != "Completed" => Some(Wait::Stuck(signal.status.clone())),
        None if plan.is_running() && !node.ready => Some(Wait::NotReady),
        None if plan.is_running() && !plan.gives_way(observed.now) => Some(Wait::Progress),
        _ => failed,
    }
}

fn blocker(node: &WorkerFact, target: &Target) -> Option<Wait> {
    if !node.ready {
        // Autopilot would wait, too, and its Plan would hold up all other updates.
        return Some(Wait::NotReady);
    }
    let minor = |version: &Version| (version.major(), version.minor());
    if kubelet(node).is_some_and(|running| minor(&running) > minor(&target.version)) {
        return Some(Wait::Downgrade);
    }
    target.update.binaries.iter().all(|it| it.architecture != node.architecture).then_some(Wait::NoChecksum)
}

fn is_served(observed: &Observed, node: &WorkerFact) -> bool {
    let minor = observed.worker.target().version.minor_text();
    kubelet(node).is_some_and(|running| running.minor_text() == minor)
        || observed.served.iter().any(|name| name.ends_with(&format!("-{minor}")))
}

/// Rule 5; `None` if the Plan may be replaced.
fn wait_for(observed: &Observed, plan: &PlanFact) -> Option<Wait> {
    let stays = !plan.gives_way(observed.now);
    let prefix = observed.control_plane.as_deref().map(k0s::control_plane_prefix);
    if plan.is_for_workers() {
        (stays && observed.others_need_plan).then_some(Wait::PlanForOtherWorkers)
    } else if prefix.is_some_and(|prefix| plan.id.starts_with(&prefix)) {
        stays.then_some(Wait::PlanForControllers)
    } else {
        Some(Wait::ForeignPlan)
    }
}

fn is_at_work(signal: &Signal) -> bool {
    !signal.status.is_empty() && signal.restarts_until().is_some()
}

/// The time is that of a host, whose clock may be wrong in either direction.
fn is_old(signal: &Signal, now: Timestamp) -> bool {
    now.duration_since(signal.at).abs() >= TIMEOUT
}

fn kubelet(node: &WorkerFact) -> Option<Version> {
    node.kubelet.parse().ok()
}

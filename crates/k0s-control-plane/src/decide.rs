//! The rules, in order. Those about Machines and members are in the crate `membership`.

use api::reasons::k0s_control_plane::reconciled;
use cluster_api::names::{ANNOTATION_CONTROL_PLANE_HOOK, FINALIZER_ORPHAN};
use cluster_api::{Machine, Reason};
use kube::ResourceExt;
use membership::{Cause, Facts};
use reconcile::Tie;
use workload::keys;

use crate::desired::{refused, version};
use crate::observed::{FINALIZER, Observed};
use crate::preflight::{creation_blocker, spec_blocker, topology_blocker};
use crate::rollout::{restarts, update_checks};
use crate::scaling::repair::{self, Repair};
use crate::scaling::{hosts, placement};
use crate::{adoption, endpoint, health, ownership, resources, restore, snapshot_gate, takeover, tunnel};

/// What is done next.
#[derive(Debug, PartialEq)]
pub enum Step<'a> {
    AddFinalizer,
    /// Become the owner of this Machine, and give it our hook.
    Adopt(&'a Machine),
    /// Write this version into the spec.
    SetVersion(String),
    /// A restore holds everything else up.
    Restore(restore::Step),
    /// So does the adoption of running controllers.
    Adoption(adoption::Step),
    GenerateCas,
    WriteKeyring(encryption::Change),
    /// Record what the Go implementation has left.
    TakeOver,
    /// Record the number of controllers that a repair restores, or remove that record.
    RecordSize(Option<usize>),
    /// Remove the record that this Machine can join.
    ForgetJoin(&'a Machine),
    /// Write this record of failure domains.
    AvoidDomains(String),
    /// Record that a controller has restarted over a login.
    RecordRestart,
    Members(membership::Step),
    Wait(Reason, String),
}

/// The next step:
///
/// 1. The control plane is being deleted: that needs nothing but its Machines, and the Snapshot that `before` may wait
///    for. With `--cascade=orphan` they stay.
/// 2. No Cluster refers to it: wait. The Go implementation has created it: follow `take_over`.
/// 3. It has no finalizer: add it.
/// 4. A Machine has another owner: change nothing. One lacks our current owner reference or hook: adopt it.
/// 5. The spec has no version: write one. A restart has succeeded: record it. Controllers run that we did not install: follow `adoption`. A Snapshot is
///    being restored: follow `restore`. A new cluster has no CAs: generate them. The keyring is due for a step:
///    write it.
/// 6. A Machine has got no host: record what follows for its join (`hosts`) and for its successor (`placement`).
/// 7. A controller is lost, and no Machine can be made from the spec: follow `repair`.
/// 8. Do what the rules for members say, but neither create a Machine that could not work, nor delete one for it, nor
///    delete the one through whose tunnel client the cluster is managed. Do neither while a new endpoint is silent,
///    or while the hosts may have the only copies of the keyring. An update in place waits for the surveys of the hosts.
///    A rollout waits for the components of its new controllers. A minor upgrade waits for its Snapshot.
pub fn decide<'a>(observed: &'a Observed, facts: &Facts) -> Step<'a> {
    let has_finalizer = |name| observed.object.finalizers().iter().any(|one| one == name);
    if observed.is_paused() {
        return Step::Wait(reconciled::WAITING_FOR_CLUSTER, "the Cluster is paused".to_owned());
    }
    if observed.is_deleting() {
        let orphans = has_finalizer(FINALIZER_ORPHAN);
        let step = if orphans { membership::Step::RemoveFinalizer } else { membership::decide(facts) };
        let blocker =
            snapshot_gate::deletion_blocker(observed).filter(|_| step == membership::Step::DeleteAll);
        return blocker.map_or(Step::Members(step), |(reason, message)| Step::Wait(reason, message));
    }
    let blocker = spec_blocker(observed);
    if let (None, Some((reason, message))) = (&observed.cluster, &blocker) {
        return Step::Wait(*reason, message.clone());
    }
    if let Some(step) = takeover::step(observed, facts) {
        return step;
    }
    if !has_finalizer(FINALIZER) {
        return Step::AddFinalizer;
    }
    if let Some(step) = ownership(observed) {
        return step;
    }
    if let Some(version) = version::to_record(observed).filter(|_| observed.errors.is_empty()) {
        return Step::SetVersion(version);
    }
    if restarts::completed(observed).is_some() {
        return Step::RecordRestart;
    }
    if let Some(step) = adoption::decide(observed, facts) {
        return Step::Adoption(step);
    }
    if let Some(step) = Some(restore::decide(observed, facts)).filter(|step| step.holds(observed)) {
        return Step::Restore(step);
    }
    if blocker.is_none() && matches!(observed.keys.action, Some(keys::Action::GenerateCas(_))) {
        return Step::GenerateCas;
    }
    if blocker.is_none()
        && let encryption::Next::Write(change) = crate::encryption::next(observed, facts)
    {
        return Step::WriteKeyring(change);
    }
    if let Some(step) = without_host(observed, facts).or_else(|| repair(observed, facts)) {
        return step;
    }
    let step = match health::unless_halted(observed, facts, membership::decide(facts)) {
        Ok(step) => step,
        Err((reason, message)) => return Step::Wait(reason, message),
    };
    let blocker = match step {
        membership::Step::Wait(Cause::NoSpec) => blocker,
        membership::Step::Wait(_) if !observed.errors.is_empty() => blocker,
        // It may have started long ago, while no manager ran.
        membership::Step::Replace(name) | membership::Step::Remediate(name, _)
            if !facts.initialized && observed.workload.yes().is_some() =>
        {
            return Step::Members(membership::Step::Wait(Cause::Joining(name)));
        }
        membership::Step::Create(_) if let Some(why) = ownership::missing_machine(facts) => {
            Some((reconciled::MEMBER_WITHOUT_MACHINE, why))
        }
        _ if step.needs_new_machine() => creation_blocker(observed),
        membership::Step::Delete(_) => crate::encryption::blocker(observed),
        membership::Step::StartUpdate(_) => topology_blocker(observed)
            .or_else(|| update_checks::awaited_survey(observed))
            .or_else(|| snapshot_gate::upgrade_blocker(observed)),
        membership::Step::Settled => refused::impossible_change(observed)
            .map(|why| (reconciled::CHANGE_REFUSED, why))
            .or_else(|| restarts::blocker(observed)),
        _ => None,
    };
    let blocker = blocker
        .or_else(|| endpoint::blocker(observed, &step))
        .or_else(|| Some((reconciled::WAITING_FOR_TUNNEL, tunnel::holds_back(observed, &step)?)));
    blocker.map_or(Step::Members(step), |(reason, message)| Step::Wait(reason, message))
}

fn without_host<'a>(observed: &'a Observed, facts: &Facts) -> Option<Step<'a>> {
    hosts::is_not_joining(observed)
        .map(|machine| Step::ForgetJoin(&machine.object))
        .or_else(|| hosts::doubt(observed, facts).map(Step::Members))
        .or_else(|| placement::failure(observed, facts).map(Step::AvoidDomains))
}

fn repair(observed: &Observed, facts: &Facts) -> Option<Step<'static>> {
    let repair = Repair::of(observed, facts);
    let size = repair.as_ref().and_then(|it| it.facts.replicas);
    if size != repair::recorded_size(observed) {
        return Some(Step::RecordSize(size));
    }
    let (step, (reason, finding)) = (repair.as_ref()?.step()?, repair?.finding);
    let blocker = match step {
        membership::Step::Create(_) if let Some(why) = ownership::missing_machine(facts) => {
            Some((reconciled::MEMBER_WITHOUT_MACHINE, why))
        }
        _ if step.needs_new_machine()
            && let Err(why) = observed.original.as_ref()? =>
        {
            Some((reason, format!("{finding}; {why}")))
        }
        _ => endpoint::blocker(observed, &step),
    };
    Some(blocker.map_or(Step::Members(step), |(reason, message)| Step::Wait(reason, message)))
}

fn ownership(observed: &Observed) -> Option<Step<'_>> {
    if let Some((machine, owner)) =
        observed.others.iter().find_map(|it| Some((it, resources::controller_of(it)?)))
    {
        let message = format!(
            "control plane Machine {} belongs to another {} ({}); remove its owner reference to have it adopted",
            machine.name_any(),
            owner.kind,
            owner.name
        );
        return Some(Step::Wait(reconciled::MIXED_MANAGEMENT, message));
    }
    let ours = resources::as_controller(observed);
    let mut own = observed.machines.iter().filter(|it| !it.object.is_deleting());
    let unprotected = own.find(|it| {
        !(it.has(ANNOTATION_CONTROL_PLANE_HOOK) || it.awaits_adoption())
            || Tie::of(it.object.owner_references(), &ours) == Tie::Outdated
    });
    observed.others.first().or(unprotected.map(|it| &it.object)).map(|machine| Step::Adopt(machine))
}

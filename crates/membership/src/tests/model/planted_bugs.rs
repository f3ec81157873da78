//! Bugs that the model must find, which shows that it can find any. Each falsifies what the shipped code sees or does.

use k0s::{Controllers, LeaveLevel, Liveness, MemberFact};

use super::invariants::Broken;
use super::manager::Manager;
use crate::{Attempt, Cause, Controller, Facts, JoinRecord, Members, Role, Step, decide};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    QuorumOfTheLiving,
    JoinerIsNotObserved,
    StaleLeaseMeansNoMember,
    DeletedObjectMeansLeft,
    UnreachableMeansNoMembers,
    NoLiveReads,
    NextWhenLastHasHost,
    ReplacementBeforeDeadVoterIsGone,
    DeletingMachinesAreNotCounted,
    TwoLeaveTogether,
    LevelOfDesiredVersion,
    FailedRequestCountsAsDone,
    ResetRequestIsNotRepeated,
    UnsafeRequestStays,
    NewNameForEachAttempt,
    FoundingIsForgotten,
    HeldMachineBlocksDeadOne,
    EndlessCleanUpBlocksReplacement,
    FailedStatusMeansUnhealthy,
    RemediationRecordStays,
    CacheReleasesFinalizer,
    UncachedHostMeansNoHost,
    SilentWatchMeansStale,
    UncachedHostIsGone,
    OutdatedGoesBeforeReplacementJoins,
    DeleteFirstDoesNotWait,
    PauseIsIgnored,
    ForeignPlanCountsAsOurs,
    PlanIsNotObserved,
    SignalEndsWithItsPlan,
    FailedPlanStays,
    OrphansStay,
    JoinerIsALearner,
    LaterJoinDisprovesDangling,
    TokenStaysValid,
    FailureMeansWithdrawal,
}

/// Each bug, and a promise that it must be seen to break.
pub const BUGS: [(Bug, Broken); 36] = [
    (Bug::QuorumOfTheLiving, Broken::Quorum),
    (Bug::JoinerIsNotObserved, Broken::OneAtATime),
    (Bug::StaleLeaseMeansNoMember, Broken::Hook),
    (Bug::DeletedObjectMeansLeft, Broken::Hook),
    (Bug::UnreachableMeansNoMembers, Broken::Size),
    (Bug::NoLiveReads, Broken::Duplicate),
    (Bug::NextWhenLastHasHost, Broken::OneAtATime),
    (Bug::ReplacementBeforeDeadVoterIsGone, Broken::JoinBesideDeadVoter),
    (Bug::DeletingMachinesAreNotCounted, Broken::Size),
    (Bug::TwoLeaveTogether, Broken::OneAtATime),
    (Bug::LevelOfDesiredVersion, Broken::Quorum),
    (Bug::FailedRequestCountsAsDone, Broken::Hook),
    (Bug::ResetRequestIsNotRepeated, Broken::Progress),
    (Bug::UnsafeRequestStays, Broken::Quorum),
    (Bug::NewNameForEachAttempt, Broken::Duplicate),
    (Bug::FoundingIsForgotten, Broken::SecondCluster),
    (Bug::HeldMachineBlocksDeadOne, Broken::Progress),
    (Bug::EndlessCleanUpBlocksReplacement, Broken::Progress),
    (Bug::FailedStatusMeansUnhealthy, Broken::Progress),
    (Bug::RemediationRecordStays, Broken::Progress),
    (Bug::CacheReleasesFinalizer, Broken::Finalizer),
    (Bug::UncachedHostMeansNoHost, Broken::Hook),
    (Bug::SilentWatchMeansStale, Broken::Size),
    (Bug::UncachedHostIsGone, Broken::Needless),
    (Bug::OutdatedGoesBeforeReplacementJoins, Broken::Size),
    (Bug::DeleteFirstDoesNotWait, Broken::Duplicate),
    (Bug::PauseIsIgnored, Broken::Needless),
    (Bug::ForeignPlanCountsAsOurs, Broken::ForeignPlan),
    (Bug::PlanIsNotObserved, Broken::OneAtATime),
    (Bug::SignalEndsWithItsPlan, Broken::OneAtATime),
    (Bug::FailedPlanStays, Broken::Progress),
    (Bug::OrphansStay, Broken::Progress),
    (Bug::JoinerIsALearner, Broken::Quorum),
    (Bug::LaterJoinDisprovesDangling, Broken::HiddenMember),
    (Bug::TokenStaysValid, Broken::Hook),
    (Bug::FailureMeansWithdrawal, Broken::Hook),
];

impl Bug {
    pub fn trusts_caches(self, step: &Step) -> bool {
        self == Self::NoLiveReads || (self == Self::CacheReleasesFinalizer && *step == Step::RemoveFinalizer)
    }

    /// Each kind has its own watch, and with these bugs only that of infrastructure machines is behind.
    pub fn sees_current_machines(self) -> bool {
        matches!(self, Self::UncachedHostMeansNoHost | Self::UncachedHostIsGone)
    }

    pub fn decide(self, mut facts: Facts, manager: &Manager) -> Step {
        self.falsify(&mut facts, manager);
        let active = facts.machines.iter().filter(|machine| machine.deletion.is_none()).count();
        let short = Some(active) < facts.replicas;
        let any = |which: fn(&Controller) -> bool| !names(&facts, which).is_empty();
        match (self, decide(&facts)) {
            (Self::NextWhenLastHasHost, Step::Wait(Cause::Joining(_)))
                if short && facts.machines.iter().all(|machine| machine.can_join) =>
            {
                Step::Create(None)
            }
            (Self::ReplacementBeforeDeadVoterIsGone, Step::Wait(Cause::Unhealthy(_))) if short => {
                Step::Create(None)
            }
            (Self::NewNameForEachAttempt, Step::Create(_)) => Step::Create(None),
            (Self::FailedRequestCountsAsDone, Step::AskToLeave(name)) if manager.asked.contains(&name) => {
                Step::CleanUp(name)
            }
            (Self::ResetRequestIsNotRepeated, Step::AskToLeave(name)) if manager.asked.contains(&name) => {
                Step::Wait(Cause::Leaving(name))
            }
            (Self::UnsafeRequestStays, Step::WithdrawLeave(name, _)) => Step::Wait(Cause::Leaving(name)),
            (Self::TwoLeaveTogether, step @ Step::Wait(Cause::Leaving(_))) => {
                names(&facts, |one| one.is_deleting() && one.is_reliable())
                    .pop()
                    .map_or(step, Step::AskToLeave)
            }
            (Self::HeldMachineBlocksDeadOne, Step::AskToLeave(_))
                if any(|one| one.is_deleting() && one.is_alive())
                    && any(|one| one.is_deleting() && one.is_dead()) =>
            {
                Step::Wait(Cause::Replacement)
            }
            (Self::EndlessCleanUpBlocksReplacement, Step::Create(_))
                if any(|one| one.role == Role::Former) =>
            {
                Step::Wait(Cause::Replacement)
            }
            (Self::RemediationRecordStays, Step::Remediate(..)) if facts.remediation.is_some() => {
                Step::Wait(Cause::Replacement)
            }
            (Self::RemediationRecordStays, Step::EndRemediation) => Step::Settled,
            (Self::OutdatedGoesBeforeReplacementJoins, Step::Create(name)) => {
                names(&facts, |one| one.machine.outdated && !one.is_deleting())
                    .pop()
                    .map_or(Step::Create(name), Step::Replace)
            }
            (Self::DeleteFirstDoesNotWait, Step::Wait(Cause::Deleting(_)))
                if short && facts.initialized && !facts.deleting =>
            {
                Step::Create(facts.creating.map(|creating| creating.name))
            }
            (Self::FailedPlanStays, Step::StartUpdate(_))
                if facts.own_plan().is_some_and(|it| it.state == "ApplyFailed") =>
            {
                Step::Wait(Cause::PlanRuns)
            }
            (Self::JoinerIsALearner, Step::Wait(Cause::MayVote(name))) => {
                if facts.dangling.contains(&name) {
                    Step::Release(name)
                } else {
                    Step::RecordDangling(name)
                }
            }
            (Self::LaterJoinDisprovesDangling, Step::RecordJoined(_)) if !facts.dangling.is_empty() => {
                Step::ClearDangling
            }
            (_, step) => step,
        }
    }

    fn falsify(self, facts: &mut Facts, manager: &Manager) {
        match self {
            Self::QuorumOfTheLiving => hide(facts, |one| one.role == Role::Voter && !one.is_alive()),
            Self::JoinerIsNotObserved => hide(facts, |one| one.role == Role::Joiner && one.is_deleting()),
            Self::StaleLeaseMeansNoMember => {
                let dead = names(facts, |one| one.is_dead() && one.is_deleting());
                members(facts).filter(|it| dead.contains(&it.name)).for_each(|it| it.joined = Some(false));
            }
            Self::DeletedObjectMeansLeft => {
                let missing = names(facts, |one| one.role == Role::Voter && one.member.is_none());
                let machines = facts.machines.iter_mut().filter(|it| missing.contains(&it.name));
                machines.for_each(|it| it.record = JoinRecord::Left);
            }
            Self::UnreachableMeansNoMembers => {
                facts
                    .workload
                    .get_or_insert(Controllers { members: Some(Vec::new()), ..Controllers::default() });
            }
            Self::DeletingMachinesAreNotCounted if facts.machines.iter().any(|it| it.deletion.is_some()) => {
                facts.replicas =
                    Some(facts.machines.iter().filter(|it| it.deletion.is_none()).count().max(1));
            }
            Self::LevelOfDesiredVersion => facts.machines.iter_mut().for_each(|it| it.level = LeaveLevel::L3),
            Self::FoundingIsForgotten => {
                let founder = facts.init_lock.as_ref();
                if founder.is_some_and(|name| facts.machines.iter().all(|it| it.name != *name)) {
                    facts.initialized = false;
                    facts.machines.retain(|it| !it.can_join);
                }
            }
            Self::FailedStatusMeansUnhealthy => {
                members(facts).filter(|it| it.message.starts_with("Failed")).for_each(|it| it.joined = None);
            }
            Self::UncachedHostMeansNoHost => {
                let cached = manager.stale.iter().flat_map(|stale| &stale.machines);
                let without_host: Vec<_> = cached.filter(|it| !it.can_join).map(|it| &it.name).collect();
                facts.machines.iter_mut().for_each(|it| it.can_join &= !without_host.contains(&&it.name));
            }
            // Each lease has its own watch. If all were silent, there would seem to be no quorum for any step.
            Self::SilentWatchMeansStale => {
                if let Some(lease) = facts.workload.as_mut().and_then(|shown| shown.leases.first_mut()) {
                    lease.liveness = Liveness::Stale;
                }
            }
            Self::UncachedHostIsGone => {
                if let Some(stale) = &manager.stale {
                    let is_cached = |name: &str| stale.machines.iter().any(|it| it.name == name);
                    facts.machines.iter_mut().for_each(|it| it.host_gone |= !is_cached(&it.name));
                }
            }
            Self::PauseIsIgnored => facts.hold = None,
            Self::ForeignPlanCountsAsOurs => facts.plan_prefix.clear(),
            Self::PlanIsNotObserved if facts.own_plan().is_some() => {
                facts.update = None;
                facts.machines.iter_mut().for_each(|it| it.behind = false);
                facts.workload.iter_mut().for_each(|shown| shown.plan = None);
            }
            Self::SignalEndsWithItsPlan => {
                for shown in facts.workload.iter_mut().filter(|shown| shown.plan.is_none()) {
                    shown.control_nodes.iter_mut().for_each(|node| node.signal = None);
                }
            }
            Self::OrphansStay => facts.former_names.clear(),
            Self::TokenStaysValid => mistake(facts, Attempt::Open, Attempt::Revoked),
            Self::FailureMeansWithdrawal => mistake(facts, Attempt::Failed, Attempt::Withdrawn),
            _ => {}
        }
    }
}

fn mistake(facts: &mut Facts, real: Attempt, assumed: Attempt) {
    facts.machines.iter_mut().filter(|it| it.attempt == real).for_each(|it| it.attempt = assumed);
}

fn names(facts: &Facts, which: fn(&Controller) -> bool) -> Vec<String> {
    let all = Members::of(facts).map_or_default(|members| members.controllers);
    all.iter().filter(|one| which(one)).map(Controller::name).collect()
}

fn members(facts: &mut Facts) -> impl Iterator<Item = &mut MemberFact> {
    facts.workload.iter_mut().flat_map(|shown| shown.members.iter_mut().flatten())
}

fn hide(facts: &mut Facts, which: fn(&Controller) -> bool) {
    let hidden = names(facts, which);
    facts.machines.retain(|machine| !hidden.contains(&machine.name));
    members(facts).filter(|it| hidden.contains(&it.name)).for_each(|it| it.joined = Some(false));
}

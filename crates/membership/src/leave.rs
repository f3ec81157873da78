//! How the controller of a deleted Machine leaves. Our pre-terminate hook holds the Machine until then (I-10).

use k0s::Liveness;

use crate::controller::{Controller, Role};
use crate::facts::{Attempt, Facts, JoinRecord, MachineFact, Storage};
use crate::quorum::Members;
use crate::step::{Cause, Step};
use crate::strays;

/// The next step; `None` if nobody leaves or may leave. Machines that are held do not keep others from being created or
/// deleted, because that is what they wait for.
///
/// 1. A controller has left, or will never join: clean up after it.
/// 2. A request to leave has become unsafe and is not being carried out yet: withdraw it.
/// 3. A member is leaving: wait.
/// 4. A failed join has left a member in etcd: remove it.
/// 5. A deleted Machine may leave: ask it to, once it is drained. Dead ones go first, then the one deleted first.
pub fn next(members: &Members) -> Option<Step> {
    finished(members)
        .or_else(|| under_way(members))
        .or_else(|| strays::next(members))
        .or_else(|| begin(members))
}

/// Releases a Machine whose controller was not seen to leave.
pub fn without_leave(facts: &Facts, machine: &MachineFact) -> Step {
    let name = machine.name.clone();
    if may_have_hidden_member(facts, machine) && !facts.dangling.contains(&name) {
        Step::RecordDangling(name)
    } else {
        Step::Release(name)
    }
}

fn may_have_hidden_member(facts: &Facts, machine: &MachineFact) -> bool {
    matches!(machine.record, JoinRecord::None | JoinRecord::Joining(_))
        && machine.may_have_asked()
        && facts.initialized
        && facts.storage.is_etcd()
}

/// Whether a deleted Machine that has not joined is no longer waited for.
pub fn is_due(facts: &Facts, one: &Controller) -> bool {
    one.is_deleting() && one.machine.hook && is_dispensable(facts, one.machine)
}

/// The joiner's host stays while the quorum may depend on it (I-45). The token goes first, because a host that is not
/// in etcd's list could otherwise join between that reading and its end.
pub fn end_join(members: &Members, one: &Controller) -> Option<Step> {
    let facts = members.facts;
    if !may_have_hidden_member(facts, one.machine) {
        Some(Step::Release(one.name()))
    } else if one.machine.attempt == Attempt::Open {
        Some(Step::RevokeToken(one.name()))
    } else if members.is_outside(one) {
        Some(Step::RecordLeft(one.name()))
    } else {
        let is_safe = members.removable_strays().next().is_none() && members.outvote_hidden_voters();
        is_safe.then(|| without_leave(facts, one.machine))
    }
}

fn finished(members: &Members) -> Option<Step> {
    let mut held =
        members.controllers.iter().filter(|one| one.is_deleting() && one.machine.hook && !one.machine.paused);
    let released = held.find_map(|one| match one.role {
        Role::Former if one.machine.record != JoinRecord::Left => Some(Step::RecordLeft(one.name())),
        // The host reads its ControlNode when it shuts down.
        Role::Former if is_signalled(one) => Some(Step::Release(one.name())),
        Role::Former => Some(Step::CleanUp(one.name())),
        Role::Joiner if is_due(members.facts, one) => end_join(members, one),
        Role::Joiner | Role::Voter => None,
    });
    released.or_else(|| {
        let mut signalled = members.shown.control_nodes.iter().filter(|node| node.leave);
        let gone = signalled.find(|node| members.named(&node.name).is_none())?;
        Some(Step::DeleteControlNode(gone.name.clone()))
    })
}

/// Whether a Machine that has not joined can be given up without interrupting a join of etcd.
pub fn is_dispensable(facts: &Facts, machine: &MachineFact) -> bool {
    !facts.storage.is_etcd() || !machine.may_have_asked() || machine.has_failed_to_join(facts.now)
}

fn is_signalled(one: &Controller) -> bool {
    one.member.is_none() && one.control_node.is_some_and(|node| node.leave)
}

fn under_way(members: &Members) -> Option<Step> {
    if let Some(leaver) = members.controllers.iter().find(|one| one.is_leaving()) {
        // The request for a Machine that is not held is that of a user.
        let revocable = leaver.is_deleting()
            && leaver.machine.hook
            && leaver.member.is_some_and(|member| !member.stopping)
            && leaver.liveness != Some(Liveness::Silent)
            && members.unobserved().is_none();
        return Some(match members.may_remove(leaver) {
            Err(cause) if revocable => Step::WithdrawLeave(leaver.name(), cause),
            _ => Step::Wait(Cause::Leaving(leaver.name())),
        });
    }
    let at_shutdown = members.with_role(Role::Former).find(|one| is_signalled(one)).map(Controller::name);
    let by_user =
        || members.without_machine.iter().find(|member| member.leave).map(|member| member.name.clone());
    at_shutdown.or_else(by_user).map(|name| Step::Wait(Cause::Leaving(name)))
}

fn begin(members: &Members) -> Option<Step> {
    let draining = |one: &Controller| one.machine.hook && one.machine.deletion.is_some_and(|it| !it.at_hook);
    let leaver = members
        .with_role(Role::Voter)
        .filter(|one| one.is_deleting() && members.may_leave(one).is_ok())
        .min_by_key(|one| (draining(one), !one.is_dead(), one.machine.deletion.map(|it| it.since)))?;
    let name = leaver.name();
    Some(if draining(leaver) {
        Step::Wait(Cause::Draining(name))
    } else if leaver.member.is_some() {
        Step::AskToLeave(name)
    } else if members.facts.storage.is_etcd() && !is_signalled(leaver) {
        Step::SignalLeave(name)
    } else {
        Step::RecordLeft(name)
    })
}

impl Members<'_> {
    /// Whether a voter may be asked to leave, or why it is held.
    pub fn may_leave(&self, leaver: &Controller) -> Result<(), Cause> {
        if leaver.machine.paused {
            return Err(Cause::Paused(leaver.name()));
        }
        if leaver.is_deleting() && leaver.machine.skip_leave {
            return Err(leaver.problem());
        }
        match self.unobserved() {
            Some(one) => Err(one.problem()),
            None => self.can_be_asked(leaver).and_then(|()| self.may_remove(leaver)),
        }
    }

    pub(crate) fn can_be_asked(&self, leaver: &Controller) -> Result<(), Cause> {
        // k0s ignores an EtcdMember whose status it has failed to write.
        let can_be_asked = leaver.member.is_some_and(|member| member.joined.is_some())
            || match self.facts.storage {
                Storage::Etcd => false,
                Storage::EtcdWithoutMembers => leaver.control_node.is_some() && leaver.is_alive(),
                Storage::Shared | Storage::Local => true,
            };
        if can_be_asked { Ok(()) } else { Err(Cause::CannotBeAsked(leaver.name())) }
    }

    /// Fails if a deleted Machine may not leave yet.
    pub(crate) fn none_held(&self) -> Result<(), Cause> {
        self.with_role(Role::Voter).filter(|one| one.is_deleting()).try_for_each(|one| self.may_leave(one))
    }
}

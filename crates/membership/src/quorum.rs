//! Who votes, and whether a member may be added or removed. Only this file and `strays.rs` judge the quorum (I-1).

use k0s::{Controllers, LEADER_LEASE, LeaseFact, LeaveLevel, Liveness, MemberFact, quorum};

use crate::controller::{Controller, Role};
use crate::facts::{Facts, Storage};
use crate::leave;
use crate::step::Cause;

/// One failed join is usually a host that did not start. After two, the first has probably blocked the second.
const MOST_FAILED_JOINS: usize = 2;

/// The controllers of a cluster that answers.
#[derive(Debug)]
pub struct Members<'a> {
    pub(crate) facts: &'a Facts,
    pub(crate) shown: &'a Controllers,
    /// One for each Machine, in their order.
    pub controllers: Vec<Controller<'a>>,
    /// Members that vote and have no Machine. They count as failed, because nothing protects their hosts.
    pub without_machine: Vec<&'a MemberFact>,
}

impl<'a> Members<'a> {
    /// `None` if the members are not known.
    pub fn of(facts: &'a Facts) -> Option<Self> {
        let shown = facts.workload.as_ref()?;
        if facts.storage == Storage::Etcd && shown.members.is_none() {
            return None;
        }
        let controllers: Vec<_> =
            facts.machines.iter().map(|machine| Controller::new(machine, facts, shown)).collect();
        let has_machine = |member: &MemberFact| {
            controllers.iter().any(|one| one.member.is_some_and(|own| own.name == member.name))
        };
        let voting = shown.members.iter().flatten().filter(|member| member.joined != Some(false));
        let without_machine = voting.filter(|member| !has_machine(member)).collect();
        Some(Self { facts, shown, controllers, without_machine })
    }

    /// The controller of a Machine.
    pub fn named(&self, name: &str) -> Option<&Controller<'a>> {
        self.controllers.iter().find(|one| one.machine.name == name)
    }

    /// The controllers that have this role.
    pub fn with_role(&self, role: Role) -> impl Iterator<Item = &Controller<'a>> {
        self.controllers.iter().filter(move |one| one.role == role)
    }

    /// The controllers whose Machines are not being deleted.
    pub(crate) fn active(&self) -> impl Iterator<Item = &Controller<'a>> {
        self.controllers.iter().filter(|one| !one.is_deleting())
    }

    /// Whether a controller is known to work, which proves that the cluster does not depend on those that seem gone.
    pub(crate) fn has_live_voter(&self) -> bool {
        self.controllers.iter().any(Controller::is_alive)
    }

    /// The number of members that are known to vote.
    pub fn voters(&self) -> usize {
        self.with_role(Role::Voter).count() + self.without_machine.len()
    }

    /// The number of controllers that must work for the cluster to count as available.
    pub fn needed(&self) -> usize {
        // A member is gone some seconds before k0s says so.
        let leaving = self.controllers.iter().filter(|one| one.is_leaving()).count();
        if self.facts.storage.is_etcd() { quorum(self.voters() - leaving) } else { 1 }
    }

    /// A voter of which it will soon be known whether it works, as after a start of the manager.
    pub fn unobserved(&self) -> Option<&Controller<'a>> {
        self.with_role(Role::Voter).find(|one| one.liveness == Some(Liveness::Unknown))
    }

    pub(crate) fn leader(&self) -> Option<&LeaseFact> {
        self.shown.leases.iter().find(|lease| lease.name == LEADER_LEASE && lease.liveness == Liveness::Fresh)
    }

    /// A voter whose k0s stops a member before it removes it. Any voter may lead when a request is carried out.
    pub(crate) fn stops_first(&self) -> Option<&Controller<'a>> {
        self.with_role(Role::Voter)
            .find(|one| self.facts.storage.is_etcd() && one.machine.level == LeaveLevel::L2)
    }

    /// Fails if the cluster could never shrink to one controller.
    pub(crate) fn can_shrink_to_one(&self) -> Result<(), Cause> {
        self.stops_first().map_or(Ok(()), |one| Err(Cause::NeedsSurvivingQuorum(one.name())))
    }

    /// Fails if the only controller could not leave after a new one has joined.
    pub(crate) fn can_replace_only_one(&self) -> Result<(), Cause> {
        self.can_shrink_to_one()?;
        if self.facts.storage.is_etcd() && self.facts.new_level == Some(LeaveLevel::L2) {
            return Err(Cause::NewVersionNeedsSurvivingQuorum);
        }
        Ok(())
    }

    fn no_joiner(&self) -> Result<(), Cause> {
        self.with_role(Role::Joiner).next().map_or(Ok(()), |one| Err(self.awaited(one)))
    }

    /// What others wait for while this controller has not joined.
    pub fn awaited(&self, one: &Controller) -> Cause {
        if leave::is_due(self.facts, one) && leave::end_join(self, one).is_none() {
            Cause::MayVote(one.name())
        } else {
            one.machine.joining(self.facts.now)
        }
    }

    /// Fails unless nobody joins and all voters are reliable.
    pub(crate) fn is_complete(&self) -> Result<(), Cause> {
        if let Some(member) = self.without_machine.first() {
            return Err(Cause::WithoutMachine(member.name.clone()));
        }
        if let Some(one) = self.with_role(Role::Voter).find(|one| !one.is_reliable()) {
            return Err(one.problem());
        }
        self.no_stray()
    }

    /// Fails if a controller joins, or etcd lists a member that none will complete.
    fn no_stray(&self) -> Result<(), Cause> {
        self.no_joiner()?;
        self.strays().next().map_or(Ok(()), |peer| Err(Cause::Stray(peer.clone())))
    }

    /// Older versions of etcd take no member while a voter is not connected, so dead ones have to go first.
    pub(crate) fn may_add(&self) -> Result<(), Cause> {
        self.is_complete()?;
        match self.with_role(Role::Voter).next() {
            None => Err(Cause::AllLost),
            Some(only) if self.facts.storage == Storage::Local => Err(Cause::OnlyCopy(only.name())),
            Some(_) if self.facts.dangling.len() >= MOST_FAILED_JOINS => Err(Cause::Dangling),
            Some(_) => Ok(()),
        }
    }

    /// Whether a voter may leave now. There must be a quorum before, while and after it leaves. One that may still work
    /// also waits for a join that is under way, and does not leave the cluster more than one controller short.
    pub(crate) fn may_remove(&self, leaver: &Controller) -> Result<(), Cause> {
        if self.facts.storage == Storage::Local {
            return Err(Cause::OnlyCopy(leaver.name()));
        }
        if !leaver.is_dead() {
            self.no_joiner()?;
        }
        let remaining = self.remaining(leaver);
        let voters = self.voters();
        if voters == 1 {
            return Err(Cause::Replacement);
        }
        // One that seems dead may have restarted, after which k0s needs a minute to get its lease back. Its etcd may be a
        // part of the quorum meanwhile.
        let may_run = !(leaver.is_dead() && leaver.is_leaving());
        if voters == 2 && may_run {
            self.can_shrink_to_one()?;
        }
        // A lease that is renewed is a committed write, so there is a quorum now, whatever the objects say. They may still
        // show a member that is removed already, which k0s reports only while it is asked to leave.
        let stops_first = self.stops_first().is_some();
        let needed_of = |voters: usize, runs: bool| match (self.facts.storage.is_etcd(), stops_first && runs)
        {
            (false, _) => 1,
            (true, false) => quorum(voters - 1),
            (true, true) => quorum(voters),
        };
        let needed = needed_of(voters, may_run);
        if remaining < needed {
            return Err(Cause::Quorum { remaining, needed });
        }
        // A join may be waiting for the removal of a dead member, so that must not wait for the join in turn.
        if remaining < needed_of(voters + self.hidden_voters(), !leaver.is_dead()) {
            return Err(self.no_stray().err().unwrap_or(Cause::Dangling));
        }
        match self.facts.replicas {
            _ if leaver.is_dead() => Ok(()),
            None => Err(Cause::NoSpec),
            Some(replicas) if remaining + 1 < replicas => Err(Cause::Replacement),
            Some(_) => Ok(()),
        }
    }

    fn remaining(&self, leaver: &Controller) -> usize {
        // A drain may wait for pods on the dead host, and a dead member is of no help when the other one restarts.
        let is_held_up = |one: &Controller| leaver.is_dead() && one.drain_is_blocked;
        let others = self.controllers.iter().filter(|one| one.machine.name != leaver.machine.name);
        others
            .map(|one| Controller { updating: one.updating && !is_held_up(one), ..*one })
            .filter(|one| one.is_reliable() && !one.machine.host_stops)
            .count()
    }
}

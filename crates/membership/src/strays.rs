//! Members that etcd lists and no EtcdMember shows: those of controllers that have not finished their join (I-45).
//!
//! k0s promotes a new member within seconds, and creates its EtcdMember only once the new API server runs. So a controller
//! that has asked to join may vote, whatever the workload cluster shows.

use k0s::{LeaveLevel, PeerFact, quorum};

use crate::controller::{Controller, Role};
use crate::facts::Attempt;
use crate::leave::is_dispensable;
use crate::quorum::Members;
use crate::step::Step;

/// The removal of a stray that nobody will complete; `None` if there is none, or the quorum needs it for now.
pub fn next(members: &Members) -> Option<Step> {
    let voters = members.facts.peers.as_ref()?.iter().filter(|peer| !peer.is_learner).count();
    let is_safe = |peer: &&PeerFact| peer.is_learner || members.reliable() >= quorum(voters - 1);
    members.removable_strays().find(is_safe).cloned().map(Step::RemoveStray)
}

impl<'a> Members<'a> {
    /// The strays that etcd lists, except those of controllers whose join is under way.
    pub fn strays(&self) -> impl Iterator<Item = &'a PeerFact> {
        self.facts.peers.iter().flatten().filter(|peer| {
            let is_shown = self.shown.members.iter().flatten().any(|member| {
                member.joined != Some(false)
                    && (member.name.eq_ignore_ascii_case(&peer.name) || member.peer_address == peer.address)
            });
            let is_awaited = match self.owner_of(peer) {
                Some(one) => one.role == Role::Voter || self.is_under_way(one),
                // Providers may show addresses late, and etcd may use another one.
                None => peer.name.is_empty() && self.controllers.iter().any(|one| self.is_under_way(one)),
            };
            !is_shown && !is_awaited
        })
    }

    /// A stray with a name that we do not know may be the user's own. Versions without learners find a member only by
    /// its name.
    pub(crate) fn removable_strays(&self) -> impl Iterator<Item = &'a PeerFact> {
        self.strays().filter(|peer| match &*peer.name {
            "" => self.removes_by_id(),
            _ => self.owner_of(peer).is_some() || self.facts.former_peers.contains(&peer.name),
        })
    }

    /// Whether any controller that may lead k0s looks a member up by its ID alone.
    pub fn removes_by_id(&self) -> bool {
        self.with_role(Role::Voter).all(|one| one.machine.level == LeaveLevel::L3)
    }

    /// Hosts are used again, so the address counts only for a member that we have not named.
    fn owner_of(&self, peer: &PeerFact) -> Option<&Controller<'a>> {
        let is_on_host = |one: &&Controller| {
            let mut all = one.machine.addresses.iter();
            all.any(|it| it.eq_ignore_ascii_case(&peer.address) || it.eq_ignore_ascii_case(&peer.name))
        };
        let on_host = self.controllers.iter().filter(is_on_host).min_by_key(|one| one.role == Role::Former);
        self.named(&peer.name).or(on_host.filter(|_| !self.facts.former_peers.contains(&peer.name)))
    }

    /// Whether a controller may yet ask to join, or is given the time to finish.
    fn is_under_way(&self, one: &Controller) -> bool {
        one.role == Role::Joiner
            && match one.machine.attempt {
                Attempt::Open => true,
                Attempt::Revoked => !(one.is_deleting() && is_dispensable(self.facts, one.machine)),
                Attempt::Failed | Attempt::Withdrawn => false,
            }
    }

    /// Whether a controller that has not joined is known to have no member, and can get none.
    pub fn is_outside(&self, one: &Controller) -> bool {
        let is_complete = || self.controllers.iter().all(|it| !self.is_under_way(it));
        match self.facts.peers {
            None => one.machine.attempt == Attempt::Withdrawn,
            Some(_) => {
                self.strays().next().is_none() && (one.machine.attempt == Attempt::Withdrawn || is_complete())
            }
        }
    }

    /// Whether etcd's list shows that the failed joins on record have left nothing behind. A later join shows nothing,
    /// because etcd takes a new member beside a dead voter.
    pub(crate) fn disprove_dangling(&self) -> bool {
        let is_over = |name: &String| self.named(name).is_none_or(|one| !one.machine.hook);
        self.facts.peers.is_some()
            && self.strays().next().is_none()
            && self.controllers.iter().all(|one| !self.is_under_way(one))
            && self.facts.dangling.iter().all(is_over)
    }

    /// The most members that may vote without an EtcdMember, now or soon.
    pub(crate) fn hidden_voters(&self) -> usize {
        let joiners = self.with_role(Role::Joiner).filter(|_| self.facts.storage.is_etcd());
        if self.facts.peers.is_some() {
            return self.strays().count() + joiners.filter(|one| self.is_under_way(one)).count();
        }
        let is_counted =
            |one: &&Controller| self.is_outside(one) || self.facts.dangling.contains(&one.machine.name);
        self.facts.dangling.len() + joiners.filter(|one| !is_counted(one)).count()
    }

    /// Whether there is a quorum even if all of those are dead.
    pub(crate) fn outvote_hidden_voters(&self) -> bool {
        self.reliable() >= quorum(self.voters() + self.hidden_voters())
    }

    fn reliable(&self) -> usize {
        self.controllers.iter().filter(|one| one.is_reliable() && !one.machine.host_stops).count()
    }
}

//! What must hold for each step. It is judged by the truth, not by what the APIs show.

use k0s::{LeaveLevel, quorum};

use super::shown::LOST_AFTER;
use super::world::{Etcd, Host, Node, World};
use crate::{Attempt, Step};

/// A promise that was broken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Broken {
    Quorum,
    OneAtATime,
    /// The control plane was made smaller than necessary.
    Size,
    /// A Machine was created that etcd would not accept.
    JoinBesideDeadVoter,
    SecondCluster,
    Duplicate,
    /// The host of a member was released.
    Hook,
    /// A failed join has left a member, and nothing says so.
    HiddenMember,
    Finalizer,
    /// A Machine was deleted, updated or suspected although nothing called for that.
    Needless,
    ForeignPlan,
    /// The desired state was not reached.
    Progress,
}

pub fn require(holds: bool, otherwise: Broken) -> Result<(), Broken> {
    if holds { Ok(()) } else { Err(otherwise) }
}

impl World {
    pub fn allows(&self, step: &Step) -> Result<(), Broken> {
        let node = |name: &str| self.nodes.iter().find(|node| node.name == name);
        match step {
            Step::Create(name) => {
                require(self.has_room(), Broken::Duplicate)?;
                require(self.parts.iter().all(|part| Some(part) == name.as_ref()), Broken::Duplicate)?;
                require(self.initialized || self.nodes.is_empty(), Broken::SecondCluster)?;
                require(self.count(|node| node.is_joining() || node.is_asked()) == 0, Broken::OneAtATime)?;
                // A dead voter that only a user can find is reported, and etcd decides whether it matters.
                let is_known = |node: &Node| !node.is_hidden() || self.lists_peers;
                let dead = self.count(|node| node.etcd == Etcd::Voter && !node.serves() && is_known(node));
                require(dead == 0, Broken::JoinBesideDeadVoter)
            }
            Step::ReleaseInitLock => {
                require(!self.initialized && self.count(Node::serves) == 0, Broken::SecondCluster)
            }
            Step::Delete(_) => require(self.count(Node::is_active) > self.replicas, Broken::Size),
            Step::Replace(name) => node(name).map_or(Ok(()), |node| {
                require(self.is_outdated(node) && !self.spec.paused, Broken::Needless)?;
                let staying = self.count(|node| node.runs() && node.is_active());
                require(
                    !node.runs() || !self.initialized || (self.deletes_first() && staying >= self.replicas),
                    Broken::Size,
                )
            }),
            Step::Remediate(name, _) => node(name).map_or(Ok(()), |node| self.allows_remediation(node)),
            Step::RemoveMember(name) => require(
                node(name).is_none_or(|node| !node.runs() && !node.machine.is_some_and(|it| it.hook)),
                Broken::Needless,
            ),
            Step::Forget(name) => {
                require(node(name).is_none_or(|node| node.etcd == Etcd::Removed), Broken::Hook)
            }
            Step::StartUpdate(_) => {
                require(self.plan.as_ref().is_none_or(|plan| plan.ours), Broken::ForeignPlan)?;
                require(!self.spec.paused, Broken::Needless)?;
                require(self.count(|node| node.etcd == Etcd::Voter && !node.runs()) == 0, Broken::Quorum)?;
                let busy = self.count(|node| node.is_joining() || node.is_asked() || self.will_restart(node));
                require(busy == 0, Broken::OneAtATime)
            }
            Step::CancelUpdate => {
                require(self.plan.as_ref().is_some_and(|plan| plan.ours), Broken::ForeignPlan)
            }
            Step::AskToLeave(name) => node(name).map_or(Ok(()), |leaver| self.allows_leave(leaver)),
            Step::Release(name) | Step::CleanUp(name) => node(name).map_or(Ok(()), |node| {
                if !self.initialized || node.machine.is_some_and(|it| it.skip_leave) {
                    return Ok(());
                }
                self.allows_release(node)
            }),
            Step::RevokeToken(name) => require(node(name).is_none_or(|it| !it.is_active()), Broken::Needless),
            Step::RemoveStray(peer) => {
                let stray = &self.nodes[usize::try_from(peer.id).unwrap()];
                let is_abandoned =
                    stray.join.attempt != Attempt::Open || stray.machine.is_none_or(|it| !it.hook);
                require(stray.is_hidden() && is_abandoned, Broken::Needless)?;
                require(peer.is_learner || self.survives_removal(stray), Broken::Quorum)
            }
            Step::RecordDangling(name) => {
                require(node(name).is_none_or(Node::has_had_host), Broken::Needless)
            }
            Step::RemoveFinalizer => {
                require(self.count(|node| node.machine.is_some()) == 0, Broken::Finalizer)
            }
            _ => Ok(()),
        }
    }

    /// The host goes, and its member stays. That needs a record, and a quorum of controllers that work.
    fn allows_release(&self, node: &Node) -> Result<(), Broken> {
        let may_ask =
            node.etcd == Etcd::Stranger && node.has_had_host() && node.join.attempt == Attempt::Open;
        require(!may_ask, Broken::Hook)?;
        if matches!(node.etcd, Etcd::Stranger | Etcd::Removed) {
            return Ok(());
        }
        require(node.is_hidden() && self.dangling.contains(&node.name), Broken::Hook)?;
        require(self.count(Node::runs) >= quorum(self.voters()), Broken::Quorum)
    }

    fn survives_removal(&self, stray: &Node) -> bool {
        self.count(|node| node.serves() && node.name != stray.name) >= quorum(self.voters() - 1)
    }

    /// For a manager that knows everything and is content. A user who confirms a wrong thing is not modelled.
    pub fn hides_no_member(&self) -> Result<(), Broken> {
        require(self.count(Node::is_hidden) == 0 || !self.dangling.is_empty(), Broken::HiddenMember)
    }

    /// A rollout has one Machine more than desired, or none if it deletes first.
    fn has_room(&self) -> bool {
        let active = self.count(Node::is_active);
        if self.deletes_first() {
            let is_retiring = |node: &Node| {
                let is_recent = |deleted| self.now - deleted < 30 * 60;
                self.is_outdated(node)
                    && node.machine.is_some_and(|it| {
                        !it.hook && it.unhealthy_since.is_none() && it.deleted.is_some_and(is_recent)
                    })
            };
            return active + self.count(is_retiring) < self.replicas;
        }
        let rolls = !self.spec.paused && self.count(|node| node.is_active() && self.is_outdated(node)) > 0;
        active < self.replicas || (rolls && self.count(|node| node.machine.is_some()) == self.replicas)
    }

    fn allows_remediation(&self, node: &Node) -> Result<(), Broken> {
        let is_lost = self.spec.replaces_lost_hosts
            && !node.runs()
            && (node.etcd != Etcd::Voter || node.renewed.is_none_or(|at| self.now - at >= 60))
            && node
                .machine
                .is_some_and(|it| it.unhealthy_since.is_none_or(|at| self.now - at >= LOST_AFTER.as_secs()));
        require(
            is_lost
                || self.gives_up(node)
                || node.machine.is_some_and(|it| it.mark.is_some() || it.host_gone),
            Broken::Needless,
        )?;
        let staying = self.count(|node| node.runs() && node.is_active());
        require(!node.runs() || !self.initialized || staying >= self.replicas.max(2), Broken::Size)
    }

    /// A signal that has not been answered for ten minutes is no promise any more.
    fn will_restart(&self, node: &Node) -> bool {
        node.etcd == Etcd::Voter && node.is_updating() && node.update.is_some_and(|it| self.now - it.at < 600)
    }

    fn allows_leave(&self, leaver: &Node) -> Result<(), Broken> {
        if leaver.etcd == Etcd::Removed {
            return Ok(());
        }
        let restarting =
            self.count(|node| node.serves() && self.will_restart(node) && node.name != leaver.name);
        require(self.survives_without(leaver, restarting), Broken::Quorum)?;
        require(self.count(|node| node.is_asked() && node.name != leaver.name) == 0, Broken::OneAtATime)?;
        if leaver.host == Host::Running {
            require(self.count(Node::is_joining) == 0 && !self.plan_runs(), Broken::OneAtATime)?;
            require(self.count(Node::serves) >= self.replicas, Broken::Size)?;
        }
        Ok(())
    }

    fn survives_without(&self, leaver: &Node, restarting: usize) -> bool {
        let remaining = self.count(|node| node.serves() && node.name != leaver.name) - restarting;
        let stops_first = self.level == LeaveLevel::L2 && leaver.host == Host::Running;
        remaining >= quorum(self.voters().saturating_sub(usize::from(!stops_first)))
    }

    /// For a manager that knows everything and has nothing more to do.
    pub fn has_no_unsafe_request(&self) -> Result<(), Broken> {
        let revocable = |node: &Node| {
            node.is_asked()
                && node.object.is_some_and(|it| !it.stopping)
                && node.machine.is_some_and(|it| it.hook)
        };
        require(self.count(|node| revocable(node) && !self.survives_without(node, 0)) == 0, Broken::Quorum)
    }
}

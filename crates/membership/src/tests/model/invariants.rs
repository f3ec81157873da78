//! What must hold for each step. It is judged by the truth, not by what the APIs show.

use k0s::{LeaveLevel, quorum};

use super::world::{Etcd, Host, Node, World};
use crate::Step;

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
    Finalizer,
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
                require(self.count(Node::is_active) < self.replicas, Broken::Duplicate)?;
                require(self.parts.iter().all(|part| Some(part) == name.as_ref()), Broken::Duplicate)?;
                require(self.initialized || self.nodes.is_empty(), Broken::SecondCluster)?;
                require(self.count(|node| node.is_joining() || node.is_asked()) == 0, Broken::OneAtATime)?;
                let dead = self.count(|node| node.etcd == Etcd::Voter && !node.serves());
                require(dead == 0, Broken::JoinBesideDeadVoter)
            }
            Step::ReleaseInitLock => {
                require(!self.initialized && self.count(Node::serves) == 0, Broken::SecondCluster)
            }
            Step::Delete(_) => require(self.count(Node::is_active) > self.replicas, Broken::Size),
            Step::AskToLeave(name) => node(name).map_or(Ok(()), |leaver| self.allows_leave(leaver)),
            Step::Release(name) | Step::CleanUp(name) => node(name).map_or(Ok(()), |node| {
                let member = node.etcd == Etcd::Voter
                    || (node.etcd == Etcd::Requested && !self.dangling.contains(name));
                require(!member || !self.initialized, Broken::Hook)
            }),
            Step::RemoveFinalizer => {
                require(self.count(|node| node.machine.is_some()) == 0, Broken::Finalizer)
            }
            _ => Ok(()),
        }
    }

    fn allows_leave(&self, leaver: &Node) -> Result<(), Broken> {
        if leaver.etcd == Etcd::Removed {
            return Ok(());
        }
        require(self.survives_without(leaver), Broken::Quorum)?;
        require(self.count(|node| node.is_asked() && node.name != leaver.name) == 0, Broken::OneAtATime)?;
        if leaver.host == Host::Running {
            require(self.count(Node::is_joining) == 0, Broken::OneAtATime)?;
            require(self.count(Node::serves) >= self.replicas, Broken::Size)?;
        }
        Ok(())
    }

    fn survives_without(&self, leaver: &Node) -> bool {
        let remaining = self.count(|node| node.serves() && node.name != leaver.name);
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
        require(self.count(|node| revocable(node) && !self.survives_without(node)) == 0, Broken::Quorum)
    }
}

//! How a host joins, by the source of k0s 1.36 and etcd 3.6, and what our script does on it if that fails.

use k0s::{LeaveLevel, quorum};

use super::world::{Etcd, Host, Node, World};
use crate::Attempt;

/// The component that cannot start with the arguments of a Machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flaw {
    /// The controller's member is promoted, and never gets an EtcdMember.
    ApiServer,
    /// The controller's member is added, and never starts.
    Etcd,
}

#[derive(Clone, Copy, Debug, Default)]
pub struct Join {
    pub flaw: Option<Flaw>,
    /// The controller's API server has run.
    pub is_complete: bool,
    /// k0s has given up on the API server, and its etcd is down until the service manager starts it again.
    pub restarts: bool,
    /// The controller's member has started, and so has a name.
    pub is_named: bool,
    pub attempt: Attempt,
    /// The ticks for which it has voted without an API server.
    failures: u8,
}

impl Join {
    pub fn with(flaw: Option<Flaw>) -> Self {
        Self { flaw, ..Self::default() }
    }
}

impl Node {
    /// The controller has a member that no EtcdMember has ever shown.
    pub fn is_hidden(&self) -> bool {
        matches!(self.etcd, Etcd::Requested | Etcd::Voter) && !self.join.is_complete
    }
}

impl World {
    pub fn join(&mut self, at: usize) {
        let node = &self.nodes[at];
        let refuses =
            self.sold_out || node.machine.is_some_and(|it| Some(it.arguments) == self.spec.mistyped);
        match (node.host, node.etcd, node.join.flaw) {
            (Host::Waiting, ..) if node.is_active() => {
                let founder =
                    !self.initialized && *self.init_lock.get_or_insert(node.name.clone()) == node.name;
                if founder || self.initialized {
                    let host = if refuses { Host::Refused } else { Host::Running };
                    (self.nodes[at].host, self.nodes[at].founder) = (host, founder);
                }
            }
            (Host::Refused, ..) if !refuses && node.machine.is_some_and(|it| it.hook) => {
                self.nodes[at].host = Host::Running;
            }
            (Host::Running, Etcd::Stranger, Some(_)) if node.founder => {}
            (Host::Running, Etcd::Stranger, None) if node.founder => self.complete(at),
            (Host::Running, Etcd::Stranger, _) => self.ask(at),
            (Host::Running, Etcd::Requested, Some(Flaw::Etcd)) => self.give_up(at),
            // Only a leader of k0s promotes a learner.
            (Host::Running, Etcd::Requested, _) if self.works() || self.level != LeaveLevel::L3 => {
                (self.nodes[at].etcd, self.nodes[at].join.is_named) = (Etcd::Voter, true);
            }
            (Host::Running, Etcd::Voter, None) if node.is_hidden() => self.complete(at),
            (Host::Running, Etcd::Voter, Some(_)) => {
                self.give_up(at);
                let join = &mut self.nodes[at].join;
                join.failures = (join.failures + 1) % 5;
                join.restarts = join.failures == 0;
            }
            _ => {}
        }
    }

    fn complete(&mut self, at: usize) {
        let node = &mut self.nodes[at];
        (node.etcd, node.join.is_named, node.join.is_complete) = (Etcd::Voter, true, true);
        node.restart();
    }

    fn ask(&mut self, at: usize) {
        if self.nodes[at].join.attempt != Attempt::Open || !self.works() {
            return;
        }
        if self.hosts_watch && self.nodes[at].join.flaw == Some(Flaw::Etcd) && self.now % 60 < 30 {
            // The trial of the flags finds only some mistakes.
            self.nodes[at].join.attempt = Attempt::Withdrawn;
            return;
        }
        let (serving, unstarted) =
            (self.count(Node::serves), self.count(|node| node.etcd == Etcd::Requested));
        // Later releases of etcd take a member beside a dead voter, if the others would still be a quorum.
        let tolerates = self.level != LeaveLevel::L1 && serving >= quorum(self.voters() + 1);
        let has_room = unstarted == 0 || (self.level == LeaveLevel::L2 && tolerates);
        if has_room && (serving == self.voters() || tolerates) {
            self.nodes[at].etcd = Etcd::Requested;
        }
    }

    /// The script reports the failure first, and then removes its member through its own etcd.
    fn give_up(&mut self, at: usize) {
        if !self.hosts_watch || !self.works() {
            return;
        }
        let may_leave = self.nodes[at].serves() && !self.needs(&self.nodes[at]);
        let node = &mut self.nodes[at];
        if node.join.attempt == Attempt::Failed && may_leave {
            (node.etcd, node.join.attempt) = (Etcd::Removed, Attempt::Withdrawn);
        } else {
            node.join.attempt = Attempt::Failed;
        }
    }
}

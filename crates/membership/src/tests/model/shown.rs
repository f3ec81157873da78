//! What the APIs show of the truth.

use jiff::Timestamp;
use k0s::{CONTROLLER_LEASE_PREFIX, Controllers, LEADER_LEASE, LeaseFact, Liveness, MemberFact};

use super::world::{Host, Node, World};
use crate::{Creating, Deletion, Facts, MachineFact, Storage};

pub fn time(seconds: i64) -> Timestamp {
    Timestamp::from_second(seconds).unwrap()
}

impl World {
    pub fn facts(&self) -> Facts {
        let creating = self.creating.clone();
        Facts {
            now: time(self.now),
            replicas: Some(self.replicas),
            storage: Storage::Etcd,
            deleting: self.deleting,
            workers: 0,
            initialized: self.initialized,
            init_lock: self.init_lock.clone(),
            creating: creating
                .map(|(name, generation)| Creating { name, obsolete: generation != self.generation }),
            dangling: self.dangling.clone(),
            retry_join: self.retry_join,
            machines: self.nodes.iter().filter_map(|node| self.machine(node)).collect(),
            workload: (self.works() && !self.partitioned).then(|| self.controllers()),
        }
    }

    fn machine(&self, node: &Node) -> Option<MachineFact> {
        let machine = node.machine?;
        Some(MachineFact {
            name: node.name.clone(),
            created: Timestamp::UNIX_EPOCH,
            deletion: machine.deleted.map(|since| Deletion { since: time(since), at_hook: machine.drained }),
            hook: machine.hook,
            record: machine.record,
            can_join: node.host != Host::Waiting,
            addresses: Vec::new(),
            level: self.level,
            node_unready: false,
            outdated: false,
            delete_first: false,
            skip_leave: machine.skip_leave,
            paused: false,
            failure_domain: None,
        })
    }

    fn controllers(&self) -> Controllers {
        let member = |node: &Node| {
            node.object.map(|object| MemberFact {
                name: node.name.clone(),
                uid: String::new(),
                peer_address: String::new(),
                joined: Some(!object.left),
                leave: object.leave,
                stopping: object.stopping,
                lease: None,
                holder: None,
                message: if object.failed { "Failed to list members".into() } else { String::new() },
            })
        };
        let lease = |name, liveness| LeaseFact { name, uid: String::new(), holder: String::new(), liveness };
        // A failure shows at once. Nobody can allow for one that happens in the seconds around a decision.
        let of_node = |node: &Node| {
            let liveness = match self.now - node.renewed? {
                _ if node.serves() && node.host == Host::Running => Liveness::Fresh,
                ..60 => Liveness::Late,
                _ => Liveness::Stale,
            };
            Some(lease([CONTROLLER_LEASE_PREFIX, &node.name].concat(), liveness))
        };
        let leader = lease(LEADER_LEASE.into(), Liveness::Fresh);
        Controllers {
            members: Some(self.nodes.iter().filter_map(member).collect()),
            control_nodes: Vec::new(),
            leases: self.nodes.iter().filter_map(of_node).chain([leader]).collect(),
        }
    }
}

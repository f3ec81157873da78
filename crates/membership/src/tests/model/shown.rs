//! What the APIs show of the truth.

use jiff::{SignedDuration, Timestamp};
use k0s::{
    CONTROLLER_LEASE_PREFIX, ControlNodeFact, Controllers, LEADER_LEASE, LeaseFact, Liveness, MemberFact,
    PeerFact, PlanFact, Signal,
};

use super::autopilot::Plan;
use super::world::{Etcd, Host, Node, Strategy, World};
use crate::{Cause, Creating, Deletion, Facts, Limits, MachineFact, Mark, Storage};

pub const LOST_AFTER: SignedDuration = SignedDuration::from_mins(2);

fn digest(version: u8, url: u8) -> String {
    [char::from(version), char::from(url)].iter().collect()
}

fn plan(plan: &Plan) -> PlanFact {
    PlanFact {
        id: if plan.ours { "ours" } else { "theirs" }.into(),
        started: time(plan.started),
        digest: digest(plan.version, plan.url),
        attempt: plan.attempt,
        state: plan
            .succeeded
            .map_or("", |succeeded| if succeeded { "Completed" } else { "ApplyFailed" })
            .into(),
        targets_controllers: true,
        controllers: plan.targets.iter().map(|name| (name.clone(), String::new())).collect(),
        ..PlanFact::default()
    }
}

pub fn time(seconds: i64) -> Timestamp {
    Timestamp::from_second(seconds).unwrap()
}

impl World {
    pub fn facts(&self) -> Facts {
        let (creating, spec) = (self.creating.clone(), self.spec);
        let is_orphan =
            |node: &&Node| node.machine.is_none() && (node.object.is_some() || node.control_node.is_some());
        Facts {
            now: time(self.now),
            replicas: Some(self.replicas),
            storage: Storage::Etcd,
            deleting: self.deleting,
            workers: 0,
            restarts_by_login: Vec::new(),
            initialized: self.initialized,
            init_lock: self.init_lock.clone(),
            creating: creating
                .map(|(name, generation)| Creating { name, obsolete: generation != self.generation }),
            dangling: self.dangling.clone(),
            retry_join: self.retry_join,
            strategy: match spec.strategy {
                Strategy::InPlace | Strategy::Recreate => crate::Strategy::CreateFirst,
                Strategy::DeleteFirst => crate::Strategy::DeleteFirst,
            },
            hold: spec.paused.then_some(Cause::RolloutPaused),
            new_level: Some(self.level),
            update: (spec.strategy == Strategy::InPlace).then(|| digest(spec.version, spec.url)),
            restarts: None,
            plan_prefix: "ours".into(),
            limits: Limits {
                lost_after: spec.replaces_lost_hosts.then_some(LOST_AFTER),
                max_retry: Some(2),
                retry_period: SignedDuration::from_mins(1),
                min_healthy: SignedDuration::from_hours(1),
            },
            remediation: self.remediation,
            former_names: self.nodes.iter().filter(is_orphan).map(|node| node.name.clone()).collect(),
            machines: self.nodes.iter().filter_map(|node| self.machine(node)).collect(),
            peers: (self.lists_peers && self.answers()).then(|| self.peers()),
            former_peers: self
                .nodes
                .iter()
                .filter(|it| it.machine.is_none())
                .map(|it| it.name.clone())
                .collect(),
            lasting_outage: !self.answers() && self.now - self.answered >= 60,
            workload: self.answers().then(|| self.controllers()),
        }
    }

    /// The ID of a member is the place of its node.
    fn peers(&self) -> Vec<PeerFact> {
        let members =
            self.nodes.iter().zip(0..).filter(|(it, _)| matches!(it.etcd, Etcd::Requested | Etcd::Voter));
        let peer = |(node, id): (&Node, u64)| PeerFact {
            id,
            name: if node.join.is_named { node.name.clone() } else { String::new() },
            address: "unknown".into(),
            is_learner: node.etcd == Etcd::Requested && self.level == k0s::LeaveLevel::L3,
        };
        members.map(peer).collect()
    }

    /// The control plane marks a Machine that gets no host.
    pub fn gives_up(&self, node: &Node) -> bool {
        node.host == Host::Refused && self.spec.replaces_lost_hosts && self.initialized
    }

    fn machine(&self, node: &Node) -> Option<MachineFact> {
        let machine = node.machine?;
        Some(MachineFact {
            name: node.name.clone(),
            created: Timestamp::UNIX_EPOCH,
            deletion: machine.deleted.map(|since| Deletion { since: time(since), at_hook: machine.drained }),
            hook: machine.hook,
            record: machine.record,
            join_timeout: crate::JOIN_TIMEOUT,
            can_join: node.has_had_host(),
            attempt: node.join.attempt,
            addresses: Vec::new(),
            level: self.level,
            node_unready: false,
            outdated: self.is_outdated(node),
            arrived_outdated: false,
            behind: self.spec.strategy == Strategy::InPlace && machine.version != self.spec.version,
            updated: node.control_node.is_some_and(|version| version != machine.version),
            will_download: false,
            host_gone: machine.host_gone,
            host_stops: false,
            unhealthy_since: machine.unhealthy_since.map(time),
            mark: machine.mark.or(self.gives_up(node).then_some(Mark::WithoutHost(time(self.now)))),
            skip_remediation: false,
            replaces: machine.replaces,
            delete_first: false,
            skip_leave: machine.skip_leave,
            discard: false,
            restarting: false,
            is_endpoint: false,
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
                _ if node.runs() => Liveness::Fresh,
                ..60 => Liveness::Late,
                _ => Liveness::Stale,
            };
            Some(lease([CONTROLLER_LEASE_PREFIX, &node.name].concat(), liveness))
        };
        let control_node = |node: &Node| {
            let signal = node
                .update
                .filter(|_| node.is_updating())
                .map(|it| Signal { at: time(it.at), ..Signal::default() });
            node.control_node.map(|_| ControlNodeFact {
                name: node.name.clone(),
                signal,
                ..ControlNodeFact::default()
            })
        };
        let leader = lease(LEADER_LEASE.into(), Liveness::Fresh);
        Controllers {
            members: Some(self.nodes.iter().filter_map(member).collect()),
            control_nodes: self.nodes.iter().filter_map(control_node).collect(),
            plan: self.plan.as_ref().map(plan),
            leases: self.nodes.iter().filter_map(of_node).chain([leader]).collect(),
        }
    }
}

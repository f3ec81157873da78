//! The truth about a control plane, and what Cluster API, hosts, k0s and etcd do in it by themselves.

use k0s::{LeaveLevel, quorum};

use super::autopilot::{Plan, Update};
use super::join::{Flaw, Join};
use crate::{JoinRecord, Mark, Remediation};

/// Seconds between two reconciles.
pub const TICK: i64 = 30;

/// What etcd knows of a controller.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Etcd {
    Stranger,
    /// The controller has asked to join and has not started: a learner at level 3, else a voter.
    Requested,
    /// The controller votes, which says nothing about its API server and its EtcdMember.
    Voter,
    Removed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Host {
    /// There is no bootstrap data yet.
    Waiting,
    /// The host's provider fails to create it, and says so.
    Refused,
    Running,
    /// k0s was killed, and its etcd runs on.
    OnlyEtcd,
    Off,
    /// The host was stopped for a leave, or cleaned.
    Stopped,
    /// The host never comes back, and its clean-up never ends.
    Destroyed,
}

/// `updateStrategy`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Strategy {
    InPlace,
    Recreate,
    DeleteFirst,
}

/// What users want besides the number of replicas. Arguments, versions and URLs are only counted.
#[derive(Clone, Copy, Debug)]
pub struct Spec {
    pub arguments: u8,
    pub version: u8,
    /// k0s can be downloaded from those with an even number.
    pub url: u8,
    pub strategy: Strategy,
    pub paused: bool,
    pub replaces_lost_hosts: bool,
    /// No host is created for Machines with these arguments, which stand for a template with a typing error.
    pub mistyped: Option<u8>,
    /// Controllers with these arguments cannot start.
    pub flawed: Option<(u8, Flaw)>,
}

#[derive(Clone, Copy, Debug)]
pub struct Machine {
    pub deleted: Option<i64>,
    pub drained: bool,
    pub hook: bool,
    pub skip_leave: bool,
    pub record: JoinRecord,
    pub arguments: u8,
    pub version: u8,
    pub mark: Option<Mark>,
    /// The Machine's infrastructure machine is being deleted.
    pub host_gone: bool,
    pub unhealthy_since: Option<i64>,
    pub replaces: Option<Remediation>,
}

/// An EtcdMember.
#[derive(Clone, Copy, Debug, Default)]
pub struct Object {
    pub left: bool,
    pub leave: bool,
    pub stopping: bool,
    /// k0s could once not list the members, and never clears that message.
    pub failed: bool,
}

#[derive(Clone, Debug)]
#[allow(clippy::struct_field_names, reason = "ControlNode is the name of a kind")]
pub struct Node {
    pub name: String,
    pub machine: Option<Machine>,
    pub host: Host,
    pub etcd: Etcd,
    pub object: Option<Object>,
    /// When its lease was renewed last.
    pub renewed: Option<i64>,
    pub founder: bool,
    /// The version of k0s on its host.
    pub version: u8,
    /// The version in its ControlNode.
    pub control_node: Option<u8>,
    pub update: Option<Update>,
    pub join: Join,
}

impl Node {
    pub fn serves(&self) -> bool {
        self.etcd == Etcd::Voter && matches!(self.host, Host::Running | Host::OnlyEtcd) && !self.join.restarts
    }

    pub fn runs(&self) -> bool {
        self.etcd == Etcd::Voter && self.host == Host::Running && self.join.is_complete
    }

    pub fn has_had_host(&self) -> bool {
        !matches!(self.host, Host::Waiting | Host::Refused)
    }

    pub fn is_active(&self) -> bool {
        self.machine.is_some_and(|machine| machine.deleted.is_none())
    }

    pub fn is_asked(&self) -> bool {
        self.etcd == Etcd::Voter && self.object.is_some_and(|object| object.leave)
    }

    pub fn is_joining(&self) -> bool {
        !self.join.is_complete && self.etcd != Etcd::Removed && self.machine.is_some_and(|it| it.hook)
    }

    pub fn delete(&mut self, now: i64) {
        if let Some(machine) = &mut self.machine {
            machine.deleted.get_or_insert(now);
        }
    }

    pub fn remove_from_etcd(&mut self) {
        self.etcd = Etcd::Removed;
        if let Some(object) = &mut self.object {
            object.left = true;
        }
    }

    /// k0s writes its EtcdMember anew at each start. One that was interrupted while it joined cannot try again.
    pub fn restart(&mut self) {
        if matches!(self.host, Host::Running | Host::OnlyEtcd | Host::Off) && self.etcd != Etcd::Requested {
            self.host = Host::Running;
            if self.runs() {
                (self.object, self.control_node) = (Some(Object::default()), Some(self.version));
            }
        }
    }
}

#[derive(Clone, Debug)]
pub struct World {
    pub now: i64,
    pub level: LeaveLevel,
    pub replicas: usize,
    pub spec: Spec,
    pub generation: u32,
    pub plan: Option<Plan>,
    pub remediation: Option<Remediation>,
    pub nodes: Vec<Node>,
    pub initialized: bool,
    pub init_lock: Option<String>,
    pub creating: Option<(String, u32)>,
    /// Infrastructure machines without a Machine.
    pub parts: Vec<String>,
    pub dangling: Vec<String>,
    pub retry_join: bool,
    pub partitioned: bool,
    /// The manager can reach etcd's peer port.
    pub lists_peers: bool,
    /// Hosts notice that their controller cannot start, which needs our script and a route to the API.
    pub hosts_watch: bool,
    /// No host is created for now.
    pub sold_out: bool,
    /// When the manager could last reach the cluster.
    pub answered: i64,
    pub deleting: bool,
    pub gone: bool,
    names: u32,
}

impl World {
    /// A control plane that has `settled` of its controllers.
    pub fn new(level: LeaveLevel, replicas: usize, settled: usize) -> Self {
        let mut world = Self {
            now: 1000,
            level,
            replicas,
            spec: Spec {
                arguments: 0,
                version: 0,
                url: 0,
                strategy: Strategy::InPlace,
                paused: false,
                replaces_lost_hosts: false,
                mistyped: None,
                flawed: None,
            },
            generation: 0,
            plan: None,
            remediation: None,
            nodes: Vec::new(),
            initialized: settled > 0,
            init_lock: None,
            creating: None,
            parts: Vec::new(),
            dangling: Vec::new(),
            retry_join: false,
            partitioned: false,
            lists_peers: false,
            hosts_watch: false,
            sold_out: false,
            answered: 1000,
            deleting: false,
            gone: false,
            names: 0,
        };
        for _ in 0..settled {
            let name = world.new_name();
            world.add(name, JoinRecord::Joined(jiff::Timestamp::UNIX_EPOCH));
        }
        for node in &mut world.nodes {
            (node.host, node.etcd, node.renewed) = (Host::Running, Etcd::Voter, Some(world.now));
            (node.join.is_named, node.join.is_complete) = (true, true);
            node.restart();
        }
        world
    }

    pub fn new_name(&mut self) -> String {
        self.names += 1;
        format!("m{}", self.names)
    }

    pub fn add(&mut self, name: String, record: JoinRecord) {
        let Spec { arguments, version, .. } = self.spec;
        let machine = Machine {
            deleted: None,
            drained: false,
            hook: true,
            skip_leave: false,
            record,
            arguments,
            version,
            mark: None,
            host_gone: false,
            unhealthy_since: None,
            replaces: self.remediation,
        };
        self.nodes.push(Node {
            name,
            machine: Some(machine),
            host: Host::Waiting,
            etcd: Etcd::Stranger,
            object: None,
            renewed: None,
            founder: false,
            version,
            control_node: None,
            update: None,
            join: Join::with(
                self.spec.flawed.filter(|(flawed, _)| *flawed == arguments).map(|(_, flaw)| flaw),
            ),
        });
    }

    /// Whether only a new Machine would be as the spec says.
    pub fn is_outdated(&self, node: &Node) -> bool {
        node.machine.is_some_and(|it| {
            it.arguments != self.spec.arguments
                || (it.version != self.spec.version && self.spec.strategy != Strategy::InPlace)
        })
    }

    pub fn deletes_first(&self) -> bool {
        self.spec.strategy == Strategy::DeleteFirst && self.replicas >= 3
    }

    pub fn node(&mut self, name: &str) -> Option<&mut Node> {
        self.nodes.iter_mut().find(|node| node.name == name)
    }

    pub fn count(&self, which: impl Fn(&Node) -> bool) -> usize {
        self.nodes.iter().filter(|node| which(node)).count()
    }

    pub fn voters(&self) -> usize {
        self.count(|node| {
            node.etcd == Etcd::Voter || (node.etcd == Etcd::Requested && self.level != LeaveLevel::L3)
        })
    }

    /// Whether etcd has its quorum and an API server runs.
    pub fn works(&self) -> bool {
        self.count(Node::serves) >= quorum(self.voters()) && self.count(Node::runs) > 0
    }

    /// etcd refuses to remove a member that its quorum needs.
    pub fn needs(&self, node: &Node) -> bool {
        node.serves() && self.count(Node::serves) <= quorum(self.voters() - 1)
    }

    pub fn answers(&self) -> bool {
        self.works() && !self.partitioned
    }

    /// Everybody takes one step, except the nodes whose bit is set in `slow`.
    pub fn tick(&mut self, slow: u8) {
        self.now += TICK;
        if self.answers() {
            self.answered = self.now;
        }
        self.carry_out_plan();
        for at in (0..self.nodes.len()).filter(|at| slow >> (at % 8) & 1 == 0) {
            self.join(at);
            self.update(at);
            self.leave(at);
            self.tear_down(at);
        }
        for node in self.nodes.iter_mut().filter(|node| node.runs()) {
            node.renewed = Some(self.now);
        }
        self.nodes.retain(|node| {
            let has_objects = node.object.is_some() || node.control_node.is_some();
            node.machine.is_some() || has_objects || matches!(node.etcd, Etcd::Requested | Etcd::Voter)
        });
    }

    fn leave(&mut self, at: usize) {
        if !self.nodes[at].object.is_some_and(|object| object.leave && !object.left) || !self.works() {
            return;
        }
        // Of the steps of the manager, only the removal of orphans may rely on etcd's own check.
        let is_orphan = !self.nodes[at].machine.is_some_and(|it| it.hook);
        if is_orphan && self.needs(&self.nodes[at]) {
            return;
        }
        let node = &mut self.nodes[at];
        let silent = self.now - node.renewed.unwrap_or_default();
        let Some(object) = &mut node.object else { return };
        match (self.level, node.host) {
            // A leader that removes itself loses its API server. The next one reports that, if the request still stands.
            _ if node.etcd == Etcd::Removed => object.left = true,
            (LeaveLevel::L0 | LeaveLevel::L1, _) => node.etcd = Etcd::Removed,
            (_, Host::Running) if !object.stopping => object.stopping = true,
            (LeaveLevel::L2, Host::Running) => node.host = Host::Stopped,
            (LeaveLevel::L3, Host::Running) => {
                node.host = Host::Stopped;
                node.remove_from_etcd();
            }
            (LeaveLevel::L2, _) if silent >= 60 => node.remove_from_etcd(),
            (LeaveLevel::L3, _) if silent >= 300 => node.remove_from_etcd(),
            _ => {}
        }
    }

    fn tear_down(&mut self, at: usize) {
        let node = &mut self.nodes[at];
        let Some(machine) = node.machine.as_mut().filter(|machine| machine.deleted.is_some()) else { return };
        machine.drained = true;
        if machine.hook || node.host == Host::Destroyed {
            return;
        }
        (node.machine, node.host) = (None, Host::Stopped);
        if !self.initialized {
            (node.etcd, node.object, node.control_node) = (Etcd::Removed, None, None);
        }
    }
}

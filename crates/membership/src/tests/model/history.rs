//! Random histories: failures and impatient users, and then a quiet time in which everything has to settle.

use k0s::LeaveLevel;

use super::invariants::Broken;
use super::manager::Manager;
use super::planted_bugs::Bug;
use super::world::{Etcd, Host, Node, World};
use crate::{Cause, JOIN_TIMEOUT, Members, Role, Step};

/// What happens between two reconciles. Nodes are counted from the newest, modulo their number.
#[derive(Clone, Copy, Debug)]
pub enum Incident {
    /// Time passes for all but the nodes whose bit is set.
    Tick(u8),
    JoinTimeout,
    Scale(usize),
    DeleteMachine(usize),
    DeleteEtcdMember(usize),
    DeleteControlPlane,
    Fail(usize, Host),
    Restart(usize),
    MemberListFails,
    Partition(bool),
    StaleCaches(bool),
    Crash(u8),
}

#[derive(Clone, Debug)]
pub struct History {
    pub level: LeaveLevel,
    pub replicas: usize,
    pub settled: usize,
    pub incidents: Vec<Incident>,
}

/// How a history has ended without a broken promise.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    Settled,
    Deleted,
    /// One controller is desired, and this version cannot shrink to one.
    Refused,
    /// Failures have taken the majority.
    Lost,
}

impl History {
    pub fn random(seed: u64) -> Self {
        let mut random = fastrand::Rng::with_seed(seed);
        let replicas = random.usize(1..=5);
        let level = [LeaveLevel::L1, LeaveLevel::L2, LeaveLevel::L3][random.usize(..3)];
        let settled = random.usize(..=5);
        let incidents = (0..random.usize(..50)).map(|_| match random.u8(..200) {
            0..14 => Incident::Scale(random.usize(1..=5)),
            14..34 => Incident::DeleteMachine(random.usize(..6)),
            34..37 => Incident::DeleteEtcdMember(random.usize(..6)),
            37 => Incident::DeleteControlPlane,
            38..46 => Incident::Fail(random.usize(..6), Host::Off),
            46..50 => Incident::Fail(random.usize(..6), Host::OnlyEtcd),
            50..53 => Incident::Fail(random.usize(..6), Host::Destroyed),
            53..65 => Incident::Restart(random.usize(..6)),
            65 => Incident::MemberListFails,
            66..78 => Incident::Partition(random.u8(..4) == 0),
            78..92 => Incident::StaleCaches(random.u8(..4) == 0),
            92..104 => Incident::Crash(random.u8(..4)),
            104..108 => Incident::JoinTimeout,
            _ => Incident::Tick(random.u8(..) & random.u8(..)),
        });
        Self { level, replicas, settled, incidents: incidents.collect() }
    }

    pub fn run(&self, bug: Option<Bug>) -> Result<End, Broken> {
        let mut world = World::new(self.level, self.replicas, self.settled);
        let mut manager = Manager { bug, ..Manager::default() };
        for incident in &self.incidents {
            happens(*incident, &mut world, &mut manager);
            manager.reconcile(&mut world)?;
        }
        (world.partitioned, manager.stale, manager.crash) = (false, None, None);
        world.nodes.iter_mut().filter(|node| node.host != Host::Running).for_each(Node::restart);
        for _ in 0..300 {
            let step = manager.reconcile(&mut world)?;
            if let Some(end) = end(&world, &step) {
                return Ok(end);
            }
            follow_advice(&mut world, &step);
            world.tick(0);
        }
        Err(Broken::Progress)
    }

    /// The same without the incidents that its failure does not need.
    pub fn shrunk(mut self) -> Self {
        let failure = self.run(None);
        let without = |history: &Self, at| {
            let mut shorter = history.clone();
            shorter.incidents.remove(at);
            (shorter.run(None) == failure).then_some(shorter)
        };
        while let Some(shorter) = (0..self.incidents.len()).find_map(|at| without(&self, at)) {
            self = shorter;
        }
        self
    }
}

fn happens(incident: Incident, world: &mut World, manager: &mut Manager) {
    let (now, count) = (world.now, world.nodes.len().max(1));
    let mut on = |at: usize, change: &dyn Fn(&mut Node)| {
        world.nodes.iter_mut().nth_back(at % count).map(change);
    };
    match incident {
        Incident::DeleteMachine(at) => on(at, &|node| node.delete(now)),
        // An object that is deleted before anybody has seen it cannot be told from one that never existed.
        Incident::DeleteEtcdMember(at) => on(at, &|node| {
            if node.machine.is_some_and(|it| it.hook && matches!(it.record, crate::Record::Joined(_))) {
                node.object = None;
            }
        }),
        Incident::Fail(at, how) => on(at, &|node| {
            if node.host == Host::Running {
                node.host = how;
            }
        }),
        Incident::Restart(at) => on(at, &Node::restart),
        Incident::Tick(slow) => world.tick(slow),
        Incident::JoinTimeout => {
            // A host that works joins within this time, or gives up.
            (0..3).for_each(|_| world.tick(0));
            for node in world.nodes.iter_mut().filter(|node| node.is_joining() && node.host != Host::Waiting)
            {
                node.host = Host::Stopped;
            }
            world.now += JOIN_TIMEOUT.as_secs();
        }
        Incident::Scale(replicas) => (world.replicas, world.generation) = (replicas, world.generation + 1),
        Incident::DeleteControlPlane => {
            world.deleting = true;
            // Each kind has its own watch.
            manager.stale.iter_mut().for_each(|stale| stale.deleting = true);
        }
        Incident::MemberListFails => {
            world.nodes.iter_mut().filter_map(|node| node.object.as_mut()).for_each(|it| it.failed = true);
        }
        Incident::Partition(partitioned) => world.partitioned = partitioned,
        Incident::StaleCaches(stale) => manager.stale = stale.then(|| world.facts()),
        Incident::Crash(writes) => manager.crash = Some(writes),
    }
}

fn end(world: &World, step: &Step) -> Option<End> {
    let starts = |node: &Node| node.etcd == Etcd::Requested && node.host == Host::Running;
    match step {
        _ if world.deleting => world.gone.then_some(End::Deleted),
        _ if !world.initialized => None,
        _ if !world.works() => (world.count(starts) == 0).then_some(End::Lost),
        Step::Wait(Cause::NeedsSurvivingQuorum(_))
            if world.replicas == 1 && world.level == LeaveLevel::L2 =>
        {
            Some(End::Refused)
        }
        Step::Settled | Step::Wait(Cause::Deleting(_)) => {
            let members = world.count(|node| node.etcd == Etcd::Voter);
            let good = world.count(|node| node.serves() && node.is_active());
            (members == world.replicas && good == members && world.parts.is_empty()).then_some(End::Settled)
        }
        _ => None,
    }
}

/// A user who does what the conditions say, if it is true, and nothing else.
fn follow_advice(world: &mut World, step: &Step) {
    let Step::Wait(cause) = step else { return };
    let mut causes = vec![cause.clone()];
    if matches!(cause, Cause::Unhealthy(_)) {
        // Each Machine says what is wrong with it, and why it is held.
        let facts = world.facts();
        if let Some(members) = Members::of(&facts) {
            for one in members.with_role(Role::Voter) {
                causes.extend(one.is_dead().then(|| Cause::Unhealthy(one.name())));
                causes.extend(members.may_leave(one).err().filter(|_| one.is_deleting()));
            }
        }
    }
    let now = world.now;
    for cause in causes {
        match cause {
            Cause::Unhealthy(name) | Cause::NeverJoined(name) => {
                if let Some(node) = world.node(&name).filter(|node| !node.serves()) {
                    node.delete(now);
                }
            }
            Cause::CannotBeAsked(name) | Cause::WithoutMachine(name) => match world.node(&name) {
                Some(node) if node.serves() => node.restart(),
                Some(node) => {
                    node.remove_from_etcd();
                    node.machine.iter_mut().for_each(|machine| machine.skip_leave = true);
                }
                None => {}
            },
            Cause::Dangling => {
                let unstarted = |node: &&mut Node| node.etcd == Etcd::Requested && node.host != Host::Running;
                world.nodes.iter_mut().filter(unstarted).for_each(Node::remove_from_etcd);
                world.retry_join = true;
            }
            // In a running cluster nothing may depend on this.
            Cause::Deleting(name) if world.deleting || !world.initialized => {
                world.node(&name).into_iter().for_each(|node| node.host = Host::Stopped);
            }
            _ => {}
        }
    }
}

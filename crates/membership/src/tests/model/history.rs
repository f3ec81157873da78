//! Random histories: failures and impatient users, and then a quiet time in which everything has to settle.

use k0s::LeaveLevel;

use super::advice::follow_advice;
use super::incidents::Incident;
use super::invariants::Broken;
use super::join::Flaw;
use super::manager::Manager;
use super::planted_bugs::Bug;
use super::world::{Etcd, Host, Node, World};
use crate::{Cause, Step};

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
    /// There would have to be only one controller, and this version cannot shrink to one.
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
        let route = Incident::Route(random.bool(), random.bool());
        let incidents = (0..random.usize(..50)).map(|_| Incident::random(&mut random));
        Self { level, replicas, settled, incidents: [route].into_iter().chain(incidents).collect() }
    }

    /// A typo leaves a voter that nothing shows, and a rollout follows. Random histories are too short for that.
    pub fn of_a_corrected_typo() -> Self {
        let typo = [Incident::ReplaceLostHosts, Incident::MistypeFlag(Flaw::ApiServer)];
        let hour = [Incident::Tick(0); 120];
        let incidents = [&typo[..], &hour[..30], &[Incident::NewArguments], &hour].concat();
        Self { level: LeaveLevel::L3, replicas: 3, settled: 3, incidents }
    }

    pub fn run(&self, bug: Option<Bug>) -> Result<End, Broken> {
        let mut world = World::new(self.level, self.replicas, self.settled);
        let mut manager = Manager { bug, ..Manager::default() };
        for incident in &self.incidents {
            incident.happens(&mut world, &mut manager);
            manager.reconcile(&mut world)?;
        }
        (world.partitioned, manager.stale, manager.crash) = (false, None, None);
        (world.spec.paused, world.sold_out) = (false, false);
        if [world.spec.mistyped, world.spec.flawed.map(|it| it.0)].contains(&Some(world.spec.arguments)) {
            Incident::NewArguments.happens(&mut world, &mut manager);
        }
        world.nodes.iter_mut().filter(|node| node.host != Host::Running).for_each(Node::restart);
        for _ in 0..500 {
            let step = manager.reconcile(&mut world)?;
            if let Some(end) = end(&world, &step) {
                return Ok(end);
            }
            follow_advice(&mut world, &step);
            world.tick(0);
        }
        Err(Broken::Progress)
    }

    /// The history without the incidents that its failure does not need.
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

fn end(world: &World, step: &Step) -> Option<End> {
    let starts = |node: &Node| {
        let can_start = node.host == Host::Running && node.join.flaw != Some(Flaw::Etcd);
        let is_waiting = node.etcd == Etcd::Requested && world.level == LeaveLevel::L3;
        node.is_restarting() || (can_start && node.is_hidden() && !node.serves() && !is_waiting)
    };
    let sound_voters = world.count(|node| node.etcd == Etcd::Voter && node.join.flaw.is_none());
    match step {
        _ if world.deleting => world.gone.then_some(End::Deleted),
        _ if !world.initialized => None,
        _ if !world.works() => (world.count(starts) == 0).then_some(End::Lost),
        // Only the etcd of a controller that cannot start makes up for one that was destroyed.
        _ if world.count(|node| node.serves() && node.join.flaw.is_none()) < k0s::quorum(sound_voters)
            && world.count(|node| node.is_hidden() && node.join.flaw.is_some() && node.serves()) > 0
            && world.count(Node::is_restarting) == 0 =>
        {
            Some(End::Lost)
        }
        Step::Wait(Cause::NeedsSurvivingQuorum(_)) if world.level == LeaveLevel::L2 => {
            let is_marked = |node: &Node| node.machine.is_some_and(|it| it.mark.is_some() || it.host_gone);
            (world.replicas == 1 || (world.replicas == 2 && world.count(is_marked) > 0))
                .then_some(End::Refused)
        }
        Step::Settled | Step::Wait(Cause::Deleting(_)) => {
            let is_good = |node: &Node| {
                let is_desired = node
                    .machine
                    .is_some_and(|it| it.version == world.spec.version && it.mark.is_none() && !it.host_gone);
                node.serves()
                    && node.is_active()
                    && is_desired
                    && !world.is_outdated(node)
                    && node.version == world.spec.version
            };
            let members = world.count(|node| node.etcd == Etcd::Voter);
            let orphans = world.count(|node| node.machine.is_none() && node.object.is_some());
            let is_tidy = world.parts.is_empty() && orphans == 0 && world.count(Node::is_hidden) == 0;
            (members == world.replicas && world.count(is_good) == members && is_tidy).then_some(End::Settled)
        }
        _ => None,
    }
}

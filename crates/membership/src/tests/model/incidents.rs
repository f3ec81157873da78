//! What happens between two reconciles.

use super::join::Flaw;
use super::manager::Manager;
use super::shown::time;
use super::world::{Host, Node, Strategy, World};
use crate::{JOIN_TIMEOUT, JoinRecord, Mark};

/// Nodes are counted from the newest, modulo their number.
#[derive(Clone, Copy, Debug)]
pub enum Incident {
    /// Time passes for all but the nodes whose bit is set.
    Tick(u8),
    JoinTimeout,
    Scale(usize),
    NewArguments,
    /// The spec gets a template from which no host can be created. [`Self::NewArguments`] corrects it.
    Mistype,
    /// The spec gets a flag with which a component cannot start. [`Self::NewArguments`] corrects it.
    MistypeFlag(Flaw),
    /// Whether the manager reaches etcd's peer port, and whether hosts give up a join that fails.
    Route(bool, bool),
    SoldOut(bool),
    NewVersion,
    NewUrl,
    Choose(Strategy),
    PauseRollout(bool),
    ReplaceLostHosts,
    ForeignPlan,
    DeleteMachine(usize),
    DeleteWithoutLeave(usize),
    DeleteInfrastructure(usize),
    DeleteEtcdMember(usize),
    DeleteControlPlane,
    HealthCheck(usize, bool),
    Fail(usize, Host),
    Restart(usize),
    MemberListFails,
    Partition(bool),
    StaleCaches(bool),
    Crash(u8),
}

impl Incident {
    pub fn random(random: &mut fastrand::Rng) -> Self {
        let node = random.usize(..6);
        match random.u8(..250) {
            0..14 => Self::Scale(random.usize(1..=5)),
            14..30 => Self::DeleteMachine(node),
            30..32 => Self::DeleteWithoutLeave(node),
            32..34 => Self::DeleteInfrastructure(node),
            34..37 => Self::DeleteEtcdMember(node),
            37 => Self::DeleteControlPlane,
            38..46 => Self::Fail(node, Host::Off),
            46..50 => Self::Fail(node, Host::OnlyEtcd),
            50..54 => Self::Fail(node, Host::Destroyed),
            54..65 => Self::Restart(node),
            65 => Self::MemberListFails,
            66..78 => Self::Partition(random.u8(..4) == 0),
            78..92 => Self::StaleCaches(random.u8(..4) == 0),
            92..104 => Self::Crash(random.u8(..5)),
            104..108 => Self::JoinTimeout,
            108..112 => Self::NewArguments,
            112..120 => Self::NewVersion,
            120..123 => Self::NewUrl,
            123..129 => {
                Self::Choose([Strategy::InPlace, Strategy::Recreate, Strategy::DeleteFirst][node % 3])
            }
            129..133 => Self::PauseRollout(random.bool()),
            133..139 => Self::ReplaceLostHosts,
            139 => Self::ForeignPlan,
            140..146 => Self::HealthCheck(node, random.u8(..3) == 0),
            146..149 => Self::Mistype,
            149..153 => Self::SoldOut(random.bool()),
            153..159 => Self::MistypeFlag(if node < 4 { Flaw::ApiServer } else { Flaw::Etcd }),
            159..163 => Self::Route(random.bool(), random.bool()),
            _ => Self::Tick(random.u8(..) & random.u8(..)),
        }
    }

    pub fn happens(self, world: &mut World, manager: &mut Manager) {
        let (now, count) = (world.now, world.nodes.len().max(1));
        let mut on = |at: usize, change: &dyn Fn(&mut Node)| {
            world.nodes.iter_mut().nth_back(at % count).map(change);
        };
        let is_member = |node: &Node| {
            node.machine
                .is_some_and(|it| it.hook && !it.skip_leave && matches!(it.record, JoinRecord::Joined(_)))
        };
        match self {
            Self::DeleteMachine(at) => on(at, &|node| node.delete(now)),
            Self::DeleteWithoutLeave(at) => on(at, &|node| {
                if is_member(node)
                    && node.object.is_some()
                    && matches!(node.host, Host::Off | Host::Destroyed)
                {
                    node.machine.iter_mut().for_each(|it| it.skip_leave = true);
                    node.delete(now);
                }
            }),
            Self::DeleteInfrastructure(at) => {
                on(at, &|node| node.machine.iter_mut().for_each(|it| it.host_gone = true));
            }
            // An object that is deleted before anybody has seen it cannot be told from one that never existed.
            Self::DeleteEtcdMember(at) => on(at, &|node| {
                if is_member(node) {
                    node.object = None;
                }
            }),
            Self::HealthCheck(at, passed) => on(at, &|node| {
                node.machine.iter_mut().for_each(|it| it.mark = (!passed).then_some(Mark::Failed(time(now))));
            }),
            Self::Fail(at, how) => on(at, &|node| {
                if node.host == Host::Running {
                    node.host = how;
                }
            }),
            Self::Restart(at) => on(at, &Node::restart),
            Self::Tick(slow) => world.tick(slow),
            Self::JoinTimeout => {
                // A host that works joins within this time. The service manager restarts k0s on the others for ever.
                (0..4).for_each(|_| world.tick(0));
                world.now += JOIN_TIMEOUT.as_secs();
            }
            Self::Scale(replicas) => world.replicas = replicas,
            Self::NewArguments => world.spec.arguments += 1,
            Self::Mistype => {
                world.spec.arguments += 1;
                world.spec.mistyped = Some(world.spec.arguments);
            }
            Self::MistypeFlag(flaw) => {
                world.spec.arguments += 1;
                world.spec.flawed = Some((world.spec.arguments, flaw));
            }
            Self::Route(lists, watch) => (world.lists_peers, world.hosts_watch) = (lists, watch),
            Self::SoldOut(sold_out) => world.sold_out = sold_out,
            Self::NewVersion => world.spec.version += 1,
            Self::NewUrl => world.spec.url += 1,
            Self::Choose(strategy) => world.spec.strategy = strategy,
            Self::PauseRollout(paused) => world.spec.paused = paused,
            Self::ReplaceLostHosts => world.spec.replaces_lost_hosts = true,
            Self::ForeignPlan if world.plan.is_none() => world.plan = Some(world.new_plan(false, 0)),
            Self::ForeignPlan => {}
            Self::DeleteControlPlane => {
                world.deleting = true;
                // Each kind has its own watch.
                manager.stale.iter_mut().for_each(|stale| stale.deleting = true);
            }
            Self::MemberListFails => {
                world
                    .nodes
                    .iter_mut()
                    .filter_map(|node| node.object.as_mut())
                    .for_each(|it| it.failed = true);
            }
            Self::Partition(partitioned) => world.partitioned = partitioned,
            Self::StaleCaches(stale) => manager.stale = stale.then(|| world.facts()),
            Self::Crash(writes) => manager.crash = Some(writes),
        }
        let edits = matches!(
            self,
            Self::Scale(_)
                | Self::NewArguments
                | Self::Mistype
                | Self::MistypeFlag(_)
                | Self::NewVersion
                | Self::NewUrl
                | Self::Choose(_)
        );
        world.generation += u32::from(edits);
    }
}

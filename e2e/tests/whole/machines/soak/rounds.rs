//! The random rounds of the soak on machines. They follow from the seed alone, whatever the clusters do.

use testbed::dice::Dice;

use crate::operations::rounds::{below, schedule};

/// A controller takes about this many seconds to join, so the next operation can meet any part of that.
const LONGEST_PAUSE: u64 = 45;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Component {
    ApiServer,
    Etcd,
    Scheduler,
    ControllerManager,
}

/// A number that selects a controller wraps around those that exist at that time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operation {
    Scale(usize),
    Rollout,
    UpdateInPlace,
    RotateKey,
    Snapshot,
    DeleteMachine(usize),
    Reboot(usize),
    /// The host is started again after this time.
    CutPower {
        number: usize,
        seconds: u64,
    },
    /// The flag is removed after this time. A rollout that it has needed is either cancelled or goes on.
    Mistype {
        component: Component,
        seconds: u64,
        cancels: bool,
    },
}

/// Operations, each with the second at which it starts.
pub type Round = Vec<(u64, Operation)>;

impl Component {
    /// Whether only new controllers get its flags.
    pub fn needs_a_rollout(self) -> bool {
        matches!(self, Self::ApiServer | Self::Etcd)
    }
}

impl Operation {
    fn adds_a_machine(self) -> bool {
        match self {
            Self::Scale(replicas) => replicas > 1,
            Self::Mistype { component, .. } => component.needs_a_rollout(),
            Self::Rollout | Self::RotateKey => true,
            _ => false,
        }
    }
}

/// The rounds of a cluster that usually has this many controllers.
pub fn draw(dice: &mut Dice, usual: usize, count: usize) -> Vec<Round> {
    let mut replicas = usual;
    let round = |_| {
        let chosen = operations(dice, usual, replicas);
        let scaled =
            chosen.iter().find_map(|it| if let Operation::Scale(to) = it { Some(*to) } else { None });
        replicas = scaled.unwrap_or(replicas);
        schedule(dice, chosen, LONGEST_PAUSE)
    };
    (0..count).map(round).collect()
}

/// At most one host is down and one Machine deleted, and the host returns. So the round itself costs no quorum for good.
fn operations(dice: &mut Dice, usual: usize, replicas: usize) -> Vec<Operation> {
    let components =
        [Component::ApiServer, Component::Etcd, Component::Scheduler, Component::ControllerManager];
    let (component, number) = (components[below(dice, 4)], below(dice, 12));
    let typo = Operation::Mistype { component, seconds: 20 + dice.roll(100), cancels: dice.roll(2) == 0 };
    let outage = [Operation::Reboot(number), Operation::CutPower { number, seconds: 5 + dice.roll(115) }]
        [below(dice, 2)];
    // Typos and outages have several kinds, and take less time than rollouts, so they get more lots.
    let mut lots =
        [[typo; 4].as_slice(), &[outage; 3], &[Operation::DeleteMachine(below(dice, 12)); 2]].concat();
    lots.extend([Operation::Rollout, Operation::UpdateInPlace, Operation::RotateKey, Operation::Snapshot]);
    let mut chosen = Vec::new();
    if replicas == usual {
        lots.extend([Operation::Scale(1 + (usual + below(dice, 2)) % 3); 2]);
    } else {
        // The next round scales back, so that the clusters stay different.
        chosen.push(Operation::Scale(usual));
    }
    let count = 2 + below(dice, 2);
    while chosen.len() < count {
        let next = lots[below(dice, lots.len())];
        let is_alone = replicas == 1 && !chosen.iter().any(|it| it.adds_a_machine());
        if !(is_alone && matches!(next, Operation::DeleteMachine(_))) {
            lots.retain(|it| *it != next);
            chosen.push(next);
        }
    }
    chosen
}

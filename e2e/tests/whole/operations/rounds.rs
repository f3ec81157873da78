//! The random rounds of the soak. They follow from the seed alone, whatever the clusters do.

use testbed::dice::Dice;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operation {
    Rollout,
    ChangeVersion,
    RotateKey,
    /// Wakes the cluster when its last pod has ended.
    Hibernate,
    /// Wakes it after this time, however far it has got.
    Doze {
        seconds: u64,
    },
    Snapshot,
    Restore,
    /// The number wraps around the pods that exist.
    KillPod(usize),
    MistypeFlag {
        seconds: u64,
    },
    MistypeImage {
        seconds: u64,
    },
    ScaleControlPlane(usize),
    ScaleEtcd(usize),
    RestartEtcd,
    /// The number wraps around the members at the start of the round.
    ReplaceMember(usize),
}

/// Operations, each with the second at which it starts.
pub type Round = Vec<(u64, Operation)>;

impl Operation {
    /// Whether it can take the database away from a Snapshot.
    pub fn interrupts_snapshots(self) -> bool {
        matches!(
            self,
            Self::Hibernate
                | Self::Doze { .. }
                | Self::Restore
                | Self::KillPod(_)
                | Self::ScaleEtcd(_)
                | Self::RestartEtcd
                | Self::ReplaceMember(_)
        )
    }
}

/// The rounds of a cluster with this many etcd members, or none for sqlite.
pub fn draw(dice: &mut Dice, members: usize, count: usize) -> Vec<Round> {
    let mut before = Vec::new();
    let round = |_| {
        before = operations(dice, members, &before);
        schedule(dice, before.clone(), 6)
    };
    (0..count).map(round).collect()
}

/// Shuffles operations, and lets each start at most so many seconds after the one before.
pub fn schedule<T>(dice: &mut Dice, mut left: Vec<T>, longest_pause: u64) -> Vec<(u64, T)> {
    let (mut round, mut second) = (Vec::new(), 0);
    while !left.is_empty() {
        second += 1 + dice.roll(longest_pause);
        round.push((second, left.remove(below(dice, left.len()))));
    }
    round
}

fn operations(dice: &mut Dice, members: usize, before: &[Operation]) -> Vec<Operation> {
    let seconds = 5 + dice.roll(25);
    let mut choices = vec![
        Operation::Rollout,
        Operation::ChangeVersion,
        Operation::RotateKey,
        [Operation::Hibernate, Operation::Doze { seconds }][below(dice, 2)],
        Operation::Snapshot,
        Operation::Restore,
        Operation::KillPod(below(dice, 60)),
        [Operation::MistypeFlag { seconds }, Operation::MistypeImage { seconds }][below(dice, 2)],
    ];
    let mut chosen = Vec::new();
    if members > 0 {
        choices.extend([Operation::RestartEtcd, Operation::ReplaceMember(below(dice, 3))]);
        // The next round scales back, so that the clusters stay different.
        for (away, back) in [
            (Operation::ScaleControlPlane(2), Operation::ScaleControlPlane(1)),
            (Operation::ScaleEtcd(if members == 1 { 3 } else { 1 }), Operation::ScaleEtcd(members)),
        ] {
            if before.contains(&away) {
                chosen.push(back);
            } else {
                choices.push(away);
            }
        }
    }
    let count = 2 + below(dice, 2);
    while chosen.len() < count {
        chosen.push(choices.remove(below(dice, choices.len())));
        // An only member cannot be replaced.
        if chosen.contains(&Operation::ScaleEtcd(1))
            || (members == 1 && !chosen.contains(&Operation::ScaleEtcd(3)))
        {
            chosen.retain(|it| !matches!(it, Operation::ReplaceMember(_)));
        }
    }
    chosen
}

pub fn below(dice: &mut Dice, limit: usize) -> usize {
    usize::try_from(dice.roll(limit as u64)).unwrap()
}

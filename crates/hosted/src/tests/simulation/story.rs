//! What users and faults do to a cluster, drawn from a seed. A story does not depend on the outcome, so any of its events can be
//! left out to shorten it.

use super::survivor::Fate;
use super::{drain, empty_dir, restricted, snapshot_gate};
use crate::tests::simulation;

/// Numbers that depend only on the seed (SplitMix64).
pub struct Dice(pub u64);

impl Dice {
    pub fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        choices[usize::try_from(mixed >> 33).unwrap() % choices.len()]
    }
}

/// What limits the memory of all pods together.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Budget {
    #[default]
    Unlimited,
    Quota,
    Nodes,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Shape {
    pub replicas: i32,
    /// Zero means sqlite on a PVC, and less than that on an emptyDir.
    pub members: i32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Event {
    Restart,
    Memory(u64),
    Surge(bool),
    PatchUpgrade,
    MinorUpgrade,
    NewAddress,
    Reconfigure,
    CloseWindow,
    Replicas(i32),
    Members(i32),
    EtcdMemory(u64),
    EtcdUpgrade,
    ReplaceMember(i32),
    GrowVolumes,
    /// Sets `maxSize`.
    AllowGrowth,
    FillMostly,
    Defragment,
    Fill,
    DeleteObjects,
    Hibernate,
    Wake,
    Snapshot,
    /// Sets `spec.backup.before`.
    SnapshotsBefore,
    RestoreFirst,
    RestoreNewest,
    CancelRestore,
    Move,
    NewCas,
    RotateKeys,
    /// Sets or removes `spec.podSecurity`.
    Restrict(bool),
    MistypeFlag,
    /// In the dynamic configuration.
    MistypeSchedulerFlag,
    /// The same, and the controller manager exits only once it has its Lease.
    BreakLeader,
    /// In the pod template.
    MistypeControllerManagerFlag,
    MistypeImage,
    MistypeEtcdFlag,
    MistypeEtcdImage,
    SkipMinorVersion,
    InvalidSpec,
    TakeBack,
    DeletePvc(i32),
    DeleteAllPvcs,
    /// Only the member with this ordinal is left, and the user asks for a recovery.
    LoseQuorum(i32, Fate),
    DeletePod(i32),
    DeleteEtcdPod(i32),
    DeleteStatefulSets,
    LoseCa,
    NodeDown(i32),
    NodesUp,
    /// The node of the first member is drained and replaced, together with its volumes.
    Drain,
    /// `kubectl k0smotron persist`.
    Persist,
    /// The manifest is applied without `persistence`.
    LeaveOutPersistence,
    /// The first pod is deleted while no manager runs.
    DeletePodUnobserved,
    /// The quota falls below what the pods use, until the faults end.
    LowerQuota,
    /// Jobs fail for so many seconds.
    BucketOutage(i64),
    /// The manager is killed after so many more writes.
    KillManager(u32),
    StaleCaches,
}

/// Each story draws from a few themes only, because in an even mix of everything no two would meet often.
const THEMES: [&[Event]; 19] = {
    use Event::*;
    [
        &[Restart, PatchUpgrade, MinorUpgrade, NewAddress, Reconfigure, CloseWindow],
        &[Memory(512), Memory(1024), Memory(1024), Memory(1900), Memory(4096)],
        &[Replicas(1), Replicas(2), Replicas(3), Surge(true), Surge(false)],
        &[Members(1), Members(1), Members(3), Members(3), Members(5)],
        &[EtcdMemory(96), EtcdMemory(4096), MistypeEtcdFlag, MistypeEtcdImage, EtcdUpgrade, TakeBack],
        &[ReplaceMember(0), ReplaceMember(0), ReplaceMember(2)],
        &[Fill, Fill, Fill, GrowVolumes, Defragment, DeleteObjects],
        &[Hibernate, Hibernate, Wake],
        &[Snapshot, RestoreFirst, RestoreNewest, CancelRestore],
        &[RestoreFirst, BucketOutage(90), BucketOutage(900)],
        &[Move, Move, NewCas],
        &[RotateKeys, RotateKeys, Snapshot],
        &[MistypeFlag, MistypeFlag, Surge(false), TakeBack],
        &[MistypeImage, SkipMinorVersion, InvalidSpec, TakeBack],
        &[DeletePvc(0), DeletePvc(0), DeletePvc(2), DeleteAllPvcs],
        &[DeleteAllPvcs, DeleteEtcdPod(0), DeleteEtcdPod(1), DeletePod(0)],
        &[NodeDown(0), NodeDown(1), NodeDown(2), NodesUp],
        &[KillManager(1), KillManager(2), KillManager(5), StaleCaches, StaleCaches],
        &[DeletePod(0), DeletePod(1), DeleteEtcdPod(0), DeleteStatefulSets, LoseCa, GrowVolumes],
    ]
};

#[derive(Clone, Debug)]
pub struct Story {
    pub seed: u64,
    pub shape: Shape,
    pub budget: Budget,
    /// Each with the seconds that pass after it.
    pub events: Vec<(Event, i64)>,
}

impl Story {
    pub fn of(seed: u64) -> Self {
        let mut dice = Dice(seed);
        let (replicas, members) = dice.pick(&[(1, 0), (1, 1), (1, 1), (1, 3), (1, 3), (3, 3)]);
        let budget = dice.pick(&[Budget::Unlimited, Budget::Quota, Budget::Quota, Budget::Nodes]);
        let themes: Vec<_> = (0..dice.pick(&[2, 3, 4, 5])).map(|_| dice.pick(&THEMES)).collect();
        let events = (0..dice.pick(&[4, 6, 9])).map(|_| {
            let theme = dice.pick(&themes);
            (dice.pick(theme), dice.pick(&[0, 5, 5, 10, 20, 35, 60, 150]))
        });
        let mut events: Vec<_> = events.collect();
        // These are drawn last, so that the stories of the other seeds stay as they are.
        if budget == Budget::Quota && dice.pick(&[0, 1, 2, 3, 4, 5, 6, 7, 8, 9]) == 7 {
            events.insert(dice.pick(&[0, 1, 2, 3]), (Event::LowerQuota, 0));
        }
        if dice.pick(&[0, 1, 2, 3, 4, 5]) == 0 {
            let mistakes =
                [Event::MistypeSchedulerFlag, Event::BreakLeader, Event::MistypeControllerManagerFlag];
            events.insert(dice.pick(&[0, 1, 2, 3]), (dice.pick(&mistakes), dice.pick(&[0, 20, 150])));
        }
        // This draws nothing, so that the stories of the other seeds stay as they are.
        if seed % 18 == 1 {
            events.insert(usize::try_from(seed / 18 % 4).unwrap(), (Event::FillMostly, 65));
            events.insert(0, (Event::AllowGrowth, 10));
        }
        snapshot_gate::add_to(seed, &mut events);
        if seed % 18 == 4 && members == 3 {
            let loss = Event::LoseQuorum(dice.pick(&[0, 1, 2]), dice.pick(&[Fate::Destroyed, Fate::Stalled]));
            events.insert(dice.pick(&[0, 1, 2, 3]), (loss, dice.pick(&[10, 35, 60, 90, 150])));
        }
        restricted::add_to(seed, &mut events);
        drain::add_to(seed, members, &mut events);
        // Other tests rely on the stories of the seeds below this one.
        if members == 0 && seed % 3 == 2 && seed > 2_000_000 && !simulation::REGRESSIONS.contains(&seed) {
            return empty_dir::story(seed);
        }
        Self { seed, shape: Shape { replicas, members }, budget, events }
    }

    /// The story without the events that a failure does not need.
    pub fn shortened(mut self, fails: impl Fn(&Self) -> bool) -> Self {
        for index in (0..self.events.len()).rev() {
            let mut shorter = self.clone();
            let (_, pause) = shorter.events.remove(index);
            if let Some(before) = index.checked_sub(1) {
                shorter.events[before].1 += pause;
            }
            if fails(&shorter) {
                self = shorter;
            }
        }
        self
    }
}

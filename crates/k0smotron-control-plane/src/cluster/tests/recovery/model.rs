//! Random histories of users, failures and killed managers. Two databases never serve one cluster, the manager never
//! deletes the last copy, only a confirmed restore loses writes, and in the end the cluster serves.

use api::backup::REINITIALIZE;
use jiff::SignedDuration;

use super::super::settled::ETCD;
use super::manager::Bug;
use super::world::{ON_CLAIM, World};

/// Numbers that depend only on the seed, so that a failure can be repeated.
pub struct Dice(pub u64);

impl Dice {
    pub fn roll(&mut self, sides: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        usize::try_from(self.0 >> 33).unwrap() % sides
    }
}

/// The first violation in the history with this seed.
fn history(seed: u64, bug: Option<Bug>) -> Option<&'static str> {
    let mut dice = Dice(seed);
    let mut world = World::new(if seed.is_multiple_of(3) { ON_CLAIM } else { ETCD });
    world.bug = bug;
    // With many incidents nothing long would ever finish, and with few they would not coincide.
    let calm = [20, 40, 150][dice.roll(3)];
    for _ in 0..6 {
        world.is_bucket_full = dice.roll(6) == 0;
        world.write();
        if dice.roll(8) == 0 {
            // The only member that is left has missed a write.
            for members in [&[0][..], &[1, 2]] {
                world.cut_off = members.iter().map(|ordinal| format!("kmc-one-etcd-{ordinal}")).collect();
                world.probe();
                world.write();
            }
        }
        match dice.roll(4) {
            _ if world.seen.spec.hibernates() => world.seen.spec.hibernate = None,
            0 | 1 => world.restore("old"),
            _ => world.seen.spec.hibernate = Some(true),
        }
        for _ in 0..5 + dice.roll(20) {
            let incident = dice.roll(calm);
            happens(&mut world, incident, &mut dice);
            world.reconcile(if dice.roll(6) == 0 { dice.roll(4) } else { usize::MAX });
            for progress in [World::kubernetes, |it: &mut World| it.finish_work(true), World::write] {
                if dice.roll(4) > 0 {
                    progress(&mut world);
                }
            }
        }
        if world.seen.spec.hibernates() && dice.roll(4) > 0 {
            world.moves();
        }
    }
    // A planted bug must be found by a violation of safety.
    if bug.is_none() {
        recovers(&mut world);
    }
    world.violation
}

fn happens(world: &mut World, incident: usize, dice: &mut Dice) {
    world.seen.now += SignedDuration::from_secs(5);
    match incident {
        0 => world.seen.spec.hibernate = Some(!world.seen.spec.hibernates()),
        1 => world.restore(&world.bucket.keys().nth(dice.roll(world.bucket.len())).unwrap().clone()),
        2 => _ = world.seen.origin.annotations.remove(REINITIALIZE),
        3 => _ = world.moves(),
        4 if dice.roll(3) == 0 => world.lose_volumes(),
        5 | 6 => world.finish_work(false),
        7 => world.delete_named_claims(),
        8 => world.seen.now += SignedDuration::from_mins(11),
        9..=11 => {
            let pods = ["kmc-one-0", "kmc-one-etcd-0", "kmc-one-etcd-1", "kmc-one-etcd-2"];
            world.cut_off = pods.into_iter().filter(|_| dice.roll(3) == 0).map(str::to_owned).collect();
        }
        12..=14 => world.cut_off.clear(),
        _ => {}
    }
    world.probe();
}

/// The failures end, and the user does only what the conditions say.
fn recovers(world: &mut World) {
    world.cut_off.clear();
    world.seen.spec.hibernate = None;
    for _ in 0..20 {
        world.seen.now += SignedDuration::from_mins(1);
        world.rounds(3);
        if world.violation.is_some() || world.seen.ready() > 0 {
            return;
        }
        world.delete_named_claims();
        if ["Available", "EtcdHealthy"]
            .iter()
            .filter_map(|it| world.condition(it))
            .any(|it| it.message.contains("--from"))
        {
            world.restore(&world.seen.recovery.newest.clone().unwrap());
        }
    }
    println!("{:#?}", ["Available", "Reconciled", "Restoring"].map(|it| world.condition(it)));
    world.require(false, "the cluster never serves again");
}

#[test]
fn h91_h93_no_history_has_two_databases_or_loses_data_and_each_ends_well() {
    for seed in 0..if testbed::is_long_run() { 500 } else { 12 } {
        assert_eq!(history(seed, None), None, "seed {seed}");
    }
}

#[test]
fn planted_bugs_are_found() {
    // The search begins where it is known to succeed soon.
    let frequent = [(Bug::TrustsAnySnapshot, 0), (Bug::ReusesOldVolumes, 1), (Bug::NeverBlocksAMove, 2)];
    // After a change of the rules, the search for these can take minutes.
    let rare = [
        (Bug::WaitsForNoApiServer, 5),
        (Bug::WaitsForNoMember, 23),
        (Bug::DoesNotCountRestores, 9),
        (Bug::NeedsNoQuorum, 32),
    ];
    for (bug, first) in frequent.into_iter().chain(rare.into_iter().filter(|_| testbed::is_long_run())) {
        let found = (first..first + 200).find_map(|seed| Some((seed, history(seed, Some(bug))?)));
        println!("{bug:?}: {found:?}");
        assert!(found.is_some_and(|(seed, _)| history(seed, None).is_none()), "{bug:?}");
    }
}

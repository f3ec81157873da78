//! A deterministic simulation of the whole controller, under overlapping operations, mistakes and faults. Its invariants:
//!
//! 1. The manager never ends the last durable copy of the data, or the quorum, without consent.
//! 2. When faults end, the cluster serves again without a repair of its spec. The exceptions are lost data, a lost quorum,
//!    and the changes that cannot be rolled back.
//! 3. It then reaches its spec, or a condition names an action, and that action works.
//! 4. No condition reports a success that the world contradicts.
//! 5. At rest, a plan writes nothing.
//! 6. Settings that break a component are taken back, and no rollout ends the last pod in which a component works.
//! 7. A cluster that is created again on its kept PVCs has its data and its CAs, and an empty one has none of them.
//! 8. With `spec.backup.before`, no minor upgrade and no deletion begins without its Snapshot.
//! 9. The keyring reads every volume, however old its data is.
//! 10. A database on an emptyDir keeps its pod until it is moved, and no empty one follows it.

mod advice;
mod bugs;
mod components;
mod controller_manager;
mod database;
mod drain;
mod effects;
mod empty_dir;
mod healthy;
mod invariants;
mod keys;
mod kubernetes;
mod manager;
mod namesake;
mod restricted;
mod self_growth;
mod snapshot_gate;
mod snapshots;
mod story;
mod survivor;
mod unbound;
mod user;
mod world;

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use bugs::Bug;
use story::{Event, Story};
use world::World;

/// Seeds that have found faults. A change of `Story::of` gives them other stories.
const REGRESSIONS: &[u64] = &[
    25,
    27,
    35,
    80,
    117,
    135,
    218,
    275,
    394,
    563,
    589,
    787,
    981,
    1082,
    2222,
    2459,
    5315,
    5641,
    5993,
    6593,
    27_803,
    29_138,
    4605,
    300_211,
    300_218,
    302_086,
    308_793,
    125_046_201_831,
    250_569_350_235,
    251_589_627_295,
    251_589_627_519,
    470_905_061_458,
    470_905_063_611,
    470_905_064_258,
    470_905_064_863,
    903_661_929_792,
    903_661_931_918,
    903_661_934_544,
    903_661_934_683,
    903_661_935_836,
    903_661_936_238,
    903_661_936_448,
    903_661_938_971,
    947_788_862_195,
    947_788_863_128,
    947_788_863_816,
];

fn run(story: &Story, bug: Option<Bug>, is_traced: bool) -> World {
    let mut world = World::before(story);
    (world.bug, world.is_traced) = (bug, is_traced);
    for (event, pause) in &story.events {
        world.happens(*event);
        let all = world.unfinished();
        world.overlaps.extend(all.iter().flat_map(|one| all.iter().map(|other| (*one, *other))));
        world.pass(*pause);
    }
    if story.shape == empty_dir::SHAPE {
        world.leave_the_empty_dir();
        return world;
    }
    if story.seed % 16 == 15 {
        world.delete_and_create_again();
        return world;
    }
    // Otherwise a node stays down until a condition asks for it.
    if world.choose("nodes return", &[true, false]) {
        world.happens(Event::NodesUp);
    }
    world.settle();
    if world.api.spec.hibernates() && world.safety().has_data {
        world.happens(Event::Wake);
        world.settle();
    }
    world
}

fn violation(story: &Story, bug: Option<Bug>) -> Option<String> {
    Some(run(story, bug, false).violation?.lines().next()?.to_owned())
}

/// The shortest form of a story that fails, and how it fails.
fn explain(story: Story, is_traced: bool) -> String {
    let found = violation(&story, None);
    let story = story.shortened(|it| found.is_some() && violation(it, None) == found);
    format!("{story:?}\n{}", run(&story, None, is_traced).violation.unwrap_or_default())
}

/// The variants to try with a seed: all in the long run, and otherwise one, which differs from seed to seed.
fn variants<T: Copy>(seed: u64, all: &[T]) -> Vec<T> {
    if testbed::is_long_run() { all.to_vec() } else { vec![all[usize::try_from(seed).unwrap() % all.len()]] }
}

fn setting(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|text| text.parse().unwrap())
}

#[test]
fn every_story_keeps_the_invariants() {
    let only = setting("K0SMOTRON_SEED");
    let seeds = only.map_or_else(|| (0..20).chain(REGRESSIONS.iter().copied()).collect(), |seed| vec![seed]);
    for story in seeds.into_iter().map(Story::of) {
        assert!(violation(&story, None).is_none(), "{}", explain(story, true));
    }
}

#[test]
#[ignore = "takes half an hour; run hack/test simulation"]
fn long_run_new_stories_keep_the_invariants_and_all_operations_overlap() {
    let first = setting("K0SMOTRON_SEED").unwrap_or_else(|| reconcile::clock::seed() >> 24);
    let (began, seconds) = (Instant::now(), setting("K0SMOTRON_SECONDS").unwrap_or(1800));
    let (next, failures, overlaps) =
        (AtomicU64::new(first), AtomicU64::new(0), Mutex::new(BTreeMap::<_, u32>::new()));
    let explore = || {
        while began.elapsed().as_secs() < seconds {
            let story = Story::of(next.fetch_add(1, Ordering::Relaxed));
            let world = run(&story, None, false);
            for pair in world.overlaps {
                *overlaps.lock().unwrap().entry(pair).or_default() += 1;
            }
            if world.violation.is_some() {
                failures.fetch_add(1, Ordering::Relaxed);
                println!("{}", explain(story, false));
            }
        }
    };
    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().unwrap().get() {
            scope.spawn(explore);
        }
    });
    println!("{} seeds from {first}; stories in which two operations overlapped:", next.into_inner() - first);
    let (overlaps, names) =
        (overlaps.into_inner().unwrap(), World::before(&Story::of(0)).operations().map(|it| it.0));
    for one in names {
        println!(
            "{one:>12} {:5?}",
            names.map(|other| overlaps.get(&(one, other)).copied().unwrap_or_default())
        );
    }
    assert_eq!((failures.into_inner(), overlaps.len()), (0, names.len().pow(2)));
}

#[test]
fn planted_bugs_are_found() {
    // The search begins where it is known to succeed soon.
    for (bug, first, expected) in [
        (Bug::WaitsForNoApiServer, 65, "last copy"),
        (Bug::WaitsForNoMember, 9082, "no condition names an action"),
        (Bug::CountsAllMembersAsReady, 0, "ends the quorum"),
        (Bug::TrustsAnySnapshot, 3, "last copy"),
        (Bug::ReusesOldVolumes, 225, "do not finish"),
        (Bug::NeverBlocksAMove, 11, "two databases"),
        (Bug::DoesNotCountRestores, 0, "write is lost"),
        (Bug::WritesAtOnce, 46, "API server lacks a key"),
        (Bug::SkipsTheRewrite, 20, "SecretsEncrypted is wrongly True"),
        (Bug::IgnoresDeadNodes, 834, "wrongly True"),
        (Bug::TrustsTheCache, 1_822_281, "on deleted PVCs"),
        (Bug::OverlooksDeletedPvcs, 186, "on deleted PVCs"),
        (Bug::ForgetsTheLastGoodTemplate, 16, "stays down"),
        (Bug::SetsNoTimers, 58, "stays down"),
        (Bug::ForgetsTheLastGoodSettings, 3, "not taken back"),
        (Bug::OverlooksComponents, 43, "last controller manager"),
        (Bug::OverlooksKeptCas, 15, "kept data has lost a CA"),
    ] {
        let shows = |story: &Story| violation(story, Some(bug)).is_some_and(|it| it.contains(expected));
        let story =
            (first..first + 200).map(Story::of).find(shows).unwrap_or_else(|| panic!("{bug:?} is not found"));
        println!("{bug:?}: seed {}", story.seed);
        assert_eq!(violation(&story, None), None);
    }
}

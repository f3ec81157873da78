//! Random histories of rotations with killed managers, stale reads, dead nodes, restores, moves and rollbacks. No API
//! server and no Snapshot ever lacks a key that its data needs, and in the end all data has the newest key.

use encryption::Progress;

use super::super::settled::ETCD;
use super::key_world::{Bug, KeyWorld, TYPO};
use super::model::Dice;
use super::world::ON_CLAIM;
use crate::cluster::model::data_record::DataPhase;

fn history(seed: u64, bug: Option<Bug>) -> Option<&'static str> {
    let (mut dice, has_etcd) = (Dice(seed), seed.is_multiple_of(2));
    let mut it = KeyWorld::new(if has_etcd { ETCD } else { ON_CLAIM });
    it.bug = bug;
    it.raise();
    let (calm, slowness) = ([30, 80][dice.roll(2)], [2, 12][dice.roll(2)]);
    for _ in 0..120 {
        happens(&mut it, dice.roll(calm), &mut dice);
        if dice.roll(10) == 0 {
            it.reconcile(dice.roll(12));
            (it.world.seen.rewrite, it.stale) = (Progress::default(), None);
        } else {
            it.reconcile(usize::MAX);
        }
        if dice.roll(5) > 0 {
            it.kubernetes();
        }
        if dice.roll(slowness) == 0 {
            it.finish_work();
        }
        if it.world.violation.is_some() {
            return it.world.violation;
        }
    }
    // The world's etcd takes no new members after a restore, and rollouts wait for them.
    if bug.is_none() && (!has_etcd || it.world.seen.spec.restore.is_none()) {
        ends_well(&mut it);
    }
    it.world.violation
}

fn happens(it: &mut KeyWorld, incident: usize, dice: &mut Dice) {
    let serves = it.world.seen.data_phase() == DataPhase::Serving;
    match incident {
        0..=2 => it.raise(),
        3 | 4 if serves => {
            it.stale = Some(Box::new(it.observed()));
            let name = format!("s{}", it.world.number());
            it.world.request(&name);
            it.follow_snapshots();
        }
        5 if serves => {
            let snapshot = it.world.bucket.keys().nth(dice.roll(it.world.bucket.len())).unwrap().clone();
            it.world.restore(&snapshot);
        }
        6 => it.world.cut_off = [format!("kmc-one-{}", dice.roll(3))].into(),
        7 => it.world.seen.spec.control_plane_flags = vec![TYPO.into()],
        8 => it.pods_fail = true,
        9 => it.world.seen.pods.retain(|pod| it.world.cut_off.contains(&pod.name) || dice.roll(2) == 0),
        10 if !it.world.seen.storage().runs_etcd() => it.world.seen.spec.hibernate = Some(true),
        11..=13 => _ = it.world.moves(),
        14..=19 => heals(it),
        20..=29 => it.stale = None,
        _ => {}
    }
}

fn heals(it: &mut KeyWorld) {
    if it.pods_fail {
        let again = it.world.number().to_string();
        it.world.seen.origin.annotations.insert("k0smotron.io/restart-at".into(), again);
    }
    (it.pods_fail, it.stale, it.world.seen.spec.hibernate) = (false, None, None);
    it.failing.clear();
    it.world.cut_off.clear();
    it.world.seen.spec.control_plane_flags.clear();
}

fn ends_well(it: &mut KeyWorld) {
    heals(it);
    let is_done = it.reaches("SecretsEncrypted", "Encrypted") || {
        it.world.delete_named_claims();
        it.reaches("SecretsEncrypted", "Encrypted")
    };
    assert!(
        is_done,
        "{:#?}",
        ["SecretsEncrypted", "Available", "Restoring", "Reconciled"].map(|type_| it.says(type_))
    );
    let is_clean = it.needed.iter().eq([it.ring.as_ref().unwrap().fact().writer()]);
    it.world.require(is_clean, "data has a former key");
}

#[test]
fn h102_no_api_server_and_no_snapshot_ever_lacks_a_key() {
    for seed in 0..if testbed::is_long_run() { 300 } else { 4 } {
        println!("seed {seed}");
        assert_eq!(history(seed, None), None);
    }
}

#[test]
fn planted_bugs_are_found() {
    // The search begins where it is known to succeed soon.
    for (bug, first) in [
        (Bug::WritesAtOnce, 0),
        (Bug::SkipsTheRewrite, 0),
        (Bug::RestoresNoKeys, 2),
        (Bug::IgnoresDeadNodes, 10),
        (Bug::IgnoresSnapshots, 1),
        (Bug::TrustsTheCache, 28),
    ] {
        let found = (first..first + 200).find_map(|seed| Some((seed, history(seed, Some(bug))?)));
        println!("{bug:?}: {found:?}");
        assert!(
            found.is_some_and(|(seed, what)| what.ends_with("lacks a key") && history(seed, None).is_none()),
            "{bug:?}"
        );
    }
}

//! A model of a control plane, in which random things happen while the steps of [`crate::decide`] are carried out. It
//! knows the truth, and shows only what k0s shows.

mod advice;
mod autopilot;
mod found;
mod history;
mod incidents;
mod invariants;
mod join;
mod manager;
mod planted_bugs;
mod shown;
pub mod world;

use history::{End, History};
use planted_bugs::BUGS;

const HISTORIES: u64 = 100_000;

#[test]
fn random_histories_keep_the_quorum_and_end_as_desired() {
    // The everyday run is repeatable. The long one looks for something new.
    let (first, count) = match std::env::var_os("K0SMOTRON_LONG_DAY") {
        Some(_) => (fastrand::u32(..).into(), 10 * HISTORIES),
        None => (0, HISTORIES),
    };
    let mut settled = 0;
    for history in (first..first + count).map(History::random) {
        match history.run(None) {
            Ok(end) => settled += u64::from(end == End::Settled),
            Err(broken) => panic!("{broken:?} in {:?}", history.shrunk()),
        }
    }
    assert!(
        settled > count * 2 / 3,
        "only {settled} histories have settled, so they show little about progress"
    );
}

#[test]
fn each_planted_bug_is_found() {
    assert_eq!(History::of_a_corrected_typo().run(None), Ok(End::Settled));
    let is_found = |bug, broken| {
        let mut all = [History::of_a_corrected_typo()].into_iter().chain((0..HISTORIES).map(History::random));
        all.any(|history| history.run(Some(bug)) == Err(broken))
    };
    let missed: Vec<_> = BUGS.into_iter().filter(|(bug, broken)| !is_found(*bug, *broken)).collect();
    assert_eq!(missed, []);
}

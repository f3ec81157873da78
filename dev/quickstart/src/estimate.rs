//! Estimates the remaining time: the duration of the longest chain of remaining steps.

use crate::steps::Step;

/// The state of a step.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum State {
    /// The step has not started.
    Waiting,
    /// The step started this many seconds ago, and has this fraction left to compile.
    Running(f64, f64),
    /// The step has finished after this many seconds.
    Done(f64),
}

/// A step that takes less than this fraction of its expected time had nothing to do, because its result existed
/// already.
const NOTHING_TO_DO: f64 = 0.2;

/// Seconds until all steps are finished.
pub fn remaining(steps: &[Step], states: &[State]) -> f64 {
    let pace = pace(steps, states);
    let mut ends: Vec<f64> = Vec::with_capacity(steps.len());
    for (step, state) in steps.iter().zip(states) {
        let own = match state {
            State::Done(_) => 0.0,
            State::Waiting => step.seconds * pace,
            State::Running(since, left) => of_running(step.seconds * pace, *since, *left),
        };
        let begins = steps.iter().zip(&ends).filter(|(other, _)| step.needs.contains(&other.name));
        let begins = begins.map(|(_, end)| *end).fold(0.0, f64::max);
        ends.push(begins + own);
    }
    ends.into_iter().fold(0.0, f64::max)
}

/// A step that counts its work goes on at its own pace. One that is late still needs a tenth of its expected time.
fn of_running(expected: f64, since: f64, left: f64) -> f64 {
    // A tenth of the work at the expected pace is added, because the first seconds say little about the rest.
    let whole = (since + expected * 0.1) / (1.0 - left + 0.1);
    let rest = if left > 0.0 { whole * left } else { expected - since };
    rest.max(expected * 0.1)
}

/// How much slower than expected the finished steps were.
fn pace(steps: &[Step], states: &[State]) -> f64 {
    let finished = steps.iter().zip(states).filter_map(|(step, state)| match state {
        State::Done(took) if *took > step.seconds * NOTHING_TO_DO => Some((step.seconds, *took)),
        _ => None,
    });
    // One minute as expected is added, because a single short step says little about the next ones.
    let (expected, took) = finished.fold((60.0, 60.0), |sum, pair| (sum.0 + pair.0, sum.1 + pair.1));
    took / expected
}

/// The remaining time as a text, rounded because it is only an estimate.
pub fn text(seconds: f64) -> String {
    match seconds {
        seconds if seconds < 20.0 => "a few seconds left".to_owned(),
        seconds if seconds < 90.0 => format!("about {:.0} s left", (seconds / 10.0).ceil() * 10.0),
        seconds => format!("about {:.0} min left", (seconds / 60.0).ceil()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::steps::STEPS;

    const FIRST: [State; STEPS.len()] = [State::Waiting; STEPS.len()];

    #[test]
    fn every_step_is_listed_after_those_that_it_needs() {
        for (number, step) in STEPS.iter().enumerate() {
            for need in step.needs {
                assert!(STEPS[..number].iter().any(|earlier| earlier.name == *need), "{}: {need}", step.name);
            }
        }
    }

    #[test]
    fn the_times_of_concurrent_steps_are_not_added_up() {
        let sum: f64 = STEPS.iter().map(|step| step.seconds).sum();
        let longest = STEPS.iter().map(|step| step.seconds).fold(0.0, f64::max);
        let all = remaining(&STEPS, &FIRST);
        assert!(longest < all && all < sum, "{longest} {all} {sum}");
    }

    #[test]
    fn steps_with_nothing_to_do_do_not_make_the_others_look_faster() {
        let mut states = FIRST;
        states[0] = State::Done(1.0);
        states[1] = State::Done(0.5);
        let rest = remaining(&STEPS, &states);
        states[2] = State::Done(0.1);
        assert!(remaining(&STEPS, &states) <= rest && rest < remaining(&STEPS, &FIRST));
    }

    #[test]
    fn on_a_slow_machine_the_remaining_steps_take_longer_too() {
        let mut states = FIRST;
        states[0] = State::Done(STEPS[0].seconds);
        states[1] = State::Done(STEPS[1].seconds);
        let here = remaining(&STEPS, &states);
        states[0] = State::Done(STEPS[0].seconds * 2.0);
        states[1] = State::Done(STEPS[1].seconds * 2.0);
        let slower = remaining(&STEPS, &states) / here;
        assert!((1.7..=2.0).contains(&slower), "{slower}");
    }

    #[test]
    fn the_estimate_keeps_falling_during_a_compilation_that_is_four_times_as_slow_as_expected() {
        let mut activity = crate::activity::Activity::default();
        let took = 1275.0;
        let measured = [(300.0, 316), (450.0, 406), (600.0, 469), (750.0, 506), (900.0, 564)];
        let estimates = measured.map(|(since, crates)| {
            activity.read(&format!("Building [=> ] {crates}/594: api"));
            let estimate = of_running(330.0, since, activity.left());
            assert!((estimate - (took - since)).abs() < took / 5.0, "after {since} s: {estimate}");
            estimate
        });
        assert!(estimates.is_sorted_by(|earlier, later| earlier - later > 60.0), "{estimates:?}");
    }

    #[test]
    fn a_step_that_is_late_still_has_some_time_left() {
        let mut states = FIRST;
        states[STEPS.len() - 1] = State::Running(10_000.0, 0.0);
        for state in &mut states[..STEPS.len() - 1] {
            *state = State::Done(0.1);
        }
        assert!(remaining(&STEPS, &states) > 1.0);
        assert_eq!(text(remaining(&STEPS, &states)), "a few seconds left");
        states[STEPS.len() - 1] = State::Running(10_000.0, 0.5);
        assert!(remaining(&STEPS, &states) >= STEPS[STEPS.len() - 1].seconds / 2.0);
        assert_eq!(text(61.0), "about 70 s left");
        assert_eq!(text(610.0), "about 11 min left");
    }
}

//! What the keeper does next.

use std::time::Duration;

/// What the keeper was asked for.
#[derive(clap::Args)]
pub struct Policy {
    /// The number of spares. With 0, the spares of this recipe are deleted and the command ends
    #[arg(long)]
    pub size: usize,
    /// How many spares start at the same time
    #[arg(long, default_value = "1")]
    pub parallel: std::num::NonZeroUsize,
    /// The age at which a spare is replaced
    #[arg(long, default_value = "1h", value_parser = at_least_half_a_minute)]
    pub max_age: Duration,
    /// How long spares outlive the keeper
    #[arg(long, default_value = "10m", value_parser = at_least_half_a_minute)]
    pub ttl: Duration,
}

fn at_least_half_a_minute(text: &str) -> Result<Duration, &'static str> {
    let time = api::time_to_live::parse(text)?;
    (time.as_secs() >= 30)
        .then_some(time)
        .ok_or("use at least 30s, because a cluster needs that long to start")
}

/// A free spare.
pub struct Fact {
    pub age: Duration,
    pub time_left: Duration,
    pub is_sound: bool,
}

/// What happens to a spare.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    Keep,
    Extend,
    /// The text says why.
    Discard(&'static str),
}

/// A step for each spare, which come oldest first, and how many to start besides those that are `starting`. An old spare goes
/// only when its successor is free, so jobs never find fewer for that.
pub fn decide(policy: &Policy, spares: &[Fact], starting: usize) -> (Vec<Step>, usize) {
    let mut surplus = spares.iter().filter(|it| it.is_sound).count().saturating_sub(policy.size);
    let (mut kept, mut has_old) = (0, false);
    let step = |spare: &Fact| {
        if !spare.is_sound {
            return Step::Discard("it has restarted or is not Available");
        }
        if surplus > 0 {
            surplus -= 1;
            return Step::Discard("the pool has more than its size");
        }
        kept += 1;
        has_old |= spare.age >= policy.max_age;
        if spare.time_left < policy.ttl * 7 / 10 { Step::Extend } else { Step::Keep }
    };
    let steps = spares.iter().map(step).collect();
    let missing = (policy.size + usize::from(has_old)).saturating_sub(kept + starting);
    (steps, missing.min(policy.parallel.get().saturating_sub(starting)))
}

#[test]
fn the_pool_is_filled_and_old_spares_go_one_at_a_time_after_their_successors() {
    let minutes = Duration::from_mins;
    let policy = Policy { size: 2, parallel: 2.try_into().unwrap(), max_age: minutes(60), ttl: minutes(10) };
    let spare = |age, left, is_sound| Fact { age: minutes(age), time_left: minutes(left), is_sound };
    let (old, new) = (|| spare(61, 9, true), || spare(1, 9, true));
    let summary = |spares: &[Fact], starting| {
        let (steps, start) = decide(&policy, spares, starting);
        (steps.iter().map(|it| format!("{it:?}").remove(0)).collect::<String>(), start)
    };
    for (spares, starting, steps, start) in [
        (vec![], 0, "", 2),
        (vec![], 1, "", 1),
        (vec![new(), spare(1, 6, true)], 0, "KE", 0),
        (vec![spare(1, 9, false), new()], 0, "DK", 1),
        (vec![old(), old()], 0, "KK", 1),
        (vec![old(), old()], 1, "KK", 0),
        (vec![old(), old(), new()], 0, "DKK", 1),
        (vec![old(), new(), new(), new()], 0, "DDKK", 0),
    ] {
        assert_eq!(summary(&spares, starting), (steps.to_owned(), start));
    }
}

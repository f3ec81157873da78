//! When work on a host that has failed is tried again.

use std::time::Duration;

use jiff::Timestamp;

/// The wait after the first failure. It doubles with each further one, up to [`LAST`].
const FIRST: Duration = Duration::from_secs(5);
const LAST: Duration = Duration::from_mins(5);
/// Secrets without our label are not watched, so they are read this often while something in them is wrong: the person
/// who has just corrected a key is waiting.
pub(super) const REQUEUE_AFTER: Duration = Duration::from_secs(15);
/// With `cleanUpPolicy: BestEffort`, a clean-up is given up after this many attempts.
pub(super) const BEST_EFFORT_ATTEMPTS: u32 = 3;
/// The attempts of `cleanUpPolicy: BestEffort` while the host is busy: it may be our own clean-up that still works
/// there, after its connection was cut. These attempts take half an hour, and a clean-up has a quarter of an hour by
/// default.
pub(super) const BEST_EFFORT_ATTEMPTS_WHILE_BUSY: u32 = 12;

/// How long to wait after this many failures in a row.
fn wait(failures: u32) -> Duration {
    FIRST.saturating_mul(1 << failures.saturating_sub(1).min(10)).min(LAST)
}

/// The time until the next attempt; `None`: it is due.
pub(crate) fn remaining(now: Timestamp, failures: u32, last: Timestamp) -> Option<Duration> {
    let passed = Duration::try_from(now.duration_since(last)).unwrap_or_default();
    wait(failures).checked_sub(passed).filter(|left| !left.is_zero())
}

/// Whether the failure of a clean-up gets another event: the tenth, and then every twelfth, which is about one an hour,
/// with five minutes between attempts.
pub(super) fn is_reported_again(failures: u32) -> bool {
    failures >= 10 && (failures - 10).is_multiple_of(12)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waits_double_up_to_five_minutes() {
        let seconds: Vec<u64> = (1..9).map(|failures| wait(failures).as_secs()).collect();
        assert_eq!(seconds, [5, 10, 20, 40, 80, 160, 300, 300]);
        assert_eq!(wait(u32::MAX), LAST);
    }
}

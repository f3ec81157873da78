//! The only place that reads a clock, sleeps or draws a random number.

use std::time::{Duration, Instant};

use jiff::Timestamp;

/// The wall clock.
#[allow(clippy::disallowed_methods)]
pub fn now() -> Timestamp {
    Timestamp::now()
}

/// A clock for durations, which never jumps.
#[allow(clippy::disallowed_methods)]
pub fn instant() -> Instant {
    Instant::now()
}

#[allow(clippy::disallowed_methods)]
pub async fn sleep(how_long: Duration) {
    tokio::time::sleep(how_long).await;
}

/// A random number, not for secrets. The standard library takes the keys of its hashers from the operating system.
pub fn seed() -> u64 {
    use std::hash::{BuildHasher, Hasher};
    let mut hasher = std::hash::RandomState::new().build_hasher();
    hasher.write_u128(instant().elapsed().as_nanos());
    hasher.finish()
}

/// `base` plus a random part, at most a quarter of it, so that what has failed together is not tried again together.
pub(crate) fn jittered(base: Duration) -> Duration {
    // 256 steps are enough for that.
    let part = u32::from(seed().to_le_bytes()[0]);
    base + base / 4 * part / 255
}

//! How long the test bed waits for something to start or stop.

use std::time::Duration;

/// `K0SMOTRON_TIMEOUT_FACTOR`, which is above 1 on a slow computer.
pub fn factor() -> u32 {
    std::env::var("K0SMOTRON_TIMEOUT_FACTOR").ok().and_then(|text| text.parse().ok()).unwrap_or(1).max(1)
}

/// The given minutes, multiplied by `K0SMOTRON_TIMEOUT_FACTOR`.
pub fn minutes(minutes: u64) -> Duration {
    Duration::from_mins(minutes) * factor()
}

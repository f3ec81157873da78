//! Waits for what takes a while.

use std::time::{Duration, Instant};

use anyhow::{Result, bail};

/// Much longer than any step takes, so a test that waits longer has failed.
pub const TIMEOUT: Duration = Duration::from_mins(5);
/// The interval between checks.
pub const INTERVAL: Duration = Duration::from_millis(300);
/// A check that takes long, such as a run of kubectl, waits as long again, up to this time.
const LONGEST_INTERVAL: Duration = Duration::from_secs(2);

/// Waits until a condition is true.
pub async fn eventually<F: Future<Output = Result<bool>>>(what: &str, holds: impl Fn() -> F) -> Result<()> {
    let check = || async { if holds().await? { Ok(()) } else { bail!("this is not the case") } };
    answer(what, check).await
}

/// Repeats a request until it succeeds, and returns its result.
pub async fn answer<T, F: Future<Output = Result<T>>>(what: &str, ask: impl Fn() -> F) -> Result<T> {
    answer_within(TIMEOUT, what, ask).await
}

/// The same with another time limit.
pub async fn answer_within<T, F: Future<Output = Result<T>>>(
    limit: Duration,
    what: &str,
    ask: impl Fn() -> F,
) -> Result<T> {
    let began = Instant::now();
    loop {
        let asked = Instant::now();
        match ask().await {
            Ok(answer) => return Ok(answer),
            Err(error) if began.elapsed() > limit => bail!("timed out after {limit:?}: {what}: {error:#}"),
            Err(_) => tokio::time::sleep(asked.elapsed().clamp(INTERVAL, LONGEST_INTERVAL)).await,
        }
    }
}

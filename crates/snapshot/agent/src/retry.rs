//! Further attempts. The proxy of a service mesh starts beside this program, and refuses all connections until it is ready.

use std::time::{Duration, Instant};

use snapshot_format::Cause;

use crate::Result;

/// A proxy usually needs a few seconds, and longer on a busy node.
const PROXY_START: Duration = Duration::from_secs(30);
const FIRST_PAUSE: Duration = Duration::from_secs(1);
const PAUSE: Duration = Duration::from_secs(3);
/// S3 expects its clients to repeat a request now and then.
const STORE_ATTEMPTS: u32 = 3;

/// Repeats an attempt that fails with one of these causes. A peer that does not answer gets the time that a proxy needs.
pub fn retry<T>(causes: &[Cause], mut attempt: impl FnMut() -> Result<T>) -> Result<T> {
    let (began, mut attempts) = (Instant::now(), 0);
    loop {
        attempts += 1;
        let goes_on = |cause| match cause {
            Cause::StoreFailed => attempts < STORE_ATTEMPTS,
            Cause::StoreUnavailable if attempts < STORE_ATTEMPTS => true,
            _ => began.elapsed() < PROXY_START,
        };
        match attempt() {
            Err(failure) if causes.contains(&failure.cause) && goes_on(failure.cause) => {
                eprintln!("{}; trying again", failure.detail);
            }
            result => return result,
        }
        std::thread::sleep(if attempts == 1 { FIRST_PAUSE } else { PAUSE });
    }
}

//! Polling with a deadline, for tests that only watch. Tests that must also drive a simulated kubelet or etcd have their own loops.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};

/// How long a test waits, and how often it looks.
#[derive(Clone, Copy, Debug)]
pub struct Polling {
    /// When the wait fails.
    pub limit: Duration,
    /// The pause between two looks.
    pub interval: Duration,
}

impl Polling {
    /// Five looks a second, up to this limit.
    pub const fn of(limit: Duration) -> Self {
        Self { limit, interval: Duration::from_millis(200) }
    }

    /// Waits until the condition holds. An error of the condition ends the wait.
    pub async fn until<F>(self, what: &str, mut holds: impl FnMut() -> F) -> Result<()>
    where
        F: Future<Output = Result<bool>>,
    {
        let began = Instant::now();
        while !holds().await.with_context(|| what.to_owned())? {
            self.pause(began, what).await?;
        }
        Ok(())
    }

    async fn pause(self, began: Instant, what: &str) -> Result<()> {
        ensure!(began.elapsed() < self.limit, "timed out after {:?}: {what}", self.limit);
        tokio::time::sleep(self.interval).await;
        Ok(())
    }
}

/// Waits up to a minute until `look` finds something, and returns it.
pub async fn until<T>(mut look: impl AsyncFnMut() -> Result<Option<T>>) -> Result<T> {
    let (timeout, began) = (Polling::of(Duration::from_mins(1)), Instant::now());
    loop {
        if let Some(found) = look().await? {
            return Ok(found);
        }
        timeout.pause(began, "nothing was found").await?;
    }
}

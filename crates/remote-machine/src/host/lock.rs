//! The lock on a host: only one manager at a time changes anything there.

use std::time::Duration;

use super::script::{LOCK, Script};
use super::shell::{SHORT, Shell};
use crate::failure::{Failure, Reason};
use crate::owner::Named;
use crate::ssh::Live;

/// How often the connection that has the lock sends something. After two silent minutes the host gives the lock to
/// others, because it does not notice if the machine at the other end has lost its power.
const BEAT: Duration = Duration::from_secs(10);

/// Who has the lock.
pub(super) enum Lock {
    /// This connection, as long as it exists. The second value is the id of the process on the host that holds the
    /// lock.
    Ours(Live, String),
    /// The run that is desired. It is in progress and needs no second lock.
    OwnRun,
}

/// Takes the lock, or fails if somebody else has it.
pub(super) async fn acquire(
    shell: &Shell<'_>,
    variables: &[(&str, &str)],
    owner: &str,
) -> Result<Lock, Failure> {
    let mut live = shell.start(&Script::new(variables, LOCK)).await?;
    let answer = tokio::time::timeout(SHORT, live.line()).await;
    let answer = answer.map_err(|_| {
        Failure::new(Reason::Timeout, "the host did not answer when it was asked for its lock")
    })??;
    match answer.as_deref() {
        Some(locked) if locked.starts_with("locked ") => {
            let holder = locked.trim_start_matches("locked ").to_owned();
            Ok(Lock::Ours(live, holder))
        }
        Some("attached") => Ok(Lock::OwnRun),
        Some(text) if text.starts_with("busy") => Err(busy(text.trim_start_matches("busy").trim(), owner)),
        other => {
            let why = other.unwrap_or("no output");
            Err(shell.cannot_write(&format!("the lock file of the host ({})", super::redact(why, &[]))))
        }
    }
}

/// The failure for a lock that is held for the owner with the mark `other`.
pub(super) fn busy(other: &str, owner: &str) -> Failure {
    let why = if other == owner {
        "another manager, or an earlier connection that was interrupted, is still working on the host for this RemoteMachine"
                    .to_owned()
    } else {
        format!(
            "the host is being worked on for {}; two RemoteMachines must not have the same address",
            Named(other)
        )
    };
    Failure::new(Reason::HostBusy, why)
}

impl Lock {
    /// The id of the process on the host that holds the lock for this connection.
    pub(super) fn holder(&self) -> &str {
        match self {
            Self::Ours(_, holder) => holder,
            Self::OwnRun => "",
        }
    }

    /// Does this while holding the lock, and releases it.
    pub(super) async fn during<T>(self, work: impl Future<Output = T>) -> T {
        let Self::Ours(mut live, _) = self else { return work.await };
        let mut work = std::pin::pin!(work);
        let done = loop {
            match tokio::time::timeout(BEAT, &mut work).await {
                Ok(done) => break done,
                // An error needs no attention: if the connection or the lock is lost, the work fails too.
                Err(_) => drop(tokio::time::timeout(Duration::from_secs(1), live.input(b"\n")).await),
            }
        };
        if matches!(tokio::time::timeout(BEAT, live.finish_input()).await, Ok(Ok(()))) {
            // The end of its output means that the lock is released. If it does not come, the connection is about to
            // end, and that releases the lock too.
            let _ = tokio::time::timeout(Duration::from_secs(5), async {
                while let Ok(Some(_)) = live.line().await {}
            })
            .await;
        }
        done
    }
}

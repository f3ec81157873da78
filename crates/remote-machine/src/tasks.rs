//! Work on hosts that goes on in the background: one task for each RemoteMachine.
//!
//! The table knows only what this process is doing, or has done. If it is lost with the process, nothing is done twice,
//! because the next attempt finds on the host how far the work has got. Each progress triggers a reconcile.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use api::records::survey::Answer;
use jiff::Timestamp;
use reconcile::{Key, clock, with_slot};
use serde::{Deserialize, Serialize};
use tokio::sync::{Semaphore, mpsc};
use tokio_util::sync::CancellationToken;

use crate::failure::Failure;
use crate::host::{HostFacts, Probed, Progress};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Work {
    /// Ask the host for its SSH host key.
    Learn,
    /// Log in, and find out whether the user may do what a bootstrap needs.
    LogIn,
    /// Bootstrap the host.
    Provision,
    /// Inspect a host that is to be adopted.
    Probe,
    /// Ask why k0s fails, and what an update needs to know.
    Check,
    /// Restart k0s for the control plane.
    Restart,
    /// Clean the host.
    CleanUp,
}

/// How far a task is, or how it has ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum State {
    /// The task is in progress.
    Running {
        /// How far it is, as the status shows it.
        phase: String,
        /// The number of the command that runs, from 1; 0 before the first.
        step: usize,
    },
    /// The task failed.
    Failed {
        /// Why the task failed.
        failure: Failure,
        at: Timestamp,
    },
    /// The host has shown its host key.
    Learned {
        /// The host key's fingerprint (`SHA256:...`).
        fingerprint: String,
    },
    /// The login has succeeded, and the user may do what a bootstrap needs.
    LoggedIn,
    /// The host is bootstrapped.
    Provisioned {
        /// The facts about the host.
        host: HostFacts,
    },
    /// The host can be adopted.
    Probed {
        /// What the host runs.
        found: Box<Probed>,
        at: Timestamp,
    },
    /// The host was asked about its k0s service.
    Checked {
        /// Why that fails; `None` if it does not, or if the host did not answer.
        failure: Option<String>,
        at: Timestamp,
        /// What a pending update has asked for.
        #[serde(default)]
        survey: Option<Answer>,
    },
    /// A restart of k0s has ended.
    Restarted {
        /// How the restart has ended.
        answer: api::records::restart::Answer,
    },
    /// The host is clean.
    Cleaned {
        /// Steps that have failed without harm.
        remarks: Vec<String>,
    },
    /// The user's own commands have succeeded, but k0s or its data is still there.
    K0sLeft,
    /// The namespace is being deleted, and accepts no Job that could clean the host.
    NamespaceDeleted,
    /// The host belongs to somebody else, so nothing was done there.
    NotOurs {
        /// Why the host is left alone: to whom it belongs.
        why: String,
        /// The host has the mark of another owner, or k0s or its data is there.
        #[serde(default)]
        in_use: bool,
    },
}

/// A task as a reconcile sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Task {
    /// The uid of the RemoteMachine.
    pub uid: String,
    pub work: Work,
    /// Digest of what it was started with. With another input it counts as another task.
    pub input: String,
    /// How often it has failed in a row.
    pub failures: u32,
    /// Why it has failed last; kept while it is tried again.
    pub last: Option<Failure>,
    /// How far it is.
    pub state: State,
    /// The run, if this is a bootstrap.
    #[serde(default)]
    pub run: Option<Run>,
}

/// A run of bootstrap commands.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Run {
    pub id: String,
    /// How many commands it has.
    pub steps: usize,
}

struct Row {
    task: Task,
    /// Differs for each start, so that a task that was replaced cannot report into the row of its successor.
    number: u64,
    cancel: CancellationToken,
}

#[derive(Default)]
struct Table {
    rows: HashMap<Key, Row>,
    started: u64,
}

pub(crate) struct Tasks {
    table: Mutex<Table>,
    permits: Arc<Semaphore>,
    wake: mpsc::UnboundedSender<Key>,
    stop: CancellationToken,
}

/// With this a task reports its progress.
#[derive(Clone)]
pub(crate) struct Reporter {
    tasks: Arc<Tasks>,
    key: Key,
    number: u64,
}

impl Tasks {
    pub(crate) fn new(
        at_once: usize,
        wake: mpsc::UnboundedSender<Key>,
        stop: CancellationToken,
    ) -> Arc<Self> {
        let permits = Arc::new(Semaphore::new(at_once.max(1)));
        Arc::new(Self { table: Mutex::default(), permits, wake, stop })
    }

    /// The task of a RemoteMachine. One of a deleted RemoteMachine of the same name does not count.
    pub(crate) fn of(&self, key: &Key, uid: &str) -> Option<Task> {
        self.lock().rows.get(key).map(|row| row.task.clone()).filter(|task| task.uid == uid)
    }

    /// Starts a task, in place of the one that this RemoteMachine had.
    pub(crate) fn start<F>(
        self: &Arc<Self>,
        key: &Key,
        uid: &str,
        work: Work,
        input: &str,
        run: Option<Run>,
        what: impl FnOnce(Reporter) -> F,
    ) where
        F: Future<Output = Result<State, Failure>> + Send + 'static,
    {
        let cancel = self.stop.child_token();
        let mut table = self.lock();
        table.started += 1;
        let number = table.started;
        let before = table.rows.remove(key);
        if let Some(before) = &before {
            before.cancel.cancel();
        }
        let same = before
            .map(|row| row.task)
            .filter(|task| task.uid == uid && task.work == work && task.input == input);
        let (failures, last) = same.map_or((0, None), |task| (task.failures, task.last));
        let task = Task {
            uid: uid.to_owned(),
            work,
            input: input.to_owned(),
            failures,
            last,
            state: State::Running { phase: "Connecting".to_owned(), step: 0 },
            run,
        };
        table.rows.insert(key.clone(), Row { task, number, cancel: cancel.clone() });
        drop(table);
        let reporter = Reporter { tasks: self.clone(), key: key.clone(), number };
        let future = what(reporter.clone());
        let permits = self.permits.clone();
        tokio::spawn(async move {
            let whole = async {
                // The permits are never closed, so there is no error.
                let permit = permits.acquire_owned().await.ok()?;
                Some(with_slot(permit, future).await)
            };
            // If it is cancelled, the future is dropped, which closes the connection.
            if let Some(Some(result)) = cancel.run_until_cancelled(whole).await {
                reporter.ended(result);
            }
        });
    }

    /// Cancels the task of a RemoteMachine, and forgets it.
    pub(crate) fn cancel(&self, key: &Key) {
        if let Some(row) = self.lock().rows.remove(key) {
            row.cancel.cancel();
        }
    }

    fn lock(&self) -> MutexGuard<'_, Table> {
        self.table.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Reporter {
    pub(crate) fn progress(&self, progress: &Progress) {
        let (phase, step) = match progress {
            Progress::Connected(_) => ("Connected", 0),
            Progress::Uploading => ("Uploading", 0),
            Progress::Step(step) => ("Running", *step),
        };
        let state = State::Running { phase: phase.to_owned(), step };
        let changed = self.with(|task| {
            // Once a command runs, a former failure to connect or to write files is out of date.
            if step > 0
                && task.last.as_ref().is_some_and(|last| last.reason != crate::failure::Reason::CommandFailed)
            {
                task.last = None;
            }
            std::mem::replace(&mut task.state, state.clone()) != state
        });
        if changed == Some(true) {
            self.wake();
        }
    }

    fn ended(&self, result: Result<State, Failure>) {
        self.with(|task| match result {
            Ok(state) => (task.state, task.failures, task.last) = (state, 0, None),
            Err(failure) => {
                task.failures = task.failures.saturating_add(1);
                task.last = Some(failure.clone());
                task.state = State::Failed { failure, at: clock::now() };
            }
        });
        self.wake();
    }

    fn with<T>(&self, what: impl FnOnce(&mut Task) -> T) -> Option<T> {
        let mut table = self.tasks.lock();
        let row = table.rows.get_mut(&self.key).filter(|row| row.number == self.number)?;
        Some(what(&mut row.task))
    }

    fn wake(&self) {
        // An error means that the controller has stopped.
        let _ = self.tasks.wake.send(self.key.clone());
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::failure::Reason;

    fn key() -> Key {
        Key::new("ns", "m")
    }

    async fn started(
        tasks: &Arc<Tasks>,
        woken: &mut mpsc::UnboundedReceiver<Key>,
        result: Result<State, Failure>,
    ) -> Task {
        tasks.start(&key(), "u", Work::Learn, "in", None, |_| async { result });
        woken.recv().await.unwrap();
        tasks.of(&key(), "u").unwrap()
    }

    #[tokio::test]
    async fn failures_are_counted_for_the_same_input_only() {
        let (wake, mut woken) = mpsc::unbounded_channel();
        let tasks = Tasks::new(1, wake, CancellationToken::new());
        let failed = || Err(Failure::new(Reason::ConnectFailed, "no"));
        assert_eq!(started(&tasks, &mut woken, failed()).await.failures, 1);
        assert_eq!(started(&tasks, &mut woken, failed()).await.failures, 2);
        assert_eq!(tasks.of(&key(), "another machine of that name"), None);
        tasks.start(&key(), "u", Work::Learn, "other", None, |_| async move { failed() });
        woken.recv().await.unwrap();
        assert_eq!(tasks.of(&key(), "u").unwrap().failures, 1);
    }

    #[tokio::test]
    async fn a_host_that_does_not_answer_does_not_hold_up_work_on_others() {
        let silent = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let target = crate::ssh::Target {
            address: "127.0.0.1".to_owned(),
            port: silent.local_addr().unwrap().port(),
            user: "root".to_owned(),
            connect: Duration::from_mins(5),
            via: None,
        };
        let (wake, mut woken) = mpsc::unbounded_channel();
        let tasks = Tasks::new(1, wake, CancellationToken::new());
        tasks.start(&Key::new("ns", "silent"), "s", Work::Learn, "in", None, |_| async move {
            crate::ssh::fingerprint_of(&target).await.map(|fingerprint| State::Learned { fingerprint })
        });
        let _connected = silent.accept().await.unwrap();
        let other = started(&tasks, &mut woken, Ok(State::LoggedIn));
        let other = tokio::time::timeout(Duration::from_secs(20), other).await.unwrap();
        assert_eq!(other.state, State::LoggedIn);
    }

    #[tokio::test]
    async fn cancelled_work_ends_and_its_result_is_dropped() {
        let (wake, _woken) = mpsc::unbounded_channel();
        let tasks = Tasks::new(1, wake, CancellationToken::new());
        let alive = Arc::new(());
        let held = alive.clone();
        tasks.start(&key(), "u", Work::Provision, "in", None, |_| async move {
            let never = std::future::pending().await;
            drop(held);
            never
        });
        tasks.cancel(&key());
        assert_eq!(tasks.of(&key(), "u"), None);
        tokio::time::timeout(Duration::from_secs(5), async {
            while Arc::strong_count(&alive) > 1 {
                tokio::task::yield_now().await;
            }
        })
        .await
        .unwrap();
    }
}

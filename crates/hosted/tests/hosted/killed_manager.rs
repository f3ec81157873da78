//! A manager that is killed again and again, and started again each time.

#![allow(clippy::unwrap_used)] // clippy allows it in test functions only; these helpers are theirs

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use testbed::faults::{ApiRequest, FaultHandle};

use crate::world::Managers;

/// When the manager is killed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Killed {
    Never,
    /// After the n-th write, but only once.
    OnceAfterWrite(usize),
    /// After the n-th write, before it gets the answer.
    AfterWrite(usize),
    /// Before the n-th write, after the answers of all others.
    BeforeWrite(usize),
}

/// Managers one after the other, all killed in the same way.
pub struct KilledManager {
    tally: Arc<Tally>,
    task: tokio::task::JoinHandle<()>,
}

#[derive(Default)]
struct Tally {
    /// The requests of the manager that runs.
    faults: Mutex<FaultHandle>,
    /// The writes of those that were killed.
    writes: Mutex<Vec<ApiRequest>>,
    kills: AtomicUsize,
}

impl Tally {
    fn faults(&self) -> FaultHandle {
        self.faults.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn former(&self) -> Vec<ApiRequest> {
        self.writes.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn keep_writes(&self, faults: &FaultHandle) {
        self.writes.lock().unwrap_or_else(PoisonError::into_inner).extend(faults.writes());
    }
}

impl KilledManager {
    pub fn start(managers: Managers, killed: Killed) -> Self {
        let tally = Arc::new(Tally::default());
        let task = tokio::spawn({
            let tally = tally.clone();
            async move {
                loop {
                    let faults = FaultHandle::new();
                    faults.events_do_not_count();
                    match killed {
                        Killed::Never => {}
                        Killed::OnceAfterWrite(_) if tally.kills.load(Ordering::SeqCst) > 0 => {}
                        Killed::OnceAfterWrite(n) | Killed::AfterWrite(n) => faults.cut_after_write(n),
                        Killed::BeforeWrite(n) => faults.cut_before_write(n),
                    }
                    *tally.faults.lock().unwrap_or_else(PoisonError::into_inner) = faults.clone();
                    let _manager = managers.start(&faults).unwrap();
                    faults.until_cut().await;
                    tally.keep_writes(&faults);
                    *tally.faults.lock().unwrap_or_else(PoisonError::into_inner) = FaultHandle::new();
                    tally.kills.fetch_add(1, Ordering::SeqCst);
                }
            }
        });
        Self { tally, task }
    }

    /// How often a manager was killed.
    pub fn kills(&self) -> usize {
        self.tally.kills.load(Ordering::SeqCst)
    }

    /// The writes of all managers.
    pub fn writes(&self) -> Vec<String> {
        let mut all = self.tally.former();
        all.extend(self.tally.faults().writes());
        all.iter().map(|write| format!("{} {} {}", write.verb, write.full_resource(), write.name)).collect()
    }
}

impl Drop for KilledManager {
    fn drop(&mut self) {
        self.task.abort();
    }
}

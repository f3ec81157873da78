//! The limit of `--snapshot-concurrency`. It is kept in memory, because caches would not show two starts at the same time.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use jiff::{SignedDuration, Timestamp};
use reconcile::Key;

/// No Job runs longer. A Snapshot whose Cluster is paused would otherwise keep its slot for good.
const LONGEST: SignedDuration = SignedDuration::from_hours(1);

pub struct Slots {
    limit: usize,
    /// For each Snapshot, its cluster and when it was last seen at work.
    taken: Mutex<HashMap<Key, (String, Timestamp)>>,
}

impl Slots {
    pub fn new(limit: usize) -> Self {
        Self { limit, taken: Mutex::default() }
    }

    /// Whether the Snapshot has a slot now. A cluster gets one at a time, and a namespace leaves a third of them to the
    /// others. With `force` the Snapshot gets one in any case, but not at their cost.
    pub fn claim(&self, snapshot: &Key, cluster: &str, now: Timestamp, force: bool) -> bool {
        let mut taken = self.taken();
        taken.retain(|key, (_, observed)| key != snapshot && now < *observed + LONGEST);
        let is_busy = taken.iter().any(|(key, (of, _))| key.namespace == snapshot.namespace && of == cluster);
        let share = self.limit - self.limit / 3;
        let mut used: HashMap<&str, usize> = HashMap::new();
        for key in taken.keys() {
            let count = used.entry(&key.namespace).or_default();
            *count = share.min(*count + 1);
        }
        let has_room =
            used.get(&*snapshot.namespace) != Some(&share) && used.values().sum::<usize>() < self.limit;
        let granted = force || (!is_busy && has_room);
        if granted {
            taken.insert(snapshot.clone(), (cluster.to_owned(), now));
        }
        granted
    }

    pub fn release(&self, snapshot: &Key) {
        self.taken().remove(snapshot);
    }

    fn taken(&self) -> MutexGuard<'_, HashMap<Key, (String, Timestamp)>> {
        self.taken.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

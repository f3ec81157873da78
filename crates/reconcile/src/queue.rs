//! Which object is reconciled when. No object is reconciled twice at the same time, and no request is forgotten.

use std::collections::{BTreeSet, HashMap};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use tokio::sync::Notify;

use crate::clock;
use crate::entry::Key;

/// After so many reconciles have overtaken the object that has waited longest, it is next, whatever its lane. A new
/// cluster needs about twenty, so a burst is still finished faster than it is begun.
const MOST_OVERTAKINGS: u32 = 32;

/// Why an object waits, most urgent first (P-42).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Lane {
    /// Something has happened to a settled object.
    Repair,
    /// Work that has begun goes on.
    Begun,
    /// The object was edited or deleted, has changed before its first check, or changes may have been missed.
    Changed,
    /// New objects, routine checks, and those that keep failing.
    Backlog,
}

const LANES: usize = Lane::Backlog as usize + 1;

#[derive(Default)]
struct State {
    lanes: [BTreeSet<(Instant, Key)>; LANES],
    slots: HashMap<Key, Slot>,
    overtakings: u32,
}

#[derive(Default)]
struct Slot {
    /// Each lane has its own time, or a distant timer would lend its lane to a routine check.
    due: [Option<Instant>; LANES],
    running: bool,
}

impl State {
    /// The first object of each lane up to `last`, whether its time has come or not.
    fn firsts(&self, last: Lane) -> impl Iterator<Item = &(Instant, Key)> {
        self.lanes[..=last as usize].iter().filter_map(BTreeSet::first)
    }
}

/// The queue of a controller.
#[derive(Default)]
pub(crate) struct Queue {
    state: Mutex<State>,
    changed: Notify,
}

impl Queue {
    /// Adds an object that must be reconciled at this time, or moves it there if it would be later. If it is being
    /// reconciled, it is added afterwards.
    pub(crate) fn add(&self, key: Key, lane: Lane, at: Instant) {
        let mut state = self.lock();
        let State { lanes, slots, .. } = &mut *state;
        let slot = slots.entry(key.clone()).or_default();
        let (due, lane) = (&mut slot.due[lane as usize], &mut lanes[lane as usize]);
        if due.is_some_and(|sooner| sooner <= at) {
            return;
        }
        if let Some(later) = due.replace(at) {
            lane.remove(&(later, key.clone()));
        }
        if !slot.running {
            lane.insert((at, key));
        }
        drop(state);
        self.changed.notify_waiters();
    }

    /// The number of objects whose time has come.
    pub(crate) fn waiting(&self) -> usize {
        let (now, state) = (clock::instant(), self.lock());
        let due = state.lanes.iter().flat_map(|lane| lane.iter().take_while(|(at, _)| *at <= now));
        due.map(|(_, key)| key).collect::<BTreeSet<_>>().len()
    }

    /// Waits until the time of an object in a lane up to `last` has come.
    pub(crate) async fn due(&self, last: Lane) {
        loop {
            // From here on it misses no notification.
            let changed = self.changed.notified();
            let first = self.lock().firsts(last).map(|(at, _)| *at).min();
            match first.map(|at| at.saturating_duration_since(clock::instant())) {
                Some(left) if left.is_zero() => return,
                Some(left) => tokio::select! {
                    () = clock::sleep(left) => {}
                    () = changed => {}
                },
                None => changed.await,
            }
        }
    }

    /// The most urgent object in a lane up to `last` whose time has come, and that time. The caller must call
    /// [`Queue::done`] after its reconcile.
    pub(crate) fn take(&self, last: Lane) -> Option<(Key, Instant)> {
        let (now, mut state) = (clock::instant(), self.lock());
        let due = || state.firsts(last).filter(|(at, _)| *at <= now);
        let (urgent, oldest) = (due().next()?, due().min()?);
        let overtakes = urgent != oldest && state.overtakings < MOST_OVERTAKINGS;
        let (at, key) = if overtakes { urgent } else { oldest }.clone();
        let State { lanes, slots, overtakings } = &mut *state;
        if last == Lane::Backlog {
            *overtakings = if overtakes { *overtakings + 1 } else { 0 };
        }
        let slot = slots.entry(key.clone()).or_default();
        slot.running = true;
        for (lane, due) in lanes.iter_mut().zip(std::mem::take(&mut slot.due)) {
            if let Some(due) = due {
                lane.remove(&(due, key.clone()));
            }
        }
        Some((key, at))
    }

    /// The reconcile of `key` has ended.
    pub(crate) fn done(&self, key: &Key) {
        let mut state = self.lock();
        let State { lanes, slots, .. } = &mut *state;
        let Some(slot) = slots.get_mut(key) else { return };
        slot.running = false;
        for (lane, due) in lanes.iter_mut().zip(slot.due) {
            lane.extend(due.map(|at| (at, key.clone())));
        }
        if slot.due.iter().all(Option::is_none) {
            slots.remove(key);
        }
        drop(state);
        self.changed.notify_waiters();
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::Lane::{Backlog, Begun, Changed, Repair};
    use super::*;

    fn add(queue: &Queue, name: &str, lane: Lane) {
        queue.add(Key::new("n", name), lane, clock::instant());
    }

    fn next(queue: &Queue) -> Option<String> {
        queue.take(Backlog).map(|(key, _)| key.name)
    }

    #[test]
    fn an_object_that_is_added_during_its_reconcile_is_reconciled_again_afterwards() {
        let queue = Queue::default();
        add(&queue, "a", Backlog);
        assert_eq!(next(&queue).unwrap(), "a");
        add(&queue, "a", Repair);
        assert_eq!(next(&queue), None, "an object is never reconciled twice at the same time");
        queue.done(&Key::new("n", "a"));
        assert_eq!(next(&queue).unwrap(), "a");
        queue.done(&Key::new("n", "a"));
        assert!(queue.lock().slots.is_empty());
    }

    #[test]
    fn p42_repairs_come_first_then_what_has_begun_then_edits_then_new_objects() {
        let queue = Queue::default();
        for (name, lane) in
            [("new", Backlog), ("edit", Changed), ("b1", Begun), ("b2", Begun), ("fix", Repair)]
        {
            add(&queue, name, lane);
        }
        assert_eq!(queue.take(Repair).unwrap().0.name, "fix");
        assert!(queue.take(Repair).is_none());
        assert_eq!(std::iter::from_fn(|| next(&queue)).collect::<Vec<_>>(), ["b1", "b2", "edit", "new"]);
    }

    #[test]
    fn an_object_in_two_lanes_counts_once_and_gets_one_reconcile_in_the_more_urgent_one() {
        let queue = Queue::default();
        for (name, lane) in [("a", Backlog), ("b", Backlog), ("b", Repair)] {
            add(&queue, name, lane);
        }
        assert_eq!(queue.waiting(), 2);
        assert_eq!(next(&queue).unwrap(), "b");
        queue.done(&Key::new("n", "b"));
        assert_eq!([next(&queue), next(&queue)], [Some("a".to_owned()), None]);
    }

    #[test]
    fn a_distant_timer_does_not_make_a_routine_check_urgent() {
        let queue = Queue::default();
        queue.add(Key::new("n", "a"), Repair, clock::instant() + Duration::from_hours(1));
        add(&queue, "a", Backlog);
        add(&queue, "b", Begun);
        assert_eq!(next(&queue).unwrap(), "b");
    }

    #[test]
    fn p42_an_object_that_never_rests_does_not_hold_up_the_others_for_ever() {
        let queue = Queue::default();
        add(&queue, "new", Backlog);
        for _ in 0..MOST_OVERTAKINGS {
            add(&queue, "restless", Repair);
            assert_eq!(next(&queue).unwrap(), "restless");
            queue.done(&Key::new("n", "restless"));
        }
        add(&queue, "restless", Repair);
        assert_eq!(next(&queue).unwrap(), "new");
    }

    #[test]
    fn the_earliest_of_several_times_counts() {
        let queue = Queue::default();
        let now = clock::instant();
        for at in [now + Duration::from_hours(1), now, now + Duration::from_mins(1)] {
            queue.add(Key::new("n", "a"), Begun, at);
        }
        assert_eq!(next(&queue).unwrap(), "a");
        assert!(queue.lock().lanes.iter().all(BTreeSet::is_empty));
    }
}

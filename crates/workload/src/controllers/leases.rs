//! Whether leases are being renewed. An event proves that one is. That no event comes proves nothing, because the
//! connection may be dead, so only a list makes a lease stale. Time is an argument.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use jiff::Timestamp;
use k0s::{LeaseFact, Liveness};

use super::objects::Lease;

/// Two renewals are missing. That leaves time to replace a dead connection before the lease counts as late.
const SUSPECT: Duration = Duration::from_secs(11);
/// k0s gives up a lease that it could not renew for 15 seconds.
const FRESH: Duration = Duration::from_secs(20);
/// The duration of the leases of k0s.
const STALE: Duration = Duration::from_mins(1);

/// The leases of the controllers of one cluster, and when they have changed.
#[derive(Clone, Default)]
pub(super) struct Leases {
    by_name: BTreeMap<String, History>,
    /// The cluster was unreachable after the last list. Perhaps no controller could renew its lease in that time.
    interrupted: bool,
}

#[derive(Clone)]
struct History {
    renewal: Renewal,
    /// When it was last seen to change, or else since when it is observed.
    since: Instant,
    /// Whether the lease has changed at the time `since`.
    changed: bool,
    /// For how long it is proven to have stayed the same since then.
    unchanged_for: Duration,
}

/// What changes when a controller writes its lease, but not when somebody adds a label.
#[derive(Clone, PartialEq)]
struct Renewal {
    uid: String,
    holder: String,
    time: Option<String>,
}

fn renewal(Lease { metadata, spec }: Lease) -> (String, Renewal) {
    let time = spec.renew_time.map(|time| time.0);
    (metadata.name.0, Renewal { uid: metadata.uid.0, holder: spec.holder_identity.0, time })
}

impl History {
    fn new(renewal: Renewal, since: Instant, changed: bool) -> Self {
        Self { renewal, since, changed, unchanged_for: Duration::ZERO }
    }

    fn is_stale(&self) -> bool {
        self.renewal.holder.is_empty() || self.unchanged_for >= STALE
    }

    fn liveness(&self, now: Instant) -> Liveness {
        match self.changed {
            _ if self.is_stale() => Liveness::Stale,
            true if now < self.since + FRESH => Liveness::Fresh,
            true => Liveness::Late,
            false if self.unchanged_for >= SUSPECT => Liveness::Silent,
            false => Liveness::Unknown,
        }
    }
}

impl Leases {
    /// What is known after a complete list, which was asked for at `now`. The wall clock showed `wall` then.
    pub(super) fn listed(&self, leases: Vec<Lease>, now: Instant, wall: Timestamp) -> Self {
        let histories = leases.into_iter().map(|lease| {
            // The first controller creates its lease before a watch can begin, and the second one should not have to
            // wait for a renewal. With a wrong clock it does.
            let age = lease.metadata.creation_timestamp.map(|created| wall.duration_since(created));
            let is_new = age.is_some_and(|age| age.unsigned_abs() < SUSPECT);
            let (name, renewal) = renewal(lease);
            let history = match self.by_name.get(&name) {
                None => History::new(renewal, now, is_new),
                // After a long gap, the change may have been the last one of a controller that has died since.
                Some(old) if old.renewal != renewal => {
                    History::new(renewal, now, now < old.since + old.unchanged_for + FRESH)
                }
                Some(old) if self.interrupted && !old.is_stale() => History::new(renewal, now, false),
                Some(old) => {
                    History { unchanged_for: now.saturating_duration_since(old.since), ..old.clone() }
                }
            };
            (name, history)
        });
        Self { by_name: histories.collect(), interrupted: false }
    }

    /// A watch has reported this lease.
    pub(super) fn applied(&mut self, lease: Lease, now: Instant) {
        let (name, renewal) = renewal(lease);
        if self.by_name.get(&name).is_none_or(|old| old.renewal != renewal) {
            self.by_name.insert(name, History::new(renewal, now, true));
        }
    }

    pub(super) fn deleted(&mut self, name: &str) {
        self.by_name.remove(name);
    }

    /// The cluster is unreachable.
    pub(super) fn interrupt(&mut self) {
        self.interrupted = true;
    }

    pub(super) fn names(&self) -> impl ExactSizeIterator<Item = &String> {
        self.by_name.keys()
    }

    /// All of them, sorted by name.
    pub(super) fn facts(&self, now: Instant) -> Vec<LeaseFact> {
        let fact = |(name, history): (&String, &History)| LeaseFact {
            name: name.clone(),
            uid: history.renewal.uid.clone(),
            holder: history.renewal.holder.clone(),
            liveness: history.liveness(now),
        };
        self.by_name.iter().map(fact).collect()
    }

    /// When a list has to tell a dead controller from a dead connection, unless an event comes before.
    pub(super) fn next_list(&self) -> Option<Instant> {
        let held = self.by_name.values().filter(|one| !one.is_stale());
        held.map(|one| one.since + if one.unchanged_for < SUSPECT { SUSPECT } else { STALE }).min()
    }

    /// When the next lease becomes late, unless an event comes before.
    pub(super) fn next_late(&self, now: Instant) -> Option<Instant> {
        let fresh = self.by_name.values().filter(|one| one.liveness(now) == Liveness::Fresh);
        fresh.map(|one| one.since + FRESH).min()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::LazyLock;

    use k0s::Liveness::{Fresh, Late, Silent, Stale, Unknown};
    use serde_json::json;

    use super::*;

    const CREATED: Timestamp = Timestamp::constant(1_800_000_000, 0);

    fn at(seconds: u64) -> Instant {
        static START: LazyLock<Instant> = LazyLock::new(Instant::now);
        *START + Duration::from_secs(seconds)
    }

    fn lease(holder: &str, renewal: u32) -> Lease {
        let metadata = json!({"name": "a", "uid": "u", "resourceVersion": "1", "creationTimestamp": CREATED});
        let spec = json!({"holderIdentity": holder, "renewTime": renewal.to_string()});
        serde_json::from_value(json!({"metadata": metadata, "spec": spec})).unwrap()
    }

    fn list(before: &Leases, renewal: u32, seconds: u64) -> Leases {
        before.listed(vec![lease("h", renewal)], at(seconds), CREATED + Duration::from_hours(1))
    }

    /// A lease whose first renewal a watch has reported at second 0.
    fn renewed() -> Leases {
        let mut leases = Leases::default();
        leases.applied(lease("h", 1), at(0));
        leases
    }

    fn liveness(leases: &Leases, seconds: u64) -> Liveness {
        leases.facts(at(seconds))[0].liveness
    }

    #[test]
    fn a_lease_that_was_observed_once_is_unknown_until_it_is_renewed_or_taken_over() {
        for (event, expected) in
            [(lease("h", 1), Unknown), (lease("h", 2), Fresh), (lease("other", 1), Fresh)]
        {
            let mut leases = list(&Leases::default(), 1, 0);
            assert_eq!(liveness(&leases, 0), Unknown);
            leases.applied(event, at(3));
            assert_eq!(liveness(&leases, 3), expected);
        }
    }

    #[test]
    fn a_lease_that_has_just_been_created_is_fresh_unless_the_clocks_differ() {
        let first = |wall| liveness(&Leases::default().listed(vec![lease("h", 1)], at(0), wall), 0);
        assert_eq!(first(CREATED + Duration::from_secs(2)), Fresh);
        assert_eq!(first(CREATED + Duration::from_mins(5)), Unknown);
        assert_eq!(first(CREATED - Duration::from_mins(5)), Unknown);
    }

    #[test]
    fn a_released_lease_is_stale_at_once_and_needs_no_timer() {
        let mut leases = renewed();
        leases.applied(lease("", 2), at(1));
        assert_eq!((liveness(&leases, 1), leases.next_list(), leases.next_late(at(1))), (Stale, None, None));
    }

    #[test]
    fn the_lease_of_a_dead_controller_is_stale_after_a_minute_and_two_lists() {
        assert_eq!(renewed().next_list(), Some(at(11)));
        let leases = list(&renewed(), 1, 11);
        assert_eq!((leases.next_late(at(11)), leases.next_list()), (Some(at(20)), Some(at(60))));
        assert_eq!([19, 20].map(|second| liveness(&leases, second)), [Fresh, Late]);
        assert_eq!(leases.next_late(at(20)), None);
        assert_eq!(liveness(&list(&leases, 1, 59), 65), Late);
        let leases = list(&leases, 1, 60);
        assert_eq!((liveness(&leases, 60), leases.next_list()), (Stale, None));
    }

    #[test]
    fn a_silent_watch_makes_no_lease_stale() {
        assert_eq!(liveness(&renewed(), 3600), Late);
        assert_eq!(liveness(&list(&renewed(), 3, 11), 25), Fresh);
    }

    #[test]
    fn a_renewal_at_an_unknown_time_makes_no_lease_fresh() {
        assert_eq!(liveness(&list(&renewed(), 2, 300), 300), Unknown);
    }

    #[test]
    fn the_time_in_which_the_cluster_was_unreachable_does_not_count() {
        let mut leases = renewed();
        leases.interrupt();
        let leases = list(&leases, 1, 300);
        let after = |second| liveness(&list(&leases, 1, second), second);
        assert_eq!([310, 311, 359].map(after), [Unknown, Silent, Silent]);
        let mut leases = list(&leases, 1, 360);
        assert_eq!(liveness(&leases, 360), Stale);
        leases.interrupt();
        assert_eq!(liveness(&list(&leases, 1, 400), 400), Stale, "what was proven before stays true");
    }
}

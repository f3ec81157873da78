//! When a process may lead, and when it must stop. Nothing here sends a request or reads a clock.
//!
//! All times are measured by this process with a clock that never jumps. The times in a Lease come from the clock of
//! another host, so they only show that it has been renewed. Two processes never lead at the same time, even if their
//! clocks differ by an hour.

use std::time::{Duration, Instant};

use k8s_openapi::api::coordination::v1::{Lease, LeaseSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::MicroTime;

use super::LeaseOptions;

/// The Lease is renewed this often before the deadline, so that two of these attempts may fail.
const RENEWALS_PER_DEADLINE: u32 = 3;

/// What to do now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// Write this process into the Lease as its holder, to acquire or to renew it.
    Write,
    /// Decide again at this time, or when the Lease changes.
    WaitUntil(Instant),
    /// Stop, because another process may lead from now on. The text is the reason.
    Lost(String),
}

/// A process that leads or waits until it may lead.
#[derive(Debug)]
pub(super) struct Candidate {
    options: LeaseOptions,
    /// The Lease when it was last seen, if it exists.
    pub(super) lease: Option<Lease>,
    /// When this process noticed the last renewal or change of holder.
    since: Instant,
    /// While this process leads.
    held: Option<Held>,
    /// Nothing is written before this time, because the last attempt has failed.
    not_before: Instant,
}

#[derive(Clone, Copy, Debug)]
struct Held {
    /// When the request that last renewed the Lease was sent.
    renewed: Instant,
    /// When to renew it again.
    next: Instant,
}

impl Candidate {
    pub(super) fn new(options: LeaseOptions, lease: Option<Lease>, now: Instant) -> Self {
        Self { options, lease, since: now, held: None, not_before: now }
    }

    pub(super) fn leads(&self) -> bool {
        self.held.is_some()
    }

    /// Until when this process may write, if it leads.
    pub(super) fn deadline(&self) -> Option<Instant> {
        self.held.map(|held| held.renewed + self.options.renew_deadline)
    }

    /// The rules, in order. While this process leads:
    ///
    /// 1. The Lease was not renewed before the deadline, or it has another holder: leadership is lost.
    /// 2. It is time to renew the Lease: write.
    /// 3. Wait.
    ///
    /// While it does not:
    ///
    /// 4. The last attempt has just failed: wait.
    /// 5. There is no Lease, or it has no holder: write. The same if this process is the holder, because then it has
    ///    written the Lease and got no answer.
    /// 6. The holder was not seen to renew the Lease for the duration that the Lease names: write.
    /// 7. Wait.
    pub(super) fn step(&self, now: Instant) -> Step {
        let holder = holder(self.lease.as_ref());
        if let (Some(held), Some(deadline)) = (self.held, self.deadline()) {
            if now >= deadline {
                return Step::Lost(format!(
                    "the Lease could not be renewed for {:?}",
                    self.options.renew_deadline
                ));
            }
            if !holder.is_empty() && holder != self.options.identity {
                return Step::Lost(format!("{holder} holds the Lease"));
            }
            let next = held.next.max(self.not_before);
            return if now >= next { Step::Write } else { Step::WaitUntil(next.min(deadline)) };
        }
        if now < self.not_before {
            return Step::WaitUntil(self.not_before);
        }
        let free_at = self.since + duration(self.lease.as_ref());
        if holder.is_empty() || holder == self.options.identity || now >= free_at {
            return Step::Write;
        }
        Step::WaitUntil(free_at)
    }

    /// Records the Lease that the API server has returned. An older version than the known one is ignored.
    pub(super) fn saw(&mut self, lease: Option<Lease>, now: Instant) {
        if let (Some(new), Some(known)) = (&lease, &self.lease)
            && version(new) < version(known)
        {
            return;
        }
        let beat = |lease: Option<&Lease>| {
            let spec = lease.and_then(|lease| lease.spec.clone()).unwrap_or_default();
            (spec.holder_identity, spec.renew_time, spec.lease_transitions)
        };
        if beat(lease.as_ref()) != beat(self.lease.as_ref()) {
            self.since = now;
        }
        self.lease = lease;
    }

    /// Records that this process has acquired or renewed the Lease, with a request that was sent at the time `began`.
    pub(super) fn wrote(&mut self, lease: Lease, began: Instant, now: Instant) {
        self.saw(Some(lease), now);
        self.held =
            Some(Held { renewed: began, next: began + self.options.renew_deadline / RENEWALS_PER_DEADLINE });
    }

    /// Records that a request has failed.
    pub(super) fn failed(&mut self, now: Instant) {
        self.not_before = now + self.options.retry_period;
    }

    /// The Lease with this process as its holder.
    pub(super) fn desired(&self, now: MicroTime) -> Lease {
        let mut lease = self.lease.clone().unwrap_or_default();
        lease.metadata.name = Some(self.options.name.clone());
        lease.metadata.namespace = Some(self.options.namespace.clone());
        let ours = holder(Some(&lease)) == self.options.identity;
        let spec = lease.spec.get_or_insert_with(LeaseSpec::default);
        if !ours {
            spec.acquire_time = Some(now.clone());
            spec.lease_transitions = Some(spec.lease_transitions.unwrap_or(0).saturating_add(1));
        }
        spec.holder_identity = Some(self.options.identity.clone());
        spec.renew_time = Some(now);
        spec.lease_duration_seconds = i32::try_from(self.options.duration.as_secs().max(1)).ok();
        lease
    }

    /// The Lease without a holder, so that another process can acquire it immediately, also the Go implementation.
    /// `None` if this process is not the holder.
    pub(super) fn released(&self, now: MicroTime) -> Option<Lease> {
        let mut lease = self.lease.clone()?;
        let spec = lease
            .spec
            .as_mut()
            .filter(|spec| spec.holder_identity.as_ref() == Some(&self.options.identity))?;
        spec.holder_identity = Some(String::new());
        spec.acquire_time = Some(now.clone());
        spec.renew_time = Some(now);
        spec.lease_duration_seconds = Some(1);
        Some(lease)
    }
}

fn holder(lease: Option<&Lease>) -> &str {
    lease.and_then(|lease| lease.spec.as_ref()?.holder_identity.as_deref()).unwrap_or_default()
}

/// The time after which a Lease expires if it is not renewed.
fn duration(lease: Option<&Lease>) -> Duration {
    let seconds = lease.and_then(|lease| lease.spec.as_ref()?.lease_duration_seconds).unwrap_or(0);
    Duration::from_secs(u64::try_from(seconds).unwrap_or(0))
}

fn version(lease: &Lease) -> u64 {
    lease.metadata.resource_version.as_deref().and_then(|text| text.parse().ok()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    fn options(identity: &str) -> LeaseOptions {
        LeaseOptions {
            name: "l".into(),
            namespace: "n".into(),
            identity: identity.into(),
            duration: 15 * SECOND,
            renew_deadline: 10 * SECOND,
            retry_period: 2 * SECOND,
        }
    }

    fn lease(holder: &str, version: u64, renewed: i64) -> Lease {
        let mut lease = Lease {
            spec: Some(LeaseSpec {
                holder_identity: Some(holder.into()),
                lease_duration_seconds: Some(15),
                renew_time: Some(MicroTime(jiff::Timestamp::from_second(renewed).unwrap())),
                ..LeaseSpec::default()
            }),
            ..Lease::default()
        };
        lease.metadata.resource_version = Some(version.to_string());
        lease
    }

    #[test]
    fn a_lease_without_a_holder_is_acquired_immediately() {
        let now = crate::clock::instant();
        for free in [None, Some(lease("", 1, 0)), Some(Lease::default())] {
            assert_eq!(Candidate::new(options("me"), free, now).step(now), Step::Write);
        }
    }

    #[test]
    fn p_7_a_lease_expires_when_no_renewal_was_observed_for_its_duration_whatever_time_it_contains() {
        let start = crate::clock::instant();
        // Renewed in 1970, by the clock of its host.
        let mut me = Candidate::new(options("me"), Some(lease("other", 1, 0)), start);
        assert_eq!(me.step(start), Step::WaitUntil(start + 15 * SECOND));
        me.saw(Some(lease("other", 2, 1)), start + 14 * SECOND);
        assert_eq!(me.step(start + 15 * SECOND), Step::WaitUntil(start + 29 * SECOND));
        assert_eq!(me.step(start + 29 * SECOND), Step::Write);
    }

    #[test]
    fn p_7_a_leader_that_cannot_renew_the_lease_stops_before_another_process_can_lead() {
        let start = crate::clock::instant();
        let mut me = Candidate::new(options("me"), None, start);
        me.wrote(lease("me", 1, 0), start, start + SECOND);
        let mut other = Candidate::new(options("other"), Some(lease("me", 1, 0)), start);
        assert_eq!(me.step(start + 4 * SECOND), Step::Write);
        me.failed(start + 9 * SECOND);
        assert_eq!(me.step(start + 9 * SECOND), Step::WaitUntil(start + 10 * SECOND));
        assert!(matches!(me.step(start + 10 * SECOND), Step::Lost(_)));
        other.saw(Some(lease("me", 1, 0)), start + 9 * SECOND);
        assert!(matches!(other.step(start + 14 * SECOND), Step::WaitUntil(_)));
    }

    #[test]
    fn a_leader_stops_when_the_lease_has_another_holder() {
        let now = crate::clock::instant();
        let mut me = Candidate::new(options("me"), None, now);
        me.wrote(lease("me", 5, 0), now, now);
        me.saw(Some(lease("", 4, 0)), now);
        assert!(matches!(me.step(now), Step::WaitUntil(_)), "this is older than its own write");
        me.saw(Some(lease("other", 6, 0)), now);
        assert!(matches!(me.step(now), Step::Lost(_)));
    }

    #[test]
    fn a_released_lease_can_be_acquired_immediately_also_by_the_go_implementation() {
        let now = crate::clock::instant();
        let mut me = Candidate::new(options("me"), None, now);
        me.wrote(lease("me", 5, 0), now, now);
        let released = me.released(MicroTime(jiff::Timestamp::UNIX_EPOCH)).unwrap();
        assert_eq!(Candidate::new(options("other"), Some(released.clone()), now).step(now), Step::Write);
        assert_eq!(released.spec.unwrap().lease_duration_seconds, Some(1));
        me.saw(Some(lease("other", 6, 0)), now);
        assert!(me.released(MicroTime(jiff::Timestamp::UNIX_EPOCH)).is_none(), "it has another holder");
    }
}

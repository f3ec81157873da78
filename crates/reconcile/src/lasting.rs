//! Warnings that are published only if their cause lasts (H-43).

use std::time::{Duration, Instant};

use crate::effect::{Event, PublishWhen};

/// Longer than an election, a restart or the clean-up of a host, and short enough to report a fault within two minutes.
const GRACE_PERIOD: Duration = Duration::from_mins(1);

/// The reasons of such warnings in the last plan, each with the time at which it is due, or `None` once it is published.
#[derive(Default)]
pub(crate) struct Lasting(Vec<(String, Option<Instant>)>);

impl Lasting {
    /// Notes the events of a plan, and returns those to publish now.
    pub(crate) fn due<'a>(&mut self, events: &'a [Event], now: Instant) -> Vec<&'a Event> {
        let former = std::mem::take(&mut self.0);
        let mut due = Vec::new();
        for event in events.iter().filter(|event| event.publish == PublishWhen::Lasted) {
            let known = former.iter().find(|(reason, _)| *reason == event.reason);
            let mut at = known.map_or(Some(now + GRACE_PERIOD), |(_, at)| *at);
            due.extend(at.take_if(|at| *at <= now).map(|_| event));
            self.0.push((event.reason.clone(), at));
        }
        due
    }

    /// The time until the next one is due. One that is overdue belongs to an object that is no longer planned, such as a paused one.
    pub(crate) fn next(&self, now: Instant) -> Option<Duration> {
        self.0.iter().filter_map(|(_, at)| at.as_ref()?.checked_duration_since(now)).min()
    }
}

#[test]
fn h_43_a_warning_is_published_once_when_it_has_lasted_and_never_if_it_ends_before() {
    let warning = |message: &str| [Event::if_lasting(&crate::Condition::copied("A", false, "Down", message))];
    let (mut lasting, start) = (Lasting::default(), crate::clock::instant());
    let at = |seconds| start + Duration::from_secs(seconds);
    assert!(lasting.due(&warning("a"), at(0)).is_empty());
    assert!(lasting.due(&[], at(50)).is_empty());
    assert_eq!(lasting.next(at(50)), None);
    assert!(lasting.due(&warning("a"), at(70)).is_empty());
    assert_eq!(lasting.next(at(80)), Some(Duration::from_secs(50)));
    assert_eq!(lasting.due(&warning("b"), at(130))[0].message, "b");
    assert!(lasting.due(&warning("c"), at(500)).is_empty());
    assert_eq!(lasting.next(at(500)), None);
}

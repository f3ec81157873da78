//! When the manager tries a handshake through the routes of a cluster. It does so after each change until one passes,
//! and the status records that, so that a cluster at rest is left alone (H-22).

use api::hosted::RoutingStatus;
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use workload::Handshake;

/// How long an ingress controller may take to notice a new route, or a pod that has become Ready.
const RELOAD: SignedDuration = SignedDuration::from_secs(10);
/// The longest pause while somebody else answers. A repair of the ingress controller cannot be watched.
const LONGEST_PAUSE: SignedDuration = SignedDuration::from_mins(1);
/// The longest pause while nobody answers. That may never change, because the name is meant for workers and users.
const LONGEST_PAUSE_WITHOUT_ANSWER: SignedDuration = SignedDuration::from_hours(1);

/// The last handshake through the routes of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Attempt {
    /// A digest of the settings of the routes.
    pub digest: String,
    pub result: Handshake,
    /// The ingress controller may not have noticed these settings yet.
    pub early: bool,
    /// When the next one is due; `None` if no other is needed.
    pub again: Option<Timestamp>,
    /// When the first one with these settings was made.
    since: Timestamp,
    /// There were other settings before, so an early success may be due to those.
    replaces: bool,
}

impl Attempt {
    /// The attempt that follows `last`, which had the same settings. Without that, the status tells whether they are new.
    pub fn after(
        last: Option<&Self>,
        status: Option<&RoutingStatus>,
        digest: String,
        result: Handshake,
        now: Timestamp,
    ) -> Self {
        let (since, replaces) = match (last, status.and_then(|status| status.checked.as_ref())) {
            (Some(last), _) => (last.since, last.replaces),
            (None, Some(checked)) if *checked == digest => (now - RELOAD, false),
            (None, checked) => (now, checked.is_some()),
        };
        let passed = now.duration_since(since);
        let early = passed < RELOAD;
        // A pause as long as all former ones together doubles each time.
        let pause = match result {
            Handshake::Passed => (early && replaces).then(|| RELOAD - passed),
            Handshake::Foreign(_) | Handshake::Broken if early => Some(SignedDuration::from_secs(1)),
            Handshake::Foreign(_) => Some((passed / 2).min(LONGEST_PAUSE)),
            Handshake::Broken | Handshake::Unreachable => {
                Some(passed.clamp(RELOAD, LONGEST_PAUSE_WITHOUT_ANSWER))
            }
        };
        Self { digest, result, early, again: pause.map(|pause| now + pause), since, replaces }
    }

    /// Brings the next attempt forward to within [`LONGEST_PAUSE`], for a cluster that waits for a handshake to pass.
    #[must_use]
    pub fn awaited(self, now: Timestamp) -> Self {
        Self { again: self.again.map(|again| again.min(now + LONGEST_PAUSE)), ..self }
    }
}

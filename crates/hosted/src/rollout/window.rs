//! The times at which pods may be restarted (H-70).

use api::HostedControlPlaneSpec;
use jiff::{SignedDuration, Timestamp};

/// When `rollout.window` opens, if it is closed.
pub fn closed_until(spec: &HostedControlPlaneSpec, now: Timestamp) -> Option<Timestamp> {
    let window = spec.rollout.as_ref()?.window.as_ref()?;
    let schedule = window.openings().ok()?;
    let earliest = now.checked_sub(SignedDuration::from_mins(window.duration_minutes.into())).ok()?;
    schedule.next_after(earliest).filter(|opening| *opening > now)
}

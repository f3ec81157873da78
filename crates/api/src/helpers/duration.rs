//! Durations in specs and annotations.

use std::time::Duration;

/// A duration that Go accepts and that is not negative. An empty text is zero.
pub(crate) fn parse(text: &str) -> Option<Duration> {
    if text.is_empty() {
        return Some(Duration::ZERO);
    }
    k0s::parse_duration(text).filter(|it| *it <= k0s::LONGEST_DURATION)?.try_into().ok()
}

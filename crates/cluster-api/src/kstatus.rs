//! The two conditions by which kstatus, and so Flux and Helm, tells progress from failure. Each exists only while it is True.

use crate::Reason;

/// The object is on its way to what its spec asks for.
pub const RECONCILING: &str = "Reconciling";
/// The condition of an object that will not reach its desired state without a person's help.
pub const STALLED: &str = "Stalled";

/// Of [`RECONCILING`].
pub const NOT_OBSERVED: Reason = Reason::new(
    "NotObserved",
    "The controller has not reported on this spec yet.",
    "It does so within seconds, once the object has its owner and is not paused.",
    "",
);

/// How the two follow from the other conditions of a kind.
#[derive(Clone, Copy, Debug)]
pub struct Summary {
    /// Types that are True or absent when the work is done.
    pub done: &'static [&'static str],
    /// Types that are True during work.
    pub busy: &'static [&'static str],
    /// Reasons with which a type of `done` holds nothing up, such as hibernation.
    pub harmless: &'static [Reason],
    /// Reasons of any of those types that need a person. An invalid spec always does.
    pub failures: &'static [Reason],
}

impl Summary {
    /// For a kind without these conditions.
    pub const NONE: Self = Self { done: &[], busy: &[], harmless: &[], failures: &[] };
}

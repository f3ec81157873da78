//! How far the work on an object has come, and which lane of the queue follows from that (P-42).

use crate::queue::Lane;

/// An object that has failed more often in a row is unlikely to succeed next time, and must not hold up new ones.
const HOPEFUL_FAILURES: u32 = 3;

/// What the driver knows about the work on an object. The numbers are the generation that it knows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Progress {
    /// The object was created while the controller ran, and has had no reconcile.
    #[default]
    New,
    /// The object existed when the controller started, and has had no reconcile. A change is no reason for a repair
    /// yet, because it may be a late trigger from the first lists, which concern all objects.
    Found,
    /// The object's last reconcile has written something, failed, or waits.
    Begun(Option<i64>),
    /// The object's last reconcile had nothing to do.
    Settled(Option<i64>),
}

impl Progress {
    /// A reconcile of this generation begins. A settled object stays so until the reconcile shows otherwise, because a
    /// change that arrives meanwhile needs a repair all the same.
    pub(crate) fn begin(&mut self, generation: Option<i64>) {
        if *self != Self::Settled(generation) {
            *self = Self::Begun(generation);
        }
    }

    /// The lane after a change that concerns the object, which now has this generation. A deletion raises that too.
    pub(crate) fn after_change(self, generation: Option<i64>) -> Lane {
        match self {
            Self::New => Lane::Backlog,
            Self::Settled(known) if known == generation => Lane::Repair,
            Self::Begun(known) if known == generation => Lane::Begun,
            _ => Lane::Changed,
        }
    }

    /// The lane if changes of any object may have been missed.
    pub(crate) fn after_missed_changes(self) -> Lane {
        match self {
            Self::New | Self::Found => Lane::Backlog,
            Self::Begun(_) | Self::Settled(_) => Lane::Changed,
        }
    }
}

/// The lane for another attempt after so many failures in a row.
pub(crate) fn after_failures(failures: u32) -> Lane {
    if failures > HOPEFUL_FAILURES { Lane::Backlog } else { Lane::Begun }
}

#[cfg(test)]
mod tests {
    use super::Progress::{Begun, Found, New, Settled};
    use super::*;

    #[test]
    fn p42_only_a_change_beside_the_spec_of_a_settled_object_is_a_repair() {
        let all = [New, Found, Begun(Some(1)), Settled(Some(1))];
        let lanes = |generation| all.map(|progress| progress.after_change(Some(generation)));
        assert_eq!(lanes(1), [Lane::Backlog, Lane::Changed, Lane::Begun, Lane::Repair]);
        assert_eq!(lanes(2), [Lane::Backlog, Lane::Changed, Lane::Changed, Lane::Changed]);
    }
}

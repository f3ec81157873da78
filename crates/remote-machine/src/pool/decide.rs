//! What to do about a PooledRemoteMachine: the rules, in order.

use api::RemoteMachine;

use super::inventory::{HostState, awaited, borrower, is_dirty, is_marked, is_reserved, is_surplus};
use super::late::Pending;
use super::observe::Observed;
use crate::names::{MARK_CLEAN, MARK_REINSTALLED};

/// The decision of a reconcile.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Step<'a> {
    /// Reserve the host again for the RemoteMachine that uses it.
    Restore(&'a RemoteMachine),
    /// Keep the host out of the pool, because the RemoteMachine with this name is gone and has not returned it.
    MarkDirty(&'a str),
    /// End the reservation.
    Release,
    /// Let the host back into the pool.
    MarkClean,
    /// Forget who has used the host.
    MarkReinstalled,
    /// Write the first status.
    Initialize,
    /// There is nothing to change.
    Settled,
}

/// The rules, in order:
///
/// 1. A reservation ends if its RemoteMachine uses another host.
/// 2. A reservation that was lost, or names a former uid, is restored. A RemoteMachine that is being deleted may
///    have ended it on purpose, unless it still owes a lent host its cleanup.
/// 3. If the RemoteMachine of a reservation is gone, the host is marked as not clean, and then released. A restored
///    host needs no such mark, because it waits for its RemoteMachine.
/// 4. The annotations `mark-reinstalled` and `mark-clean` are used once. They do not cover a clean-up that fails later.
/// 5. The status says that the host is not reserved.
pub fn decide(observed: &Observed) -> Step<'_> {
    let host = &observed.host;
    match (&observed.holder, &observed.user, &observed.state) {
        (Some(holder), ..) if is_surplus(host, holder) => return Step::Release,
        (None, Some(user), _)
            if is_reserved(host)
                || user.metadata.deletion_timestamp.is_none()
                || borrower(host).is_some() =>
        {
            return Step::Restore(user);
        }
        (None, None, HostState::Reserved(name)) => {
            // Nothing is sent to a host for another namespace before the loan is recorded.
            let is_untouched = borrower(host).is_some() && Pending::of_loan(host).is_none();
            return if is_dirty(host) || awaited(host).is_some() || is_untouched {
                Step::Release
            } else {
                Step::MarkDirty(name)
            };
        }
        _ => {}
    }
    if is_marked(host, MARK_REINSTALLED) {
        return Step::MarkReinstalled;
    }
    if is_marked(host, MARK_CLEAN) {
        return Step::MarkClean;
    }
    if host.status.as_ref().is_none_or(|status| status.reserved.is_none()) {
        return Step::Initialize;
    }
    Step::Settled
}

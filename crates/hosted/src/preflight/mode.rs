//! Whether a cluster runs, and why not. The mode is derived in each reconcile, so a manager that has restarted goes on where
//! it was.

use crate::observed::Observed;
use crate::restore::request;
use crate::{ca_replacement, hibernation};

/// The control plane has pods only while it is `Running`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    Running,
    /// etcd runs on, for the last API servers and then for the final Snapshot.
    Stopping(Cause),
    /// etcd stops too.
    Stopped(Cause),
    /// etcd starts first.
    Starting,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    Hibernation,
    Restore,
    LostQuorum,
    NewCas,
    DataLost,
    GoConversion,
    /// The pod template has a former version of this input.
    StaleTemplate(&'static str),
}

/// The operation for which all pods stop.
pub fn operation(observed: &Observed) -> Option<Cause> {
    if observed.stops_for_quorum() {
        Some(Cause::LostQuorum)
    } else if hibernation::is_desired(observed) {
        Some(Cause::Hibernation)
    } else if request::keeps_down(observed) {
        Some(Cause::Restore)
    } else {
        ca_replacement::have_begun(observed).then_some(Cause::NewCas)
    }
}

/// Whether there is such an operation.
pub fn is_down(observed: &Observed) -> bool {
    operation(observed).is_some()
}

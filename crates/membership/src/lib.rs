//! When a control plane on machines gains, loses or updates a controller: [`decide`] turns [`Facts`] into one [`Step`].
//!
//! Promises: no step costs etcd its quorum (I-1), one controller joins or leaves at a time (I-2), and what is not known
//! is never taken for good news (I-5). A cluster is founded only once (I-6), and no Machine is created twice (I-7).
//!
//! Does not know clients, the clock and the kinds of k0smotron. It is a crate of its own so that it can be optimised in
//! test builds, in which a model runs millions of decisions.

mod controller;
mod decide;
mod facts;
mod leave;
mod orphans;
mod quorum;
mod repair;
mod restart;
mod rollout;
mod scale;
mod step;
mod strays;
mod timers;
mod update;

#[cfg(test)]
mod tests;

pub use controller::{Controller, JOIN_TIMEOUT, Role};
pub use decide::decide;
pub use facts::{
    Attempt, Creating, Deletion, Facts, JoinRecord, Limits, MachineFact, Mark, Remediation, Storage, Strategy,
};
pub use orphans::Orphan;
pub use quorum::Members;
pub use repair::{Trouble, may_remediate, trouble};
pub use restart::{Restarts, restart_prefix};
pub use step::{Cause, Step};
pub use timers::deadlines;

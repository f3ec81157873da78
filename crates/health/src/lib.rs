//! Whether a cluster works: its scheduler, controller manager, konnectivity and published address, for all kinds of control
//! planes.
//!
//! Promises: a component counts as failing only after it has stayed down or exited repeatedly while its API server and
//! database worked (H-105). Only a regression is taken back or halts a rollout (H-106). At rest the management cluster gets no
//! request, and no cluster waits for another. The only object that it changes in a workload cluster is the registration of
//! the metrics API (H-171).
//!
//! Does not know how replicas are replaced, or how a configuration is applied. Only [`Monitors`] has clients and a clock.

mod component;
mod findings;
mod history;
mod log;
mod monitor;
mod record;
mod report;
#[cfg(test)]
mod tests;

pub use component::Component;
pub use findings::{ANY_REPLICA, Acceptance, Contact, Failure, Findings, Halt, State, Trial};
pub use history::{Answer, History};
pub use monitor::{Monitors, Replica, Subject};
pub use record::Config;
pub use report::{Place, Report, is_warning};

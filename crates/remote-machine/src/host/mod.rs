//! What is done on a host over one connection: the bootstrap and the clean-up.
//!
//! How far a bootstrap has got is recorded on the host: a directory for each run contains the exit code of each
//! command, and a runner there goes on without a connection. So everything here may be interrupted at any point and
//! started again.

mod access;
pub mod batch;
mod clean_up;
mod inspection;
mod lock;
mod log_in;
mod probe;
mod provision;
mod remedy;
mod restart;
mod script;
mod service;
mod shell;
mod steps;
mod survey;
mod verdict;

pub use access::Access;
pub use clean_up::{CleanUp, CleanedUp, Leave, clean_up};
pub(crate) use inspection::HostFacts;
pub use inspection::Inspection;
pub use log_in::log_in;
pub(crate) use probe::Probed;
pub use probe::{Expected, probe};
pub use provision::{Done, Job, Progress, present_owner, provision};
pub(crate) use reconcile::{redact, redact_lines};
pub(crate) use restart::Restart;
pub(crate) use restart::restart;
pub use service::service_failure;
pub(crate) use survey::survey;
pub use verdict::{Verdict, judge};

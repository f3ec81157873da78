//! The restore of a Snapshot (I-31). The rules are in [`decide`].
//!
//! Hosts lack our program, so a Job stores a temporary copy that they can open with openssl. When no former controller is
//! left, a new first one starts from that copy, and the others join as usual.

pub mod act;
mod decide;
pub mod observe;
mod plan;
pub mod status;
pub mod stored;
#[cfg(test)]
mod tests;

pub use decide::{Step, begin, confirmation, decide, hide_strangers, is_new, misfit};
pub use plan::{effects, next};

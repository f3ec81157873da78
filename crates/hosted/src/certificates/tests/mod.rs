//! Planner tests of this folder.

mod certificates;
pub mod kept_cas;

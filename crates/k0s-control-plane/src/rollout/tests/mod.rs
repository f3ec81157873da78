//! Planner tests of this folder.

mod changes;
mod content;
pub mod restarts;
mod update_checks;

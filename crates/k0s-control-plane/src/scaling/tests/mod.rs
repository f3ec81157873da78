//! Planner tests of this folder.

mod hosts;
pub mod repair;

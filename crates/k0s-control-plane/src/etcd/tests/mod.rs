//! Planner tests of this folder.

mod joins;
mod leaving;

//! Planner tests of this folder.

mod customise;
mod pruning;

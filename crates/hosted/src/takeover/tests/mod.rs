//! Planner tests of this folder.

mod not_taken_over;
mod taken_over;

//! Planner tests of this folder.

mod defragmentation;
mod members;
mod membership_model;

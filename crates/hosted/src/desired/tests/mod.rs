//! Planner tests of this folder.

mod accepted;
mod configuration;
mod mistakes;
mod restricted;
mod tuning;
mod unpacked;

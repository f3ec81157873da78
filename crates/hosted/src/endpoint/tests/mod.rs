//! Planner tests of this folder.

mod addresses;
mod routing;

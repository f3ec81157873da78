//! Planner tests of this folder.

mod former;
mod restored;

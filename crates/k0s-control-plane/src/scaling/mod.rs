//! New and failed Machines: where they go, what they are made from, and which must stay.

pub mod copy;
pub mod hosts;
pub mod last_controller;
pub mod observe;
pub mod placement;
pub mod repair;
#[cfg(test)]
pub mod tests;

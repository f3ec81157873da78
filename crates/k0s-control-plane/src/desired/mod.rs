//! What follows from the spec, and which changes are refused.

pub mod config;
pub mod ranges;
pub mod refused;
#[cfg(test)]
mod tests;
pub mod version;

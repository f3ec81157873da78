//! What we know about the objects that the Go implementation of k0smotron leaves behind.
//!
//! The controllers and `kubectl k0smotron preflight` judge by the same functions, so the report predicts what the manager
//! does. The crate is pure: it has no client and no clock, and does not know how our own objects are rendered.

pub mod args;
pub mod back;
pub mod hosted;
pub mod hosts;
pub mod lease;
pub mod machines;
pub mod preflight;
pub mod tunnel;

//! Inputs beyond the limits in `docs/reference/limits.md`, for the tests and the benchmark of P-48.

mod archives;
mod host;
mod plugin;
mod tenant;

use std::time::Duration;

pub use host::SilentHost;
pub use plugin::load_archives;
pub use tenant::Tenant;

/// What the manager or the plugin has said about an input.
#[derive(Debug)]
pub struct Answer {
    pub input: &'static str,
    /// The time from sending it until the answer.
    pub time: Duration,
    pub text: String,
}

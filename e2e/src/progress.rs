//! Shows the progress, with times.

use std::time::Instant;

/// Writes lines with the time since the start.
#[derive(Clone)]
pub struct Progress {
    began: Instant,
}

impl Default for Progress {
    fn default() -> Self {
        Self::start()
    }
}

impl Progress {
    /// Starts the clock.
    #[allow(clippy::disallowed_methods)] // only for display
    pub fn start() -> Self {
        Self { began: Instant::now() }
    }

    /// Seconds since the start.
    pub fn seconds(&self) -> f64 {
        self.began.elapsed().as_secs_f64()
    }

    /// Writes a line with the time since the start.
    pub fn log(&self, text: &str) {
        eprintln!("[{:6.1} s] {text}", self.seconds());
    }
}

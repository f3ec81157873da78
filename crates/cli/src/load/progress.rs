//! Shows how much of an archive has been read.

use std::convert::Infallible;
use std::io::Read;
use std::time::Duration;

use indicatif::{ProgressBar, ProgressDrawTarget};

use crate::output::Progress;

const ON_A_TERMINAL: Duration = Duration::from_millis(200);
/// A log keeps every line.
const IN_A_LOG: Duration = Duration::from_secs(5);

#[derive(Clone)]
pub struct Meter {
    pub name: String,
    bar: ProgressBar,
}

impl Meter {
    pub fn new(name: String, size: Option<u64>) -> Self {
        Self { name, bar: ProgressBar::with_draw_target(size, ProgressDrawTarget::hidden()) }
    }

    pub fn count<R: Read>(&self, reader: R) -> impl Read + use<R> {
        self.bar.wrap_read(reader)
    }

    /// Notes that the workers have got everything.
    pub fn finish(&self) {
        self.bar.abandon();
    }

    pub async fn show(&self) -> Infallible {
        // Dropping it erases the line.
        let line = ProgressBar::new_spinner();
        let mut log = Progress::default();
        loop {
            if line.is_hidden() {
                tokio::time::sleep(IN_A_LOG).await;
                log.show(&self.text());
            } else {
                tokio::time::sleep(ON_A_TERMINAL).await;
                line.set_message(self.text());
                line.tick();
            }
        }
    }

    pub fn text(&self) -> String {
        let read = self.bar.position();
        match self.bar.length() {
            _ if read == 0 => "Waiting for the archive".to_owned(),
            _ if self.bar.is_finished() => format!("Sent {} MiB; unpacking", read >> 20),
            Some(size) => format!("Sent {} of {} MiB", read >> 20, size >> 20),
            None => format!("Sent {} MiB", read >> 20),
        }
    }
}

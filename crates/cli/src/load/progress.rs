//! Shows how much of an archive has been read.

use std::convert::Infallible;
use std::io::{self, IsTerminal as _, Read, Write as _};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use crate::output::Progress;

const ON_A_TERMINAL: Duration = Duration::from_millis(200);
/// A log keeps every line.
const IN_A_LOG: Duration = Duration::from_secs(5);

#[derive(Clone)]
pub struct Meter {
    pub name: String,
    size: Option<u64>,
    read: Arc<AtomicU64>,
    has_ended: Arc<AtomicBool>,
}

impl Meter {
    pub fn new(name: String, size: Option<u64>) -> Self {
        Self { name, size, read: Arc::default(), has_ended: Arc::default() }
    }

    pub fn count<R: Read>(&self, reader: R) -> impl Read + use<R> {
        Counted(reader, self.clone())
    }

    pub async fn show(&self) -> Infallible {
        if io::stderr().is_terminal() {
            let mut line = Line(0);
            loop {
                tokio::time::sleep(ON_A_TERMINAL).await;
                line.show(&self.text());
            }
        }
        let mut log = Progress::default();
        loop {
            tokio::time::sleep(IN_A_LOG).await;
            log.show(&self.text());
        }
    }

    pub fn text(&self) -> String {
        let read = self.read.load(Relaxed);
        match self.size {
            _ if read == 0 => "Waiting for the archive".to_owned(),
            _ if self.has_ended.load(Relaxed) => format!("Sent {} MiB; unpacking", read >> 20),
            Some(size) => format!("Sent {} of {} MiB", read >> 20, size >> 20),
            None => format!("Sent {} MiB", read >> 20),
        }
    }
}

struct Counted<R>(R, Meter);

impl<R: Read> Read for Counted<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.0.read(buffer)?;
        self.1.read.fetch_add(count as u64, Relaxed);
        self.1.has_ended.store(count == 0, Relaxed);
        Ok(count)
    }
}

/// The length of a line that is overwritten, and erased in the end.
struct Line(usize);

impl Line {
    fn show(&mut self, text: &str) {
        let width = std::mem::replace(&mut self.0, text.len());
        let _ = write!(io::stderr(), "{text:width$}\r");
    }
}

impl Drop for Line {
    fn drop(&mut self) {
        self.show("");
    }
}

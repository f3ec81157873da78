//! Shows the progress: on a terminal in lines that are redrawn, in logs with new lines from time to time.

use std::fs::File;
use std::io::{IsTerminal, Write};
use std::time::{Duration, Instant};

/// How often a terminal is redrawn.
pub const INTERVAL: Duration = Duration::from_millis(500);
const LOG_INTERVAL: Duration = Duration::from_secs(15);

/// Writes to standard error and to the log.
pub struct Show {
    began: Instant,
    terminal: bool,
    log: File,
    /// When the running steps were last logged.
    logged: Duration,
    /// The number of lines to erase before the next output.
    drawn: usize,
}

impl Show {
    pub fn start(log: File) -> Self {
        let terminal =
            std::io::stderr().is_terminal() && std::env::var_os("TERM").is_none_or(|it| it != "dumb");
        Self { began: Instant::now(), terminal, log, logged: Duration::ZERO, drawn: 0 }
    }

    /// Writes a line that stays.
    pub fn line(&mut self, text: &str) {
        self.clear();
        let line = self.with_time(text);
        eprintln!("{line}");
        let _ = writeln!(self.log, "{line}");
    }

    /// Shows a summary, and a line for each running step.
    pub fn running(&mut self, lines: &[String]) {
        let text = self.with_time(&lines.join("\n          "));
        if self.terminal {
            self.clear();
            // Wrapping is turned off, because the number of lines on the screen would be unknown. The carriage returns are
            // for the raw mode into which sudo can put the terminal.
            eprint!("\r\x1b[?7l{}\x1b[?7h\r\n", text.replace('\n', "\r\n"));
            self.drawn = lines.len();
        }
        if self.began.elapsed() >= self.logged + LOG_INTERVAL {
            self.logged = self.began.elapsed();
            let _ = writeln!(self.log, "{text}");
            if !self.terminal {
                eprintln!("{text}");
            }
        }
    }

    /// Erases the lines that are redrawn.
    pub fn clear(&mut self) {
        if self.drawn > 0 {
            eprint!("\r\x1b[{}A\x1b[J", std::mem::take(&mut self.drawn));
        }
    }

    fn with_time(&self, text: &str) -> String {
        let seconds = self.began.elapsed().as_secs();
        format!("[{:2}:{:02}] {text}", seconds / 60, seconds % 60)
    }
}

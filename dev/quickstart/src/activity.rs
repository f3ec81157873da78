//! Reads from the standard error of a step how far it is.

use std::collections::BTreeMap;
use std::io::{BufReader, Read};

use tools::progress::{self, Count};

/// The environment with which builds report their progress although they write to a pipe.
pub const SETTINGS: [(&str, &str); 5] = [
    (progress::VARIABLE, "1"),
    ("CARGO_TERM_PROGRESS_WHEN", "always"),
    ("CARGO_TERM_PROGRESS_WIDTH", "120"),
    ("CARGO_TERM_COLOR", "never"),
    ("CARGO_TERM_QUIET", "false"),
];

/// What a step is doing.
#[derive(Clone, Debug, Default)]
pub struct Activity {
    /// How much of each build is done, and its total.
    builds: BTreeMap<String, (u32, u32)>,
    unit: &'static str,
    detail: String,
}

impl Activity {
    /// Takes in a line, and returns whether it is a message rather than a count.
    pub fn read(&mut self, line: &str) -> bool {
        let (key, unit, count) = if let Some(count) = of_cargo(line) {
            ("cargo", "crates", count)
        } else if let Some(count) = Count::parse(line) {
            (count.name, "Go packages", count)
        } else {
            line.trim().clone_into(&mut self.detail);
            return true;
        };
        self.builds.insert(key.to_owned(), (count.done, count.total));
        self.unit = unit;
        self.detail = format!("{}{}", if count.done == count.total { "linking " } else { "" }, count.name);
        false
    }

    fn sum(&self) -> Option<(u32, u32)> {
        self.builds.values().copied().reduce(|a, b| (a.0 + b.0, a.1 + b.1)).filter(|sum| sum.1 > 0)
    }

    /// The fraction of the compilation's time that is still to come; 0 if the step counts nothing.
    pub fn left(&self) -> f64 {
        // The largest crates come last: the final fifth of them takes half of the time.
        let power = if self.builds.contains_key("cargo") { 3 } else { 1 };
        self.sum().map_or(0.0, |(done, total)| 1.0 - (f64::from(done) / f64::from(total)).powi(power))
    }

    /// One line. The detail comes last, because a narrow terminal cuts off the end.
    pub fn text(&self, doing: &str) -> String {
        let count = self.sum().map(|(done, total)| format!(": {done} of {total} {}", self.unit));
        let detail = (!self.detail.is_empty()).then(|| format!(" ({:.100})", self.detail));
        format!("{doing}{}{}", count.unwrap_or_default(), detail.unwrap_or_default())
    }
}

/// Reads Cargo's progress bar, the only place where stable Cargo tells the total. It also counts build scripts.
fn of_cargo(line: &str) -> Option<Count<'_>> {
    let (_, rest) = line.trim().strip_prefix("Building [")?.split_once("] ")?;
    let (numbers, name) = rest.split_once(": ").unwrap_or((rest, ""));
    let (done, total) = numbers.trim().split_once('/')?;
    Some(Count { name, done: done.parse().ok()?, total: total.parse().ok()? })
}

/// The lines that are not blank, each as soon as it ends. A progress bar ends in a carriage return.
pub fn lines(from: impl Read) -> impl Iterator<Item = String> {
    let mut bytes = BufReader::new(from).bytes().map_while(Result::ok).peekable();
    let next = move || {
        bytes.peek()?;
        let line: Vec<u8> = bytes.by_ref().take_while(|byte| !b"\r\n".contains(byte)).collect();
        Some(String::from_utf8_lossy(&line).into_owned())
    };
    std::iter::from_fn(next).filter(|line| !line.trim().is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after(output: &str) -> (String, Vec<String>) {
        let mut activity = Activity::default();
        let messages = lines(output.as_bytes()).filter(|line| activity.read(line)).collect();
        (activity.text("step"), messages)
    }

    #[test]
    fn crates_are_counted_and_an_error_behind_the_bar_is_kept() {
        let bar = "    Building [=>       ] 31/455: quote(build), syn      \r";
        assert_eq!(after(bar).0, "step: 31 of 455 crates (quote(build), syn)");
        assert_eq!(after(&format!("{bar}error: no space left\n")).1, ["error: no space left"]);
    }

    #[test]
    fn concurrent_go_builds_are_added_up() {
        let line = |name, done, total| format!("{}\n", Count { name, done, total });
        let output = [line("etcd", 1, 30), line("kine", 5, 10), line("etcd", 2, 30)].concat();
        assert_eq!(after(&output), ("step: 7 of 40 Go packages (etcd)".to_owned(), vec![]));
        assert_eq!(after(&line("etcd", 30, 30)).0, "step: 30 of 30 Go packages (linking etcd)");
    }

    #[test]
    fn a_step_without_counts_shows_its_last_message() {
        assert_eq!(after("").0, "step");
        assert_eq!(after("first\nsecond\n\n").0, "step (second)");
    }
}

//! What the user reads.

use std::io::{ErrorKind, Write as _};

/// Writes to standard output. A reader that has seen enough, such as `head`, is no error.
pub fn result(text: &(impl AsRef<[u8]> + ?Sized)) -> anyhow::Result<()> {
    let mut out = std::io::stdout().lock();
    match out.write_all(text.as_ref()).and_then(|()| out.flush()) {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => Err(error.into()),
        _ => Ok(()),
    }
}

/// Writes objects to standard output, for `kubectl apply`.
pub fn manifests<'a>(objects: impl IntoIterator<Item = &'a serde_json::Value>) -> anyhow::Result<()> {
    result(&objects.into_iter().map(kubectl_yaml::write).collect::<Result<Vec<_>, _>>()?.join("---\n"))
}

/// Writes a line to standard error. It cannot fail, because a cluster must be deleted even if the terminal is gone.
pub fn note(text: &str) {
    let _ = writeln!(std::io::stderr(), "{}", printable(text.trim_end()));
}

/// Messages quote the output of hosts, whose control characters would be commands for the terminal.
pub fn printable(text: &str) -> String {
    text.replace(|letter: char| letter.is_control() && letter != '\n', " ")
}

/// A part of a table or a tree, in which a line break would forge a row.
pub fn one_line(text: &str) -> String {
    text.replace(char::is_control, " ")
}

/// Rows with aligned columns, as kubectl prints them.
pub fn table(rows: impl IntoIterator<Item = Vec<String>>) -> String {
    let rows: Vec<_> = rows.into_iter().collect();
    let width =
        |at: usize| rows.iter().filter_map(|row| Some(row.get(at)?.chars().count())).max().unwrap_or(0);
    let widths: Vec<_> = (0..rows.first().map_or(0, Vec::len)).map(width).collect();
    let line = |row: &Vec<String>| {
        let cells: Vec<_> = row.iter().zip(&widths).map(|(cell, width)| format!("{cell:width$}")).collect();
        one_line(cells.join("   ").trim_end()) + "\n"
    };
    rows.iter().map(line).collect()
}

/// An error with its causes. Of a refusal by the API server only the message is shown.
pub fn cause(error: &anyhow::Error) -> String {
    reconcile::for_users(error)
}

/// A duration in its largest unit that leaves at least two of it.
pub fn roughly(time: jiff::SignedDuration) -> String {
    match time.as_secs().max(0) {
        seconds @ ..120 => format!("{seconds} s"),
        seconds @ ..7_200 => format!("{} min", seconds / 60),
        seconds @ ..172_800 => format!("{} h", seconds / 3_600),
        seconds => format!("{} days", seconds / 86_400),
    }
}

/// Prints progress, but only when it has changed.
#[derive(Default)]
pub struct Progress(String);

impl Progress {
    pub fn show(&mut self, text: &str) {
        if !text.is_empty() && self.0 != text {
            note(text);
            text.clone_into(&mut self.0);
        }
    }
}

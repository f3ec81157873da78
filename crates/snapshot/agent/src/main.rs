//! The program of snapshot Jobs: it copies a database to a bucket, and from there into an empty volume.
//!
//! It streams, so its memory does not grow with the database. It never overwrites a database, may be killed at any point,
//! and prints no URL or key. It knows nothing of Kubernetes: it reads one file with a task, and writes one with a report.

mod actions;
mod alarms;
mod archive;
mod bucket;
mod disk;
mod etcd;
mod openssl;
mod refusal;
mod relay;
mod retry;
mod route;
mod sqlite;
mod volume;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use snapshot_format::task::Task;
use snapshot_format::{Cause, Failure};

use crate::disk::At as _;

type Result<T> = std::result::Result<T, Failure>;

fn main() -> ExitCode {
    let arguments: Vec<PathBuf> = std::env::args_os().skip(1).map(PathBuf::from).collect();
    let [task, report] = arguments.as_slice() else {
        println!(
            "usage: snapshot TASK REPORT\nThe manager runs this in Jobs. To take a snapshot, use: kubectl k0smotron backup"
        );
        return if arguments == [Path::new("--help")] { ExitCode::SUCCESS } else { ExitCode::from(2) };
    };
    let result = read(task).and_then(|task| actions::run(&task));
    let written = fs::write(report, snapshot_format::message(&result)).at(report);
    if let Err(failure) = result.and(written) {
        eprintln!("{failure}");
        return ExitCode::FAILURE;
    }
    eprintln!("done; peak memory {}", peak_memory().as_deref().unwrap_or("unknown"));
    ExitCode::SUCCESS
}

fn read(path: &Path) -> Result<Task> {
    // The parser's message could quote a key.
    serde_json::from_slice(&fs::read(path).at(path)?).map_err(|_| {
        Failure::new(
            Cause::CannotStart,
            "the task is not for this release, so --snapshot-image is not the manager image",
        )
    })
}

/// Tells this program's share of the container's memory from that of etcd's tools.
fn peak_memory() -> Option<String> {
    let status = fs::read_to_string("/proc/self/status").ok()?;
    Some(status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?.trim().to_owned())
}

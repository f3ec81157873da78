//! Operations that overlap on hosted control planes without nodes: known recipes, and random rounds.

pub mod defaults;
pub mod disks;
mod full_etcd;
pub mod overlaps;
pub mod policies;
pub mod rounds;
pub mod self_growth;
pub mod soak;
mod state;
mod subject;

use anyhow::{Context, Result, ensure};

use crate::support::TestRun;

/// Imports the image of the next k0s, and returns its version.
fn import_next_version(run: &TestRun) -> Result<String> {
    let next = run.next_version()?;
    e2e::images::import_k0s(&run.bed.cluster, &next)?;
    Ok(next.version)
}

/// Repeats all failures, because the other clusters have printed many lines since.
pub fn all_passed(results: Vec<Result<()>>) -> Result<()> {
    let failures: Vec<_> = results.into_iter().filter_map(Result::err).map(|it| format!("{it:#}")).collect();
    ensure!(failures.is_empty(), "these have failed:\n{}", failures.join("\n"));
    Ok(())
}

/// Those that `K0SMOTRON_ONLY` names, or all.
pub fn selected<'a>(all: &[&'a str]) -> Result<Vec<&'a str>> {
    let only = std::env::var("K0SMOTRON_ONLY").unwrap_or_default();
    let only: Vec<_> = only.split_terminator(',').collect();
    ensure!(only.iter().all(|it| all.contains(it)), "K0SMOTRON_ONLY: {only:?} must be among {all:?}");
    Ok(all.iter().copied().filter(|it| only.is_empty() || only.contains(it)).collect())
}

/// The number in `K0SMOTRON_ROUNDS`, or this one.
pub fn rounds_or(default: usize) -> Result<usize> {
    let Ok(text) = std::env::var("K0SMOTRON_ROUNDS") else { return Ok(default) };
    let count = text.parse::<usize>().ok().filter(|count| *count > 0);
    count.with_context(|| format!("K0SMOTRON_ROUNDS is {text:?}; set it to a positive number"))
}

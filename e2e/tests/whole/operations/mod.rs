//! Operations that overlap on hosted control planes without nodes: known recipes, and random rounds.

pub mod disks;
mod full_etcd;
pub mod overlaps;
mod rounds;
pub mod self_growth;
pub mod soak;
mod state;
mod subject;

use anyhow::{Result, ensure};

use crate::support::TestRun;

/// Imports the image of the next k0s, and returns its version.
fn import_next_version(run: &TestRun) -> Result<String> {
    let next = run.next_version()?;
    e2e::images::import_k0s(&run.bed.cluster, &next)?;
    Ok(next.version)
}

/// Repeats all failures, because the other clusters have printed many lines since.
fn all_passed(results: Vec<Result<()>>) -> Result<()> {
    let failures: Vec<_> = results.into_iter().filter_map(Result::err).map(|it| format!("{it:#}")).collect();
    ensure!(failures.is_empty(), "these have failed:\n{}", failures.join("\n"));
    Ok(())
}

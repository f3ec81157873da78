//! The command `describe`. `gather` reads, `tree`, `why` and `causes` decide what is said, and `text` prints it.

mod backups;
mod causes;
mod gather;
mod memory;
mod nodes;
mod pods;
mod rank;
#[cfg(test)]
mod tests;
mod text;
mod tree;
mod why;

use std::time::Duration;

use anyhow::{Result, anyhow};
use reconcile::clock;

use crate::find::Target;
use crate::management::Management;
use crate::output;
pub use gather::Gathered;
use tree::Report;
pub use why::Finding;

const POLL_INTERVAL: Duration = Duration::from_secs(2);

#[derive(clap::Args)]
pub struct Options {
    /// The cluster: NAME, or KIND NAME
    #[arg(required = true, num_args = 1..=2)]
    name: Vec<String>,
    /// Watch for changes, and print the cluster again after each one
    #[arg(long, short)]
    watch: bool,
    /// The format
    #[arg(long, short, default_value = "text", value_parser = ["text", "json"])]
    output: String,
}

pub async fn run(management: &Management, options: &Options) -> Result<()> {
    let target: Target = options.name.join("/").parse().map_err(|why: String| anyhow!(why))?;
    let mut shown = report(management, &target).await?;
    let mut failures = output::Progress::default();
    loop {
        output::result(&match &*options.output {
            "json" => output::printable(&serde_json::to_string_pretty(&shown)?) + "\n",
            _ => text::of(&shown, Some(clock::now())) + if options.watch { "\n" } else { "" },
        })?;
        if !options.watch {
            return Ok(());
        }
        shown = loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            match report(management, &target).await {
                Ok(report) if report == shown => {}
                Ok(report) => break report,
                Err(error) => failures.show(&output::cause(&error)),
            }
        };
    }
}

async fn report(management: &Management, target: &Target) -> Result<Report> {
    Ok(tree::of(&gather::gather(management, target).await?))
}

/// The finding that explains most. Without a fault, it is one about backups, or a remark.
pub fn main_finding(gathered: &Gathered) -> Option<Finding> {
    let report = tree::of(gathered);
    let mut certain = report.cluster.all_findings();
    certain.retain(|it| it.rank < rank::Rank::Doubt);
    // With only one finding to show, a restart that waits for its window must not hide a dead worker.
    certain.into_iter().min_by_key(|it| (!it.needs_attention(), !it.is_main, it.order())).cloned()
}

/// The description of a hosted control plane, in a form that changes only when the cluster does.
pub async fn without_times(management: &Management, name: &str) -> String {
    match report(management, &Target::hosted(name)).await {
        Ok(report) => text::of(&report, None),
        Err(error) => output::cause(&error),
    }
}

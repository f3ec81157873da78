//! The command `preflight`. Its rules are in the crate `takeover`.

mod hosting;
mod read;

use std::process::ExitCode;

use anyhow::{Context as _, Result};
use kube::api::{Patch, PatchParams};

use crate::management::{self, Management};
use crate::output;

const BLOCKED: u8 = 1;
const FAILED: u8 = 2;

#[derive(clap::Args)]
#[command(after_help = "It always covers all namespaces, because they share the CRDs.\n\
    Exit status: 0 if you can continue, 1 if something blocks, 2 if a request failed.")]
pub struct Options {
    /// Check the way back to the Go implementation instead
    #[arg(long, value_parser = ["go"])]
    to: Option<String>,
    /// Make the edits that the way back needs, unless something blocks
    #[arg(long, requires = "to")]
    apply: bool,
    /// The format of the report
    #[arg(long, short, default_value = "text", value_parser = ["text", "json"])]
    output: String,
    /// The value of this flag on the new manager
    #[arg(long, default_value = "required", value_parser = ["required", "off"])]
    cross_namespace_grants: String,
    /// The new manager has this flag
    #[arg(long)]
    allow_hosting_proxy: bool,
}

pub async fn run(management: &management::Options, options: &Options) -> ExitCode {
    Box::pin(check(management, options)).await.unwrap_or_else(|error| {
        output::note(&format!("Error: {}", output::cause(&error)));
        FAILED.into()
    })
}

async fn check(management: &management::Options, options: &Options) -> Result<ExitCode> {
    let client = Management::connect(management)?.client;
    let mut observed = read::inventory(&client, options.to.is_some()).await?;
    observed.grants_are_off = options.cross_namespace_grants == "off";
    let hosting = hosting::read(&client, &mut observed, options.allow_hosting_proxy).await?;
    let report = match options.to {
        Some(_) => takeover::back::report(&observed, options.apply),
        None => takeover::preflight::report(&observed),
    };
    let text = if options.output == "json" {
        serde_json::to_string_pretty(&report)? + "\n"
    } else {
        report.to_string()
    };
    output::result(&output::printable(&text))?;
    if report.blocks > 0 {
        return Ok(BLOCKED.into());
    }
    let edits: Vec<_> =
        report.entries.iter().flat_map(|entry| entry.edits.iter().map(move |it| (entry, it))).collect();
    if options.apply {
        for (entry, edit) in &edits {
            let client =
                hosting.get(&entry.object).filter(|_| edit.object.kind == "StatefulSet").unwrap_or(&client);
            let (how, patch) = (PatchParams::apply("kubectl-k0smotron"), Patch::Merge(&edit.patch));
            let written = read::api(client, &edit.object)?.patch(&edit.object.name, &how, &patch).await;
            written.with_context(|| {
                format!("cannot edit {} (it is safe to repeat this command)", edit.object)
            })?;
        }
        output::note(&format!("Edits made: {}. Now install the Go implementation.", edits.len()));
    } else if !edits.is_empty() {
        output::note("To make the edits, stop the managers and repeat this command with --apply.");
    }
    Ok(ExitCode::SUCCESS)
}

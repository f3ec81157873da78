//! The command `list`. `read` makes the requests, `fleet` sorts the objects into clusters, and `row` decides what is said.

mod fleet;
mod read;
mod row;
mod state;
#[cfg(test)]
mod tests;

use anyhow::Result;
use api::reasons::cluster::control_plane_functional::HIBERNATED;
use jiff::Timestamp;
use reconcile::clock;
use serde_json::json;

use crate::describe::Finding;
use crate::management::Management;
use crate::output::{self, roughly};
use row::Row;
use state::State;

/// `describe` and `-o json` have the whole message.
const LONGEST_MESSAGE: usize = 100;

#[derive(clap::Args)]
pub struct Options {
    /// List the clusters of all namespaces
    #[arg(long, short = 'A')]
    all_namespaces: bool,
    /// List only the clusters with these labels, such as team=red,stage!=test
    #[arg(long, short = 'l')]
    selector: Option<String>,
    /// The format
    #[arg(long, short, default_value = "text", value_parser = ["text", "json"])]
    output: String,
}

pub async fn run(management: &Management, options: &Options) -> Result<()> {
    let namespace = (!options.all_namespaces).then_some(&*management.namespace);
    let selector = options.selector.as_deref().filter(|it| !it.is_empty());
    let (objects, forbidden) = read::all(&management.client, namespace, selector).await?;
    let now = clock::now();
    let rows = objects.rows(now);
    if !forbidden.is_empty() {
        output::note(&format!(
            "Warning: the list may be incomplete, because you may not list {}; ask for the ClusterRole k0smotron-reader.",
            forbidden.join(", ")
        ));
    }
    if options.output == "json" {
        let all = json!({"clusters": rows, "forbidden": forbidden});
        return output::result(&(output::printable(&serde_json::to_string_pretty(&all)?) + "\n"));
    }
    if rows.is_empty() {
        let labels = selector.map_or_default(|it| format!(" with the labels {it}"));
        let place = namespace.map_or_default(|it| format!(" in namespace {it}; see --all-namespaces"));
        output::note(&format!("No clusters were found{labels}{place}."));
        return Ok(());
    }
    output::result(&table(&rows, options.all_namespaces, now))
}

fn table(rows: &[Row], with_namespace: bool, now: Timestamp) -> String {
    let head = [
        "NAMESPACE",
        "NAME",
        "KIND",
        "VERSION",
        "STATE",
        "WORKERS",
        "BACKUP",
        "CERTIFICATES",
        "DATABASE",
        "FINDING",
    ];
    let all = std::iter::once(head.map(str::to_owned)).chain(rows.iter().map(|row| cells(row, now)));
    output::table(all.map(|cells| cells.into_iter().skip(usize::from(!with_namespace)).collect()))
}

fn cells(row: &Row, now: Timestamp) -> [String; 10] {
    let backup = match (row.last_backup, row.backup_is_failing) {
        (Some(time), false) => Some(format!("{} ago", roughly(now.duration_since(time)))),
        (Some(time), true) => Some(format!("{} ago, failing", roughly(now.duration_since(time)))),
        (None, true) => Some("failing".to_owned()),
        (None, false) => None,
    };
    let expiry = |at: Timestamp| {
        if at > now { format!("{} left", roughly(at.duration_since(now))) } else { "expired".into() }
    };
    [
        Some(row.namespace.clone()),
        Some(row.name.clone()),
        row.kind.map(str::to_owned),
        row.version.clone(),
        Some(format!("{:?}", row.state)),
        row.workers.map(|it| format!("{}/{}", it.ready, it.desired)),
        backup,
        row.certificate_expiry.map(expiry),
        row.database_size.map(|bytes| format!("{} MiB", bytes >> 20)),
        row.finding.as_ref().map(|it| finding(row, it)),
    ]
    .map(|cell| cell.unwrap_or_else(|| "-".to_owned()))
}

fn finding(row: &Row, Finding { reason, why, .. }: &Finding) -> String {
    // The manager's message names a field that a control plane or a class may overwrite. The command finds the right one.
    if row.state == State::Asleep && reason == HIBERNATED.name {
        return format!(
            "{reason}: to wake it, run `kubectl k0smotron wake -n {} {}`",
            row.namespace, row.name
        );
    }
    format!("{reason}: {}", cluster_api::shortened(why, LONGEST_MESSAGE))
}

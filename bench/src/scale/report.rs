//! The tables of `bench scale`.

use std::collections::{BTreeMap, BTreeSet};

use super::Storage;
use super::keys::Keys;
use super::scenario::{Cost, Outcome};
use crate::requests::Requests;
use crate::table::{Table, as_f64, median, percentile};

/// Prints the tables.
#[allow(clippy::print_stdout)] // the result of the program
pub fn print(outcomes: &[Outcome], keys: &Keys) {
    type Part = (&'static str, fn(&Outcome) -> &Cost);
    println!("\n{}", costs(outcomes, keys));
    let parts: [Part; 4] = [
        ("creation", |outcome| &outcome.creation),
        ("idle window", |outcome| &outcome.idle),
        ("restart", |outcome| &outcome.restart),
        ("deletion", |outcome| &outcome.deletion),
    ];
    for (name, part) in parts {
        println!("Requests of the manager, {name}: count (per cluster)\n\n{}", requests(outcomes, part));
    }
}

fn head(first: &str, outcomes: &[Outcome]) -> Table {
    let columns = outcomes.iter().map(|outcome| format!("{} {}", outcome.count, outcome.storage.name()));
    Table::new(std::iter::once(first.to_owned()).chain(columns))
}

fn costs(outcomes: &[Outcome], keys: &Keys) -> Table {
    let mut table = head("", outcomes);
    let mut row =
        |what: &str, figure: &dyn Fn(&Outcome) -> String| table.row(what, outcomes.iter().map(figure));
    let per = |outcome: &Outcome, figure: f64| figure / as_f64(outcome.count);
    row("create: all Available, s", &|outcome| format!("{:.1}", outcome.created.all));
    row("create: each Available, median s", &|outcome| format!("{:.1}", median(&outcome.created.each)));
    row("create: each Available, p99 s", &|outcome| {
        format!("{:.1}", percentile(&outcome.created.each, 99.0))
    });
    row("create: writes per cluster", &|outcome| {
        let writes = per(outcome, as_f64(outcome.creation.requests.writes));
        format!("{writes:.1} (target: at most {})", outcome.storage.most_writes())
    });
    row("create: reads per cluster", &|outcome| {
        format!("{:.1}", per(outcome, as_f64(outcome.creation.requests.reads)))
    });
    row("create: of them not found", &|outcome| {
        format!("{:.1}", per(outcome, as_f64(outcome.creation.requests.not_found)))
    });
    row("create: requests to the workload cluster and its etcd, per cluster", &|outcome| {
        format!("{:.1}", per(outcome, as_f64(outcome.creation.workload_requests)))
    });
    row("create: reconciles per cluster", &|outcome| {
        format!("{:.1}", per(outcome, outcome.creation.reconciles))
    });
    row("create: failed reconciles", &|outcome| format!("{}", outcome.creation.errors));
    row("create: CPU per cluster, ms", &|outcome| format!("{:.0}", 1e3 * per(outcome, outcome.creation.cpu)));
    row("create: CPU for keys alone, measured separately, ms", &|outcome| {
        let keys = match outcome.storage {
            Storage::Kine => keys.kine,
            Storage::Etcd => keys.etcd,
        };
        format!("{:.0}", 1e3 * keys)
    });
    row("memory: empty, MiB RSS", &|outcome| format!("{:.1}", outcome.empty.rss));
    row("memory: empty, of it anonymous", &|outcome| format!("{:.1}", outcome.empty.own));
    row("memory: settled, MiB RSS", &|outcome| format!("{:.1}", outcome.idle.usage.rss));
    row("memory: settled, of it anonymous", &|outcome| format!("{:.1}", outcome.idle.usage.own));
    row("memory: peak, MiB RSS", &|outcome| format!("{:.1}", outcome.idle.usage.peak));
    row("memory: KiB per cluster", &|outcome| {
        format!("{:.0}", 1024.0 * per(outcome, outcome.idle.usage.rss - outcome.empty.rss))
    });
    row("idle: seconds", &|outcome| format!("{:.0}", outcome.idle.seconds));
    row("idle: writes", &|outcome| outcome.idle.requests.writes.to_string());
    row("idle: reads besides watches", &|outcome| outcome.idle.requests.reads.to_string());
    row("idle: requests to workload clusters and their etcds", &|outcome| {
        outcome.idle.workload_requests.to_string()
    });
    row("idle: watches started", &|outcome| outcome.idle.requests.watches.to_string());
    row("idle: reconciles/s per cluster", &|outcome| {
        format!("{:.4}", per(outcome, outcome.idle.reconciles / outcome.idle.seconds))
    });
    row("idle: CPU, milli-cores", &|outcome| format!("{:.1}", 1e3 * outcome.idle.cpu / outcome.idle.seconds));
    row("restart: SIGTERM to end, s", &|outcome| format!("{:.1}", outcome.ended));
    row("restart: start to synced, s", &|outcome| format!("{:.2}", outcome.synced));
    row("restart: start to the finalizer of a new cluster, s", &|outcome| format!("{:.2}", outcome.probe));
    row("restart: writes", &|outcome| outcome.restart.requests.writes.to_string());
    row("restart: reads", &|outcome| outcome.restart.requests.reads.to_string());
    row("restart: requests to workload clusters and their etcds", &|outcome| {
        outcome.restart.workload_requests.to_string()
    });
    row("restart: CPU per cluster, ms", &|outcome| format!("{:.1}", 1e3 * per(outcome, outcome.restart.cpu)));
    row("restart: peak, MiB RSS", &|outcome| format!("{:.1}", outcome.restart.usage.peak));
    row("delete: all deleted, s", &|outcome| format!("{:.1}", outcome.deletion.seconds));
    table
}

fn requests(outcomes: &[Outcome], part: fn(&Outcome) -> &Cost) -> Table {
    let counts: Vec<&BTreeMap<String, usize>> =
        outcomes.iter().map(|outcome| &part(outcome).requests.by_kind).collect();
    let kinds: BTreeSet<&String> = counts.iter().flat_map(|counts| counts.keys()).collect();
    let mut table = head("request", outcomes);
    for kind in kinds {
        let cells = outcomes.iter().zip(&counts).map(|(outcome, counts)| match counts.get(kind) {
            None => "0".to_owned(),
            Some(count) => format!("{count} ({:.1})", as_f64(*count) / as_f64(outcome.count)),
        });
        table.row(kind, cells);
    }
    let whole = |outcome: &Outcome| Requests::all(&part(outcome).requests).to_string();
    table.row("all besides watches", outcomes.iter().map(whole));
    table
}

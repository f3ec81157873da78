//! The tables of `bench scale`.

use std::collections::BTreeSet;

use super::Storage;
use super::floor::Floor;
use super::keys::Keys;
use super::repair::Times;
use super::scenario::{Cost, Outcome, Repaired, Restart};
use crate::table::{Table, as_f64, median, percentile};
use crate::usage::Usage;

/// The most that the median cluster of a burst of 1,000 may take, as a part of the last one's time.
const FAIRNESS: f64 = 0.6;
/// How many times as long a repair may take during that burst.
const REPAIR: f64 = 2.0;
/// How many times as long as the floor the creation of 100 clusters may take.
const ABOVE_FLOOR: f64 = 1.25;

type Part = fn(&Outcome) -> Option<&Cost>;
const PARTS: [(&str, Part); 4] = [
    ("creation", |outcome| Some(&outcome.creation)),
    ("idle window", |outcome| outcome.idle.as_ref()),
    ("restart", |outcome| Some(&outcome.restart.as_ref()?.cost)),
    ("deletion", |outcome| outcome.deletion.as_ref()),
];

/// Prints the tables.
#[allow(clippy::print_stdout)] // the result of the program
pub fn print(outcomes: &[Outcome], keys: &Keys) {
    println!("\n{}", costs(outcomes, keys));
    println!("Per cluster (ratio to the previous run with that storage)\n\n{}", per_cluster(outcomes));
    for (name, part) in PARTS {
        if let Some(costs) = outcomes.iter().map(part).collect::<Option<Vec<_>>>() {
            println!(
                "Requests of the manager, {name}: count (per cluster)\n\n{}",
                requests(outcomes, &costs)
            );
        }
    }
}

fn head(first: &str, outcomes: &[Outcome]) -> Table {
    let columns = outcomes.iter().map(|outcome| format!("{} {}", outcome.count, outcome.storage.name()));
    Table::new(std::iter::once(first.to_owned()).chain(columns))
}

fn per(outcome: &Outcome, figure: f64) -> f64 {
    figure / as_f64(outcome.count)
}

/// Adds a row, unless its phase was left out.
fn row<'a, T: 'a>(
    table: &mut Table,
    outcomes: &'a [Outcome],
    part: impl Fn(&'a Outcome) -> Option<&'a T>,
    what: &str,
    figure: &dyn Fn(&Outcome, &T) -> String,
) {
    let cells: Option<Vec<_>> =
        outcomes.iter().map(|outcome| Some(figure(outcome, part(outcome)?))).collect();
    if let Some(cells) = cells {
        table.row(what, cells);
    }
}

fn costs(outcomes: &[Outcome], keys: &Keys) -> Table {
    let mut table = head("", outcomes);
    let mut add =
        |what: &str, figure: &dyn Fn(&Outcome) -> String| table.row(what, outcomes.iter().map(figure));
    add("create: all Available, s", &|it| format!("{:.1}", it.created.all));
    add("create: half Available, s", &|it| format!("{:.1}", it.created.half));
    add(&format!("create: half / all (target for 1,000: {FAIRNESS})"), &|it| {
        format!("{:.2}", it.created.half / it.created.all)
    });
    add("create: each Available after its own create, median s", &|it| {
        format!("{:.1}", median(&it.created.each))
    });
    add("create: the same, p99 s", &|it| format!("{:.1}", percentile(&it.created.each, 99.0)));
    add("create: writes per cluster", &|it| {
        let writes = per(it, as_f64(it.creation.requests.writes));
        format!("{writes:.1} (target if standalone: {})", it.storage.most_writes())
    });
    add("create: reads per cluster", &|it| format!("{:.1}", per(it, as_f64(it.creation.requests.reads))));
    add("create: of them not found", &|it| format!("{:.1}", per(it, as_f64(it.creation.requests.not_found))));
    add("create: requests to the workload cluster and its etcd, per cluster", &|it| {
        format!("{:.1}", per(it, as_f64(it.creation.workload_requests)))
    });
    add("create: failed reconciles", &|it| format!("{}", it.creation.errors));
    add("create: CPU for the keys of a cluster, measured separately, ms", &|it| {
        let keys = match it.storage {
            Storage::Kine => keys.kine,
            Storage::Etcd => keys.etcd,
        };
        format!("{:.0}", 1e3 * keys)
    });
    add("memory: empty, MiB RSS", &|it| format!("{:.1}", it.empty.rss));
    add("memory: empty, of it anonymous", &|it| format!("{:.1}", it.empty.own));
    add("memory: settled, MiB RSS", &|it| format!("{:.1}", settled(it).rss));
    add("memory: settled, of it anonymous", &|it| format!("{:.1}", settled(it).own));
    add("memory: peak, MiB RSS", &|it| format!("{:.1}", settled(it).peak));

    floor(&mut table, outcomes);
    repairs(&mut table, outcomes);

    let mut add = |what, figure: &dyn Fn(&Outcome, &Cost) -> String| {
        row(&mut table, outcomes, |it| it.idle.as_ref(), what, figure);
    };
    add("idle: seconds", &|_, idle| format!("{:.0}", idle.seconds));
    add("idle: writes", &|_, idle| idle.requests.writes.to_string());
    add("idle: reads besides watches", &|_, idle| idle.requests.reads.to_string());
    add("idle: requests to workload clusters and their etcds", &|_, idle| idle.workload_requests.to_string());
    add("idle: watches started", &|_, idle| idle.requests.watches.to_string());
    add("idle: reconciles/s per cluster", &|it, idle| {
        format!("{:.4}", per(it, idle.reconciles / idle.seconds))
    });
    add("idle: CPU, milli-cores", &|_, idle| format!("{:.1}", 1e3 * idle.cpu / idle.seconds));

    let mut add = |what, figure: &dyn Fn(&Restart) -> String| {
        row(&mut table, outcomes, |it| it.restart.as_ref(), what, &|_, restart| figure(restart));
    };
    add("restart: SIGTERM to end, s", &|it| format!("{:.1}", it.ended));
    add("restart: start to synced, s", &|it| format!("{:.2}", it.synced));
    add("restart: start to the finalizer of a new cluster, s", &|it| format!("{:.2}", it.probe));
    add("restart: writes", &|it| it.cost.requests.writes.to_string());
    add("restart: reads", &|it| it.cost.requests.reads.to_string());
    add("restart: requests to workload clusters and their etcds", &|it| {
        it.cost.workload_requests.to_string()
    });
    add("restart: peak, MiB RSS", &|it| format!("{:.1}", it.cost.usage.peak));

    let seconds = |_: &Outcome, deletion: &Cost| format!("{:.1}", deletion.seconds);
    row(&mut table, outcomes, |it| it.deletion.as_ref(), "delete: all deleted, s", &seconds);
    table
}

fn settled(outcome: &Outcome) -> Usage {
    outcome.idle.as_ref().unwrap_or(&outcome.creation).usage
}

fn floor(table: &mut Table, outcomes: &[Outcome]) {
    let mut add = |what: &str, figure: &dyn Fn(&Outcome, &Floor) -> String| {
        row(table, outcomes, |it| it.floor.as_ref(), what, figure);
    };
    add("floor: objects per cluster", &|it, floor| format!("{:.1}", per(it, as_f64(floor.objects))));
    add("floor: applied directly, all pods Ready, s", &|_, floor| format!("{:.1}", floor.seconds));
    add(&format!("floor: all Available / floor (target for 100: {ABOVE_FLOOR})"), &|it, floor| {
        format!("{:.2}", it.created.all / floor.seconds)
    });
}

fn repairs(table: &mut Table, outcomes: &[Outcome]) {
    type Side = fn(&Times) -> &[f64];
    let mut add = |what: &str, figure: &dyn Fn(&Outcome, &Repaired) -> String| {
        row(table, outcomes, |it| it.repairs.as_ref(), what, figure);
    };
    let cell = |all: &[f64]| {
        format!("{:.0} ({:.0}; {})", 1e3 * median(all), 1e3 * percentile(all, 100.0), all.len())
    };
    let target = format!(" (target for 1,000: {REPAIR})");
    let sides: [(&str, Side, &str); 2] =
        [("repair", |it| &it.manager, &target), ("repair by the benchmark", |it| &it.control, "")];
    for (name, side, target) in sides {
        add(&format!("{name}: quiet, median ms (maximum; samples)"), &|_, it| cell(side(&it.quiet)));
        add(&format!("{name}: in the burst"), &|_, it| cell(side(&it.burst)));
        add(&format!("{name}: ratio of medians{target}"), &|_, it| {
            format!("{:.1}", median(side(&it.burst)) / median(side(&it.quiet)))
        });
    }
    add("repair: share of the creation's CPU, estimated from the quiet ones, %", &|outcome, it| {
        let each = it.quiet_cost.cpu / as_f64(it.quiet.manager.len());
        format!("{:.1}", 100.0 * each * as_f64(it.burst.manager.len()) / outcome.creation.cpu)
    });
}

/// The figures that must not grow with the number of clusters.
fn per_cluster(outcomes: &[Outcome]) -> Table {
    let mut table = head("", outcomes);
    let mut add = |what: &str, figure: &dyn Fn(&Outcome) -> Option<f64>| {
        let cell = |(at, outcome): (usize, &Outcome)| {
            let previous = outcomes[..at].iter().rfind(|it| it.storage == outcome.storage).and_then(figure);
            let now = figure(outcome)?;
            Some(match previous.filter(|it| *it > 0.0) {
                Some(previous) => format!("{now:.1} ({:.2})", now / previous),
                None => format!("{now:.1}"),
            })
        };
        if let Some(cells) = outcomes.iter().enumerate().map(cell).collect::<Option<Vec<_>>>() {
            table.row(what, cells);
        }
    };
    let each_managed = |outcome: &Outcome, figure: f64| figure / as_f64(outcome.managed);
    add("create: time, ms", &|it| Some(1e3 * per(it, it.created.all)));
    add("floor: time, ms", &|it| Some(1e3 * per(it, it.floor.as_ref()?.seconds)));
    add("create: CPU, ms", &|it| Some(1e3 * per(it, it.creation.cpu)));
    add("create: requests", &|it| Some(per(it, as_f64(it.creation.requests.all()))));
    add("create: reconciles", &|it| Some(per(it, it.creation.reconciles)));
    add("memory: settled, KiB RSS", &|it| Some(1024.0 * each_managed(it, settled(it).rss - it.empty.rss)));
    add("memory: of it anonymous", &|it| Some(1024.0 * each_managed(it, settled(it).own - it.empty.own)));
    add("memory: peak, KiB RSS", &|it| Some(1024.0 * each_managed(it, settled(it).peak - it.empty.rss)));
    add("restart: CPU, ms", &|it| Some(1e3 * each_managed(it, it.restart.as_ref()?.cost.cpu)));
    add("delete: time, ms", &|it| Some(1e3 * per(it, it.deletion.as_ref()?.seconds)));
    add("delete: CPU, ms", &|it| Some(1e3 * per(it, it.deletion.as_ref()?.cpu)));
    add("delete: requests", &|it| Some(per(it, as_f64(it.deletion.as_ref()?.requests.all()))));
    table
}

fn requests(outcomes: &[Outcome], costs: &[&Cost]) -> Table {
    let kinds: BTreeSet<&String> = costs.iter().flat_map(|cost| cost.requests.by_kind.keys()).collect();
    let mut table = head("request", outcomes);
    for kind in kinds {
        let cells = outcomes.iter().zip(costs).map(|(outcome, cost)| match cost.requests.by_kind.get(kind) {
            None => "0".to_owned(),
            Some(count) => format!("{count} ({:.1})", per(outcome, as_f64(*count))),
        });
        table.row(kind, cells);
    }
    table.row("all besides watches", costs.iter().map(|cost| cost.requests.all().to_string()));
    table
}

//! The tables of `--kamaji`. Each has the sides that have been measured so far.

use std::collections::{BTreeMap, BTreeSet};

use super::calls::Kind;
use super::idle::Idle;
use super::load::Load;
use super::side::Side;
use super::start::{Start, program};
use super::{Plan, Results};
use crate::density::pod::{Process, Sample};
use crate::table::{Table, as_f64, median};

/// The most that our figures may be, as multiples of Kamaji's.
const MEMORY: f64 = 1.0;
const TIME: f64 = 0.6;
const UNDER_LOAD: f64 = 1.1;
const MANAGER: f64 = 0.25;

/// A table with a column for each side, and the ratio of each of ours to Kamaji. A figure that a side lacks is NaN.
struct Sides<'a, T> {
    table: Table,
    all: &'a BTreeMap<Side, T>,
}

impl<'a, T> Sides<'a, T> {
    fn new(title: &str, all: &'a BTreeMap<Side, T>) -> Self {
        let compared = all.keys().filter(|it| **it != Side::Kamaji && all.contains_key(&Side::Kamaji));
        let ratios = compared.map(|side| format!("{side} ÷ Kamaji"));
        let head = [title.to_owned()].into_iter().chain(all.keys().map(Side::to_string)).chain(ratios);
        Self { table: Table::new(head), all }
    }

    fn row(&mut self, what: &str, digits: usize, figure: impl Fn(&T) -> f64) {
        let theirs = self.all.get(&Side::Kamaji).map_or(f64::NAN, &figure);
        let ours = self.all.iter().filter(|(side, _)| **side != Side::Kamaji);
        let ratios = ours.map(|(_, it)| cell(figure(it) / theirs, 2));
        self.table.row(what, self.all.values().map(|it| cell(figure(it), digits)).chain(ratios));
    }
}

/// An empty sum is -0, and adding 0 removes its sign.
fn cell(figure: f64, digits: usize) -> String {
    if figure.is_finite() { format!("{:.digits$}", figure + 0.0) } else { String::new() }
}

fn middle(starts: &[Start], figure: impl Fn(&Start) -> Option<f64>) -> f64 {
    let figures: Vec<_> = starts.iter().filter_map(figure).collect();
    if figures.is_empty() { f64::NAN } else { median(&figures) }
}

/// The profile of a start, and each cluster in turn.
pub fn starts(all: &BTreeMap<Side, Vec<Start>>) -> String {
    let mut profile = Sides::new("median s since apply", all);
    let names: BTreeSet<_> = all.values().flatten().flat_map(|it| it.moments.keys()).collect();
    let at = |starts: &[Start], name: &String| middle(starts, |it| it.moments.get(name).copied());
    let first_known =
        |name| all.values().map(|it| at(it, name)).find(|it| it.is_finite()).unwrap_or_default();
    let mut names: Vec<_> = names.into_iter().map(|name| (first_known(name), name)).collect();
    names.sort_by(|a, b| a.0.total_cmp(&b.0));
    for (_, name) in names {
        profile.row(name, 1, |it| at(it, name));
    }
    let what = format!("the API answers to the kubeconfig (target {TIME})");
    profile.row(&what, 1, |it| middle(it, |it| Some(it.answers)));
    profile.row("CPU of its pods until then, s", 1, |it| middle(it, |it| Some(it.cpu)));

    let columns = |side| [format!("{side}: answers, s"), "own CPU, s".into(), "cores of all else".into()];
    let mut each = Table::new(["cluster".to_owned()].into_iter().chain(all.keys().flat_map(columns)));
    for index in 0..all.values().map(Vec::len).max().unwrap_or_default() {
        let cells = |it: &Start| [cell(it.answers, 1), cell(it.cpu, 1), cell(it.others, 2)];
        let cells = all.values().flat_map(|starts| starts.get(index).map_or_default(cells));
        each.row((index + 1).to_string(), cells);
    }
    format!("{}\n{each}", profile.table)
}

/// The memory of idle clusters, of each of their programs, and of the managers.
pub fn idle(all: &BTreeMap<Side, Idle>, plan: &Plan) -> String {
    let title = format!("each of {} idle clusters with its database, after {:?}", plan.clusters, plan.settle);
    let mut table = Sides::new(&title, all);
    let pss = |pods: &[Sample]| pods.iter().map(|pod| pod.sum(Process::pss)).sum::<f64>();
    table.row(&format!("PSS, MiB (target {MEMORY:.1})"), 0, Idle::pss);
    table.row("of that, anonymous", 0, |it| it.per_cluster(|pod| pod.sum(|process| process.anonymous)));
    table.row("of that, files", 0, |it| it.per_cluster(|pod| pod.sum(|process| process.files)));
    table.row("of that, the share of the data store", 0, |it| {
        pss(it.store.as_slice()) / as_f64(it.clusters.len())
    });
    table.row("PSS of the oldest cluster's own pods", 0, |it| {
        it.clusters.first().map_or(f64::NAN, |it| pss(it))
    });
    table.row("PSS of the newest cluster's own pods", 0, |it| {
        it.clusters.last().map_or(f64::NAN, |it| pss(it))
    });
    table.row("CPU, m", 0, |it| it.per_cluster(|pod| pod.cpu) * 1000.0);
    table.row("restarts of containers", 1, |it| it.per_cluster(|pod| pod.restarts.into()));
    table.row(&format!("the manager: resident, MiB (target {MANAGER})"), 1, |it| it.manager.rss);
    table.row("the manager: anonymous, MiB", 1, |it| it.manager.own);
    table.row("the manager: peak, MiB", 1, |it| it.manager.peak);
    table.row("the manager: CPU, m", 1, |it| it.manager_pod.cpu * 1000.0);
    table.row("the manager: restarts", 0, |it| it.manager_pod.restarts.into());

    let head = "for each cluster: anonymous + file PSS, MiB; CPU".to_owned();
    let mut profile = Table::new([head].into_iter().chain(all.keys().map(Side::to_string)));
    // Shells and the like would read 0 + 0.
    let large = all.values().flat_map(Idle::pods).flat_map(|pod| &pod.processes).filter(|it| it.pss() >= 1.0);
    for name in large.map(|it| program(&it.name)).collect::<BTreeSet<_>>() {
        let describe = |idle: &Idle| {
            let mean = |part: fn(&Process) -> f64| {
                idle.per_cluster(|pod| pod.sum(|it| if program(&it.name) == name { part(it) } else { 0.0 }))
            };
            let settings =
                idle.collectors.get(name)?.iter().map(|it| format!("{it}: ")).collect::<Vec<_>>().concat();
            let cpu = idle.per_cluster(|pod| {
                let own = pod.processes.iter().filter(|it| program(&it.name) == name);
                own.filter_map(|it| pod.cpu_of_processes.get(&it.pid)).sum::<f64>() * 1000.0
            });
            Some(format!("{settings}{:.0} + {:.0}; {cpu:.1} m", mean(|it| it.anonymous), mean(|it| it.files)))
        };
        profile.row(name, all.values().map(|it| describe(it).unwrap_or_default()));
    }
    format!("{}\n{profile}", table.table)
}

/// Latency and CPU under load, and the CPU of each program.
pub fn load(all: &BTreeMap<Side, Load>, plan: &Plan) -> String {
    let mut table =
        Sides::new(&format!("{} Nodes, {} requests/s for {:?}", plan.nodes, plan.rate, plan.load), all);
    table.row("Pods", 0, |it| as_f64(it.pods));
    table.row("filling, s", 0, |it| it.filling);
    for (kind, what) in [(Kind::Write, "writes"), (Kind::List, "lists")] {
        table.row(what, 0, |it| as_f64(it.latencies.get(&kind).map_or(0, Vec::len)));
        table.row(&format!("{what}: median, ms"), 1, |it| it.latency(kind, 50.0));
        table.row(&format!("{what}: 90th percentile, ms"), 1, |it| it.latency(kind, 90.0));
        table.row(&format!("{what}: 99th percentile, ms (target {UNDER_LOAD})"), 1, |it| {
            it.latency(kind, 99.0)
        });
    }
    table.row("failed requests", 0, |it| as_f64(it.failed));
    table.row(&format!("CPU with the database, m (target {UNDER_LOAD})"), 0, |it| {
        it.sum(|pod| pod.cpu) * 1000.0
    });
    let programs = all.values().flat_map(|it| &it.programs).filter(|(_, cores)| **cores >= 0.0005);
    for name in programs.map(|(name, _)| name).collect::<BTreeSet<_>>() {
        table.row(&format!("of that, {name}"), 0, |it| {
            it.programs.get(name).map_or(f64::NAN, |it| it * 1000.0)
        });
    }
    table.row("CPU of this computer, m", 0, |it| it.busy * 1000.0);
    table.row("PSS with the database, MiB", 0, |it| it.sum(|pod| pod.sum(Process::pss)));
    table.row("restarts of containers", 0, |it| it.sum(|pod| pod.restarts.into()));
    table.table.to_string()
}

/// The figures that have targets, as far as they have been measured.
pub(super) fn targets(results: &Results) -> String {
    fn by_side<T>(all: &BTreeMap<Side, T>, figure: impl Fn(&T) -> f64) -> [f64; 3] {
        [Side::Ours, Side::Kamaji, Side::Equal].map(|side| all.get(&side).map_or(f64::NAN, &figure))
    }
    let Results { starts, idle, load } = results;
    let under_load =
        |figure: fn(&Load) -> f64| by_side(load, |it| if it.is_sound() { figure(it) } else { f64::NAN });
    let mut table = Table::new(["", "ours", "Kamaji", "ratio", "target", "", "ours, GOGC=100", "ratio"]);
    for (what, target, [ours, theirs, equal]) in [
        ("PSS of an idle control plane with its database, MiB", MEMORY, by_side(idle, Idle::pss)),
        ("until the API answers, median s", TIME, by_side(starts, |it| middle(it, |it| Some(it.answers)))),
        ("writes, 99th percentile, ms", UNDER_LOAD, under_load(|it| it.latency(Kind::Write, 99.0))),
        ("lists, 99th percentile, ms", UNDER_LOAD, under_load(|it| it.latency(Kind::List, 99.0))),
        ("CPU under load, m", UNDER_LOAD, under_load(|it| it.sum(|pod| pod.cpu) * 1000.0)),
        ("the manager's resident memory, MiB", MANAGER, by_side(idle, |it| it.manager.rss)),
    ] {
        let verdict = match ours / theirs {
            ratio if ratio.is_nan() => "not measured",
            ratio if ratio <= target => "met",
            _ => "missed",
        };
        let figures = [cell(ours, 1), cell(theirs, 1), cell(ours / theirs, 2), cell(target, 2)];
        table.row(what, figures.into_iter().chain([verdict.into(), cell(equal, 1), cell(equal / theirs, 2)]));
    }
    table.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pod(anonymous: f64) -> Sample {
        Sample { processes: vec![Process { anonymous, ..Process::default() }], ..Sample::default() }
    }

    fn cells(text: &str, row: &str) -> Vec<String> {
        text.lines()
            .find(|it| it.contains(row))
            .unwrap()
            .split('|')
            .skip(2)
            .map(|it| it.trim().into())
            .collect()
    }

    #[test]
    fn each_cluster_bears_its_share_of_the_data_store() {
        let mut results = Results::default();
        let ours = Idle { clusters: vec![vec![pod(300.0), pod(30.0)]; 2], ..Idle::default() };
        results.idle.insert(Side::Ours, ours);
        assert_eq!(cells(&targets(&results), "PSS")[..5], ["330.0", "", "", "1.00", "not measured"]);
        let theirs = Idle { clusters: vec![vec![pod(250.0)]; 2], store: Some(pod(100.0)), ..Idle::default() };
        results.idle.insert(Side::Kamaji, theirs);
        assert_eq!(cells(&targets(&results), "PSS")[..5], ["330.0", "300.0", "1.10", "1.00", "missed"]);
    }

    #[test]
    fn no_target_is_met_by_an_outage_of_kamaji() {
        let load = |latency, failed| Load {
            latencies: [(Kind::Write, vec![latency])].into(),
            failed,
            ..Load::default()
        };
        let verdict = |failed| {
            let load = [(Side::Ours, load(10.0, 0)), (Side::Kamaji, load(900.0, failed))].into();
            cells(&targets(&Results { load, ..Results::default() }), "writes").remove(4)
        };
        assert_eq!([0, 1].map(verdict), ["met", "not measured"]);
    }

    #[test]
    fn a_side_that_failed_halfway_keeps_its_starts() {
        let start = |answers| Start { answers, moments: [("a".into(), 1.0)].into(), cpu: 2.0, others: 0.5 };
        let text =
            starts(&[(Side::Ours, vec![start(9.0), start(11.0)]), (Side::Kamaji, vec![start(20.0)])].into());
        assert_eq!(cells(&text, "the API answers")[..3], ["10.0", "20.0", "0.50"]);
        assert_eq!(cells(&text, "| 2  ")[..4], ["11.0", "2.0", "0.50", ""]);
    }
}

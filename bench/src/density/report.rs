//! The tables of `bench density`.

use std::collections::BTreeSet;

use super::clusters::Image;
use super::filled::{Filled, Filling};
use super::idle::Idle;
use super::objects::{PODS, SETTING_SIZE, SETTINGS};
use super::pod::{Process, Sample};
use crate::table::{Table, median};

/// The cost per cluster, its ratios to the official layout, and the memory of each process.
pub fn idle(all: &[Idle]) -> String {
    let mut table = Table::new(["per cluster".to_owned()].into_iter().chain(all.iter().map(column)));
    let mut row = |what: &str, digits: usize, figure: &dyn Fn(&Idle) -> f64| {
        table.row(what, all.iter().map(|it| format!("{:.digits$}", figure(it))));
    };
    let official =
        |like: &Idle| all.iter().find(|it| it.shape.image == Image::Official && it.clusters == like.clusters);
    let ratio = |it: &Idle, figure: fn(&Idle) -> f64| figure(it) / official(it).map_or(f64::NAN, figure);
    row("PSS, MiB", 0, &Idle::pss);
    row("of that, anonymous", 0, &|it| it.per_cluster(|pod| pod.sum(|process| process.anonymous)));
    row("of that, files", 0, &|it| it.per_cluster(|pod| pod.sum(|process| process.files)));
    row("PSS against official (target 0.6, of ten)", 2, &|it| ratio(it, Idle::pss));
    row("written since the start, MiB", 1, &|it| it.written);
    row("written against official (target 0.1)", 3, &|it| ratio(it, |it| it.written));
    row("working set, MiB", 0, &|it| it.per_cluster(|pod| pod.working_set));
    row("idle CPU, m", 0, &|it| it.per_cluster(|pod| pod.cpu) * 1000.0);
    row("until Available, median s", 1, &|it| median(&it.starts));
    row("restarts of containers", 1, &|it| it.per_cluster(|pod| pod.restarts.into()));
    format!("{table}\n{}", profile(all))
}

fn column(idle: &Idle) -> String {
    format!("{} {}", idle.clusters, idle.shape)
}

fn profile(all: &[Idle]) -> Table {
    let head = "PSS per cluster, MiB: anonymous + files".to_owned();
    let mut table = Table::new([head].into_iter().chain(all.iter().map(column)));
    let processes = all.iter().flat_map(|it| &it.pods).flat_map(|pod| &pod.processes);
    for name in processes.map(|it| it.name.as_str()).collect::<BTreeSet<_>>() {
        let mean = |idle: &Idle, part: fn(&Process) -> f64| {
            idle.per_cluster(|pod| pod.sum(|process| if process.name == name { part(process) } else { 0.0 }))
        };
        let cell = |idle| format!("{:.0} + {:.0}", mean(idle, |it| it.anonymous), mean(idle, |it| it.files));
        table.row(name, all.iter().map(cell));
    }
    table
}

/// What the two pods use at each number of Nodes.
pub fn filled(all: &[Filled]) -> String {
    let mut table =
        Table::new(["Nodes".to_owned()].into_iter().chain(all.iter().map(|it| it.nodes.to_string())));
    table.row("Pods", all.iter().map(|it| it.pods.to_string()));
    table.row("filling, s", all.iter().map(|it| format!("{:.0}", it.seconds)));
    for (index, pod) in ["control plane", "etcd"].into_iter().enumerate() {
        let mut row = |what: &str, figure: fn(&Filling, &Sample) -> f64| {
            let cells = all.iter().map(|it| &it.usage[index]).map(|(a, b)| format!("{:.0}", figure(a, b)));
            table.row(format!("{pod}: {what}"), cells);
        };
        row("PSS, MiB", |_, it| it.sum(Process::pss));
        row("of that, anonymous", |_, it| it.sum(|process| process.anonymous));
        row("working set, MiB", |_, it| it.working_set);
        row("highest working set while filling, MiB", |it, _| it.peak);
        row("CPU, m", |_, it| it.cpu * 1000.0);
        row("CPU while filling, m", |it, _| it.cpu * 1000.0);
        row("restarts of containers", |_, it| it.restarts.into());
    }
    format!(
        "{table}\nOfficial layout. With each Node come {PODS} Pods, a Service, and {SETTINGS} Secrets and {SETTINGS} \
         ConfigMaps of {SETTING_SIZE} bytes."
    )
}

#[cfg(test)]
mod tests {
    use super::super::clusters::Shape;
    use super::*;
    use crate::scale::Storage;

    fn measured(image: Image, clusters: usize, files: f64, written: f64) -> Idle {
        let processes = vec![Process { pid: 1, name: "kine".into(), anonymous: 100.0, files, written }];
        let pods = vec![Sample { processes, ..Sample::default() }; clusters];
        Idle {
            shape: Shape { image, storage: Storage::Kine, gogc: None },
            clusters,
            starts: vec![1.0],
            pods,
            written,
        }
    }

    #[test]
    fn a_ratio_compares_with_as_many_official_clusters() {
        let text = idle(&[
            measured(Image::Official, 1, 300.0, 400.0),
            measured(Image::Official, 10, 100.0, 200.0),
            measured(Image::Unpacked, 10, 20.0, 10.0),
        ]);
        let last = |row| text.lines().find(|it| it.contains(row)).unwrap().rsplit('|').nth(1).unwrap().trim();
        assert_eq!(["PSS against", "written against", "kine"].map(last), ["0.60", "0.050", "100 + 20"]);
    }
}

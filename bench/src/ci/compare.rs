//! Compares this release with an earlier one, with k0s on a host, and with loading an image by hand.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Result, ensure};
use e2e::images;
use e2e::k0s::K0s;

use super::job::{RESOLVES, RUNS};
use super::side::{GONE, Side, TOTAL};
use super::timeline::Figures;
use super::{PLUG_IN, load, print, reported, single};
use crate::bed_args::BedArgs;
use crate::peer::Implementation;
use crate::ready::bed::Bed;
use crate::table::{Table, median};

/// Prints the tables. Returns the test bed, which has this release's manager by then, and whether no figure is missing.
pub async fn run(args: &BedArgs, base: &Path, runs: usize) -> Result<(Bed, bool)> {
    let ((manager, k0s), former) = (args.programs()?, base.join("manager"));
    for file in [&former, &base.join(PLUG_IN), &manager.with_file_name(PLUG_IN)] {
        ensure!(file.is_file(), "--base needs {}; see bench/README.md", file.display());
    }
    ensure!(k0s.genuine(), "--base needs real k0s; set K0S_BINARY");
    let mut bed =
        Bed::with(args, &Implementation::ours(&former)?, &[images::manager(&former)?], &k0s).await?;
    let _mirror = e2e::pod_workers::serve(&bed.cluster, &k0s).await?;

    let base = Box::pin(Side::measure(&bed, "base", runs)).await;
    eprintln!("{}", profiles(&Side::default(), &base, &[]));
    bed.upgrade(&manager)?;
    let ours = Box::pin(Side::measure(&bed, "ours", runs)).await;
    let host = reported("host", Box::pin(on_hosts(&k0s, runs)).await).unwrap_or_default();
    print(&profiles(&ours, &base, &host));
    let [load, by_hand] = reported("load", Box::pin(load::compare(&bed, runs)).await).unwrap_or_default();
    print(&profile("loading 1 GiB", &[("ours", &load), ("kubectl exec", &by_hand)]));

    let mut table = Table::new(["what", "ours", "other", "ratio", "target"]);
    let mut is_complete = true;
    for (what, key, sides, target) in [
        ("first pod runs, against k0s --single, s", RUNS, [&ours.start, &host], "1.2"),
        ("first pod runs, against the base, s", RUNS, [&ours.start, &base.start], "0.7"),
        ("it resolves a Service, against k0s --single, s", RESOLVES, [&ours.start, &host], ""),
        ("it resolves a Service, against the base, s", RESOLVES, [&ours.start, &base.start], ""),
        ("deletion of a new cluster, s", GONE, [&ours.deletion_of_new, &base.deletion_of_new], "0.2"),
        ("deletion of an idle cluster, s", GONE, [&ours.deletion_of_idle, &base.deletion_of_idle], "0.2"),
        ("deletion with a worker, s", GONE, [&ours.deletion_with_worker, &base.deletion_with_worker], "0.2"),
        ("idle anonymous memory without workers, MiB", TOTAL, [&ours.memory, &base.memory], "0.75"),
        ("loading 1 GiB, against kubectl exec, s", load::SECONDS, [&load, &by_hand], "1.1"),
        ("its peak resident memory, MiB", load::PEAK, [&load, &by_hand], "64 MiB"),
    ] {
        let figures = sides.map(|runs| typical(runs, key));
        let ratio = figures[0].zip(figures[1]).map(|(ours, other)| format!("{:.2}", ours / other));
        is_complete &= ratio.is_some();
        let [ours, other] = figures.map(|it| it.map_or_else(|| "failed".to_owned(), |it| format!("{it:.1}")));
        table.row(what, [ours, other, ratio.unwrap_or_default(), target.to_owned()]);
    }
    print(&format!("{}\n\n{table}", bed.k0s));
    Ok((bed, is_complete))
}

pub async fn on_hosts(k0s: &K0s, runs: usize) -> Result<Vec<Figures>> {
    let (site, mut all) = (single::Site::start(k0s).await?, Vec::new());
    for name in (0..runs).map(|run| format!("single{run}")) {
        all.extend(reported(&name, site.job(k0s, &name).await));
    }
    Ok(all)
}

fn profiles(ours: &Side, base: &Side, host: &[Figures]) -> String {
    let both =
        |title, runs: fn(&Side) -> &[Figures]| profile(title, &[("ours", runs(ours)), ("base", runs(base))]);
    let starts = [("ours", &ours.start[..]), ("base", &base.start), ("k0s --single", host)];
    [
        profile("start, s (* up to 1 s later)", &starts),
        both("deletion of a new cluster, s", |side| &side.deletion_of_new),
        both("deletion of an idle cluster, s", |side| &side.deletion_of_idle),
        both("deletion with a worker, s", |side| &side.deletion_with_worker),
        both("idle anonymous memory, MiB", |side| &side.memory),
    ]
    .join("\n")
}

/// A table of medians and ranges, sorted by the first column that has the figure.
pub fn profile(title: &str, columns: &[(&str, &[Figures])]) -> String {
    let keys: BTreeSet<_> = columns.iter().flat_map(|(_, runs)| *runs).flat_map(Figures::keys).collect();
    let mut keys = Vec::from_iter(keys);
    let first = |key: &str| columns.iter().find_map(|(_, runs)| typical(runs, key)).unwrap_or_default();
    keys.sort_by(|a, b| first(a).total_cmp(&first(b)));
    let mut table = Table::new([title].into_iter().chain(columns.iter().map(|(name, _)| *name)));
    for key in keys {
        let cells = columns.iter().map(|(_, runs)| match &sorted(runs, key)[..] {
            [] => String::new(),
            [only] => format!("{only:.1}"),
            all @ [least, .., most] => format!("{:.1} ({least:.1}–{most:.1})", median(all)),
        });
        table.row(key, cells);
    }
    table.to_string()
}

fn typical(runs: &[Figures], key: &str) -> Option<f64> {
    let figures = sorted(runs, key);
    (!figures.is_empty()).then(|| median(&figures))
}

pub fn sorted(runs: &[Figures], key: &str) -> Vec<f64> {
    let mut figures: Vec<_> = runs.iter().filter_map(|run| run.get(key).copied()).collect();
    figures.sort_by(f64::total_cmp);
    figures
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_moment_that_a_run_has_not_reached_does_not_count_as_zero() {
        let runs = [Figures::from([(RUNS.to_owned(), 8.0)]), Figures::new()];
        assert_eq!([RUNS, RESOLVES].map(|key| typical(&runs, key)), [Some(8.0), None]);
    }
}

//! `--kamaji`: warm against cold. What a job waits for with a pool and without one, beside Kamaji and k0s on a host, and what
//! an idle cluster costs. Our clusters get the manager's defaults.

mod jobs;

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Result, ensure};
use e2e::pod_workers::{self, RECOMMENDED};

use super::compare::{on_hosts, profile, sorted};
use super::job::{ANSWERS, RESOLVES, RUNS};
use super::timeline::Figures;
use super::{Args, print, reported};
use crate::density::clusters::Image;
use crate::kamaji::bed::Bed;
use crate::kamaji::chart::Chart;
use crate::kamaji::idle::{self, Idle};
use crate::kamaji::side::Side;
use crate::kamaji::{Plan, report, start};
use crate::scale::Storage;
use crate::table::{Table, percentile};
use jobs::Jobs;

/// The options of this comparison.
#[derive(clap::Args)]
#[group(skip)]
pub struct Options {
    /// Instead, compare jobs and idle clusters with the Kamaji in $K0SMOTRON_KAMAJI and $K0SMOTRON_KAMAJI_CHART, and with k0s
    #[arg(long, conflicts_with_all = ["base", "rounds"])]
    pub kamaji: bool,
    /// Number of jobs that take a spare
    #[arg(long, default_value_t = 20, requires = "kamaji")]
    hits: usize,
    /// Seconds until idle clusters are measured. Go returns the memory of a start after two minutes
    #[arg(long, default_value_t = 150, requires = "kamaji")]
    settle: u64,
    /// What is measured [default: all]
    #[arg(long, value_delimiter = ',', requires = "kamaji")]
    only: Vec<Part>,
}

#[derive(Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum Part {
    Misses,
    Commands,
    Hits,
    Idle,
    Kamaji,
    Host,
}

#[derive(Default)]
struct Results {
    without_workers: Vec<Figures>,
    misses: Vec<Figures>,
    hits: Vec<Figures>,
    kamaji: Vec<Figures>,
    host: Vec<Figures>,
    idle: BTreeMap<Side, Idle>,
}

pub async fn run(args: &Args) -> Result<()> {
    let has = |part| args.warm.only.is_empty() || args.warm.only.contains(&part);
    let (chart, manager) = (Chart::find()?, args.bed.manager()?);
    let mut bed = Bed::open(&args.bed, true, Storage::Etcd).await?;
    bed.image = Image::Official;
    let mirror = pod_workers::serve(&bed.cluster, &bed.k0s).await?;
    pod_workers::import_recommended(&bed.cluster, &bed.k0s)?;
    pod_workers::recommend(&bed.cluster, RECOMMENDED)?;
    bed.prepare(&chart).await?;
    let (jobs, mut results) = (Jobs { bed: &bed, manager }, Results::default());
    // It is not counted, because files are not in the page cache yet.
    jobs.misses(0, 1).await?;
    if has(Part::Misses) {
        results.without_workers = reported("misses", jobs.misses(0, args.runs).await).unwrap_or_default();
        results.misses = reported("misses", jobs.misses(1, args.runs).await).unwrap_or_default();
        print(&profile(
            "miss, s (* up to 1 s later)",
            &[("no worker", &results.without_workers), ("one", &results.misses)],
        ));
    }
    if has(Part::Commands)
        && let Some([direct, forwarded]) = reported("commands", jobs.commands().await)
    {
        print(&profile(
            "with one worker, s",
            &[("directly", &direct), ("through a forwarded port", &forwarded)],
        ));
    }
    if has(Part::Hits) {
        results.hits = reported("hits", jobs.hits(args.warm.hits).await).unwrap_or_default();
        print(&profile("hit, s", &[("one worker", &results.hits)]));
    }
    let plan =
        Plan { settle: Duration::from_secs(args.warm.settle), ..Plan::starts(args.clusters, Storage::Etcd) };
    for (_, side) in
        [(Part::Idle, Side::Ours), (Part::Kamaji, Side::Kamaji)].into_iter().filter(|it| has(it.0))
    {
        reported(&side.to_string(), Box::pin(idle_clusters(&bed, side, &plan, &mut results)).await);
        print(&report::idle(&results.idle, &plan));
    }
    // Kamaji's later clusters share the cores with its earlier ones, and our jobs have them alone.
    results.kamaji.truncate(args.runs);
    let k0s = bed.k0s.clone();
    drop(mirror);
    bed.close().await?;
    if has(Part::Host) {
        results.host = reported("host", Box::pin(on_hosts(&k0s, args.runs)).await).unwrap_or_default();
    }
    print(&profile("peers, s", &[("Kamaji", &results.kamaji), ("k0s --single", &results.host)]));
    let (table, is_complete) = results.targets();
    print(&format!("{}\n\n{table}", k0s.describe()));
    ensure!(
        is_complete || !args.warm.only.is_empty(),
        "some measurements have failed; their errors are above"
    );
    Ok(())
}

async fn idle_clusters(bed: &Bed, side: Side, plan: &Plan, results: &mut Results) -> Result<()> {
    bed.delete_clusters().await?;
    let names: Vec<_> = (1..=plan.clusters).map(|number| side.name(number)).collect();
    for name in &names {
        let mut start = start::measure(bed, side, name).await?;
        eprintln!("ci: {name} answers after {:.1} s", start.answers);
        if side == Side::Kamaji {
            start.moments.insert(ANSWERS.to_owned(), start.answers);
            results.kamaji.push(start.moments);
        }
    }
    results.idle.insert(side, idle::measure(bed, side, &names, plan.settle).await?);
    Ok(())
}

impl Results {
    /// The table, and whether it has every figure.
    fn targets(&self) -> (Table, bool) {
        let at = |runs: &[Figures], key, percent| {
            Some(sorted(runs, key)).filter(|it| !it.is_empty()).map(|it| percentile(&it, percent))
        };
        let median = |runs, key| at(runs, key, 50.0);
        let idle =
            |figure: fn(&Idle) -> f64| [Side::Ours, Side::Kamaji].map(|it| self.idle.get(&it).map(figure));
        let kamaji = median(&self.kamaji, ANSWERS);
        let mut table = Table::new(["warm against cold", "ours", "other", "ratio", "target"]);
        let mut is_complete = true;
        for (what, figures, target) in [
            (
                "hit: first request, 95th percentile, against Kamaji, s",
                [at(&self.hits, ANSWERS, 95.0), kamaji],
                0.08,
            ),
            (
                "hit: first pod resolves a Service, against k0s, s",
                [&self.hits, &self.host].map(|it| median(it, RESOLVES)),
                0.1,
            ),
            ("miss: first request, against Kamaji, s", [median(&self.without_workers, ANSWERS), kamaji], 0.5),
            (
                "miss: first pod runs, against k0s, s",
                [&self.misses, &self.host].map(|it| median(it, RUNS)),
                0.5,
            ),
            ("idle PSS, against Kamaji, MiB", idle(Idle::pss), 1.25),
            ("idle CPU, against Kamaji, m", idle(|it| it.per_cluster(|pod| pod.cpu) * 1000.0), 1.0),
        ] {
            let ratio = figures[0].zip(figures[1]).map(|(ours, other)| ours / other);
            is_complete &= ratio.is_some();
            table.row(
                what,
                [figures[0], figures[1], ratio, Some(target)]
                    .map(|it| it.map_or_default(|it| format!("{it:.2}"))),
            );
        }
        (table, is_complete)
    }
}

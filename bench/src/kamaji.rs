//! `--kamaji`: compares hosted control planes with those of Kamaji, on one test bed and one side after the other.
//! Kamaji is a black box: this knows only its binary, its chart and what its pods look like.

pub mod bed;
mod calls;
pub mod chart;
pub mod idle;
mod images;
mod load;
mod manager;
pub mod report;
pub mod side;
pub mod start;
mod store;

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use tokio::signal::unix::{SignalKind, signal};

use crate::bed_args::BedArgs;
use crate::scale::Storage;
use bed::Bed;
use side::Side;

/// The options that `bench density` and `bench ready` have in common.
#[derive(clap::Args)]
#[group(skip)]
pub struct Options {
    /// Compare with the Kamaji in $K0SMOTRON_KAMAJI and $K0SMOTRON_KAMAJI_CHART. The default storage is then etcd
    #[arg(long)]
    pub kamaji: bool,
    /// Replace the manager of the kept test bed in --state; otherwise the installed one is measured
    #[arg(long, requires = "kamaji")]
    install: bool,
    /// Seconds from the answer of one cluster until the next is applied
    #[arg(long, default_value_t = 3, requires = "kamaji")]
    pause: u64,
}

/// What can be measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Phase {
    /// The time until the API answers, for one cluster after the other
    Start,
    /// The same, and then the memory of these clusters and of the managers
    Idle,
    /// Latency and CPU of one filled cluster
    Load,
    /// Our memory with GOGC=100, which Kamaji's programs have
    EqualIdle,
    /// Our latency and CPU with GOGC=100
    EqualLoad,
}

/// What a run measures.
pub struct Plan {
    pub phases: Vec<Phase>,
    /// Ours.
    pub storage: Storage,
    /// For each side.
    pub clusters: usize,
    /// How many start together where their time does not count.
    pub at_once: usize,
    pub settle: Duration,
    pub nodes: usize,
    /// Requests per second.
    pub rate: u32,
    /// How long requests are measured.
    pub load: Duration,
}

impl Plan {
    /// Measures only the time until the API answers.
    pub fn starts(clusters: usize, storage: Storage) -> Self {
        let (settle, load) = (Duration::ZERO, Duration::ZERO);
        Self { phases: vec![Phase::Start], storage, clusters, at_once: 1, settle, nodes: 0, rate: 0, load }
    }

    /// The measurements. Kamaji's etcd outlives its clusters, so it is idle before it has seen any load.
    fn steps(&self) -> Vec<(Phase, Side)> {
        let has = |phase| self.phases.contains(&phase);
        let first = if has(Phase::Idle) { Phase::Idle } else { Phase::Start };
        let both = [first, Phase::Load].into_iter().flat_map(|it| [(it, Side::Ours), (it, Side::Kamaji)]);
        let equal = [(Phase::EqualIdle, Side::Equal), (Phase::EqualLoad, Side::Equal)];
        both.chain(equal).filter(|(phase, _)| has(*phase)).collect()
    }
}

/// What has been measured so far.
#[derive(Default)]
struct Results {
    starts: BTreeMap<Side, Vec<start::Start>>,
    idle: BTreeMap<Side, idle::Idle>,
    load: BTreeMap<Side, load::Load>,
}

/// Prints each table as soon as it has a new column. A step that fails or is interrupted loses only its own figures.
pub async fn compare(args: &BedArgs, options: &Options, plan: &Plan) -> Result<()> {
    let chart = chart::Chart::find()?;
    let bed = Bed::open(args, options.install, plan.storage).await?;
    let (mut interrupt, mut terminate) = (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
    let mut results = Results::default();
    let outcome = tokio::select! {
        biased;
        _ = interrupt.recv() => Err(anyhow::anyhow!("interrupted")),
        _ = terminate.recv() => Err(anyhow::anyhow!("interrupted")),
        outcome = Box::pin(measure_all(&bed, &chart, options, plan, &mut results)) => outcome,
    };
    print(&report::targets(&results));
    eprintln!("kamaji: removing everything");
    match (outcome, bed.close().await) {
        (Err(first), Err(second)) => bail!("{first:#}; and the removal failed: {second:#}"),
        (outcome, removal) => outcome.and(removal),
    }
}

async fn measure_all(
    bed: &Bed,
    chart: &chart::Chart,
    options: &Options,
    plan: &Plan,
    results: &mut Results,
) -> Result<()> {
    bed.prepare(chart).await?;
    print(&format!("{}; ours with shared binaries and {}", bed.k0s.describe(), plan.storage.name()));
    let mut failed = Vec::new();
    for (phase, side) in plan.steps() {
        let (what, began) = (format!("{phase:?} of {side}"), Instant::now());
        match Box::pin(step(bed, options, plan, (phase, side), results)).await {
            Ok(()) => eprintln!("kamaji: {what} took {:.0?}", began.elapsed()),
            Err(error) => {
                eprintln!("kamaji: {what} failed: {error:#}\n{}", bed.describe_pods());
                failed.push(what);
            }
        }
        // A signal is noticed only while this waits.
        tokio::task::yield_now().await;
    }
    ensure!(failed.is_empty(), "these steps failed, with the errors above: {}", failed.join(", "));
    Ok(())
}

async fn step(
    bed: &Bed,
    options: &Options,
    plan: &Plan,
    (phase, side): (Phase, Side),
    results: &mut Results,
) -> Result<()> {
    bed.delete_clusters().await?;
    if matches!(phase, Phase::Load | Phase::EqualLoad) {
        let name = side.name("filled");
        start::measure(bed, side, &name).await?;
        let load = load::measure(bed, side, &name, plan).await?;
        let is_sound = load.is_sound();
        results.load.insert(side, load);
        print(&report::load(&results.load, plan));
        ensure!(
            is_sound,
            "requests have failed or containers have restarted; use idle cores, or a lower --rate"
        );
        return Ok(());
    }
    let names: Vec<_> = (1..=plan.clusters).map(|number| side.name(number)).collect();
    if phase == Phase::EqualIdle {
        let starts = stream::iter(&names).map(|name| start::measure(bed, side, name));
        starts.buffer_unordered(plan.at_once).try_collect::<Vec<_>>().await?;
    } else {
        for (index, name) in names.iter().enumerate() {
            if index > 0 {
                tokio::time::sleep(Duration::from_secs(options.pause)).await;
            }
            let start = start::measure(bed, side, name).await?;
            eprintln!("kamaji: {name} answers after {:.1} s", start.answers);
            results.starts.entry(side).or_default().push(start);
        }
        print(&report::starts(&results.starts));
    }
    if phase != Phase::Start {
        results.idle.insert(side, idle::measure(bed, side, &names, plan.settle).await?);
        print(&report::idle(&results.idle, plan));
    }
    Ok(())
}

#[allow(clippy::print_stdout)] // the result
fn print(text: &str) {
    println!("\n{text}");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_and_memory_share_their_clusters_which_come_before_any_load() {
        let steps =
            |phases: &[Phase]| Plan { phases: phases.into(), ..Plan::starts(1, Storage::Etcd) }.steps();
        let both = |phase| vec![(phase, Side::Ours), (phase, Side::Kamaji)];
        assert_eq!(steps(&[Phase::Start]), both(Phase::Start));
        assert_eq!(
            steps(&[Phase::Load, Phase::Idle, Phase::Start]),
            [both(Phase::Idle), both(Phase::Load)].concat()
        );
        assert_eq!(steps(&[Phase::EqualLoad]), [(Phase::EqualLoad, Side::Equal)]);
    }
}

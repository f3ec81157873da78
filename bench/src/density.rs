//! Measures what the pods of a hosted cluster cost on their node: idle, with the official layout of the k0s image and
//! with the unpacked one, and filled with objects.

pub mod clusters;
pub mod filled;
mod idle;
pub mod objects;
pub mod pod;
mod report;

use std::time::Duration;

use anyhow::{Result, bail, ensure};
use clap::builder::RangedU64ValueParser;
use e2e::images;

use crate::bed_args::BedArgs;
use crate::kamaji::{self, Phase, Plan};
use crate::ready::bed::Bed;
use crate::scale::Storage;
use clusters::{Image, Shape};

/// CPU is averaged over the end of the time to settle. It is the longest period of the probes.
pub const WINDOW: Duration = Duration::from_secs(20);

/// Options of `bench density`.
#[derive(clap::Args)]
pub struct Args {
    /// Numbers of idle clusters at which to measure, in ascending order. With --kamaji one number, by default 10
    #[arg(long, value_delimiter = ',', default_value = "1,10", default_value_if("kamaji", "true", "10"),
        value_parser = count(100))]
    clusters: Vec<usize>,
    /// Storage of the idle clusters. With etcd, its pod is included
    #[arg(long, value_enum, default_value = "kine", default_value_if("kamaji", "true", "etcd"))]
    storage: Storage,
    /// Number of clusters that start at the same time
    #[arg(long, default_value_t = 2, value_parser = count(100))]
    at_once: usize,
    /// Seconds from the last change until the measurement; CPU is averaged over the last 20
    #[arg(long, default_value_t = 60, value_parser = clap::value_parser!(u64).range(WINDOW.as_secs()..))]
    settle: u64,
    /// Also measure the unpacked image with this GOGC; can be repeated
    #[arg(long, conflicts_with = "kamaji")]
    gogc: Vec<u16>,
    /// Instead, fill one cluster with etcd up to these numbers of Nodes, each with its Pods and other objects
    #[arg(long, value_name = "NODES", value_delimiter = ',', num_args = 0..=1, default_missing_values = ["10", "50", "250"],
        value_parser = count(objects::MOST_NODES), conflicts_with_all = ["clusters", "storage", "at_once", "gogc", "kamaji"])]
    fill: Vec<usize>,
    #[command(flatten)]
    comparison: kamaji::Options,
    /// What to compare with Kamaji
    #[arg(
        long,
        value_enum,
        value_delimiter = ',',
        default_value = "idle,load,equal-idle",
        requires = "kamaji"
    )]
    phases: Vec<Phase>,
    /// Number of Nodes in the phase load
    #[arg(long, default_value_t = 250, value_parser = count(objects::MOST_NODES), requires = "kamaji")]
    nodes: usize,
    /// Requests per second in the phase load. They must leave CPU free, or queues grow
    #[arg(long, default_value_t = 48, value_parser = clap::value_parser!(u32).range(1..=10_000), requires = "kamaji")]
    rate: u32,
    /// Seconds for which the phase load measures requests
    #[arg(long, default_value_t = 60, value_parser = clap::value_parser!(u64).range(5..=3600), requires = "kamaji")]
    load_seconds: u64,
    #[command(flatten)]
    bed: BedArgs,
}

fn count(most: u64) -> RangedU64ValueParser<usize> {
    RangedU64ValueParser::new().range(1..=most)
}

/// Runs the benchmark and prints the tables.
pub async fn run(args: Args) -> Result<()> {
    for (option, numbers) in [("--clusters", &args.clusters), ("--fill", &args.fill)] {
        ensure!(
            numbers.is_sorted_by(|a, b| a < b),
            "{option} is {numbers:?}; each number must exceed the one before"
        );
    }
    let settle = Duration::from_secs(args.settle);
    if args.comparison.kamaji {
        let Args { phases, storage, at_once, nodes, rate, .. } = args;
        let [clusters] = args.clusters[..] else {
            bail!("--clusters is {:?}; give --kamaji one number", args.clusters)
        };
        let load = Duration::from_secs(args.load_seconds);
        let plan = Plan { phases, storage, clusters, at_once, settle, nodes, rate, load };
        return Box::pin(kamaji::compare(&args.bed, &args.comparison, &plan)).await;
    }
    let (_, k0s) = args.bed.programs()?;
    ensure!(k0s.genuine(), "the stand-in does not cost what k0s costs; set K0S_BINARY to a release of k0s");
    let unpacked = args.fill.is_empty().then(|| images::k0s_unpacked(&k0s)).transpose()?;
    let bed = Bed::up(&args.bed).await?;
    let tables = match unpacked {
        None => report::filled(&filled::run(&bed, &args.fill, settle).await?),
        Some(archive) => {
            bed.cluster.import(&archive)?;
            let shape = |image, gogc| Shape { image, gogc, storage: args.storage };
            let tuned = args.gogc.iter().map(|gogc| shape(Image::Unpacked, Some(*gogc)));
            let mut all = Vec::new();
            for shape in [shape(Image::Official, None), shape(Image::Unpacked, None)].into_iter().chain(tuned)
            {
                all.extend(idle::run(&bed, shape, &args.clusters, args.at_once, settle).await?);
            }
            report::idle(&all)
        }
    };
    print(&format!("{}, measured after {} s\n\n{tables}", bed.k0s, args.settle));
    bed.down()
}

#[allow(clippy::print_stdout)] // the result
fn print(text: &str) {
    println!("{text}");
}

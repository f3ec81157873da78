//! Compares the start of hosted control planes with that of the same pods applied by hand, in turns, on a cluster
//! with one node.

pub mod bed;
pub mod by_hand;
mod hosted;
pub mod moments;
mod peer;
pub mod probe;
mod report;

use anyhow::{Result, ensure};

use crate::bed_args::BedArgs;
use crate::kamaji::{self, Plan};
use crate::scale::Storage;

/// Options of `bench ready`.
#[derive(clap::Args)]
pub struct Args {
    /// Number of runs for each of the two [default: 10, or 2 with --peer]
    #[arg(long)]
    runs: Option<usize>,
    /// Compare with the Go manager in $K0SMOTRON_GO_MANAGER, not with pods applied by hand
    #[arg(long, conflicts_with = "kamaji")]
    peer: bool,
    /// Storage of the control planes
    #[arg(long, value_enum, default_value = "kine", default_value_if("kamaji", "true", "etcd"))]
    storage: Storage,
    #[command(flatten)]
    comparison: kamaji::Options,
    #[command(flatten)]
    bed: BedArgs,
}

impl Args {
    fn runs(&self) -> usize {
        self.runs.unwrap_or(if self.peer { 2 } else { 10 })
    }
}

/// Runs the benchmark and prints the tables.
pub async fn run(args: Args) -> Result<()> {
    ensure!(args.runs() > 0, "--runs must be at least 1");
    if args.comparison.kamaji {
        let plan = Plan::starts(args.runs(), args.storage);
        return Box::pin(kamaji::compare(&args.bed, &args.comparison, &plan)).await;
    }
    if args.peer {
        return Box::pin(peer::compare(&args)).await;
    }
    let bed = bed::Bed::up(&args.bed).await?;
    let spec = hosted::Spec { storage: args.storage, version: bed.version.clone(), service: "ClusterIP" };
    // The first run is not counted, because files are not in the page cache yet. Its objects are those that are
    // applied by hand later.
    let (first, manifests) = hosted::first(&bed, &spec).await?;
    eprintln!("ready: the first was Available after {:.1} s; it is not counted", first.available);
    let (mut hands, mut ours) = (Vec::new(), Vec::new());
    for run in 0..args.runs() {
        let hand = by_hand::run(&bed, &manifests).await?;
        let our = hosted::run(&bed, &spec, &format!("run{run}")).await?;
        eprintln!(
            "ready: run {run}: by hand {:.1} s to /readyz, hosted {:.1} s to Available",
            hand.answers, our.moments.available
        );
        hands.push(hand);
        ours.push(our);
    }
    report::print(&args, &bed, &hands, &ours);
    bed.down()
}

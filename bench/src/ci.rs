//! Measures clusters as CI jobs get them: from `kubectl k0smotron up`, with a time to live.

mod compare;
mod job;
mod lifetime;
mod load;
mod side;
mod single;
mod start;
mod timeline;
mod warm;

use std::path::{Path, PathBuf};
use std::process::Stdio;

use anyhow::{Context as _, Result, ensure};
use testbed::Cluster;
use testbed::tools::{self, Tool};
use tokio::process::Command;

use crate::bed_args::BedArgs;
use crate::ready::bed::{Bed, NAMESPACE};
use crate::table::{Table, median};

const PLUG_IN: &str = "kubectl-k0smotron";

/// Options of `bench ci`.
#[derive(clap::Args)]
pub struct Args {
    /// Number of single clusters
    #[arg(long, default_value_t = 3)]
    runs: usize,
    /// Number of clusters that are created at once
    #[arg(long, default_value_t = 10)]
    clusters: usize,
    /// How often they are created, in turns with the same pods applied by hand
    #[arg(long, default_value_t = 2)]
    rounds: usize,
    /// Also compare start, deletion, memory and loading; the folder has an earlier release's manager and kubectl-k0smotron
    #[arg(long, value_name = "FOLDER")]
    base: Option<PathBuf>,
    /// Run only that comparison
    #[arg(long, requires = "base", conflicts_with_all = ["clusters", "rounds"])]
    only_comparison: bool,
    #[command(flatten)]
    warm: warm::Options,
    #[command(flatten)]
    bed: BedArgs,
}

/// Runs the benchmark and prints the tables.
pub async fn run(args: Args) -> Result<()> {
    ensure!(args.runs > 0 && args.clusters > 0 && args.rounds > 0, "all numbers must be at least 1");
    if args.warm.kamaji {
        return Box::pin(warm::run(&args)).await;
    }
    let (bed, is_complete) = match &args.base {
        Some(base) => Box::pin(compare::run(&args.bed, base, args.runs)).await?,
        None => (Bed::up(&args.bed).await?, true),
    };
    if !args.only_comparison {
        if args.base.is_some() {
            // The comparison has used another image.
            bed.cluster.import(&e2e::images::k0s(&args.bed.programs()?.1)?)?;
        }
        Box::pin(control_planes(&bed, &args)).await?;
    }
    bed.down()?;
    ensure!(is_complete, "some measurements have failed; their errors are above");
    Ok(())
}

async fn control_planes(bed: &Bed, args: &Args) -> Result<()> {
    let mut table = Table::new(["what", "measured", "target"]);
    let mut row = |what: &str, measured: String, target: &str| {
        eprintln!("ci: {what}: {measured}");
        table.row(what, [measured, target.to_owned()]);
    };
    let seconds = |figures: &[f64]| format!("{:.1} s", median(figures));

    // It is not counted for the start, because files are not in the page cache yet.
    start::one(bed, "first").await?;
    let idle = lifetime::idle(bed, "first").await?;
    row("idle: requests of the manager", idle.requests.to_string(), "0");
    row("idle: own memory of a control plane", format!("{:.0} MiB", idle.memory), "");
    row("idle: CPU of a control plane", format!("{:.0} m", idle.cpu * 1000.0), "");
    let (took, requests) = lifetime::describe(bed, "first").await?;
    row("describe", format!("{took:.2} s, {requests} requests"), "1 s, 15 requests");
    row("overdue: deletion after a manager leads", seconds(&[lifetime::overdue(bed, "first").await?]), "5 s");

    let [mut answers, mut later, mut begins, mut ends] = [const { Vec::new() }; 4];
    for name in (0..args.runs).map(|run| format!("single{run}")) {
        let (available, answered) = start::one(bed, &name).await?;
        let (began, ended) = lifetime::expiry(bed, &name).await?;
        answers.push(answered);
        later.push(answered - available);
        begins.push(began);
        ends.push(ended);
    }
    row("up: until the first answer", seconds(&answers), "");
    row("up: of that, after Available", seconds(&later), "1 s");
    row("time to live: until the deletion begins", seconds(&begins), "2 s");
    row("time to live: until nothing is left", seconds(&ends), "30 s");

    let (mut ours, mut by_hand) = (Vec::new(), Vec::new());
    for _ in 0..args.rounds {
        let (our, hand) = start::many(bed, args.clusters).await?;
        eprintln!("ci: {our:.1} s with up, {hand:.1} s by hand");
        ours.push(our);
        by_hand.push(hand);
    }
    row(&format!("{} at once, on node ports: until all answer", args.clusters), seconds(&ours), "");
    row("the same pods applied by hand", seconds(&by_hand), "");
    row("ratio", format!("{:.2}", median(&ours) / median(&by_hand)), "1.3");
    print(&format!("{}\n\n{table}", bed.k0s));
    Ok(())
}

#[allow(clippy::print_stdout)] // the result
fn print(text: &str) {
    println!("{text}");
}

/// Prints an error, so that the other measurements can go on.
fn reported<T>(what: &str, result: Result<T>) -> Option<T> {
    result.inspect_err(|error| eprintln!("ci: {what} has failed: {error:#}")).ok()
}

/// Runs the plug-in and returns its standard output.
async fn plug_in(bed: &Bed, args: &[&str]) -> Result<String> {
    output(plug_in_command(bed).args(args)).await
}

/// The plug-in is beside the manager.
fn plug_in_command(bed: &Bed) -> Command {
    plug_in_beside(&bed.manager, &bed.cluster, &bed.version)
}

fn plug_in_beside(manager: &Path, cluster: &Cluster, version: &str) -> Command {
    let mut command = Command::new(manager.with_file_name(PLUG_IN));
    command.args(["--namespace", NAMESPACE]).stdin(Stdio::null()).kill_on_drop(true);
    command.env("KUBECONFIG", cluster.kubeconfig()).env("HOME", cluster.dir());
    command.env("K0SMOTRON_K0S_VERSION", version);
    command
}

fn kubectl(kubeconfig: &Path) -> Result<Command> {
    let mut command = Command::new(tools::path(Tool::Kubectl)?);
    command.env("KUBECONFIG", kubeconfig).stdin(Stdio::null()).kill_on_drop(true);
    Ok(command)
}

async fn output(command: &mut Command) -> Result<String> {
    let line = format!("{:?}", command.as_std());
    let out = command.output().await.with_context(|| line.clone())?;
    ensure!(out.status.success(), "{line}: {}", String::from_utf8_lossy(&out.stderr));
    Ok(String::from_utf8(out.stdout)?)
}

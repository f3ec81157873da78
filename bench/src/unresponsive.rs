//! Measures how much healthy objects are delayed by others whose workload cluster, etcd or host does not answer: the
//! same population is measured again after it has got its answers.

mod healthy;
mod hosts;
pub mod objects;
mod population;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, bail, ensure};

use crate::environment::{Environment, NAMESPACE};
use crate::isolate;
use crate::manager::{self, Manager, Start};
use crate::simulated::Simulated;
use crate::table::{Table, median, percentile};
use healthy::{Healthy, Times};
use hosts::Hosts;
use population::Population;

/// How long it may take until the manager has tried to reach each of the population.
const TIMEOUT: Duration = Duration::from_mins(5);

/// When it has written nothing for this long, all objects of the population are created.
const QUIET: Duration = Duration::from_secs(5);

/// Options of `bench unresponsive`.
#[derive(clap::Args)]
pub struct Args {
    /// How many workload clusters, how many etcds and how many hosts do not answer
    #[arg(long, default_value_t = 100)]
    each: usize,
    /// Number of healthy objects that are measured, one after the other
    #[arg(long, default_value_t = 20)]
    runs: usize,
    /// Version of k0s in the specs; k0s itself does not run
    #[arg(long, default_value = "v1.36.3+k0s.2")]
    version: String,
    /// Path of the manager [default: it is built with the profile $K0SMOTRON_PROFILE, or release]
    #[arg(long)]
    manager: Option<PathBuf>,
    /// The program already runs in its own network namespace
    #[arg(long, hide = true)]
    isolated: bool,
}

/// Runs the benchmark and prints the table.
pub async fn run(args: Args) -> Result<()> {
    ensure!(args.each > 0 && args.runs > 0, "--each and --runs must be at least 1");
    if !args.isolated {
        return isolate::run_isolated(args.manager.as_deref());
    }
    // Each of the clusters with etcd has two pods and a PVC.
    let environment = Environment::start(3 * args.each + 10, args.each + 10).await?;
    environment.serve_cluster_api().await?;
    let population = Population::new(&environment.admin, args.each, &args.version);
    let healthy = Healthy::new(&environment.admin, args.runs, &args.version);
    let places = population.places().into_iter().chain(Healthy::places()).collect();
    let simulated = Simulated::serve(&environment.admin, places).await?;
    let hosts = Hosts::open().await?;
    let manager = Manager::start(&Start {
        program: manager::program(args.manager.as_deref())?,
        kubeconfig: environment.manager_kubeconfig()?,
        dir: environment.dir().to_owned(),
        controllers: "all",
    })?;
    manager.synced().await?;

    Box::pin(healthy.prepare()).await?;
    let alone = Box::pin(healthy.measure(0, &hosts)).await?;
    simulated.silence(Some(NAMESPACE));
    population.create().await?;
    tried(args.each, args.runs + args.each, &simulated, &hosts).await?;
    // From now on it only asks again.
    manager.quiet(QUIET).await?;
    let beside_silent = Box::pin(healthy.measure(args.runs, &hosts)).await?;
    simulated.silence(None);
    population.pause_machines().await?;
    manager.settled().await?;
    let beside_answering = Box::pin(healthy.measure(2 * args.runs, &hosts)).await?;
    manager.stop();
    print(args.each, &alone, &beside_silent, &beside_answering);
    Ok(())
}

/// Waits until the manager has tried to reach each workload cluster and etcd of the population, and this number of hosts.
async fn tried(each: usize, all_hosts: usize, simulated: &Simulated, hosts: &Hosts) -> Result<()> {
    let reached = async {
        while simulated.unanswered() < 2 * each || hosts.connected() < all_hosts {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    if tokio::time::timeout(TIMEOUT, reached).await.is_err() {
        let (clusters, hosts) = (simulated.unanswered(), hosts.connected());
        bail!("after {TIMEOUT:?} the manager has tried {clusters} API servers and etcds, and {hosts} hosts");
    }
    Ok(())
}

#[allow(clippy::print_stdout)] // the result of the program
fn print(each: usize, alone: &Times, silent: &Times, answering: &Times) {
    let mut table = Table::new([
        "healthy object, seconds: median (lowest - highest)".to_owned(),
        "alone".to_owned(),
        format!("beside 3 x {each} that answer"),
        format!("beside 3 x {each} that do not"),
        "ratio of the last two (target 1.1)".to_owned(),
    ]);
    let times = |times: &[f64]| {
        format!("{:.3} ({:.3} - {:.3})", median(times), percentile(times, 0.0), percentile(times, 100.0))
    };
    let mut row = |what: &str, of: fn(&Times) -> &Vec<f64>| {
        let ratio = median(of(silent)) / median(of(answering));
        let cells = [alone, answering, silent].map(|all| times(of(all)));
        table.row(what, cells.into_iter().chain([format!("{ratio:.2}")]));
    };
    row("hosted control plane: until Available", |times| &times.cluster);
    row("JoinTokenRequest: until its Secret is created", |times| &times.token);
    row("RemoteMachine: until its host is connected", |times| &times.host);
    println!("\n{table}");
}

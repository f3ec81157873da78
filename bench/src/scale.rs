//! Measures what many hosted control planes on simulated pods cost: their creation, repairs meanwhile, idling, a restart
//! of the manager, and their deletion.

mod control_plane;
mod floor;
pub mod glance;
mod ingress;
mod keys;
mod peer;
mod population;
mod repair;
mod report;
mod scenario;
mod unchanged;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
pub use population::is_available;
use testbed::tools::{self, Files, Tool};

use self::ingress::Route;
use crate::peer::Implementation;
use crate::{isolate, manager};

/// Options of `bench scale`.
#[derive(clap::Args)]
pub struct Args {
    /// Numbers of clusters, with one run for each
    #[arg(long, value_delimiter = ',', default_value = "10,100", value_parser = clap::value_parser!(u16).range(1..=30_000))]
    clusters: Vec<u16>,
    /// Types of storage, with one run for each
    #[arg(long, value_enum, value_delimiter = ',', default_value = "kine,etcd")]
    storage: Vec<Storage>,
    /// The runs that have targets: 100 clusters with etcd, and 100 and 1,000 with kine
    #[arg(long, conflicts_with_all = ["clusters", "storage"])]
    targets: bool,
    /// What is measured; the others need the clusters, so `create` is always among them
    #[arg(
        long,
        value_enum,
        value_delimiter = ',',
        default_value = "create,repair,idle,restart,delete,floor"
    )]
    phases: Vec<Phase>,
    /// Seconds for which the idle manager is observed
    #[arg(long, default_value_t = 300)]
    idle: u64,
    /// Version of k0s in the specs; k0s itself does not run
    #[arg(long, default_value = "v1.36.3+k0s.2")]
    version: String,
    /// Path of the manager [default: it is built with the profile $K0SMOTRON_PROFILE, or release]
    #[arg(long)]
    manager: Option<PathBuf>,
    /// Path of the manager after the restart, to measure an upgrade [default: the same]
    #[arg(long)]
    next_manager: Option<PathBuf>,
    /// Put all clusters behind one Traefik, and check that each answers there with its own certificate
    #[arg(long)]
    ingress: bool,
    /// Like --ingress, but without Traefik: the host names lead straight to the simulated API servers
    #[arg(long, conflicts_with_all = ["ingress", "peer"])]
    host_names: bool,
    /// Create K0smotronControlPlanes, each with a Cluster of Cluster API, instead of standalone clusters
    #[arg(long, conflicts_with = "peer")]
    control_planes: bool,
    /// Compare the creation with that by the Go manager in $K0SMOTRON_GO_MANAGER; with --targets, of 100 clusters with etcd
    #[arg(long, conflicts_with_all = ["phases", "idle", "next_manager", "ingress"])]
    peer: bool,
    /// Save the manager's requests in this folder as audit logs, and with --peer the managers' own logs
    #[arg(long)]
    audit: Option<PathBuf>,
    /// The program already runs in its own network namespace
    #[arg(long, hide = true)]
    isolated: bool,
}

impl Args {
    fn runs(&self) -> Vec<(Storage, u16)> {
        if self.targets && self.peer {
            return vec![(Storage::Etcd, 100)];
        }
        if self.targets {
            return vec![(Storage::Etcd, 100), (Storage::Kine, 100), (Storage::Kine, 1000)];
        }
        self.storage.iter().flat_map(|storage| self.clusters.iter().map(|count| (*storage, *count))).collect()
    }
}

/// A part of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Phase {
    /// All clusters are created at once
    Create,
    /// Other clusters lose a ConfigMap, before and during the creation
    Repair,
    /// Nothing changes
    Idle,
    /// The manager is stopped and started
    Restart,
    /// All clusters are deleted at once
    Delete,
    /// The objects that the manager has created are applied directly, in a new environment
    Floor,
}

/// Type of storage.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Storage {
    /// kine with sqlite: one pod for each cluster
    Kine,
    /// etcd with one member: two pods and a PVC for each cluster
    Etcd,
}

impl Storage {
    /// The value of `spec.storage.type`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Kine => "kine",
            Self::Etcd => "etcd",
        }
    }

    /// Number of pods for each cluster.
    pub fn pods(self) -> usize {
        match self {
            Self::Kine => 1,
            Self::Etcd => 2,
        }
    }

    /// Number of PVCs for each cluster.
    pub fn pvcs(self) -> usize {
        match self {
            Self::Kine => 0,
            Self::Etcd => 1,
        }
    }

    /// The target for the number of writes that create a cluster, which is the number of objects and of changes of
    /// their status.
    pub fn most_writes(self) -> usize {
        match self {
            Self::Kine => 22,
            Self::Etcd => 32,
        }
    }
}

/// Runs the benchmark for each combination and prints the tables.
pub async fn run(args: Args) -> Result<()> {
    if !args.isolated {
        if args.peer {
            // Fails before anything is built.
            Implementation::go()?;
        }
        if args.ingress {
            tools::path(Tool::Traefik)?;
            tools::files(Files::GatewayApiOfTraefik)?;
        }
        return isolate::run_isolated(args.manager.as_deref());
    }
    let program = manager::program(args.manager.as_deref())?;
    let mut outcomes = Vec::new();
    for (storage, count) in args.runs() {
        let plan = scenario::Plan {
            count,
            storage,
            phases: args.phases.clone(),
            idle: Duration::from_secs(args.idle),
            version: args.version.clone(),
            program: program.clone(),
            next: args.next_manager.clone().unwrap_or_else(|| program.clone()),
            audit: args.audit.clone(),
            route: args.ingress.then_some(Route::Traefik).or(args.host_names.then_some(Route::Direct)),
            control_planes: args.control_planes,
        };
        eprintln!("scale: {} clusters with {}", plan.count, storage.name());
        if args.peer {
            Box::pin(peer::compare(&plan)).await?;
        } else {
            outcomes.push(Box::pin(scenario::run(&plan)).await?);
        }
    }
    if !args.peer {
        report::print(&outcomes, &keys::cost()?);
    }
    Ok(())
}

//! `testbed`: starts a management cluster and hosts that continue to run between tests.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use anyhow::Result;
use clap::{Parser, Subcommand};
use testbed::cluster::nodes::ZONES;
use testbed::cluster::{Cluster, ClusterOptions, default_state, down};
use testbed::machine::{MachineOptions, fleet};
use testbed::tools::pages::Behaviour;
use testbed::tools::{self, Tool};
use testbed::{agent, cluster_api, debian};

#[derive(Parser)]
#[command(about = "Runs a management cluster and hosts for tests")]
struct Args {
    #[command(subcommand)]
    command: Command,
    /// State folder [default: $K0SMOTRON_TESTBED or /var/lib/k0smotron-testbed]
    #[arg(long, global = true)]
    state: Option<PathBuf>,
}

#[derive(Subcommand)]
enum Command {
    /// Start a cluster that runs until `down`
    Up {
        /// Install the core provider of Cluster API with clusterctl
        #[arg(long)]
        with_cluster_api: bool,
        /// Install the providers of this project, too, with an image that is built from this manager program
        #[arg(long, value_name = "PROGRAM")]
        with_providers: Option<PathBuf>,
        /// Run pods on this many machines in three zones, and none on this computer
        #[arg(long, value_parser = clap::value_parser!(u8).range(1..=9))]
        nodes: Option<u8>,
    },
    /// Remove the machines and the cluster, also after an interrupted run
    Down,
    /// Show what is running; the exit code is 1 if nothing is
    Status,
    /// Print the path of the administrator's kubeconfig file
    Kubeconfig,
    /// Manage hosts with systemd and sshd that continue to run between tests
    Machines {
        #[command(subcommand)]
        command: Machines,
    },
    /// Break and replace the nodes of `up --nodes`
    Nodes {
        #[command(subcommand)]
        command: Nodes,
    },
    /// Build all tools that are missing, and print their paths
    Tools,
    /// Serve the tools that were built here like the release pages of Kubernetes, etcd and others, to test downloads
    /// without a network
    ReleasePages {
        /// A folder for the files; existing files in it are served, too
        folder: PathBuf,
    },
    /// Do the work of a cloud and of cert-manager (started by `up`)
    #[command(hide = true)]
    Agent,
}

#[derive(Subcommand)]
enum Machines {
    /// Start this many machines, or those of them that are missing
    Up {
        #[arg(long, default_value_t = 1)]
        count: usize,
        /// Run containerd, for a kubelet
        #[arg(long)]
        worker: bool,
        /// Allow them to reach other computers and the internet
        #[arg(long)]
        internet: bool,
    },
    /// Remove all machines
    Down,
    /// Print all machines, and the SSH key for them
    List,
}

#[derive(Subcommand)]
enum Nodes {
    /// Print all nodes
    List,
    /// Turn a node off without a shutdown
    CutPower { node: String },
    /// Disconnect a node, whose pods keep running
    Unplug { node: String },
    /// Boot a node or connect it again
    BringBack { node: String },
    /// Add a node with a new name and address in the same zone, and delete this one with its volumes
    Replace {
        node: String,
        /// Evict its pods first, and give up after 15 minutes
        #[arg(long)]
        drain: bool,
    },
}

#[tokio::main]
async fn main() -> ExitCode {
    match Box::pin(run(Args::parse())).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            // The causes of the error, without a backtrace.
            eprintln!("testbed: {error:#}");
            ExitCode::FAILURE
        }
    }
}

async fn run(args: Args) -> Result<()> {
    let state = args.state.unwrap_or_else(default_state);
    match args.command {
        Command::Up { with_cluster_api, with_providers, nodes } => {
            debian::require_root()?;
            let began = Instant::now();
            let cluster =
                Cluster::start(ClusterOptions { state, keep: Some(std::env::current_exe()?) }).await?;
            if let Some(count) = nodes {
                cluster.add_nodes(&ZONES.into_iter().cycle().take(count.into()).collect::<Vec<_>>()).await?;
            }
            match with_providers {
                Some(manager) => cluster_api::install_ours(&cluster, &manager).await?,
                None if with_cluster_api => cluster_api::install(&cluster, &[]).await?,
                None => {}
            }
            eprintln!(
                "testbed: started in {:.1} s; `testbed down` removes it",
                began.elapsed().as_secs_f64()
            );
            println!("{}", cluster.kubeconfig().display());
        }
        Command::Down => {
            debian::require_root()?;
            fleet::down(&state).await?;
            down(&state)?;
            // The host of the Docker engine stays as long as the management cluster.
            if let Ok(engine) = testbed::machine::Network::attach("docker") {
                engine.remove().await?;
            }
        }
        Command::Status => status(&Cluster::attach(&state)?)?,
        Command::Kubeconfig => println!("{}", Cluster::attach(&state)?.kubeconfig().display()),
        Command::Machines { command } => {
            debian::require_root()?;
            machines(command, &state).await?;
        }
        Command::Nodes { command } => {
            debian::require_root()?;
            nodes(command, &Cluster::attach(&state)?).await?;
        }
        Command::Tools => {
            let paths = tools::ensure(&Tool::ALL)?;
            for tool in Tool::ALL {
                println!("{:24} {}", tool.name(), paths.get(tool)?.display());
            }
        }
        Command::ReleasePages { folder } => {
            tools::pages::publish(&Tool::ALL, &folder)?;
            println!("K0SMOTRON_RELEASES={}", tools::pages::serve(&folder, |_| Behaviour::Answer)?);
            std::future::pending::<()>().await;
        }
        Command::Agent => Box::pin(agent::run(agent::Options::of(&Cluster::attach(&state)?.dir()))).await?,
    }
    Ok(())
}

async fn machines(command: Machines, state: &Path) -> Result<()> {
    match command {
        Machines::Up { count, worker, internet } => {
            let template = MachineOptions { worker, ..Default::default() };
            fleet::up(count, state, internet, &template).await?;
        }
        Machines::Down => return fleet::down(state).await,
        Machines::List => {}
    }
    for machine in fleet::list(state)? {
        let state = if machine.running { "running" } else { "stopped" };
        println!("{:16} {:16} {state}", machine.name, machine.address.to_string());
    }
    println!("ssh -i {} root@<address>", fleet::ssh_key(state).display());
    Ok(())
}

async fn nodes(command: Nodes, cluster: &Cluster) -> Result<()> {
    match command {
        Nodes::List => {}
        Nodes::CutPower { node } => cluster.node(&node)?.cut_power().await?,
        Nodes::Unplug { node } => cluster.node(&node)?.machine.unplug().await?,
        Nodes::BringBack { node } => cluster.node(&node)?.bring_back().await?,
        Nodes::Replace { node, drain } => {
            cluster.replace_node(cluster.node(&node)?, drain.then_some(Duration::from_mins(15))).await?;
        }
    }
    for node in cluster.nodes()? {
        let state = if node.machine.is_running()? { "running" } else { "stopped" };
        println!("{:16} {:16} {state}", node.name(), node.machine.address().to_string());
    }
    Ok(())
}

fn status(cluster: &Cluster) -> Result<()> {
    for (name, pid) in cluster.processes() {
        println!("{name:24} {pid}");
    }
    if !cluster.is_running() {
        anyhow::bail!(
            "the cluster in {} is not running; remove it with `testbed down`",
            cluster.state().display()
        );
    }
    print!("{}", cluster.kubectl(&["get", "nodes", "-o", "wide"])?);
    print!("{}", cluster.kubectl(&["get", "pods", "--all-namespaces"])?);
    Ok(())
}

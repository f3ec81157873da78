//! Measures the manager: with many clusters on simulated pods, and in comparison with the same pods applied by hand.
//!
//! Figures are printed as tables in Markdown. No time is asserted, because it depends on the machine; the ratio of
//! two times of the same run hardly does.

mod bed_args;
mod ci;
mod convert;
mod density;
mod environment;
mod http_get;
mod isolate;
mod jump_host;
mod kamaji;
mod list;
mod machines;
mod manager;
mod oversized;
mod peer;
mod ready;
mod recovery;
mod requests;
mod rewrite;
mod scale;
mod simulated;
mod snapshot;
mod table;
mod takeover;
mod topology;
mod unresponsive;
mod usage;

use anyhow::Result;
use clap::{Parser, Subcommand};

/// Measures memory, CPU, requests and time of the manager
#[derive(Parser)]
#[command(name = "bench")]
struct CommandLine {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Measures creation, idling, a restart and deletion with many hosted control planes on simulated pods
    Scale(scale::Args),
    /// Compares a hosted control plane with the same pods applied by hand, on real pods
    Ready(ready::Args),
    /// Measures how hosted control planes on three nodes get over dead nodes, full volumes and a mistyped flag
    Recovery(recovery::Args),
    /// Measures clusters of `kubectl k0smotron up`: their start alone and ten at once, idling, and their time to live
    Ci(ci::Args),
    /// Measures memory, writes, CPU and start time of the pods of hosted clusters, with real k0s in both images
    Density(density::Args),
    /// Compares a K0sControlPlane on hosts with the same joins by shell commands, and measures its requests and memory
    Machines(machines::Args),
    /// Compares the bootstrap of many hosts through one jump host with direct connections
    JumpHost(jump_host::Args),
    /// Compares a cluster from a ClusterClass with the same one from the plain template, and counts its writes when settled
    Topology(topology::Args),
    /// Measures how much objects are delayed by others whose workload cluster, etcd or host does not answer
    Unresponsive(unresponsive::Args),
    /// Measures how soon inputs beyond the limits are answered, and how much they delay another namespace
    Oversized(oversized::Args),
    /// Measures the conversion between v1beta1 and v1beta2, alone and behind an API server
    Convert(convert::Args),
    /// Compares a Snapshot with the same steps by hand, and measures its memory and a restore
    Snapshot(snapshot::Args),
    /// Compares the rewrite of all Secrets in a key rotation with `kubectl replace`, and measures its memory
    Rewrite(rewrite::Args),
    /// Measures `kubectl k0smotron preflight` and the take-over of many hosted clusters from the Go implementation
    Takeover(takeover::Args),
    /// Compares `kubectl k0smotron list` with `kubectl get` of the same kinds
    List(list::Args),
}

#[tokio::main]
async fn main() -> Result<()> {
    // An error means that another provider is already installed, which does no harm.
    let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();
    match CommandLine::parse().command {
        Command::Scale(args) => scale::run(args).await,
        Command::Convert(args) => Box::pin(convert::run(args)).await,
        Command::Ready(args) => ready::run(args).await,
        Command::Recovery(args) => Box::pin(recovery::run(args)).await,
        Command::Snapshot(args) => Box::pin(snapshot::run(args)).await,
        Command::Rewrite(args) => Box::pin(rewrite::run(args)).await,
        Command::Ci(args) => Box::pin(ci::run(args)).await,
        Command::Density(args) => Box::pin(density::run(args)).await,
        Command::Machines(args) => Box::pin(machines::run(args)).await,
        Command::JumpHost(args) => Box::pin(jump_host::run(args)).await,
        Command::Takeover(args) => Box::pin(takeover::run(args)).await,
        Command::List(args) => Box::pin(list::run(args)).await,
        Command::Topology(args) => Box::pin(topology::run(args)).await,
        Command::Oversized(args) => Box::pin(oversized::run(args)).await,
        Command::Unresponsive(args) => Box::pin(unresponsive::run(args)).await,
    }
}

//! Runs this program in a network namespace that has only a loopback interface, so that packets to simulated pods do
//! not leave this computer.

use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, bail};
use nix::unistd::geteuid;
use testbed::tools::{self, Files};

use crate::{environment, manager};

/// The addresses of simulated pods. Connections to them reach this program.
pub const PODS: &str = "10.128.0.0/16";
/// The published addresses of simulated clusters, which also lead here. The manager's address check skips loopback addresses.
const PUBLISHED: &str = "100.64.0.0/12";

/// Runs this program again in a new network namespace, with the same arguments and `--isolated`, after everything that
/// it needs is on this computer. Fails if it fails.
pub fn run_isolated(given: Option<&Path>) -> Result<()> {
    tools::ensure(&environment::TOOLS)?;
    tools::files(Files::Kwok)?;
    tools::files(Files::ClusterApi)?;
    let program = manager::program(given)?;
    // clap does not accept the same option twice, so `--manager` is only added if it is missing.
    match given {
        Some(_) => run_again(&["--isolated".as_ref()]),
        None => run_again(&["--isolated".as_ref(), "--manager".as_ref(), &program]),
    }
}

fn memory_in_kib() -> Result<u64> {
    let text = std::fs::read_to_string("/proc/meminfo")?;
    let total = text.lines().find_map(|line| line.strip_prefix("MemTotal:")?.split_whitespace().next());
    Ok(total.context("/proc/meminfo has no MemTotal")?.parse()?)
}

fn run_again(more: &[&Path]) -> Result<()> {
    let program = std::env::current_exe().context("cannot find the path of this program")?;
    let mut command = Command::new("unshare");
    command.args(["--net", "--mount"]);
    if !geteuid().is_root() {
        command.arg("--map-root-user");
    }
    // The programs of the environment inherit these. etcd's default of 2 GiB is too little for 10,000 clusters, and the
    // API server would let its heap grow to four times its caches.
    command.env("ETCD_QUOTA_BACKEND_BYTES", (16_u64 << 30).to_string());
    command.env("GOMEMLIMIT", format!("{}KiB", memory_in_kib()? * 2 / 5));
    // The manager and this program need a file descriptor for each connection to a simulated cluster.
    let files = "ulimit -n \"$(ulimit -H -n)\"";
    let routes = [PODS, PUBLISHED].map(|range| format!("ip route add local {range} dev lo")).join(" && ");
    let script = format!("{files} && ip link set lo up && {routes} && exec \"$0\" \"$@\"");
    command.args(["--", "sh", "-c", &script]).arg(program);
    let status = command
        .args(std::env::args_os().skip(1))
        .args(more)
        .status()
        .context("run unshare (package util-linux)")?;
    if !status.success() {
        bail!("the program in the network namespace failed: {status}");
    }
    Ok(())
}

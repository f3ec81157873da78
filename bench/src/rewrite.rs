//! Compares the last step of a key rotation with `kubectl get | kubectl replace`. The cluster is paused before that step,
//! and each method finds the same values with the former key in etcd.

mod etcd;
mod subject;

use std::fs;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use tokio::time::sleep;

use self::etcd::Etcd;
use self::subject::Subject;
use crate::bed_args::BedArgs;
use crate::ready::bed::{Bed, NAMESPACE};
use crate::table::Table;
use crate::usage::Usage;

/// For k0s to finish its start, the API server's cache to follow etcd, or the manager to write its last status.
const SETTLE: Duration = Duration::from_secs(5);
const REST: Duration = Duration::from_secs(30);

/// Options of `bench rewrite`.
#[derive(clap::Args)]
pub struct Args {
    /// Numbers of Secrets of 1 KiB, in ascending order
    #[arg(long, value_delimiter = ',', default_value = "1000,10000")]
    sizes: Vec<usize>,
    #[command(flatten)]
    bed: BedArgs,
}

/// Seconds, and MiB of the manager's own memory.
#[derive(Debug)]
struct Figures {
    kubectl: f64,
    manager: f64,
    before: f64,
    peak: f64,
}

/// Runs the benchmark and prints the table.
#[allow(clippy::print_stdout)] // the result of the program
pub async fn run(args: Args) -> Result<()> {
    ensure!(
        args.sizes.is_sorted() && !args.sizes.contains(&0),
        "--sizes must be above 0 and in ascending order"
    );
    let bed = Bed::attach_or_up(&args.bed).await?;
    let result = Box::pin(measure(&bed, &args.sizes)).await;
    if let Ok(text) = &result {
        println!("\nOne run, one API server, one etcd member; {}\n\n{text}", bed.k0s);
    }
    if args.bed.kept()?.is_none() {
        return result.and(bed.down());
    }
    // A paused cluster would keep its finalizer.
    let resumed = subject::pause(&bed, false).await;
    result.and(resumed).and(bed.kubectl(&["delete", "namespace", NAMESPACE, "--timeout=3m"]).map(drop))
}

async fn measure(bed: &Bed, sizes: &[usize]) -> Result<String> {
    let (mut subject, mut all) = (Subject::create(bed).await?, Vec::new());
    for &size in sizes {
        subject.grow_to(size).await?;
        eprintln!("rewrite: {size} Secrets are written");
        let figures = Box::pin(compare(bed, &subject, size)).await?;
        eprintln!("rewrite: {size} Secrets: {figures:.1?}");
        all.push(figures);
    }
    sleep(SETTLE).await;
    let (known, before) = (bed.requests()?.len(), subject.requests_for_secrets().await?);
    sleep(REST).await;
    let here =
        bed.requests()?.iter().skip(known).filter(|it| it.verb != "watch" && it.resource != "leases").count();
    let there = subject.requests_for_secrets().await? - before;
    Ok(format!(
        "{}\nRequests in {REST:?} at rest (target 0): {here} to the management cluster, {there} for the workload cluster's Secrets",
        table(sizes, &all)
    ))
}

async fn compare(bed: &Bed, subject: &Subject<'_>, size: usize) -> Result<Figures> {
    let (etcd, pid) = (Etcd::connect(bed).await?, manager_process()?);
    let former = etcd.secrets().await?;
    let key = subject.pause_before_the_rewrite().await?;
    let have_the_key = async |expected: usize, when: &str| {
        let found = etcd.count_with(&key).await?;
        ensure!(found == expected, "{when}, {found} of {size} Secrets have the new key");
        Ok(())
    };
    have_the_key(0, "before kubectl").await?;
    sleep(SETTLE).await;
    let start = Instant::now();
    subject.replace_with_kubectl()?;
    let kubectl = start.elapsed().as_secs_f64();
    have_the_key(size, "after kubectl").await?;

    etcd.put_back(&former).await?;
    have_the_key(0, "before the manager").await?;
    sleep(SETTLE).await;
    let (start, before) = (Instant::now(), Usage::of(pid)?.own);
    let mut peak = before;
    subject::pause(bed, false).await?;
    let is_done = |ring: &pki::KeyringFact| {
        peak = Usage::of(pid).map_or(peak, |it| it.own.max(peak));
        ring.rewritten
    };
    subject.until_keyring("the Secrets are rewritten", is_done).await?;
    let manager = start.elapsed().as_secs_f64();
    have_the_key(size, "after the manager").await?;
    Ok(Figures { kubectl, manager, before, peak })
}

fn manager_process() -> Result<i32> {
    let is_it = |pid: &i32| {
        let read = |file: &str| fs::read_to_string(format!("/proc/{pid}/{file}")).unwrap_or_default();
        let has = |mode: &str| read("cmdline").contains(&format!("\0--enable-controller={mode}\0"));
        read("cgroup").contains("k0smotron-testbed") && (has("standalone") || has("control-plane"))
    };
    let mut pids = fs::read_dir("/proc")?.flatten().filter_map(|it| it.file_name().to_str()?.parse().ok());
    pids.find(is_it).context("no manager runs in the test bed")
}

fn table(sizes: &[usize], all: &[Figures]) -> Table {
    let mut table = Table::new(["Secrets".to_owned()].into_iter().chain(sizes.iter().map(usize::to_string)));
    let mut row = |what: &str, cell: &dyn Fn(&Figures) -> f64| {
        table.row(what, all.iter().map(|it| format!("{:.2}", cell(it))));
    };
    row("`kubectl get` into `kubectl replace`, s", &|it| it.kubectl);
    row("Manager, s", &|it| it.manager);
    row("Manager ÷ kubectl (target 1)", &|it| it.manager / it.kubectl);
    row("Own memory of the manager before, MiB", &|it| it.before);
    row("Its peak meanwhile, MiB", &|it| it.peak);
    row("Peak ÷ that of the first size (target 1)", &|it| it.peak / all[0].peak);
    table
}

//! Compares a Snapshot of a hosted etcd with the same steps by hand, and measures a restore in place.

mod by_hand;
mod subject;

use std::fs;
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow, ensure};
use testbed::s3::S3;

use self::subject::Subject;
pub use self::subject::{backup_to, with_etcdctl};
use crate::bed_args::BedArgs;
use crate::ready::bed::Bed;
use crate::table::{Table, median, percentile};
use crate::usage::Usage;

pub const BUCKET: &str = "bench";

/// Options of `bench snapshot`.
#[derive(clap::Args)]
pub struct Args {
    /// Sizes of the database in MiB, in ascending order
    #[arg(long, value_delimiter = ',', default_value = "100,1024")]
    sizes: Vec<u32>,
    /// Number of snapshots for each size and method
    #[arg(long, default_value_t = 3)]
    runs: usize,
    #[command(flatten)]
    bed: BedArgs,
}

/// Seconds, and MiB of memory.
#[derive(Default)]
struct Figures {
    commands: Vec<f64>,
    job: Vec<f64>,
    ready: Vec<f64>,
    restore: f64,
    memory: f64,
}

/// Runs the benchmark and prints the table.
#[allow(clippy::print_stdout)] // the result of the program
pub async fn run(args: Args) -> Result<()> {
    ensure!(args.runs > 0, "--runs must be at least 1");
    ensure!(args.sizes.is_sorted(), "--sizes must be in ascending order");
    let bed = Bed::attach_or_up(&args.bed).await?;
    let store = S3::for_bed()?;
    store.create_bucket(BUCKET)?;
    bed.cluster.import(&by_hand::image()?)?;
    let mut subject = Subject::create(&bed, &store)?;
    let mut all = Vec::new();
    for &size in &args.sizes {
        subject.grow_to(size)?;
        let (mut figures, mut name) = (Figures::default(), String::new());
        for run in 0..args.runs {
            name = format!("size-{size}-{run}");
            let (commands, job) = by_hand::run(&subject, &store, &name)?;
            let ready = measure(&mut figures.memory, || subject.plugin(&["backup", "--to", &name]))?;
            eprintln!(
                "snapshot: {size} MiB: commands {commands:.1} s, in a Job {job:.1} s, Snapshot {ready:.1} s"
            );
            figures.commands.push(commands);
            figures.job.push(job);
            figures.ready.push(ready);
        }
        figures.restore =
            measure(&mut figures.memory, || subject.plugin(&["restore", "--yes", "--from", &name]))?;
        eprintln!(
            "snapshot: {size} MiB: restored in {:.1} s, at most {:.1} MiB",
            figures.restore, figures.memory
        );
        subject.check_data()?;
        all.push(figures);
    }
    println!(
        "\n{} runs, one etcd member, images present; {}\n\n{}",
        args.runs,
        bed.k0s,
        table(&args.sizes, &all)
    );
    Ok(())
}

/// Returns the seconds that `work` takes, and raises `memory` to the peak of the Jobs' program meanwhile.
fn measure(memory: &mut f64, work: impl FnOnce() -> Result<()> + Send) -> Result<f64> {
    std::thread::scope(|scope| {
        let start = Instant::now();
        let worker = scope.spawn(move || work().map(|()| start.elapsed().as_secs_f64()));
        while !worker.is_finished() {
            let pids = fs::read_dir("/proc")?
                .flatten()
                .filter_map(|it| it.file_name().to_str()?.parse::<i32>().ok());
            let ours =
                pids.filter(|pid| fs::read(format!("/proc/{pid}/comm")).is_ok_and(|it| it == b"snapshot\n"));
            *memory = ours.filter_map(|pid| Usage::of(pid).ok()).map(|it| it.peak).fold(*memory, f64::max);
            std::thread::sleep(Duration::from_millis(200));
        }
        worker.join().map_err(|_| anyhow!("the measured thread panicked"))?
    })
}

fn table(sizes: &[u32], all: &[Figures]) -> Table {
    let mut table =
        Table::new([String::new()].into_iter().chain(sizes.iter().map(|size| format!("{size} MiB"))));
    let mut row = |what: &str, cell: &dyn Fn(&Figures) -> String| table.row(what, all.iter().map(cell));
    let seconds =
        |it: &[f64]| format!("{:.1} ({:.1}–{:.1})", median(it), percentile(it, 0.0), percentile(it, 100.0));
    row("By hand, the commands alone, s", &|it| seconds(&it.commands));
    row("By hand, as a Job, s", &|it| seconds(&it.job));
    row("Snapshot Ready, s", &|it| seconds(&it.ready));
    row("Ready ÷ commands (target 1.5)", &|it| format!("{:.2}", median(&it.ready) / median(&it.commands)));
    row("Ready ÷ Job (target 1.5)", &|it| format!("{:.2}", median(&it.ready) / median(&it.job)));
    row("Peak memory of `/snapshot`, MiB (target 64)", &|it| format!("{:.1}", it.memory));
    row("API back after `restore`, s (target 90 at 100 MiB)", &|it| format!("{:.1}", it.restore));
    table
}

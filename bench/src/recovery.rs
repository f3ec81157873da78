//! Measures how hosted control planes on three nodes get over what happens to real ones. Each event has a cluster of its own.

mod bed;
mod flag;
mod nodes;
mod registry;
mod subject;
mod volume;
mod witness;

use std::cell::RefCell;

use anyhow::{Result, ensure};
use clap::ValueEnum;
use e2e::images;
use futures::future::join_all;

use self::bed::{Bed, FIGURES};
use crate::bed_args::BedArgs;
use crate::peer::{self, Implementation};
use crate::table::Table;

/// Options of `bench recovery`.
#[derive(clap::Args)]
pub struct Args {
    /// The events; without a value, only the manager of a kept test bed is updated [default: all]
    #[arg(long, value_enum, value_delimiter = ',', num_args = 0..)]
    events: Option<Vec<Event>>,
    /// Also run the first four events with the Go manager in $K0SMOTRON_GO_MANAGER
    #[arg(long)]
    peer: bool,
    /// Run the first four events at the same time
    #[arg(long)]
    concurrent: bool,
    #[command(flatten)]
    bed: BedArgs,
}

#[derive(Clone, Copy, PartialEq, PartialOrd, ValueEnum)]
enum Event {
    MistypedFlag,
    FullByObjects,
    FullByUpdates,
    DeadController,
    DeadReplicas,
    ReplacedNodes,
    PrivateRegistry,
}

impl Event {
    /// Whether it leaves zone `a` and the manager's Deployment alone, and needs no feature that Go lacks.
    fn is_basic(self) -> bool {
        self <= Self::DeadController
    }
}

/// Runs the events and prints the tables.
pub async fn run(args: Args) -> Result<()> {
    let go = args.peer.then(Implementation::go).transpose()?;
    ensure!(
        go.is_none() || args.bed.kept()?.is_none(),
        "--peer needs a new test bed for each manager; run `testbed down`"
    );
    let (program, k0s) = args.bed.programs()?;
    ensure!(k0s.genuine(), "this benchmark needs real k0s; set K0S_BINARY");
    let folder = tempfile::TempDir::new()?;
    let [our_images, go_images] = match &go {
        Some(go) => peer::images(&program, go, &k0s, folder.path())?,
        None => [vec![images::k0s(&k0s)?, images::etcd()?, images::manager(&program)?], Vec::new()],
    };
    let events = args.events.unwrap_or_else(|| Event::value_variants().into());
    if let Some(go) = go {
        let events: Vec<_> = events.iter().copied().filter(|event| event.is_basic()).collect();
        // Its failures are results.
        measure(Bed::up(&args.bed, go, &go_images, &k0s).await?, &events, args.concurrent).await;
    }
    let ours = Bed::up(&args.bed, Implementation::ours(&program)?, &our_images, &k0s).await?;
    let failed = measure(ours, &events, args.concurrent).await;
    ensure!(failed.is_empty(), "these events have failed: {}", failed.join(", "));
    Ok(())
}

/// Returns the events that have failed.
#[allow(clippy::print_stdout)] // the result of the program
async fn measure(bed: Bed, events: &[Event], concurrent: bool) -> Vec<String> {
    let (mut table, mut failed) =
        (Table::new([&*bed.k0s.describe(), bed.manager.name, "target"]), Vec::new());
    for group in events.chunk_by(|one, next| concurrent && one.is_basic() && next.is_basic()) {
        let runs = group.iter().map(|event| FIGURES.scope(RefCell::default(), happen(&bed, *event)));
        for Outcome { name, passed, figures } in join_all(runs).await {
            table.row(&name, [if passed { "passed" } else { "FAILED" }]);
            for [what, figure, target] in figures {
                table.row(format!("- {what}"), [figure, target]);
            }
            failed.extend((!passed).then_some(name));
        }
    }
    println!("\n{table}");
    failed
}

struct Outcome {
    name: String,
    passed: bool,
    figures: Vec<[String; 3]>,
}

async fn happen(bed: &Bed, event: Event) -> Outcome {
    let name = event.to_possible_value().map_or_default(|it| it.get_name().to_owned());
    let result = match event {
        Event::MistypedFlag => Box::pin(flag::mistype(bed, &name)).await,
        Event::FullByObjects => Box::pin(volume::fill_with_objects(bed, &name)).await,
        Event::FullByUpdates => Box::pin(volume::fill_with_updates(bed, &name)).await,
        Event::DeadController => Box::pin(nodes::under_one_controller(bed, &name)).await,
        Event::DeadReplicas => Box::pin(nodes::under_three_replicas(bed, &name)).await,
        Event::ReplacedNodes => Box::pin(nodes::replace_all(bed, &name)).await,
        Event::PrivateRegistry => Box::pin(registry::back_up_and_restore(bed, &name)).await,
    };
    if let Err(error) = &result {
        bed.progress.log(&format!("{name} has FAILED: {error:#}\n{}", bed.pods_of(&name)));
        bed.report(error.to_string().split(':').next().unwrap_or_default(), "", "");
    }
    if let Err(error) = bed.remove_namespaces(&name) {
        bed.progress.log(&format!("{error:#}"));
    }
    Outcome { name, passed: result.is_ok(), figures: FIGURES.with(RefCell::take) }
}

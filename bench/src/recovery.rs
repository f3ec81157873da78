//! Measures how hosted control planes on three nodes get over what happens to real ones. Each event has a cluster of its own.

mod bed;
mod flag;
mod nodes;
mod registry;
mod subject;
mod volume;
mod witness;

use anyhow::{Result, ensure};
use clap::ValueEnum;
use e2e::images;

use self::bed::Bed;
use crate::bed_args::BedArgs;
use crate::peer::{self, Implementation};
use crate::table::Table;

/// Options of `bench recovery`.
#[derive(clap::Args)]
pub struct Args {
    /// The events; without a value, only the manager of a kept test bed is updated [default: all]
    #[arg(long, value_enum, value_delimiter = ',', num_args = 0..)]
    events: Option<Vec<Event>>,
    /// Repeat the first four events with the Go manager in $K0SMOTRON_GO_MANAGER
    #[arg(long)]
    peer: bool,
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
    let mut events = args.events.unwrap_or_else(|| Event::value_variants().into());
    let ours = Bed::up(&args.bed, Implementation::ours(&program)?, &our_images, &k0s).await?;
    let failed = measure(ours, &events).await;
    if let Some(go) = go {
        events.retain(|event| *event <= Event::DeadController);
        // Its failures are results.
        measure(Bed::up(&args.bed, go, &go_images, &k0s).await?, &events).await;
    }
    ensure!(failed.is_empty(), "these events have failed: {}", failed.join(", "));
    Ok(())
}

/// Returns the events that have failed.
#[allow(clippy::print_stdout)] // the result of the program
async fn measure(bed: Bed, events: &[Event]) -> Vec<String> {
    let (mut table, mut failed) =
        (Table::new([&*bed.k0s.describe(), bed.manager.name, "target"]), Vec::new());
    for event in events {
        let name = event.to_possible_value().map(|it| it.get_name().to_owned()).unwrap_or_default();
        let result = match event {
            Event::MistypedFlag => Box::pin(flag::mistype(&bed, &name)).await,
            Event::FullByObjects => Box::pin(volume::fill_with_objects(&bed, &name)).await,
            Event::FullByUpdates => Box::pin(volume::fill_with_updates(&bed, &name)).await,
            Event::DeadController => Box::pin(nodes::under_one_controller(&bed, &name)).await,
            Event::DeadReplicas => Box::pin(nodes::under_three_replicas(&bed, &name)).await,
            Event::ReplacedNodes => Box::pin(nodes::replace_all(&bed, &name)).await,
            Event::PrivateRegistry => Box::pin(registry::back_up_and_restore(&bed, &name)).await,
        };
        table.row(&name, [if result.is_ok() { "passed" } else { "FAILED" }]);
        for [what, figure, target] in bed.figures.take() {
            table.row(format!("- {what}"), [figure, target]);
        }
        if let Err(error) = result {
            bed.progress.log(&format!("{name} has FAILED: {error:#}\n{}", bed.pods_of(&name)));
            failed.push(name.clone());
        }
        if let Err(error) = bed.remove_namespaces(&name) {
            bed.progress.log(&format!("{error:#}"));
        }
    }
    println!("\n{table}");
    failed
}

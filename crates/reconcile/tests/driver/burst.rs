//! A repair among many new objects (P-42).

use std::time::Duration;

use anyhow::Result;
use kube::api::{DeleteParams, PostParams};
use testbed::faults::{Fault, FaultHandle, Rule};

use super::toy::{Toy, ToySpec};
use super::world::{World, eventually, quiet, start_with};

/// Deletes the ConfigMap of a settled Toy while new ones occupy the slots, and waits for its repair. The first write for
/// each new Toy hangs so long. Returns how many of these writes have begun by then.
async fn begun_before_a_repair(namespace: &str, concurrency: usize, hangs: Duration) -> Result<u64> {
    let world = World::new().await?;
    world.namespace(namespace).await?;
    let faults = FaultHandle::new();
    let _process = start_with(world.manager(&faults).await?, concurrency);
    world.make(namespace, 1).await?;
    world.until_status(namespace, 1).await?;
    eventually(|| async { Ok(quiet(&faults).await) }).await?;

    faults.reset_counts();
    for name in (0..BURST).map(|n| format!("new-{n}")) {
        faults.fail(Rule::every(Fault::Timeout(hangs)).verb("patch").resource("toys").name(&name));
        world.toys(namespace).create(&PostParams::default(), &Toy::new(&name, ToySpec { copies: 1 })).await?;
    }
    eventually(|| async { Ok(faults.count("patch", "toys") > 0) }).await?;
    world.config_maps(namespace).delete("t-0", &DeleteParams::default()).await?;
    eventually(|| async { Ok(world.names(namespace).await? == ["t-0"]) }).await?;
    Ok(faults.count("patch", "toys"))
}

const BURST: u64 = 30;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn p42_a_repair_overtakes_new_objects() -> Result<()> {
    let begun = begun_before_a_repair("overtaking", 1, Duration::from_millis(900)).await?;
    assert!(begun < BURST, "{begun} have begun");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn p42_new_objects_leave_a_slot_for_repairs() -> Result<()> {
    assert_eq!(begun_before_a_repair("reserved", 4, Duration::from_mins(10)).await?, 3);
    Ok(())
}

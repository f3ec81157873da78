//! A reconcile that waits for an answer from outside of the management cluster, such as from a workload cluster.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use reconcile::{Controller, FieldManager, Plan, Reconcile, Scope, Triggers};
use testbed::faults::FaultHandle;

use super::toy::{Toy, ToyStatus};
use super::world::{Process, World};

/// The time until the answer comes. By then the driver waits, because no other object is due.
const ANSWER: Duration = Duration::from_millis(300);

struct Asking;

impl Controller for Asking {
    type Kind = Toy;
    type Observed = usize;
    type Status = ToyStatus;
    type Action = ();

    const NAME: &'static str = "asking";
    const FIELD_MANAGER: FieldManager = FieldManager::OPERATOR;
    const FINALIZER: Option<&'static str> = None;

    async fn observe(&self, reconcile: &Reconcile<Toy>) -> Result<usize> {
        reconcile::without_slot(tokio::time::sleep(ANSWER)).await;
        Ok(reconcile.object.spec.copies)
    }

    fn plan(&self, copies: &usize) -> Plan<ToyStatus, ()> {
        let status = ToyStatus { copies: *copies, conditions: Vec::new() };
        Plan { status: Some(status), ..Plan::nothing("Settled", "") }
    }

    async fn act(&self, _: &Reconcile<Toy>, _: &usize, (): &()) -> Result<bool> {
        Ok(false)
    }
}

/// There is a single slot, which the reconcile returns while it waits.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_reconcile_that_has_its_answer_goes_on_although_nothing_else_is_due() -> Result<()> {
    let world = World::new().await?;
    world.namespace("outside").await?;
    let client = world.manager(&FaultHandle::new()).await?;
    let _process = Process::new(client, Scope::default()).runs(|context| async move {
        let primary = context.primary::<Toy>();
        reconcile::run(context, Arc::new(Asking), primary, Triggers::new(), 1).await;
    });
    world.make("outside", 2).await?;
    world.until_status("outside", 2).await
}

//! The RemoteMachine controller: it makes an existing host a node, and cleans the host when the RemoteMachine is
//! deleted.
//!
//! It watches RemoteMachines, PooledRemoteMachines, PoolGrants, Machines and Clusters (`triggers.rs`). Secrets are read when they
//! are needed; of those with keys, the metadata is watched.
//!
//! Work on a host takes minutes, so it runs in the background, and triggers a reconcile whenever it has got further. A
//! reconcile only starts such work, watches it, or cancels it.

mod access;
mod act;
mod addresses;
mod adoption;
mod choice;
mod decide;
mod deletion;
mod force;
mod from_go;
mod guest;
mod host_keys;
mod namesakes;
mod objects;
mod observe;
mod plan;
mod pooled;
mod restart;
pub(crate) mod retry;
mod route;
mod secrets;
mod service;
mod status;
mod survey;
mod triggers;

use std::sync::Arc;

use api::PooledRemoteMachine;
use api::remote_machine::{RemoteMachine, RemoteMachineStatus};
use cluster_api::{Cluster, Machine};
use reconcile::{Cache, Context, Controller, FieldManager, Key, Plan, Reconcile};
use tokio::sync::mpsc;

pub(crate) use access::access;
pub use act::Action;
pub use adoption::Adoption;
pub use decide::{Step, decide};
pub use deletion::leave;
pub(crate) use guest::login_of;
pub use namesakes::namesake;
pub use observe::Observed;
pub(crate) use observe::touched_host;
pub use plan::plan;
pub use pooled::PoolFacts;
pub use service::unhealthy_since;

use crate::key::{self, HeldSecret};
use crate::names;
use crate::pool::grants::Grants;
use crate::tasks::Tasks;

/// Settings of this controller.
#[derive(Clone, Copy, Debug)]
pub struct Options {
    /// Reconciles at the same time.
    pub concurrency: usize,
    /// Hosts that are worked on at the same time (`--remote-concurrency`).
    pub hosts: usize,
}

impl Default for Options {
    /// A reconcile takes milliseconds, and work on a host costs little more than an open connection.
    fn default() -> Self {
        Self { concurrency: 5, hosts: 50 }
    }
}

/// Runs the controller until the context stops.
pub async fn run(context: Context, options: Options) {
    let primary = context.primary::<RemoteMachine>();
    let (wake, woken) = mpsc::unbounded_channel();
    let controller = Arc::new(RemoteMachines {
        client: context.client().clone(),
        remotes: primary.clone(),
        all_remotes: context.typed(""),
        hosts: context.primary(),
        grants: Grants::watch(&context),
        machines: context.typed(""),
        clusters: context.typed(""),
        held: key::held(&context),
        tasks: Tasks::new(options.hosts, wake, context.stop().clone()),
    });
    let triggers = triggers::all(&controller).signal(woken);
    reconcile::run(context, controller, primary, triggers, options.concurrency).await;
}

pub(crate) struct RemoteMachines {
    client: kube::Client,
    remotes: Cache<RemoteMachine>,
    /// Including those that the watch filter leaves to other managers, because they occupy hosts too.
    all_remotes: Cache<RemoteMachine>,
    hosts: Cache<PooledRemoteMachine>,
    grants: Grants,
    machines: Cache<Machine>,
    clusters: Cache<Cluster>,
    held: Cache<HeldSecret>,
    tasks: Arc<Tasks>,
}

impl Controller for RemoteMachines {
    type Kind = RemoteMachine;
    type Observed = Observed;
    type Status = RemoteMachineStatus;
    type Action = Action;

    const NAME: &'static str = "remotemachine";
    const FIELD_MANAGER: FieldManager = FieldManager::OPERATOR;
    const SUMMARY: api::kstatus::Summary = api::kstatus::REMOTE_MACHINE;
    const FINALIZER: Option<&'static str> = Some(names::FINALIZER);

    async fn observe(&self, reconcile: &Reconcile<RemoteMachine>) -> anyhow::Result<Observed> {
        Box::pin(observe::observe(self, reconcile)).await
    }

    fn plan(&self, observed: &Observed) -> Plan<RemoteMachineStatus, Action> {
        plan::plan(observed)
    }

    async fn act(
        &self,
        reconcile: &Reconcile<RemoteMachine>,
        observed: &Observed,
        action: &Action,
    ) -> anyhow::Result<bool> {
        act::act(self, reconcile, observed, action).await
    }

    fn forget(&self, key: &Key) {
        self.tasks.cancel(key);
    }
}

//! The runtime extension with which Cluster API updates k0s on the workers of a MachineDeployment in place (C-23).
//!
//! Promises: anybody may call it, so a request only names a Machine. What is installed follows from the objects in the
//! management cluster, and nothing is done for a Machine that does not wait for it (P-41). An update has ended when the
//! Node runs the version (C-24). It keeps no state, so it can be restarted at any time, and it writes nothing but the
//! Plan of autopilot.
//!
//! Does not know how many Machines may be updated at a time, or in which order: Cluster API decides that.

mod can_update;
mod hook;
mod source;
mod turns;
mod update;

use futures::future::BoxFuture;
use kube::Client;
use tokio::sync::Semaphore;
use workload::WorkloadClusters;

use hook::Hook;
use turns::Turns;

/// So many requests are checked at the same time. Whoever sends more delays other calls, and not the API server.
const CHECKS: usize = 8;

/// The handlers of the hooks.
pub struct Extension {
    client: Client,
    workloads: WorkloadClusters,
    checks: Semaphore,
    turns: Turns,
    features: &'static [&'static str],
}

impl Extension {
    /// The extension for the management cluster of this client.
    pub fn new(client: Client, workloads: WorkloadClusters) -> Self {
        Self { client, workloads, checks: Semaphore::new(CHECKS), turns: Turns::new(), features: &[] }
    }

    /// Names the features that it knows. It updates no worker of a cluster that uses another one (P-44).
    #[must_use]
    pub fn with_features(self, features: &'static [&'static str]) -> Self {
        Self { features, ..self }
    }
}

impl webhook::Hooks for Extension {
    fn serves(&self, path: &str) -> bool {
        Hook::at(path).is_some()
    }

    fn answer<'a>(&'a self, path: &'a str, body: &'a [u8]) -> BoxFuture<'a, serde_json::Result<String>> {
        Box::pin(async move {
            let answer = match Hook::at(path) {
                Some(Hook::CanUpdateMachineSet) => can_update::answer(&serde_json::from_slice(body)?),
                Some(Hook::UpdateMachine) => update::answer(self, &serde_json::from_slice(body)?).await,
                Some(Hook::Discovery) | None => hook::discovery(),
            };
            Ok(answer.to_string())
        })
    }
}

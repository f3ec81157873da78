//! The K0sControllerConfig controller: makes the data with which a host becomes a k0s controller.
//!
//! The first controller of a cluster gets its keys and initializes it; a ConfigMap, the init lock, says which Machine
//! that is (C-4). All others get a join token. A controller has joined when the K0sControlPlane has recorded that on
//! its Machine. What it has in common with workers is in `host`.

mod act;
mod address;
mod decide;
mod each_start;
mod guard;
mod join_guard;
mod leave_unit;
mod observe;
mod plan;
mod restore;
mod server_files;
mod setup;
mod stacks;
mod status;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use api::defaults::HostSpec;
use api::reasons::worker_config::data_secret_available;
use api::{ConfigStatus, K0sControllerConfig, K0sControllerConfigSpec};
use cluster_api::Machine;
use kube::ResourceExt as _;
use reconcile::{Cache, Change, Context, Controller, FieldManager, Key, Plan, Reconcile};

use crate::host::act::Action;
use crate::host::{self, Hosts, Options, Spec};
use observe::{Observed, Peer};

impl Spec for K0sControllerConfigSpec {
    type Kind = K0sControllerConfig;
    const ROLE: k0s::Role = k0s::Role::Controller;
    const JOINED: &'static str = "the controller has joined";

    fn of(config: &K0sControllerConfig) -> (&Self, Option<&ConfigStatus>) {
        (&config.spec, config.status.as_ref())
    }

    fn common(&self) -> HostSpec<'_> {
        self.config.host()
    }

    fn version(&self) -> Option<&str> {
        self.version.as_deref()
    }

    fn joined(machine: &Machine) -> bool {
        machine.annotations().contains_key(api::records::JOINED_AT)
    }
}

struct Controllers(Hosts);

impl Controller for Controllers {
    type Kind = K0sControllerConfig;
    type Observed = Observed;
    type Status = ConfigStatus;
    type Action = Action<decide::Start>;

    const NAME: &'static str = "k0scontrollerconfig";
    const FIELD_MANAGER: FieldManager = host::FIELD_MANAGER;
    const SUMMARY: api::kstatus::Summary = api::kstatus::CONFIG;
    const FINALIZER: Option<&'static str> = None;
    const FAILURE_CONDITION: Option<&'static str> = Some(data_secret_available::TYPE);

    async fn observe(&self, reconcile: &Reconcile<K0sControllerConfig>) -> anyhow::Result<Observed> {
        observe::observe(&self.0, reconcile).await
    }

    fn plan(&self, observed: &Observed) -> Plan<ConfigStatus, Self::Action> {
        plan::plan(observed)
    }

    async fn act(
        &self,
        reconcile: &Reconcile<K0sControllerConfig>,
        observed: &Observed,
        action: &Self::Action,
    ) -> anyhow::Result<bool> {
        act::act(&self.0, reconcile, observed, *action).await
    }

    fn forget(&self, key: &Key) {
        self.0.forget::<K0sControllerConfigSpec>(key);
    }
}

/// Runs the controller until the context stops.
pub async fn run(context: Context, options: Options) {
    let concurrency = options.concurrency;
    let configs: Cache<K0sControllerConfig> = context.primary();
    let hosts = Hosts::new(&context, options);
    let triggers =
        hosts.triggers::<K0sControllerConfigSpec>(&configs).by(&hosts.machines, of_peer(configs.clone()));
    reconcile::run(context, Arc::new(Controllers(hosts)), configs, triggers, concurrency).await;
}

/// The configs without data of a Cluster in which a controller has changed, because they may wait for it.
fn of_peer(configs: Cache<K0sControllerConfig>) -> impl Fn(&Change<Machine>) -> Vec<Key> {
    move |change| match change.entry() {
        Some(machine) if Peer::of(machine).is_some() && change.differs(Peer::of) => {
            let cluster = &machine.fact.spec.cluster_name;
            host::without_data::<K0sControllerConfigSpec>(&configs, &change.key.namespace, cluster)
        }
        _ => Vec::new(),
    }
}

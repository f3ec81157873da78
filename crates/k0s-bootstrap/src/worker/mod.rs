//! The K0sWorkerConfig controller: makes the data with which a host becomes a worker node.
//!
//! A worker has joined when its Machine has a Node. What it has in common with controllers is in `host`.

mod act;
mod copies;
mod decide;
mod notation;
mod observe;
mod plan;
mod pool;
mod setup;
mod status;
mod taint;
#[cfg(test)]
mod tests;
mod version;

use std::sync::Arc;

use api::defaults::HostSpec;
use api::reasons::worker_config::data_secret_available;
use api::{ConfigStatus, K0sWorkerConfig, K0sWorkerConfigSpec};
use cluster_api::Machine;
use reconcile::{Cache, Context, Controller, FieldManager, Key, Plan, Reconcile};

use crate::host::act::Action;
use crate::host::{self, Hosts, Options, Spec};
use decide::Write;
use observe::Observed;

impl Spec for K0sWorkerConfigSpec {
    type Kind = K0sWorkerConfig;
    const ROLE: k0s::Role = k0s::Role::Worker;
    const JOINED: &'static str = "the Machine has a Node";

    fn of(config: &K0sWorkerConfig) -> (&Self, Option<&ConfigStatus>) {
        (&config.spec, config.status.as_ref())
    }

    fn common(&self) -> HostSpec<'_> {
        self.host()
    }

    fn version(&self) -> Option<&str> {
        self.version.as_deref()
    }

    fn joined(machine: &Machine) -> bool {
        machine.node_name().is_some()
    }
}

struct Workers(Hosts);

impl Controller for Workers {
    type Kind = K0sWorkerConfig;
    type Observed = Observed;
    type Status = ConfigStatus;
    type Action = Action<Write>;

    const NAME: &'static str = "k0sworkerconfig";
    const FIELD_MANAGER: FieldManager = host::FIELD_MANAGER;
    const SUMMARY: api::kstatus::Summary = api::kstatus::CONFIG;
    const FINALIZER: Option<&'static str> = None;
    const FAILURE_CONDITION: Option<&'static str> = Some(data_secret_available::TYPE);

    async fn observe(&self, reconcile: &Reconcile<K0sWorkerConfig>) -> anyhow::Result<Observed> {
        observe::observe(&self.0, reconcile).await
    }

    fn plan(&self, observed: &Observed) -> Plan<ConfigStatus, Self::Action> {
        plan::plan(observed)
    }

    async fn act(
        &self,
        reconcile: &Reconcile<K0sWorkerConfig>,
        observed: &Observed,
        action: &Self::Action,
    ) -> anyhow::Result<bool> {
        act::act(&self.0, reconcile, observed, *action).await
    }

    fn forget(&self, key: &Key) {
        self.0.forget::<K0sWorkerConfigSpec>(key);
    }
}

/// Runs the controller until the context stops.
pub async fn run(context: Context, options: Options) {
    let concurrency = options.concurrency;
    let configs: Cache<K0sWorkerConfig> = context.primary();
    let hosts = Hosts::new(&context, options);
    let triggers = hosts.triggers::<K0sWorkerConfigSpec>(&configs);
    reconcile::run(context, Arc::new(Workers(hosts)), configs, triggers, concurrency).await;
}

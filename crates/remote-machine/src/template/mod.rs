//! The RemoteMachineTemplate controller: it tells autoscalers what a host of the pool offers.
//!
//! Free hosts are never contacted, so the values are those that the user has written into the PooledRemoteMachines.

mod plan;

use std::convert::Infallible;
use std::sync::Arc;

use api::remote_machine::RemoteMachineTemplateStatus;
use api::{PooledRemoteMachine, RemoteMachineTemplate};
use reconcile::{Cache, Context, Controller, FieldManager, Plan, Reconcile, Triggers};

pub use plan::plan;

use crate::pool::{facts, in_namespace};

/// Runs the controller until the context stops.
pub async fn run(context: Context, concurrency: usize) {
    let templates = context.primary::<RemoteMachineTemplate>();
    let hosts = context.primary();
    let spec = |host: &PooledRemoteMachine| host.spec.clone();
    let triggers = Triggers::new().by(&hosts, in_namespace(templates.clone(), spec));
    reconcile::run(context, Arc::new(Templates { hosts }), templates, triggers, concurrency).await;
}

struct Templates {
    hosts: Cache<PooledRemoteMachine>,
}

impl Controller for Templates {
    type Kind = RemoteMachineTemplate;
    /// The hosts of its pool.
    type Observed = Vec<PooledRemoteMachine>;
    type Status = RemoteMachineTemplateStatus;
    type Action = Infallible;

    const NAME: &'static str = "remotemachinetemplate";
    const FIELD_MANAGER: FieldManager = FieldManager::OPERATOR;
    const FINALIZER: Option<&'static str> = None;
    /// A template has no conditions.
    const REPORTS_PAUSE: bool = false;

    async fn observe(&self, reconcile: &Reconcile<RemoteMachineTemplate>) -> anyhow::Result<Self::Observed> {
        let pool = reconcile.object.spec.template.spec.as_ref().map(|spec| &spec.pool);
        let hosts = reconcile.list_here(&self.hosts, &[]).await?;
        Ok(facts(&hosts).into_iter().filter(|host| Some(&host.spec.pool) == pool).cloned().collect())
    }

    fn plan(&self, hosts: &Self::Observed) -> Plan<RemoteMachineTemplateStatus> {
        plan(hosts)
    }

    async fn act(
        &self,
        _: &Reconcile<RemoteMachineTemplate>,
        _: &Self::Observed,
        action: &Infallible,
    ) -> anyhow::Result<bool> {
        match *action {}
    }
}

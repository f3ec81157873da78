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

use crate::pool::grants::Grants;

/// Runs the controller until the context stops.
pub async fn run(context: Context, concurrency: usize) {
    let templates = context.primary::<RemoteMachineTemplate>();
    let hosts = context.primary();
    let grants = Grants::watch(&context);
    let triggers = grants.trigger(Triggers::new(), &hosts, &templates);
    let controller = Arc::new(Templates { client: context.client().clone(), hosts, grants });
    reconcile::run(context, controller, templates, triggers, concurrency).await;
}

struct Observed {
    /// The hosts of the template's pool.
    hosts: Vec<PooledRemoteMachine>,
    /// What others have written into the status, if no host has a capacity.
    patched: Option<RemoteMachineTemplateStatus>,
}

struct Templates {
    client: kube::Client,
    hosts: Cache<PooledRemoteMachine>,
    grants: Grants,
}

impl Controller for Templates {
    type Kind = RemoteMachineTemplate;
    type Observed = Observed;
    type Status = RemoteMachineTemplateStatus;
    type Action = Infallible;

    const NAME: &'static str = "remotemachinetemplate";
    const FIELD_MANAGER: FieldManager = FieldManager::OPERATOR;
    const FINALIZER: Option<&'static str> = None;
    /// A template has no conditions.
    const REPORTS_PAUSE: bool = false;

    async fn observe(&self, reconcile: &Reconcile<RemoteMachineTemplate>) -> anyhow::Result<Self::Observed> {
        let hosts = self.grants.hosts_of(&reconcile.object, &self.hosts).await;
        let hosts: Vec<_> = hosts.iter().map(|host| host.fact.clone()).collect();
        let mut patched = reconcile.object.status.clone().filter(|status| {
            *status != Self::Status::default() && hosts.iter().all(|host| host.spec.capacity.is_empty())
        });
        if let Some(status) = &mut patched {
            let ours = crate::own_status::fields::<Self::Kind>(&self.client, &reconcile.key).await?;
            status.capacity.retain(|name, _| ours["f:capacity"][format!("f:{name}")].is_null());
            status.node_info.take_if(|_| !ours["f:nodeInfo"].is_null());
        }
        Ok(Observed { hosts, patched })
    }

    fn plan(&self, observed: &Observed) -> Plan<RemoteMachineTemplateStatus> {
        let mut plan = plan(&observed.hosts);
        plan.status = observed.patched.clone().or(plan.status);
        plan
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

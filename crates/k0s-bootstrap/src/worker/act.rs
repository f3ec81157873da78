//! The actions of a worker.

use api::K0sWorkerConfig;
use reconcile::Reconcile;

use super::observe::Observed;
use super::setup::ours;
use crate::host::Hosts;
use crate::host::act::{Action, tolerated};

/// Does an action; `true` if it changed something.
pub async fn act(
    hosts: &Hosts,
    reconcile: &Reconcile<K0sWorkerConfig>,
    observed: &Observed,
    action: Action<()>,
) -> anyhow::Result<bool> {
    match action {
        Action::MakeData(()) => make_data(hosts, reconcile, observed).await,
        Action::ExtendToken => Ok(tolerated("extend", hosts.extend_token(reconcile, &observed.host).await)),
        Action::RemoveToken => Ok(tolerated("remove", hosts.remove_token(reconcile, &observed.host).await)),
    }
}

async fn make_data(
    hosts: &Hosts,
    reconcile: &Reconcile<K0sWorkerConfig>,
    observed: &Observed,
) -> anyhow::Result<bool> {
    let host = &observed.host;
    let Some(endpoint) = host.endpoint() else { return Ok(false) };
    let token = hosts.new_token(host, format!("https://{endpoint}")).await?;
    let data = hosts.render(host, |parts| Ok(ours(parts, token.join.encode()?))).await?;
    let record = token.activate(host).await?;
    Hosts::store(reconcile, host, &data, Some(&record)).await
}

//! The actions of a worker.

use api::K0sWorkerConfig;
use reconcile::Reconcile;

use super::decide::{Write, served_profile};
use super::observe::Observed;
use super::setup::{ours, require_version};
use super::{copies, taint};
use crate::host::Hosts;
use crate::host::act::{Action, tolerated};

/// Does an action; `true` if it changed something.
pub async fn act(
    hosts: &Hosts,
    reconcile: &Reconcile<K0sWorkerConfig>,
    observed: &Observed,
    action: Action<Write>,
) -> anyhow::Result<bool> {
    match action {
        Action::MakeData(Write::Copy) => copies::write(hosts, reconcile, observed).await,
        Action::MakeData(write) => make_data(hosts, reconcile, observed, write).await,
        Action::ExtendToken => Ok(tolerated("extend", hosts.extend_token(reconcile, &observed.host).await)),
        Action::RemoveToken => Ok(tolerated("remove", hosts.remove_token(reconcile, &observed.host).await)),
    }
}

async fn make_data(
    hosts: &Hosts,
    reconcile: &Reconcile<K0sWorkerConfig>,
    observed: &Observed,
    write: Write,
) -> anyhow::Result<bool> {
    let host = &observed.host;
    let Some(endpoint) = host.endpoint() else { return Ok(false) };
    let server = format!("https://{endpoint}");
    let token = hosts.new_token(host, server).await?;
    let profile_has_taints = match served_profile(observed) {
        Some(name) => {
            hosts.workload(host).await?.required()?.worker_config_has_taints(name).await.required()?
        }
        None => false,
    };
    let join = token.join.encode()?;
    let proxy_files = hosts.proxy_files(host).await?;
    let taint_might_stay = hosts.has_kept_tunnel(&host.cluster_key());
    let is_remote = host.owner.as_ref().is_some_and(|it| it.remote);
    let rendered = hosts.render(host, |parts| {
        let args =
            if taint_might_stay { parts.words.clone() } else { taint::args(parts, profile_has_taints) };
        let mut ours = ours(parts, &args, join);
        ours.before_download
            .extend(require_version(parts).filter(|_| is_remote && parts.version_of_owner.is_some()));
        Ok(crate::from_go::with_proxy_files(ours, proxy_files))
    });
    let mut data = rendered.await?;
    data.of_pool = copies::records(hosts, host).await?;
    let record = token.activate(host).await?;
    if write == Write::Replace {
        Hosts::replace(reconcile, host, &data, &record).await
    } else {
        Hosts::store(reconcile, host, &data, Some(&record)).await
    }
}

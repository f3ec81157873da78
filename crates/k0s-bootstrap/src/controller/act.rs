//! The actions of a controller.

use anyhow::Context as _;
use api::K0sControllerConfig;
use api::records::{TUNNEL_MANIFEST, tunnel_secret};
use cluster_api::names::{SECRET_KEY_CERTIFICATE, SECRET_KEY_PRIVATE_KEY, ca_secret};
use pki::SecretBytes;
use reconcile::{Key, Reconcile};

use super::decide::Start;
use super::observe::Observed;
use super::setup::{Secrets, ours};
use super::{address, each_start, join_guard, restore, stacks};
use crate::host::Hosts;
use crate::host::act::{Action, tolerated};
use crate::host::content::{self, Data};

/// Does an action; `true` if it changed something.
pub async fn act(
    hosts: &Hosts,
    reconcile: &Reconcile<K0sControllerConfig>,
    observed: &Observed,
    action: Action<Start>,
) -> anyhow::Result<bool> {
    match action {
        Action::MakeData(start) => make_data(hosts, reconcile, observed, start).await,
        Action::ExtendToken => Ok(tolerated("extend", hosts.extend_token(reconcile, &observed.host).await)),
        Action::RemoveToken => Ok(tolerated("remove", hosts.remove_token(reconcile, &observed.host).await)),
    }
}

async fn make_data(
    hosts: &Hosts,
    reconcile: &Reconcile<K0sControllerConfig>,
    observed: &Observed,
    start: Start,
) -> anyhow::Result<bool> {
    let host = &observed.host;
    let (Some(owner), Some(endpoint)) = (&host.owner, host.endpoint()) else { return Ok(false) };
    let token = match start {
        Start::Initialize => None,
        Start::Join => {
            let server = address::choose(observed).context("there is no address to join at")?;
            Some(hosts.new_token(host, server).await?)
        }
    };
    let secrets = Secrets {
        keys: keys(hosts, &host.cluster_key(), start.key_pairs(observed.joins_without_keys)).await?,
        token: token.as_ref().map(|token| token.join.encode()).transpose()?,
        tunnel: match host.config.spec.config.tunnel().filter(|_| !hosts.has_kept_tunnel(&host.cluster_key()))
        {
            Some(_) => Some(tunnel_manifest(hosts, &host.cluster_key()).await?),
            None => None,
        },
    };
    let source = if token.is_none() { restore::source(hosts, observed).await? } else { None };
    let spec = &host.config.spec.config;
    let joins_or_restores = token.is_some() || source.is_some();
    let data = hosts.render(host, |parts| {
        let mut ours = restore::add(ours(parts, spec, endpoint, secrets)?, parts, source)?;
        let mut scripts = Vec::from_iter(stacks::add(&mut ours, parts, spec, joins_or_restores)?);
        if let Some(token) = &token {
            scripts.push(join_guard::add(&mut ours, parts, spec, (endpoint, &token.join))?);
        }
        each_start::add(&mut ours, &scripts);
        Ok(ours)
    });
    let mut data = data.await?;
    data.keys = super::server_files::fingerprint(&spec.cluster_config()?, &data.setup)?;
    let record = match &token {
        Some(token) => Some(token.activate(host).await?),
        None => None,
    };
    // The workload cluster may have taken seconds to answer since the Machine was read for the decision.
    let machine = hosts.machines.get_live(&Key::new(&*host.config.namespace, &*owner.name)).await?;
    if machine.is_none_or(|machine| machine.deleting()) {
        if let Some(record) = record {
            hosts.workload(host).await?.required()?.delete_token(&record.id).await.required()?;
        }
        return Ok(false);
    }
    Hosts::store(reconcile, host, &data, record.as_ref()).await
}

/// The content of the key files, by their names.
async fn keys(hosts: &Hosts, cluster: &Key, pairs: &[(&str, &str, &str)]) -> anyhow::Result<Data> {
    let mut files = Data::new();
    for (suffix, public, private) in pairs {
        let secret = Key::new(&*cluster.namespace, ca_secret(&cluster.name, suffix));
        let mut data = content::secret(&hosts.client, &secret).await?.unwrap_or_default();
        for (file, key) in [(public, SECRET_KEY_CERTIFICATE), (private, SECRET_KEY_PRIVATE_KEY)] {
            let content = data.remove(key).filter(|content| !content.is_empty());
            let content =
                content.with_context(|| format!("Secret {secret} has no value for {key}; add it"))?;
            files.insert((*file).to_owned(), content::text(&content));
        }
    }
    Ok(files)
}

async fn tunnel_manifest(hosts: &Hosts, cluster: &Key) -> anyhow::Result<SecretBytes> {
    let secret = Key::new(&*cluster.namespace, tunnel_secret(&cluster.name));
    let mut data = content::secret(&hosts.client, &secret).await?.unwrap_or_default();
    data.remove(TUNNEL_MANIFEST).with_context(|| format!("Secret {secret} has no key {TUNNEL_MANIFEST}"))
}

//! The actions of a tunnel.

use std::collections::BTreeMap;

use anyhow::{Context as _, ensure};
use api::K0sControlPlane;
use api::records::{TUNNEL_MANIFEST, tunnel_secret};
use cluster_api::Cluster;
use cluster_api::names::{ANNOTATION_BLOCK_MOVE, SECRET_TYPE};
use jiff::Timestamp;
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt;
use pki::Usage;
use reconcile::{Key, ObjectId, Reconcile};
use serde_json::json;
use workload::TUNNEL_CLIENT;

use super::stored::{Action, TunnelRecord};
use super::{CLIENT_PAIR, SERVER, SERVER_PAIR, TOKEN, client, decide, for_users, object};
use crate::observed::Observed;
use crate::observed::annotations::TUNNEL;
use crate::{ControlPlanes, resources};

pub async fn act(
    controller: &ControlPlanes,
    reconcile: &Reconcile<K0sControlPlane>,
    (observed, cluster): (&Observed, &Cluster),
    action: &Action,
) -> anyhow::Result<bool> {
    let name = tunnel_secret(observed.cluster_name());
    match action {
        Action::WriteSecret(record) => {
            let found = reconcile::read_secret(&controller.client, observed.namespace(), &name).await?;
            let may_generate = decide::may_generate_credentials(observed);
            let mut secret = object::<Secret>(observed, &name, json!({}));
            // The type of a Secret that a user has created cannot be changed.
            secret.data["type"] =
                json!(found.as_ref().and_then(|it| it.type_.as_deref()).unwrap_or(SECRET_TYPE));
            secret.data["data"] =
                json!(data(found.unwrap_or_default(), record, may_generate, reconcile.now)?);
            secret.annotations_mut().insert(TUNNEL.to_owned(), json!(record).to_string());
            if record.detected || !record.server.has_dns_name() || !record.former.is_empty() {
                let why = "clients of the tunnel may not follow a move; set serverAddress to a DNS name, and wait for the rollout";
                secret.annotations_mut().insert(ANNOTATION_BLOCK_MOVE.to_owned(), why.to_owned());
            }
            reconcile.apply(&secret).await
        }
        Action::WriteKubeconfigs(action) => {
            let desired = for_users(observed, resources::desired_keys(observed, cluster));
            controller.keys.act(reconcile, &desired.context("the tunnel has no address")?, action).await
        }
        Action::CorrectClients(record) => {
            let pods = serde_json::from_value(client::deployment(record)["spec"]["template"].take())?;
            let workload = controller.workloads.of(&Key::of(cluster), false).await?.required()?;
            workload.set_tunnel_clients(pods).await.required()?;
            Ok(true)
        }
        Action::Remove(uid) => {
            if observed.is_initialized() {
                let workload = controller.workloads.of(&Key::of(cluster), false).await?.required()?;
                workload.delete_tunnel_client().await.required()?;
            }
            reconcile.delete(&ObjectId::of::<Secret>(observed.namespace(), &name), uid).await
        }
    }
}

/// The manifest is rendered again only for other settings, so that a new release gives all controllers the same one.
fn data(
    found: Secret,
    record: &TunnelRecord,
    may_generate: bool,
    now: Timestamp,
) -> anyhow::Result<BTreeMap<String, ByteString>> {
    let before =
        found.annotations().get(TUNNEL).and_then(|text| serde_json::from_str::<TunnelRecord>(text).ok());
    let kept = found.data.unwrap_or_default();
    let mut data = kept.clone();
    if !data.contains_key(TOKEN) {
        data.insert(TOKEN.to_owned(), ByteString(pki::generate_token()?.expose().into()));
    }
    for (keys, name, usage) in
        [(SERVER_PAIR, SERVER, Usage::Server), (CLIENT_PAIR, TUNNEL_CLIENT, Usage::Client)]
    {
        if !keys.iter().all(|key| data.contains_key(*key)) {
            let pair = pki::generate_pinned(name, usage, now)?;
            data.insert(keys[0].to_owned(), ByteString(pair.certificate.into()));
            data.insert(keys[1].to_owned(), ByteString(pair.key.expose().into()));
        }
    }
    ensure!(may_generate || data == kept, "the Secret of the tunnel has just lost its credentials");
    let is_current = data == kept && before.is_some_and(|before| before.digest() == record.digest());
    if !(is_current && data.contains_key(TUNNEL_MANIFEST)) {
        let manifest = client::manifest(record, &data)?;
        data.insert(TUNNEL_MANIFEST.to_owned(), ByteString(manifest.into()));
    }
    Ok(data)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tunnel::stored::example as record;

    fn secret(data: &BTreeMap<String, ByteString>) -> Secret {
        let mut secret = Secret { data: Some(data.clone()), ..Secret::default() };
        secret.annotations_mut().insert(TUNNEL.into(), json!(record(31700)).to_string());
        secret
    }

    #[test]
    fn credentials_are_generated_once_and_the_manifest_changes_only_with_its_settings() {
        let now = Timestamp::UNIX_EPOCH;
        let own_token = BTreeMap::from([(TOKEN.to_owned(), ByteString("mine".into()))]);
        assert!(data(secret(&own_token), &record(31700), false, now).is_err());
        let mut first = data(secret(&own_token), &record(31700), true, now).unwrap();
        assert_eq!(first[TOKEN], own_token[TOKEN]);
        let manifest = String::from_utf8(first[TUNNEL_MANIFEST].0.clone()).unwrap();
        assert!(manifest.contains("client.key") && !manifest.contains("server.key"), "{manifest}");

        first.insert(TUNNEL_MANIFEST.into(), ByteString("of another release".into()));
        assert_eq!(data(secret(&first), &record(31700), false, now).unwrap(), first);
        let mut moved = data(secret(&first), &record(31701), false, now).unwrap();
        assert!(String::from_utf8_lossy(&moved[TUNNEL_MANIFEST].0).contains("31701"));
        moved.insert(TUNNEL_MANIFEST.into(), first[TUNNEL_MANIFEST].clone());
        assert_eq!(moved, first);
    }
}

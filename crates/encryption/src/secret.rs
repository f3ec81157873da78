//! The key Secret. It has no owner, because garbage collection must not delete the keys of data that outlives its cluster.

use std::collections::BTreeMap;

use anyhow::{Context as _, anyhow, ensure};
use cluster_api::names::{LABEL_CLUSTER_NAME, LABEL_MOVE};
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use kube::{Client, ResourceExt as _};
use pki::{Keyring, KeyringFact};
use reconcile::{Effect, Guard, ObjectId, Reconcile, read_secret};
use serde_json::json;

use crate::change::{Change, restored};

/// Annotation of the key Secret: with `true`, no control plane deletes it, because data that needs it may have outlived
/// a cluster.
pub const KEEP: &str = "k0smotron.io/keep-encryption-keys";

/// The write that sets [`KEEP`].
pub fn keep<Action>(namespace: &str, cluster: &str, uid: &str) -> Effect<Action> {
    Effect::Patch {
        what: ObjectId::of::<Secret>(namespace, &secret_name(cluster)),
        guard: Guard::Uid(uid.to_owned()),
        patch: json!({"metadata": {"annotations": {KEEP: "true"}}}),
    }
}

/// Where the Secret is, in the namespace of the reconcile.
#[derive(Clone, Copy)]
pub struct Place<'a> {
    /// The cluster that has it.
    pub client: &'a Client,
    /// The name of the workload cluster.
    pub cluster: &'a str,
    /// `clusterctl move` must take it along.
    pub moves: bool,
}

/// The name of a cluster's key Secret.
pub fn secret_name(cluster: &str) -> String {
    format!("{cluster}-encryption")
}

/// The keyring of a cluster, if it has a usable one.
pub async fn read(client: &Client, namespace: &str, cluster: &str) -> anyhow::Result<Option<Keyring>> {
    Ok(read_secret(client, namespace, &secret_name(cluster)).await?.as_ref().and_then(parse))
}

/// Takes a step, if the keyring is still the `observed` one.
pub async fn write<K>(
    reconcile: &Reconcile<K>,
    place: Place<'_>,
    observed: Option<&KeyringFact>,
    change: Change,
) -> anyhow::Result<bool> {
    update(reconcile, place, |ring, key| {
        (ring.as_ref().map(Keyring::fact) == observed).then(|| change.apply(ring, key))
    })
    .await
}

/// Prepares the keyring for a Snapshot with the keys `sealed`. No API server may exist.
pub async fn restore<K>(
    reconcile: &Reconcile<K>,
    place: Place<'_>,
    sealed: Option<&Keyring>,
    desired: i32,
) -> anyhow::Result<bool> {
    update(reconcile, place, |ring, key| Some(restored(ring, sealed, desired, key))).await
}

async fn update<K>(
    reconcile: &Reconcile<K>,
    place: Place<'_>,
    change: impl FnOnce(Option<Keyring>, [u8; 32]) -> Option<Keyring>,
) -> anyhow::Result<bool> {
    let (namespace, name) = (&reconcile.key.namespace, secret_name(place.cluster));
    let found = read_secret(place.client, namespace, &name).await?;
    let ring = found.as_ref().and_then(parse);
    ensure!(found.is_some() == ring.is_some(), "Secret {name} has no usable keyring");
    let mut key = [0; 32];
    aws_lc_rs::rand::fill(&mut key).map_err(|_| anyhow!("no random key can be generated"))?;
    let ring = change(ring, key).with_context(|| format!("Secret {name} has changed meanwhile"))?;
    let data = BTreeMap::from(ring.data().map(|(entry, text)| (entry, ByteString(text.expose().to_vec()))));
    let mut labels = BTreeMap::from([(LABEL_CLUSTER_NAME, place.cluster)]);
    labels.extend(place.moves.then_some((LABEL_MOVE, "")));
    let metadata = json!({"name": name, "namespace": namespace, "labels": labels});
    let mut secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": data});
    let Some(found) = found else {
        return reconcile.create_new(&serde_json::from_value(secret)?).await.map(|()| true);
    };
    secret["metadata"]["resourceVersion"] = json!(found.resource_version());
    reconcile
        .patch(&ObjectId::of::<Secret>(namespace, &name), &found.uid().unwrap_or_default(), &secret)
        .await
}

fn parse(secret: &Secret) -> Option<Keyring> {
    let entry = |name: &str| Some(secret.data.as_ref()?.get(name)?.0.as_slice());
    Keyring::parse(entry(Keyring::CONFIG)?, entry(Keyring::ROTATION))
}

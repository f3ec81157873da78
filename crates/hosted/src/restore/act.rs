//! The parts of a restore and of new CAs that handle keys or reach the workload cluster.

use anyhow::Context as _;
use api::hosted::CertificateType;
use jiff::SignedDuration;
use kube::ResourceExt as _;
use pki::KeyKind;
use serde_json::json;
use snapshot_client::Opened;
use snapshot_jobs::{Request, Work};
use workload::{Reach, keys};

use super::phases::DesiredJob;
use super::{new_volume, request};
use crate::act::Actor;
use crate::join_token_request::is_revoked;
use crate::resources::inventory::Kind;
use crate::resources::{etcd, secrets};
use crate::storage::claims;
use crate::{certificates, preflight};

/// The Secret of a Job that a crash has left is used for so long. After that its URLs are signed again.
const FRESH: SignedDuration = SignedDuration::from_mins(1);

impl Actor<'_> {
    async fn open(&self, snapshot: &str) -> anyhow::Result<Opened> {
        let opened =
            self.hosted.management.snapshots.open(&self.observed.metadata.namespace, snapshot).await?;
        opened.map_err(anyhow::Error::msg)
    }

    pub(crate) async fn start_job(&self, job: &DesiredJob) -> anyhow::Result<bool> {
        let Self { hosted, reconcile, observed, desired, .. } = *self;
        // The cache of Jobs may not have been filled when it was observed.
        if hosted.snapshots().job(reconcile, &job.name).await?.is_some() {
            return Ok(false);
        }
        let (metadata, opened) = (&observed.metadata, self.open(&job.snapshot).await?);
        let image = hosted.management.snapshots.image().await?.map_err(anyhow::Error::msg)?;
        let model =
            json!({"metadata": {"labels": metadata.labels}, "spec": new_volume::set_spec(observed, desired)});
        let (file, claim, member) =
            (opened.file(), &claims::first_with_data(desired), &format!("{}-0", desired.names.etcd()));
        let peer_url = &format!("https://{member}.{}:2380", etcd::peers(desired));
        let work = if !job.fills {
            Work::Check { file, capacity: new_volume::capacity(observed, desired) }
        } else if desired.runs_etcd() {
            // With a token of its own, the new etcd refuses members of any former one.
            Work::FillEtcd { file, claim, member, peer_url, token: &job.name }
        } else {
            Work::FillSqlite { file, claim, path: "db/state.db" }
        };
        let objects = Request {
            name: &job.name,
            namespace: &metadata.namespace,
            owner: Some(metadata.owner(&job.name)),
            image: &image,
            etcd_image: &request::versions(observed, desired).1,
            placement: &hosted.management.snapshots.placement(model),
            store: &opened.store,
            signed_at: observed.now,
        }
        .build(&work);
        let left =
            hosted.read_secret(&metadata.namespace, &job.name).await?.and_then(|it| it.creation_timestamp());
        if left.is_some_and(|created| observed.now.duration_since(created.0) < FRESH) {
            return snapshot_client::create_job(reconcile, objects).await;
        }
        snapshot_client::start_job(reconcile, objects).await
    }

    pub(crate) async fn restore_keys(&self, snapshot: &str) -> anyhow::Result<bool> {
        let Self { reconcile, observed, desired, .. } = *self;
        let opened = self.open(snapshot).await?;
        for ca in request::missing_keys(observed, desired) {
            let pair = if request::is_copy(observed, snapshot) {
                keys::generate_cas([certificates::act::purpose(ca)], KeyKind::EcdsaP256, observed.now)
                    .await?
                    .into_iter()
                    .next()
            } else {
                keys::sealed_pair(&opened.keys, ca.as_str())
            };
            let pair = pair.context("the Snapshot has changed")?;
            reconcile.create_new(&secrets::ca(desired, ca, &pair)).await?;
        }
        if let Some(generation) = preflight::keys::generation(observed) {
            encryption::restore(reconcile, self.key_place(), opened.keyring.as_ref(), generation).await?;
        }
        Ok(true)
    }

    /// Deletes the join tokens that came back with a Snapshot. A workload cluster that does not answer is asked again.
    pub(crate) async fn revoke_old_tokens(&self) -> anyhow::Result<bool> {
        let Self { hosted, reconcile, observed, .. } = *self;
        let Reach::Yes(workload) = hosted.management.workloads.of(&reconcile.key, true).await? else {
            return Ok(false);
        };
        let Reach::Yes(tokens) = workload.tokens().await else { return Ok(false) };
        for token in tokens {
            if is_revoked(&hosted.management.requests, &reconcile.key, &token) {
                workload.delete_token(&token.id).await.required()?;
            }
        }
        let map = observed.data_map().context("the record is gone")?;
        let what = Kind::ConfigMap.id(&observed.metadata.namespace, &map.name);
        reconcile.patch(&what, &map.uid, &json!({"data": {"oldTokens": null}})).await
    }

    /// A workload cluster that does not answer yet is asked again, but a refusal is reported.
    pub(crate) async fn separate_copy(&self) -> anyhow::Result<bool> {
        let Self { hosted, reconcile, observed, desired, .. } = *self;
        let Reach::Yes(workload) = hosted.management.workloads.of(&reconcile.key, true).await? else {
            return Ok(false);
        };
        let map = observed.data_map().context("the record is gone")?;
        let copied_at =
            observed.data_record().and_then(|it| it.copied_at).context("the record has changed")?;
        let name = desired.certificate_secret(CertificateType::Ca);
        let (ca, _) = keys::read_ca(hosted.context.client(), &observed.metadata.namespace, &name).await?;
        if workload.uid().await.yes().is_none()
            || !workload.separate_from_original((copied_at, observed.now), &ca).await?
        {
            return Ok(false);
        }
        let what = Kind::ConfigMap.id(&observed.metadata.namespace, &map.name);
        reconcile.patch(&what, &map.uid, &json!({"data": {"copiedAt": null}})).await
    }
}

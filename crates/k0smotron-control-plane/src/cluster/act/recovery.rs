//! The parts of a restore and of new CAs that handle keys or reach the workload cluster.

use std::collections::BTreeMap;

use anyhow::Context as _;
use api::HostedCluster;
use api::backup::REPLACE_CAS;
use jiff::SignedDuration;
use kube::ResourceExt as _;
use pki::KeyKind;
use reconcile::Reconcile;
use serde_json::json;
use snapshot_access::Opened;
use snapshot_jobs::{Request, Work};
use workload::{Reach, keys};

use crate::cluster::clients::hosted::Hosted;
use crate::cluster::model::observed::Observed;
use crate::cluster::objects::inventory::Kind;
use crate::cluster::objects::{etcd, secrets};
use crate::cluster::rules::recovery::phases::WantedJob;
use crate::cluster::rules::recovery::{new_cas, new_volume, request};
use crate::cluster::rules::rotation;
use crate::cluster::rules::storage::claims;
use crate::cluster::situation::Situation;
use crate::join_token_request::is_revoked;

/// The Secret of a Job that a crash has left is used for so long. After that its URLs are signed again.
const FRESH: SignedDuration = SignedDuration::from_mins(1);

impl Hosted {
    async fn open(&self, seen: &Observed, snapshot: &str) -> anyhow::Result<Opened> {
        self.management.snapshots.open(&seen.origin.namespace, snapshot).await?.map_err(anyhow::Error::msg)
    }

    pub(super) async fn start_job(
        &self,
        reconcile: &Reconcile<HostedCluster>,
        Situation { seen, wanted, .. }: &Situation<'_>,
        job: &WantedJob,
    ) -> anyhow::Result<bool> {
        // The cache of Jobs may not have been filled when it was observed.
        if self.management.snapshots.job(reconcile, &job.name).await?.is_some() {
            return Ok(false);
        }
        let (origin, opened) = (&seen.origin, self.open(seen, &job.snapshot).await?);
        let image = self.management.snapshots.image().await?.map_err(anyhow::Error::msg)?;
        let pod = serde_json::from_value(new_volume::set_spec(seen, wanted)["template"]["spec"].take())?;
        let (file, claim, member) =
            (opened.file(), &claims::first_with_data(wanted), &format!("{}-0", wanted.names.etcd()));
        let peer_url = &format!("https://{member}.{}:2380", etcd::peers(wanted));
        let work = if !job.fills {
            Work::Check { file, capacity: new_volume::capacity(seen, wanted) }
        } else if wanted.runs_etcd() {
            // With a token of its own, the new etcd refuses members of any former one.
            Work::FillEtcd { file, claim, member, peer_url, token: &job.name }
        } else {
            Work::FillSqlite { file, claim, path: "db/state.db" }
        };
        let objects = Request {
            name: &job.name,
            namespace: &origin.namespace,
            labels: BTreeMap::new(),
            owner: Some(origin.owner(&job.name)),
            image: &image,
            etcd_image: &request::versions(seen, wanted).1,
            placement: &self.management.snapshots.placement(Some(&pod)),
            store: &opened.store,
            signed_at: seen.now,
        }
        .build(&work);
        let left =
            self.read_secret(&origin.namespace, &job.name).await?.and_then(|it| it.creation_timestamp());
        if left.is_some_and(|created| seen.now.duration_since(created.0) < FRESH) {
            return reconcile.create(&objects.job).await;
        }
        snapshot_access::start_job(reconcile, objects).await
    }

    pub(super) async fn restore_keys(
        &self,
        reconcile: &Reconcile<HostedCluster>,
        Situation { seen, wanted, .. }: &Situation<'_>,
        snapshot: &str,
    ) -> anyhow::Result<bool> {
        let opened = self.open(seen, snapshot).await?;
        for ca in request::missing_keys(seen, wanted) {
            let pair = keys::sealed_pair(&opened.keys, ca.as_str()).context("the Snapshot has changed")?;
            reconcile.create_new(&secrets::pair(wanted, &wanted.certificate_secret(ca), &pair, None)).await?;
        }
        if let Some(generation) = rotation::generation(seen) {
            encryption::restore(reconcile, self.key_place(reconcile), opened.keyring.as_ref(), generation)
                .await?;
        }
        Ok(true)
    }

    /// Deletes the join tokens that came back with a Snapshot. A workload cluster that does not answer is asked again.
    pub(super) async fn revoke_old_tokens(
        &self,
        reconcile: &Reconcile<HostedCluster>,
        seen: &Observed,
    ) -> anyhow::Result<bool> {
        let Reach::Yes(workload) = self.management.workloads.of(&reconcile.key, true).await? else {
            return Ok(false);
        };
        let Reach::Yes(tokens) = workload.tokens().await else { return Ok(false) };
        for token in tokens {
            if is_revoked(&self.management.requests, &reconcile.key, &token) {
                workload.delete_token(&token.id).await.required()?;
            }
        }
        let map = seen.data_map().context("the record is gone")?;
        let what = Kind::ConfigMap.id(&seen.origin.namespace, &map.name);
        reconcile.patch(&what, &map.uid, &json!({"data": {"oldTokens": null}})).await
    }
}

pub(super) async fn replace_cas(
    reconcile: &Reconcile<HostedCluster>,
    Situation { seen, wanted, .. }: &Situation<'_>,
) -> anyhow::Result<bool> {
    let mark = new_cas::confirmation(seen).context("the StatefulSet is gone")?;
    for ca in new_cas::outdated(seen, wanted) {
        for pair in keys::generate_cas([super::purpose(ca)], KeyKind::EcdsaP256, seen.now).await? {
            let mut secret = secrets::pair(wanted, &wanted.certificate_secret(ca), &pair, None);
            secret.annotations_mut().insert(REPLACE_CAS.to_owned(), mark.clone());
            super::write_secret(reconcile, seen, secret).await?;
        }
    }
    Ok(true)
}

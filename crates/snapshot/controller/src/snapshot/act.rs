//! The actions of the Snapshot controller. Secrets are read only here, so that no observation or plan contains them.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::Context as _;
use api::Snapshot;
use api::backup::S3;
use api::reasons::snapshot::ready::{JOB_FAILED, ROLE_UNAVAILABLE, SECRET_UNUSABLE};
use api::records::image_of;
use api::snapshot::{Database, FAILED, KEEP, PURGE, Stored, TAKEN_WITH};
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use kube::{Resource as _, ResourceExt as _};
use pki::Keyring;
use reconcile::{Holder, ObjectId, Reconcile, read_secret, read_value, without_slot};
use serde_json::{Value, json};
use snapshot_client::{Opened, remove_job, seal, start_job, unseal};
use snapshot_format::{Hidden, Identities, Keys, Pair, Store, manifest_path};
use snapshot_jobs::{Objects, Request, Source, Work};
use workload::KUBE_SYSTEM;

use super::decide::{Action, FOR_SPEC};
use super::observe::{self, Observed};
use super::record::{self, AttemptRecord, Stage};
use super::source::Found;
use super::{Refusal, Taker, hosting, keyring, node_job, remote_etcd};
use crate::retention;

/// Messages quote what stores and pods say, and stay in an annotation.
const LONGEST_FAILURE: usize = 2048;
/// A Snapshot that waits longer for an STS gives up its slot, so that those of other clusters go on.
const SLOW_STS: Duration = Duration::from_secs(1);
/// For so long after it was taken, a file in the bucket is not given up for want of a session.
const FOR_SESSION: Duration = Duration::from_mins(10);

struct Actor<'a> {
    taker: &'a Taker,
    reconcile: &'a Reconcile<Snapshot>,
    observed: &'a Observed,
    namespace: &'a str,
}

/// An error that another attempt would repeat fails the Snapshot, or its purge.
pub(super) async fn act(
    taker: &Taker,
    reconcile: &Reconcile<Snapshot>,
    observed: &Observed,
    action: &Action,
) -> anyhow::Result<bool> {
    let actor = Actor { taker, reconcile, observed, namespace: &reconcile.key.namespace };
    let (work, is_elsewhere) = (Box::pin(actor.act(action)), observed.hosting.is_some());
    let result = if is_elsewhere { without_slot(work).await } else { work.await };
    match result
        .as_ref()
        .err()
        .and_then(|error| refusal_in(error, is_elsewhere))
        .filter(|_| observed.snapshot.is_pending() || observed.snapshot.is_to_be_purged())
    {
        Some(refusal) => actor.fail(&refusal).await,
        None => result,
    }
}

fn refusal_in(error: &anyhow::Error, is_elsewhere: bool) -> Option<Refusal> {
    match error.chain().find_map(|cause| cause.downcast_ref()) {
        Some(kube::Error::Api(status)) if matches!(status.code, 400 | 403 | 422) => {
            let remedy = if is_elsewhere {
                "check the quotas and policies of the namespace in the hosting cluster, and the roles of its kubeconfig"
            } else {
                "check the quotas and policies of the namespace, and the roles of the manager"
            };
            Some(Refusal(JOB_FAILED, format!("{error}: {}; {remedy}", status.message)))
        }
        _ => error.downcast_ref().cloned(),
    }
}

fn unusable(why: String) -> Refusal {
    Refusal(SECRET_UNUSABLE, why)
}

impl Actor<'_> {
    async fn act(&self, action: &Action) -> anyhow::Result<bool> {
        let Self { taker, reconcile, observed, namespace } = *self;
        let secret = ObjectId::of::<Secret>(namespace, &record::name(&observed.snapshot));
        match action {
            Action::Begin(record) => self.begin(record).await,
            Action::StartJob(stage) => self.start(*stage).await,
            Action::Advance(record) => {
                let body = self.advanced(record).await?;
                let changed = reconcile.patch(&secret, &self.record()?.1, &body).await?;
                self.leave_node().await?;
                Ok(changed)
            }
            Action::Complete => {
                let (stored, snapshots) = (self.with_keys().await?, &taker.backups.snapshots);
                let with =
                    snapshots.fingerprint(namespace, &stored.s3, &stored.encryption_secret_name).await?;
                let annotations = json!({TAKEN_WITH: with.unwrap_or_default()});
                self.patch(json!({"metadata": {"annotations": annotations}, "spec": {"stored": stored}}))
                    .await
            }
            Action::Keep => self.patch(json!({"metadata": {"annotations": {KEEP: "true"}}})).await,
            Action::Fail(refusal) => self.fail(refusal).await,
            Action::RemoveJob(stage) => self.remove(*stage).await,
            Action::RemoveRecord => {
                self.leave_node().await?;
                reconcile.delete(&secret, &self.record()?.1).await
            }
        }
    }

    async fn begin(&self, record: &AttemptRecord) -> anyhow::Result<bool> {
        let identities = self.identities(&record.draft).await?;
        let ring = self.keyring().await?;
        match keyring::check(self.observed, ring.as_ref(), ring.as_ref()) {
            Err(_) if self.observed.now < self.observed.snapshot.time() + FOR_SPEC => return Ok(false),
            result => result?,
        }
        let mut cluster = BTreeMap::new();
        for (purpose, name) in &self.database()?.keys {
            let secret = read_secret(self.observed.place(self.taker)?.client(), self.namespace, name).await?;
            let mut data = secret.and_then(|secret| secret.data).unwrap_or_default();
            let mut text = |key: &str| String::from_utf8(data.remove(key)?.0).ok();
            let (public, private) = text("tls.crt").zip(text("tls.key")).ok_or_else(|| {
                unusable(format!(
                    "Secret {name} lacks tls.crt or tls.key, which a restore needs; add both in PEM"
                ))
            })?;
            cluster.insert(purpose.as_str().to_owned(), Pair { public, private: Hidden::new(private) });
        }
        let file = identities.file_key(&self.observed.snapshot.uid().unwrap_or_default());
        let (name, mut record) = (&self.reconcile.key.name, record.clone());
        let sealed = file.and_then(|file| {
            seal(&identities, name, &mut record.draft, &Keys { file, cluster }, ring.as_ref())
        });
        let sealed = sealed.map_err(|failure| unusable(failure.to_string()))?;
        self.reconcile.create(&record.secret(&self.observed.snapshot, sealed)).await
    }

    /// The checksum and the keys that are sealed for it are recorded in one write.
    async fn advanced(&self, next: &AttemptRecord) -> anyhow::Result<Value> {
        if next.draft.sha256 == self.record()?.0.draft.sha256 {
            return Ok(next.body());
        }
        let (name, stored, mut next) = (&self.reconcile.key.name, self.with_keys().await?, next.clone());
        let identities = self.identities(&stored).await?;
        let (keys, before) =
            unseal(&identities, name, &stored).map_err(|failure| unusable(failure.to_string()))?;
        let ring = self.keyring().await?;
        keyring::check(self.observed, before.as_ref(), ring.as_ref())?;
        let sealed = seal(&identities, name, &mut next.draft, &keys, ring.as_ref());
        let sealed = sealed.map_err(|failure| unusable(failure.to_string()))?;
        let mut body = next.body();
        body["data"][record::FINAL_KEYS] = json!(ByteString(sealed.into_bytes()));
        Ok(body)
    }

    async fn start(&self, stage: Stage) -> anyhow::Result<bool> {
        let snapshot = &self.observed.snapshot;
        if stage == Stage::DeleteFiles {
            let stored = snapshot.spec.stored.as_ref().context("there is no file")?;
            // A purge needs no cluster, and also reaches the files in a former store.
            let (s3, path) = if snapshot.is_to_be_purged() {
                (&stored.s3, stored.path.clone())
            } else {
                let backup = self.observed.subject.as_ref().and_then(|subject| subject.backup.as_ref());
                let backup = backup.context("there is no spec.backup")?;
                (
                    &backup.s3,
                    retention::present_path(backup, stored).context("the file is in another folder")?,
                )
            };
            let store = self.store(s3).await?;
            // The manifest goes first, so that none in the bucket names a missing file.
            let paths = [manifest_path(&path), path];
            return self
                .launch(stage, self.job(stage, stored, &store, &Work::Delete { paths: &paths }).await?)
                .await;
        }
        let stored = self.with_keys().await?;
        let identities = self.identities(&stored).await?;
        let (keys, keyring) = unseal(&identities, &snapshot.name_any(), &stored)
            .map_err(|failure| unusable(failure.to_string()))?;
        let store = self.store(&stored.s3).await?;
        let store =
            if self.record()?.0.refused_job.is_some() { store.without_conditional_writes() } else { store };
        let (recipient, manifest) = (identities.recipient(), record::manifest(snapshot, &stored)?);
        let opened = Opened { stored, store, keys, keyring };
        let path = &opened.stored.path;
        let work = match stage {
            Stage::ReadBack => Work::ReadBack { file: opened.file() },
            Stage::StoreManifest => Work::StoreManifest { path, manifest: &manifest },
            _ => Work::Take {
                source: self.database()?.source.clone(),
                path,
                key: &opened.keys.file,
                recipient: &recipient,
            },
        };
        let mut objects = self.job(stage, &opened.stored, &opened.store, &work).await?;
        if matches!(work, Work::Take { source: Source::RemoteEtcd { .. }, .. }) {
            let ca = opened.keys.cluster.get("etcd").context("the record has no etcd CA")?;
            let client = remote_etcd::client(ca, self.observed.now)
                .map_err(|why| unusable(format!("The etcd CA: {why}")))?;
            objects.add_etcd_client(ca.public.as_bytes(), client.certificate.as_bytes(), client.key.expose());
        }
        self.launch(stage, objects).await
    }

    async fn job(
        &self,
        stage: Stage,
        stored: &Stored,
        store: &Store,
        work: &Work<'_>,
    ) -> anyhow::Result<Objects> {
        let (snapshot, backups) = (&self.observed.snapshot, &self.taker.backups);
        let set = match &self.observed.subject {
            Some(subject) => {
                observe::stateful_set(self.observed.place(self.taker)?, subject, stored.storage).await?
            }
            None => None,
        };
        let is_here = stage != Stage::TakeOnNode;
        let labels = self.observed.subject.as_ref().filter(|_| is_here).map(|subject| &subject.labels);
        let model = set.map_or_else(|| json!({"metadata": {"labels": labels}}), |set| json!(set));
        let has_etcd = stored.storage == Database::Etcd;
        let etcd_image = image_of(&model["spec"]["template"]).filter(|_| has_etcd).map(str::to_owned);
        let image = backups.snapshots.image().await?.map_err(|why| Refusal(JOB_FAILED, why))?;
        let placement = match self.observed.place(self.taker) {
            Ok(place) if is_here => backups.snapshots.placement_in(place, self.namespace, model).await,
            _ => backups.snapshots.placement(model),
        };
        let request = Request {
            name: &stage.job(snapshot),
            namespace: if is_here { self.namespace } else { KUBE_SYSTEM },
            owner: snapshot.controller_owner_ref(&()).filter(|_| is_here),
            image: &image,
            etcd_image: etcd_image.as_ref().unwrap_or(&backups.options.etcd_image),
            placement: &placement,
            store,
            signed_at: self.observed.now,
        };
        Ok(request.build(work))
    }

    async fn launch(&self, stage: Stage, objects: Objects) -> anyhow::Result<bool> {
        if stage == Stage::TakeOnNode {
            node_job::start(&self.taker.backups.options.workloads, self.reconcile, objects).await
        } else if let Some(place) = self.observed.hosting_place() {
            hosting::start(place, self.reconcile, objects).await
        } else {
            start_job(self.reconcile, objects).await
        }
    }

    async fn leave_node(&self) -> anyhow::Result<()> {
        if self.record()?.0.stage == Stage::TakeOnNode {
            node_job::remove(&self.taker.backups.options.workloads, self.reconcile).await?;
        }
        Ok(())
    }

    async fn fail(&self, refusal: &Refusal) -> anyhow::Result<bool> {
        let text = cluster_api::shortened(&refusal.to_string(), LONGEST_FAILURE);
        // The next request for a purge must not meet the Job of this one.
        if self.observed.job(Stage::DeleteFiles).is_some() {
            self.remove(Stage::DeleteFiles).await?;
        }
        let key = if self.observed.snapshot.is_pending() { FAILED } else { PURGE };
        self.patch(json!({"metadata": {"annotations": {key: text}}})).await
    }

    async fn remove(&self, stage: Stage) -> anyhow::Result<bool> {
        let job = self.observed.job(stage).context("there is no Job")?;
        let (place, name) = (self.observed.place(self.taker)?, stage.job(&self.observed.snapshot));
        remove_job(place.client(), &self.reconcile.in_cluster(place), &name, &job.uid).await
    }

    async fn patch(&self, patch: Value) -> anyhow::Result<bool> {
        let what = ObjectId::of::<Snapshot>(self.namespace, &self.reconcile.key.name);
        self.reconcile.patch(&what, &self.observed.snapshot.uid().unwrap_or_default(), &patch).await
    }

    /// The draft of the record with its `sealedKeys`.
    async fn with_keys(&self) -> anyhow::Result<Stored> {
        let (client, name) = (self.taker.context.client(), record::name(&self.observed.snapshot));
        let key =
            if self.record()?.0.draft.sha256.is_empty() { record::SEALED_KEYS } else { record::FINAL_KEYS };
        let sealed = read_value(client, Holder::Secret, self.namespace, &name, key).await?;
        let sealed = sealed.map_err(|what| unusable(format!("{what} was deleted; create a new Snapshot")))?;
        Ok(Stored { sealed_keys: String::from_utf8(sealed)?.into(), ..self.record()?.0.draft.clone() })
    }

    async fn store(&self, s3: &S3) -> anyhow::Result<Store> {
        let snapshots = &self.taker.backups.snapshots;
        let store = snapshots.store(self.namespace, s3).await?.map_err(unusable)?;
        let mut asked = Box::pin(snapshots.with_session(self.namespace, store));
        let store = if let Ok(answer) = tokio::time::timeout(SLOW_STS, &mut asked).await {
            answer
        } else {
            self.taker.slots.release(&self.reconcile.key);
            asked.await
        };
        let record = self.observed.record.as_ref().map(|(record, _)| record);
        let is_uploaded = record.is_some_and(|it| matches!(it.stage, Stage::ReadBack | Stage::StoreManifest));
        let taken_at = record.and_then(|it| it.draft.taken_at.as_ref());
        let waits = is_uploaded && taken_at.is_some_and(|at| self.observed.now < at.0 + FOR_SESSION);
        store.map_err(|why| {
            self.taker.slots.release(&self.reconcile.key);
            if waits { anyhow::Error::msg(why) } else { Refusal(ROLE_UNAVAILABLE, why).into() }
        })
    }

    async fn identities(&self, stored: &Stored) -> anyhow::Result<Identities> {
        let snapshots = &self.taker.backups.snapshots;
        Ok(snapshots.identities(self.namespace, &stored.encryption_secret_name).await?.map_err(unusable)?)
    }

    async fn keyring(&self) -> anyhow::Result<Option<Keyring>> {
        encryption::read(
            self.observed.place(self.taker)?.client(),
            self.namespace,
            &self.observed.snapshot.spec.cluster_name,
        )
        .await
    }

    fn record(&self) -> anyhow::Result<&(AttemptRecord, String)> {
        self.observed.record.as_ref().context("there is no record")
    }

    fn database(&self) -> anyhow::Result<&Found> {
        self.observed.database.iter().flatten().next().context("the database was not found")
    }
}

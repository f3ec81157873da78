//! Snapshots and the Jobs that restore them. Sealed keys are read only while a restore runs.

use std::collections::{BTreeMap, BTreeSet};

use api::HostedCluster;
use api::reasons::snapshot::backup_ready;
use cluster_api::names::{LABEL_CLUSTER_NAME, LABEL_MOVE};
use k8s_openapi::api::core::v1::Secret;
use kube::{Api, ResourceExt as _};
use reconcile::{Condition, Reads};
use snapshot_jobs::Outcome;
use workload::keys::sealed_digest;

use super::facts::JobFact;
use super::request;
use crate::clients::lookups::has_control_plane;
use crate::desired::{pod_security, validation};
use crate::observe::Reader;
use crate::observed::Observed;
use crate::observed::data_record::DataPhase;
use crate::resources::inventory;

/// The Secrets that the target of a move needs, if clusterctl moves this cluster at all.
pub(crate) fn secrets_to_move(cluster: &HostedCluster, observed: &Observed) -> Option<BTreeSet<String>> {
    let data_moves = has_control_plane(cluster) && observed.spec.hosting_kubeconfig().is_none();
    let backup = observed.spec.backup.as_ref().filter(|it| data_moves && it.errors().is_empty())?;
    let names = match observed.saved_as().and_then(|name| observed.stored(name)) {
        Some(stored) => [&stored.encryption_secret_name, &stored.s3.secret_name],
        None => [&backup.encryption_secret_name, &backup.s3.secret_name],
    };
    Some(names.into_iter().filter(|name| reconcile::is_object_name(name)).cloned().collect())
}

impl Reader<'_> {
    pub(crate) async fn read_restore(&self, observed: &mut Observed) -> anyhow::Result<()> {
        let (snapshots, key) = (&self.hosted.management.snapshots, &self.reconcile.key);
        let data_id = observed.data_record().map(|record| record.id.clone());
        observed.restore.backup_ready =
            snapshots.backup_ready(&*self.reconcile.object, data_id.as_deref()).await;
        if observed.data_record().is_none() && !inventory::needs_data_record(&observed.spec) {
            return Ok(());
        }
        self.remember(|memory| memory.data_id = data_id);
        let mut owners = self.reconcile.object.owner_references().iter();
        observed.restore.owner =
            owners.find(|it| it.kind == "K0smotronControlPlane").map(|it| it.name.clone());
        let record = observed.data_record().cloned().unwrap_or_default();
        let asked = observed.spec.snapshot_to_restore().map(str::to_owned);
        // This Snapshot has the former endpoint for the message about spec.restore, and the version for the upgrade check.
        let moved_with = record.moved_with.filter(|_| asked.is_some() || observed.status.version.is_none());
        for name in [asked.clone(), record.snapshot, record.final_snapshot, moved_with].into_iter().flatten()
        {
            match snapshots.get(self.reconcile, &name).await {
                // A cluster that runs is maintained even if Snapshots cannot be read, which BackupReady reports.
                Err(_) if record.phase == DataPhase::Serving => {}
                found => observed.restore.snapshots.extend(found?.map(|it| (name, it))),
            }
        }
        observed.restore.newest = snapshots.newest(&key.namespace, &key.name).await.map(|it| it.name_any());
        observed.restore.passed_over = snapshots.passed_over(&*self.reconcile.object).await;
        let may_begin = request::keeps_down(observed);
        let snapshot = asked.as_ref().and_then(|name| observed.restore.snapshots.get(name));
        observed.restore.has_twin =
            asked.filter(|_| may_begin).and_then(|name| observed.stored(&name)).is_some_and(|stored| {
                let records = self.hosted.data_records(&stored.data_id);
                records.iter().any(|map| observed.data_map().is_none_or(|own| own.uid != map.uid()))
                    || snapshot.is_some_and(|it| self.hosted.has_distant_twin(key, it))
            });
        let missing_right = self.read_rights(observed).await;
        if !observed.restore.jobs_are_forbidden {
            self.read_jobs(observed).await?;
        }
        self.read_move(observed).await?;
        let target = request::target(observed).filter(|_| validation::desired(observed).is_ok());
        if let Some(name) = target.filter(|name| observed.stored(name).is_some()) {
            let opened = snapshots.image().await?.and(snapshots.open(&key.namespace, name).await?);
            let opened = missing_right.map_or(opened, Err);
            observed.restore.keyring =
                opened.as_ref().ok().and_then(|it| Some(it.keyring.as_ref()?.fact().clone()));
            observed.restore.keys = Some(opened.map(|opened| {
                let digest = |ca: &String| Some((ca.clone(), sealed_digest(&opened.keys, ca)?));
                opened.keys.cluster.keys().filter_map(digest).collect()
            }));
        }
        Ok(())
    }

    pub(crate) async fn read_before(&self, observed: &mut Observed) {
        let snapshots = &self.hosted.management.snapshots;
        observed.restore.before =
            snapshots.before(&*self.reconcile.object, observed.spec.backup.as_ref()).await;
    }

    pub(crate) async fn read_pending_snapshot(&self, observed: &mut Observed) -> anyhow::Result<()> {
        let rotates = |ring: &pki::KeyringFact| {
            !ring.rewritten || observed.spec.key_generation() > Some(ring.generation)
        };
        let waits = observed.keyring().is_some_and(rotates) || pod_security::hands_over_sqlite(observed);
        if waits && (observed.spec.backup.is_some() || observed.data_record().is_some()) {
            observed.restore.pending =
                self.hosted.management.snapshots.pending(self.reconcile, &self.reconcile.key.name).await?;
        }
        Ok(())
    }

    /// The right that the kubeconfig of a hosting cluster lacks. All but backups and restores work without it (H-130).
    async fn read_rights(&self, observed: &mut Observed) -> Option<String> {
        self.hosted.remote.as_ref()?;
        let snapshots = self.hosted.snapshots();
        let Some(why) = snapshots.missing_right_to_watch().await else {
            request::target(observed)?;
            return snapshots.missing_right_to_restore(&observed.metadata.namespace).await;
        };
        observed.restore.jobs_are_forbidden = true;
        if let Some(condition) = &mut observed.restore.backup_ready {
            *condition = Condition::new(backup_ready::TYPE, false, backup_ready::SNAPSHOTS_UNAVAILABLE, &why);
        }
        Some(why)
    }

    async fn read_jobs(&self, observed: &mut Observed) -> anyhow::Result<()> {
        let (snapshots, key) = (self.hosted.snapshots(), &self.reconcile.key);
        let owner = observed.metadata.root_owner.as_ref().unwrap_or(&observed.metadata.uid);
        let (known, mut failed) = (self.remember(|memory| memory.failed_jobs.clone()), BTreeMap::new());
        for name in snapshots.job_names(&key.namespace, owner) {
            let Some(job) = snapshots.job(self.reconcile, &name).await? else { continue };
            let failed_since = matches!(job.outcome, Outcome::Failed(_))
                .then(|| known.get(&job.uid).copied().unwrap_or(observed.now));
            failed.extend(failed_since.map(|since| (job.uid.clone(), since)));
            observed.restore.jobs.push(JobFact { name, uid: job.uid, outcome: job.outcome, failed_since });
        }
        self.remember(|memory| memory.failed_jobs = failed);
        Ok(())
    }

    async fn read_move(&self, observed: &mut Observed) -> anyhow::Result<()> {
        let (client, namespace) = (self.hosted.management.context.client(), &self.reconcile.key.namespace);
        let Some(names) = secrets_to_move(&self.reconcile.object, observed) else { return Ok(()) };
        let unmovable = observed.restore.unmovable.insert(Vec::new());
        for name in names {
            let found = Api::<Secret>::namespaced(client.clone(), namespace).get_metadata_opt(&name).await?;
            unmovable.extend(found.is_none_or(|it| !it.labels().contains_key(LABEL_MOVE)).then_some(name));
        }
        // clusterctl creates the record after this Cluster, and copies it after the pause.
        let is_critical = observed
            .data_record()
            .is_none_or(|record| record.phase == DataPhase::Stopped && self.reconcile.reads == Reads::Live);
        if let Some(name) = observed.metadata.labels.get(LABEL_CLUSTER_NAME).filter(|_| is_critical) {
            let cluster =
                Api::<cluster_api::Cluster>::namespaced(client.clone(), namespace).get_opt(name).await?;
            observed.restore.is_paused = cluster.is_some_and(|it| it.spec.paused == Some(true));
        }
        Ok(())
    }
}

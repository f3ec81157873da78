//! The bucket, the Snapshots that are taken into it, the Jobs that restore them, and `clusterctl move`.

use std::collections::BTreeMap;

use api::snapshot::{FAILED, Stored};
use api::{HostedCluster, Snapshot};
use jiff::Timestamp;
use kube::ResourceExt as _;
use pki::Keyring;
use snapshot_client::ControlPlane as _;
use snapshot_format::{Cause, Failure, Report};
use snapshot_jobs::Outcome;

use super::database::{Data, Etcd, Volume};
use super::kubernetes::bind;
use super::manager::Manager;
use super::world::World;
use crate::etcd::facts::Member;
use crate::observed::Observed;
use crate::observed::data_record::DataPhase;
use crate::restore::phases::DesiredJob;
use crate::tests::world::exposed;

#[derive(Clone)]
pub struct File {
    pub data: Data,
    pub keyring: Option<Keyring>,
    pub cas: BTreeMap<String, String>,
}

#[derive(Clone, Default)]
pub struct Bucket {
    pub files: BTreeMap<String, File>,
    pub outage_ends: Timestamp,
    /// The Jobs of restores, and when they end.
    pub jobs: BTreeMap<String, (DesiredJob, Timestamp)>,
    /// The data that is being uploaded, and when that ends.
    uploads: BTreeMap<String, (Data, Timestamp)>,
}

impl World {
    pub fn request_snapshot(&mut self, name: &str) -> bool {
        let mut snapshot = Snapshot::new(name, api::SnapshotSpec::default());
        snapshot.metadata.creation_timestamp = Some(self.api.now.into());
        let is_new = !self.api.restore.snapshots.contains_key(name);
        self.api.restore.snapshots.entry(name.to_owned()).or_insert(snapshot);
        is_new
    }

    pub fn run_snapshots(&mut self) {
        let pending = self.api.restore.snapshots.values().filter(|it| it.is_pending());
        for mut snapshot in pending.cloned().collect::<Vec<_>>() {
            match self.take(&snapshot) {
                Ok(None) => continue,
                Ok(stored) => {
                    self.report_ready(&mut snapshot);
                    (snapshot.spec.stored, self.api.restore.newest) = (stored, Some(snapshot.name_any()));
                }
                Err(why) => {
                    snapshot.annotations_mut().insert(FAILED.to_owned(), format!("JobFailed: {why}"));
                }
            }
            self.trace(|| format!("    Snapshot {}: {:?}", snapshot.name_any(), snapshot.failure()));
            self.api.restore.snapshots.insert(snapshot.name_any(), snapshot);
            self.changed();
        }
        let now = self.api.now;
        for (name, (job, _)) in
            self.bucket.jobs.extract_if(.., |_, (_, ends)| *ends <= now).collect::<Vec<_>>()
        {
            let fact = self.api.restore.jobs.iter_mut().find(|it| it.name == name).unwrap();
            fact.outcome = Outcome::Done(Report::default());
            if now < self.bucket.outage_ends {
                (fact.outcome, fact.failed_since) =
                    (Outcome::Failed(Failure::new(Cause::AccessDenied, "the bucket refuses")), Some(now));
            } else if job.fills {
                self.fill_volume(&job.snapshot);
            }
            self.changed();
        }
    }

    fn take(&mut self, snapshot: &Snapshot) -> Result<Option<Stored>, &'static str> {
        let name = snapshot.name_any();
        let Some((data, ends)) = self.bucket.uploads.get(&name).cloned() else {
            let cluster = HostedCluster {
                status: Some(self.api.status.clone()),
                ..HostedCluster::new("one", self.api.spec.clone())
            };
            let is_final = name.contains("-final-") || name.contains("-before-deletion-");
            if !is_final && cluster.hibernates() {
                return Err("the cluster is hibernated");
            }
            match self.readable().filter(|_| is_final || self.api.data_phase() == DataPhase::Serving) {
                Some(data) => {
                    self.bucket.uploads.insert(name, (data, self.after(self.choose("upload", &[5, 15, 90]))));
                }
                None if snapshot.time() <= self.after(-600) => return Err("the database cannot be read"),
                None => {}
            }
            return Ok(None);
        };
        if self.api.now < self.bucket.outage_ends {
            return Err("the bucket refuses the upload");
        } else if self.api.now < ends {
            return Ok(None);
        }
        self.api.secret("one-proxy").ok_or("a CA is missing")?;
        let sealed = self.keyring.clone().unwrap_or_else(Keyring::plain);
        self.require(data.keys.iter().all(|key| sealed.fact().names.contains(key)), "a Snapshot lacks a key");
        let digest = |ca: &str| {
            Some((ca.to_owned(), self.api.secret(&format!("one-{ca}"))?.fact.certificate.clone()?))
        };
        let cas = snapshot_format::PURPOSES.into_iter().filter_map(digest).collect();
        let stored = Stored {
            storage: self.api.spec.backup_source().unwrap(),
            version: self
                .api
                .status
                .version
                .clone()
                .ok_or("the control plane has not reported its version")?,
            etcd_prefix: self.has_etcd().then(|| "one".to_owned()),
            data_id: "uid-1".to_owned(),
            size: i64::try_from((data.objects + data.history) << 20).unwrap(),
            ..Stored::default()
        };
        self.bucket.files.insert(name, File { data, keyring: self.keyring.clone(), cas });
        Ok(Some(stored))
    }

    /// etcd is read over the network, even without a quorum. For sqlite, a Job mounts the PVC.
    fn readable(&self) -> Option<Data> {
        if self.has_etcd() {
            return self.data().cloned();
        }
        let claim =
            self.api.claims.first().filter(|claim| !claim.deleting && !self.dead_nodes.contains_key(&0))?;
        Some(self.volumes.get(&claim.uid)?.data.clone())
    }

    fn fill_volume(&mut self, snapshot: &str) {
        let Some(claim) = self.api.claims.iter_mut().find(|it| it.ordinal() == Some(0) && !it.deleting)
        else {
            return;
        };
        bind(&mut claim.fact);
        let (uid, data) =
            (claim.uid.clone(), self.bucket.files.get(snapshot).map_or_default(|it| it.data.clone()));
        if self.user.confirmed.get(snapshot) == Some(&self.user.restores) {
            self.acknowledged = data.last_write;
        }
        let name = if self.has_etcd() { "kmc-one-etcd-0" } else { "kmc-one-0" };
        let (member, id) = (Member { started: true, ..self.new_member(name, false) }, self.number());
        self.volumes.insert(uid, Volume { database: id, member: member.id.clone(), data, file_size: 0 });
        self.etcd = Etcd { id, members: vec![member], has_alarm: false };
    }

    /// Secrets, ConfigMaps and Snapshots arrive under a new Cluster in the other management cluster.
    pub fn move_cluster(&mut self) {
        self.require(self.processes.is_empty(), "two databases serve one cluster");
        let Observed {
            now,
            mut metadata,
            spec,
            errors,
            mut secrets,
            mut config_maps,
            mut restore,
            claims,
            ..
        } = self.api.clone();
        metadata.uid = format!("moved-{}", self.number());
        let owners = secrets
            .iter_mut()
            .map(|it| &mut it.controller)
            .chain(config_maps.iter_mut().map(|it| &mut it.controller));
        owners.flatten().for_each(|owner| owner.clone_from(&metadata.uid));
        restore.jobs.clear();
        self.bucket.jobs.clear();
        self.applied.clear();
        let (claims, created) = (std::mem::replace(&mut self.left_behind, claims), Some(now));
        self.api = exposed(Observed {
            now,
            metadata,
            created,
            spec,
            errors,
            secrets,
            config_maps,
            claims,
            restore,
            ..Observed::default()
        });
        self.manager = Manager::default();
    }
}

//! A cluster with volumes that hold writes, a bucket, and a second management cluster to move to.

use std::collections::{BTreeMap, BTreeSet};

use api::snapshot::{FAILED, Stored};
use k0s::quorum;
use kube::ResourceExt as _;
use snapshot_format::{Cause, Failure, Report};
use snapshot_jobs::Outcome;

use crate::observed::Observed;
use crate::observed::facts::{Object, PodFact, PvcFact};
use crate::observed::members_record::MembersRecord;
use crate::restore::phases::DesiredJob;
use crate::tests::settled::settled;
use crate::tests::world::{exposed, named};

pub const ON_CLAIM: &str = "version: v1.36.3+k0s.2\nstorage: {type: kine}\npersistence: {type: pvc, \
    persistentVolumeClaim: {spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}}";
pub const BACKUP: &str = "backup: {encryptionSecretName: key, s3: {bucket: b, secretName: s3}}";

pub type Writes = BTreeSet<u32>;

/// What a volume holds. Each restore creates another database.
#[derive(Clone, Default)]
pub struct Content {
    pub database: u32,
    pub writes: Writes,
}

#[derive(Clone, Default)]
pub struct World {
    pub observed: Observed,
    /// The PVCs that a move has left in the other management cluster.
    pub left_behind: Vec<Object<PvcFact>>,
    /// By the uid of their PVC.
    pub volumes: BTreeMap<String, Content>,
    pub is_bucket_full: bool,
    pub bucket: BTreeMap<String, Writes>,
    pub jobs: BTreeMap<String, DesiredJob>,
    /// The database that each pod has opened, by the uid of the pod.
    opened: BTreeMap<String, u32>,
    /// The pods on nodes that do not answer. They neither get Ready nor end.
    pub cut_off: BTreeSet<String>,
    /// What clients must find.
    pub acknowledged: Writes,
    /// The Snapshots to which a user has agreed to go back.
    pub confirmed: BTreeSet<String>,
    pub violation: Option<&'static str>,
    counter: u32,
}

impl World {
    /// A cluster that serves, with the Snapshot `old` and a later write.
    pub fn new(spec: &str) -> Self {
        let mut world = Self { observed: settled(&format!("{spec}\n{BACKUP}")), ..Self::default() };
        world.observed.restore.unmovable = Some(Vec::new());
        if world.observed.claims.is_empty() {
            world.observed.claims.push(named(&world.observed, "kmc-one-kmc-one-0", bound()));
        }
        world.volumes = world.observed.claims.iter().map(|it| (it.uid.clone(), Content::default())).collect();
        world.rounds(2);
        world.request("old");
        world.finish_work(true);
        world.write();
        world
    }

    pub fn number(&mut self) -> u32 {
        self.counter += 1;
        self.counter
    }

    pub fn require(&mut self, holds: bool, otherwise: &'static str) {
        self.violation = self.violation.or((!holds).then_some(otherwise));
    }

    /// Nothing goes wrong for a while.
    pub fn rounds(&mut self, count: usize) {
        for _ in 0..count {
            self.reconcile(usize::MAX);
            self.kubernetes();
            self.finish_work(true);
        }
    }

    pub fn hibernate(&mut self, yes: bool) {
        self.observed.spec.hibernate = Some(yes);
        self.rounds(14);
    }

    pub fn old(&mut self) -> &mut Stored {
        self.observed.restore.snapshots.get_mut("old").unwrap().spec.stored.as_mut().unwrap()
    }

    pub fn new_claim(&mut self, name: &str) -> Object<PvcFact> {
        let (uid, labels) = (self.number().to_string(), [("cluster".to_owned(), "one".to_owned())].into());
        Object { uid, labels, ..named(&self.observed, name, bound()) }
    }

    fn volume_of(&self, pod: &str) -> Option<String> {
        self.observed.claims.iter().find(|claim| claim.name.ends_with(pod)).map(|claim| claim.uid.clone())
    }

    fn content_of(&self, pod: &Object<PodFact>) -> Option<&Content> {
        self.volumes.get(&self.volume_of(&pod.name)?).filter(|_| !self.cut_off.contains(&pod.name))
    }

    fn database_pods(&self) -> &[Object<PodFact>] {
        if self.observed.storage().runs_etcd() { &self.observed.etcd_pods } else { &self.observed.pods }
    }

    /// The most advanced copy that a pod has, and whether enough pods have one.
    fn reachable(&self) -> Option<(Content, bool)> {
        let all: Vec<_> = self.database_pods().iter().filter_map(|pod| self.content_of(pod)).collect();
        let newest = *all.iter().max_by_key(|it| it.writes.len())?;
        let record =
            self.observed.config_maps.iter().find_map(|map| MembersRecord::parse(map.fact.members.as_ref()?));
        Some((newest.clone(), all.len() >= quorum(record.map_or(1, |it| it.members.len()))))
    }

    /// StatefulSets get their pods, and those with data become Ready.
    pub fn kubernetes(&mut self) {
        for set in self.observed.sets().cloned().collect::<Vec<_>>() {
            let is_etcd = set.name.ends_with("-etcd");
            let mut pods = if is_etcd { self.observed.etcd_pods.clone() } else { self.observed.pods.clone() };
            pods.retain(|pod| pod.ordinal() < Some(set.fact.replicas) || self.cut_off.contains(&pod.name));
            for name in (0..set.fact.replicas).map(|ordinal| format!("{}-{ordinal}", set.name)) {
                if let Some(template) =
                    set.fact.claim_templates().first().filter(|_| self.volume_of(&name).is_none())
                {
                    let claim =
                        self.new_claim(&format!("{}-{name}", template["metadata"]["name"].as_str().unwrap()));
                    self.observed.claims.push(claim);
                }
                if pods.iter().all(|pod| pod.name != name) {
                    let (revision, image) = (set.fact.update_revision.clone(), set.fact.image().unwrap());
                    let fact = PodFact { revision, image, ..PodFact::default() };
                    pods.push(Object {
                        uid: self.number().to_string(),
                        ..named(&self.observed, &name, fact)
                    });
                }
            }
            *(if is_etcd { &mut self.observed.etcd_pods } else { &mut self.observed.pods }) = pods;
        }
        self.probe();
    }

    pub fn probe(&mut self) {
        let served = self.reachable().filter(|(_, has_quorum)| *has_quorum).map(|(content, _)| content);
        let (mut pods, mut members) = (self.observed.pods.clone(), self.observed.etcd_pods.clone());
        let mut open = BTreeSet::from_iter(served.as_ref().map(|it| it.database));
        for pod in pods.iter_mut().chain(&mut members) {
            let own =
                if self.volume_of(&pod.name).is_some() { self.content_of(pod) } else { served.as_ref() };
            let database = own.filter(|_| !self.cut_off.contains(&pod.name)).map(|it| it.database);
            pod.fact.ready_since =
                database.and(served.as_ref()).map(|_| pod.fact.ready_since.unwrap_or(self.observed.now));
            open.extend(self.opened.get(&pod.uid));
            self.opened.extend(database.map(|it| (pod.uid.clone(), it)));
            open.extend(database);
        }
        (self.observed.pods, self.observed.etcd_pods) = (pods, members);
        self.require(open.len() <= 1, "two databases serve one cluster");
        if let Some(served) = served.filter(|_| self.observed.ready() > 0) {
            self.require(served.writes == self.acknowledged, "an acknowledged write is lost");
        }
    }

    pub fn write(&mut self) {
        if self.observed.ready() == 0 {
            return;
        }
        let write = self.number();
        self.acknowledged.insert(write);
        let ready = self.database_pods().iter().filter(|pod| pod.fact.ready_since.is_some());
        for uid in ready.filter_map(|pod| self.volume_of(&pod.name)).collect::<Vec<_>>() {
            self.volumes.entry(uid).and_modify(|it| it.writes.clone_from(&self.acknowledged));
        }
    }

    pub fn request(&mut self, name: &str) {
        let mut snapshot = api::Snapshot::new(name, api::SnapshotSpec::default());
        snapshot.metadata.creation_timestamp = Some(self.observed.now.into());
        self.observed.restore.snapshots.entry(name.to_owned()).or_insert(snapshot);
    }

    /// All Snapshots and Jobs that are under way end.
    pub fn finish_work(&mut self, succeeds: bool) {
        let first = self.observed.claims.iter().find(|it| it.ordinal() == Some(0)).map(|it| it.uid.clone());
        let runs_etcd = self.observed.storage().runs_etcd();
        let source = if runs_etcd {
            self.reachable().map(|it| it.0)
        } else {
            first.as_ref().and_then(|it| self.volumes.get(it).cloned())
        };
        for snapshot in self.observed.restore.snapshots.values_mut().filter(|it| it.is_pending()) {
            let Some(source) = source.as_ref().filter(|_| succeeds && !self.is_bucket_full) else {
                snapshot
                    .annotations_mut()
                    .insert(FAILED.to_owned(), "JobFailed: the store is away".to_owned());
                continue;
            };
            self.bucket.insert(snapshot.name_any(), source.writes.clone());
            self.observed.restore.newest = Some(snapshot.name_any());
            snapshot.spec.stored = Some(Stored {
                storage: self.observed.spec.backup_source().unwrap(),
                version: "v1.36.3+k0s.2".to_owned(),
                etcd_prefix: runs_etcd.then(|| "one".to_owned()),
                data_id: "uid-1".to_owned(),
                ..Stored::default()
            });
        }
        let database = self.number();
        for job in
            self.observed.restore.jobs.iter_mut().filter(|it| matches!(it.outcome, Outcome::Running { .. }))
        {
            let DesiredJob { snapshot, fills, .. } = &self.jobs[&job.name];
            let Some(writes) = self.bucket.get(snapshot).filter(|_| succeeds) else {
                job.outcome = Outcome::Failed(Failure::new(Cause::Damaged, "the file is damaged"));
                job.failed_since = Some(self.observed.now);
                continue;
            };
            job.outcome = Outcome::Done(Report::default());
            if let Some(uid) = first.clone().filter(|_| *fills) {
                self.volumes.entry(uid).or_insert(Content { database, writes: writes.clone() });
            }
        }
    }

    /// All nodes of the database burn.
    pub fn lose_volumes(&mut self) {
        self.observed.claims.clear();
        self.observed.etcd_pods.clear();
        if !self.observed.storage().runs_etcd() {
            self.observed.pods.clear();
        }
        self.probe();
    }

    /// What clusterctl does, unless it is held back: Secrets, ConfigMaps and Snapshots arrive under a new Cluster.
    pub fn moves(&mut self) -> bool {
        if self.observed.data_map().is_none_or(|map| map.fact.blocks_move) {
            return false;
        }
        self.require(self.database_pods().is_empty(), "two databases serve one cluster");
        let Observed { now, mut metadata, spec, mut secrets, mut config_maps, mut restore, claims, .. } =
            self.observed.clone();
        metadata.uid = format!("moved-{}", self.number());
        let owners = secrets
            .iter_mut()
            .map(|it| &mut it.controller)
            .chain(config_maps.iter_mut().map(|it| &mut it.controller));
        owners.for_each(|owner| *owner = Some(metadata.uid.clone()));
        restore.jobs.clear();
        let claims = std::mem::replace(&mut self.left_behind, claims);
        self.observed = exposed(Observed {
            now,
            metadata,
            spec,
            secrets,
            config_maps,
            claims,
            restore,
            ..Observed::default()
        });
        true
    }
}

fn bound() -> PvcFact {
    PvcFact { phase: "Bound".into(), volume: "any".into(), ..PvcFact::default() }
}

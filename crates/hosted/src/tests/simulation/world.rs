//! Everything that exists in a simulation, and its clock.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;

use api::HostedControlPlaneSpec;
use api::defaults::Backend;
use jiff::{SignedDuration, Timestamp};
use pki::Keyring;
use serde_json::{Value, json};

use super::bugs::Bug;
use super::database::{Etcd, Volume};
use super::kubernetes::Process;
use super::manager::Manager;
use super::snapshots::Bucket;
use super::story::{Budget, Dice, Event, Shape, Story};
use super::user::User;
use super::{drain, empty_dir, survivor};
use crate::observed::Observed;
use crate::observed::facts::{Object, PodFact, PvcFact, StatefulSetFact};
use crate::tests::world::{exposed, with_keys, with_spec};

/// The seconds from one turn of Kubernetes, the user and the manager to the next.
pub const TICK: i64 = 5;

#[derive(Clone, Default)]
pub struct World {
    pub seed: u64,
    pub budget: Budget,
    /// The quota in MiB, while it is lower than usual.
    pub lowered_quota: Option<u64>,
    pub bug: Option<Bug>,
    /// What the API server stores.
    pub api: Observed,
    /// The content of two of its Secrets.
    pub accepted_spec: Option<HostedControlPlaneSpec>,
    pub keyring: Option<Keyring>,
    /// The last apply of each object, by kind and name.
    pub applied: BTreeMap<(String, String), Value>,
    /// By the uid of their pod.
    pub processes: BTreeMap<String, Process>,
    /// By [`World::disk_of`].
    pub volumes: BTreeMap<String, Volume>,
    /// The PVCs in the management cluster that a move has left.
    pub left_behind: Vec<Object<PvcFact>>,
    pub dead_nodes: BTreeMap<i32, Timestamp>,
    pub returned_nodes: BTreeMap<i32, Timestamp>,
    pub drains: drain::Drains,
    pub etcd: Etcd,
    pub survival: survivor::Survival,
    pub bucket: Bucket,
    /// The ClusterConfig in the workload cluster.
    pub settings: Value,
    /// The last write that a client has been promised.
    pub acknowledged: u32,
    pub manager: Manager,
    pub user: User,
    pub last_change: Timestamp,
    pub violation: Option<String>,
    /// The pairs of operations that were unfinished at the same time.
    pub overlaps: BTreeSet<(&'static str, &'static str)>,
    /// The warnings that the manager has published.
    pub warnings: BTreeSet<String>,
    pub is_traced: bool,
    counter: u32,
}

impl World {
    /// A settled cluster with one Snapshot. Creating it takes as long as a story, so each shape is created once.
    pub fn before(story: &Story) -> Self {
        static SETTLED: Mutex<BTreeMap<Shape, World>> = Mutex::new(BTreeMap::new());
        let settled =
            SETTLED.lock().unwrap().entry(story.shape).or_insert_with(|| Self::created(story.shape)).clone();
        Self { seed: story.seed, budget: story.budget, ..settled }
    }

    /// A cluster that no reconcile has seen yet.
    pub fn applied(Shape { replicas, members }: Shape) -> Self {
        let mut world = Self { api: with_spec("replicas: 1"), ..Self::default() };
        world.edit(&json!({
            "replicas": replicas,
            "version": "v1.35.5+k0s.0",
            "externalAddress": "api.test",
            "resources": {"requests": {"memory": "512Mi"}},
            "rollout": {"progressDeadlineSeconds": 60},
            "backup": {"before": [], "encryptionSecretName": "key", "s3": {"bucket": "backups", "secretName": "s3"}},
        }));
        world.edit(&if members > 0 {
            let resources = json!({"requests": {"memory": "128Mi"}});
            json!({"storage": {"etcd": {"replicas": members, "scaleDownDelaySeconds": 0, "resources": resources}}})
        } else if members == empty_dir::SHAPE.members {
            json!({"storage": {"type": "kine"}, "persistence": {"type": "emptyDir"}, "backup": null})
        } else {
            let spec = json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
            json!({"storage": {"type": "kine"}, "persistence": {"type": "pvc", "persistentVolumeClaim": {"spec": spec}}})
        });
        world.api = exposed(with_keys(world.api));
        world.distinguish_cas();
        world.api.created = Some(world.api.now);
        world.api.restore.unmovable = Some(Vec::new());
        world
    }

    fn created(shape: Shape) -> Self {
        let mut world = Self::applied(shape);
        world.pass(120);
        if shape.members >= 0 {
            world.happens(Event::Snapshot);
        }
        world.pass(120);
        assert_eq!((world.unfinished(), &world.violation), (Vec::new(), &None), "{}", world.describe());
        world
    }

    pub fn pass(&mut self, seconds: i64) {
        for _ in 0..seconds / TICK {
            if self.violation.is_some() {
                return;
            }
            self.run_manager();
            self.api.now = self.after(TICK);
            self.run_drain();
            self.run_kubernetes();
            self.run_survivor();
            self.run_snapshots();
            self.run_health_checks();
            self.go_on_with_procedures();
        }
    }

    pub fn after(&self, seconds: i64) -> Timestamp {
        self.api.now + SignedDuration::from_secs(seconds)
    }

    /// A choice that depends on the seed and the subject, and not on what has happened before.
    pub fn choose<T: Copy>(&self, subject: &str, choices: &[T]) -> T {
        Dice(subject.bytes().fold(self.seed, |sum, byte| sum.wrapping_mul(31).wrapping_add(byte.into())))
            .pick(choices)
    }

    pub fn number(&mut self) -> u32 {
        self.counter += 1;
        self.counter
    }

    /// Something that the manager watches has changed.
    pub fn changed(&mut self) {
        (self.last_change, self.manager.due) = (self.api.now, Some(self.api.now));
    }

    pub fn require(&mut self, holds: bool, otherwise: &str) {
        if !holds && self.violation.is_none() {
            self.violation = Some(format!("{otherwise}\n{}", self.describe()));
        }
    }

    pub fn trace(&self, what: impl FnOnce() -> String) {
        if self.is_traced {
            println!("{} {}", self.api.now.strftime("%T"), what());
        }
    }

    pub fn pods(&self) -> impl Iterator<Item = &Object<PodFact>> {
        self.api.etcd_pods.iter().chain(&self.api.pods)
    }

    pub fn claim_of(&self, pod: &str) -> Option<&Object<PvcFact>> {
        self.api.claims.iter().find(|claim| claim.name.ends_with(pod))
    }

    /// The uid of the PVC with the database of a pod, or that of the pod if it has an emptyDir instead.
    pub fn disk_of(&self, pod: &str) -> Option<&String> {
        let on_empty_dir = self.database().1.iter().find(|it| it.name == pod && !it.fact.has_claim);
        on_empty_dir.map(|it| &it.uid).or_else(|| Some(&self.claim_of(pod)?.uid))
    }

    pub fn has_etcd(&self) -> bool {
        self.api.spec.backend() == Backend::Members
    }

    /// The StatefulSet and the pods that hold the database.
    pub fn database(&self) -> (Option<&Object<StatefulSetFact>>, &[Object<PodFact>]) {
        let api = &self.api;
        if self.has_etcd() {
            (api.etcd.as_ref(), &api.etcd_pods)
        } else {
            (api.control_plane.as_ref(), &api.pods)
        }
    }

    pub fn describe_pods(&self) -> String {
        let sets = self.api.sets().map(|set| format!("{}={}", set.name, set.fact.replicas));
        let pods = self.pods().map(|pod| {
            let state = match (pod.deleting, pod.fact.ready_since) {
                (true, _) => "Terminating",
                (_, Some(_)) => "Ready",
                _ => pod.fact.cause().unwrap_or("not Ready"),
            };
            format!("{}@{:.3} {state:.15}", pod.name, pod.fact.revision)
        });
        let claims =
            self.api.claims.iter().filter(|it| it.deleting).map(|it| format!("PVC {} deleted", it.name));
        sets.chain(pods).chain(claims).collect::<Vec<_>>().join(", ").replace("kmc-one-", "")
    }

    fn describe(&self) -> String {
        let conditions =
            self.complaints().map(|it| format!("  {} {}: {:.170}", it.type_, it.reason, it.message));
        let first = format!("  {}; step: {:.120}", self.describe_pods(), self.manager.step);
        [first].into_iter().chain(conditions).collect::<Vec<_>>().join("\n")
    }
}

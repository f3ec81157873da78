//! The quota, the scheduler, kubelets and storage of the management cluster.

use api::quantity;
use jiff::Timestamp;
use serde_json::Value;

use super::components;
use super::controller_manager::{Move, Replica, protects_claim, sync};
use super::story::Budget;
use super::world::World;
use crate::observed::facts::{Object, PodFact, PvcFact, StatefulSetFact, config_secret, main_container};
use crate::resources::keyring::{KEYS, fingerprint};

/// A flag with this word makes a container exit, an image with it cannot be pulled, and a storage class of this name has no volumes.
pub const TYPO: &str = "mistyped";
const FAILED_JOIN: &str = "Error (exit code 1): discovery failed: cannot fetch cluster info from peer urls";
pub const NODES: i32 = 3;
/// The memory for all pods, in MiB.
const BUDGET: u64 = 2000;

/// What is true of a pod, whatever the API server shows.
#[derive(Clone, Default)]
pub struct Process {
    pub memory: u64,
    pub crashes: bool,
    /// Its controller manager has a flag that it does not know.
    pub lacks_controller_manager: bool,
    pub restart_at: Option<String>,
    /// The digest of the address that it serves.
    pub address: Option<String>,
    pub node: Option<i32>,
    pub derives_quota: bool,
    /// The quota of etcd in MiB, which it reads at its start.
    pub quota: u64,
    /// The database that it has opened.
    pub database: Option<u32>,
    starts: Timestamp,
    ends: Timestamp,
}

pub fn mebibytes(size: &str) -> u64 {
    quantity::bytes(size).unwrap_or_default() >> 20
}

pub fn memory(pod_spec: &Value) -> u64 {
    mebibytes(main_container(pod_spec)["resources"]["requests"]["memory"].as_str().unwrap())
}

impl World {
    pub fn run_kubernetes(&mut self) {
        let before = self.pods().map(|pod| (pod.uid.clone(), pod.fact.clone())).collect::<Vec<_>>();
        self.end_pods();
        self.run_storage();
        self.sync_set(true);
        self.sync_set(false);
        self.update_pods(Self::run_kubelet);
        self.run_database();
        if !self.pods().map(|pod| (&pod.uid, &pod.fact)).eq(before.iter().map(|(uid, fact)| (uid, fact))) {
            self.changed();
            self.trace(|| format!("    {}", self.describe_pods()));
        }
    }

    pub fn update_pods(&mut self, update: impl Fn(&mut Self, &mut Object<PodFact>)) {
        let mut pods: Vec<_> = self.pods().cloned().collect();
        for pod in &mut pods {
            update(self, pod);
        }
        self.api.pods = pods.split_off(self.api.etcd_pods.len());
        self.api.etcd_pods = pods;
    }

    pub fn is_cut_off(&self, pod: &Object<PodFact>) -> bool {
        self.processes[&pod.uid].node.is_some_and(|node| self.dead_nodes.contains_key(&node))
    }

    pub fn used_memory(&self) -> u64 {
        self.processes.values().map(|it| it.memory).sum()
    }

    pub fn memory_limit(&self) -> u64 {
        self.lowered_quota.unwrap_or(BUDGET)
    }

    pub fn is_overdrawn(&self) -> bool {
        self.budget == Budget::Quota && self.used_memory() > self.memory_limit()
    }

    /// What the quota has against another pod with so much memory.
    pub fn refusal(&self, memory: u64) -> Option<String> {
        let (used, limit) = (self.used_memory(), self.memory_limit());
        (self.budget == Budget::Quota && used + memory > limit).then(|| {
            format!(
                "exceeded quota: memory, requested: requests.memory={memory}Mi, used: requests.memory={used}Mi, limited: \
                 requests.memory={limit}Mi"
            )
        })
    }

    /// Returns whether there was such a pod or PVC.
    pub fn delete(&mut self, uid: &str) -> bool {
        let (ends, deadline) = (self.after(self.choose("shutdown", &[5, 5, 15])), self.after(60));
        let mut pods = self.api.pods.iter_mut().chain(&mut self.api.etcd_pods);
        if let Some(pod) = pods.find(|it| it.uid == uid && !it.deleting) {
            (pod.deleting, pod.fact.ending) = (true, pod.fact.node.clone().map(|node| (node, deadline)));
            self.processes.get_mut(uid).unwrap().ends = ends;
        } else if let Some(claim) = self.api.claims.iter_mut().find(|it| it.uid == uid && !it.deleting) {
            claim.deleting = true;
        } else {
            return false;
        }
        self.changed();
        true
    }

    pub fn delete_set(&mut self, name: &str) -> bool {
        for ordinal in 0..api::defaults::MOST_MEMBERS {
            self.delete_pod(&format!("{name}-{ordinal}"));
        }
        self.applied.remove(&("StatefulSet".to_owned(), name.to_owned()));
        self.changed();
        self.api
            .etcd
            .take_if(|set| set.name == name)
            .or(self.api.control_plane.take_if(|set| set.name == name))
            .is_some()
    }

    pub fn remove_pod(&mut self, uid: &str) -> bool {
        self.api.pods.retain(|pod| pod.uid != uid);
        self.api.etcd_pods.retain(|pod| pod.uid != uid);
        self.processes.remove(uid).is_some()
    }

    fn end_pods(&mut self) {
        let has_ended = |pod: &&Object<PodFact>| {
            pod.deleting
                && !self.is_cut_off(pod)
                && (pod.fact.node.is_none() || self.processes[&pod.uid].ends <= self.api.now)
        };
        for uid in self.pods().filter(has_ended).map(|pod| pod.uid.clone()).collect::<Vec<_>>() {
            self.remove_pod(&uid);
        }
    }

    fn run_storage(&mut self) {
        let grows_online = self.choose("online growth", &[true, true, false]);
        let (pods, mut claims) = (self.database().1, self.api.claims.clone());
        claims.retain(|claim| !claim.deleting || protects_claim(claim.ordinal().unwrap(), &replicas(pods)));
        for claim in &mut claims {
            let pod = pods.iter().find(|pod| claim.name.ends_with(&pod.name) && pod.fact.node.is_some());
            let (pod, fact) = (pod.filter(|pod| !self.is_cut_off(pod)), &mut claim.fact);
            if fact.phase == "Pending" {
                pod.inspect(|_| bind(fact));
            } else if fact.capacity != fact.requested && fact.file_system_pending.is_none() {
                fact.file_system_pending = Some(self.api.now);
            } else if pod.is_some_and(|pod| grows_online || pod.fact.running_since.is_none()) {
                bind(fact);
            }
        }
        if claims != self.api.claims {
            self.api.claims = claims;
            self.changed();
        }
    }

    fn sync_set(&mut self, is_etcd: bool) {
        let api = &mut self.api;
        let (slot, pods) =
            if is_etcd { (&mut api.etcd, &api.etcd_pods) } else { (&mut api.control_plane, &api.pods) };
        if slot.take_if(|set| set.deleting).is_some() {
            return self.changed();
        }
        let Some(set) = slot else { return };
        let moves = sync(set.fact.replicas, !is_etcd, &replicas(pods));
        if set.fact.current && moves.is_empty() {
            return;
        }
        let (template, was_current) = (set.fact.template(), std::mem::replace(&mut set.fact.current, true));
        if !was_current {
            set.fact.update_revision = k0s::digest(&template);
        }
        let set = set.clone();
        if !was_current {
            self.changed();
        }
        for next in moves {
            match next {
                Move::Create(ordinal) if !self.create_pod(&set, &template, ordinal) => return,
                Move::Create(_) => {}
                Move::Delete(ordinal) => self.delete_pod(&format!("{}-{ordinal}", set.name)),
            }
        }
    }

    pub fn delete_pod(&mut self, name: &str) {
        let uid = self.pods().find(|pod| pod.name == name).map(|pod| pod.uid.clone());
        self.delete(&uid.unwrap_or_default());
    }

    pub fn create_claim(&mut self, name: String, spec: &Value) -> &mut Object<PvcFact> {
        let requested = spec["resources"]["requests"]["storage"].as_str().unwrap().to_owned();
        let class = spec["storageClassName"].as_str().unwrap_or_default().to_owned();
        let claim = self
            .new_object(name, PvcFact { phase: "Pending".into(), requested, class, ..PvcFact::default() });
        self.changed();
        self.api.claims.push(claim);
        self.api.claims.last_mut().unwrap()
    }

    fn new_object<F: Default>(&mut self, name: String, fact: F) -> Object<F> {
        Object {
            name,
            uid: self.number().to_string(),
            created: Some(self.api.now),
            fact,
            ..Object::default()
        }
    }

    fn create_pod(&mut self, set: &Object<StatefulSetFact>, template: &Value, ordinal: i32) -> bool {
        let (name, spec) = (format!("{}-{ordinal}", set.name), &template["spec"]);
        if !self.provide_claim(set, &name)
            || self.refusal(memory(spec)).is_some()
            || self.refuses_a_successor()
        {
            return false;
        }
        let fact = PodFact {
            revision: set.fact.update_revision.clone(),
            image: set.fact.image().unwrap(),
            config: config_secret(spec),
            has_claim: !set.fact.claim_templates().is_empty(),
            ..PodFact::default()
        };
        let mut pod = self.new_object(name, fact);
        pod.annotations.insert(KEYS.into(), fingerprint(template).into());
        let process = Process {
            memory: memory(spec),
            crashes: set.fact.template.contains(TYPO),
            lacks_controller_manager: set.fact.template.contains(components::UNKNOWN_FLAG),
            restart_at: template["metadata"]["annotations"]["k0smotron.io/restart-at"]
                .as_str()
                .map(str::to_owned),
            address: set.annotation("k0smotron.io/template-endpoint").map(str::to_owned),
            derives_quota: set.fact.template.contains("df -Pk"),
            ..Process::default()
        };
        self.processes.insert(pod.uid.clone(), process);
        let pods = if set.name.ends_with("-etcd") { &mut self.api.etcd_pods } else { &mut self.api.pods };
        pods.push(pod);
        pods.sort_by_key(Object::ordinal);
        true
    }

    fn provide_claim(&mut self, set: &Object<StatefulSetFact>, pod: &str) -> bool {
        if self.claim_of(pod).is_none()
            && let Some(template) = set.fact.claim_templates().first()
        {
            self.create_claim(
                format!("{}-{pod}", template["metadata"]["name"].as_str().unwrap()),
                &template["spec"],
            );
        }
        self.claim_of(pod).is_none_or(|claim| !claim.deleting)
    }

    /// A pod with a PVC is tied to one node.
    fn schedule(&mut self, pod: &mut Object<PodFact>) {
        // A StatefulSet also creates the missing PVCs of Pending pods.
        let set = self.database().0.filter(|_| pod.fact.has_claim).cloned();
        let has_claim = set.is_none_or(|set| self.provide_claim(&set, &pod.name))
            && !(pod.fact.has_claim && self.claim_of(&pod.name).is_some_and(|it| it.fact.class == TYPO));
        let candidates = if pod.fact.has_claim { 1 } else { NODES };
        let first = self.home_of(pod);
        let mut nodes = (0..candidates).map(|next| (first + next) % NODES);
        let node = nodes
            .find(|node| has_claim && !self.dead_nodes.contains_key(node) && self.drains.node != Some(*node));
        let used: u64 = self.processes.values().filter(|it| it.node.is_some()).map(|it| it.memory).sum();
        let starts = self.after(self.choose(&pod.name, &[5, 5, 10, 25]));
        let process = self.processes.get_mut(&pod.uid).unwrap();
        pod.fact.problem = match node {
            None => Some("0/3 nodes are available: 1 node(s) had untolerated taint".into()),
            _ if self.budget == Budget::Nodes && used + process.memory > BUDGET => {
                Some("0/3 nodes are available: 3 Insufficient memory".into())
            }
            Some(node) => {
                (process.node, process.starts, pod.fact.node) = (Some(node), starts, Some(node.to_string()));
                pod.fact.started = Some(self.api.now);
                None
            }
        };
    }

    fn run_kubelet(&mut self, pod: &mut Object<PodFact>) {
        pod.fact.last_failure.take_if(|_| pod.fact.ready_since.is_some());
        if pod.deleting || self.is_cut_off(pod) || pod.fact.running_since.is_some() {
            return;
        }
        if pod.fact.node.is_none() {
            return self.schedule(pod);
        }
        let (process, now) = (&self.processes[&pod.uid], self.api.now);
        if process.starts > now
            || (pod.fact.config.is_some() && self.api.secret("one-proxy").is_none())
            || pod.fact.config.as_ref().is_some_and(|name| self.api.secret(name).is_none())
        {
            return;
        }
        pod.fact.ip = Some(pod.uid.clone());
        let claim = self.claim_of(&pod.name).filter(|_| pod.fact.has_claim);
        let lacks_data = !self.has_etcd() && claim.is_some_and(|it| !self.volumes.contains_key(&it.uid));
        if pod.fact.image.contains(TYPO) {
            pod.fact.problem = Some("ErrImagePull".into());
        } else if lacks_data && self.api.metadata.served().is_some() {
            pod.fact.problem = Some("Error (exit code 66)".into());
        } else if process.crashes {
            pod.fact.problem = Some("CrashLoopBackOff; before that Error (exit code 1): unknown flag".into());
            // Further attempts show only if they tell something new, so that the world can come to rest.
            let newest = self.api.etcd_pods.iter().filter_map(|it| it.fact.ready_since).max();
            pod.fact.last_attempt = pod.fact.last_attempt.filter(|at| Some(*at) >= newest).or(Some(now));
        } else {
            let capacity = claim.filter(|_| process.derives_quota).map(|it| mebibytes(&it.fact.capacity));
            self.processes.get_mut(&pod.uid).unwrap().quota =
                capacity.map_or(2048, |it| ((it - 256) / 3).min(2048));
            (pod.fact.running_since, pod.fact.problem) = (Some(now), None);
            // The peers of a new member refuse it until its name resolves.
            let joins = self.etcd.members.iter().any(|it| it.name == pod.name && it.learner && !it.started);
            pod.fact.last_failure = joins.then(|| FAILED_JOIN.into());
        }
    }
}

/// Gives a PVC a volume of the requested size.
pub fn bind(claim: &mut PvcFact) {
    (claim.phase, claim.volume) = ("Bound".into(), "any".into());
    (claim.capacity, claim.file_system_pending) = (claim.requested.clone(), None);
}

fn replicas(pods: &[Object<PodFact>]) -> Vec<Replica> {
    let replica = |pod: &Object<PodFact>| Replica {
        ordinal: pod.ordinal().unwrap(),
        is_scheduled: pod.fact.node.is_some(),
        is_ready: pod.fact.ready_since.is_some(),
        is_terminating: pod.deleting,
    };
    pods.iter().map(replica).collect()
}

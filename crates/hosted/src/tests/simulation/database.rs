//! etcd, the API servers on it, and a client that keeps writing. sqlite is an etcd whose only member is the control plane pod.

use std::collections::BTreeSet;

use api::DatabaseSize;
use k0s::quorum;

use super::world::World;
use crate::action::Action;
use crate::etcd::facts::{Member, MemberList};
use crate::observed::facts::{Object, PodFact};
use crate::observed::members_record::MembersRecord;
use crate::observed::space::Database;
use crate::resources::keyring::KEYS;

/// The content of a database. Sizes are in MiB.
#[derive(Clone, Default)]
pub struct Data {
    pub last_write: u32,
    /// The keys with which its Secrets are encrypted.
    pub keys: BTreeSet<String>,
    pub objects: u64,
    pub history: u64,
}

#[derive(Clone, Default)]
pub struct Volume {
    /// Each restore creates another database.
    pub database: u32,
    pub member: String,
    pub data: Data,
    pub file_size: u64,
}

#[derive(Clone, Default)]
pub struct Etcd {
    pub id: u32,
    pub members: Vec<Member>,
    pub has_alarm: bool,
}

/// The keys of an API server. It writes with the first.
pub fn keys_of(pod: &Object<PodFact>) -> impl Iterator<Item = &str> {
    pod.annotation(KEYS).unwrap().split(',')
}

impl World {
    pub fn voters(&self) -> impl Iterator<Item = &Member> {
        self.etcd.members.iter().filter(|member| !member.learner)
    }

    pub fn is_quorum(&self, counts: impl Fn(&Member) -> bool) -> bool {
        self.voters().filter(|member| counts(member)).count() >= quorum(self.voters().count()).max(1)
    }

    pub fn volume_of(&self, member: &Member) -> Option<&Volume> {
        self.volumes.get(self.disk_of(&member.name)?).filter(|volume| volume.member == member.id)
    }

    pub fn runs(&self, pod: &Object<PodFact>) -> bool {
        pod.fact.running_since.is_some() && !self.is_cut_off(pod)
    }

    /// The pod of a member that runs with its data.
    pub fn pod_of(&self, member: &Member) -> Option<&Object<PodFact>> {
        self.volume_of(member).and(self.pods().find(|pod| pod.name == member.name && self.runs(pod)))
    }

    pub fn has_quorum(&self) -> bool {
        self.is_quorum(|member| self.pod_of(member).is_some())
    }

    /// The most advanced copy among the members that run.
    pub fn data(&self) -> Option<&Data> {
        let volumes = self.voters().filter_map(|member| self.pod_of(member).and(self.volume_of(member)));
        volumes.map(|volume| &volume.data).max_by_key(|data| data.last_write)
    }

    pub fn serves(&self) -> bool {
        self.has_quorum() && self.api.pods.iter().any(|pod| self.runs(pod))
    }

    /// The smallest quota among the members that run.
    pub fn quota(&self) -> Option<u64> {
        self.voters().filter_map(|member| Some(self.processes[&self.pod_of(member)?.uid].quota)).min()
    }

    /// Changes the data on all members that run, if they are a quorum.
    pub fn commit(&mut self, change: impl FnOnce(&mut Data)) {
        let Some(mut data) = self.data().filter(|_| self.has_quorum()).cloned() else { return };
        change(&mut data);
        for index in 0..self.etcd.members.len() {
            let Some(pod) = self.pod_of(&self.etcd.members[index]) else { continue };
            let (quota, uid) = (self.processes[&pod.uid].quota, self.disk_of(&pod.name).unwrap().clone());
            let volume = self.volumes.get_mut(&uid).unwrap();
            (volume.file_size, volume.data) =
                (volume.file_size.max(data.objects + data.history), data.clone());
            self.etcd.has_alarm |= volume.file_size > quota;
            self.etcd.members[index].started = true;
        }
    }

    /// A change by a client, which must never be lost.
    pub fn write(&mut self, change: impl FnOnce(&mut Data)) {
        if self.serves() {
            self.require(
                self.data().unwrap().last_write == self.acknowledged,
                "an acknowledged write is lost",
            );
            let write = self.number();
            self.acknowledged = write;
            self.commit(|data| {
                data.last_write = write;
                change(data);
            });
        }
    }

    pub fn run_database(&mut self) {
        let unopened = self
            .database()
            .1
            .iter()
            .filter(|pod| self.runs(pod) && self.processes[&pod.uid].database.is_none());
        for pod in unopened.cloned().collect::<Vec<_>>() {
            self.open_volume(&pod);
        }
        if !self.voters().any(|member| member.leader && self.pod_of(member).is_some()) {
            self.elect();
        }
        self.commit(|_| {});
        let has_quorum = self.has_quorum();
        self.update_pods(|world, pod| {
            let votes = || world.voters().any(|it| it.name == pod.name && world.volume_of(it).is_some());
            let now = Some(world.api.now);
            if has_quorum && world.runs(pod) && (!pod.fact.has_claim || votes()) {
                (pod.fact.ready_since, pod.fact.unready_since) = (pod.fact.ready_since.or(now), None);
                world.processes.get_mut(&pod.uid).unwrap().database.get_or_insert(world.etcd.id);
            } else if pod.fact.ready_since.take().is_some() {
                pod.fact.unready_since = now;
            }
        });
        let open: BTreeSet<_> = self.processes.values().filter_map(|it| it.database).collect();
        self.require(open.len() <= 1, "two databases serve one cluster");
        // A pod whose node does not answer may still reach the database.
        let servers = || self.api.pods.iter().filter(|pod| pod.fact.running_since.is_some());
        let reads =
            |pod| self.data().is_none_or(|data| data.keys.iter().all(|key| keys_of(pod).any(|it| it == key)));
        let all_read = !has_quorum || servers().all(reads);
        let writers: Vec<_> = servers().map(|pod| self.writing_key(pod)).collect();
        self.require(all_read, "an API server lacks a key");
        self.check_keyring();
        if !self.etcd.has_alarm {
            self.write(|data| data.keys.extend(writers));
        }
    }

    /// What the start script does: a member without data waits for its file in the ConfigMap.
    fn open_volume(&mut self, pod: &Object<PodFact>) {
        if self.is_isolated(&pod.name) {
            return;
        }
        let claim = self.disk_of(&pod.name).unwrap().clone();
        if !self.volumes.contains_key(&claim) {
            let record =
                self.api.config_maps.iter().find_map(|map| MembersRecord::parse(map.fact.members.as_ref()?));
            let of_sqlite = || (!self.has_etcd()).then(|| MembersRecord::of_new_cluster(pod.stem(), 1));
            let Some(record) = record.or_else(of_sqlite) else { return };
            let Some(file) = record.files("").remove(&pod.name) else { return };
            if file.starts_with("new") && self.etcd.members.is_empty() {
                self.etcd.members =
                    record.members.iter().map(|it| self.new_member(&it.name, false)).collect();
            }
            let member = self.etcd.members.iter().find(|it| it.name == pod.name && !it.started);
            let Some(member) = member.map(|it| it.id.clone()) else {
                return self.require(!file.starts_with("new"), "a second database is created");
            };
            self.volumes
                .insert(claim.clone(), Volume { database: self.etcd.id, member, ..Volume::default() });
        }
        self.processes.get_mut(&pod.uid).unwrap().database = Some(self.volumes[&claim].database);
    }

    pub fn new_member(&mut self, name: &str, learner: bool) -> Member {
        Member { name: name.to_owned(), id: self.number().to_string(), learner, ..Member::default() }
    }

    fn elect(&mut self) {
        let next = self.voters().find(|it| !it.leader && self.pod_of(it).is_some()).map(|it| it.id.clone());
        for member in &mut self.etcd.members {
            member.leader = next.as_ref() == Some(&member.id);
        }
    }

    pub fn member_list(&self) -> Option<MemberList> {
        self.has_quorum()
            .then(|| MemberList { cluster: self.etcd.id.to_string(), members: self.etcd.members.clone() })
    }

    pub fn status_of(&self, pod: &str) -> Option<Database> {
        let member = self.etcd.members.iter().find(|member| member.name == pod)?;
        let (quota, volume) = (self.processes[&self.pod_of(member)?.uid].quota, self.volume_of(member)?);
        let in_use = volume.data.objects + volume.data.history;
        let size = DatabaseSize { total: volume.file_size << 20, in_use: in_use << 20, quota: quota << 20 };
        Some(Database { pod: pod.to_owned(), size, leader: member.leader, full: self.etcd.has_alarm })
    }

    /// A request to etcd. Returns whether it has changed something.
    pub fn ask_etcd(&mut self, action: &Action) -> bool {
        let Some(history) = self.data().filter(|_| self.has_quorum()).map(|data| data.history) else {
            return false;
        };
        match action {
            Action::AddLearner(pod) if self.etcd.members.iter().all(|it| !it.learner && it.name != *pod) => {
                let learner = self.new_member(pod, true);
                self.etcd.members.push(learner);
            }
            Action::Promote(id)
                if self.etcd.members.iter().any(|it| it.id == *id && self.pod_of(it).is_some()) =>
            {
                self.etcd.members.iter_mut().for_each(|member| member.learner = false);
            }
            Action::MoveLeader(_) => self.elect(),
            Action::Remove(id) => self.etcd.members.retain(|member| member.id != *id),
            Action::Compact(_) if history > 0 => self.commit(|data| data.history = 0),
            Action::Defragment(pod) => {
                let claim = self.claim_of(pod).unwrap().uid.clone();
                let volume = self.volumes.get_mut(&claim).unwrap();
                volume.file_size = volume.data.objects + volume.data.history;
            }
            Action::Disarm(_) => self.etcd.has_alarm = false,
            _ => return false,
        }
        true
    }
}

//! The invariants. They ask the world, and believe no condition.

use cluster_api::conditions::find;
use reconcile::Effect;
use serde_json::Value;

use super::advice::Advice;
use super::components::UNKNOWN_FLAG;
use super::kubernetes::{TYPO, mebibytes, memory};
use super::manager;
use super::user::RESTART_AT;
use super::world::{TICK, World};
use crate::action::Action;
use crate::etcd::facts::Member;
use crate::observed::count;
use crate::observed::data_record::DataPhase;
use crate::observed::facts::{Object, PodFact};

/// Seconds without a change after which the ordinary timeouts have passed, and after which all have.
const SHORT_REST: i64 = 100;
const LONG_REST: i64 = 1300;

/// What no write of the manager may take away.
#[derive(Clone, Copy)]
pub struct Safety {
    has_copy: bool,
    /// A quorum of members has its data, if only for as long as their pods last.
    pub has_data: bool,
    pub has_durable_data: bool,
    is_running: bool,
}

impl World {
    pub fn safety(&self) -> Safety {
        let (set, pods) = self.database();
        let stays = |pod: &Object<PodFact>| {
            !pod.deleting && set.is_none_or(|set| pod.ordinal() < Some(set.fact.replicas))
        };
        let is_durable = |it: &Member| {
            let claim = self.volume_of(it).and(self.claim_of(&it.name));
            claim.is_some_and(|claim| !claim.deleting && Some(&claim.uid) == self.disk_of(&it.name))
        };
        let is_held =
            |it: &Member| pods.iter().any(|pod| pod.name == it.name && pod.fact.node.is_some() && stays(pod));
        let has_data = |it: &Member| is_durable(it) || (self.volume_of(it).is_some() && is_held(it));
        let is_current = |it: &Member| {
            self.volume_of(it).is_some_and(|volume| volume.data.last_write == self.acknowledged)
        };
        Safety {
            has_copy: self.voters().any(|it| has_data(it) && is_current(it)),
            has_data: self.is_quorum(has_data),
            has_durable_data: self.is_quorum(is_durable),
            is_running: self.is_quorum(|it| self.pod_of(it).is_some_and(stays)),
        }
    }

    fn is_saved(&self) -> bool {
        self.bucket.files.values().any(|file| file.data.last_write == self.acknowledged)
    }

    /// Invariant 1.
    pub fn check_write(&mut self, before: Safety) -> Safety {
        let after = self.safety();
        if self.api.deleting {
            self.require(
                after.has_durable_data || !before.has_durable_data,
                "the deletion ends PVCs that should stay",
            );
            return after;
        }
        if !self.is_saved() {
            self.require(after.has_copy || !before.has_copy, "the manager ends the last copy");
            self.require(after.has_data || !before.has_data, "the manager ends the data of a quorum");
            self.require(
                after.has_durable_data || !before.has_durable_data,
                "the manager leaves a quorum on deleted PVCs",
            );
        }
        let is_asked_to_stop = self.api.spec.hibernates() || self.api.data_phase() != DataPhase::Serving;
        let may_stop =
            is_asked_to_stop || self.etcd.has_alarm || self.voters().count() == 1 || !before.is_running;
        self.require(after.is_running || may_stop, "the manager ends the quorum");
        after
    }

    /// Whether an effect deletes a Ready pod that the quota would admit neither as it is nor with its new template.
    pub fn strands_a_pod(&self, effect: &Effect<Action>) -> bool {
        let Effect::Delete { uid, .. } = effect else { return false };
        self.pods().filter(|pod| pod.uid == *uid && pod.fact.ready_since.is_some()).any(|pod| {
            let set = self.api.sets().find(|set| set.name == pod.stem()).unwrap();
            let freed = self.processes[uid].memory.saturating_sub(memory(&set.fact.template()["spec"]));
            self.is_overdrawn() && self.used_memory() - freed > self.memory_limit()
        })
    }

    /// Each operation, and whether the world differs from what it asks for.
    pub fn operations(&self) -> [(&'static str, bool); 18] {
        let (api, user, spec) = (&self.api, &self.user, &self.user.spec);
        let differs = |pod: &Object<PodFact>, spec: &Value, flags: &str| {
            let (process, memory) =
                (&self.processes[&pod.uid], spec["resources"]["requests"]["memory"].as_str().unwrap());
            let is_mistyped = process.crashes || pod.fact.image.contains(TYPO);
            is_mistyped
                || spec[flags].to_string().contains(TYPO)
                || spec[flags].to_string().contains(UNKNOWN_FLAG) != process.lacks_controller_manager
                || spec["image"].as_str().is_some_and(|image| !pod.fact.image.starts_with(image))
                || process.memory != mebibytes(memory)
        };
        let any_pod = |test: &dyn Fn(&Object<PodFact>) -> bool| api.pods.iter().any(test);
        let restart_at = api.metadata.annotations.get(RESTART_AT).filter(|it| !it.starts_with("etcd/"));
        let has_restarted =
            |pod: &Object<PodFact>| self.processes[&pod.uid].restart_at.as_ref() == restart_at;
        let address =
            api.control_plane.as_ref().and_then(|set| set.annotation("k0smotron.io/template-endpoint"));
        let has_moved = api.status.external_address == api.spec.external_address
            && !any_pod(&|pod| self.processes[&pod.uid].address.as_deref() != address);
        let are_complete = |pods: &[Object<PodFact>], size: i32| {
            pods.iter().map(|pod| pod.fact.ready_since.and(pod.ordinal())).eq((0..size).map(Some))
        };
        let (is_awake, members) =
            (!api.spec.hibernates() || !self.processes.is_empty(), api.spec.etcd_replicas());
        let has_members = are_complete(&api.etcd_pods, members) && count(self.voters().count()) == members;
        let size = self.grown_size().max((1 + user.volume_growths) * 1024);
        let generation = self.keyring.as_ref().map(|ring| ring.fact().generation);
        let is_restoring = matches!(api.data_phase(), DataPhase::Replacing | DataPhase::Starting);
        [
            ("rollout", any_pod(&|pod| differs(pod, spec, "controlPlaneFlags") || !has_restarted(pod))),
            (
                "upgrade",
                any_pod(&|pod| !pod.fact.image.ends_with(&k0s::image_tag(spec["version"].as_str().unwrap()))),
            ),
            ("broken component", is_awake && self.has_broken_component()),
            ("address", is_awake && !has_moved),
            ("scaling", is_awake && !are_complete(&api.pods, api.spec.effective_replicas())),
            ("etcd rollout", api.etcd_pods.iter().any(|pod| differs(pod, &spec["storage"]["etcd"], "args"))),
            ("etcd scaling", is_awake && self.has_etcd() && !has_members),
            (
                "replacement",
                is_awake
                    && members > 1
                    && self.voters().any(|it| user.replaced_member.as_ref() == Some(&it.id)),
            ),
            (
                "growth",
                is_awake
                    && api
                        .claims
                        .iter()
                        .any(|it| it.fact.phase == "Bound" && mebibytes(&it.fact.capacity) < size),
            ),
            ("full etcd", is_awake && self.etcd.has_alarm),
            ("hibernation", is_awake && api.spec.hibernates()),
            ("snapshot", api.restore.snapshots.values().any(api::Snapshot::is_pending)),
            ("restore", user.restore.is_some() || (is_awake && is_restoring)),
            ("move", user.moves),
            ("new CAs", user.former_ca.is_some()),
            ("rotation", is_awake && (generation != api.spec.key_generation() || !self.is_encrypted())),
            ("deleted PVC", api.claims.iter().any(|claim| claim.deleting)),
            ("dead node", self.pods().any(|pod| self.is_cut_off(pod))),
        ]
    }

    fn is_encrypted(&self) -> bool {
        self.keyring.as_ref().zip(self.data()).is_none_or(|(ring, data)| {
            ring.fact().incoming.is_none() && data.keys.iter().all(|key| key == ring.fact().writer())
        })
    }

    pub fn unfinished(&self) -> Vec<&'static str> {
        self.operations()
            .into_iter()
            .filter_map(|(name, is_unfinished)| is_unfinished.then_some(name))
            .collect()
    }

    fn rest(&mut self, seconds: i64) {
        let deadline = self.after(3 * 3600);
        while self.last_change > self.after(-seconds) && self.violation.is_none() {
            self.pass(TICK);
            self.require(self.api.now < deadline, "the cluster never comes to rest");
        }
    }

    /// Whether something holds once the cluster is at rest. Long timeouts are awaited only if it does not hold before.
    pub fn eventually(&mut self, holds: impl Fn(&Self) -> bool) -> bool {
        self.last_change = self.api.now;
        [SHORT_REST, 2 * SHORT_REST, LONG_REST].into_iter().any(|seconds| {
            self.rest(seconds);
            holds(self)
        })
    }

    /// The faults end, and the user does only what the conditions say: invariants 2 to 5.
    pub fn settle(&mut self) {
        (self.bucket.outage_ends, self.manager.life) = (self.api.now, None);
        self.lowered_quota = None;
        self.uncordon();
        self.bring_back_ca();
        let mut has_given_up = false;
        for _ in 0..12 {
            let is_fine = self
                .eventually(|it| it.is_excused() && (it.unfinished().is_empty() || it.advice().is_some()));
            self.require(self.is_excused(), "the cluster stays down");
            self.check_conditions();
            self.check_components();
            self.require(is_fine, &format!("no condition names an action for {:?}", self.unfinished()));
            if self.violation.is_some() {
                return;
            } else if self.unfinished().is_empty() {
                return self.check_rest();
            }
            let advice = self.advice().unwrap();
            // The only way on is a restore into a new cluster, which the refusal names.
            if matches!(advice, Advice::GiveUp) && std::mem::replace(&mut has_given_up, true) {
                return;
            }
            self.follow(advice);
        }
        self.require(false, &format!("the advised actions do not finish {:?}", self.unfinished()));
    }

    /// A deletion ends whatever is under way.
    pub fn delete_cluster(&mut self) {
        (self.api.deleting, self.api.deleted) = (true, Some(self.api.now));
        (self.user.moves, self.user.former_ca) = (false, None);
        self.changed();
        self.await_last_snapshot();
        let is_gone = self.eventually(|it| !it.api.has_finalizer && it.pods().all(|pod| pod.deleting));
        self.require(is_gone, "the deletion does not end");
        let mut kept = self.api.claims.iter().filter(|it| self.api.metadata.has_labelled(it) && !it.deleting);
        let keeps_cas = |uid: &String| {
            let mut copies = self.api.secrets.iter().filter(|it| it.fact.digests.contains_key("sa.key"));
            copies.any(|copy| copy.owners.iter().any(|owner| owner.uid == *uid))
        };
        let lacks_cas = kept.any(|claim| !keeps_cas(&claim.uid));
        self.require(!lacks_cas, "a PVC stays without the CAs");
    }

    /// Invariant 2.
    fn is_excused(&self) -> bool {
        let awaits_consent = self.user.restore.is_some() && self.api.data_phase() != DataPhase::Serving;
        self.serves()
            || self.api.spec.hibernates()
            || awaits_consent
            || self.user.has_no_way_back
            || !self.dead_nodes.is_empty()
            || !self.safety().has_durable_data
    }

    /// Invariant 4.
    fn check_conditions(&mut self) {
        let unfinished = self.unfinished();
        let are_done = |names: &[&str]| names.iter().all(|name| !unfinished.contains(name));
        let has = |type_: &str, reason: &str| {
            find(&self.api.status.conditions, type_).is_some_and(|it| it.reason == reason)
        };
        // The conditions then speak of the last valid spec.
        let is_invalid = has("Reconciled", "InvalidSpec");
        let has_first_pod = self.api.pods.first().is_some_and(|pod| pod.ordinal() == Some(0));
        let is_rolled_out = has_first_pod && are_done(&["rollout", "upgrade", "etcd rollout"]);
        let truths = [
            ("Available", "Available", self.serves()),
            (
                "ControlPlaneUpToDate",
                "AllReplicasUpToDate",
                is_invalid || is_rolled_out || !self.dead_nodes.is_empty(),
            ),
            ("EtcdHealthy", "AllMembersHealthy", self.voters().all(|it| self.pod_of(it).is_some())),
            ("SecretsEncrypted", "Encrypted", self.is_encrypted()),
            ("ReadyToMove", "ReadyToMove", self.is_saved()),
        ];
        if let Some((type_, ..)) =
            truths.into_iter().find(|(type_, reason, is_true)| has(type_, reason) && !is_true)
        {
            self.require(false, &format!("{type_} is wrongly True"));
        }
    }

    /// Invariant 5.
    fn check_rest(&mut self) {
        // A refused spec is tried again every five minutes, and a new manager would do that early.
        self.pass(if self.reads("exceeded quota") { 300 } else { 0 });
        self.manager = manager::Manager::default();
        // A scheduled defragmentation is due whenever its time has come.
        let has_written = self.reconcile() && self.api.spec.defragmentation().is_none();
        self.require(!has_written, "a plan writes at rest");
    }
}

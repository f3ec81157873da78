//! The events of a story, and the procedures of the manual that take several steps.

use std::collections::BTreeMap;

use api::HostedCluster;
use api::backup::{REINITIALIZE, REPLACE_CAS};
use api::defaults::ETCD_IMAGE;
use cluster_api::Validate as _;
use serde_json::{Value, json};

use super::components::UNKNOWN_FLAG;
use super::kubernetes::TYPO;
use super::story::Event;
use super::world::World;
use crate::observed::facts::{Object, SecretFact};

/// The default image would count as none in a spec.
pub const ETCD_MIRROR: &str = "mirror.test/etcd:v3.7.1";
pub const RESTART_AT: &str = "k0smotron.io/restart-at";
const REPLACE_MEMBER: &str = "k0smotron.io/replace-etcd-member";

#[derive(Clone, Default)]
pub struct User {
    pub spec: Value,
    /// The version before one that skips a minor version.
    right_version: Option<Value>,
    pub image: Option<&'static str>,
    pub etcd_image: Option<&'static str>,
    lost_ca: Option<Object<SecretFact>>,
    pub volume_growths: u64,
    /// The id of the member that is to be replaced.
    pub replaced_member: Option<String>,
    /// The Snapshot to restore, and how many restores had ended when the user asked for it.
    pub restore: Option<(String, u32)>,
    /// The same for all Snapshots to which the user has agreed to go back.
    pub confirmed: BTreeMap<String, u32>,
    pub restores: u32,
    pub moves: bool,
    /// The CA that is to be replaced.
    pub former_ca: Option<String>,
    /// An unfinished change is one for which docs/hosted/availability.md rules out a rollback.
    pub has_no_way_back: bool,
}

fn requests(memory: u64) -> Value {
    json!({"resources": {"requests": {"memory": format!("{memory}Mi")}}})
}

impl World {
    pub fn edit(&mut self, patch: &Value) {
        json_patch::merge(&mut self.user.spec, patch);
        let cluster = HostedCluster::new("one", serde_json::from_value(self.user.spec.clone()).unwrap());
        if cluster.spec != self.api.spec {
            (self.api.errors, self.api.spec) = (cluster.errors(), cluster.spec);
            self.api.generation = Some(self.number().into());
            self.changed();
        }
    }

    fn edit_etcd(&mut self, patch: &Value) {
        if self.has_etcd() {
            self.edit(&json!({"storage": {"etcd": patch}}));
        }
    }

    pub fn annotate(&mut self, key: &str, value: &str) {
        if self.api.metadata.annotations.insert(key.to_owned(), value.to_owned()).as_deref() != Some(value) {
            self.changed();
        }
    }

    pub fn happens(&mut self, event: Event) {
        self.trace(|| format!("{event:?}"));
        // The pods of a deleted StatefulSet serve until they have ended.
        self.user.has_no_way_back &=
            !self.serves() || !self.unfinished().is_empty() || self.api.pods.iter().any(|pod| pod.deleting);
        self.user.has_no_way_back |= matches!(
            event,
            Event::MinorUpgrade
                | Event::NewAddress
                | Event::NewCas
                | Event::Move
                | Event::EtcdUpgrade
                | Event::DeleteStatefulSets
        );
        let unique = format!("n{:06}", self.number());
        let unknown_flag = json!({"extraArgs": {UNKNOWN_FLAG: "1"}});
        match event {
            Event::Restart => self.annotate(RESTART_AT, &unique),
            Event::Memory(memory) => self.edit(&requests(memory)),
            Event::Surge(_) | Event::Replicas(_) | Event::Fill if !self.has_etcd() => {}
            Event::Surge(surge) => self.edit(&json!({"rollout": {"surge": surge}})),
            Event::Replicas(replicas) => self.edit(&json!({"replicas": replicas})),
            Event::PatchUpgrade => self.upgrade(".5+", ".6+"),
            Event::MinorUpgrade => self.upgrade("v1.35", "v1.36"),
            Event::NewAddress => self.edit(&json!({"externalAddress": format!("{unique}.test")})),
            Event::Reconfigure => self
                .edit(&json!({"k0sConfig": {"spec": {"workerProfiles": [{"name": unique, "values": {}}]}}})),
            Event::CloseWindow => {
                self.edit(
                    &json!({"rollout": {"window": {"schedule": "0 2 * * SAT", "durationMinutes": 60}}}),
                );
            }
            Event::Members(members) => self.edit_etcd(&json!({"replicas": members})),
            Event::EtcdMemory(memory) => self.edit_etcd(&requests(memory)),
            Event::ReplaceMember(ordinal) => self.replace_member(&format!("kmc-one-etcd-{ordinal}")),
            Event::EtcdUpgrade => {
                self.user.etcd_image = Some("quay.io/k0sproject/etcd:v3.8.0");
                self.edit_etcd(&json!({"image": self.user.etcd_image}));
            }
            Event::GrowVolumes => self.grow_volumes(),
            Event::AllowGrowth => self.allow_growth(),
            Event::FillMostly => self.fill_mostly(),
            Event::Defragment => {
                self.edit_etcd(&json!({"defragJob": {"enabled": true, "schedule": "*/5 * * * *"}}));
            }
            Event::Fill => {
                // Without a derived quota the volume would be full first, which the simulation lacks.
                let is_derived = self.processes.values().any(|it| it.derives_quota);
                let quota = self.quota().filter(|_| is_derived && !self.etcd.has_alarm);
                quota.inspect(|quota| self.write(|data| (data.objects, data.history) = (quota + 1, 0)));
            }
            Event::DeleteObjects => self.write(|data| data.history += std::mem::take(&mut data.objects)),
            Event::Hibernate => self.edit(&json!({"hibernate": true})),
            Event::Wake => {
                (self.user.moves, self.user.former_ca) = (false, None);
                self.edit(&json!({"hibernate": null}));
            }
            Event::Snapshot => _ = self.request_snapshot(&unique),
            Event::SnapshotsBefore => self.ask_for_snapshots_before(),
            Event::RestoreFirst => self.restore(self.bucket.files.keys().next().cloned().unwrap()),
            Event::RestoreNewest => self.restore(self.api.restore.newest.clone().unwrap()),
            Event::CancelRestore => {
                self.user.restore = None;
                self.annotate(REINITIALIZE, "");
                self.edit(&json!({"restore": null}));
            }
            Event::Move => self.user.moves = true,
            Event::NewCas => self.user.former_ca = self.ca(),
            Event::RotateKeys => {
                let generation = self.api.spec.key_generation().unwrap_or_default() + 1;
                self.edit(&json!({"secretsEncryption": {"keyGeneration": generation}}));
            }
            Event::Restrict(is_restricted) => self.restrict(is_restricted),
            Event::MistypeFlag => self.edit(&json!({"controlPlaneFlags": [format!("--{TYPO}")]})),
            Event::MistypeSchedulerFlag => self.edit(&json!({"k0sConfig": {"spec": {"scheduler": unknown_flag}}})),
            Event::BreakLeader => self.edit(&json!({"k0sConfig": {"spec": {"controllerManager": unknown_flag}}})),
            Event::MistypeControllerManagerFlag => self.edit(
                &json!({"controlPlaneFlags": [format!("--kube-controller-manager-extra-args=--{UNKNOWN_FLAG}=1")]}),
            ),
            Event::MistypeImage => self.edit(&json!({"image": format!("{TYPO}.test/k0s")})),
            Event::MistypeEtcdFlag => self.edit_etcd(&json!({"args": [format!("--{TYPO}")]})),
            Event::MistypeEtcdImage => self.edit_etcd(
                &json!({"image": format!("{TYPO}.{}", self.user.etcd_image.unwrap_or(ETCD_IMAGE))}),
            ),
            Event::SkipMinorVersion => {
                self.user.right_version.get_or_insert(self.user.spec["version"].clone());
                self.edit(&json!({"version": "v1.39.0+k0s.0"}));
            }
            Event::InvalidSpec => self.edit(&json!({"k0sConfig": {"spec": {"apy": {}}}})),
            Event::TakeBack => self.take_back(),
            Event::DeletePvc(ordinal) => self.delete_claims(Some(ordinal)),
            Event::DeleteAllPvcs => self.delete_claims(None),
            Event::LoseQuorum(survivor, fate) => self.lose_quorum(survivor, fate),
            Event::DeletePod(ordinal) => self.delete_pod(&format!("kmc-one-{ordinal}")),
            Event::DeleteEtcdPod(ordinal) => self.delete_pod(&format!("kmc-one-etcd-{ordinal}")),
            Event::DeleteStatefulSets => {
                // Their records of the last good images go too, so from now on a correction names the image.
                self.user.image = Some("mirror.test/k0s");
                self.user.etcd_image.get_or_insert(ETCD_MIRROR);
                self.delete_set("kmc-one");
                self.delete_set("kmc-one-etcd");
            }
            Event::LoseCa => {
                let lost = self.api.secrets.extract_if(.., |it| it.name == "one-proxy").next();
                self.user.lost_ca = lost.or(self.user.lost_ca.take());
                self.changed();
            }
            Event::NodeDown(node) => {
                self.dead_nodes.entry(node).or_insert(self.api.now);
                self.run_database();
                self.changed();
            }
            Event::NodesUp => {
                let returned = std::mem::take(&mut self.dead_nodes).into_keys();
                self.returned_nodes.extend(returned.map(|node| (node, self.api.now)));
                self.run_database();
                self.changed();
            }
            Event::Drain => self.drain(),
            Event::Persist => self.persist(),
            Event::LeaveOutPersistence => self.edit(&json!({"persistence": null})),
            Event::DeletePodUnobserved => self.delete_pod_unobserved(),
            Event::LowerQuota => self.lowered_quota = Some(self.used_memory().saturating_sub(1)),
            Event::BucketOutage(seconds) => self.bucket.outage_ends = self.after(seconds),
            Event::KillManager(writes) => self.manager.life = Some(writes),
            Event::StaleCaches => self.manager.stale = Some((Box::new(self.api.clone()), self.after(30))),
        }
        if self.user.moves || self.user.former_ca.is_some() {
            self.edit(&json!({"hibernate": true}));
        }
    }

    pub fn bring_back_ca(&mut self) {
        if let Some(ca) = self.user.lost_ca.take().filter(|ca| self.api.secret(&ca.name).is_none()) {
            self.api.secrets.push(Object { controller: Some(self.api.metadata.uid.clone()), ..ca });
            self.changed();
        }
    }

    pub fn upgrade(&mut self, from: &str, to: &str) {
        self.edit(&json!({"version": self.user.spec["version"].as_str().unwrap().replace(from, to)}));
    }

    /// The name of a pod counts only once.
    fn replace_member(&mut self, pod: &str) {
        let member = self.voters().find(|member| member.name == pod).map(|member| member.id.clone());
        if let Some(id) = member {
            self.annotate(REPLACE_MEMBER, if self.user.replaced_member.is_none() { pod } else { &id });
            self.user.replaced_member = Some(id);
        }
    }

    fn grow_volumes(&mut self) {
        self.user.volume_growths += 1;
        let size = format!("{}Gi", 1 + self.user.volume_growths);
        self.edit_etcd(&json!({"persistence": {"size": size}}));
        if !self.has_etcd() {
            self.edit(&json!({"persistence": {"persistentVolumeClaim": {"spec": {"resources": {"requests": {"storage": size}}}}}}));
        }
    }

    fn take_back(&mut self) {
        let version = self.user.right_version.take().unwrap_or_else(|| self.user.spec["version"].clone());
        self.edit(&json!({"controlPlaneFlags": null, "image": self.user.image, "k0sConfig": null, "version": version}));
        self.edit(&json!({"podSecurity": null}));
        self.edit(&requests(512));
        self.edit_etcd(
            &json!({"args": null, "image": self.user.etcd_image, "replicas": self.api.spec.etcd_replicas().min(3)}),
        );
        self.edit_etcd(&requests(128));
    }

    fn delete_claims(&mut self, only: Option<i32>) {
        for claim in self.api.claims.clone().iter().filter(|claim| only.is_none() || claim.ordinal() == only)
        {
            self.delete(&claim.uid);
        }
    }

    fn restore(&mut self, snapshot: String) {
        self.edit(&json!({"restore": {"snapshot": snapshot}}));
        self.user.restore = Some((snapshot, self.user.restores));
    }

    fn ca(&self) -> Option<String> {
        self.api.secret("one-ca")?.fact.certificate.clone()
    }

    pub fn go_on_with_procedures(&mut self) {
        let user = &mut self.user;
        user.has_no_way_back |= user.restore.is_some() && self.api.spec.key_generation().is_some();
        user.restore.take_if(|(_, before)| *before < user.restores);
        let status =
            self.api.status.restore.as_ref().filter(|it| it.observed_generation == self.api.generation);
        if let Some(((snapshot, before), value)) =
            user.restore.clone().zip(status.and_then(|it| it.confirmation.clone()))
        {
            user.confirmed.insert(snapshot, before);
            self.annotate(REINITIALIZE, &value);
        }
        if self.user.former_ca.is_some() && self.user.former_ca != self.ca() {
            self.happens(Event::Wake);
        } else if self.user.moves && self.api.data_map().is_some_and(|map| !map.fact.blocks_move) {
            self.move_cluster();
            self.happens(Event::Wake);
        } else if self.user.former_ca.is_some() {
            let mut offers = self
                .api
                .status
                .conditions
                .iter()
                .filter_map(|it| it.message.split_once(&format!("{REPLACE_CAS}=")));
            if let Some(value) = offers.next().map(|(_, value)| value.to_owned()) {
                self.annotate(REPLACE_CAS, &value);
            }
        }
    }
}

//! The effects of a plan, carried out in the world. Each function returns whether it has changed something.

use std::collections::BTreeMap;

use api::backup::REPLACE_CAS;
use cluster_api::names::ANNOTATION_BLOCK_MOVE;
use encryption::Progress;
use k8s_openapi::api::core::v1::Secret;
use kube::ResourceExt as _;
use kube::api::DynamicObject;
use pki::Keyring;
use reconcile::{Effect, ObjectId};
use serde_json::{Value, json};
use snapshot_jobs::Outcome;
use workload::keys::{ISSUED_FOR, issued};

use super::bugs::Bug;
use super::namesake;
use super::world::World;
use crate::action::Action;
use crate::ca_replacement;
use crate::certificates::kubeconfig_issued_for;
use crate::desired::accepted;
use crate::endpoint::exposure::kubeconfig_server;
use crate::health::dynamic_config;
use crate::observed::data_record::{DataPhase, DataRecord};
use crate::observed::facts::{Object, SecretFact};
use crate::observed::{self, Observed};
use crate::preflight::keys;
use crate::restore::facts::JobFact;
use crate::situation::Situation;
use crate::tests::world::{kind, named};

fn merge(map: &mut BTreeMap<String, String>, patch: &Value) {
    for (key, value) in patch.as_object().into_iter().flatten() {
        map.remove(key);
        map.extend(value.as_str().map(|value| (key.clone(), value.to_owned())));
    }
}

fn put<F>(all: &mut Vec<Object<F>>, object: Object<F>) {
    all.retain(|it| it.name != object.name);
    all.push(object);
}

impl World {
    pub fn carry_out(&mut self, effect: &Effect<Action>, observed: &Observed) -> bool {
        let (kind, has_changed) = match effect {
            _ if self.carry_out_for_image_check(effect) || self.carry_out_for_survivor(effect) => {
                ("Pod", true)
            }
            Effect::AddFinalizer => ("", !std::mem::replace(&mut self.api.has_finalizer, true)),
            Effect::RemoveFinalizer => ("", std::mem::take(&mut self.api.has_finalizer)),
            Effect::Apply(object) => (kind(object), self.apply(object)),
            Effect::Create(object) if kind(object) == "Snapshot" => {
                ("Snapshot", self.create_snapshot(object))
            }
            Effect::Create(claim) => {
                self.create_claim(claim.name_any(), &claim.data["spec"])
                    .annotations
                    .clone_from(claim.annotations());
                (kind(claim), true)
            }
            Effect::Patch { what, patch, .. } => (&*what.resource.kind, self.patch(what, patch)),
            Effect::Delete { what, .. } if what.resource.kind == "Secret" => {
                self.applied.remove(&("Secret".to_owned(), what.name.clone()));
                ("", self.api.secrets.extract_if(.., |it| it.name == what.name).count() > 0)
            }
            Effect::Delete { what, .. } if what.resource.kind == "StatefulSet" => {
                ("", self.delete_set(&what.name))
            }
            Effect::Delete { what, uid } => (&*what.resource.kind, self.delete(uid)),
            Effect::Orphan { what, .. } => {
                ("", self.patch(what, &json!({"metadata": {"deletionTimestamp": self.api.now}})))
            }
            Effect::Act(Action::ForcePod(_, uid)) => ("Pod", self.remove_pod(uid)),
            Effect::Act(action) => ("", self.act(action, observed)),
            other => panic!("the simulation lacks {other:?}"),
        };
        // The driver waits until the caches show its own writes.
        self.manager
            .stale
            .take_if(|_| has_changed && ["Pod", "PersistentVolumeClaim", "Snapshot"].contains(&kind));
        has_changed
    }

    /// The pod that tries an image succeeds at once.
    fn carry_out_for_image_check(&mut self, effect: &Effect<Action>) -> bool {
        match effect {
            Effect::Create(pod) if pod.name_any().starts_with(&self.api.names().image_check()) => {
                let fact = observed::facts::PodFact {
                    last_attempt: Some(self.api.now),
                    ..observed::facts::PodFact::default()
                };
                let pod = named(&self.api, &pod.name_any(), fact);
                self.api.placement.image_check.pods.push(pod);
                true
            }
            Effect::Delete { uid, .. } => {
                self.api.placement.image_check.pods.extract_if(.., |it| it.uid == *uid).count() > 0
            }
            _ => false,
        }
    }

    fn apply(&mut self, object: &DynamicObject) -> bool {
        let (name, body) = (object.name_any(), json!(object));
        let key = (kind(object).to_owned(), name.clone());
        if self.applied.get(&key) == Some(&body) {
            return false;
        }
        let (api, version) = (&mut self.api, self.last_change.to_string());
        match kind(object) {
            "StatefulSet" if object.metadata.uid.is_some() && api.sets().all(|it| it.name != name) => {
                return false;
            }
            "StatefulSet" => {
                let mut set = named(api, &name, observed::facts::set(object.clone()).unwrap());
                let slot = if name.ends_with("-etcd") { &mut api.etcd } else { &mut api.control_plane };
                (set.annotations, set.fact.current) = (object.annotations().clone(), false);
                if let Some(live) = slot.take() {
                    assert_eq!(live.fact.claims, set.fact.claims, "claim templates cannot change");
                    let is_same = live.fact.replicas == set.fact.replicas
                        && live.fact.template() == set.fact.template();
                    (set.created, set.fact.current) = (live.created, live.fact.current && is_same);
                    set.fact.update_revision = live.fact.update_revision;
                }
                *slot = Some(set);
            }
            "ConfigMap" if name.ends_with("-members") || name.ends_with("-data") => {
                let map = named(api, &name, observed::facts::config_map(object.clone()).unwrap());
                put(&mut api.config_maps, Object { version, ..map });
            }
            "Secret" => _ = self.put_secret(&name, (&object.clone().try_parse::<Secret>().unwrap()).into()),
            "PersistentVolumeClaim" => {
                let claim =
                    api.claims.iter_mut().find(|claim| Some(&claim.uid) == object.metadata.uid.as_ref());
                if let Some(claim) = claim {
                    claim.labels.extend(object.labels().clone());
                }
            }
            _ => {}
        }
        self.applied.insert(key, body);
        true
    }

    fn patch(&mut self, what: &ObjectId, patch: &Value) -> bool {
        let (version, metadata) = (self.number().to_string(), &patch["metadata"]);
        self.applied.remove(&(what.resource.kind.clone(), what.name.clone()));
        let api = &mut self.api;
        match &*what.resource.kind {
            "Secret" => {
                let secret = api.secrets.iter_mut().find(|it| it.name == what.name).unwrap();
                merge(&mut secret.annotations, &metadata["annotations"]);
                if let Ok(owners) = serde_json::from_value(metadata["ownerReferences"].clone()) {
                    secret.owners = owners;
                }
            }
            "Cluster" => {
                merge(&mut api.metadata.annotations, &metadata["annotations"]);
                merge(&mut api.metadata.labels, &metadata["labels"]);
            }
            "Snapshot" => {
                let snapshot = api.restore.snapshots.get_mut(&what.name).unwrap();
                merge(snapshot.annotations_mut(), &metadata["annotations"]);
            }
            "StatefulSet" => {
                let mut sets = api.etcd.iter_mut().chain(&mut api.control_plane);
                let Some(set) = sets.find(|it| it.name == what.name) else { return false };
                merge(&mut set.annotations, &metadata["annotations"]);
                set.deleting |= metadata["deletionTimestamp"].is_string();
                if let Ok(replicas) = serde_json::from_value(patch["spec"]["replicas"].clone()) {
                    (set.fact.replicas, set.fact.current) = (replicas, false);
                }
            }
            "PersistentVolumeClaim" => {
                let Some(claim) = api.claims.iter_mut().find(|it| it.name == what.name) else { return false };
                merge(&mut claim.labels, &metadata["labels"]);
                merge(&mut claim.annotations, &metadata["annotations"]);
                if let Some(size) = patch["spec"]["resources"]["requests"]["storage"].as_str() {
                    size.clone_into(&mut claim.fact.requested);
                }
            }
            "ConfigMap" => {
                let record = DataRecord::parse(&patch["data"]).unwrap();
                let ends = (api.data_phase(), record.phase) == (DataPhase::Replacing, DataPhase::Starting);
                self.user.restores += u32::from(ends && record.moved_with.is_none());
                let map = api.config_maps.iter_mut().find(|it| it.name == what.name).unwrap();
                (map.version, map.fact.data) = (version, Some(Box::new(record)));
                map.fact.blocks_move = metadata["annotations"][ANNOTATION_BLOCK_MOVE].is_string();
            }
            other => panic!("the simulation lacks patches of a {other}"),
        }
        true
    }

    fn put_secret(&mut self, name: &str, fact: SecretFact) -> &mut Object<SecretFact> {
        let secret = named(&self.api, name, fact);
        put(&mut self.api.secrets, secret);
        self.api.secrets.last_mut().unwrap()
    }

    pub fn put_keyring(&mut self, make: impl FnOnce(Option<Keyring>, [u8; 32]) -> Keyring) {
        let ring = make(self.keyring.take(), self.number().to_be_bytes().repeat(8).try_into().unwrap());
        let fact = SecretFact { keyring: Some(Box::new(ring.fact().clone())), ..SecretFact::default() };
        self.put_secret("one-encryption", fact);
        self.keyring = Some(ring);
    }

    fn issue(&mut self, name: &str, purpose: &str) {
        let validity = Some((self.api.now, self.after(365 * 86_400)));
        let secret = self.put_secret(name, SecretFact { validity, ..SecretFact::default() });
        secret.annotations.insert(ISSUED_FOR.to_owned(), issued(purpose, ""));
    }

    fn act(&mut self, action: &Action, observed: &Observed) -> bool {
        let situation = || Situation::of(observed).unwrap();
        let ca = |name: &str| observed.secret(name).unwrap().fact.certificate.as_deref().unwrap();
        match action {
            Action::KeepCas => self.copy_cas(observed),
            // One at a time, as if the manager were killed after each.
            Action::MakeKeys { cas, .. } if !cas.is_empty() => self.make_ca(cas[0], observed),
            Action::MakeKeys { certificates, .. } => {
                let desired = situation().desired;
                for certificate in certificates {
                    self.issue(
                        &certificate.secret(&desired),
                        &certificate.issued_for(&desired, ca("one-etcd")),
                    );
                }
            }
            Action::WriteKubeconfig => {
                let situation = situation();
                let server = kubeconfig_server(&situation.desired, situation.published().unwrap());
                self.issue(
                    "one-kubeconfig",
                    &kubeconfig_issued_for(&situation.desired, &server, ca("one-ca")),
                );
            }
            Action::WriteConfig(name) => {
                let situation = situation();
                let is_known = situation.config_name(&situation.discovered().unwrap()).as_ref() == Ok(name);
                self.require(is_known, "the pod template needs a configuration that is gone");
                let fact = SecretFact {
                    keyring: observed.keyring().cloned().map(Box::new),
                    ..SecretFact::default()
                };
                self.put_secret(name, fact)
                    .labels
                    .insert("app.kubernetes.io/component".into(), "cluster-config".into());
            }
            Action::RecordSpec => {
                let fact = SecretFact { digest: accepted::digest(&observed.spec), ..SecretFact::default() };
                self.put_secret(&observed.names().accepted_spec(), fact);
                self.accepted_spec = Some(observed.spec.clone());
            }
            Action::PushConfig(config) => {
                self.settings = dynamic_config::in_force(observed, &situation().desired).0;
                self.manager.pushed = Some(config.clone());
            }
            // One at a time, as if the manager were killed after each.
            Action::ReplaceCas => {
                let (desired, mark) = (situation().desired, ca_replacement::confirmation(observed).unwrap());
                let name = desired.certificate_secret(ca_replacement::outdated(observed, &desired)[0]);
                let fact = namesake::ca_with(&mark, &observed.secret("one-ca").unwrap().fact);
                self.put_secret(&name, fact).annotations.insert(REPLACE_CAS.to_owned(), mark);
            }
            Action::StartJob(job) => {
                let outcome = Outcome::Running { message: String::new(), requeue: None };
                self.api.restore.jobs.push(JobFact {
                    name: job.name.clone(),
                    uid: String::new(),
                    outcome,
                    failed_since: None,
                });
                self.bucket
                    .jobs
                    .insert(job.name.clone(), (job.clone(), self.after(self.choose("Job", &[5, 20]))));
            }
            Action::RemoveJob(name, _) => {
                self.api.restore.jobs.retain(|job| job.name != *name);
                self.bucket.jobs.remove(name);
            }
            Action::RevokeOldTokens => {
                self.api
                    .config_maps
                    .iter_mut()
                    .find_map(|it| it.fact.data.as_mut())
                    .unwrap()
                    .has_old_tokens = false;
            }
            Action::RestoreKeys(snapshot) => {
                let sealed = self.bucket.files[snapshot]
                    .keyring
                    .clone()
                    .filter(|_| observed.restore.keyring.is_some());
                self.bring_back_ca();
                let Some(generation) = keys::generation(observed) else { return true };
                self.put_keyring(|ring, key| encryption::restored(ring, sealed.as_ref(), generation, key));
            }
            Action::ChangeKeyring(change) => self.put_keyring(|ring, key| change.apply(ring, key)),
            Action::RewriteSecrets(_) if !self.serves() || self.etcd.has_alarm => {
                self.manager.due = Some(self.after(30));
                return false;
            }
            Action::RewriteSecrets(pass) => {
                let key = self.writing_key(self.api.pods.iter().find(|pod| self.runs(pod)).unwrap());
                if self.bug != Some(Bug::SkipsTheRewrite) {
                    self.write(|data| data.keys = [key].into());
                }
                self.manager.rewrite = Progress::complete(pass);
            }
            Action::Compact(_) => {
                let has_dropped = self.ask_etcd(action);
                self.manager.space.compacted = Some((self.api.now, has_dropped));
                self.manager.turns.pods.clear();
                return has_dropped;
            }
            Action::Defragment(pod) => {
                self.manager.turns.pods.push(pod.clone());
                self.manager.turns.ended = self.api.now;
                return self.ask_etcd(action);
            }
            Action::AddLearner(_)
            | Action::Promote(_)
            | Action::MoveLeader(_)
            | Action::Remove(_)
            | Action::Disarm(_) => {
                return self.ask_etcd(action);
            }
            other => panic!("the simulation lacks {other:?}"),
        }
        true
    }
}

//! The real plans, carried out in the [`World`].

use api::backup::{REINITIALIZE, REPLACE_CAS, Restore};
use api::records::DATA_MARK;
use cluster_api::names::ANNOTATION_BLOCK_MOVE;
use kube::ResourceExt as _;
use reconcile::{Condition, Effect, Plan};
use snapshot_jobs::Outcome;

use super::world::World;
use crate::action::Action;
use crate::ca_replacement;
use crate::desired::validation;
use crate::observed::data_record::{DataPhase, DataRecord};
use crate::observed::facts::Object;
use crate::observed::labels::CLUSTER_UID;
use crate::observed::{self, Observed};
use crate::reconcile::plan;
use crate::restore::facts::JobFact;
use crate::restore::request;
use crate::tests::world::{after, kind, named, with_keys};

impl World {
    pub fn observed(&self) -> Observed {
        let mut observed = self.observed.clone();
        let keys = snapshot_format::PURPOSES.map(|ca| (ca.to_owned(), format!("digest of one-{ca}")));
        observed.restore.keys.get_or_insert(Ok(keys.into()));
        observed
    }

    pub fn condition(&self, type_: &str) -> Option<Condition> {
        plan(&self.observed()).conditions.into_iter().find(|it| it.type_ == type_)
    }

    #[track_caller]
    pub fn says(&self, type_: &str, reason: &str, text: &str) {
        let found = self.condition(type_).unwrap();
        assert!(found.reason == reason && found.message.contains(text), "{found:?}");
        assert_eq!(self.violation, None);
    }

    /// What `kubectl k0smotron restore` does.
    pub fn restore(&mut self, snapshot: &str) {
        self.observed.spec.restore = Some(Restore { snapshot: Some(snapshot.to_owned()) });
        if let Some(value) = plan(&self.observed()).status.and_then(|it| it.restore?.confirmation) {
            self.observed.metadata.annotations.insert(REINITIALIZE.to_owned(), value);
            self.confirmed.insert(snapshot.to_owned());
        }
    }

    /// Sets the annotation that a condition shows, if it does.
    pub fn confirm(&mut self, type_: &str, key: &str) -> bool {
        let message = self.condition(type_).map_or_default(|it| it.message);
        let value = message.split_once(&format!("{key}=")).map(|(_, value)| value.to_owned());
        value.map(|value| self.observed.metadata.annotations.insert(key.to_owned(), value)).is_some()
    }

    /// The user deletes the PVCs that the status names.
    pub fn delete_named_claims(&mut self) {
        let asked = plan(&self.observed()).status.and_then(|it| it.restore).unwrap_or_default();
        self.observed.claims.retain(|claim| asked.awaited_deletions.iter().all(|it| it.uid != claim.uid));
    }

    /// A reconcile that is killed after so many effects.
    pub fn reconcile(&mut self, effects: usize) {
        for effect in plan(&self.observed()).all_effects().take(effects) {
            self.carry_out(effect);
        }
    }

    pub fn carry_out(&mut self, effect: &Effect<Action>) {
        let observed = &mut self.observed;
        match effect {
            Effect::Apply(map) if kind(map) == "ConfigMap" && map.name_any().ends_with("-data") => {
                observed.config_maps.push(named(
                    observed,
                    &map.name_any(),
                    observed::facts::config_map(*map.clone()).unwrap(),
                ));
            }
            Effect::Patch { what, patch, .. } if what.resource.kind == "ConfigMap" => {
                let blocks = patch["metadata"]["annotations"][ANNOTATION_BLOCK_MOVE].is_string();
                self.record(DataRecord::parse(&patch["data"]).unwrap(), blocks);
            }
            Effect::Patch { what, patch, .. } if what.resource.kind == "StatefulSet" => {
                let set = observed
                    .etcd
                    .iter_mut()
                    .chain(&mut observed.control_plane)
                    .find(|it| it.name == what.name)
                    .unwrap();
                set.fact.replicas =
                    serde_json::from_value(patch["spec"]["replicas"].clone()).unwrap_or(set.fact.replicas);
                let annotations = patch["metadata"]["annotations"].as_object().into_iter().flatten();
                set.annotations
                    .extend(annotations.map(|(key, it)| (key.clone(), it.as_str().unwrap().to_owned())));
            }
            Effect::Patch { what, patch, .. }
                if let Some(mark) = patch["metadata"]["annotations"][DATA_MARK].as_str() =>
            {
                let claim = observed.claims.iter_mut().find(|it| it.name == what.name).unwrap();
                claim.annotations.insert(DATA_MARK.to_owned(), mark.to_owned());
            }
            Effect::Patch { what, .. } if what.resource.kind == "PersistentVolumeClaim" => {
                self.label(&what.name);
            }
            Effect::Apply(claim) if kind(claim) == "PersistentVolumeClaim" => self.label(&claim.name_any()),
            Effect::Create(snapshot) if kind(snapshot) == "Snapshot" => self.request(&snapshot.name_any()),
            Effect::Create(claim) => {
                let claim =
                    Object { annotations: claim.annotations().clone(), ..self.new_claim(&claim.name_any()) };
                self.observed.claims.push(claim);
            }
            Effect::Delete { uid, .. } => {
                observed.claims.retain(|it| it.uid != *uid);
                observed.pods.retain(|it| it.uid != *uid || self.cut_off.contains(&it.name));
                observed.etcd_pods.retain(|it| it.uid != *uid || self.cut_off.contains(&it.name));
                let is_saved = self
                    .volumes
                    .get(uid)
                    .is_none_or(|it| self.bucket.values().any(|file| it.writes.is_subset(file)));
                self.require(is_saved, "the last copy is deleted");
            }
            Effect::Act(Action::StartJob(job)) => {
                let outcome = Outcome::Running { message: String::new(), requeue: None };
                observed.restore.jobs.push(JobFact {
                    name: job.name.clone(),
                    uid: String::new(),
                    outcome,
                    failed_since: None,
                });
                self.jobs.insert(job.name.clone(), job.clone());
            }
            Effect::Act(Action::RemoveJob(name, _)) => observed.restore.jobs.retain(|job| job.name != *name),
            Effect::Act(Action::RestoreKeys(snapshot)) => {
                let is_copy = request::is_copy(observed, snapshot);
                *observed = with_keys(observed.clone());
                for digest in observed
                    .secrets
                    .iter_mut()
                    .filter_map(|it| it.fact.certificate.as_mut())
                    .filter(|_| !is_copy)
                {
                    *digest = digest.replace(&observed.metadata.name, "one");
                }
            }
            Effect::Act(Action::SeparateCopy) => {
                observed.config_maps.iter_mut().find_map(|it| it.fact.data.as_mut()).unwrap().copied_at =
                    None;
            }
            Effect::Act(Action::MakeKeys { cas, .. }) => self.require(cas.is_empty(), "a CA is generated"),
            // It is killed after the first.
            Effect::Act(Action::ReplaceCas) => {
                let desired = validation::desired(observed).unwrap();
                let (name, mark) = (
                    desired.certificate_secret(ca_replacement::outdated(observed, &desired)[0]),
                    ca_replacement::confirmation(observed),
                );
                let secret = observed.secrets.iter_mut().find(|it| it.name == name).unwrap();
                secret.fact.certificate.clone_from(&mark);
                secret.annotations.insert(REPLACE_CAS.to_owned(), mark.unwrap());
            }
            _ => {
                *observed = after(
                    std::mem::take(observed),
                    &Plan { effects: vec![effect.clone()], ..Plan::nothing("", "") },
                );
            }
        }
    }

    fn label(&mut self, claim: &str) {
        let claim = self.observed.claims.iter_mut().find(|it| it.name == claim).unwrap();
        claim.labels.insert(CLUSTER_UID.to_owned(), self.observed.metadata.uid.clone());
    }

    fn record(&mut self, record: DataRecord, blocks_move: bool) {
        let ends = self.observed.data_phase() == DataPhase::Replacing && record.phase == DataPhase::Starting;
        if let Some(snapshot) = record.snapshot.as_ref().filter(|it| ends && self.confirmed.remove(*it)) {
            self.acknowledged = self.bucket[snapshot].clone();
        }
        let version = self.number().to_string();
        let map = self.observed.config_maps.iter_mut().find(|map| map.fact.data.is_some()).unwrap();
        (map.version, map.fact.data) = (version, Some(Box::new(record)));
        map.fact.blocks_move = blocks_move;
    }
}

//! A [`World`] whose API servers write with the keys of their pod templates.

use std::collections::{BTreeMap, BTreeSet};

use encryption::Progress;
use jiff::SignedDuration;
use pki::Keyring;
use reconcile::Effect;
use serde_json::json;

use super::world::World;
use crate::action::Action;
use crate::observed::Observed;
use crate::observed::data_record::DataPhase;
use crate::observed::facts::{Object, PodFact, SecretFact};
use crate::preflight::keys;
use crate::reconcile::plan;
use crate::resources::keyring::{KEYS, fingerprint};

#[derive(Clone, Default)]
pub struct KeyWorld {
    pub world: World,
    pub ring: Option<Keyring>,
    /// The keys that the database needs.
    pub needed: BTreeSet<String>,
    /// The keys that each Snapshot needs, from its beginning, and what it has sealed at its end.
    copies: BTreeMap<String, BTreeSet<String>>,
    sealed: BTreeMap<String, Option<Keyring>>,
}

fn keys_of(pod: &Object<PodFact>) -> impl Iterator<Item = &str> {
    pod.annotation(KEYS).unwrap_or(Keyring::PLAIN).split(',')
}

impl KeyWorld {
    pub fn new(spec: &str) -> Self {
        let mut it =
            Self { world: World::new(spec), needed: [Keyring::PLAIN.to_owned()].into(), ..Self::default() };
        it.follow_snapshots();
        it
    }

    pub fn raise(&mut self) {
        let generation = keys::generation(&self.world.observed).unwrap_or_default() + 1;
        self.world.observed.spec.secrets_encryption =
            serde_json::from_value(json!({"keyGeneration": generation})).unwrap();
    }

    pub fn observed(&self) -> Observed {
        let mut observed = self.world.observed();
        observed.secrets.extend(self.ring.as_ref().map(|ring| Object {
            name: "one-encryption".into(),
            fact: SecretFact { keyring: Some(Box::new(ring.fact().clone())), ..SecretFact::default() },
            ..Object::default()
        }));
        let restored = observed
            .data_record()
            .and_then(|it| it.snapshot.as_deref())
            .or(observed.spec.snapshot_to_restore());
        observed.restore.keyring = restored.and_then(|name| self.opened(name)).map(|it| it.fact().clone());
        let pending = observed.restore.snapshots.iter().find(|(_, it)| it.is_pending());
        observed.restore.pending = pending.map(|it| it.0.clone());
        observed
    }

    fn opened(&self, snapshot: &str) -> Option<&Keyring> {
        self.sealed.get(snapshot)?.as_ref()
    }

    /// Reason and message of a condition.
    pub fn says(&self, type_: &str) -> String {
        let found = plan(&self.observed()).conditions.into_iter().find(|it| it.type_ == type_);
        found.map_or_default(|it| format!("{}: {}", it.reason, it.message))
    }

    pub fn reconcile(&mut self) {
        let observed = self.observed();
        for effect in plan(&observed).all_effects() {
            self.carry_out(effect, &observed);
        }
        if let Some(record) = self.world.observed.data_record()
            && (observed.data_phase(), record.phase) == (DataPhase::Replacing, DataPhase::Starting)
        {
            self.needed = self.copies[record.snapshot.as_ref().unwrap()].clone();
        }
        self.follow_snapshots();
    }

    fn carry_out(&mut self, effect: &Effect<Action>, observed: &Observed) {
        let key = self.world.number().to_be_bytes().repeat(8).try_into().unwrap();
        match effect {
            Effect::Act(Action::ChangeKeyring(change)) => {
                self.ring = Some(change.apply(self.ring.take(), key));
            }
            Effect::Act(Action::RewriteSecrets(pass)) => {
                let Some(writer) = self.writers().pop_first() else { return };
                self.needed = [writer].into();
                self.world.observed.rewrite = Progress::complete(pass);
            }
            Effect::Act(Action::RestoreKeys(snapshot)) => {
                let generation = keys::generation(observed).unwrap();
                self.ring =
                    Some(encryption::restored(self.ring.clone(), self.opened(snapshot), generation, key));
            }
            _ => self.world.carry_out(effect),
        }
    }

    /// Also pods that are not Ready may write.
    fn writers(&self) -> BTreeSet<String> {
        let pods = self.world.observed.pods.iter();
        pods.filter_map(|pod| keys_of(pod).next()).map(str::to_owned).collect()
    }

    /// Pods start, and all of them write.
    pub fn kubernetes(&mut self) {
        let known: Vec<_> = self.world.observed.pods.iter().map(|pod| pod.uid.clone()).collect();
        self.world.observed.now += SignedDuration::from_secs(10);
        self.world.kubernetes();
        let observed = &mut self.world.observed;
        for pod in observed.pods.iter_mut().filter(|pod| !known.contains(&pod.uid)) {
            let set = &observed.control_plane.as_ref().unwrap().fact;
            pod.annotations.insert(KEYS.into(), fingerprint(&set.template()).into());
        }
        self.needed.extend(self.writers());
        let reads = |pod| self.needed.iter().all(|name| keys_of(pod).any(|it| it == name));
        let all_read = self.world.observed.pods.iter().all(reads);
        self.world.require(all_read, "an API server lacks a key");
    }

    pub fn follow_snapshots(&mut self) {
        for (name, snapshot) in self.world.observed.restore.snapshots.clone() {
            let needed = self.copies.entry(name.clone()).or_insert_with(|| self.needed.clone());
            if snapshot.spec.stored.is_some() {
                let sealed = self.sealed.entry(name).or_insert_with(|| self.ring.clone()).clone();
                let names = sealed.unwrap_or_else(Keyring::plain).fact().names.clone();
                self.world.require(needed.iter().all(|it| names.contains(it)), "a Snapshot lacks a key");
            }
        }
    }

    pub fn finish_work(&mut self) {
        self.world.finish_work(true);
        self.follow_snapshots();
    }

    /// Nothing goes wrong until this condition begins with the text; `false` if it never does.
    pub fn reaches(&mut self, type_: &str, text: &str) -> bool {
        (0..80).any(|_| {
            self.reconcile();
            self.kubernetes();
            self.finish_work();
            self.says(type_).starts_with(text)
        })
    }
}

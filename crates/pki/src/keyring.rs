//! The keys that encrypt a cluster's Secrets, and the state of their rotation.

use std::collections::BTreeMap;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use crate::SecretBytes;

/// A keyring without its keys.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct KeyringFact {
    /// The names of the keys, which may include [`Keyring::PLAIN`]. The first one writes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub names: Vec<String>,
    /// The `keyGeneration` of the newest key.
    pub generation: i32,
    /// A new key that only reads so far.
    pub incoming: Option<String>,
    /// All Secrets have been written with the first key.
    pub rewritten: bool,
}

impl KeyringFact {
    /// Records which keys an API server has, and in which order.
    pub fn fingerprint(&self) -> String {
        self.names.join(",")
    }

    /// The name of the key that writes.
    pub fn writer(&self) -> &str {
        self.names.first().map_or(Keyring::PLAIN, String::as_str)
    }

    /// Whether an API server with this fingerprint has every key that may have written.
    pub fn is_readable_with(&self, fingerprint: &str) -> bool {
        let mut used = self.names.iter().filter(|name| Some(*name) != self.incoming.as_ref());
        used.all(|name| fingerprint.split(',').any(|it| it == name))
    }

    /// Whether an API server with this fingerprint and one with this keyring can read each other's writes.
    pub fn agrees_with(&self, fingerprint: &str) -> bool {
        fingerprint.split(',').take(1).all(|writer| self.has(writer))
            && fingerprint.split(',').any(|it| it == self.writer())
    }

    /// Whether [`Keyring::receive`] has nothing left to do for a Snapshot with these keys.
    pub fn is_ready_for(&self, sealed: Option<&Self>) -> bool {
        let has_all =
            sealed.map_or(self.has(Keyring::PLAIN), |it| it.names.iter().all(|name| self.has(name)));
        has_all && !self.rewritten && self.incoming.is_none()
    }

    fn has(&self, name: &str) -> bool {
        self.names.iter().any(|it| it == name)
    }
}

/// The content of the Secret `<cluster>-encryption`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Keyring {
    fact: KeyringFact,
    keys: BTreeMap<String, SecretBytes>,
}

impl Keyring {
    /// The entry of the Secret that API servers read as their `EncryptionConfiguration`.
    pub const CONFIG: &str = "keyring.json";
    /// The entry with the state of the rotation.
    pub const ROTATION: &str = "rotation.json";
    /// The name for no encryption, and the fingerprint of an API server without a keyring.
    pub const PLAIN: &str = "identity";

    /// The most keys that are read. Each rotation adds one, and a restore adds those of its Snapshot.
    pub const MOST_KEYS: usize = 1000;

    /// The keyring of a cluster that is not encrypted.
    pub fn plain() -> Self {
        let fact = KeyringFact { names: vec![Self::PLAIN.to_owned()], ..KeyringFact::default() };
        Self { fact, keys: BTreeMap::new() }
    }

    /// Reads both entries; `None` if they are not ours, damaged or too large. Without the second, a rotation follows.
    pub fn parse(config: &[u8], rotation: Option<&[u8]>) -> Option<Self> {
        let config: Value = serde_json::from_slice(config).ok()?;
        let fact: KeyringFact = serde_json::from_slice(rotation.unwrap_or(b"{}")).ok()?;
        let mut ring = Self { fact: KeyringFact { names: Vec::new(), ..fact }, keys: BTreeMap::new() };
        for provider in config["resources"][0]["providers"].as_array().filter(|all| all.len() <= 2)? {
            match provider["secretbox"]["keys"].as_array() {
                Some(keys) => {
                    if ring.keys.len() + keys.len() > Self::MOST_KEYS {
                        return None;
                    }
                    for key in keys {
                        ring.insert(BASE64_STANDARD.decode(key["secret"].as_str()?).ok()?.try_into().ok()?);
                    }
                }
                None => ring.append(Self::PLAIN),
            }
        }
        let has_incoming = ring.fact.incoming.as_ref().is_none_or(|name| ring.keys.contains_key(name));
        (!ring.keys.is_empty() && has_incoming && ring.config() == config).then_some(ring)
    }

    /// Both entries, the configuration first.
    pub fn data(&self) -> [(&'static str, SecretBytes); 2] {
        let rotation = json!(KeyringFact { names: Vec::new(), ..self.fact.clone() });
        [(Self::CONFIG, self.config().to_string().into()), (Self::ROTATION, rotation.to_string().into())]
    }

    /// All but the keys.
    pub fn fact(&self) -> &KeyringFact {
        &self.fact
    }

    /// Drops all keys but the one that writes.
    pub fn drop_former(&mut self) {
        self.fact.names.truncate(1);
        self.keys.retain(|name, _| self.fact.names.contains(name));
    }

    /// Adds a key for reading.
    pub fn add(&mut self, key: [u8; 32], generation: i32) {
        self.fact.incoming = Some(self.insert(key));
        (self.fact.generation, self.fact.rewritten) = (generation, false);
    }

    /// Lets that key write.
    pub fn switch(&mut self) {
        if let Some(incoming) = self.fact.incoming.take() {
            self.fact.names.sort_by_key(|name| (*name != incoming, name == Self::PLAIN));
        }
    }

    /// Records that all Secrets have been rewritten.
    pub fn finish(&mut self) {
        self.fact.rewritten = true;
    }

    /// Records that they must be rewritten again.
    pub fn reopen(&mut self) {
        self.fact.rewritten = false;
    }

    /// Adds what reads a Snapshot with these keys. No API server may run. The generation becomes at most `desired`,
    /// because a new cluster counts anew.
    pub fn receive(&mut self, sealed: Option<&Self>, desired: i32) {
        self.switch();
        let sealed = sealed.cloned().unwrap_or_else(Self::plain);
        for name in &sealed.fact.names {
            self.append(name);
        }
        self.keys.extend(sealed.keys);
        (self.fact.generation, self.fact.rewritten) = (self.fact.generation.min(desired), false);
    }

    /// A key is named after its digest, so that names never collide after a restore, and a damaged key shows.
    fn insert(&mut self, key: [u8; 32]) -> String {
        let name = hex::encode(&Sha256::digest(key)[..6]);
        self.keys.insert(name.clone(), SecretBytes::new(key));
        self.append(&name);
        name
    }

    fn append(&mut self, name: &str) {
        if !self.fact.has(name) {
            self.fact.names.push(name.to_owned());
            // All keys belong to one provider, so the other one comes before or after them.
            self.fact.names[1..].sort_by_key(|name| name == Self::PLAIN);
        }
    }

    fn config(&self) -> Value {
        let key = |name: &String| {
            Some(json!({"name": name, "secret": BASE64_STANDARD.encode(self.keys.get(name)?.expose())}))
        };
        let keys: Vec<_> = self.fact.names.iter().filter_map(key).collect();
        let mut providers = vec![json!({"secretbox": {"keys": keys}})];
        if let Some(place) = self.fact.names.iter().position(|name| name == Self::PLAIN) {
            providers.insert(place.min(1), json!({"identity": {}}));
        }
        json!({
            "apiVersion": "apiserver.config.k8s.io/v1",
            "kind": "EncryptionConfiguration",
            "resources": [{"providers": providers, "resources": ["secrets"]}],
        })
    }
}

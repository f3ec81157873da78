//! What is known of the keys that encrypt Secrets. It holds their names, never the keys.

use std::collections::BTreeMap;
use std::sync::Arc;

use encryption::{Found, Progress};
use pki::{Keyring, KeyringFact};
use reconcile::Entry;
use workload::SecretFact;
use workload::keys::on_host::{ENCRYPTION_KEYS, KEYRING};

use crate::observed::{Observed, OwnMachine};

#[derive(Clone, Default)]
pub struct Facts {
    pub secret: Option<Arc<Entry<SecretFact>>>,
    /// The fingerprints on bootstrap Secrets, by the name of the Machine.
    pub rendered: BTreeMap<String, String>,
    /// A Snapshot that is being taken.
    pub snapshot: Option<String>,
    pub progress: Progress,
}

impl Facts {
    pub fn found(&self) -> Found<'_> {
        self.secret.as_ref().map(|it| &it.fact).into()
    }

    pub fn ring(&self) -> Option<&KeyringFact> {
        self.secret.as_ref()?.fact.keyring.as_deref()
    }

    /// Which keys a controller has. The Machine's own record counts while it has no bootstrap Secret, unless its config
    /// was created before the keyring.
    pub fn fingerprint<'a>(&'a self, machine: &'a OwnMachine) -> &'a str {
        let has_flag = machine.k0s_config().is_none_or(|it| KEYRING.path(it).is_some());
        let recorded = machine.annotation(ENCRYPTION_KEYS).filter(|_| has_flag);
        self.rendered.get(machine.name()).map(String::as_str).or(recorded).unwrap_or(Keyring::PLAIN)
    }
}

impl Observed {
    /// Whether a controller was given a keyring.
    pub fn had_keyring(&self) -> bool {
        self.machines.iter().any(|it| {
            self.keyring.fingerprint(it) != Keyring::PLAIN
                || it.k0s_config().is_some_and(|it| KEYRING.path(it).is_some())
        })
    }

    /// Whether new controllers need one.
    pub fn needs_keyring(&self) -> bool {
        self.object.spec.key_generation().is_some() || self.had_keyring()
    }

    /// The `keyGeneration` of a valid spec.
    pub fn key_generation(&self) -> Option<i32> {
        self.object.spec.key_generation().filter(|_| self.errors.is_empty())
    }
}

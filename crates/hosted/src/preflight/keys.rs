//! What every operation must know about the encryption keys before it starts a pod (H-102).

use encryption::Found;
use serde_json::Value;

use crate::observed::Observed;
use crate::resources::inventory::is_config_revision;
use crate::resources::keyring::{KEYS, fingerprint};

/// The desired generation. The last valid spec may be older than the keys.
pub fn generation(observed: &Observed) -> Option<i32> {
    observed.spec.key_generation().max(observed.keyring().map(|ring| ring.generation))
}

/// Whether the cluster has keys, or should have.
pub fn applies(observed: &Observed) -> bool {
    generation(observed).is_some() || had_keys(observed)
}

pub(crate) fn had_keys(observed: &Observed) -> bool {
    observed.secrets.iter().any(|it| it.fact.keyring.is_some() && is_config_revision(it))
        || observed.control_plane.as_ref().is_some_and(|set| set.fact.template.contains(KEYS))
}

pub fn found(observed: &Observed) -> Found<'_> {
    observed.key_secret().map(|it| &it.fact).into()
}

/// Whether pods of this template can read all data, and write only what others can read.
pub fn allows(observed: &Observed, template: &Value) -> bool {
    match observed.keyring() {
        Some(ring) => ring.is_readable_with(fingerprint(template)) && ring.agrees_with(fingerprint(template)),
        None => observed.control_plane.as_ref().is_none_or(|set| {
            !had_keys(observed) || fingerprint(&set.fact.template()) == fingerprint(template)
        }),
    }
}

/// Whether the keyring is not ready for the Snapshot that is being restored.
pub fn lacks_restored_keys(observed: &Observed) -> bool {
    generation(observed).is_some()
        && observed.keyring().is_none_or(|ring| !ring.is_ready_for(observed.restore.keyring.as_ref()))
}

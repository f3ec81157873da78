//! The encryption keys in a pod. They are mounted from the config Secret, so they are never on the data volume.

use api::security::KEYRING_IN_POD;
use pki::Keyring;
use serde_json::{Value, json};

use super::control_plane::MODE_PUBLIC;
use crate::desired::Desired;

pub use workload::keys::on_host::ENCRYPTION_KEYS as KEYS;

pub fn add_to(template: &mut Value, desired: &Desired<'_>) {
    let Some(fingerprint) = &desired.keys else { return };
    template["metadata"]["annotations"][KEYS] = json!(fingerprint);
    add_config_file(template, Keyring::CONFIG, KEYRING_IN_POD);
}

/// Mounts a file of the config Secret for the API server, whose uid depends on the image.
pub(crate) fn add_config_file(template: &mut Value, key: &str, path: &str) {
    let spec = &mut template["spec"];
    let volume = spec["volumes"].as_array_mut().into_iter().flatten().find(|it| it["name"] == "k0s-config");
    if let Some(items) = volume.and_then(|it| it["secret"]["items"].as_array_mut()) {
        items.push(json!({"key": key, "path": key, "mode": MODE_PUBLIC}));
    }
    if let Some(mounts) = spec["containers"][0]["volumeMounts"].as_array_mut() {
        mounts.push(json!({"name": "k0s-config", "mountPath": path, "subPath": key, "readOnly": true}));
    }
}

/// The fingerprint of the encryption keys in a pod template.
pub fn fingerprint(template: &Value) -> &str {
    template["metadata"]["annotations"][KEYS].as_str().unwrap_or(Keyring::PLAIN)
}

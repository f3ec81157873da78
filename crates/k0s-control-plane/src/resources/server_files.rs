//! How the audit policy and the keyring reach a host, and when a Machine has another policy.

use api::security::{Runs, add_audit_flags};
use api::shared::{ContentSource, File, KeyReference, Rendering};
use api::{K0sConfigSpec, K0sControlPlaneSpec};
use k0s::ClusterConfig;
use pki::Keyring;
use serde_json::json;
use workload::keys::on_host::{AUDIT_POLICY, KEYRING};

use crate::observed::annotations::AUDIT_RULES;
use crate::observed::{Observed, OwnMachine};

/// For the configuration of an `existing` controller, only those that it has: the rest comes with a rollout of its own.
pub fn add_flags(observed: &Observed, config: &mut ClusterConfig, existing: Option<&ClusterConfig>) {
    let spec = &observed.object.spec;
    if existing.map_or(spec.audit_policy().is_some(), |it| AUDIT_POLICY.path(it).is_some()) {
        add_audit_flags(config, Runs::OnMachine);
        AUDIT_POLICY.name_in(config, &spec.k0s_config_spec.words());
    }
    if existing.map_or(observed.needs_keyring(), |it| KEYRING.path(it).is_some()) {
        KEYRING.name_in(config, &spec.k0s_config_spec.words());
    }
}

/// The keyring is a reference, so that no config holds a key, and so that even a copy gets the present keys.
pub fn add_files(observed: &Observed, config: &ClusterConfig, mut spec: K0sConfigSpec) -> K0sConfigSpec {
    let policy =
        AUDIT_POLICY.path(config).zip(observed.object.spec.audit_policy()).map(|(path, policy)| File {
            path: Some(path.to_owned()),
            content: Some(policy.to_string().as_str().into()),
            rendering: Some(Rendering::Literal),
            ..File::default()
        });
    let source =
        KeyReference { name: encryption::secret_name(observed.cluster_name()), key: Keyring::CONFIG.into() };
    let keyring = KEYRING.path(config).map(|path| File {
        path: Some(path.to_owned()),
        content_from: Some(ContentSource { secret_ref: Some(source), config_map_ref: None }),
        permissions: Some("0600".to_owned()),
        ..File::default()
    });
    for file in policy.into_iter().chain(keyring) {
        spec.files.retain(|it| it.path != file.path);
        spec.files.push(file);
    }
    spec
}

/// Only the user's rules count, so that another default in a later release replaces no Machine.
pub fn audit_record(spec: &K0sControlPlaneSpec) -> Option<String> {
    spec.audit_policy().map(|_| k0s::digest(&json!(spec.audit)["rules"]))
}

pub fn audit_change(observed: &Observed, machine: &OwnMachine) -> Option<String> {
    (machine.annotation(AUDIT_RULES) != audit_record(&observed.object.spec).as_deref())
        .then(|| "spec.audit has changed".to_owned())
}

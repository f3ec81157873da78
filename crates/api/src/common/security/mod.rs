//! The audit log and Secrets encrypted at rest, which all kinds of control planes share.

mod checks;
mod rules;

use k0s::{ClusterConfig, Flag};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

pub(crate) use checks::{Secured, template_advice};

use crate::{FreeForm, HostedControlPlaneSpec, K0sControlPlaneSpec};

/// Where a pod has the audit policy.
pub const AUDIT_POLICY_FILE: &str = "/etc/k0s/audit-policy.json";
/// The folder of the audit log and its rotated files.
pub const AUDIT_FOLDER: &str = "/var/log/k0s-audit";
/// The file that the API server writes there.
pub const AUDIT_LOG_FILE: &str = "/var/log/k0s-audit/audit.log";
/// The API server flag that names the encryption keys.
pub const ENCRYPTION_FLAG: &str = "encryption-provider-config";
/// The path of the keyring in a pod.
pub const KEYRING_IN_POD: &str = "/etc/k0s/keyring.json";

/// The flags that users cannot set beside `spec.audit`.
const AUDIT_FLAGS: [(&str, &str); 2] =
    [("audit-policy-file", AUDIT_POLICY_FILE), ("audit-log-path", AUDIT_LOG_FILE)];

/// The API server's audit log.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Audit {
    /// Whether requests are logged.
    pub enabled: bool,
    /// Rules of an `audit.k8s.io/v1` Policy, at most 16 KiB as JSON. Default: metadata of all requests except health
    /// checks and the system's lease renewals.
    // With a schema, the API server would prune a misspelt selector, and so widen its rule.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "crate::decode::limited")]
    pub rules: Vec<FreeForm>,
}

/// Encryption of the workload cluster's Secrets in its database.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct SecretsEncryption {
    /// Raise it to rotate the key. It cannot be lowered. Default 1.
    #[schemars(range(min = 1))]
    pub key_generation: i32,
}

impl Default for SecretsEncryption {
    fn default() -> Self {
        Self { key_generation: 1 }
    }
}

impl Audit {
    fn policy(&self) -> Option<Value> {
        self.enabled.then(|| {
            let rules = if self.rules.is_empty() { default_rules() } else { json!(self.rules) };
            k0s::sorted(&json!({"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": rules}))
        })
    }
}

/// k0s renews its leases with the same identity as an administrator.
fn default_rules() -> Value {
    let renewals = |selector: &str, names: &[&str]| {
        json!({
            "level": "None", selector: names, "verbs": ["get", "update"],
            "namespaces": ["kube-system", "kube-node-lease", "k0s-autopilot"],
            "resources": [{"group": "coordination.k8s.io", "resources": ["leases"]}],
        })
    };
    json!([
        {"level": "None", "nonResourceURLs": ["/healthz*", "/livez*", "/readyz*"]},
        renewals("users", &["system:kube-controller-manager", "system:kube-scheduler"]),
        renewals("userGroups", &["system:nodes", "system:masters"]),
        {"level": "Metadata", "omitStages": ["RequestReceived"]},
    ])
}

/// Where an API server runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Runs {
    /// The files only buffer the log for the sidecar.
    InPod,
    /// The files are kept as the CIS benchmark asks.
    OnMachine,
}

/// Turns the audit log on. The user's own limits stay.
pub fn add_audit_flags(config: &mut ClusterConfig, runs: Runs) {
    let (backups, megabytes) = match runs {
        Runs::InPod => ("2", "20"),
        Runs::OnMachine => ("10", "100"),
    };
    let mut limits =
        vec![("audit-log-maxage", "30"), ("audit-log-maxbackup", backups), ("audit-log-maxsize", megabytes)];
    limits.retain(|(name, _)| flags_named(config, name).next().is_none());
    for (name, value) in AUDIT_FLAGS.into_iter().chain(limits) {
        config.set(&format!("api.extraArgs.{name}"), value.into());
    }
}

/// The API server reads `_` in a flag's name as `-`.
fn flags_named<'a>(config: &'a ClusterConfig, name: &'a str) -> impl Iterator<Item = Flag<'a>> {
    config.flags_of("api").filter(move |flag| flag.name.replace('_', "-") == name)
}

macro_rules! accessors {
    ($($spec:ty),*) => {$(
        impl $spec {
            /// The whole audit Policy, if the log is enabled.
            pub fn audit_policy(&self) -> Option<Value> {
                self.audit.as_ref()?.policy()
            }

            /// The desired generation of the encryption key, if Secrets are to be encrypted.
            pub fn key_generation(&self) -> Option<i32> {
                self.secrets_encryption.as_ref().map(|it| it.key_generation)
            }

            /// Whether the user gives the API server encryption keys of their own.
            pub fn own_encryption_flag(&self) -> bool {
                Secured::from(self).own_encryption_flag().is_some()
            }
        }
    )*};
}

accessors!(HostedControlPlaneSpec, K0sControlPlaneSpec);

//! What a K0sControlPlane and the bootstrap provider agree on about the API server's files.
//!
//! The files are in k0s's data directory, which is writable on every host and which `k0s reset` removes. Their names tell
//! them from those of users who set the same flags themselves.

use k0s::ClusterConfig;

/// Annotation on a bootstrap Secret and its Machine: the [`pki::KeyringFact::fingerprint`] of the keyring in the data.
pub const ENCRYPTION_KEYS: &str = "k0smotron.io/encryption-keys";

/// The keyring. `k0s backup` includes its folder.
pub const KEYRING: ServerFile =
    ServerFile { flag: "api.extraArgs.encryption-provider-config", name: "/pki/k0smotron-keyring.json" };
/// The audit policy.
pub const AUDIT_POLICY: ServerFile =
    ServerFile { flag: "api.extraArgs.audit-policy-file", name: "/k0smotron-audit-policy.json" };

/// A generated file that a flag of the API server names.
#[derive(Debug)]
pub struct ServerFile {
    flag: &'static str,
    name: &'static str,
}

impl ServerFile {
    /// Sets the flag for a controller with these arguments.
    pub fn name_in(&self, config: &mut ClusterConfig, arguments: &[String]) {
        config.set(
            self.flag,
            format!("{}{}", k0s::data_dir(arguments).trim_end_matches('/'), self.name).into(),
        );
    }

    /// The file's path, if the configuration names it.
    pub fn path<'a>(&self, config: &'a ClusterConfig) -> Option<&'a str> {
        config.text(self.flag).filter(|path| path.ends_with(self.name))
    }
}

//! The keyring and the audit log that a K0sControlPlane has configured.

use anyhow::Context as _;
use api::security::AUDIT_FOLDER;
use bootstrap_data::{Command, NodeSetup, Phase, Step, quote_posix};
use k0s::ClusterConfig;
use pki::Keyring;
use workload::keys::on_host::{AUDIT_POLICY, KEYRING};

/// k0s runs the API server as this user, whatever `installConfig` says, or as root if there is none.
const USER: &str = "\"$(id -u kube-apiserver 2>/dev/null || echo 0)\"";

/// Gives both to the API server. This follows `k0s install`, which creates its user. A host that is used again may have
/// logs that belong to a former uid.
pub fn hand_over(config: &ClusterConfig) -> impl Iterator<Item = Step> {
    let keyring =
        KEYRING.path(config).map(quote_posix).map(|it| format!("chmod 600 {it} && chown {USER} {it}"));
    let log = AUDIT_POLICY.path(config).map(|_| {
        format!("mkdir -p {AUDIT_FOLDER} && chmod 700 {AUDIT_FOLDER} && chown -R {USER} {AUDIT_FOLDER}/")
    });
    keyring.into_iter().chain(log).map(|it| Step { phase: Phase::Start, command: Command::Script(it) })
}

/// Which keys the data has. A controller with a damaged keyring would get a vote in etcd and never serve.
pub fn fingerprint(config: &ClusterConfig, setup: &NodeSetup) -> anyhow::Result<Option<String>> {
    let path = KEYRING.path(config);
    let Some(file) = setup.files.iter().rfind(|it| Some(&*it.path) == path) else { return Ok(None) };
    let ring = Keyring::parse(file.content.expose(), None).with_context(|| {
        format!(
            "spec.files: the content for {} is no usable keyring; restore its Secret from a backup",
            file.path
        )
    })?;
    Ok(Some(ring.fact().fingerprint()))
}

//! The files and commands that make a host a worker.

use bootstrap_data::{Command, Phase, Step, quote_posix};
use pki::SecretBytes;

use super::notation;
use crate::host::node_address;
use crate::host::parts::Parts;
use crate::host::setup::{Ours, token_file};

/// What a worker adds to the parts of its config. `args` take the place of those in the spec.
pub fn ours(parts: &Parts<'_>, args: &[String], token: SecretBytes) -> Ours {
    let words = node_address::with_node_ip(parts, k0s::Role::Worker, args);
    let args = parts.args(&words);
    let install = k0s::install_worker(parts.install_dir, &parts.spec.token_path(), &args);
    let install = Step { phase: Phase::Install, command: Command::run(install) };
    let start = Step { phase: Phase::Start, command: Command::Script(k0s::START_WORKER.to_owned()) };
    Ours {
        files: vec![token_file(parts, token)],
        before_download: node_address::step(parts, None).into_iter().collect(),
        start: [Some(install), notation::step(parts.version_of_owner), Some(start)]
            .into_iter()
            .flatten()
            .collect(),
        ..Ours::default()
    }
}

/// Stops the bootstrap of a host whose pre-installed k0s is older than its Machine asks for (C-99). Otherwise it would count
/// as replaced, and the rollout would wipe the next host for nothing. A RemoteMachine reports the failure and tries again.
pub fn require_version(parts: &Parts<'_>) -> Option<Step> {
    let desired = parts.version.as_ref().filter(|_| parts.spec.pre_installed_k0s && !parts.is_windows())?;
    let [major, minor, patch] = desired.numbers();
    let script = format!(
        r#"k0smotron_installed=$({} version)
if echo "$k0smotron_installed" | awk -F'[v.+-]' '{{ exit !(/^v[0-9]/ && $2 * 1e6 + $3 * 1e3 + $4 < {major}{minor:03}{patch:03}) }}'; then
  echo "this host has k0s $k0smotron_installed; install k0s {desired} and its images there, and the bootstrap continues" >&2
  exit 1
fi"#,
        quote_posix(&k0s::names::binary(parts.install_dir))
    );
    Some(Step { phase: Phase::Guard, command: Command::Script(script) })
}

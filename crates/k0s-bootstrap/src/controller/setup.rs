//! The files and commands that make a host a controller.

use anyhow::Context as _;
use api::K0sConfigSpec;
use bootstrap_data::{Command, File, Permissions, Phase, Step};
use k0s::{ClusterConfig, Feature, Storage, names};
use pki::SecretBytes;

use super::{guard, leave_unit, server_files};
use crate::host::content::Data;
use crate::host::node_address;
use crate::host::parts::Parts;
use crate::host::setup::{Ours, token_file};

/// The secrets in the data of a controller.
pub struct Secrets {
    /// The content of the key files, by their names in the directory `pki`.
    pub keys: Data,
    /// The join token. A controller without one initializes a cluster.
    pub token: Option<SecretBytes>,
    /// The manifest of the tunnel client, with its credentials.
    pub tunnel: Option<SecretBytes>,
}

/// What a controller adds to the parts of its config. `endpoint` is that of the Cluster.
pub fn ours(
    parts: &Parts<'_>,
    spec: &K0sConfigSpec,
    endpoint: &str,
    secrets: Secrets,
) -> anyhow::Result<Ours> {
    let machine = parts.machine.context("a controller needs a Machine")?;
    let mut config = spec.cluster_config()?;
    config.leave_out_unreadable(spec.may_edit_config());
    let own_etcd = Storage::of(&config, &parts.words) == Storage::OwnEtcd;
    let is_old =
        parts.version.as_ref().is_some_and(|version| !Feature::EtcdMemberReliable.in_version(version));
    let is_first = secrets.token.is_none();
    let data_dir = k0s::data_dir(&parts.words).trim_end_matches('/');
    let binary = names::binary(parts.install_dir);
    let has_address = parts.spec.node_address.is_some();
    let config_path =
        (spec.k0s.is_some() || has_address).then(|| names::rendered_config_path(parts.spec.working_dir));
    let token_path = (!is_first).then(|| parts.spec.token_path());

    let mut ours = Ours::default();
    if has_address {
        node_address::fill(&mut config, own_etcd);
    }
    if own_etcd && parts.version.as_ref().is_some_and(|version| !Feature::Etcd36.in_version(version)) {
        take_early_raft_snapshots(&mut config, spec);
    }
    ours.before_download.extend(node_address::step(parts, config_path.as_deref()));
    if let Some(path) = &config_path {
        // Users edit this file with sed, so it looks as in the Go implementation: compact JSON with sorted keys.
        let text = format!("{}\n", k0s::sorted(&config.to_value()));
        let template = Some(bootstrap_data::tags_in_json(&text)).filter(|it| bootstrap_data::is_template(it));
        ours.files.push(File::new(path, Permissions::PRIVATE, template.unwrap_or(text)));
    }
    ours.files.extend(key_files(data_dir, secrets.keys));
    ours.files.extend(secrets.token.map(|token| token_file(parts, token)));
    ours.files.extend(secrets.tunnel.map(|manifest| {
        File::new(
            format!("{data_dir}/manifests/k0smotron-tunneling/manifest.yaml"),
            Permissions::PRIVATE,
            manifest,
        )
    }));
    if is_first {
        ours.before_download.push(guard::refuse_running_cluster(endpoint, data_dir, own_etcd));
    }
    if own_etcd && is_old {
        leave_unit::add(&mut ours, parts.spec.working_dir, &binary, data_dir, machine);
    }
    let install = k0s::install_controller(
        parts.install_dir,
        config_path.as_deref(),
        token_path.as_deref(),
        machine,
        &parts.args(&node_address::with_node_ip(parts, k0s::Role::Controller, &parts.words)),
    );
    // k0s refuses to start a service that has failed, even if that was before the host was reset.
    let reset = format!("systemctl reset-failed {} >/dev/null 2>&1 || true", names::CONTROLLER_SERVICE);
    ours.start.push(Step { phase: Phase::Install, command: Command::run(install) });
    ours.start.extend(server_files::hand_over(&config));
    ours.start.extend([
        Step { phase: Phase::Start, command: Command::Script(reset) },
        Step { phase: Phase::Start, command: Command::run([&binary, "start"]) },
    ]);
    // Other controllers that lose their data try to join again, which fails, because their token is gone. Old versions
    // of k0s ignore the token if they find a CA.
    if own_etcd && (is_first || is_old) {
        guard::require_etcd_data(&mut ours, data_dir);
    }
    Ok(ours)
}

/// A raft snapshot that etcd 3.6 saves while it replays the log of 3.5 lacks the voters who joined later (K0S-35). With a low
/// count, that log is too short to cause one.
fn take_early_raft_snapshots(config: &mut ClusterConfig, spec: &K0sConfigSpec) {
    const COUNT: &str = "storage.etcd.extraArgs.snapshot-count";
    // etcd exits if it gets both the flag and the variable.
    if config.get(COUNT).is_none() && !serde_json::json!(spec).to_string().contains("ETCD_SNAPSHOT_COUNT") {
        config.set(COUNT, "500".into());
    }
}

/// Only root may read private keys. k0s hands them over to the users of its processes.
fn key_files(data_dir: &str, mut keys: Data) -> Vec<File> {
    names::KEY_PAIRS
        .into_iter()
        .flat_map(|(_, public, private)| [(public, Permissions::PUBLIC), (private, Permissions::PRIVATE)])
        .filter_map(|(name, mode)| {
            Some(File::new(format!("{data_dir}/pki/{name}"), mode, keys.remove(name)?))
        })
        .collect()
}

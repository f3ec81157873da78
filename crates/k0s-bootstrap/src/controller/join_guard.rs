//! The script with which a controller that cannot start gives up its join, and says why (I-44).
//!
//! k0s adds a member before it starts etcd, and promotes it before it starts the API server. So a mistyped flag would leave
//! a member that no object shows. The script tries the user's settings for etcd and keepalived before k0s starts, and watches
//! each start until the API server has been ready once. After a failure it revokes its join token, stores the error in the
//! token's Secret, and removes its member. That needs no login, because k0s has issued an administrator's certificate by then.

use std::fmt::Write as _;

use api::K0sConfigSpec;
use bootstrap_data::{Command, File, Permissions, Phase, Rendering, Step, quote_posix};
use k0s::{CONTROLLER_USAGES, ClusterConfig, Feature, JOIN_LOG, JOIN_WITHDRAWN, JoinToken, Storage, names};
use serde_json::{Value, json};

use crate::host::parts::Parts;
use crate::host::setup::Ours;

/// Adds the script and the trial of the flags. Returns the path of the script, which must run with each start of k0s.
pub fn add(
    ours: &mut Ours,
    parts: &Parts<'_>,
    spec: &K0sConfigSpec,
    (endpoint, token): (&str, &JoinToken),
) -> anyhow::Result<String> {
    let config = spec.cluster_config()?;
    let own_etcd = Storage::of(&config, &parts.words) == Storage::OwnEtcd;
    let data_dir = k0s::data_dir(&parts.words).trim_end_matches('/');
    let rendered = names::rendered_config_path(parts.spec.working_dir);
    // A host behind a load balancer may not reach that, but it does reach the host at which it joins.
    let (join_host, _) = token.server.rsplit_once(':').unwrap_or_default();
    let variables = [
        ("data", data_dir),
        ("k0s", &names::binary(parts.install_dir)),
        ("config", k0s::config_file(&parts.words).unwrap_or(&rendered)),
        ("token_file", &parts.spec.token_path()),
        ("own_etcd", if own_etcd { "true" } else { "" }),
        ("servers", &format!("{join_host}:{} https://{endpoint}", config.api_port())),
        ("secret", &workload::token_secret_name(token.token.id())),
        ("revoked", &CONTROLLER_USAGES.map(|key| format!(r#""{key}":"false""#)).join(",")),
        ("log_key", JOIN_LOG),
        ("withdrawn_key", JOIN_WITHDRAWN),
    ];
    let mut text = variables.map(|(name, value)| format!("{name}={}\n", quote_posix(value))).concat();
    let path = format!("{data_dir}/k0smotron-join.sh");
    // The feature also stands for `--init-only`, which unpacks etcd without a request to join.
    let can_try = own_etcd && parts.version.as_ref().is_none_or(|it| Feature::CaLifetime.in_version(it));
    let trials = trials(&config);
    if can_try && !trials.is_empty() {
        writeln!(text, "try_settings() {{\n{}\ntry_etcd \"$@\"\n}}", trials.join("\n"))?;
        ours.before_start(Step { phase: Phase::Start, command: Command::run(["sh", &path, "try"]) });
    }
    text.extend(
        include_str!("join_guard.sh")
            .lines()
            .filter(|it| !it.trim_start().starts_with('#'))
            .flat_map(|it| [it, "\n"]),
    );
    ours.files.push(File { rendering: Rendering::Literal, ..File::new(&*path, Permissions::PRIVATE, text) });
    Ok(path)
}

/// One line for each setting that would stop k0s before its API server starts. It begins with a search for the text by
/// which the configuration file shows that setting.
fn trials(config: &ClusterConfig) -> Vec<String> {
    let line = |shown: String, command: &str, words: &[&str]| {
        let words: Vec<_> = words.iter().map(|it| quote_posix(it)).collect();
        format!("has {} && {command} {}", quote_posix(&shown), words.join(" "))
    };
    let collect = r#"set -- "$@""#;
    let extra = config.get("storage.etcd.extraArgs").and_then(Value::as_object).into_iter().flatten();
    let extra = extra.filter(|(name, _)| *name != "name").filter_map(|(name, value)| {
        Some(line(format!("{}:{value}", json!(name)), collect, &[&format!("--{name}={}", value.as_str()?)]))
    });
    let raw = config.get("storage.etcd.rawArgs").and_then(Value::as_array).filter(|it| !it.is_empty());
    let raw = raw.map(|words| {
        line(json!(words).to_string(), collect, &Vec::from_iter(words.iter().filter_map(Value::as_str)))
    });
    let balancer = config.get("network.controlPlaneLoadBalancing").filter(|it| it["enabled"] == true);
    let files = ["configTemplateVRRP", "configTemplateVS"].into_iter().filter_map(|field| {
        let path = balancer?["keepalived"][field].as_str().filter(|it| it.starts_with('/'))?;
        Some(line(json!(path).to_string(), "try_file", &[path]))
    });
    extra.chain(raw).chain(files).collect()
}

#[cfg(test)]
mod tests;

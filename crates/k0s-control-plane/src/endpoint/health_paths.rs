//! Lets load balancers read `/healthz`, `/livez` and `/readyz` without credentials, and nothing else (I-21).

use api::K0sConfigSpec;
use api::reasons::k0s_control_plane::events;
use api::shared::File;
use bootstrap_data::quote_posix;
use k0s::{ClusterConfig, Feature, Flag, Version, names};
use reconcile::Event;

use crate::observed::{Observed, OwnMachine};

const ARGUMENT: &str = "api.extraArgs.authentication-config";
const FILE_NAME: &str = "/k0smotron-health-paths.yaml";
const CONTENT: &str = "apiVersion: apiserver.config.k8s.io/v1
kind: AuthenticationConfiguration
anonymous:
  enabled: true
  conditions: [{path: /healthz}, {path: /livez}, {path: /readyz}]
";
/// The versions without [`Feature::AnonymousProbes`], as patterns of the shell.
const TOO_OLD: &str = "v1.2?.*|v1.3[0-5].*|v1.36.[0-2]+*|v1.36.[0-3]-*|v1.36.3+k0s.0";
const REMEDY: &str = "if the load balancer checks /healthz or /readyz, as those of Docker and Azure do, use TCP checks, or \
                      set spec.k0sConfigSpec.k0s.spec.api.extraArgs.anonymous-auth to \"true\"";

/// A flag beside which the API server refuses our file.
fn conflicting_flag(config: &ClusterConfig) -> Option<&str> {
    config.flags_of("api").find(Flag::sets_authentication).map(|flag| flag.name)
}

/// Names our file in a configuration, if that can work. The data directory is writable on every host, the user of the API
/// server may enter it, and `k0s reset` removes it.
pub fn open(config: &mut ClusterConfig, spec: &K0sConfigSpec, version: &Version) {
    let path = format!("{}{FILE_NAME}", k0s::data_dir(&spec.words()).trim_end_matches('/'));
    if Feature::AnonymousProbes.in_version(version)
        && conflicting_flag(config).is_none()
        && path.starts_with('/')
    {
        config.set(ARGUMENT, path.into());
    }
}

/// The path of our file, if a configuration names it.
pub fn file(config: &ClusterConfig) -> Option<&str> {
    config.text(ARGUMENT).filter(|path| path.ends_with(FILE_NAME))
}

/// Adds what a host needs for that configuration.
pub fn add_to_host(spec: &mut K0sConfigSpec, config: &ClusterConfig) {
    let Some(path) = file(config) else { return };
    if spec.files.iter().all(|file| file.path.as_deref() != Some(path)) {
        spec.files.push(File {
            path: Some(path.to_owned()),
            content: Some(CONTENT.into()),
            ..File::default()
        });
    }
    let host = spec.host();
    // A pre-installed k0s may be older than the spec says. It must start all the same, so that it can be updated.
    if host.pre_installed_k0s {
        let command = format!(
            r#"case "$({} version)" in {TOO_OLD}) sed -i 's/"authentication-config":"[^"]*"/"anonymous-auth":"false"/' {};; esac"#,
            quote_posix(&names::binary(host.install_dir())),
            quote_posix(&names::rendered_config_path(host.working_dir)),
        );
        if !spec.pre_k0s_commands.contains(&command) {
            spec.pre_k0s_commands.push(command);
        }
    }
}

/// Why such a controller answers health checks with 401; `None` if it does not, or a file decides.
fn why_closed(config: &ClusterConfig, version: &Version) -> Option<String> {
    let is_recent = Feature::AnonymousProbes.in_version(version);
    let opens = |it: Flag<'_>| {
        (it.name == "anonymous-auth" && it.is_true()) || (it.name == "authentication-config" && is_recent)
    };
    (!config.flags_of("api").any(opens)).then(|| match conflicting_flag(config) {
        Some(flag) => format!("the API server has the argument {flag}"),
        None if is_recent => "an earlier release has created this control plane".to_owned(),
        None => format!("k0s {version} is older than v1.36.3+k0s.1"),
    })
}

/// For a first controller that may run and cannot be reached.
pub fn hint(observed: &Observed, machine: &OwnMachine) -> Option<String> {
    observed.workload.why_not().filter(|_| machine.can_join() && !observed.is_initialized())?;
    let (config, version) = (machine.k0s_config()?, machine.version()?);
    if let Some(why) = why_closed(config, &version) {
        return Some(format!(
            "k0s refuses health checks without credentials, because {why}; {REMEDY} and delete this Machine"
        ));
    }
    let host = observed.object.spec.k0s_config_spec.host();
    (file(config).is_some() && (host.pre_installed_k0s || host.own_download_url().is_some())).then(|| {
        format!(
            "if the k0s on its host is older than {version}, correct spec.version and delete this Machine"
        )
    })
}

/// Otherwise this would show only when the last of the present Machines is replaced.
pub fn warning(observed: &Observed) -> Option<Event> {
    observed.machines.iter().find_map(|machine| file(machine.k0s_config()?))?;
    let desired = observed.desired.as_ref()?;
    let why = why_closed(&desired.config, &desired.version)?;
    let message =
        format!("new controllers will refuse health checks without credentials, because {why}; {REMEDY}");
    Some(Event::warning(events::HEALTH_PATHS_CLOSING, message))
}

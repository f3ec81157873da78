//! Files in `mounts` whose changes reach the pods, but not the components that have read them (H-110).

use std::path::Path;

use k0s::{ClusterConfig, Flag};
use serde_json::Value;

use crate::hosted::HostedControlPlaneSpec;

const AUDIT_POLICY: &str = "audit-policy-file";
const ENCRYPTION: &str = "encryption-provider-config";

/// The flags whose files are read only at the start. The API server watches its TLS certificates, client CAs,
/// `authentication-config` and `authorization-config`.
const READ_ONCE: [(&str, &str); 14] = [
    ("api", "admission-control-config-file"),
    ("api", AUDIT_POLICY),
    ("api", "audit-webhook-config-file"),
    ("api", "authentication-token-webhook-config-file"),
    ("api", "authorization-policy-file"),
    ("api", "authorization-webhook-config-file"),
    ("api", "egress-selector-config-file"),
    ("api", ENCRYPTION),
    ("api", "oidc-ca-file"),
    ("api", "service-account-key-file"),
    ("api", "service-account-signing-key-file"),
    ("api", "token-auth-file"),
    ("api", "tracing-config-file"),
    ("scheduler", "config"),
];

pub(super) fn warnings(spec: &HostedControlPlaneSpec) -> Vec<String> {
    let given = spec.k0s_config.as_ref().map(|config| Value::Object(config.0.clone()));
    let Ok(config) = ClusterConfig::from_user(given.as_ref()) else { return Vec::new() };
    let reloads =
        |flag: Flag<'_>| flag.name == "encryption-provider-config-automatic-reload" && flag.is_true();
    let warning = |(section, flag)| {
        let file = Path::new(config.flag(section, flag)?);
        let around = spec.mounts.iter().enumerate().filter(|(_, mount)| file.starts_with(&mount.path));
        let (index, mount) = around.max_by_key(|(_, mount)| mount.path.len())?;
        let kind = match &mount.source {
            _ if flag == ENCRYPTION && config.flags_of("api").any(reloads) => return None,
            source if source.config_map.is_some() => "ConfigMap",
            source if source.secret.is_some() => "Secret",
            source if source.projected.is_some() => "projected volume",
            _ => return None,
        };
        let reader = if section == "api" { "API server" } else { section };
        let instead = if flag == AUDIT_POLICY { ", or use spec.audit, which does that for you" } else { "" };
        Some(format!(
            "spec.mounts[{index}]: the {reader} reads its {flag} only when it starts, so a change of this {kind} has no \
             effect by itself; after each one, restart the pods with the annotation k0smotron.io/restart-at{instead}"
        ))
    };
    READ_ONCE.into_iter().filter_map(warning).collect()
}

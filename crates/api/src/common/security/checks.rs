//! How `audit` and `secretsEncryption` fit the rest of a spec, and which changes are possible.

use std::path::Path;

use cluster_api::{ValidationError, reason};
use k0s::ClusterConfig;
use k0s::names::{CONFIG_PATH, rendered_config_path};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use serde_json::json;

use super::{AUDIT_FLAGS, AUDIT_FOLDER, Audit, ENCRYPTION_FLAG, KEYRING_IN_POD, Runs, flags_named};
use crate::defaults::{Backend, PersistenceType};
use crate::reasons::k0s_control_plane::{reconciled, restoring};
use crate::{HostedControlPlaneSpec, K0sConfigSpec, K0sControlPlaneSpec};

const AUDIT: &str = "spec.audit";
const ENCRYPTION: &str = "spec.secretsEncryption";
const GENERATION: &str = "spec.secretsEncryption.keyGeneration";

/// What matters here of either kind of spec.
pub(crate) struct Secured<'a> {
    audit: Option<&'a Audit>,
    generation: Option<i32>,
    restore: Option<&'a str>,
    servers: Servers<'a>,
}

#[derive(Clone, Copy)]
enum Servers<'a> {
    Pods(&'a HostedControlPlaneSpec),
    Machines(&'a K0sConfigSpec),
}

impl<'a> From<&'a HostedControlPlaneSpec> for Secured<'a> {
    fn from(spec: &'a HostedControlPlaneSpec) -> Self {
        let (generation, restore) = (spec.key_generation(), spec.snapshot_to_restore());
        Self { audit: spec.audit.as_ref(), generation, restore, servers: Servers::Pods(spec) }
    }
}

impl<'a> From<&'a K0sControlPlaneSpec> for Secured<'a> {
    fn from(spec: &'a K0sControlPlaneSpec) -> Self {
        let (generation, restore) = (spec.key_generation(), spec.snapshot_to_restore());
        Self {
            audit: spec.audit.as_ref(),
            generation,
            restore,
            servers: Servers::Machines(&spec.k0s_config_spec),
        }
    }
}

impl<'a> From<&'a crate::control_plane::ControlPlaneOfClass> for Secured<'a> {
    fn from(spec: &'a crate::control_plane::ControlPlaneOfClass) -> Self {
        let generation = spec.secrets_encryption.as_ref().map(|it| it.key_generation);
        Self {
            audit: spec.audit.as_ref(),
            generation,
            restore: None,
            servers: Servers::Machines(&spec.k0s_config_spec),
        }
    }
}

/// Nothing in a template is refused, because a ClusterClass may still patch it.
pub(crate) fn template_advice(spec: &Secured<'_>) -> Vec<String> {
    let errors = spec.errors();
    errors
        .iter()
        .map(ToString::to_string)
        .chain(spec.advice())
        .map(|text| format!("spec.template.{text}"))
        .collect()
}

impl Secured<'_> {
    /// The flags that the manager sets, each with the field that asks for it and with its value in a pod.
    fn our_flags(&self) -> impl Iterator<Item = (&'static str, &'static str, &'static str)> {
        let audit =
            self.audit.filter(|it| it.enabled).map(|_| AUDIT_FLAGS.map(|(name, value)| (AUDIT, name, value)));
        audit
            .into_iter()
            .flatten()
            .chain(self.generation.map(|_| (ENCRYPTION, ENCRYPTION_FLAG, KEYRING_IN_POD)))
    }

    /// The field in which the user sets that flag.
    pub(super) fn own_encryption_flag(&self) -> Option<String> {
        self.servers.field_with(ENCRYPTION_FLAG, self.generation.map(|_| KEYRING_IN_POD))
    }

    pub(crate) fn errors(&self) -> Vec<ValidationError> {
        let mut errors = self.audit.map_or_default(Audit::errors);
        errors.extend(
            self.generation
                .filter(|it| *it < 1)
                .map(|it| ValidationError::new(GENERATION, it, "must be at least 1")),
        );
        for (feature, flag, file) in self.our_flags() {
            errors.extend(self.servers.field_with(flag, Some(file)).map(|field| clash(field, flag, feature)));
            let folder = file.starts_with(AUDIT_FOLDER).then_some(AUDIT_FOLDER);
            // Machines have the policy and the keys in the data directory.
            let file = matches!(self.servers, Servers::Pods(_)).then_some(file);
            errors.extend(folder.into_iter().chain(file).filter_map(|path| {
                let field = self.servers.field_at(path)?;
                Some(ValidationError::new(field, path, format!("is used by {feature}; choose another path")))
            }));
        }
        if let Some((feature, ..)) = self.our_flags().next()
            && let Some((field, value)) = self.servers.other_config()
        {
            let remedy = format!(
                "replaces the generated k0s configuration, so {feature} would have no effect; remove one of them"
            );
            errors.push(ValidationError::new(field, value, remedy));
        }
        errors
    }

    /// The clashes that show only once patches have been applied.
    pub(crate) fn errors_in_patched(&self, config: &ClusterConfig) -> Vec<ValidationError> {
        self.our_flags()
            .filter(|(_, flag, ours)| flags_named(config, flag).any(|it| it.value != Some(ours)))
            .filter(|(_, flag, ours)| self.servers.field_with(flag, Some(ours)).is_none())
            .map(|(feature, flag, _)| clash("spec.k0sConfig.spec.api".to_owned(), flag, feature))
            .collect()
    }

    pub(crate) fn advice(&self) -> Vec<String> {
        let runs = if matches!(self.servers, Servers::Pods(_)) { Runs::InPod } else { Runs::OnMachine };
        self.audit.map_or_default(|audit| audit.advice(runs))
    }

    /// `former` is `None` for a new object.
    pub(crate) fn advice_on_change(&self, former: Option<&Secured<'_>>) -> Vec<String> {
        let restores = self.restore.filter(|name| former.is_none_or(|it| it.restore != Some(name)));
        let keys = restores.and_then(|_| self.own_encryption_flag()).map(|field| {
            format!(
                "spec.restore: Snapshots do not contain the keys of your {ENCRYPTION_FLAG} ({field}); make sure that it has \
                 every key from the time of the Snapshot, or the API server will not start"
            )
        });
        let policy = |spec: &Secured<'_>| spec.audit.and_then(Audit::policy);
        let data = former.filter(|it| policy(it) != policy(self) && it.servers.have_only_copy()).map(|_| match self.servers {
            Servers::Pods(_) => "spec.audit: this change needs a new pod, which would lack the sqlite database on the emptyDir; run `kubectl k0smotron persist` first",
            Servers::Machines(_) => "spec.audit: the only controller cannot be replaced, so this change is not followed; undo it",
        });
        keys.into_iter().chain(data.map(str::to_owned)).collect()
    }

    /// `conditions` are those of the former object.
    pub(crate) fn refused_change(
        &self,
        former: &Secured<'_>,
        conditions: &[Condition],
    ) -> Option<ValidationError> {
        // The controller knows the keys, and users must be able to do what it asks for.
        let objections =
            [reason::INVALID_SPEC, reconciled::CHANGE_REFUSED, restoring::REFUSED].map(|it| it.name);
        let is_asked_for = || {
            conditions.iter().any(|it| objections.contains(&&*it.reason) && it.message.contains(ENCRYPTION))
        };
        let remedy = match former.generation {
            same if same == self.generation => return None,
            None if former.own_encryption_flag().is_some() => format!(
                "cannot take over from your own {ENCRYPTION_FLAG}, because the manager lacks your keys; keep the flag, or \
                 first decrypt all Secrets and roll out its removal"
            ),
            _ if is_asked_for() => return None,
            Some(higher) if self.generation < Some(higher) => format!("cannot be lowered or removed; set it to {higher} or more"),
            _ if former.servers.have_only_copy() => {
                "can be set only at creation, because a rollout would delete the only copy of the data; create a new cluster".to_owned()
            }
            _ => return None,
        };
        Some(ValidationError::new(GENERATION, self.generation.map_or_default(|it| it.to_string()), remedy))
    }
}

fn clash(field: String, flag: &str, feature: &str) -> ValidationError {
    ValidationError::new(field, flag, format!("is also set by {feature}; remove one of them"))
}

impl Servers<'_> {
    /// The field in which the user sets a flag of the API server. A patch may repeat `ours`, because it has to replace the
    /// whole generated configuration.
    fn field_with(self, flag: &str, ours: Option<&str>) -> Option<String> {
        let (path, config, patches) = match self {
            Self::Pods(spec) => (
                "spec.k0sConfig",
                ClusterConfig::from_user(Some(&json!(spec.k0s_config))).ok(),
                &spec.patches[..],
            ),
            Self::Machines(spec) => ("spec.k0sConfigSpec.k0s", spec.cluster_config().ok(), &[][..]),
        };
        let in_config = config.and_then(|config| {
            let name = flags_named(&config, flag).next()?.name;
            let is_extra = config.get("api.extraArgs").is_some_and(|all| all.get(name).is_some());
            Some(format!("{path}.spec.api.{}", if is_extra { "extraArgs" } else { "rawArgs" }))
        });
        in_config
            .or_else(|| patches.iter().position(|it| sets(&it.patch.content, flag, ours)).map(patch_field))
    }

    /// The mount or file of the user at this path.
    fn field_at(self, path: &str) -> Option<String> {
        let is_there = |theirs: &str| Path::new(theirs) == Path::new(path);
        Some(match self {
            Self::Pods(spec) => {
                format!("spec.mounts[{}].path", spec.mounts.iter().position(|it| is_there(&it.path))?)
            }
            Self::Machines(spec) => {
                let index = spec.files.iter().position(|it| it.path.as_deref().is_some_and(is_there))?;
                format!("spec.k0sConfigSpec.files[{index}].path")
            }
        })
    }

    /// The field and the value that make k0s start with a configuration other than the generated one.
    fn other_config(self) -> Option<(String, String)> {
        let (field, words, ours, patches) = match self {
            Self::Pods(spec) => {
                let words = k0s::controller_flags(&spec.control_plane_flags, &[]).unwrap_or_default();
                ("spec.controlPlaneFlags", words, CONFIG_PATH.to_owned(), &spec.patches[..])
            }
            Self::Machines(spec) => (
                "spec.k0sConfigSpec.args",
                spec.words(),
                rendered_config_path(spec.host().working_dir),
                &[][..],
            ),
        };
        let by_flag = k0s::config_file(&words).filter(|file| *file != ours).map(|_| field.to_owned());
        let by_script = patches.iter().position(|it| {
            it.target.component == "entrypoint" && sets(&it.patch.content, "--config", Some(&ours))
        });
        let field = by_flag.or(by_script.map(patch_field));
        field.map(|field| (field, "--config".to_owned())).or_else(|| Some((self.field_at(&ours)?, ours)))
    }

    /// Whether the data is lost with the pod or Machine, as far as the spec tells.
    fn have_only_copy(self) -> bool {
        match self {
            Self::Pods(spec) => {
                spec.backend() == Backend::Sqlite
                    && spec.persistence_type() == PersistenceType::EmptyDir
                    && self.field_at("/var/lib/k0s/db").is_none()
            }
            Self::Machines(spec) => {
                spec.cluster_config().is_ok_and(|it| !k0s::Storage::of(&it, &spec.words()).is_joinable())
            }
        }
    }
}

fn patch_field(index: usize) -> String {
    format!("spec.patches[{index}].patch.content")
}

/// Whether a patch gives a flag a value other than `ours`. It may be in YAML, JSON or a script, nested in any of them.
fn sets(patch: &str, flag: &str, ours: Option<&str>) -> bool {
    let goes_on = |rest: &str| rest.starts_with(|it: char| it.is_alphanumeric() || "-./".contains(it));
    patch.replace('_', "-").split(flag).skip(1).filter(|rest| !goes_on(rest)).any(|rest| {
        let value = rest.trim_start_matches(|it: char| it.is_whitespace() || "\\\"':=".contains(it));
        ours.and_then(|ours| value.strip_prefix(ours)).is_none_or(goes_on)
    })
}

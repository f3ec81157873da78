//! The parts of the bootstrap data, from the spec of a config and its owner.

use api::K0sWorkerConfigSpec;
use bootstrap_data::{Permissions, PermissionsError, Rendering};
use cluster_api::ValidationError;
use k0s::{Download, NodeArgs, Version};

use super::observe::OwnerFacts;

/// What the bootstrap data is made of.
#[derive(Clone, Debug, PartialEq)]
pub struct Parts {
    /// The version of k0s; `None` is the latest.
    pub version: Option<Version>,
    /// How k0s gets to the host.
    pub download: Download,
    /// The user's files, in order.
    pub files: Vec<FilePart>,
    /// The arguments of the command `k0s install worker ...`.
    pub install: Vec<String>,
    /// The path of the file with the join token.
    pub token_path: String,
    /// The worker profile; `None` is the default one.
    pub profile: Option<String>,
    /// The bootstrap stops when a command of the user fails.
    pub fail_on_command_error: bool,
}

/// A file of the user.
#[derive(Clone, Debug, PartialEq)]
pub struct FilePart {
    /// Its absolute path.
    pub path: String,
    /// Its mode.
    pub permissions: Permissions,
    /// Whether cloud-init renders it as a template.
    pub rendering: Rendering,
    /// The path of its field `contentFrom`; `None` if the content is in the spec.
    pub source: Option<String>,
}

impl Parts {
    /// Makes the parts of a valid spec. The errors are those of texts that cannot be read, such as the version of the
    /// owner.
    pub fn new(spec: &K0sWorkerConfigSpec, owner: &OwnerFacts) -> Result<Self, Vec<ValidationError>> {
        let mut errors = Vec::new();
        let version = version(spec, owner, &mut errors);
        let install_dir = spec.k0s_install_dir.as_deref().unwrap_or(k0s::names::INSTALL_DIR);
        let pre_installed = spec.pre_installed_k0s == Some(true);
        let download =
            Download::choose(pre_installed, spec.download_url.as_deref(), version.as_ref(), install_dir);
        let download = download
            .map_err(|why| errors.push(ValidationError::new("spec.downloadURL", "", why.to_string())))
            .ok();
        let files = files(spec, &mut errors);
        let token_path = k0s::names::token_path(spec.working_dir.as_deref());
        let args = NodeArgs {
            machine: (!owner.pool).then_some(owner.name.as_str()),
            use_system_hostname: owner.pool || spec.use_system_hostname == Some(true),
            user: &spec.args,
        };
        let install = k0s::install_worker(install_dir, &token_path, &args);
        let profile = profile(&spec.args);
        match (download, errors.is_empty()) {
            (Some(download), true) => Ok(Self {
                version,
                download,
                files,
                install,
                token_path,
                profile,
                // A RemoteMachine reports a failure and tries again. Elsewhere nobody would see why the host never
                // joins, so the bootstrap goes on, as cloud-init does (C-29).
                fail_on_command_error: spec.fail_on_command_error.unwrap_or(owner.remote),
            }),
            _ => Err(errors),
        }
    }

    /// The worker configuration that k0s will read in the workload cluster, as `<profile>-<minor version>`; `None` if
    /// the version is not known.
    pub fn worker_configuration(&self) -> Option<String> {
        let name = k0s::names::worker_config_map(self.profile.as_deref(), self.version.as_ref()?);
        Some(name.strip_prefix("worker-config-").unwrap_or(&name).to_owned())
    }
}

/// The version of the config, or that of its owner. Without a suffix it is completed by `+k0s.0`.
fn version(
    spec: &K0sWorkerConfigSpec,
    owner: &OwnerFacts,
    errors: &mut Vec<ValidationError>,
) -> Option<Version> {
    let given = |text: &Option<String>| text.clone().filter(|text| !text.is_empty());
    let of_owner = if owner.pool { "version of the MachinePool" } else { "version of the Machine" };
    let (field, text) = match (given(&spec.version), given(&owner.version)) {
        (Some(text), _) => ("spec.version", text),
        (None, Some(text)) => (of_owner, text),
        (None, None) => return None,
    };
    match text.parse::<Version>() {
        Ok(version) => Some(version.completed()),
        Err(why) => {
            errors.push(ValidationError::new(field, "", why.to_string()));
            None
        }
    }
}

fn files(spec: &K0sWorkerConfigSpec, errors: &mut Vec<ValidationError>) -> Vec<FilePart> {
    let mut parts = Vec::new();
    for (index, file) in spec.files.iter().enumerate() {
        let field = format!("spec.files[{index}]");
        let path = file.path.clone().unwrap_or_default();
        let permissions = file.permissions.as_deref().filter(|text| !text.is_empty());
        let permissions = permissions.map_or(Ok(Permissions::default()), str::parse);
        let permissions = permissions.unwrap_or_else(|why: PermissionsError| {
            errors.push(ValidationError::new(format!("{field}.permissions"), "", why.to_string()));
            Permissions::default()
        });
        let source = file.content_from.as_ref();
        let rendering = match (file.rendering, source) {
            (None | Some(api::shared::Rendering::Auto), None) => Rendering::Auto,
            // Content from a Secret or ConfigMap reaches the host unchanged (C-33).
            (None | Some(api::shared::Rendering::Auto), Some(_))
            | (Some(api::shared::Rendering::Literal), _) => Rendering::Literal,
            (Some(api::shared::Rendering::Jinja), _) => Rendering::Jinja,
        };
        let source = source.map(|_| format!("{field}.contentFrom"));
        parts.push(FilePart { path, permissions, rendering, source });
    }
    parts
}

/// The value of the last argument `--profile`, which k0s uses.
fn profile(args: &[String]) -> Option<String> {
    let mut found = None;
    let mut args = args.iter();
    while let Some(arg) = args.next() {
        if arg == "--profile" {
            found = args.next().cloned();
        } else if let Some(value) = arg.strip_prefix("--profile=") {
            found = Some(value.to_owned());
        }
    }
    found.filter(|profile| !profile.is_empty())
}

//! The parts of the bootstrap data, from the spec of a config and its owner.

use api::defaults::HostSpec;
use api::worker_config::Platform;
use bootstrap_data::{Permissions, PermissionsError, Rendering};
use cluster_api::ValidationError;
use k0s::{Download, NodeArgs, Version};

use super::Spec;
use super::observe::{HostFacts, OwnerFacts};

/// What the bootstrap data is made of.
#[derive(Clone, Debug)]
pub struct Parts<'a> {
    pub spec: HostSpec<'a>,
    /// The version of k0s; `None` is the latest, for the first controller of a cluster without any version.
    pub version: Option<Version>,
    /// The version of the Machine or MachinePool, as it is written.
    pub version_of_owner: Option<&'a str>,
    /// How k0s gets to the host.
    pub download: Download,
    /// The user's files, in order.
    pub files: Vec<FilePart>,
    /// The directory of the binary. If it is empty, the binary is searched in `PATH`.
    pub install_dir: &'a str,
    /// The name of the Machine; `None` in a MachinePool.
    pub machine: Option<&'a str>,
    /// The user's arguments of `k0s install`.
    pub words: Vec<String>,
    /// The user's arguments of `k0s install` as they were written.
    pub given: Vec<k0s::Word>,
    /// The host's shell expands them, and the URL of the download.
    pub shell_expansion: bool,
    /// The bootstrap stops when a command of the user fails.
    pub fail_on_command_error: bool,
}

/// A file of the user.
#[derive(Clone, Debug, PartialEq)]
pub struct FilePart {
    /// The file's absolute path.
    pub path: String,
    pub permissions: Permissions,
    /// Whether cloud-init renders it as a template.
    pub rendering: Rendering,
    /// The path of its field `contentFrom`; `None` if the content is in the spec.
    pub source: Option<String>,
}

impl<'a> Parts<'a> {
    /// The parts with the manager's defaults, unless the host could not fill in what is left to it.
    pub fn of<S: Spec>(facts: &'a HostFacts<S>, owner: &'a OwnerFacts) -> Result<Self, Vec<ValidationError>> {
        let of_control_plane = facts.cluster.as_ref().and_then(|it| it.version.as_deref());
        let mut parts = Self::new(&facts.config.spec, owner, of_control_plane)?;
        // A POSIX shell would drop the backslashes of Windows paths.
        if facts.shell_arguments() && !parts.is_windows() && parts.spec.shell_expansion != Some(false) {
            parts.given = takeover::args::read(parts.spec.args);
            parts.words = parts.given.iter().map(|word| word.text.clone()).collect();
        }
        parts.shell_expansion = parts.spec.shell_expansion.unwrap_or(facts.shell_expansion);
        let mut errors = super::expansion::errors(&parts, S::ROLE, owner.remote);
        errors.extend(super::windows::error_of_version(&parts));
        if errors.is_empty() { Ok(parts) } else { Err(errors) }
    }

    /// Whether the host runs Windows.
    pub fn is_windows(&self) -> bool {
        self.spec.platform() == Platform::Windows
    }

    /// What determines the arguments of `k0s install`, with these words as the user's.
    pub fn args<'b>(&'b self, user: &'b [String]) -> NodeArgs<'b> {
        let use_system_hostname = self.machine.is_none() || self.spec.use_system_hostname;
        NodeArgs { machine: self.machine, use_system_hostname, user }
    }

    /// Makes the parts of a valid spec. The errors are those of texts that cannot be read, such as the version of the
    /// owner.
    pub fn new(
        spec: &'a impl Spec,
        owner: &'a OwnerFacts,
        of_control_plane: Option<&str>,
    ) -> Result<Self, Vec<ValidationError>> {
        let mut errors = Vec::new();
        // The latest k0s may be newer than the API server, which no kubelet may be.
        let version = version(spec.version(), owner, &mut errors)
            .or_else(|| Some(of_control_plane?.parse::<Version>().ok()?.completed()));
        let spec = spec.common();
        let default_is_in_path = spec.ignition().is_none() && spec.platform() == Platform::Linux;
        let is_in_path = spec.k0s_install_dir == Some("") && (spec.pre_installed_k0s || default_is_in_path);
        let install_dir = if is_in_path { "" } else { spec.install_dir() };
        let download = Download::choose(
            spec.pre_installed_k0s,
            spec.download_url,
            spec.checksums,
            version.as_ref(),
            install_dir,
        );
        let download = download
            .map_err(|why| errors.push(ValidationError::new("spec.downloadURL", "", why.to_string())))
            .ok();
        let files = files(spec, &mut errors);
        match (download, errors.is_empty()) {
            (Some(download), true) => Ok(Self {
                spec,
                version,
                version_of_owner: owner.version.as_deref().filter(|text| !text.is_empty()),
                download,
                files,
                install_dir,
                machine: (!owner.pool).then_some(owner.name.as_str()),
                words: spec.words(),
                given: k0s::read_args(spec.args),
                shell_expansion: spec.shell_expansion == Some(true),
                // A RemoteMachine reports a failure and tries again. Elsewhere nobody would see why the host never
                // joins, so the bootstrap goes on, as cloud-init does (C-29).
                fail_on_command_error: spec.fail_on_command_error.unwrap_or(owner.remote),
            }),
            _ => Err(errors),
        }
    }
}

/// The version of the config, or that of its owner. Without a suffix it is completed by `+k0s.0`.
fn version(desired: Option<&str>, owner: &OwnerFacts, errors: &mut Vec<ValidationError>) -> Option<Version> {
    let given = |text: &&str| !text.is_empty();
    let of_owner = if owner.pool { "version of the MachinePool" } else { "version of the Machine" };
    let (field, text) = match (desired.filter(given), owner.version.as_deref().filter(given)) {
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

fn files(spec: HostSpec<'_>, errors: &mut Vec<ValidationError>) -> Vec<FilePart> {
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

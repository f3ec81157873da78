//! What is an error only if the bootstrap data is an Ignition config.

use bootstrap_data::{clean_path, uses_instance_data};
use cluster_api::ValidationError;

use crate::{
    defaults::HostSpec,
    shared::Rendering,
    worker_config::{Ignition, IgnitionVariant},
};

const NO_CLOUD_INIT: &str = "uses instance data of cloud-init, which Ignition does not fill in";

/// The errors of the spec at the path `spec`; none with another format.
pub(super) fn errors(spec: &str, host: HostSpec<'_>) -> Vec<ValidationError> {
    let Some(ignition) = host.ignition() else { return Vec::new() };
    let problems = ignition.options().problems().into_iter();
    let mut errors: Vec<_> = problems
        .map(|it| {
            ValidationError::new(format!("{spec}.provisioner.ignition.{}", it.path), it.value, it.remedy)
        })
        .collect();
    for (index, file) in host.files.iter().enumerate() {
        let field = |name: &str| format!("{spec}.files[{index}].{name}");
        let path = file.path.as_deref().unwrap_or_default();
        errors
            .extend(instance_data(field("path"), path).or_else(|| read_only(field("path"), path, ignition)));
        match file.rendering {
            Some(Rendering::Jinja) => {
                let remedy = "only cloud-init renders templates; with Ignition use Literal";
                errors.push(ValidationError::new(field("rendering"), "Jinja", remedy));
            }
            None | Some(Rendering::Auto) if file.content.as_deref().is_some_and(uses_instance_data) => {
                let remedy = format!(
                    "{NO_CLOUD_INIT}; write the file in preK0sCommands, or set rendering to Literal to keep the text"
                );
                errors.push(ValidationError::new(field("content"), "", remedy));
            }
            _ => {}
        }
    }
    for (field, commands) in
        [("preK0sCommands", host.pre_k0s_commands), ("postK0sCommands", host.post_k0s_commands)]
    {
        // Commands may contain passwords, so they are not shown.
        let used = commands.iter().enumerate().filter(|(_, command)| uses_instance_data(command));
        let remedy = format!("{NO_CLOUD_INIT}; let the shell find the value, for example with $(hostname)");
        errors.extend(
            used.map(|(index, _)| ValidationError::new(format!("{spec}.{field}[{index}]"), "", &remedy)),
        );
    }
    let args = host.args.iter().enumerate();
    errors.extend(args.filter_map(|(index, arg)| instance_data(format!("{spec}.args[{index}]"), arg)));
    errors.extend(host.download_url.and_then(|url| instance_data(format!("{spec}.downloadURL"), url)));
    let download_dir = (!host.pre_installed_k0s).then(|| host.install_dir());
    for (field, dir) in [("workingDir", host.working_dir), ("k0sInstallDir", download_dir)] {
        errors.extend(dir.and_then(|dir| read_only(format!("{spec}.{field}"), dir, ignition)));
    }
    errors
}

/// Like `errors`, for the k0s configuration of a controller, which becomes a file.
pub(super) fn error_of_k0s(
    spec: &str,
    host: HostSpec<'_>,
    config: &k0s::ClusterConfig,
) -> Option<ValidationError> {
    host.ignition()?;
    let remedy =
        format!("{NO_CLOUD_INIT}; write a placeholder, and replace it in the file in preK0sCommands");
    uses_instance_data(&config.to_value().to_string())
        .then(|| ValidationError::new(format!("{spec}.k0s"), "", remedy))
}

fn instance_data(field: String, value: &str) -> Option<ValidationError> {
    uses_instance_data(value)
        .then(|| ValidationError::new(field, value, format!("{NO_CLOUD_INIT}; write the value itself")))
}

/// All of these operating systems have a read-only `/usr`, with one directory in it that leads elsewhere.
fn read_only(field: String, path: &str, ignition: &Ignition) -> Option<ValidationError> {
    let (writable, instead) = match ignition.variant {
        IgnitionVariant::Flatcar => ("/usr/share/oem/", "/opt"),
        _ => ("/usr/local/", "/usr/local"),
    };
    let clean = clean_path(path)? + "/";
    let remedy = format!("is read-only on {}; use a path below {instead} or /etc", ignition.variant.name());
    (clean.starts_with("/usr/") && !clean.starts_with(writable))
        .then(|| ValidationError::new(field, path, remedy))
}

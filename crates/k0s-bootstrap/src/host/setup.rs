//! The files and commands of a host: ours, and around them those of the user.

use anyhow::{Context as _, ensure};
use api::worker_config::ProvisionerType;
use bootstrap_data::{
    Command, Custom, Downloader, File, NodeSetup, Permissions, Phase, Rendering, SENTINEL, ScriptOptions,
    Step, cloud_config, ignition, uses_variables, windows, with_bootstrap_script, with_variables,
};
use pki::SecretBytes;

use super::content::{self, Data};
use super::expansion::expand_install;
use super::parts::Parts;

/// The field with the user's own user data.
pub const CUSTOM: &str = "spec.provisioner.customUserDataRef";

/// What the data depends on besides the config.
#[derive(Clone, Copy, Debug)]
pub struct Circumstances {
    /// `--bootstrap-script`.
    pub script: bool,
    /// The feature gate `CloudInitVars`.
    pub variables: bool,
    /// The host is a RemoteMachine.
    pub remote: bool,
}

/// What a worker or a controller adds to the parts of its config.
#[derive(Default)]
pub struct Ours {
    /// Files. Those of the user are written later, so they can replace them.
    pub files: Vec<File>,
    /// Commands between `preK0sCommands` and the download.
    pub before_download: Vec<Step>,
    /// Commands that install and start k0s.
    pub start: Vec<Step>,
    /// Commands after `postK0sCommands`.
    pub last: Vec<Step>,
    /// The shell functions that `start` defines and `last` calls again.
    pub functions: String,
}

impl Ours {
    /// Adds a step that follows the installation of the service, and precedes all that start it.
    pub fn before_start(&mut self, step: Step) {
        let place = self.start.iter().take_while(|step| step.phase != Phase::Start).count();
        self.start.insert(place, step);
    }
}

/// The setup of a host. `contents` is the content of each `contentFrom`, by the path of the field.
pub fn setup(parts: &Parts<'_>, contents: &Data, mut ours: Ours, script: bool) -> anyhow::Result<NodeSetup> {
    let mut files = std::mem::take(&mut ours.files);
    files.extend(files_of_user(parts, contents)?);
    // Ignition runs no commands itself, and its unit relies on the script to know what is done.
    let script = script || parts.spec.ignition().is_some();
    if !script {
        // Each command may then run in a shell of its own.
        for step in &mut ours.last {
            step.command = Command::Script(format!("{}{}", ours.functions, step.command.to_posix()));
        }
    }
    let mut steps = steps(parts, ours, script);
    let install = expand_install(parts, &mut steps);
    let mut setup = if script {
        with_bootstrap_script(files, &steps, options(parts))?
    } else {
        let commands = steps.into_iter().map(|step| step.command).collect();
        NodeSetup { files, commands, ..NodeSetup::default() }
    };
    setup.install = setup.install.or(install);
    setup.custom = contents.get(CUSTOM).map(|text| Custom { text: content::text(text) });
    Ok(setup)
}

fn options<'a>(parts: &Parts<'a>) -> ScriptOptions<'a> {
    ScriptOptions { working_dir: parts.spec.working_dir, fail_on_command_error: parts.fail_on_command_error }
}

/// The setup, the value of the Secret's key `format`, and the setup in that format.
pub fn user_data(
    parts: &Parts<'_>,
    contents: &Data,
    ours: Ours,
    given: Circumstances,
) -> anyhow::Result<(NodeSetup, &'static str, SecretBytes)> {
    let custom = contents.get(CUSTOM).filter(|_| given.variables).map(content::text);
    // The gate applies to all clusters, and a host whose user data ignores the variables would never join (C-87).
    if let Some(template) = custom.as_ref().and_then(|it| it.expose_str()).filter(|it| uses_variables(it)) {
        ensure!(
            !given.remote && !parts.is_windows(),
            "{CUSTOM} uses the variables of CloudInitVars, which need cloud-init, and so work neither on a \
             RemoteMachine nor on Windows; remove them, and use preK0sCommands and postK0sCommands"
        );
        let (setup, text) = from_template(parts, contents, ours, template)?;
        return Ok((setup, "cloud-config", text));
    }
    let setup = if parts.is_windows() {
        super::windows::setup(parts, contents, ours, given.remote)?
    } else {
        setup(parts, contents, ours, given.script)?
    };
    let (format, text) = match (parts.spec.ignition(), parts.spec.provisioner_type()) {
        (Some(settings), _) => ("ignition", ignition(&setup, settings.options())?),
        (_, ProvisionerType::Powershell) => ("powershell", windows::powershell(&setup)),
        (_, ProvisionerType::PowershellXml) => ("powershell-xml", windows::powershell_xml(&setup)),
        _ => ("cloud-config", cloud_config(&setup)?),
    };
    Ok((setup, format, text))
}

fn from_template(
    parts: &Parts<'_>,
    contents: &Data,
    mut ours: Ours,
    template: &str,
) -> anyhow::Result<(NodeSetup, SecretBytes)> {
    let files = [std::mem::take(&mut ours.files), files_of_user(parts, contents)?].concat();
    let before = parts.spec.pre_k0s_commands.len() + ours.before_download.len();
    let download = before..before + usize::from(!parts.spec.pre_installed_k0s);
    let mut steps = steps(parts, ours, true);
    expand_install(parts, &mut steps);
    with_variables(files, &steps, download, options(parts), template).context(CUSTOM)
}

/// The file with the join token, which only root may read.
pub fn token_file(parts: &Parts<'_>, token: SecretBytes) -> File {
    File::new(parts.spec.token_path(), Permissions::PRIVATE, token)
}

/// The field `files`, with their content.
pub fn files_of_user(parts: &Parts<'_>, contents: &Data) -> anyhow::Result<Vec<File>> {
    let mut files = Vec::new();
    for (part, given) in parts.files.iter().zip(parts.spec.files) {
        let content = match &part.source {
            Some(field) => contents.get(field).with_context(|| format!("{field} was not read"))?.clone(),
            // The validation has refused files without content.
            None => given.content.as_deref().unwrap_or_default().to_owned().into(),
        };
        let content = match &part.source {
            Some(field) if part.rendering == Rendering::Jinja && content.expose_str().is_none() => {
                let text = pki::secret_document(content.expose());
                text.with_context(|| format!("{field} is not text; set rendering to Literal"))?.into()
            }
            _ => content,
        };
        let mut file = File::new(&*part.path, part.permissions, content);
        file.rendering = part.rendering;
        files.push(file);
    }
    Ok(files)
}

/// The commands in the order in which they run.
fn steps(parts: &Parts<'_>, ours: Ours, script: bool) -> Vec<Step> {
    let users = |phase: Phase, commands: &[String]| -> Vec<Step> {
        commands.iter().map(|text| Step { phase, command: Command::Script(text.clone()) }).collect()
    };
    let dir = if parts.install_dir.is_empty() { k0s::names::INSTALL_DIR } else { parts.install_dir };
    let downloader = Downloader { download: &parts.download, dir, expand: parts.shell_expansion };
    let download = if script { Vec::from_iter(downloader.once()) } else { downloader.commands() };
    let download = download.into_iter().map(|command| Step { phase: Phase::Download, command });
    let mut steps = users(Phase::Pre, parts.spec.pre_k0s_commands);
    steps.extend(ours.before_download);
    steps.extend(download);
    steps.extend(ours.start);
    steps.extend(users(Phase::Post, parts.spec.post_k0s_commands));
    steps.extend(ours.last);
    steps.push(Step { phase: Phase::Sentinel, command: Command::Script(SENTINEL.to_owned()) });
    steps
}

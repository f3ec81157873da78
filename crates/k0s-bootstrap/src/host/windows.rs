//! The data of a Windows worker (C-85), and what is refused there (C-86).

use anyhow::{Context as _, ensure};
use api::worker_config::ProvisionerType;
use bootstrap_data::windows::{self, Source, Worker};
use bootstrap_data::{Command, Custom, File, NodeSetup, Permissions};
use cluster_api::ValidationError;
use k0s::{Download, names};
use k8s_openapi::api::apps::v1::DaemonSet;
use kube::Api;
use workload::{Reach, WorkloadCluster};

use super::content::{self, Data};
use super::parts::Parts;
use super::setup::{CUSTOM, Ours, files_of_user};

/// The error in a version that the config leaves to its owner.
pub fn error_of_version(parts: &Parts<'_>) -> Option<ValidationError> {
    let remedy = "a Windows worker needs a version to download; set it here or on the Machine";
    match (&parts.version, &parts.download) {
        (Some(version), _) => parts.spec.error_of_version("spec.version", version),
        (None, Download::Script { .. }) if parts.is_windows() => {
            Some(ValidationError::new("spec.version", "", remedy))
        }
        (None, _) => None,
    }
}

/// Whether pods reach the API through the proxy of a control plane behind an ingress.
pub async fn needs_proxy(workload: &WorkloadCluster) -> Reach<bool> {
    let found = workload.ask("look for the API proxy", |client| async move {
        let api: Api<DaemonSet> = Api::namespaced(client, "default");
        Ok(api.get_metadata_opt("k0smotron-haproxy").await?.is_some())
    });
    found.await
}

/// The setup, with the token and the arguments of `ours`.
pub fn setup(parts: &Parts<'_>, contents: &Data, ours: Ours, remote: bool) -> anyhow::Result<NodeSetup> {
    let install = ours.start.iter().find_map(|step| match &step.command {
        Command::Run(argv) => argv.words.split_first(),
        _ => None,
    });
    let (program, args) = install.context("there is no command that installs k0s")?;
    let token = parts.spec.token_path();
    let mut files = [ours.files, files_of_user(parts, contents)?].concat();
    let given = contents.get(CUSTOM).map(content::text);
    let (mut custom, mut commands) = (None, Vec::new());
    match given {
        Some(text) if parts.spec.provisioner_type() != ProvisionerType::CloudConfig => {
            commands.push(script(text.expose_str()).context(CUSTOM)?);
        }
        // Only the install script goes on after the reboot.
        Some(text) if remote => commands = unpack(text.expose(), &mut files).context(CUSTOM)?,
        other => custom = other.map(|text| Custom { text }),
    }
    // A file has no group there, and with the ACL of its folder every user could read it.
    for file in files.iter_mut().filter(|file| file.permissions.bits().trailing_zeros() >= 3) {
        file.permissions = Permissions::PRIVATE;
    }
    let worker = Worker {
        files,
        source: source(parts),
        program: windows::path(&format!("{program}.exe")),
        args: args
            .iter()
            .map(|word| if *word == token { windows::path(word) } else { word.clone() })
            .collect(),
        pre: parts.spec.pre_k0s_commands,
        post: parts.spec.post_k0s_commands,
        custom: &commands,
        expand: parts.shell_expansion,
        fail_on_command_error: parts.fail_on_command_error,
    };
    Ok(NodeSetup { custom, ..worker.setup() })
}

fn source(parts: &Parts<'_>) -> Option<Source> {
    let (url, sha256) = match &parts.download {
        // The validation has refused registries.
        Download::PreInstalled | Download::Oci { .. } => return None,
        Download::Script { version, .. } => (names::binary_url(version.as_ref()?, "amd64"), None),
        Download::Fetch { url, .. } => (url.clone(), None),
        Download::Choose { binaries, .. } => {
            let binary = binaries.iter().find(|binary| binary.architecture == "amd64")?;
            (binary.url.clone(), binary.sha256.clone())
        }
    };
    Some(Source { url: if parts.spec.own_download_url().is_some() { url } else { url + ".exe" }, sha256 })
}

fn script(text: Option<&str>) -> anyhow::Result<String> {
    let text = text.context("it is not text; provide a PowerShell script")?;
    ensure!(
        !text.to_ascii_lowercase().contains("</powershell>"),
        "it contains </powershell>; provide the script without tags, which type powershell-xml adds"
    );
    ensure!(
        !text.lines().take(2).any(|line| line.trim_end() == "#cloud-config"),
        "it is cloud-config; provide a PowerShell script, or use type cloud-config"
    );
    Ok(text.to_owned())
}

/// Adds the files of a cloud-config, and returns its commands as PowerShell.
fn unpack(text: &[u8], files: &mut Vec<File>) -> anyhow::Result<Vec<String>> {
    let given = bootstrap_data::parse(text)?;
    ensure!(
        given.files.iter().all(|file| !file.append),
        "append does not work on Windows; use Add-Content in runcmd"
    );
    files.extend(given.files);
    let command = |command: &Command| match command {
        Command::Run(argv) if !argv.words.is_empty() => {
            format!(
                "Invoke-K0sProgram {} {}",
                windows::quote(&argv.words[0]),
                windows::quote_all(&argv.words[1..])
            )
        }
        text => text.to_posix(),
    };
    Ok(given.commands.iter().map(command).collect())
}

//! Starts a shell with access to the new cluster and to the management cluster.

use std::fs::{self, OpenOptions};
use std::io::Write;
use std::os::unix::fs::{OpenOptionsExt, symlink};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

use anyhow::{Context, Result, bail, ensure};
use tools::Tool;

use crate::root;

const KUBECONFIG: &str = "kubeconfig";
/// The file with the version of k0s that the demo runs.
const VERSION: &str = "version";

/// A folder of the user with links to the programs, and a kubeconfig for both clusters.
fn folder() -> Result<PathBuf> {
    Ok(tools::cache_dir()?.join("quickstart"))
}

/// Creates the folder. The kubeconfig is copied, because only root can read the original files.
pub fn prepare(demo: &Path) -> Result<()> {
    let folder = folder()?;
    let programs = folder.join("bin");
    fs::create_dir_all(&programs).with_context(|| programs.display().to_string())?;
    let plug_in = demo.with_file_name("kubectl-k0smotron");
    for program in [tools::path(Tool::Kubectl)?, tools::path(Tool::Clusterctl)?, plug_in] {
        let link = programs.join(program.file_name().unwrap_or_default());
        let _ = fs::remove_file(&link);
        symlink(program, &link).with_context(|| link.display().to_string())?;
    }
    let out = root::command(demo, &[])?.arg("kubeconfig").output().context("cannot run sudo")?;
    ensure!(out.status.success(), "{}", String::from_utf8_lossy(&out.stderr).trim());
    let path = folder.join(KUBECONFIG);
    let _ = fs::remove_file(&path);
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&path)?;
    file.write_all(&out.stdout)?;
    let get =
        ["--context=management", "get", "clusters.k0smotron.io/demo", "--output=jsonpath={.spec.version}"];
    let out = Command::new(programs.join("kubectl")).args(get).env("KUBECONFIG", &path).output()?;
    ensure!(out.status.success(), "{}", String::from_utf8_lossy(&out.stderr).trim());
    Ok(fs::write(folder.join(VERSION), out.stdout)?)
}

pub fn remove() -> Result<()> {
    match fs::remove_dir_all(folder()?) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(error.into()),
        _ => Ok(()),
    }
}

/// Starts a shell, or a command, and returns its exit code.
pub fn open(command: &[&str]) -> ExitCode {
    match try_open(command) {
        Ok(code) => code,
        Err(error) => {
            eprintln!("Error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

/// An earlier shell may have switched it. Empty if there is none.
fn current_context(folder: &Path) -> Result<String> {
    let mut kubectl = Command::new(folder.join("bin/kubectl"));
    kubectl.args(["config", "current-context"]).env("KUBECONFIG", folder.join(KUBECONFIG));
    let out = kubectl.output().context("cannot run kubectl; run `hack/quickstart` again")?;
    Ok(String::from_utf8_lossy(&out.stdout).trim().to_owned())
}

fn greeting(context: &str) -> String {
    let next = match context {
        "management" => ", the cluster that runs k0smotron.",
        _ => ". First run `kubectl config use-context management`.",
    };
    format!(
        "The current context is `{context}`{next}

  kubectl --context demo get nodes    the k0s cluster `demo`
  kubectl k0smotron describe demo     its parts and their state
  clusterctl describe cluster demo    the same in Cluster API's view
  kubectl k0smotron up                creates another cluster
  exit                                leaves the clusters running
"
    )
}

fn try_open(command: &[&str]) -> Result<ExitCode> {
    let folder = folder()?;
    if !folder.join(VERSION).exists() {
        bail!("there is no cluster yet; `hack/quickstart` starts one");
    }
    let shell = std::env::var("SHELL").unwrap_or_else(|_| "/bin/bash".to_owned());
    let mut child = match command {
        [] => {
            eprintln!("{}", greeting(&current_context(&folder)?));
            Command::new(shell)
        }
        [program, args @ ..] => {
            let mut child = Command::new(program);
            child.args(args);
            child
        }
    };
    let path = std::env::var_os("PATH").unwrap_or_default();
    let path = std::iter::once(folder.join("bin")).chain(std::env::split_paths(&path));
    let status = child
        .env("PATH", std::env::join_paths(path)?)
        .env("KUBECONFIG", folder.join(KUBECONFIG))
        // Without a network, the management cluster has only the image of the demo.
        .env("K0SMOTRON_K0S_VERSION", fs::read_to_string(folder.join(VERSION))?.trim())
        .env("CLUSTERCTL_DISABLE_VERSIONCHECK", "true")
        .status()
        .with_context(|| format!("cannot run {}", child.get_program().display()))?;
    Ok(status.code().and_then(|code| u8::try_from(code).ok()).map_or(ExitCode::FAILURE, ExitCode::from))
}

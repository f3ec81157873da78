//! The command `connect`.

use std::ffi::OsString;
use std::process::ExitCode;

use anyhow::{Context as _, Result};
use pki::Kubeconfig;
use serde_json::Value;

use crate::find::{Target, find};
use crate::management::Management;
use crate::object::name;
use crate::signals::Signals;
use crate::{access, command, forward, output};

#[derive(clap::Args)]
pub struct Options {
    /// The cluster
    name: Target,
    /// Reach the API through the management cluster, even if it answers directly
    #[arg(long)]
    port_forward: bool,
    /// The command; without one, your shell is started
    #[arg(last = true)]
    command: Vec<OsString>,
}

pub async fn run(management: &Management, options: &Options) -> Result<ExitCode> {
    let (found, name) = (find(management, &options.name).await?, &options.name.name);
    let kubeconfig = access::read(management, name, found.hosted.as_ref()).await?;
    let kubeconfig = match &found.hosted {
        Some(_) if options.port_forward => forwarded(management, name, &kubeconfig).await?,
        Some(hosted) => from_here(management, hosted, &kubeconfig).await?,
        None => {
            anyhow::ensure!(!options.port_forward, "--port-forward needs a control plane that runs in pods");
            kubeconfig
        }
    };
    let mut command = options.command.clone();
    if command.is_empty() {
        let shell = ["SHELL", "COMSPEC"].into_iter().find_map(std::env::var_os);
        command.push(shell.unwrap_or_else(|| "sh".into()));
        output::note(&format!("In this shell, kubectl uses cluster {name}. Leave it with `exit`."));
    }
    command::run(&command, &kubeconfig, &mut Signals::listen()?).await
}

/// A kubeconfig of a hosted control plane that works as long as this process runs.
pub async fn from_here(
    management: &Management,
    hosted: &Value,
    kubeconfig: &Kubeconfig,
) -> Result<Kubeconfig> {
    match access::direct(kubeconfig, hosted).await {
        Some(direct) => Ok(direct),
        None => forwarded(management, name(hosted), kubeconfig)
            .await
            .with_context(|| format!("{} does not answer from here", kubeconfig.server)),
    }
}

async fn forwarded(management: &Management, name: &str, kubeconfig: &Kubeconfig) -> Result<Kubeconfig> {
    access::at(kubeconfig, &forward::start(management, name).await?.to_string())
}

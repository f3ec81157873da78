//! The command `connect`.

use std::ffi::OsString;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::Result;
use futures::FutureExt as _;
use pki::Kubeconfig;
use serde_json::Value;
use tokio::task::JoinSet;

use crate::find::{Target, find};
use crate::management::Management;
use crate::object::name;
use crate::signals::Signals;
use crate::{access, command, forward, output};

/// For a cluster that has been running for a while. The direct way is worth this wait, because it is quicker afterwards.
pub const HEAD_START: Duration = Duration::from_millis(150);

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
    let connection = match &found.hosted {
        Some(_) if options.port_forward => Connection::forwarded(management, name, &kubeconfig).await?,
        Some(hosted) => Connection::open(management, hosted, &kubeconfig, HEAD_START).await?,
        None => {
            anyhow::ensure!(!options.port_forward, "--port-forward needs a control plane that runs in pods");
            Connection::direct(kubeconfig)
        }
    };
    let mut command = options.command.clone();
    if command.is_empty() {
        let shell = ["SHELL", "COMSPEC"].into_iter().find_map(std::env::var_os);
        command.push(shell.unwrap_or_else(|| "sh".into()));
        output::note(&format!("In this shell, kubectl uses cluster {name}. Leave it with `exit`."));
    }
    command::run(&command, &connection.kubeconfig, &mut Signals::listen()?).await
}

/// A kubeconfig of a hosted control plane that works from here, as long as this value exists.
pub struct Connection {
    pub kubeconfig: Kubeconfig,
    forward: Option<JoinSet<()>>,
}

impl Connection {
    /// Forwards a port unless the API answers directly first, for which it gets a head start.
    pub async fn open(
        management: &Management,
        hosted: &Value,
        kubeconfig: &Kubeconfig,
        head_start: Duration,
    ) -> Result<Self> {
        let direct = access::direct(kubeconfig, hosted).shared();
        let forwarded = async {
            tokio::time::sleep(head_start).await;
            Self::forwarded(management, name(hosted), kubeconfig).await
        };
        let forwarded = tokio::select! {
            Some(direct) = direct.clone() => return Ok(Self::direct(direct)),
            forwarded = forwarded => forwarded,
        };
        match forwarded {
            Err(error) => direct
                .await
                .map(Self::direct)
                .ok_or_else(|| error.context(format!("{} does not answer from here", kubeconfig.server))),
            works => works,
        }
    }

    pub fn direct(kubeconfig: Kubeconfig) -> Self {
        Self { kubeconfig, forward: None }
    }

    async fn forwarded(management: &Management, name: &str, kubeconfig: &Kubeconfig) -> Result<Self> {
        let (address, task) = forward::start(management, name).await?;
        Ok(Self { kubeconfig: access::at(kubeconfig, &address.to_string())?, forward: Some(task) })
    }

    pub fn is_direct(&self) -> bool {
        self.forward.is_none()
    }
}

/// A kubeconfig of a running hosted control plane that works until this process ends.
pub async fn from_here(
    management: &Management,
    hosted: &Value,
    kubeconfig: &Kubeconfig,
) -> Result<Kubeconfig> {
    let mut connection = Connection::open(management, hosted, kubeconfig, HEAD_START).await?;
    connection.forward.iter_mut().for_each(JoinSet::detach_all);
    Ok(connection.kubeconfig)
}

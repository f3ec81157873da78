//! The agent does for a [`Cluster`](crate::Cluster) what a cloud and cert-manager would do: it provides directories
//! for PVCs, addresses for load balancers and certificates for webhooks.

mod disks;
mod load_balancers;
mod react;
mod resize;
mod signer;
mod storage;

use std::path::{Path, PathBuf};
use std::thread::JoinHandle;

use anyhow::{Context, Result};
use tokio::sync::oneshot;

use crate::access::config_from_file;

pub use storage::{StorageClass, provide_volumes};

/// The name of the volume provisioner in storage classes.
pub const PROVISIONER: &str = "k0smotron.io/testbed";

/// Where the files of the agent are.
#[derive(Clone, Debug)]
pub struct Options {
    kubeconfig: PathBuf,
    volumes: PathBuf,
    pki: PathBuf,
}

impl Options {
    /// The options for the cluster whose files are in this folder.
    pub fn of(dir: &Path) -> Self {
        Self {
            kubeconfig: dir.join("agent.kubeconfig"),
            volumes: dir.join("volumes"),
            pki: dir.join("signer"),
        }
    }
}

/// Runs the agent until the future is dropped.
pub async fn run(options: Options) -> Result<()> {
    let client = kube::Client::try_from(config_from_file(&options.kubeconfig).await?)?;
    let ca = signer::ca(&options.pki)?;
    tokio::try_join!(
        provide_volumes(client.clone(), options.volumes),
        load_balancers::assign(client.clone()),
        signer::sign_until_retired(client, ca, &options.pki),
    )?;
    Ok(())
}

/// Leaves certificates to a real cert-manager from now on.
pub async fn retire_signer(options: &Options) -> Result<()> {
    signer::retire(&options.pki).await
}

/// The agent in a thread of this process. It ends when this value is dropped.
#[derive(Debug)]
pub struct InProcessAgent {
    stop: Option<oneshot::Sender<()>>,
    thread: Option<JoinHandle<()>>,
}

impl InProcessAgent {
    /// Starts it. It has its own runtime, because that of a test may be busy or may have ended.
    pub fn start(options: Options) -> Result<Self> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let (stop, stopped) = oneshot::channel::<()>();
        let work = move || {
            runtime.block_on(async {
                tokio::select! {
                    // This also ends when the sender is dropped.
                    _ = stopped => {}
                    result = run(options) => {
                        if let Err(error) = result {
                            eprintln!("agent: {error:#}");
                        }
                    }
                }
            });
        };
        let thread =
            std::thread::Builder::new().name("agent".to_owned()).spawn(work).context("start the agent")?;
        Ok(Self { stop: Some(stop), thread: Some(thread) })
    }
}

impl Drop for InProcessAgent {
    fn drop(&mut self) {
        drop(self.stop.take());
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

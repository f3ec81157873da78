//! Waits until a machine is ready.

use super::{Machine, container};
use anyhow::{Context, Result, bail};
use std::path::PathBuf;
use std::time::{Duration, Instant};
use tokio::io::{AsyncBufReadExt, BufReader};

/// The interval between checks. A machine boots in seconds, so this causes neither delay nor load.
const INTERVAL: Duration = Duration::from_millis(100);

impl Machine {
    /// Waits until sshd answers and all users can log in, not only root.
    pub async fn wait_for_ssh(&self) -> Result<()> {
        // Usually it answers after 3 s, or 8 s if three machines start together; a busy computer may need longer.
        let timeout = crate::timeout::minutes(1);
        let start = Instant::now();
        while !(self.sshd_answers().await && self.users_may_log_in()?) {
            if start.elapsed() > timeout {
                bail!(
                    "machine {} does not answer ssh after {} s; {}",
                    self.name(),
                    timeout.as_secs(),
                    self.diagnosis()
                );
            }
            tokio::time::sleep(INTERVAL).await;
        }
        Ok(())
    }

    async fn sshd_answers(&self) -> bool {
        let greeting = async {
            let stream = tokio::net::TcpStream::connect((self.address(), 22)).await?;
            let mut line = String::new();
            BufReader::new(stream).read_line(&mut line).await?;
            std::io::Result::Ok(line.starts_with("SSH-2.0-"))
        };
        matches!(
            tokio::time::timeout(Duration::from_secs(2) * crate::timeout::factor(), greeting).await,
            Ok(Ok(true))
        )
    }

    /// During the boot, systemd allows only root to log in.
    fn users_may_log_in(&self) -> Result<bool> {
        Ok(self.proc_root()?.is_some_and(|root| !root.join("run/nologin").exists()))
    }

    /// Waits until cloud-init has finished. Errors that it reports are returned.
    pub async fn wait_for_cloud_init(&self) -> Result<()> {
        // User data may download something. A test whose user data takes longer must wait itself.
        let timeout = crate::timeout::minutes(3);
        let start = Instant::now();
        loop {
            if let Some(root) = self.proc_root()?
                && let Ok(text) = std::fs::read_to_string(root.join("run/cloud-init/result.json"))
            {
                let result: serde_json::Value =
                    serde_json::from_str(&text).context("parsing cloud-init's result")?;
                let errors = result["v1"]["errors"].as_array().cloned().unwrap_or_default();
                if !errors.is_empty() {
                    bail!("cloud-init of machine {} reported errors: {errors:?}", self.name());
                }
                return Ok(());
            }
            if start.elapsed() > timeout {
                bail!(
                    "cloud-init of machine {} has not finished after {} s; {}",
                    self.name(),
                    timeout.as_secs(),
                    self.diagnosis()
                );
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }

    /// The root of the running machine as this computer sees it, including `/run`. Absolute symbolic links in it lead
    /// to files of this computer.
    fn proc_root(&self) -> Result<Option<PathBuf>> {
        let state = container::state(&self.id())?;
        Ok(state
            .filter(|state| state.status != "stopped")
            .map(|state| PathBuf::from(format!("/proc/{}/root", state.pid))))
    }

    fn diagnosis(&self) -> String {
        let state = container::state(&self.id()).ok().flatten();
        let console = std::fs::read_to_string(self.folder().join("bundle/console.log")).unwrap_or_default();
        format!(
            "its container is {}, and the output on its console is {:?}",
            state.map_or("gone".into(), |state| state.status),
            console.trim()
        )
    }
}

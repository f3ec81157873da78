//! The hosts of the test.

use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use e2e::machines;
use testbed::machine::Machine;
use testbed::machine::fleet::{self, FleetMachine};

use super::TestRun;

/// The first host is a worker of a cluster, and the second is used for errors and for joining manually.
pub struct Fleet {
    pub machines: Vec<FleetMachine>,
    pub key: PathBuf,
    state: PathBuf,
}

impl Fleet {
    pub async fn start(run: &TestRun) -> Result<Self> {
        let state = run.bed.cluster.state().to_owned();
        // A host of an interrupted run may still belong to a cluster, so all are replaced.
        fleet::down(&state).await?;
        Ok(Self {
            machines: machines::up(2, &state, &run.bed.k0s).await?,
            key: fleet::ssh_key(&state),
            state,
        })
    }

    pub fn machine(&self, index: usize) -> Result<Machine> {
        let member = self.machines.get(index).context("no such host")?;
        Machine::attach(&member.network, &member.name)
    }

    /// Runs a command on a host over SSH.
    pub async fn ssh(&self, index: usize, command: &str, input: &str) -> Result<String> {
        use tokio::io::AsyncWriteExt as _;
        let address = self.machines.get(index).context("no such host")?.address;
        let mut child = tokio::process::Command::new("ssh")
            .arg("-i")
            .arg(&self.key)
            .args([
                "-o",
                "BatchMode=yes",
                "-o",
                "StrictHostKeyChecking=no",
                "-o",
                "UserKnownHostsFile=/dev/null",
            ])
            .args(["-o", "LogLevel=ERROR", &format!("root@{address}"), command])
            .stdin(std::process::Stdio::piped())
            .stdout(std::process::Stdio::piped())
            .stderr(std::process::Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .context("cannot run ssh")?;
        let mut stdin = child.stdin.take().context("no input")?;
        stdin.write_all(input.as_bytes()).await?;
        drop(stdin);
        let out = child.wait_with_output().await?;
        ensure!(
            out.status.success(),
            "`{command}` on {address}: {}{}",
            String::from_utf8_lossy(&out.stdout),
            String::from_utf8_lossy(&out.stderr)
        );
        Ok(String::from_utf8_lossy(&out.stdout).into_owned())
    }

    pub async fn stop(self) -> Result<()> {
        fleet::down(&self.state).await
    }
}

impl Drop for Fleet {
    fn drop(&mut self) {
        // This removes the hosts after a failure. Otherwise they would continue to run until the next test.
        let state = self.state.clone();
        let _ = std::thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
            runtime.map(|runtime| runtime.block_on(fleet::down(&state)))
        })
        .join();
    }
}

//! Runs commands and transfers files in a machine through its container, without the network.

use super::{Machine, disk, paths};
use anyhow::{Context, Result, bail};
use std::path::Path;
use std::process::Stdio;
use tokio::io::AsyncWriteExt;

/// The result of a command in a machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Output {
    /// Exit code; 128 + n after signal n.
    pub code: i32,
    pub stdout: String,
    pub stderr: String,
}

impl Machine {
    /// Runs a shell command as root and returns its output; an exit code other than 0 is an error.
    pub async fn exec(&self, command: &str) -> Result<String> {
        let output = self.try_exec(command).await?;
        if output.code != 0 {
            bail!(
                "`{command}` on {} ended with {}: {}{}",
                self.name(),
                output.code,
                output.stdout,
                output.stderr.trim()
            );
        }
        Ok(output.stdout)
    }

    /// Runs a shell command as root and returns its result, also if it fails.
    pub async fn try_exec(&self, command: &str) -> Result<Output> {
        self.exec_with_input(command, "").await
    }

    /// Runs a shell command as root with `input` on its stdin.
    pub async fn exec_with_input(&self, command: &str, input: &str) -> Result<Output> {
        let mut child = tokio::process::Command::new(crate::debian::private_binary("runc")?)
            .args(["--root", paths::RUNC, "exec", &self.id(), "/bin/sh", "-c", command])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .context("starting runc exec")?;
        if let Some(mut stdin) = child.stdin.take() {
            // If the command ends without reading its input, writing fails; its exit code says whether it succeeded.
            let _ = stdin.write_all(input.as_bytes()).await;
        }
        let output = child.wait_with_output().await.context("waiting for runc exec")?;
        Ok(Output {
            code: output.status.code().unwrap_or(-1),
            stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
            stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
        })
    }

    /// Runs a program, and blocks until it has ended.
    pub(crate) fn run(&self, program: &str) -> Result<()> {
        super::record::runc(&["exec", &self.id(), program]).map(drop)
    }

    /// Reads a file of the running machine.
    pub async fn read_file(&self, path: &str) -> Result<String> {
        let path = path.replace('\'', r"'\''");
        self.exec(&format!("cat -- '{path}'")).await
    }

    /// Writes a file of the running machine; an existing file keeps its mode.
    pub async fn write_file(&self, path: &str, content: &str) -> Result<()> {
        let quoted = path.replace('\'', r"'\''");
        let output = self.exec_with_input(&format!("cat > '{quoted}'"), content).await?;
        if output.code != 0 {
            bail!("writing {path} on {}: {}", self.name(), output.stderr.trim());
        }
        Ok(())
    }

    /// Imports an image (the tar file of an OCI layout) into the containerd of the machine, where the kubelet finds
    /// it.
    pub async fn import_image(&self, tar: &Path) -> Result<()> {
        let (folder, tar) = (self.folder(), tar.to_owned());
        let name = format!("import-{}.tar", std::process::id());
        let inside = tokio::task::spawn_blocking(move || disk::copy_in(&folder, &tar, &name)).await??;
        // containerd may still be starting.
        let seconds = crate::timeout::minutes(1).as_secs();
        let result =
            self.exec(&format!("ctr --connect-timeout {seconds}s -n k8s.io images import {inside}")).await;
        self.exec(&format!("rm -f {inside}")).await?;
        result.map(drop)
    }
}

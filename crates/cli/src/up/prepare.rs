//! The script of `--prepare`.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use anyhow::{Context as _, Result, anyhow, ensure};
use pki::Kubeconfig;
use tokio::process::Command;

use crate::access;

pub struct Script {
    path: PathBuf,
    pub content: Vec<u8>,
}

impl Script {
    pub fn read(path: &Path) -> Result<Self> {
        let read = || {
            let content = std::fs::read(path)?;
            #[cfg(unix)]
            ensure!(
                std::os::unix::fs::MetadataExt::mode(&path.metadata()?) & 0o111 != 0,
                "it is not executable; run `chmod +x` on it"
            );
            // Without a folder, the name would be looked up in PATH.
            check(&content).and(Ok(Self { path: std::path::absolute(path)?, content }))
        };
        read().with_context(|| format!("cannot use --prepare {}", path.display()))
    }

    /// The script's output goes to standard error, because standard output has only the result. It is killed if the
    /// future is dropped.
    pub async fn run(&self, kubeconfig: &Kubeconfig) -> Result<()> {
        let (path, file) = (self.path.display(), access::temporary_file(kubeconfig, &std::env::temp_dir())?);
        // A spare would otherwise have another recipe than its label says.
        ensure!(
            std::fs::read(&self.path)? == self.content,
            "{path} has changed while the cluster started; start again"
        );
        let mut command = Command::new(&self.path);
        command
            .env("KUBECONFIG", file.path())
            .stdin(Stdio::null())
            .stdout(std::io::stderr())
            .kill_on_drop(true);
        let status = command.status().await.map_err(|error| match error.kind() {
            ErrorKind::PermissionDenied => anyhow!("{path} is not executable; run `chmod +x` on it"),
            _ => anyhow!("cannot run {path}: {error}; begin it with #! and the path of its interpreter"),
        })?;
        ensure!(status.success(), "{path} has failed with {status}; see its output above");
        Ok(())
    }
}

/// The kernel would only say that there is no such file, or that the format is wrong.
fn check(content: &[u8]) -> Result<()> {
    let first_line = content.split(|byte| *byte == b'\n').next().unwrap_or_default();
    ensure!(
        cfg!(windows) || encoding_rs::Encoding::for_bom(content).is_none(),
        "it begins with a byte order mark; save it as UTF-8 without one"
    );
    ensure!(
        !(first_line.starts_with(b"#!") && first_line.ends_with(b"\r")),
        "its lines end with CRLF, which no shell reads; save it with LF"
    );
    Ok(())
}

#[cfg(unix)]
#[test]
fn a_script_that_cannot_be_run_is_refused_before_a_cluster_starts() {
    let error = Script::read(tempfile::NamedTempFile::new().unwrap().path()).err().unwrap();
    assert!(format!("{error:#}").contains("chmod +x"), "{error:#}");
}

#[cfg(unix)]
#[test]
fn a_script_from_windows_is_refused_with_the_cause() {
    let error = |text: &str| check(text.as_bytes()).err().map_or_default(|it| it.to_string());
    assert_eq!(error("#!/bin/sh\nprintf '\r'\n"), "");
    assert!(error("#!/bin/sh\r\ntrue\r\n").contains("CRLF"));
    assert!(error("\u{feff}#!/bin/sh\n").contains("byte order mark"));
}

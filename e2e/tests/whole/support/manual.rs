//! Runs commands as a reader of the manual would.

use std::path::Path;
use std::process::Stdio;

use anyhow::{Result, ensure};
use testbed::manual::Page;
use tokio::process::Command;
use tools::Tool;

use super::TestRun;

/// The blocks of one kind, such as `sh run`, under a heading.
pub fn steps(page: &str, heading: &str, kind: &str) -> Result<Vec<String>> {
    let all = Page::read(page)?.blocks.into_iter();
    let steps: Vec<_> = all.filter(|it| it.kind == kind && it.heading == heading).map(|it| it.text).collect();
    ensure!(!steps.is_empty(), "{page} has no {kind:?} under {heading:?}");
    Ok(steps)
}

/// The same blocks as one text.
pub fn blocks(page: &str, heading: &str, kind: &str) -> Result<String> {
    Ok(steps(page, heading, kind)?.concat())
}

/// The `text` under a heading must have been printed, line by line and in order; `...` stands for any text.
pub fn ensure_printed(page: &str, heading: &str, mut printed: &str) -> Result<()> {
    for shown in blocks(page, heading, "text")?.lines().flat_map(|line| line.split("...")).map(str::trim) {
        ensure!(printed.contains(shown), "{page} shows {shown:?} under {heading:?}, which was not printed");
        printed = printed.split_once(shown).unwrap().1;
    }
    Ok(())
}

/// Runs a script, and logs its output.
pub async fn shell(run: &TestRun, home: &Path, more: &[Tool], script: &str) -> Result<()> {
    let ended = bash(run, home, more, script)?.output().await?;
    run.log(&format!("{}\n{}", script.trim_end(), String::from_utf8_lossy(&ended.stdout)));
    ensure!(ended.status.success(), "the commands have ended with {}", ended.status);
    Ok(())
}

/// A script with kubectl, the plugin and `more` in its path. Its errors go to standard output.
pub fn bash(run: &TestRun, home: &Path, more: &[Tool], script: &str) -> Result<Command> {
    let programs = more.iter().chain([&Tool::Kubectl]).map(|tool| tools::path(*tool));
    let programs = [e2e::repo::manager()].into_iter().chain(programs).collect::<Result<Vec<_>>>()?;
    let folders = programs.iter().filter_map(|it| it.parent()).chain(["/usr/bin", "/bin"].map(Path::new));
    let mut shell = Command::new("/bin/bash");
    shell
        .args(["-eu", "-o", "pipefail", "-c", &format!("exec 2>&1\n{script}")])
        .current_dir(home)
        .env_clear();
    shell.env("PATH", std::env::join_paths(folders)?).env("HOME", home).env("KUBECONFIG", run.kubeconfig());
    shell.env("CLUSTERCTL_DISABLE_VERSIONCHECK", "true").stdin(Stdio::null()).kill_on_drop(true);
    Ok(shell)
}

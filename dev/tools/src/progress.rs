//! Counts the packages that `go build` compiles, for a parent process that shows the progress.

use std::collections::HashSet;
use std::fmt;
use std::io::{BufRead, BufReader, read_to_string};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, anyhow, ensure};

/// The environment variable that turns counting on. It is off in tests, because finding the total takes seconds.
pub const VARIABLE: &str = "K0SMOTRON_PROGRESS";

/// How far a build is. It is written as a line of standard error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Count<'a> {
    /// What is being built. Several builds can run at once.
    pub name: &'a str,
    /// The packages that the compiler has reached.
    pub done: u32,
    /// The packages that were not in Go's build cache.
    pub total: u32,
}

impl<'a> Count<'a> {
    /// Reads a line; `None` if it is something else.
    pub fn parse(line: &'a str) -> Option<Self> {
        let (numbers, name) = line.split_once(" Go packages for ")?;
        let (done, total) = numbers.split_once(" of ")?;
        Some(Self { name, done: done.parse().ok()?, total: total.parse().ok()? })
    }
}

impl fmt::Display for Count<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{} of {} Go packages for {}", self.done, self.total, self.name)
    }
}

/// Builds packages. `go` returns the command for a verb, with all settings that affect the build cache. `flags` are for
/// `go build` alone.
pub fn go_build(name: &str, go: impl Fn(&str) -> Command, flags: &[&str], packages: &[&str]) -> Result<()> {
    if std::env::var_os(VARIABLE).is_none() {
        return crate::build::run(go("build").args(flags).args(packages)).map(drop);
    }
    let stale = ["-deps", "-f", "{{if .Stale}}{{.ImportPath}}{{end}}"];
    let listed = follow(go("list").args(stale).args(packages), |line| {
        let download = line.starts_with("go: downloading ");
        if download {
            eprintln!("{line}");
        }
        download
    })?;
    let mut pending: HashSet<&str> = listed.lines().collect();
    let mut count = Count { name, done: 0, total: pending.len().try_into()? };
    eprintln!("{count}");
    follow(go("build").arg("-v").args(flags).args(packages), |line| {
        let package = pending.remove(line);
        if package {
            count.done += 1;
            eprintln!("{count}");
        }
        package
    })?;
    // Another build may have compiled some of them in the meantime.
    eprintln!("{}", Count { done: count.total, ..count });
    Ok(())
}

/// Runs a command and returns its standard output. The lines of standard error that are not progress explain a failure.
fn follow(command: &mut Command, mut is_progress: impl FnMut(&str) -> bool) -> Result<String> {
    let child = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
    let mut child = child.with_context(|| format!("cannot run {}", command.get_program().display()))?;
    let (stdout, stderr) = child.stdout.take().zip(child.stderr.take()).context("no pipes")?;
    let output = std::thread::spawn(|| read_to_string(stdout));
    let lines = BufReader::new(stderr).split(b'\n').map_while(Result::ok);
    let lines = lines.map(|line| String::from_utf8_lossy(&line).into_owned());
    let errors: Vec<_> = lines.filter(|line| !is_progress(line)).collect();
    let status = child.wait()?;
    ensure!(status.success(), "{status}\n{}", errors.join("\n"));
    Ok(output.join().map_err(|_| anyhow!("reading the output of go panicked"))??)
}

#[test]
fn progress_does_not_hide_why_a_build_failed() {
    let mut build = Command::new("sh");
    build.args(["-c", "echo net/http >&2; echo no space left >&2; exit 1"]);
    let error = follow(&mut build, |line| line == "net/http").unwrap_err();
    assert_eq!(error.to_string(), "exit status: 1\nno space left");
}

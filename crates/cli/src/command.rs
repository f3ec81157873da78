//! Runs a command of the user with a kubeconfig.

use std::ffi::OsString;
use std::process::{ExitCode, ExitStatus};

use anyhow::{Context as _, Result};
use pki::Kubeconfig;
use tokio::process::{Child, Command};

use crate::access;
use crate::signals::{Signal, Signals};

/// Waits until it has ended, and returns its exit code. Signals are passed on to it.
pub async fn run(command: &[OsString], kubeconfig: &Kubeconfig, signals: &mut Signals) -> Result<ExitCode> {
    let (program, arguments) = command.split_first().context("there is no command")?;
    let file = access::temporary_file(kubeconfig, &std::env::temp_dir())?;
    let child = Command::new(program).args(arguments).env("KUBECONFIG", file.path()).spawn();
    let mut child = child.with_context(|| format!("cannot run {}", program.display()))?;
    loop {
        tokio::select! {
            status = child.wait() => return Ok(exit_code(status?).into()),
            signal = signals.next() => pass_on(signal, &child),
        }
    }
}

#[cfg(unix)]
fn pass_on(signal: Signal, child: &Child) {
    use std::io::IsTerminal as _;
    // A terminal sends Ctrl-C to the command too, and many programs skip their clean-up after a second one.
    if signal == Signal::INTERRUPT && std::io::stdin().is_terminal() {
        return;
    }
    if let (Some(Ok(pid)), Ok(signal)) =
        (child.id().map(i32::try_from), nix::sys::signal::Signal::try_from(signal.0))
    {
        // An error means that it has just ended.
        let _ = nix::sys::signal::kill(nix::unistd::Pid::from_raw(pid), signal);
    }
}

/// The console sends Ctrl-C to all its programs.
#[cfg(windows)]
fn pass_on(_: Signal, _: &Child) {}

fn exit_code(status: ExitStatus) -> u8 {
    #[cfg(unix)]
    if let Some(number) = std::os::unix::process::ExitStatusExt::signal(&status) {
        return Signal(number).exit_code();
    }
    status.code().and_then(|code| u8::try_from(code).ok()).unwrap_or(1)
}

//! Runs the steps that need root. All others run as the user, so that their files belong to the user.

use std::ffi::OsString;
use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail, ensure};

/// Whether an environment variable is passed on to steps that run as root. sudo removes all others.
fn passed_on(name: &str) -> bool {
    name.starts_with("K0S") || name.to_lowercase().ends_with("_proxy")
}

fn is_root() -> bool {
    nix::unistd::geteuid().is_root()
}

/// Lets sudo ask for the password at the beginning, and keeps it from asking again.
pub fn ask() -> Result<()> {
    if is_root() {
        return Ok(());
    }
    eprintln!("Everything is built with your user. The clusters need root, so they are started with sudo.");
    let status = Command::new("sudo").arg("-v").status();
    ensure!(
        status.context("cannot run sudo; install it, or run this as root")?.success(),
        "sudo failed; a cluster on this machine needs root"
    );
    std::thread::spawn(|| {
        loop {
            std::thread::sleep(std::time::Duration::from_mins(1));
            let _ =
                Command::new("sudo").args(["-n", "-v"]).stdin(Stdio::null()).stderr(Stdio::null()).status();
        }
    });
    Ok(())
}

/// A command that runs as root, with these settings and those of the user. Its files belong to root.
pub fn command(program: &Path, settings: &[(String, String)]) -> Result<Command> {
    if is_root() {
        let mut command = Command::new(program);
        command.envs(settings.iter().map(|(name, value)| (name, value)));
        return Ok(command);
    }
    let text =
        |(name, value): (OsString, OsString)| Some((name.into_string().ok()?, value.into_string().ok()?));
    let kept = std::env::vars_os().filter_map(text).filter(|(name, _)| passed_on(name));
    let cache = ("K0SMOTRON_CACHE".to_owned(), tools::cache_dir()?.display().to_string());
    Ok(through_sudo(program, kept.chain(settings.iter().cloned()).chain([cache]).collect()))
}

/// Passes the settings to sudo by name and not as arguments, because every user of this machine can read arguments,
/// and the URL of a proxy may contain a password.
fn through_sudo(program: &Path, settings: Vec<(String, String)>) -> Command {
    let names: Vec<&str> = settings.iter().map(|(name, _)| name.as_str()).collect();
    let path = std::env::var("PATH").unwrap_or_default();
    let mut command = Command::new("sudo");
    command.arg("-H").arg(format!("--preserve-env={}", names.join(","))).args(["--", "env"]);
    // PATH is set here, because sudo replaces it even if it is to be preserved.
    command.arg(format!("PATH={path}:/usr/local/sbin:/usr/sbin:/sbin")).arg(program);
    command.envs(settings);
    command
}

/// Runs a command as root and waits until it ends.
pub fn run(program: &Path, args: &[&str]) -> Result<()> {
    let status = command(program, &[])?.args(args).status().context("cannot run sudo")?;
    if !status.success() {
        bail!("{} {}: {status}", program.display(), args.join(" "));
    }
    Ok(())
}

/// Ends a program that [`command`] has started, which only root may do.
pub fn end(pid: u32) {
    let pid = pid.to_string();
    let kill: &[&str] = if is_root() { &["kill", &pid] } else { &["sudo", "-n", "kill", &pid] };
    let _ = Command::new(kill[0]).args(&kill[1..]).status();
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_are_passed_on_to_root_but_not_as_arguments() {
        let proxy = ("https_proxy".to_owned(), "http://me:secret@proxy:3128".to_owned());
        let command = through_sudo(Path::new("demo"), vec![proxy]);
        let arguments: Vec<_> = command.get_args().filter_map(|argument| argument.to_str()).collect();
        assert!(arguments.contains(&"--preserve-env=https_proxy"), "{arguments:?}");
        assert!(!arguments.concat().contains("secret"), "{arguments:?}");
        assert!(command.get_envs().any(|(name, value)| name == "https_proxy" && value.is_some()));
    }
}

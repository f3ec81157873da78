//! Runs scripts on the host, if needed with the privileges of root.
//!
//! The login shell of the user may be any shell, so it only gets one fixed line to interpret. The script and its data
//! follow on standard input. There `dd` reads exactly the bytes of the script, because its blocks have one byte, and
//! leaves the data.

use std::collections::BTreeMap;
use std::time::Duration;

use super::script::Script;
use crate::failure::{Failure, Reason};
use crate::ssh::{Connection, Live, Output};

/// Time limit for small scripts. They take milliseconds, and on a host under load some seconds.
pub(super) const SHORT: Duration = Duration::from_mins(1);

/// The exit code of a shell if a program does not exist.
const NOT_FOUND: u32 = 127;
/// Each script prints this first, to standard output and standard error. Whatever comes before it was printed by the
/// login shell (`.bashrc`, `motd`), by PAM or by sudo, and is ignored.
const BEGINS: &str = "k0smotron-output-begins";

const PLAIN: &str = "sh -c";
const SUDO: &str = "sudo -n sh -c";
const DOAS: &str = "doas -n sh -c";
/// For `requiretty`. `script` gives sudo a controlling terminal, while input and output go past it. A terminal of sshd would
/// garble files, mix both outputs, and hang up on a clean-up when the connection is lost.
const SUDO_WITH_TERMINAL: &str = r#"sh -c 'exec env SHELL=/bin/sh LINE="$0" script -qec "exec sudo -n sh -c \"\$LINE\" <&3 >&4 2>&5" /dev/null 3<&0 4>&1 5>&2 </dev/null >/dev/null'"#;

/// A connection, and the command that gives its scripts the privileges of root.
pub(super) struct Shell<'a> {
    connection: &'a Connection,
    prefix: &'static str,
    root: bool,
}

impl<'a> Shell<'a> {
    /// Finds out whether `sudo` or `doas` is needed.
    pub(super) async fn open(connection: &'a Connection, privileged: bool) -> Result<Self, Failure> {
        if !privileged {
            return Ok(Shell { connection, prefix: PLAIN, root: connection.user == "root" });
        }
        let mut refusals = BTreeMap::new();
        for (name, prefix) in [("", PLAIN), ("sudo", SUDO), ("doas", DOAS), ("sudo", SUDO_WITH_TERMINAL)] {
            // The words of sudo depend on the language of the host, so any refusal is worth this attempt.
            if prefix == SUDO_WITH_TERMINAL && !refusals.contains_key(name) {
                break;
            }
            let tried = Shell { connection, prefix, root: true };
            let (began, output) =
                tried.attempt(&Script::verbatim("[ \"$(id -u)\" = 0 ]"), &[], SHORT).await?;
            if began && output.code == Some(0) {
                return Ok(tried);
            }
            if prefix == PLAIN {
                if !began {
                    return Err(tried.no_shell(&output));
                }
            } else if output.code != Some(NOT_FOUND) {
                // The login shell may print something, too, and sudo remarks besides the cause.
                let start = format!("{name}:");
                let own: Vec<_> = output.err.lines().filter(|line| line.starts_with(&start)).collect();
                if own.is_empty() && prefix == SUDO_WITH_TERMINAL {
                    break;
                }
                let error = if own.is_empty() { output.err.trim() } else { &own.join("; ") };
                refusals.insert(name, format!("\"{name} -n\" fails with {:?}", super::redact(error, &[])));
            }
        }
        let user = &connection.user;
        let why = if refusals.is_empty() {
            "neither sudo nor doas is installed".to_owned()
        } else {
            refusals.into_values().rev().collect::<Vec<_>>().join(", ")
        };
        if why.contains("must have a tty") {
            return Err(Failure::new(
                Reason::PrivilegeDenied,
                format!(
                    "spec.useSudo is true, but sudoers has requiretty, and the host has no working \"script\" to provide a terminal; install it (util-linux), or add \"Defaults:{user} !requiretty\" to /etc/sudoers.d"
                ),
            ));
        }
        Err(Failure::new(
            Reason::PrivilegeDenied,
            format!(
                "spec.useSudo is true, but user {user:?} cannot become root without a password: {why}; allow it on the host (\"{user} ALL=(ALL) NOPASSWD: ALL\" in /etc/sudoers.d), or set another spec.user"
            ),
        ))
    }

    /// Runs a script with `data` as its standard input.
    pub(super) async fn run(&self, script: &Script, data: &[u8], limit: Duration) -> Result<Output, Failure> {
        match self.attempt(script, data, limit).await? {
            (true, output) => Ok(output),
            (false, output) => Err(self.no_shell(&output)),
        }
    }

    /// Runs a script, and returns whether it was started at all.
    async fn attempt(
        &self,
        script: &Script,
        data: &[u8],
        limit: Duration,
    ) -> Result<(bool, Output), Failure> {
        let mut input = script.text().as_bytes().to_vec();
        input.extend_from_slice(data);
        let mut output = self.connection.run(&self.line(script), &input, limit).await?;
        let own = |text: &str| text.split_once(&format!("{BEGINS}\n")).map(|(_, own)| own.to_owned());
        let out = own(&output.out);
        let began = out.is_some();
        output.out = out.unwrap_or(output.out);
        output.err = own(&output.err).unwrap_or(output.err);
        Ok((began, output))
    }

    /// Starts a script whose standard input stays open.
    pub(super) async fn start(&self, script: &Script) -> Result<Live, Failure> {
        let (command, text) = (self.line(script), script.text());
        let started = tokio::time::timeout(SHORT, self.connection.start(&command, text.as_bytes())).await;
        let mut live = started.map_err(|_| {
            Failure::new(Reason::ConnectFailed, "the host stopped answering when it was asked for a session")
        })??;
        let mut output = Output::default();
        let skipped = tokio::time::timeout(SHORT, async {
            while let Some(line) = live.line().await? {
                if line.ends_with(BEGINS) {
                    return Ok(true);
                }
                output.out = line;
            }
            Ok(false)
        });
        match skipped.await {
            Ok(Ok(true)) => Ok(live),
            Ok(Ok(false)) => Err(self.no_shell(&output)),
            Ok(Err(failure)) => Err(failure),
            Err(_) => Err(Failure::new(
                Reason::Timeout,
                format!("a shell on the host took longer than {} s to start", SHORT.as_secs()),
            )),
        }
    }

    /// Runs a script that prints `ok` and a result, or `failed` and the cause.
    pub(super) async fn expect_ok(
        &self,
        script: &Script,
        data: &[u8],
        limit: Duration,
        reason: Reason,
        doing: &str,
    ) -> Result<String, Failure> {
        let output = self.run(script, data, limit).await?;
        if let Some(ok) = output.out.lines().rev().find(|line| *line == "ok" || line.starts_with("ok ")) {
            return Ok(ok.trim_start_matches("ok").trim().to_owned());
        }
        let why = output.out.lines().find_map(|line| line.strip_prefix("failed "));
        let why = why.or_else(|| output.err.lines().last()).unwrap_or("no output");
        Err(Failure::new(reason, format!("{doing}: {}", super::redact(why, &[]))))
    }

    /// The failure for a file or directory that this user cannot write.
    pub(super) fn cannot_write(&self, what: &str) -> Failure {
        let user = &self.connection.user;
        if self.root {
            return Failure::new(
                Reason::UploadFailed,
                format!("even root cannot write to {what}; is the file system read-only or full?"),
            );
        }
        Failure::new(
            Reason::PrivilegeDenied,
            format!("user {user:?} cannot write to {what}; set spec.useSudo: true, or another spec.user"),
        )
    }

    /// The failure for a login shell that did not run the script, because of `nologin`, an expired password or a forced
    /// command.
    fn no_shell(&self, output: &Output) -> Failure {
        let error = output.err.lines().chain(output.out.lines()).next_back().unwrap_or("no output");
        Failure::new(
            Reason::AuthFailed,
            format!(
                "user {:?} can log in but cannot run commands: {:?}; give the user a login shell, or set another spec.user",
                self.connection.user,
                super::redact(error, &[])
            ),
        )
    }

    fn line(&self, script: &Script) -> String {
        format!(
            "{} 'echo {BEGINS}; echo {BEGINS} >&2; eval \"$(dd bs=1 count={} 2>/dev/null)\"'",
            self.prefix,
            script.text().len()
        )
    }
}

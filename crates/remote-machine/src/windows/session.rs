//! One PowerShell process on the host, which runs the code that it reads from standard input.
//!
//! The login shell is cmd.exe or PowerShell, so it gets one fixed line that both read alike. Code and answers travel as
//! base64, which no code page changes.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bootstrap_data::windows;
use serde::de::{DeserializeOwned, IgnoredAny};

use crate::failure::{Failure, Reason};
use crate::host::{Access, redact};
use crate::ssh::{Connection, Live};

/// PowerShell loads its modules slowly on a host that has just booted.
const LIMIT: Duration = Duration::from_mins(2);
const ANSWER: &str = "k0smotron-answer ";
const LOOP: &str = "while ($k0smotronLine = [Console]::In.ReadLine()) {
$k0smotronLine = [Text.Encoding]::UTF8.GetString([Convert]::FromBase64String($k0smotronLine.Trim([char]0xfeff)))
try { $k0smotronLine = @{ Ok = . ([scriptblock]::Create($k0smotronLine)) } } catch { $k0smotronLine = @{ Err = \"$_\" } }
$k0smotronLine = [Text.Encoding]::UTF8.GetBytes((ConvertTo-Json $k0smotronLine -Depth 4 -Compress))
[Console]::Out.WriteLine('k0smotron-answer ' + [Convert]::ToBase64String($k0smotronLine))
}";

pub(super) struct Session {
    connection: Connection,
    live: Live,
    /// The reason of errors on the host.
    reason: Reason,
    /// The time limit of one call.
    pub(super) limit: Duration,
}

impl Session {
    /// Logs in as an administrator. Nothing is written to the host.
    pub(super) async fn open(access: &Access, reason: Reason) -> Result<Self, Failure> {
        let connection = Box::pin(Connection::open(&access.target, &access.trust, &access.key)).await?;
        let code = STANDARD.encode(LOOP.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>());
        let command = format!(
            "powershell.exe -NoProfile -NonInteractive -ExecutionPolicy Bypass -InputFormat None -EncodedCommand {code}"
        );
        let live = connection.start(&command, &[]).await?;
        let mut session = Self { connection, live, reason, limit: LIMIT };
        let functions = format!("{}{}Test-K0sAdministrator", windows::functions(), include_str!("host.ps1"));
        match session.ask("starting PowerShell", &functions).await {
            Ok(true) => Ok(session),
            Ok(false) => {
                let user = &access.target.user;
                let why = format!(
                    "user {user:?} is not in the group Administrators; add it, or set another spec.user"
                );
                Err(Failure::new(Reason::PrivilegeDenied, why))
            }
            Err(Failure { reason, message }) => {
                let remedy =
                    "if the host does not run Windows, correct provisioner.platform in the bootstrap config";
                Err(Failure::new(reason, format!("{message}; {remedy}")))
            }
        }
    }

    pub(super) fn fingerprint(&self) -> String {
        self.connection.fingerprint.clone()
    }

    /// Keeps others from changing the host until the bootstrap is started or the session ends.
    pub(super) async fn lock(&mut self) -> Result<(), Failure> {
        if self.ask("locking the host", "Lock-K0sHost").await? {
            return Ok(());
        }
        Err(Failure::new(
            Reason::HostBusy,
            r"another connection works on the host, and holds C:\k0smotron.lock",
        ))
    }

    pub(super) async fn run(&mut self, doing: &str, code: &str) -> Result<(), Failure> {
        self.ask::<IgnoredAny>(doing, code).await.map(drop)
    }

    /// The value of this code.
    pub(super) async fn ask<T: DeserializeOwned>(&mut self, doing: &str, code: &str) -> Result<T, Failure> {
        let answer = tokio::time::timeout(self.limit, self.exchange(code)).await.map_err(|_| {
            Failure::new(Reason::Timeout, format!("{doing} took longer than {} s", self.limit.as_secs()))
        })??;
        let answer: Option<Result<T, String>> =
            STANDARD.decode(answer.trim()).ok().and_then(|json| serde_json::from_slice(&json).ok());
        answer
            .unwrap_or_else(|| Err("the answer of the host cannot be read".to_owned()))
            .map_err(|why| Failure::new(self.reason, format!("{doing}: {}", redact(&why, &[]))))
    }

    async fn exchange(&mut self, code: &str) -> Result<String, Failure> {
        self.live.input(format!("{}\n", STANDARD.encode(code)).as_bytes()).await?;
        while let Some(line) = self.live.line().await? {
            if let Some((_, answer)) = line.split_once(ANSWER) {
                return Ok(answer.to_owned());
            }
        }
        Err(Failure::new(Reason::ConnectFailed, "powershell.exe is missing, or has ended without an answer"))
    }

    /// Frees the lock at once, so that the next session need not wait for this process to end.
    pub(super) async fn close(mut self) {
        self.limit = Duration::from_secs(5);
        // An error does not matter: the lock ends with the connection.
        let _ = self.run("unlocking", "if ($k0smotronHeld) { $k0smotronHeld.Dispose() }").await;
        self.connection.close().await;
    }
}

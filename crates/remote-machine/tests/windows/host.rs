//! A host with real PowerShell as its login shell, and stand-ins for the rest of Windows.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{Ipv4Addr, TcpListener};
use std::process::Command;

use bootstrap_data::windows::Source;
use sha2::{Digest as _, Sha256};
use tempfile::TempDir;

use crate::support::Host;

pub const K0S: &str = include_str!("k0s.sh");
/// PowerShell must contact nobody.
const ENVIRONMENT: &str = "POWERSHELL_TELEMETRY_OPTOUT=1 POWERSHELL_UPDATECHECK=Off PATH=/usr/local/bin:/usr/bin:/bin \
    DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1 DOTNET_EnableDiagnostics=0 POWERSHELL_DIAGNOSTICS_OPTOUT=1 \
    DOTNET_TieredPGO=0";

pub struct Windows {
    pub host: Host,
    _powershell: TempDir,
}

impl Windows {
    pub fn start() -> Self {
        // The host has its own /root, which hides the cache.
        let (cached, copy) = (testbed::tools::powershell().unwrap(), TempDir::new().unwrap());
        let copied = |how: &str| {
            Command::new("cp").arg(how).arg(&cached).arg(copy.path()).output().unwrap().status.success()
        };
        assert!(copied("-al") || copied("-a"));
        let host = Host::with(&["-t", "ed25519"], &format!("SetEnv {ENVIRONMENT}\n"));
        host.sh(&format!("mkdir /opt/c /opt/state && ln -s {}/powershell /opt", copy.path().display()));
        host.sh("sed -i '/^root:/s|[^:]*$|/opt/powershell/pwsh|' /etc/passwd");
        host.program("/usr/local/bin/powershell.exe", include_str!("powershell.sh"));
        host.program("/opt/config/powershell/profile.ps1", include_str!("profile.ps1"));
        Self { host, _powershell: copy }
    }

    /// The output of a command, which ends with `exit` and its exit code.
    pub fn run(&self, command: &str) -> String {
        self.host.sh(&format!("env -i HOME=/root {ENVIRONMENT} {command} 2>&1; printf 'exit %s' $?"))
    }

    /// Like `run`, for a PowerShell script.
    pub fn script(&self, text: &str) -> String {
        self.host.program("/opt/script.ps1", text);
        self.run("powershell.exe -NonInteractive -File /opt/script.ps1")
    }

    /// What the stand-ins have recorded under this name.
    pub fn state(&self, name: &str) -> String {
        self.host.sh(&format!("cat /opt/state/{name} 2>/dev/null || true"))
    }

    /// The last arguments of this command of k0s.exe.
    pub fn args(&self, command: &str) -> Vec<String> {
        self.state(&format!("args-{command}")).split_terminator('\0').map(str::to_owned).collect()
    }

    /// The content of a file on `C:`.
    pub fn file(&self, path: &str) -> Vec<u8> {
        let path = path.trim_start_matches("C:").replace('\\', "/");
        std::fs::read(format!("/proc/{}/root/opt/c{path}", self.host.sshd.pid)).expect(&path)
    }
}

/// Serves k0s.exe on the loopback address for one download.
pub fn serve_once() -> Source {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
    let url = format!("http://{}/k0s.exe", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        BufReader::new(&stream).lines().map(Result::unwrap).find(String::is_empty).unwrap();
        write!(stream, "HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{K0S}", K0S.len()).unwrap();
    });
    Source { url, sha256: Some(hex::encode(Sha256::digest(K0S))) }
}

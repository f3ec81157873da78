//! A host for tests: a real sshd in namespaces, with its own /etc, /run, /var and processes, on a free port of the
//! loopback address. It needs root, and ends when it is dropped.

#![allow(dead_code, reason = "each test binary uses a part of it")]

use std::fs;
use std::path::Path;
use std::process::{Command, Output};
use std::time::{Duration, Instant};

use tempfile::TempDir;
use testbed::sshd::{Place, Sshd};
use testbed::wait::Polling;

pub mod cable;
pub mod runs;

pub struct Host {
    pub sshd: Sshd,
    dir: TempDir,
    first: u32,
    pub port: u16,
}

fn done(output: &Output, what: &str) -> String {
    assert!(output.status.success(), "{what}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

impl Host {
    /// Starts a host that root may enter with [`Host::key`].
    pub fn start() -> Self {
        Self::with(&["-t", "ed25519"], "")
    }

    /// Like `start`, with these arguments of ssh-keygen for its key, and more lines of sshd_config. There, `OTHER_KEY`
    /// is the path of an Ed25519 key.
    pub fn with(host_key: &[&str], settings: &str) -> Self {
        Self::at(Place::Loopback, host_key, &format!("MaxStartups 100\n{settings}"))
    }

    /// Starts a jump host with more lines of sshd_config.
    pub fn jump_host(settings: &str) -> Self {
        Self::at(Place::JumpHost, &["-t", "ed25519"], settings)
    }

    /// Starts a host that only this jump host reaches.
    pub fn behind(&self, number: u8) -> Self {
        Self::at(Place::Behind(&self.sshd, number), &["-t", "ed25519"], "")
    }

    /// A host in this place, with the default limits of sshd.
    fn at(place: Place<'_>, host_key: &[&str], settings: &str) -> Self {
        testbed::sshd::install().unwrap();
        let dir = tempfile::Builder::new().prefix("remote-host-").tempdir().unwrap();
        let at = |name: &str| dir.path().join(name);
        keygen(&at("host"), host_key);
        keygen(&at("user"), &["-t", "ed25519"]);
        fs::copy(at("user.pub"), at("authorized_keys")).unwrap();
        let settings = settings.replace("OTHER_KEY", &at("user").to_string_lossy());
        let sshd = Sshd::start(dir.path(), place, &settings).unwrap();
        Self { dir, first: sshd.pid, port: sshd.address.port(), sshd }
    }

    pub fn read_log(&self, name: &str) -> String {
        fs::read_to_string(self.dir.path().join(name)).unwrap_or_default()
    }

    /// Runs a shell command on the host; its output.
    pub fn sh(&self, command: &str) -> String {
        let first = self.first.to_string();
        let mut enter = Command::new("nsenter");
        enter.args(["-t", &first, "--mount", "--pid", "sh", "-c", command]);
        done(&enter.output().unwrap(), command)
    }

    /// Whether a shell command succeeds on the host.
    pub fn test(&self, command: &str) -> bool {
        self.sh(&format!("if {command}; then echo yes; else echo no; fi")).trim() == "yes"
    }

    /// A program on the host.
    pub fn program(&self, path: &str, text: &str) {
        let source = self.dir.path().join("program");
        fs::write(&source, text).unwrap();
        self.sh(&format!("mkdir -p $(dirname {path}) && cp {} {path} && chmod 755 {path}", source.display()));
    }

    /// The private key of root.
    pub fn key(&self) -> String {
        fs::read_to_string(self.dir.path().join("user")).unwrap()
    }

    /// Makes a key pair, authorizes it, and returns the private key.
    pub fn new_key(&self, args: &[&str]) -> String {
        let path = self.dir.path().join(format!("key-{}", args.join("").replace('/', "")));
        keygen(&path, args);
        let mut all = fs::read_to_string(self.dir.path().join("authorized_keys")).unwrap();
        all.push_str(&fs::read_to_string(path.with_extension("pub")).unwrap());
        fs::write(self.dir.path().join("authorized_keys"), all).unwrap();
        fs::read_to_string(path).unwrap()
    }

    /// The public line of the host's key.
    pub fn host_key_line(&self) -> String {
        fs::read_to_string(self.dir.path().join("host.pub")).unwrap()
    }

    /// The host gets another key, as after a reinstallation.
    pub fn change_host_key(&self) {
        for name in ["host", "host.pub"] {
            fs::remove_file(self.dir.path().join(name)).unwrap();
        }
        keygen(&self.dir.path().join("host"), &["-t", "ed25519"]);
        // sshd reads its keys again on SIGHUP. It is the first process of its namespace, so the signal must come from
        // outside.
        done(&Command::new("kill").args(["-HUP", &self.first.to_string()]).output().unwrap(), "kill -HUP");
        std::thread::sleep(Duration::from_millis(500));
    }

    /// A user who is not root and may log in with root's key; with sudo or not.
    pub fn add_user(&self, name: &str, sudo: bool) {
        self.sh(&format!("useradd -M -d /var/tmp -s /bin/sh {name} && usermod -p '*' {name}"));
        if sudo {
            self.sh(&format!("mkdir -p /etc/sudoers.d && echo '{name} ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/{name} && chmod 440 /etc/sudoers.d/{name}"));
        }
    }

    /// A user who may log in with root's key, and whom sudo asks for a password.
    pub fn add_user_with_password(&self, name: &str) {
        self.add_user(name, true);
        self.sh(&format!("echo '{name} ALL=(ALL) ALL' > /etc/sudoers.d/{name}"));
    }

    /// Waits until no process but sshd runs on the host, which must happen soon after the last connection has ended.
    pub async fn nothing_left(&self) {
        let list = "for p in /proc/[0-9]*; do p=${p#/proc/}; [ $p = 1 ] || [ $p = $$ ] || tr '\\0' ' ' < /proc/$p/cmdline; done 2>/dev/null || true";
        let end = Instant::now() + Duration::from_secs(20);
        loop {
            let left = self.sh(list);
            if left.is_empty() {
                return;
            }
            assert!(Instant::now() < end, "left on the host: {left}");
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }

    /// A stand-in for k0s that installs a SysV service, keeps data, and takes both away on reset.
    pub fn add_k0s(&self) {
        self.program("/usr/local/bin/k0s", K0S);
    }
}

/// As much of k0s as the clean-up needs.
const K0S: &str = r#"#!/bin/sh
set -e
program=$0 command=$1 data=/var/lib/k0s kubelet= previous=
[ $# = 0 ] || shift
for word; do
  case "$previous" in --data-dir) data=$word ;; --kubelet-root-dir) kubelet=$word ;; esac
  case "$word" in --data-dir=*) data=${word#*=} ;; --kubelet-root-dir=*) kubelet=${word#*=} ;; esac
  previous=$word
done
case "$command" in
install)
  [ ! -e /etc/init.d/k0sworker ] || { echo "Error: failed to install service: Init already exists" >&2; exit 1; }
  mkdir -p "$data" "${kubelet:-$data/kubelet}/pods" /etc/init.d
  printf '#!/bin/sh\ncmd="%s %s"\n[ "$1" != stop ] || { kill $(cat /run/k0s.pid) 2>/dev/null; rm -f /run/k0s.pid; }\n' "$program" "$*" > /etc/init.d/k0sworker
  chmod 755 /etc/init.d/k0sworker
  echo installed >> "$data/installs" ;;
start)
  cp /bin/sleep /run/k0s; /run/k0s 1000 < /dev/null > /dev/null 2>&1 & echo $! > /run/k0s.pid ;;
stop) /etc/init.d/k0sworker stop ;;
reset)
  [ ! -e /run/reset-fails ] || { echo "Error: token abcdef.0123456789abcdef in use" >&2; exit 1; }
  echo "$@" > /var/tmp/reset-args
  [ ! -e /run/k0s.pid ] || { echo "Error: k0s is running" >&2; exit 1; }
  rm -rf "$data" "${kubelet:-$data/kubelet}" /etc/init.d/k0sworker /run/k0s ;;
esac
"#;

fn keygen(path: &Path, args: &[&str]) {
    let mut keygen = Command::new("ssh-keygen");
    keygen.args(["-q", "-C", "test", "-f"]).arg(path).args(args);
    if !args.contains(&"-N") {
        keygen.args(["-N", ""]);
    }
    done(&keygen.output().unwrap(), "ssh-keygen");
}

/// Waits until a condition is true.
pub async fn until(what: &str, mut condition: impl FnMut() -> bool) {
    let timeout = Polling { limit: Duration::from_secs(30), interval: Duration::from_millis(50) };
    timeout.until(what, || std::future::ready(Ok(condition()))).await.unwrap();
}

//! The load balancer in front of controllers on machines: HAProxy from Debian. It has TCP checks, as many balancers do.

use std::io::Write as _;
use std::net::Ipv4Addr;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use super::{Network, shell};
use crate::debian;
use crate::process::{Lifetime, Process, Program};

const HAPROXY: &str = "/usr/sbin/haproxy";
const SOCKET: &str = "haproxy.sock";

/// Only hosts that accept connections get any, so the configuration stays the same when controllers come and go.
/// Clients of a host that has stopped answering are disconnected, so that they reconnect at once.
const DEFAULTS: &str = "\
defaults
  mode tcp
  timeout connect 2s
  timeout client 1h
  timeout server 1h
  option redispatch 1
  default-server check inter 1s fall 2 rise 2 on-marked-down shutdown-sessions";

/// As a cloud's network load balancer: it tries no second host, and needs half a minute to notice a dead one.
const OF_A_CLOUD: &str = "\
defaults
  mode tcp
  timeout connect 2s
  timeout client 1h
  timeout server 1h
  retries 0
  default-server disabled check inter 10s downinter 1s fall 3 rise 1 on-marked-down shutdown-sessions";

/// A running load balancer. It is stopped when this value is dropped.
#[derive(Debug)]
pub struct Balancer {
    process: Process,
    address: Ipv4Addr,
    dir: PathBuf,
}

impl Balancer {
    /// Passes these TCP ports of the network's gateway to the same ports of the hosts. Installs HAProxy if it is
    /// missing. Its configuration, log and pid file are in `dir`.
    pub async fn start(dir: &Path, network: &Network, ports: &[u16], hosts: &[Ipv4Addr]) -> Result<Self> {
        Self::start_with(DEFAULTS, dir, network, ports, hosts).await
    }

    /// Like `start`, for the hosts of a /24 network that are [registered](Self::register) later.
    pub async fn of_a_cloud(dir: &Path, network: &Network, ports: &[u16]) -> Result<Self> {
        let hosts: Vec<_> = (1..254).map(|it| Ipv4Addr::from(network.gateway().to_bits() + it)).collect();
        let settings = format!("  stats socket {} level admin\n{OF_A_CLOUD}", dir.join(SOCKET).display());
        Self::start_with(&settings, dir, network, ports, &hosts).await
    }

    /// Begins or ends to send new connections on this port to a host. Open connections stay.
    pub fn register(&self, port: u16, host: Ipv4Addr, registered: bool) -> Result<()> {
        let mut socket = UnixStream::connect(self.dir.join(SOCKET))?;
        let states: &[&str] = if registered { &["state ready", "health down"] } else { &["state drain"] };
        let commands: Vec<_> =
            states.iter().map(|it| format!("set server port-{port}/{host} {it}")).collect();
        socket.write_all(format!("{}\n", commands.join(";")).as_bytes())?;
        let answer = std::io::read_to_string(socket)?;
        ensure!(answer.trim().is_empty(), "HAProxy refuses {commands:?}: {answer}");
        Ok(())
    }

    async fn start_with(
        settings: &str,
        dir: &Path,
        network: &Network,
        ports: &[u16],
        hosts: &[Ipv4Addr],
    ) -> Result<Self> {
        let program = tokio::task::spawn_blocking(haproxy).await??;
        let address = network.gateway();
        let file = dir.join("haproxy.cfg");
        std::fs::write(&file, config(settings, address, ports, hosts))
            .with_context(|| file.display().to_string())?;
        let process = run(program, dir)?;
        let balancer = Self { process, address, dir: dir.to_owned() };
        let began = Instant::now();
        for port in ports {
            while tokio::net::TcpStream::connect((address, *port)).await.is_err() {
                balancer.process.check()?;
                ensure!(began.elapsed() < Duration::from_mins(1), "HAProxy does not listen on port {port}");
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        }
        Ok(balancer)
    }

    /// The address at which machines, pods and this computer reach it.
    pub fn address(&self) -> Ipv4Addr {
        self.address
    }

    /// Restarts it with another `defaults` section.
    pub fn set_defaults(&mut self, defaults: &str) -> Result<()> {
        let file = self.dir.join("haproxy.cfg");
        std::fs::write(&file, std::fs::read_to_string(&file)?.replace(DEFAULTS, defaults))?;
        self.process.stop(Duration::ZERO);
        self.process = run(haproxy()?, &self.dir)?;
        Ok(())
    }

    /// Suspends it: connections stay open, but nothing answers.
    pub fn cut_off(&self) -> Result<()> {
        self.process.check()?;
        kill(Pid::from_raw(self.process.pid()), Signal::SIGSTOP).context("suspend HAProxy")
    }

    /// Ends [`cut_off`](Self::cut_off).
    pub fn resume(&self) -> Result<()> {
        kill(Pid::from_raw(self.process.pid()), Signal::SIGCONT).context("resume HAProxy")
    }
}

impl Drop for Balancer {
    fn drop(&mut self) {
        self.process.stop(Duration::ZERO);
    }
}

fn run(program: &Path, dir: &Path) -> Result<Process> {
    Program::new("haproxy", program, Lifetime::ThisProcess)
        .args(["-db", "-f"])
        .args([dir.join("haproxy.cfg")])
        .start(dir)
}

fn config(settings: &str, address: Ipv4Addr, ports: &[u16], hosts: &[Ipv4Addr]) -> String {
    let mut lines = vec![format!("global\n  maxconn 400\n{settings}")];
    for port in ports {
        lines.push(format!("listen port-{port}\n  bind {address}:{port}"));
        lines.extend(hosts.iter().map(|host| format!("  server {host} {host}:{port}")));
    }
    lines.join("\n") + "\n"
}

/// The program, which is installed if it is missing. The package starts a service and enables it for the next boot; both
/// are undone. An HAProxy that was there before is left alone.
pub fn haproxy() -> Result<&'static Path> {
    static ONE_AT_A_TIME: std::sync::Mutex<()> = std::sync::Mutex::new(());
    let _turn = ONE_AT_A_TIME.lock();
    let program = Path::new(HAPROXY);
    if !program.exists() {
        debian::ensure(&["haproxy"])?;
        shell::run("service", &["haproxy", "stop"])?;
        shell::run("update-rc.d", &["haproxy", "disable"])?;
    }
    Ok(program)
}

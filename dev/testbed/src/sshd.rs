//! A light host: a real sshd in namespaces, with its own /etc, /run, /var and processes. It needs root.

use std::fs;
use std::net::{Ipv4Addr, SocketAddrV4, TcpListener};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, anyhow, ensure};

/// Mounts separate directories for the host, then starts sshd as its first process.
const BOOT: &str = r#"
set -e
mount --make-rprivate /
mkdir "$DIR/etc"; cp -a /etc/. "$DIR/etc/"; mount --bind "$DIR/etc" /etc
for d in /run /var/lib /var/log /var/tmp /opt /root /usr/local; do mount -t tmpfs host "$d"; done
mkdir -p /run/sshd /usr/local/bin
rm -f /etc/nologin
exec /usr/sbin/sshd -D -e -f "$DIR/sshd_config" 2>> "$DIR/sshd.log"
"#;

/// Connects a new network namespace with that of the test. Both ends disappear with the namespace.
const CABLE: &str = r#"
set -e
ip link set lo up
ip link add uplink type veth peer name "$LINK" netns "$TEST"
ip address add "$INSIDE/31" dev uplink
ip link set uplink up
nsenter -t "$TEST" --net ip address add "$OUTSIDE/31" dev "$LINK"
nsenter -t "$TEST" --net ip link set "$LINK" up
exec "$@"
"#;

/// 10.214.0.0/15 has a pair of addresses for each port.
const JUMP_HOSTS: Ipv4Addr = Ipv4Addr::new(10, 214, 0, 0);

/// Where a host listens.
#[derive(Clone, Copy, Debug)]
pub enum Place<'a> {
    /// On a free port of this computer's loopback address.
    Loopback,
    /// In a network namespace of its own, which this computer reaches.
    JumpHost,
    /// On the loopback address with this number in the namespace of a jump host, which nothing else reaches.
    Behind(&'a Sshd, u8),
}

/// A host. It ends when it is dropped.
#[derive(Debug)]
pub struct Sshd {
    unshare: Child,
    /// The process ID of sshd, which is the first process of the host.
    pub pid: u32,
    /// The address at which sshd listens.
    pub address: SocketAddrV4,
}

/// Installs what the hosts run. They copy /etc when they start, so its files must be complete by then.
pub fn install() -> Result<()> {
    static INSTALLED: OnceLock<Result<()>> = OnceLock::new();
    crate::debian::require_root()?;
    let installed = INSTALLED.get_or_init(|| {
        let is_new = !Path::new("/usr/sbin/sshd").exists();
        crate::debian::ensure(&["iproute2", "openssh-server", "sudo"])?;
        // The package opens this computer to logins, now and at each boot.
        if is_new && Path::new("/run/systemd/system").exists() {
            crate::run::run("systemctl", &["disable", "--now", "ssh.socket", "ssh.service"])?;
        }
        Ok(())
    });
    installed.as_ref().copied().map_err(|error| anyhow!("{error:#}"))
}

impl Sshd {
    /// Starts a host with more lines of `sshd_config`. `dir` has its key `host` and `authorized_keys`, and gets
    /// `sshd.log`.
    pub fn start(dir: &Path, place: Place<'_>, settings: &str) -> Result<Self> {
        let (mut command, address) = network(place)?;
        let config = format!(
            "ListenAddress {address}\nHostKey {0}/host\nAuthorizedKeysFile {0}/authorized_keys\nStrictModes no\n\
             PermitRootLogin prohibit-password\nUsePAM no\nPidFile none\n{settings}",
            dir.display()
        );
        fs::write(dir.join("sshd_config"), config)?;
        fs::set_permissions(dir, fs::Permissions::from_mode(0o755))?;
        command.args([
            "unshare",
            "--mount",
            "--pid",
            "--fork",
            "--kill-child",
            "--mount-proc",
            "sh",
            "-c",
            BOOT,
        ]);
        let log = fs::File::create(dir.join("boot.log"))?;
        command.env("DIR", dir).stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log);
        let mut host = Self { unshare: command.spawn().context("run unshare")?, pid: 0, address };
        let read = |name: &str| fs::read_to_string(dir.join(name)).unwrap_or_default();
        let end = Instant::now() + Duration::from_mins(1);
        while !read("sshd.log").contains("Server listening") {
            let is_starting = Instant::now() < end && host.unshare.try_wait()?.is_none();
            ensure!(is_starting, "no sshd: {}{}", read("boot.log"), read("sshd.log"));
            std::thread::sleep(Duration::from_millis(20));
        }
        host.pid = children(host.unshare.id()).trim().parse().context("sshd has ended")?;
        Ok(host)
    }

    /// Kills the processes that serve the present connections.
    pub fn kill_connections(&self) {
        kill_children(self.pid);
    }
}

/// A command that runs its further arguments in the network of this place, and the address to listen on.
fn network(place: Place<'_>) -> Result<(Command, SocketAddrV4)> {
    let port = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?.local_addr()?.port();
    let mut command = Command::new("env");
    let address = match place {
        Place::Loopback => SocketAddrV4::new(Ipv4Addr::LOCALHOST, port),
        Place::JumpHost => {
            let [outside, inside] =
                [0, 1].map(|end| Ipv4Addr::from(u32::from(JUMP_HOSTS) + 2 * u32::from(port) + end));
            command.env("OUTSIDE", outside.to_string()).env("INSIDE", inside.to_string());
            command.env("LINK", format!("jump{port}")).env("TEST", std::process::id().to_string());
            command.args(["unshare", "--net", "sh", "-c", CABLE, "sh"]);
            SocketAddrV4::new(inside, port)
        }
        Place::Behind(jump, number) => {
            command.args(["nsenter", "-t", &jump.pid.to_string(), "--net"]);
            SocketAddrV4::new(Ipv4Addr::new(127, 0, 22, number), jump.address.port())
        }
    };
    Ok((command, address))
}

fn children(pid: u32) -> String {
    fs::read_to_string(format!("/proc/{pid}/task/{pid}/children")).unwrap_or_default()
}

fn kill_children(pid: u32) {
    // An error means that they have ended already.
    let _ = Command::new("kill").arg("-KILL").args(children(pid).split_whitespace()).output();
}

impl Drop for Sshd {
    fn drop(&mut self) {
        // If the first process of the namespace is killed, all others end too, and the mounts disappear with them.
        if matches!(self.unshare.try_wait(), Ok(None)) {
            kill_children(self.unshare.id());
        }
        let _ = self.unshare.kill();
        let _ = self.unshare.wait();
    }
}

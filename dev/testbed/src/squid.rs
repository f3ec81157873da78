//! A company's proxy: Squid with a password. It leads only to the host names that a test gives it, which nobody else can
//! resolve.

use std::fs;
use std::net::{IpAddr, SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};

use crate::process::{Lifetime, Process, Program};
use crate::run_dir::RunDir;
use crate::{Port, debian};

/// The password of the user `me`.
pub const PASSWORD: &str = "open@sesame";
/// A rule for a proxy that allows no tunnels, as Squid does by default for any port but 443.
pub const NO_TUNNELS: &str = "http_access deny CONNECT\n";
/// A rule for a proxy that drops conditions, as caching gateways do.
pub const NO_CONDITIONS: &str = "request_header_access If-None-Match deny all\n";
const LIBRARIES: [&str; 5] = ["libecap3", "libltdl7", "libnetfilter-conntrack3", "libexpat1", "libxml2"];

/// A running proxy. It is stopped when this value is dropped.
#[derive(Debug)]
pub struct Squid {
    process: Process,
    address: SocketAddr,
    _held: (RunDir, Port),
}

impl Squid {
    /// Listens at an address of this computer, to which it also resolves `host`. `rules` are lines of `squid.conf`.
    pub fn start(ip: IpAddr, host: &str, rules: &str) -> Result<Self> {
        debian::ensure(&LIBRARIES)?;
        let (dir, port) = (RunDir::new("squid")?, Port::reserve()?);
        let (address, home) = (SocketAddr::new(ip, port.number()), dir.path().display());
        let login = format!(
            "while read -r it; do case $it in 'me {PASSWORD}' | 'me {}') echo OK ;; *) echo ERR ;; esac; done",
            PASSWORD.replace('@', "%40")
        );
        let config = format!(
            "http_port {address}
            visible_hostname localhost
            hosts_file {home}/hosts
            dns_nameservers 127.0.0.1
            udp_incoming_address 127.0.0.1
            pid_filename none
            access_log none
            cache_log /dev/null
            mime_table /dev/null
            icon_directory {home}
            error_directory {home}
            unlinkd_program /bin/true
            logfile_daemon /bin/true
            netdb_filename none
            pinger_enable off
            max_filedescriptors 1024
            shutdown_lifetime 0 seconds
            cache deny all
            auth_param basic program /bin/sh {home}/login
            acl known dstdomain -n {host}
            acl staff proxy_auth REQUIRED
            http_access deny !known
            http_access deny !staff
            {rules}
            http_access allow all\n"
        );
        for (name, text) in [("hosts", format!("{ip} {host}\n")), ("login", login), ("squid.conf", config)] {
            fs::write(dir.path().join(name), text)?;
        }
        let process =
            Program::new("squid", &debian::unpacked("squid", "usr/sbin/squid")?, Lifetime::ThisProcess)
                .args([
                    "-N",
                    "-d1",
                    "-n",
                    &format!("testbed{}", port.number()),
                    "-f",
                    &format!("{home}/squid.conf"),
                ])
                .start(dir.path())?;
        let (this, began) = (Self { process, address, _held: (dir, port) }, Instant::now());
        while let Err(error) = TcpStream::connect(address) {
            this.process.check()?;
            ensure!(began.elapsed() < Duration::from_mins(1), "Squid does not listen: {error}");
            std::thread::sleep(Duration::from_millis(100));
        }
        Ok(this)
    }

    /// The proxy's URL, with the password as people paste it.
    pub fn url(&self) -> String {
        format!("http://me:{PASSWORD}@{}", self.address)
    }
}

impl Drop for Squid {
    fn drop(&mut self) {
        // If it is killed, it leaves shared memory behind.
        self.process.stop(Duration::from_secs(5));
    }
}

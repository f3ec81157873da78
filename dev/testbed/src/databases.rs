//! MariaDB, NATS and etcd for control planes in pods. They run on this computer, and end when they are dropped.

use std::fs;
use std::path::Path;

use anyhow::Result;

use crate::certificates::{Ca, Pair};
use crate::cluster::network::NODE_IP;
use crate::debian;
use crate::process::{Guard, Lifetime, Program};
use crate::run::run;
use crate::tools::{self, Tool};

/// The password of MariaDB and NATS. It is no secret: they listen on the bridge of the test bed only.
pub const PASSWORD: &str = "only-in-secrets";

/// Starts MariaDB. Returns its data source for kine, too.
pub async fn mariadb(dir: &Path) -> Result<(Guard, String)> {
    const PORT: u16 = 13_306;
    // These packages start no server for this computer.
    debian::ensure(&["mariadb-server-core", "mariadb-client-core"])?;
    let (data, users) = (dir.join("mariadb"), dir.join("users.sql"));
    let common = ["--no-defaults", "--user=root", &format!("--datadir={}", data.display())];
    run("mariadb-install-db", &[&common[..], &["--skip-test-db", "--force"]].concat())?;
    fs::write(&users, format!("GRANT ALL ON *.* TO 'k0s'@'%' IDENTIFIED BY '{PASSWORD}';\n"))?;
    let program =
        Program::new("mariadb", Path::new("/usr/sbin/mariadbd"), Lifetime::ThisProcess).args(common).args([
            format!("--bind-address={NODE_IP}"),
            format!("--port={PORT}"),
            format!("--socket={}", data.join("socket").display()),
            format!("--init-file={}", users.display()),
            "--skip-name-resolve".to_owned(),
        ]);
    Ok((listening(program, dir, PORT).await?, format!("mysql://k0s:{PASSWORD}@tcp({NODE_IP}:{PORT})/kine")))
}

/// Starts NATS with JetStream. Returns its data source for kine, too.
pub async fn nats(dir: &Path) -> Result<(Guard, String)> {
    const PORT: u16 = 14_222;
    let program = Program::new("nats", &tools::path(Tool::NatsServer)?, Lifetime::ThisProcess)
        .args([
            "--jetstream",
            "--addr",
            NODE_IP,
            "--port",
            &PORT.to_string(),
            "--user",
            "k0s",
            "--pass",
            PASSWORD,
        ])
        .args([Path::new("--store_dir"), &dir.join("nats")]);
    Ok((listening(program, dir, PORT).await?, format!("nats://k0s:{PASSWORD}@{NODE_IP}:{PORT}?noEmbed")))
}

/// An etcd that requires client certificates.
#[derive(Debug)]
pub struct Etcd {
    /// The URL of etcd.
    pub endpoint: String,
    /// The certificate of its CA.
    pub ca: String,
    /// The certificate of a client.
    pub client: Pair,
    _process: Guard,
}

pub async fn etcd(dir: &Path) -> Result<Etcd> {
    const PORT: u16 = 22_379;
    let (ca, endpoint) = (Ca::new("shared-etcd")?, format!("https://{NODE_IP}:{PORT}"));
    ca.pair().write(dir, "ca")?;
    ca.server("etcd", &[NODE_IP])?.write(dir, "etcd")?;
    let files = [
        ("data-dir", "etcd"),
        ("trusted-ca-file", "ca.crt"),
        ("cert-file", "etcd.crt"),
        ("key-file", "etcd.key"),
    ];
    let program = Program::new("shared-etcd", &tools::path(Tool::Etcd)?, Lifetime::ThisProcess)
        .args(files.map(|(flag, file)| format!("--{flag}={}", dir.join(file).display())))
        .args(["listen", "advertise"].map(|flag| format!("--{flag}-client-urls={endpoint}")))
        .args(["--listen-peer-urls=http://127.0.0.1:22380", "--client-cert-auth", "--unsafe-no-fsync"]);
    let process = listening(program, dir, PORT).await?;
    Ok(Etcd { endpoint, ca: ca.certificate(), client: ca.client("k0s", &[])?, _process: process })
}

async fn listening(program: Program, dir: &Path, port: u16) -> Result<Guard> {
    let process = Guard(program.start(dir)?);
    process.0.until_listening(&format!("{NODE_IP}:{port}")).await?;
    Ok(process)
}

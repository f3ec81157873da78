//! The simulators of vSphere and AWS. Both answer the test below `/testbed/`.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use testbed::cluster::network::NODE_IP;
use testbed::process::{Guard, Lifetime, Program};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tools::Tool;

use super::Cloud;
use crate::support::answer;

pub const VSPHERE_USERNAME: &str = "k0smotron@vsphere.local";
/// Its characters have a meaning in YAML and in shells.
pub const VSPHERE_PASSWORD: &str = r#"a: "b' #c\ $d"#;

/// What exists in a cloud.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub struct State {
    /// The only image that boots.
    pub image: String,
    /// Of the simulator's certificate.
    pub thumbprint: String,
    /// Those that run.
    pub instances: Vec<Instance>,
    /// By the port of the load balancer.
    pub targets: BTreeMap<String, Vec<Target>>,
    /// Everything that the provider has created.
    pub leftovers: Vec<String>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Instance {
    pub id: String,
    /// The host name.
    pub name: String,
    pub address: Ipv4Addr,
    pub zone: String,
    pub user_data: String,
    /// Its size as the provider has sent it.
    pub user_data_bytes: Option<usize>,
    /// `None` if the cloud has no firewall.
    pub ingress: Option<Vec<Ingress>>,
}

#[derive(Clone, Debug, Deserialize, PartialEq)]
pub struct Ingress {
    pub protocol: String,
    pub from: Option<i32>,
    pub to: Option<i32>,
    pub sources: Vec<String>,
}

#[derive(Clone, Copy, Debug, Deserialize)]
pub struct Target {
    pub address: Ipv4Addr,
    pub port: u16,
}

/// A running simulator, which ends with this value.
pub struct Simulator {
    process: Guard,
    control_port: u16,
}

impl Simulator {
    /// Its instances get addresses in the /24 network of `gateway`, where its load balancers are.
    pub async fn start(cloud: Cloud, dir: &Path, gateway: Ipv4Addr) -> Result<Self> {
        let port = cloud.simulator_port().context("this cloud has no simulator")?;
        let listen = format!("--listen={NODE_IP}:{port}");
        let (program, control_port) = if cloud == Cloud::Aws {
            let source = e2e::repo::root().join("e2e/tools/aws");
            let program = Program::new("moto", &python(&source)?, Lifetime::ThisProcess).args([
                "-B",
                "-m",
                "simulator",
                &listen,
                &format!("--balancer-address={gateway}"),
            ]);
            (program.env("PYTHONPATH", source), port)
        } else {
            let first = format!("--first-address={}", Ipv4Addr::from(gateway.to_bits() + 9));
            let program = Program::new("vcenter", &tools::path(Tool::Vcenter)?, Lifetime::ThisProcess)
                .args([listen, format!("--control={NODE_IP}:{}", port + 1), first])
                .env("VSPHERE_USERNAME", VSPHERE_USERNAME)
                .env("VSPHERE_PASSWORD", VSPHERE_PASSWORD);
            (program.env("TMPDIR", dir), port + 1)
        };
        let this = Self { process: Guard(program.start(dir)?), control_port };
        let has_ended = async || Ok(!this.process.0.is_alive() || this.state().await.map(|_| false)?);
        answer("the simulator answers", has_ended).await?;
        this.process.0.check()?;
        Ok(this)
    }

    pub async fn state(&self) -> Result<State> {
        Ok(serde_json::from_str(&self.ask("GET", "state").await?)?)
    }

    /// As a user would in the cloud's console.
    pub async fn terminate(&self, instance: &Instance) -> Result<()> {
        self.ask("POST", &format!("instances/{}/terminate", instance.id)).await.map(drop)
    }

    /// Its instances stop, and none starts there.
    pub async fn fail(&self, zone: &str) -> Result<()> {
        self.ask("POST", &format!("zones/{zone}/fail")).await.map(drop)
    }

    pub async fn recover(&self, zone: &str) -> Result<()> {
        self.ask("POST", &format!("zones/{zone}/recover")).await.map(drop)
    }

    async fn ask(&self, method: &str, path: &str) -> Result<String> {
        let mut stream = tokio::net::TcpStream::connect((NODE_IP, self.control_port)).await?;
        let request =
            format!("{method} /testbed/{path} HTTP/1.0\r\nHost: {NODE_IP}\r\nContent-Length: 0\r\n\r\n");
        stream.write_all(request.as_bytes()).await?;
        let mut response = String::new();
        stream.read_to_string(&mut response).await?;
        let (head, body) = response.split_once("\r\n\r\n").context("the response has no body")?;
        ensure!(
            head.split(' ').nth(1).is_some_and(|code| code.starts_with('2')),
            "{method} {path}: {response}"
        );
        Ok(body.to_owned())
    }
}

/// A Python with the packages in `requirements.txt`, which is kept in the cache.
fn python(source: &Path) -> Result<PathBuf> {
    let (folder, desired) = (tools::own_cache_dir()?.join("moto"), source.join("requirements.txt"));
    let (python, installed) = (folder.join("bin/python"), folder.join("requirements.txt"));
    if std::fs::read(&installed).ok() != Some(std::fs::read(&desired)?) {
        testbed::run::run("python3", &["-c", "import ensurepip, sys; sys.exit(sys.version_info < (3, 15))"])
            .context("the simulator of AWS needs Python 3.15 with venv; put it first in PATH")?;
        testbed::run::run("python3", &["-m", "venv", "--clear", &folder.to_string_lossy()])?;
        testbed::run::run(&python, &["-m", "pip", "install", "--quiet", "-r", &desired.to_string_lossy()])?;
        std::fs::copy(desired, installed)?;
    }
    Ok(python)
}

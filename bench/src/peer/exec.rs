//! Answers `k0s kubeconfig create` in simulated pods, with which the Go manager gets a cluster's kubeconfig.
//!
//! kwok serves exec by running the command on this computer. There, `k0s` is a script that asks this program. That is
//! much faster than k0s, which has to start and generates an RSA key.

use std::collections::HashMap;
use std::net::Ipv4Addr;
use std::os::unix::fs::PermissionsExt as _;
use std::sync::Arc;

use anyhow::{Context as _, Result, ensure};
use kube::Client;
use serde_json::json;
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;

use crate::environment::Exec;
use crate::simulated::{self, Place};

/// The script and its server.
pub struct K0s {
    folder: TempDir,
    listener: Arc<TcpListener>,
    places: Arc<HashMap<String, Place>>,
    server: JoinSet<()>,
}

impl K0s {
    /// Writes the script for these clusters.
    pub async fn prepare(places: &[Place]) -> Result<Self> {
        let (folder, listener) = (TempDir::new()?, TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?);
        let port = listener.local_addr()?.port();
        let script = format!(
            "#!/bin/bash\n\
             exec 3<>/dev/tcp/127.0.0.1/{port}\n\
             printf '%s\\n' \"$CLUSTER $*\" >&3\n\
             IFS= read -r -d '' answer <&3\n\
             [ -n \"$answer\" ] && printf %s \"$answer\"\n"
        );
        let path = folder.path().join("k0s");
        std::fs::write(&path, script)?;
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755))?;
        let places = Arc::new(places.iter().map(|it| (it.name.clone(), it.clone())).collect());
        Ok(Self { folder, listener: Arc::new(listener), places, server: JoinSet::new() })
    }

    /// What kwok needs to run it.
    pub fn exec(&self) -> Exec {
        let rule = |place: &Place| {
            json!({
                "apiVersion": "kwok.x-k8s.io/v1alpha1", "kind": "Exec",
                "metadata": {"name": format!("kmc-{}-0", place.name), "namespace": place.namespace},
                "spec": {"execs": [{"local": {"envs": [{"name": "CLUSTER", "value": place.name}]}}]},
            })
        };
        Exec { programs: self.folder.path().to_owned(), rules: self.places.values().map(rule).collect() }
    }

    /// Answers until this value is dropped.
    pub fn serve(&mut self, admin: &Client) {
        let (listener, places, admin) = (self.listener.clone(), self.places.clone(), admin.clone());
        self.server.spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let (places, admin) = (places.clone(), admin.clone());
                tokio::spawn(async move {
                    if let Err(error) = answer(&admin, &places, stream).await {
                        eprintln!("peer: a command in a pod has failed: {error:#}");
                    }
                });
            }
        });
    }
}

async fn answer(admin: &Client, places: &HashMap<String, Place>, stream: TcpStream) -> Result<()> {
    let (mut stream, mut line) = (BufReader::new(stream), String::new());
    stream.read_line(&mut line).await?;
    let (name, command) = line.trim().split_once(' ').unwrap_or_default();
    ensure!(command.starts_with("kubeconfig create "), "`k0s {command}` is not simulated");
    let place = places.get(name).with_context(|| format!("there is no cluster {name}"))?;
    let (certificate, key) = workload::keys::read_ca(admin, place.namespace, &format!("{name}-ca")).await?;
    let kubeconfig = pki::ClientKubeconfig {
        cluster: "local".to_owned(),
        user: "admin".to_owned(),
        server: format!("https://{}:{}", place.address, simulated::API_PORT),
        proxy_url: None,
        server_name: None,
        certificate: pki::cluster_admin("admin", &["system:masters".to_owned()], 365),
    };
    let text = kubeconfig.issue(&pki::Ca::parse(&certificate, key.as_deref())?, simulated::now())?;
    Ok(stream.write_all(text.expose()).await?)
}

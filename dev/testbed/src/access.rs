//! Credentials of a user for an API server.

use std::path::Path;

use anyhow::{Context, Result};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use kube::config::{KubeConfigOptions, Kubeconfig};
use serde_json::json;

use crate::certificates::{Pair, write_private};

/// The address of an API server, and a user's certificate for it.
#[derive(Clone, Debug)]
pub struct Access {
    /// The API server's URL.
    pub server: String,
    /// The certificate of its CA, as PEM.
    pub ca: String,
    /// The certificate and key of the user.
    pub user: Pair,
}

impl Access {
    /// The content of a kubeconfig file (JSON, which is valid YAML).
    pub fn kubeconfig(&self) -> String {
        let encode = |text: &str| STANDARD.encode(text);
        let config = json!({
            "apiVersion": "v1", "kind": "Config", "current-context": "testbed",
            "clusters": [{"name": "testbed", "cluster": {
                "server": self.server, "certificate-authority-data": encode(&self.ca),
            }}],
            "users": [{"name": "testbed", "user": {
                "client-certificate-data": encode(&self.user.certificate), "client-key-data": encode(&self.user.key),
            }}],
            "contexts": [{"name": "testbed", "context": {"cluster": "testbed", "user": "testbed"}}],
        });
        format!("{config:#}\n")
    }

    /// Writes the kubeconfig file. Only its owner can read it.
    pub fn write(&self, path: &Path) -> Result<()> {
        write_private(path, &self.kubeconfig())
    }

    /// The configuration of a client.
    pub async fn config(&self) -> Result<kube::Config> {
        config(Kubeconfig::from_yaml(&self.kubeconfig())?).await
    }

    pub async fn client(&self) -> Result<kube::Client> {
        Ok(kube::Client::try_from(self.config().await?)?)
    }
}

/// The configuration of a client for a kubeconfig file.
pub async fn config_from_file(path: &Path) -> Result<kube::Config> {
    config(Kubeconfig::read_from(path).with_context(|| path.display().to_string())?).await
}

async fn config(kubeconfig: Kubeconfig) -> Result<kube::Config> {
    // rustls needs a crypto provider that is installed once per process. A second call fails, which does no harm.
    let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();
    Ok(kube::Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await?)
}

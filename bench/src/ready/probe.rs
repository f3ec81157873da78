//! Requests `/readyz` of a control plane as its administrator. It answers 200 when k0s has finished its start.

use std::time::Duration;

use anyhow::{Context as _, Result};
use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::{Api, Client};
use testbed::access::Access;
use testbed::certificates::Pair;

use super::bed::NAMESPACE;

/// The interval between requests: short compared with the seconds that are measured, and little load for the API
/// server.
const INTERVAL: Duration = Duration::from_millis(50);
/// An API server that is starting may accept a connection and not answer.
const TIMEOUT: Duration = Duration::from_secs(1);
/// The default of `spec.service.apiPort`.
pub const PORT: u16 = 30443;

/// Waits until it answers 200.
pub async fn until_ready(client: &Client, name: &str) -> Result<()> {
    let workload = loop {
        match workload_client(client, name).await? {
            Some(workload) => break workload,
            None => tokio::time::sleep(INTERVAL).await,
        }
    };
    while readyz(&workload).await.is_err() {
        tokio::time::sleep(INTERVAL).await;
    }
    Ok(())
}

/// Asks once.
pub async fn readyz(workload: &Client) -> Result<()> {
    let request = http::Request::get("/readyz").body(Vec::new())?;
    tokio::time::timeout(TIMEOUT, workload.request_text(request)).await??;
    Ok(())
}

/// A client for the workload cluster; `None` while the address of the pod or the CA does not exist. It does not use
/// the Service, because that forwards requests only after the kubelet has found the pod Ready.
async fn workload_client(client: &Client, name: &str) -> Result<Option<Client>> {
    let pods: Api<Pod> = Api::namespaced(client.clone(), NAMESPACE);
    let pod = pods.get_opt(&format!("kmc-{name}-0")).await?;
    let Some(address) = pod.and_then(|pod| pod.status?.pod_ip) else { return Ok(None) };
    administrator(client, name, format!("https://{address}:{PORT}")).await
}

/// A client for the API server at this URL; `None` while the CA does not exist.
pub async fn administrator(client: &Client, name: &str, server: String) -> Result<Option<Client>> {
    let secrets: Api<Secret> = Api::namespaced(client.clone(), NAMESPACE);
    let ca = secrets.get_opt(&format!("{name}-ca")).await?.and_then(|secret| secret.data);
    let Some(ca) = ca else { return Ok(None) };
    let part = |key: &str| ca.get(key).with_context(|| format!("Secret {name}-ca has no {key}"));
    let (certificate, key) = (&part("tls.crt")?.0, &part("tls.key")?.0);
    let mut template = pki::cluster_admin("bench", &["system:masters".to_owned()], 1);
    // Generating an RSA key would take CPU from the start that is measured.
    template.key = Some(pki::KeyKind::EcdsaP256);
    let admin = pki::Ca::parse(certificate, Some(key))?.issue(&template, now())?;
    let access = Access {
        server,
        ca: String::from_utf8(certificate.clone())?,
        user: Pair {
            certificate: admin.certificate,
            key: admin.key.expose_str().context("the key is not PEM")?.to_owned(),
        },
    };
    let mut config = access.config().await?;
    // The address of the pod is not in the certificate, and this benchmark measures only time.
    config.accept_invalid_certs = true;
    Ok(Some(Client::try_from(config)?))
}

#[allow(clippy::disallowed_methods)] // the certificate is valid from now on
fn now() -> jiff::Timestamp {
    jiff::Timestamp::now()
}

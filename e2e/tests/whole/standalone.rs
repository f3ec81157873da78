//! The standalone file with a real pod, on a cluster that has neither cert-manager nor Cluster API yet.
//!
//! Scenario `standalone`.

use std::time::Instant;

use anyhow::{Context, Result, ensure};
use e2e::bed::NAMESPACE;
use e2e::progress::Progress;
use serde_json::json;
use testbed::Cluster;
use testbed::control_plane::apply;

use crate::support::{answer, eventually};

/// The target is 15 s.
const LONGEST_START: f64 = 60.0;

/// Leaves only the CRDs of cert-manager behind.
pub async fn v1beta1_is_served_as_soon_as_it_is_ready(cluster: &Cluster, progress: &Progress) -> Result<()> {
    let file = e2e::bed::installation_file(cluster, "standalone")?.display().to_string();
    cluster.kubectl(&["apply", "--filename", &file])?;
    let began = Instant::now();
    cluster.kubectl(&["rollout", "status", "deployment", "--namespace", NAMESPACE, "--timeout=5m"])?;
    let seconds = began.elapsed().as_secs_f64();
    let request = json!({
        "apiVersion": "k0smotron.io/v1beta1", "kind": "JoinTokenRequest",
        "metadata": {"name": "first", "namespace": "default"},
        "spec": {"clusterRef": {"name": "none", "namespace": "default"}},
    });
    apply(&cluster.client().await?, &[request]).await.context("the first request")?;
    let text = format!("the standalone manager was Ready after {seconds:.1} s (target: 15 s)");
    ensure!(seconds < LONGEST_START, "{text}");
    progress.log(&format!("{text}, and the first request in v1beta1 was answered"));
    it_changes_to_a_certificate_of_cert_manager(cluster).await?;
    progress.log("v1beta1 is served with a certificate of cert-manager");
    cluster.kubectl(&["delete", "jointokenrequest", "first", "--namespace=default", "--timeout=2m"])?;
    // The manager needs its rights until it has ended.
    cluster.kubectl(&["delete", "deployment", "--all", "--namespace", NAMESPACE, "--cascade=foreground"])?;
    cluster.kubectl(&["delete", "--ignore-not-found", "--filename", &file, "--timeout=5m"]).map(drop)
}

/// Follows the steps in docs/install/README.md.
async fn it_changes_to_a_certificate_of_cert_manager(cluster: &Cluster) -> Result<()> {
    const SECRET: &str = "k0smotron-webhook-server-cert";
    const CRD: &str = "crd/jointokenrequests.k0smotron.io";
    const CONFIGURATION: &str = "validatingwebhookconfiguration/k0smotron-validating-webhook-configuration";
    let kubectl = |args: &[&str]| cluster.kubectl(&[args, &["--namespace", NAMESPACE]].concat());

    testbed::cluster_api::install_cert_manager_crds(cluster).await?;
    let certificate = json!({
        "apiVersion": "cert-manager.io/v1", "kind": "Certificate",
        "metadata": {"name": "webhook", "namespace": NAMESPACE},
        "spec": {
            "secretName": SECRET, "issuerRef": {"name": "any"},
            "dnsNames": [format!("k0smotron-webhook-service.{NAMESPACE}.svc")],
        },
    });
    apply(&cluster.client().await?, &[certificate]).await?;
    let get_ca = ["get", "secret", SECRET, "-o", r"jsonpath={.data.ca\.crt}"];
    let ca = answer("the certificate is issued", || async { kubectl(&get_ca) }).await?;

    let former = kubectl(&["get", "pods", "-o", "name"])?;
    kubectl(&["set", "env", "deployment", "--all", "K0SMOTRON_WEBHOOK_CERTS=files"])?;
    kubectl(&["wait", "--for=delete", "--timeout=5m", former.trim()])?;
    let inject = format!("cert-manager.io/inject-ca-from={NAMESPACE}/webhook");
    kubectl(&[
        "annotate",
        CRD,
        "crd/clusters.k0smotron.io",
        "crd/snapshots.k0smotron.io",
        CONFIGURATION,
        &inject,
    ])?;

    let get_bundle = ["get", CRD, "-o", "jsonpath={.spec.conversion.webhook.clientConfig.caBundle}"];
    eventually("only the CA of cert-manager is trusted", || async { Ok(kubectl(&get_bundle)? == ca) })
        .await?;
    let get = ["get", "jointokenrequests.v1beta1.k0smotron.io", "first", "--namespace=default"];
    answer("v1beta1 is served", || async { cluster.kubectl(&get) }).await?;
    ensure!(kubectl(&get_bundle)? == ca, "the manager has changed the CA bundle");
    Ok(())
}

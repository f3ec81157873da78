//! Does for the webhooks of the Go manager and of Kamaji what cert-manager would.

use anyhow::{Context as _, Result};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};
use testbed::certificates::{Ca, Pair};

/// Where both managers look for the certificate of their webhooks, within the folder for temporary files.
pub const SERVING_CERTIFICATES: &str = "k8s-webhook-server/serving-certs";

/// Replaces cert-manager's objects by the Secret that they ask for, and makes the API server trust its certificate.
pub fn issue(objects: &mut Vec<Value>) -> Result<Pair> {
    let desired =
        objects.iter().find(|it| it["kind"] == "Certificate").context("there is no Certificate")?.clone();
    let names: Vec<_> =
        desired["spec"]["dnsNames"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
    let ca = Ca::new("webhooks")?;
    let (pair, bundle) = (ca.server("webhooks", &names)?, json!(STANDARD.encode(ca.certificate())));
    objects.retain(|it| it["apiVersion"] != "cert-manager.io/v1");
    for object in &mut *objects {
        // The test bed's signer would put its own CA there.
        if let Some(annotations) = object.pointer_mut("/metadata/annotations").and_then(Value::as_object_mut)
        {
            annotations.remove("cert-manager.io/inject-ca-from");
        }
        if let Some(config) = object.pointer_mut("/spec/conversion/webhook/clientConfig") {
            config["caBundle"] = bundle.clone();
        }
        for webhook in object.get_mut("webhooks").and_then(Value::as_array_mut).into_iter().flatten() {
            webhook["clientConfig"]["caBundle"] = bundle.clone();
        }
    }
    // A pod that starts before its Secret exists waits for the kubelet's next attempt.
    let deployment =
        objects.iter().position(|it| it["kind"] == "Deployment").context("there is no Deployment")?;
    let secret = json!({
        "apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/tls",
        "metadata": {"name": desired["spec"]["secretName"], "namespace": desired["metadata"]["namespace"]},
        "stringData": {"tls.crt": pair.certificate, "tls.key": pair.key, "ca.crt": ca.certificate()},
    });
    objects.insert(deployment, secret);
    Ok(pair)
}

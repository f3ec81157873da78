//! The Secrets, which Go creates once.

use std::sync::LazyLock;

use anyhow::{Result, anyhow};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::ByteString;
use pki::{Ca, CaKind, CertificateTemplate, ClientKubeconfig, EtcdNames, KeyKind, PemPair, PkiError};
use serde_json::{Value, json};

use crate::stored::ETCD_CERTIFICATES;
use crate::{GoCluster, text};

const TYPE: &str = "cluster.x-k8s.io/secret";

#[allow(clippy::disallowed_methods, reason = "real TLS checks these certificates")]
pub(crate) fn now() -> Timestamp {
    Timestamp::now()
}

/// `ca`, `proxy`, `sa` and `etcd`. Go's keys are RSA, which is slow to generate, so all clusters share them.
fn authorities() -> Result<&'static [PemPair; 4]> {
    static ALL: LazyLock<Result<[PemPair; 4], PkiError>> = LazyLock::new(|| {
        let ca =
            |kind| pki::generate_ca(kind, KeyKind::Rsa2048, now() - SignedDuration::from_hours(24 * 730));
        Ok([
            ca(CaKind::Cluster)?,
            ca(CaKind::FrontProxy)?,
            pki::generate_service_account()?,
            ca(CaKind::Etcd)?,
        ])
    });
    ALL.as_ref().map_err(|error| anyhow!("{error}"))
}

impl GoCluster {
    pub(crate) fn secrets(&self, owners: &Value, owners_of_cas: &Value) -> Result<Vec<Value>> {
        let secret = |suffix: &str, pair: &PemPair, owners: &Value| {
            json!({
                "apiVersion": "v1", "kind": "Secret", "type": TYPE,
                "metadata": {
                    "name": format!("{}-{suffix}", self.name), "namespace": self.namespace,
                    "labels": {"cluster.x-k8s.io/cluster-name": self.name}, "ownerReferences": owners,
                },
                "data": {"tls.crt": encoded(pair.certificate.as_bytes()), "tls.key": encoded(pair.key.expose())},
            })
        };
        let issue = |ca: &PemPair, template: CertificateTemplate| {
            Ca::from_pair(ca)?
                .issue(&CertificateTemplate { key: Some(KeyKind::EcdsaP256), ..template }, self.issued)
        };
        let [ca, proxy, sa, etcd] = authorities()?;
        let cas = [("ca", ca), ("proxy", proxy), ("sa", sa), ("etcd", etcd)];
        let mut all = cas.map(|(suffix, pair)| secret(suffix, pair, owners_of_cas)).to_vec();
        if self.storage() == "etcd" {
            let headless = &self.named("-etcd");
            let names =
                EtcdNames { headless, client: None, namespace: &self.namespace, domain: "cluster.local" };
            for purpose in ETCD_CERTIFICATES {
                all.push(secret(purpose, &issue(etcd, pki::etcd_certificate(purpose, &names))?, owners));
            }
        } else if self.storage() == "nats" {
            let rest =
                json!({"metadata": {"ownerReferences": owners}, "data": {"token": encoded(&[b'7'; 64])}});
            all.push(self.object(("v1", "Secret"), &self.named("-nats-token"), "nats", rest));
        }
        if self.spec["ingress"].is_object() {
            let pair = issue(ca, pki::ingress_haproxy("cluster.local", [10, 96, 0, 1].into()))?;
            all.push(secret("ingress-haproxy", &pair, owners));
        }
        Ok(all)
    }

    pub(crate) fn kubeconfig(&self, owners: &Value) -> Result<Value> {
        let (spec, name) = (self.with_defaults(), &self.name);
        let service = format!("{}.{}.svc", self.service_name(), self.namespace);
        let (host, port) = match spec.get("ingress") {
            Some(ingress) => (text(&ingress["apiHost"]), &ingress["port"]),
            None => (spec["externalAddress"].as_str().unwrap_or(&service), &spec["service"]["apiPort"]),
        };
        let desired = ClientKubeconfig {
            cluster: format!("{name}-k0s"),
            user: format!("{name}-admin"),
            server: format!("https://{host}:{port}"),
            proxy_url: None,
            server_name: None,
            certificate: pki::cluster_admin("admin", &["system:masters".to_owned()], 365),
        };
        let value = desired.issue(&Ca::from_pair(&authorities()?[0])?, self.issued)?;
        let rest = json!({
            "metadata": {"ownerReferences": owners}, "type": TYPE, "data": {"value": encoded(value.expose())},
        });
        Ok(self.object(("v1", "Secret"), &format!("{name}-kubeconfig"), "kubeconfig", rest))
    }
}

fn encoded(bytes: &[u8]) -> ByteString {
    ByteString(bytes.to_vec())
}

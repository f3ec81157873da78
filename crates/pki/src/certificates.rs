//! The certificates of hosted control planes.

use std::net::{IpAddr, Ipv4Addr};

use crate::certificate::VALID_DAYS;
use crate::{CertificateTemplate, KeyKind, San, Usage};

/// The names under which etcd is reached.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EtcdNames<'a> {
    /// The headless Service.
    pub headless: &'a str,
    /// The Service for clients, if there is one.
    pub client: Option<&'a str>,
    /// The namespace of both.
    pub namespace: &'a str,
    /// The domain of the management cluster, by default `cluster.local`.
    pub domain: &'a str,
}

impl EtcdNames<'_> {
    /// All names. Pods have names below the headless Service.
    pub fn sans(&self) -> Vec<San> {
        let (namespace, domain) = (self.namespace, self.domain);
        let forms = |host: &str| {
            [host.to_owned(), format!("{host}.{namespace}.svc"), format!("{host}.{namespace}.svc.{domain}")]
        };
        let mut sans = vec![San::Ip(IpAddr::V4(Ipv4Addr::LOCALHOST)), San::Dns("localhost".into())];
        let wildcard = format!("*.{}", self.headless);
        sans.extend(forms(self.headless).into_iter().chain(forms(&wildcard)).map(San::Dns));
        sans.extend(self.client.map(forms).into_iter().flatten().map(San::Dns));
        sans
    }
}

/// A certificate for etcd. `purpose` is `apiserver-etcd-client`, `etcd-server` or `etcd-peer`.
pub fn etcd_certificate(purpose: &str, names: &EtcdNames<'_>) -> CertificateTemplate {
    CertificateTemplate {
        common_name: purpose.to_owned(),
        organizations: vec![purpose.to_owned()],
        sans: names.sans(),
        usage: Usage::ClientAndServer,
        days: VALID_DAYS,
        not_after: None,
        key: None,
    }
}

/// The client certificate with which the manager calls etcd. Only the manager uses its key, so that needs no slow RSA
/// even if the CA has it.
pub fn operator_etcd_client() -> CertificateTemplate {
    CertificateTemplate { key: Some(KeyKind::EcdsaP256), ..client("k0smotron-operator", &[]) }
}

/// The certificate that the replicas of NATS show to each other. They have names below `domain`. It is valid for as long
/// as its CA, because NATS would have to restart for another one.
pub fn nats_peer(domain: &str) -> CertificateTemplate {
    let sans = vec![San::Dns(format!("*.{domain}"))];
    CertificateTemplate {
        sans,
        usage: Usage::ClientAndServer,
        days: crate::ca::CA_DAYS,
        not_after: None,
        ..client("nats", &[])
    }
}

/// The client certificate with which Prometheus reads metrics.
pub fn metrics_client() -> CertificateTemplate {
    client("k0smotron-metrics", &["system:monitoring"])
}

/// The certificate of the proxy on workers, for an API server behind an ingress. `domain` is the domain of the workload
/// cluster, and `kubernetes_service` the first address of its Services.
pub fn ingress_haproxy(domain: &str, kubernetes_service: IpAddr) -> CertificateTemplate {
    let names = [
        "kubernetes".to_owned(),
        "kubernetes.default".to_owned(),
        "kubernetes.default.svc".to_owned(),
        "kubernetes.default.svc.cluster".to_owned(),
        format!("kubernetes.default.svc.{domain}"),
        format!("kubernetes.svc.{domain}"),
        "localhost".to_owned(),
    ];
    let addresses = [IpAddr::V4(Ipv4Addr::LOCALHOST), kubernetes_service];
    CertificateTemplate {
        common_name: "ingress-haproxy".to_owned(),
        organizations: vec!["kubernetes".to_owned()],
        sans: names.into_iter().map(San::Dns).chain(addresses.into_iter().map(San::Ip)).collect(),
        // Its key is in the workload cluster, and must not be a credential there.
        usage: Usage::Server,
        days: VALID_DAYS,
        not_after: None,
        key: None,
    }
}

/// The client certificate of a kubeconfig for administrators.
pub fn cluster_admin(user: &str, groups: &[String], days: u32) -> CertificateTemplate {
    CertificateTemplate {
        common_name: user.to_owned(),
        organizations: groups.to_vec(),
        sans: Vec::new(),
        usage: Usage::Client,
        days,
        not_after: None,
        key: Some(KeyKind::EcdsaP256),
    }
}

fn client(common_name: &str, organizations: &[&str]) -> CertificateTemplate {
    CertificateTemplate {
        common_name: common_name.to_owned(),
        organizations: organizations.iter().map(|&name| name.to_owned()).collect(),
        sans: Vec::new(),
        usage: Usage::Client,
        days: VALID_DAYS,
        not_after: None,
        key: None,
    }
}

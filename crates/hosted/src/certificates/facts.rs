//! The certificates that the manager issues for etcd.

use api::hosted::CertificateType;
use k0s::digest;
use serde_json::json;

use crate::desired::Desired;

/// A certificate that the manager issues for etcd.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum EtcdCertificate {
    /// The client certificate of API servers.
    ApiserverEtcdClient,
    /// The certificate that members show to clients.
    EtcdServer,
    /// The certificate that members show to each other.
    EtcdPeer,
    /// The client certificate of the manager.
    Operator,
}

/// All certificates of a cluster with etcd.
pub const ETCD_CERTIFICATES: [EtcdCertificate; 4] = [
    EtcdCertificate::ApiserverEtcdClient,
    EtcdCertificate::EtcdServer,
    EtcdCertificate::EtcdPeer,
    EtcdCertificate::Operator,
];

impl EtcdCertificate {
    /// The type in `spec.certificateRefs` with which users can bring it. That of the manager is always generated.
    pub fn purpose(self) -> Option<CertificateType> {
        match self {
            Self::ApiserverEtcdClient => Some(CertificateType::ApiserverEtcdClient),
            Self::EtcdServer => Some(CertificateType::EtcdServer),
            Self::EtcdPeer => Some(CertificateType::EtcdPeer),
            Self::Operator => None,
        }
    }

    pub fn secret(self, desired: &Desired<'_>) -> String {
        match self.purpose() {
            Some(purpose) => desired.certificate_secret(purpose),
            None => desired.names.secret("etcd-client"),
        }
    }

    /// The subject and names of the certificate.
    pub fn template(self, desired: &Desired<'_>) -> pki::CertificateTemplate {
        let (headless, client) = (desired.names.etcd_peers(), desired.names.etcd_clients());
        let names = pki::EtcdNames {
            headless: &headless,
            client: Some(&client),
            namespace: &desired.metadata.namespace,
            domain: &desired.domain,
        };
        match self.purpose() {
            Some(purpose) => pki::etcd_certificate(purpose.as_str(), &names),
            None => pki::operator_etcd_client(),
        }
    }

    /// A digest of what it is issued for: CA, subject and names. `ca` is the digest of the CA's certificate.
    pub fn issued_for(self, desired: &Desired<'_>, ca: &str) -> String {
        let template = self.template(desired);
        let names: Vec<_> = template.sans.iter().map(ToString::to_string).collect();
        digest(&json!([ca, template.common_name, template.organizations, names]))
    }
}

//! Kubeconfigs.

mod file;

use jiff::Timestamp;

use crate::{Ca, CertificateTemplate, PkiError, SecretBytes};

/// A kubeconfig with one cluster, one user and one context.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Kubeconfig {
    /// Name of the cluster entry.
    pub cluster: String,
    /// Name of the user entry.
    pub user: String,
    /// Name of the context.
    pub context: String,
    /// `https://host:port`.
    pub server: String,
    /// The certificate of the CA in PEM format. If it is empty, the CAs of the system are used.
    pub ca: Vec<u8>,
    /// The proxy for all requests.
    pub proxy_url: Option<String>,
    /// The name that the certificate of the server must have, if that is not the host in `server`.
    pub server_name: Option<String>,
    /// The credentials of the user.
    pub credentials: Credentials,
}

/// The credentials of a user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Credentials {
    /// A client certificate.
    Certificate {
        /// The certificate in PEM format.
        certificate: Vec<u8>,
        /// The client's private key in PEM format.
        key: SecretBytes,
    },
    /// A bearer token.
    Token(SecretBytes),
    /// Anything else, such as a plug-in, the path of a file, or nothing.
    Other,
}

/// What a kubeconfig with a client certificate contains (H-14).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientKubeconfig {
    /// Name of the cluster entry, `<name>-k0s` for hosted control planes.
    pub cluster: String,
    /// Name of the user entry, `<name>-admin` for hosted control planes.
    pub user: String,
    /// `https://host:port`, with brackets around an IPv6 address.
    pub server: String,
    /// The proxy for all requests.
    pub proxy_url: Option<String>,
    /// The name that the certificate of the server must have, if that is not the host in `server`.
    pub server_name: Option<String>,
    /// The client certificate, see [`crate::cluster_admin`].
    pub certificate: CertificateTemplate,
}

impl ClientKubeconfig {
    /// Generates the key and the certificate, and returns the YAML text.
    pub fn issue(&self, ca: &Ca, now: Timestamp) -> Result<SecretBytes, PkiError> {
        let pair = ca.issue(&self.certificate, now)?;
        let kubeconfig = Kubeconfig {
            cluster: self.cluster.clone(),
            user: self.user.clone(),
            context: format!("{}@{}", self.user, self.cluster),
            server: self.server.clone(),
            ca: ca.certificate_pem().into(),
            proxy_url: self.proxy_url.clone(),
            server_name: self.server_name.clone(),
            credentials: Credentials::Certificate { certificate: pair.certificate.into(), key: pair.key },
        };
        kubeconfig.to_yaml()
    }
}

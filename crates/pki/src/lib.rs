//! CAs, certificates, service account keys, encryption keys and kubeconfigs.
//!
//! Promises: k0s, Kubernetes and etcd accept everything that is generated here. Everything that a user provides is used
//! as it is, or refused with a reason: any type of key that k0s accepts, in the formats PKCS#1, PKCS#8 or SEC1, with a
//! single certificate or a chain.
//!
//! Does not know the clock (the time is an argument), Kubernetes objects, and where anything is stored. Only new keys
//! are random. Generating an RSA key takes a noticeable part of a second, so async code has to do it in a separate
//! thread.
//!
//! Secrets have the type [`SecretBytes`], whose `Debug` prints only their length.

mod ca;
mod certificate;
mod certificates;
mod digest;
mod error;
mod key;
mod keyring;
mod kubeconfig;
mod names;
mod pem_blocks;
mod pinned;
mod secret;
mod service_account;
mod text;
mod trust;

pub use ca::{Ca, CaKind, expiry, generate_ca};
pub use certificate::{CertificateTemplate, San, Usage};
pub use certificates::{
    EtcdNames, cluster_admin, etcd_certificate, ingress_haproxy, metrics_client, nats_peer,
    operator_etcd_client,
};
pub use digest::{ca_digest, certificates_digest};
pub use error::PkiError;
pub use key::KeyKind;
pub use keyring::{Keyring, KeyringFact};
pub use kubeconfig::{ClientKubeconfig, Credentials, Kubeconfig};
pub use pinned::{generate_pinned, generate_token};
pub use secret::SecretBytes;
pub use service_account::{check_service_account, generate_service_account};
pub use text::{secret_document, secret_text};
pub use trust::{is_for_host, server_verifier};

/// A certificate (or, for service accounts, a public key) with its private key, both in PEM format.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PemPair {
    /// The value of `tls.crt` in a Secret.
    pub certificate: String,
    /// The value of `tls.key`.
    pub key: SecretBytes,
}

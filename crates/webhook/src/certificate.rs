//! Serving certificates.

use std::fmt;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use jiff::Timestamp;
use prometheus_client::metrics::gauge::Gauge;
use rcgen::{CertificateParams, DnType, ExtendedKeyUsagePurpose, KeyPair};
use rustls::crypto::aws_lc_rs;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::{ClientHello, ParsedCertificate, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use time::OffsetDateTime;
use tokio::sync::watch;

use crate::Service;

/// The clock of an API server may be behind ours.
const BACKDATED: Duration = Duration::from_hours(1);

/// A certificate with its key.
#[derive(Clone)]
pub struct Certificate {
    pub pem: Vec<u8>,
    pub key_pem: Vec<u8>,
    pub not_after: Timestamp,
    certified: Arc<CertifiedKey>,
}

impl fmt::Debug for Certificate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Certificate(until {})", self.not_after)
    }
}

impl PartialEq for Certificate {
    fn eq(&self, other: &Self) -> bool {
        self.pem == other.pem
    }
}

impl Certificate {
    /// A self-signed one. It is its own trust anchor, so there is no key in the cluster that could sign another.
    pub fn generate(service: &Service, now: Timestamp, lifetime: Duration) -> Result<Self> {
        let time = |at: Timestamp| OffsetDateTime::from_unix_timestamp(at.as_second());
        let mut params = CertificateParams::new([service.host()])?;
        params.distinguished_name.push(DnType::CommonName, &*service.name);
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        params.not_before = time(now.checked_sub(BACKDATED)?)?;
        params.not_after = time(now.checked_add(lifetime)?)?;
        let key = KeyPair::generate()?;
        Self::parse(params.self_signed(&key)?.pem().as_bytes(), key.serialize_pem().as_bytes(), service, now)
    }

    /// Fails unless the API server could accept it now.
    pub fn parse(pem: &[u8], key_pem: &[u8], service: &Service, now: Timestamp) -> Result<Self> {
        let chain = CertificateDer::pem_slice_iter(pem).collect::<Result<Vec<_>, _>>()?;
        let first = chain.first().context("there is no certificate")?;
        let name = ServerName::try_from(service.host())?;
        rustls::client::verify_server_name(&ParsedCertificate::try_from(first)?, &name)?;
        let not_after = x509_parser::parse_x509_certificate(first)?.1.validity().not_after.timestamp();
        let not_after = Timestamp::from_second(not_after)?;
        ensure!(now < not_after, "the certificate expired at {not_after}");
        let key = PrivateKeyDer::from_pem_slice(key_pem).ok().context("there is no private key")?;
        let certified = CertifiedKey::from_der(chain, key, &aws_lc_rs::default_provider())?;
        Ok(Self { pem: pem.to_vec(), key_pem: key_pem.to_vec(), not_after, certified: Arc::new(certified) })
    }

    pub fn der(&self) -> &[u8] {
        self.certified.cert.first().map_or(&[], |der| der)
    }
}

/// The certificate that new connections get.
#[derive(Debug)]
pub struct Served {
    certificate: RwLock<Option<Certificate>>,
    ready: watch::Sender<bool>,
    expiry: Gauge,
}

impl Served {
    pub fn new(ready: watch::Sender<bool>, expiry: Gauge) -> Self {
        Self { certificate: RwLock::default(), ready, expiry }
    }

    pub fn get(&self) -> Option<Certificate> {
        self.certificate.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// The API server must trust it, because the process is ready from now on.
    pub fn set(&self, certificate: &Certificate) {
        let former =
            self.certificate.write().unwrap_or_else(PoisonError::into_inner).replace(certificate.clone());
        if former.as_ref() != Some(certificate) {
            tracing::info!(until = %certificate.not_after, "serving webhooks with a new certificate");
            self.expiry.set(certificate.not_after.as_second());
            self.ready.send_replace(true);
        }
    }
}

impl ResolvesServerCert for Served {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        self.get().map(|certificate| certificate.certified)
    }
}

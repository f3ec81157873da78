//! CAs: generating those that a cluster needs, and reading those that a user provides.

use jiff::{SignedDuration, Timestamp};
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, KeyPair, KeyUsagePurpose};
use x509_parser::certificate::X509Certificate;
use x509_parser::prelude::FromDer;

use crate::{KeyKind, PemPair, PkiError, certificate, key, pem_blocks};

/// Ten years, the same as for CAs of Cluster API and k0s.
pub(crate) const CA_DAYS: u32 = 3650;
const CA_LIFETIME: SignedDuration = SignedDuration::from_hours(CA_DAYS as i64 * 24);

/// The CAs of a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CaKind {
    /// Signs the certificates of the API server, of its clients and of kubelets. Secret `<name>-ca`.
    Cluster,
    /// Signs the client certificate with which the API server calls aggregated APIs. Secret `<name>-proxy`.
    FrontProxy,
    /// Signs the certificates of the members and clients of etcd. Secret `<name>-etcd`.
    Etcd,
    /// Signs the one certificate with which the replicas of NATS know each other, and is not kept.
    Nats,
}

impl CaKind {
    /// The common name. k0s renews its certificates at each start only if their issuer has one of these names.
    pub fn common_name(self) -> &'static str {
        match self {
            Self::Cluster => "kubernetes-ca",
            Self::FrontProxy => "kubernetes-front-proxy-ca",
            Self::Etcd => "etcd-ca",
            Self::Nats => "nats-ca",
        }
    }
}

/// Generates a self-signed CA. With path length 0 it cannot sign further CAs.
pub fn generate_ca(kind: CaKind, key: KeyKind, now: Timestamp) -> Result<PemPair, PkiError> {
    let (pair, pem) = key::generate(key)?;
    let mut params = CertificateParams::default();
    params.distinguished_name = rcgen::DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, kind.common_name());
    params.not_before =
        certificate::moment(now.saturating_sub(certificate::BACKDATED).unwrap_or(Timestamp::MIN));
    params.not_after = certificate::moment(now.saturating_add(CA_LIFETIME).unwrap_or(Timestamp::MAX));
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature, KeyUsagePurpose::KeyCertSign];
    // An ECDSA key cannot encrypt.
    params.key_usages.extend((key == KeyKind::Rsa2048).then_some(KeyUsagePurpose::KeyEncipherment));
    // rcgen makes the serial number from the hash of the key, so each CA has another one.
    let certificate = params.self_signed(&pair).map_err(|why| PkiError::crypto("sign a CA", why))?;
    Ok(PemPair { certificate: pem_blocks::encode_certificate(certificate.der()), key: pem })
}

/// A CA that was read. It may have been generated here or by the Go implementation, or provided by a user (H-9).
pub struct Ca {
    der: Vec<u8>,
    pem: String,
    subject: String,
    not_before: Timestamp,
    not_after: Timestamp,
    key: Option<KeyPair>,
    rsa: bool,
}

impl Ca {
    /// Reads `tls.crt` and, if it exists, `tls.key`.
    ///
    /// In a chain, the CA is the certificate that belongs to the key, or the first one if there is no key. It is an
    /// error if the key belongs to none of them, or if the certificate must not sign others.
    pub fn parse(certificate: &[u8], private_key: Option<&[u8]>) -> Result<Self, PkiError> {
        let chain = pem_blocks::certificates("CA certificate", certificate)?;
        let key = private_key.map(key::parse).transpose()?;
        let der = match &key {
            None => chain.first().cloned(),
            Some(pair) => {
                let public = key::public_der(pair);
                chain.iter().find(|der| belongs_to(der, &public)).cloned()
            }
        }
        .ok_or(PkiError::KeyMismatch { what: "CA certificate" })?;
        let parsed = parse_certificate("CA certificate", &der)?;
        let subject = parsed.subject().to_string();
        if !parsed.is_ca() {
            return Err(PkiError::NotACa { subject });
        }
        let (not_before, not_after) = validity("CA certificate", &parsed)?;
        let rsa =
            parsed.public_key().algorithm.algorithm == x509_parser::oid_registry::OID_PKCS1_RSAENCRYPTION;
        let pem = pem_blocks::encode_certificate(&der);
        Ok(Self { der, pem, subject, not_before, not_after, key, rsa })
    }

    /// Reads a pair that was generated here.
    pub fn from_pair(pair: &PemPair) -> Result<Self, PkiError> {
        Self::parse(pair.certificate.as_bytes(), Some(pair.key.expose()))
    }

    /// The certificate of the CA without the rest of a chain, in PEM format. A kubeconfig has it as
    /// `certificate-authority-data`.
    pub(crate) fn certificate_pem(&self) -> &str {
        &self.pem
    }

    /// The certificate of the CA without the rest of a chain, in DER format.
    pub fn certificate_der(&self) -> &[u8] {
        &self.der
    }

    /// The CA's subject as text.
    pub fn subject(&self) -> &str {
        &self.subject
    }

    /// From when it is valid.
    pub fn not_before(&self) -> Timestamp {
        self.not_before
    }

    /// When the CA expires.
    pub fn not_after(&self) -> Timestamp {
        self.not_after
    }

    /// Whether the CA's private key is known.
    pub(crate) fn can_sign(&self) -> bool {
        self.key.is_some()
    }

    /// The type of the keys for its certificates: RSA if the CA has an RSA key, else ECDSA.
    pub fn issued_key_kind(&self) -> KeyKind {
        if self.rsa { KeyKind::Rsa2048 } else { KeyKind::EcdsaP256 }
    }

    pub(crate) fn key(&self) -> Option<&KeyPair> {
        self.key.as_ref()
    }
}

impl std::fmt::Debug for Ca {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Ca")
            .field("subject", &self.subject)
            .field("not_after", &self.not_after)
            .field("can_sign", &self.can_sign())
            .finish_non_exhaustive()
    }
}

fn belongs_to(certificate: &[u8], public: &[u8]) -> bool {
    X509Certificate::from_der(certificate).is_ok_and(|(_, parsed)| parsed.public_key().raw == public)
}

pub(crate) fn parse_certificate<'a>(
    what: &'static str,
    der: &'a [u8],
) -> Result<X509Certificate<'a>, PkiError> {
    X509Certificate::from_der(der).map(|(_, parsed)| parsed).map_err(|why| PkiError::unreadable(what, why))
}

/// When the first certificate in a PEM text expires.
pub fn expiry(certificate: &[u8]) -> Option<Timestamp> {
    let what = "certificate";
    let chain = pem_blocks::certificates(what, certificate).ok()?;
    Some(validity(what, &parse_certificate(what, chain.first()?).ok()?).ok()?.1)
}

/// From when and until when a certificate is valid.
pub(crate) fn validity(
    what: &'static str,
    certificate: &X509Certificate<'_>,
) -> Result<(Timestamp, Timestamp), PkiError> {
    let times = certificate.validity();
    let read = |seconds| Timestamp::from_second(seconds).map_err(|why| PkiError::unreadable(what, why));
    // A certificate that never expires has the year 9999 (RFC 5280), and its last hours exceed the range of the type.
    let not_after = read(times.not_after.timestamp()).unwrap_or(Timestamp::MAX);
    Ok((read(times.not_before.timestamp())?, not_after))
}

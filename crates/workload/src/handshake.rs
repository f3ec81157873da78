//! Finds out who answers a TLS handshake for the host name of a cluster: the cluster, or a proxy that terminates TLS.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use reconcile::without_slot;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::verify_server_cert_signed_by_trust_anchor;
use rustls::crypto::{self, WebPkiSupportedAlgorithms};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{ClientConfig, DigitallySignedStruct, RootCertStore, SignatureScheme};
use serde::{Deserialize, Serialize};
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use x509_parser::prelude::{FromDer as _, X509Certificate};

/// The time limit for the connection, and again for the handshake.
const TIMEOUT: Duration = Duration::from_secs(2);
/// The subject of a foreign certificate goes into a condition.
const LONGEST_SUBJECT: usize = 128;

/// The result of a handshake.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Handshake {
    /// The certificate is signed by the CA of the cluster.
    Passed,
    /// The certificate is somebody else's, and has this subject.
    Foreign(String),
    /// A connection was accepted, but no certificate was shown.
    Broken,
    /// The name cannot be resolved, or no connection was accepted.
    Unreachable,
}

/// Shakes hands with `host`, and sends nothing else. The names in the certificate do not count, because pods get a new
/// host name only after it has been tried. `ca` is in PEM.
pub async fn handshake(host: &str, port: u16, ca: &[u8]) -> anyhow::Result<Handshake> {
    let roots: Vec<_> = CertificateDer::pem_slice_iter(ca).flatten().map(|it| it.to_vec()).collect();
    over(Box::pin(crate::proxy::dial(host, port, ca)), host, &roots).await
}

/// Like `handshake`, over this connection, with the CA's certificates in DER.
pub(crate) async fn over(
    connect: impl Future<Output = anyhow::Result<Box<dyn crate::proxy::Stream>>>,
    host: &str,
    ca: &[Vec<u8>],
) -> anyhow::Result<Handshake> {
    let provider = Arc::new(crypto::aws_lc_rs::default_provider());
    let algorithms = provider.signature_verification_algorithms;
    let config = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(AnyCertificate(algorithms)))
        .with_no_client_auth();
    let name = ServerName::try_from(host.to_owned()).with_context(|| format!("host name {host}"))?;
    let Ok(Ok(stream)) = without_slot(timeout(TIMEOUT, connect)).await else {
        return Ok(Handshake::Unreachable);
    };
    let connect = Box::pin(TlsConnector::from(Arc::new(config)).connect(name, stream));
    let Ok(Ok(stream)) = without_slot(timeout(TIMEOUT, connect)).await else {
        return Ok(Handshake::Broken);
    };
    let Some([leaf, intermediates @ ..]) = stream.get_ref().1.peer_certificates() else {
        return Ok(Handshake::Broken);
    };
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(ca.iter().map(|der| CertificateDer::from(&der[..])));
    let signed = ParsedCertificate::try_from(leaf).and_then(|leaf| {
        let now = UnixTime::now();
        verify_server_cert_signed_by_trust_anchor(&leaf, &roots, intermediates, now, algorithms.all)
    });
    Ok(if signed.is_ok() { Handshake::Passed } else { Handshake::Foreign(subject(leaf)) })
}

fn subject(certificate: &CertificateDer<'_>) -> String {
    let subject = X509Certificate::from_der(certificate).map(|(_, parsed)| parsed.subject().to_string());
    subject.unwrap_or_default().chars().take(LONGEST_SUBJECT).collect()
}

/// Lets the handshake finish with any certificate whose key the server has. The certificate is judged afterwards.
#[derive(Debug)]
struct AnyCertificate(WebPkiSupportedAlgorithms);

impl ServerCertVerifier for AnyCertificate {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        crypto::verify_tls12_signature(message, certificate, signature, &self.0)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        crypto::verify_tls13_signature(message, certificate, signature, &self.0)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_schemes()
    }
}

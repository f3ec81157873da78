//! Which servers a user's `ca.crt` vouches for.
//!
//! rustls accepts only a chain that leads to one of its certificates. Go and curl also accept a server that presents one
//! of them itself, even if it is marked as a CA, as `openssl req -x509` does by default.

use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{self, WebPkiSupportedAlgorithms};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};

/// Accepts a server whose certificate is one of `named`, or is issued by one of them or of the `public` CAs. Its name and
/// dates must fit in each case.
pub fn server_verifier(
    named: Vec<CertificateDer<'static>>,
    public: Vec<CertificateDer<'static>>,
) -> Arc<dyn ServerCertVerifier> {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(named.iter().cloned().chain(public));
    let algorithms = crypto::aws_lc_rs::default_provider().signature_verification_algorithms;
    Arc::new(Trust { named, roots, algorithms })
}

/// Whether a certificate in DER format has this host among its names.
pub fn is_for_host(certificate: &[u8], host: &str) -> bool {
    let (certificate, name) =
        (CertificateDer::from(certificate), ServerName::try_from(host.trim_matches(['[', ']'])));
    name.is_ok_and(|name| {
        ParsedCertificate::try_from(&certificate).and_then(|it| verify_server_name(&it, &name)).is_ok()
    })
}

#[derive(Debug)]
struct Trust {
    named: Vec<CertificateDer<'static>>,
    roots: RootCertStore,
    algorithms: WebPkiSupportedAlgorithms,
}

fn may_serve(certificate: &[u8], now: UnixTime) -> Result<(), CertificateError> {
    let (_, parsed) =
        x509_parser::parse_x509_certificate(certificate).map_err(|_| CertificateError::BadEncoding)?;
    let usage = parsed.extended_key_usage().map_err(|_| CertificateError::BadEncoding)?;
    match now.as_secs().cast_signed() {
        now if now < parsed.validity().not_before.timestamp() => Err(CertificateError::NotValidYet),
        now if now > parsed.validity().not_after.timestamp() => Err(CertificateError::Expired),
        _ if usage.is_some_and(|it| !it.value.server_auth && !it.value.any) => {
            Err(CertificateError::InvalidPurpose)
        }
        _ => Ok(()),
    }
}

impl ServerCertVerifier for Trust {
    fn verify_server_cert(
        &self,
        shown: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        _: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let parsed = ParsedCertificate::try_from(shown)?;
        if self.named.iter().any(|it| it == shown) {
            may_serve(shown, now)?;
        } else {
            verify_server_cert_signed_by_trust_anchor(&parsed, &self.roots, chain, now, self.algorithms.all)?;
        }
        verify_server_name(&parsed, name).map(|()| ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        shown: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls12_signature(message, shown, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        shown: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls13_signature(message, shown, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use rcgen::ExtendedKeyUsagePurpose::{self, ClientAuth};
    use rcgen::{BasicConstraints, CertificateParams, IsCa, KeyPair, date_time_ymd};

    use super::*;

    /// The certificate is valid from the tenth to the twentieth day after the epoch.
    fn self_signed(usages: &[ExtendedKeyUsagePurpose]) -> CertificateDer<'static> {
        let mut params = CertificateParams::new(["store.test".to_owned()]).unwrap();
        (params.not_before, params.not_after) = (date_time_ymd(1970, 1, 11), date_time_ymd(1970, 1, 21));
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.extended_key_usages = usages.to_vec();
        params.self_signed(&KeyPair::generate().unwrap()).unwrap().der().clone()
    }

    #[test]
    fn a_server_may_present_a_named_certificate_if_name_dates_and_purpose_fit() {
        let (named, twin, client) = (self_signed(&[]), self_signed(&[]), self_signed(&[ClientAuth]));
        let verifier = server_verifier(vec![client.clone(), named.clone()], Vec::new());
        for (shown, host, day, expected) in [
            (&named, "store.test", 15, "Ok("),
            (&named, "other.test", 15, "NotValidForName"),
            (&named, "store.test", 9, "NotValidYet"),
            (&named, "store.test", 21, "Expired"),
            (&twin, "store.test", 15, "CaUsedAsEndEntity"),
            (&client, "store.test", 15, "InvalidPurpose"),
        ] {
            let now = UnixTime::since_unix_epoch(Duration::from_hours(24 * day));
            let found = verifier.verify_server_cert(shown, &[], &host.try_into().unwrap(), &[], now);
            assert!(format!("{found:?}").contains(expected), "{expected}: {found:?}");
        }
    }
}

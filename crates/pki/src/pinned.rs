//! Credentials of two peers, each of which trusts the self-signed certificate of the other and nothing else.

use jiff::Timestamp;
use rcgen::DnType;

use crate::{
    CertificateTemplate, KeyKind, PemPair, PkiError, San, SecretBytes, Usage, ca, certificate, key,
    pem_blocks,
};

/// Generates a certificate for this DNS name. It cannot be renewed without changing the peer, so it lasts as long as a CA.
pub fn generate_pinned(name: &str, usage: Usage, now: Timestamp) -> Result<PemPair, PkiError> {
    let template = CertificateTemplate {
        common_name: name.to_owned(),
        organizations: Vec::new(),
        sans: vec![San::Dns(name.to_owned())],
        usage,
        days: ca::CA_DAYS,
        not_after: None,
        key: None,
    };
    let mut params = certificate::params(&template, now, Timestamp::MAX)?;
    params.distinguished_name.push(DnType::CommonName, name);
    let (pair, pem) = key::generate(KeyKind::EcdsaP256)?;
    let signed = params.self_signed(&pair).map_err(|why| PkiError::crypto("sign a certificate", why))?;
    Ok(PemPair { certificate: pem_blocks::encode_certificate(signed.der()), key: pem })
}

/// Generates a token that both peers know: 32 hexadecimal digits.
pub fn generate_token() -> Result<SecretBytes, PkiError> {
    let mut bytes = [0; 16];
    aws_lc_rs::rand::fill(&mut bytes).map_err(|why| PkiError::crypto("generate a token", why))?;
    Ok(hex::encode(bytes).into())
}

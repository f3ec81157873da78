//! The key pair that signs service account tokens.

use rcgen::PublicKeyData;

use crate::{KeyKind, PemPair, PkiError, key, pem_blocks};

const PUBLIC_KEY: &str = "PUBLIC KEY";

/// Generates the key pair for Secret `<name>-sa`. `tls.crt` is the public key (`PUBLIC KEY`), and `tls.key` the private
/// RSA key, as Cluster API stores them. k0s calls them `sa.pub` and `sa.key`.
///
/// Unlike the keys of the CAs, it is RSA because the identity services of clouds may accept nothing else.
pub fn generate_service_account() -> Result<PemPair, PkiError> {
    let (pair, pem) = key::generate(KeyKind::Rsa2048)?;
    let public = pem_blocks::encode(PUBLIC_KEY, &pair.subject_public_key_info());
    Ok(PemPair { certificate: public, key: pem })
}

/// Checks that both keys can be read and belong together.
pub fn check_service_account(public: &[u8], private: &[u8]) -> Result<(), PkiError> {
    let what = "service account public key";
    let pair = key::parse(private)?;
    let blocks = pem_blocks::blocks(what, public)?;
    // Cluster API and k0s also accept a certificate in place of the public key.
    let desired = key::public_der(&pair);
    let mut observed = false;
    for block in &blocks {
        let fits = match block.tag() {
            PUBLIC_KEY => block.contents() == desired,
            "RSA PUBLIC KEY" => key::is_rsa(&pair) && block.contents() == pair.der_bytes(),
            "CERTIFICATE" => {
                crate::ca::parse_certificate(what, block.contents())?.public_key().raw == desired
            }
            _ => continue,
        };
        if fits {
            return Ok(());
        }
        observed = true;
    }
    if observed {
        return Err(PkiError::KeyMismatch { what });
    }
    Err(PkiError::Missing { what, desired: PUBLIC_KEY })
}

//! Digests by which sets of certificates are compared.

use sha2::{Digest, Sha256};

use crate::{PkiError, pem_blocks};

/// SHA-256, in hex, of the certificates and public keys in a PEM text. Blank lines, comments and private keys do not
/// count.
pub fn certificates_digest(text: &[u8]) -> Result<String, PkiError> {
    let mut hash = Sha256::new();
    feed(&mut hash, text)?;
    Ok(hex::encode(hash.finalize()))
}

/// One digest of all CAs of a cluster, by which a changed CA is recognised (H-9). It is the value of the annotation
/// `k0smotron.io/authorities`. `cas` has the `tls.crt` of each purpose (`ca`, `proxy`, `etcd`, `sa`), in any order.
pub fn ca_digest<'a>(cas: impl IntoIterator<Item = (&'a str, &'a [u8])>) -> Result<String, PkiError> {
    let mut all: Vec<_> = cas.into_iter().collect();
    all.sort_unstable();
    let mut hash = Sha256::new();
    for (purpose, text) in all {
        hash.update(length(purpose.as_bytes()));
        hash.update(purpose);
        feed(&mut hash, text)?;
    }
    Ok(hex::encode(hash.finalize()))
}

fn feed(hash: &mut Sha256, text: &[u8]) -> Result<(), PkiError> {
    let what = "certificate";
    let blocks: Vec<_> = pem_blocks::blocks(what, text)?
        .into_iter()
        .filter(|block| block.tag() == "CERTIFICATE" || block.tag().ends_with("PUBLIC KEY"))
        .collect();
    if blocks.is_empty() {
        return Err(PkiError::Missing { what, desired: "CERTIFICATE" });
    }
    hash.update(blocks.len().to_be_bytes());
    for block in blocks {
        hash.update(length(block.contents()));
        hash.update(block.contents());
    }
    Ok(())
}

/// The length is hashed before each content, so two different sets never give the same bytes.
fn length(bytes: &[u8]) -> [u8; 8] {
    (bytes.len() as u64).to_be_bytes()
}

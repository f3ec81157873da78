//! The private key of the user who logs in: an Ed25519, ECDSA or RSA key in the formats OpenSSH, PKCS#1, PKCS#8 or SEC1
//! (R-28).

use std::fmt;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use russh::keys::ssh_key::private::KeypairData;
use russh::keys::{Certificate, PrivateKey};
use sha2::{Digest as _, Sha256};
use zeroize::Zeroizing;

use super::rsa::RsaKey;

/// A private key, and its OpenSSH certificate if there is one.
#[derive(Clone)]
pub struct UserKey {
    pub(super) kind: Kind,
    pub(super) certificate: Option<Certificate>,
    digest: String,
}

#[derive(Clone)]
pub(super) enum Kind {
    /// Ed25519 or ECDSA.
    Other(Arc<PrivateKey>),
    Rsa(RsaKey),
}

/// Why a text cannot be used as a private key. It never contains a part of the text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UserKeyError(String);

impl fmt::Display for UserKeyError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Debug for UserKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "UserKey({})", self.algorithm())
    }
}

impl PartialEq for UserKey {
    fn eq(&self, other: &Self) -> bool {
        self.digest == other.digest
    }
}

impl Eq for UserKey {}

impl UserKey {
    pub fn parse(
        text: &str,
        passphrase: Option<&str>,
        certificate: Option<&str>,
    ) -> Result<Self, UserKeyError> {
        let certificate = certificate
            .map(|line| Certificate::from_openssh(line.trim()))
            .transpose()
            .map_err(|_| UserKeyError("the certificate is not an OpenSSH user certificate".into()))?;
        let text = Zeroizing::new(as_saved(text));
        // Keys with the same digest share a login on a jump host, so it is not shortened.
        let certified = certificate.as_ref().and_then(|it| it.to_bytes().ok()).unwrap_or_default();
        let digest =
            hex::encode(Sha256::new().chain_update(text.as_bytes()).chain_update(certified).finalize());
        Ok(Self { kind: kind(&text, passphrase)?, certificate, digest })
    }

    /// `ssh-ed25519` ...
    pub(crate) fn algorithm(&self) -> String {
        match &self.kind {
            Kind::Other(key) => key.algorithm().to_string(),
            Kind::Rsa(_) => "ssh-rsa".into(),
        }
    }

    /// A digest by which keys can be compared without showing them.
    pub fn digest(&self) -> &str {
        &self.digest
    }
}

/// Undoes what copying does to a key: blanks around lines, empty lines, and line ends that were converted, escaped or
/// turned into spaces.
fn as_saved(pasted: &str) -> String {
    let (mut text, mut is_in_marker) = (String::with_capacity(pasted.len() + 1), false);
    for word in pasted.split("\\n").flat_map(|it| it.split("\\r")).flat_map(str::split_whitespace) {
        is_in_marker = (is_in_marker || matches!(word, "-----BEGIN" | "-----END")) && !word.ends_with('-');
        text.push_str(word);
        text.push(if is_in_marker || matches!(word, "Proc-Type:" | "DEK-Info:") { ' ' } else { '\n' });
    }
    text
}

fn kind(text: &str, passphrase: Option<&str>) -> Result<Kind, UserKeyError> {
    let begin = text.lines().find(|line| line.starts_with("-----BEGIN ")).unwrap_or_default();
    match begin {
        "" => Err(UserKeyError("it is not in PEM format; a private key begins with \"-----BEGIN\"".into())),
        "-----BEGIN RSA PRIVATE KEY-----" => rsa_pkcs1(text),
        "-----BEGIN OPENSSH PRIVATE KEY-----" => openssh(text, passphrase),
        _ => other(text, passphrase),
    }
}

fn rsa_pkcs1(text: &str) -> Result<Kind, UserKeyError> {
    if text.contains("ENCRYPTED") {
        return Err(UserKeyError(
            "it is an RSA key in the old encrypted form; convert it with \"ssh-keygen -p -f FILE\"".into(),
        ));
    }
    RsaKey::from_pkcs1(&der(text))
        .map(Kind::Rsa)
        .ok_or_else(|| UserKeyError("it is damaged, or not an RSA key of 2048 to 8192 bits".into()))
}

fn openssh(text: &str, passphrase: Option<&str>) -> Result<Kind, UserKeyError> {
    let damaged = |_| UserKeyError("it begins with \"BEGIN OPENSSH PRIVATE KEY\" but is damaged".into());
    let mut key = PrivateKey::from_openssh(text).map_err(damaged)?;
    if key.is_encrypted() {
        let passphrase = passphrase.ok_or_else(|| {
            UserKeyError("it is encrypted; put its passphrase into key \"passphrase\" of the Secret".into())
        })?;
        key = key.decrypt(passphrase).map_err(|_| UserKeyError("its passphrase is wrong".into()))?;
    }
    of_decoded(key)
}

/// An RSA key is handed to our own signer.
fn of_decoded(key: PrivateKey) -> Result<Kind, UserKeyError> {
    match key.key_data() {
        KeypairData::Rsa(pair) => RsaKey::from_openssh(pair)
            .map(Kind::Rsa)
            .ok_or_else(|| UserKeyError("it is not an RSA key of 2048 to 8192 bits".into())),
        KeypairData::Ed25519(_) | KeypairData::Ecdsa(_) => Ok(Kind::Other(Arc::new(key))),
        _ => Err(UserKeyError(format!("keys of type {} are not supported", key.algorithm()))),
    }
}

/// PKCS#8 and SEC1.
fn other(text: &str, passphrase: Option<&str>) -> Result<Kind, UserKeyError> {
    if let Some(rsa) = RsaKey::from_pkcs8(&der(text)) {
        return Ok(Kind::Rsa(rsa));
    }
    let key = russh::keys::decode_secret_key(text, passphrase).map_err(|_| {
        UserKeyError("it is not an Ed25519, ECDSA or RSA key, or it is damaged, or it is encrypted and its passphrase is missing or wrong".into())
    })?;
    of_decoded(key)
}

/// The content of the first PEM block.
fn der(text: &str) -> Zeroizing<Vec<u8>> {
    let body: Zeroizing<String> = Zeroizing::new(
        text.lines()
            .skip_while(|line| !line.starts_with("-----BEGIN "))
            .skip(1)
            .take_while(|line| !line.starts_with("-----END "))
            .map(str::trim)
            .collect(),
    );
    Zeroizing::new(STANDARD.decode(body.as_bytes()).unwrap_or_default())
}

#[test]
fn r_28_a_key_is_read_however_it_was_pasted() {
    use russh::keys::ssh_key::{LineEnding, private::Ed25519Keypair};
    let saved = PrivateKey::from(Ed25519Keypair::from_seed(&[7; 32])).to_openssh(LineEnding::LF).unwrap();
    assert_eq!(as_saved(&saved), *saved);
    for end in ["  \n", "\r", "\t\r\n    ", "\n\n", "\u{a0}\n", " ", "\\n", "\\r\\n"] {
        let pasted = UserKey::parse(&saved.replace('\n', end), None, None).unwrap();
        assert_eq!(pasted, UserKey::parse(&saved, None, None).unwrap(), "{end:?}");
    }
}

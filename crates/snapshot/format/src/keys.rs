//! The user's identities, the key of each file, and `sealedKeys`.

use std::collections::BTreeMap;
use std::io::Read as _;

use age::secrecy::ExposeSecret as _;
use age::{DecryptError, Decryptor, Encryptor, pq, x25519};
use aws_lc_rs::{constant_time, digest, hmac};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use crate::{Cause, EXTENDED, Extension, FORMAT, Failure, Hidden, check_format};

/// The key under which the user's Secret has the identities.
pub const IDENTITY_KEY: &str = "identity";

/// The names of a cluster's keys, which are the suffixes of their Secrets.
pub const PURPOSES: [&str; 4] = ["ca", "etcd", "proxy", "sa"];

/// Each identity is tried on each recipient in a header, so the product of these bounds the work of opening the keys.
const MOST_IDENTITIES: usize = 256;
const LONGEST_HEADER: usize = 4096;

const CLASSIC: &str = "AGE-SECRET-KEY-";
const POST_QUANTUM: &str = "AGE-SECRET-KEY-PQ-";

/// What `sealedKeys` holds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Keys {
    /// Opens the snapshot's file.
    pub file: FileKey,
    /// The keys of the cluster, by their [purpose](PURPOSES).
    pub cluster: BTreeMap<String, Pair>,
}

/// A CA or the service account key, as PEM.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pair {
    /// The certificate or public key.
    pub public: String,
    pub private: Hidden,
}

#[derive(Serialize, Deserialize)]
struct Versioned<T> {
    format: u32,
    #[serde(default)]
    mac: String,
    #[serde(flatten)]
    content: T,
}

#[derive(Serialize)]
struct Content<'a> {
    #[serde(flatten)]
    keys: &'a Keys,
    #[serde(flatten)]
    extension: Option<&'a Extension>,
}

/// An age identity that opens a single file, so that Jobs never need the user's.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Hidden", into = "Hidden")]
pub struct FileKey {
    text: Hidden,
    recipient: String,
}

impl FileKey {
    /// A random key.
    #[allow(deprecated)] // the age of Debian 12 knows no other type
    pub fn generate() -> Self {
        let identity = x25519::Identity::generate();
        let text = Hidden::new(identity.to_string().expose_secret());
        Self { text, recipient: identity.to_public().to_string() }
    }

    /// The key's public half.
    pub fn recipient(&self) -> &str {
        &self.recipient
    }

    /// The key in the form that decrypts.
    pub fn identity(&self) -> Result<Box<dyn age::Identity>, Failure> {
        Ok(parse(&self.text)?.0)
    }

    /// The passphrase of one temporary copy. It tells nothing about this key.
    pub fn copy_key(&self, nonce: &str) -> Hidden {
        Hidden::new(hex::encode(self.derive("copy", nonce)))
    }

    /// Anyone can encrypt for a recipient, but only the holder of the identity can compute this.
    fn mac(&self, keys: &Keys, extension: Option<&Extension>, sha256: &str) -> String {
        let mut fields = vec![sha256, keys.file.text.expose()];
        for (purpose, pair) in &keys.cluster {
            fields.extend([purpose.as_str(), pair.public.as_str(), pair.private.expose()]);
        }
        fields.extend(extension.into_iter().flat_map(Extension::fields));
        let mut content = digest::Context::new(&digest::SHA256);
        for field in fields {
            content.update(format!("{}:", field.len()).as_bytes());
            content.update(field.as_bytes());
        }
        // With a purpose of its own, no MAC of format 2 is valid for format 1.
        hex::encode(self.derive(extension.map_or("mac", |_| "mac2"), &hex::encode(content.finish())))
    }

    fn derive(&self, purpose: &str, nonce: &str) -> hmac::Tag {
        let key = hmac::Key::new(hmac::HMAC_SHA256, self.text.expose().as_bytes());
        hmac::sign(&key, format!("k0smotron.io/snapshot/{purpose}/{nonce}").as_bytes())
    }
}

/// An identity and its recipient.
fn parse(text: &Hidden) -> Result<(Box<dyn age::Identity>, String), Failure> {
    if let Ok(identity) = text.expose().parse::<x25519::Identity>() {
        Ok((Box::new(identity.clone()), identity.to_public().to_string()))
    } else if let Ok(identity) = text.expose().parse::<pq::Identity>() {
        Ok((Box::new(identity.clone()), identity.to_public().to_string()))
    } else {
        Err(Failure::new(Cause::InvalidKey, "a key is not an age identity"))
    }
}

/// Encrypts for these public keys, which must be of one type.
#[allow(deprecated)] // the user chooses the type
pub fn encryptor(recipients: &[String]) -> Result<Encryptor, Failure> {
    let invalid = || Failure::new(Cause::InvalidKey, "the recipients are not public keys of one type");
    let mut parsed: Vec<Box<dyn age::Recipient>> = Vec::new();
    for text in recipients {
        match text.parse::<x25519::Recipient>() {
            Ok(recipient) => parsed.push(Box::new(recipient)),
            Err(_) => parsed.push(Box::new(text.parse::<pq::Recipient>().map_err(|_| invalid())?)),
        }
    }
    Encryptor::with_recipients(parsed.iter().map(|it| &**it as &dyn age::Recipient)).map_err(|_| invalid())
}

impl TryFrom<Hidden> for FileKey {
    type Error = Failure;

    fn try_from(text: Hidden) -> Result<Self, Failure> {
        Ok(Self { recipient: parse(&text)?.1, text })
    }
}

impl From<FileKey> for Hidden {
    fn from(key: FileKey) -> Self {
        key.text
    }
}

/// The user's age identities. The first seals, and all open.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identities {
    first: FileKey,
    older: Vec<FileKey>,
}

impl Identities {
    /// Reads the output of one or more runs of `age-keygen`.
    pub fn parse(file: &[u8]) -> Result<Self, Failure> {
        let text = Hidden::of_secret(file);
        let lines = text.expose().lines().flat_map(|it| it.trim().split('\r'));
        let lines = lines.map(|it| it.trim_start_matches('\u{feff}').trim()).zip(1_usize..);
        let lines = lines.filter(|(line, _)| !line.is_empty() && !line.starts_with('#'));
        if lines.clone().nth(MOST_IDENTITIES).is_some() {
            let detail =
                format!("the encryption key has more identities than the limit of {MOST_IDENTITIES}");
            return Err(Failure::new(Cause::InvalidKey, detail));
        }
        let mut keys = lines.map(|(line, number)| {
            FileKey::try_from(Hidden::new(line)).map_err(|_| {
                let found = if line.starts_with("age1") { "a public key, not" } else { "not" };
                let detail =
                    format!("line {number} of the encryption key is {found} an identity from age-keygen");
                Failure::new(Cause::InvalidKey, detail)
            })
        });
        let first =
            keys.next().ok_or_else(|| Failure::new(Cause::InvalidKey, "the encryption key is empty"))??;
        Ok(Self { first, older: keys.collect::<Result<_, _>>()? })
    }

    /// The public half of the identity that seals.
    pub fn recipient(&self) -> String {
        self.first.recipient.clone()
    }

    /// The key for the file of a new Snapshot. It is derived, so a manager that restarts finds it again.
    pub fn file_key(&self, snapshot_uid: &str) -> Result<FileKey, Failure> {
        // A classic key would undo the protection of a post-quantum identity.
        let is_post_quantum = self.first.text.expose().starts_with(POST_QUANTUM);
        let prefix = bech32::Hrp::parse_unchecked(if is_post_quantum { POST_QUANTUM } else { CLASSIC });
        let text =
            bech32::encode_upper::<bech32::Bech32>(prefix, self.first.derive("file", snapshot_uid).as_ref());
        Hidden::new(text.map_err(|_| Failure::new(Cause::Unexpected, "cannot encode a key"))?).try_into()
    }

    /// The value of `sealedKeys` for the file with this checksum, in format 2 if there is an extension. It is different
    /// each time.
    pub fn seal(&self, keys: &Keys, extension: Option<&Extension>, sha256: &str) -> Result<String, Failure> {
        let (format, mac) = (extension.map_or(FORMAT, |_| EXTENDED), self.first.mac(keys, extension, sha256));
        let sealed = encryptor(&[self.recipient()])?.wrap_output(Vec::new()).and_then(|mut output| {
            serde_json::to_writer(
                &mut output,
                &Versioned { format, mac, content: Content { keys, extension } },
            )?;
            output.finish()
        });
        Ok(BASE64_STANDARD
            .encode(sealed.map_err(|_| Failure::new(Cause::Unexpected, "cannot seal the keys"))?))
    }

    /// Opens `sealedKeys` of format 1, if one of the identities sealed it for the file with this checksum.
    pub fn open(&self, sealed: &str, sha256: &str) -> Result<Keys, Failure> {
        match self.open_extended(sealed, sha256)? {
            (keys, None) => Ok(keys),
            _ => Err(Failure::new(
                Cause::UnknownFormat,
                "the snapshot has format 2, and its keyring would be lost",
            )),
        }
    }

    /// Like `open`, for both formats. The caller [checks](crate::Origin::check) the manifest against the extension.
    pub fn open_extended(&self, sealed: &str, sha256: &str) -> Result<(Keys, Option<Extension>), Failure> {
        #[derive(Deserialize)]
        struct Version {
            format: u32,
        }
        let damaged = || Failure::new(Cause::Damaged, "spec.stored.sealedKeys is damaged");
        let sealed =
            BASE64_STANDARD.decode(sealed.split_whitespace().collect::<String>()).map_err(|_| damaged())?;
        if sealed.get(..LONGEST_HEADER).is_some_and(|start| !start.windows(5).any(|it| it == b"\n--- ")) {
            let detail = format!(
                "the age header of spec.stored.sealedKeys exceeds the limit of {LONGEST_HEADER} bytes"
            );
            return Err(Failure::new(Cause::Damaged, detail));
        }
        for key in [&self.first].into_iter().chain(&self.older) {
            let (identity, mut plain) = (key.identity()?, Zeroizing::new(Vec::with_capacity(sealed.len())));
            let header = Decryptor::new_buffered(sealed.as_slice()).map_err(|_| damaged())?;
            match header.decrypt(std::iter::once(&*identity as &dyn age::Identity)) {
                Ok(mut input) => input.read_to_end(&mut plain).map_err(|_| damaged())?,
                Err(DecryptError::NoMatchingKeys) => continue,
                Err(_) => return Err(damaged()),
            };
            check_format(serde_json::from_slice::<Version>(&plain).map_err(|_| damaged())?.format)?;
            let found: Versioned<Keys> = serde_json::from_slice(&plain).map_err(|_| damaged())?;
            let extension = (found.format == EXTENDED).then(|| serde_json::from_slice::<Extension>(&plain));
            let extension = extension.transpose().map_err(|_| damaged())?;
            let is_authentic = [&self.first].into_iter().chain(&self.older).any(|it| {
                let expected = it.mac(&found.content, extension.as_ref(), sha256);
                constant_time::verify_slices_are_equal(expected.as_bytes(), found.mac.as_bytes()).is_ok()
            });
            let detail = "spec.stored.sealedKeys or spec.stored.sha256 was changed or forged";
            return if is_authentic {
                Ok((found.content, extension))
            } else {
                Err(Failure::new(Cause::Damaged, detail))
            };
        }
        Err(Failure::new(Cause::WrongKey, "the encryption key does not open the snapshot"))
    }
}

//! Join tokens: a compressed kubeconfig as one line of text.

use std::io::{Read as _, Write as _};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use flate2::{Compression, GzBuilder, read::GzDecoder};
use pki::{Credentials, Kubeconfig, SecretBytes};

/// The name of the cluster and of the context in the kubeconfig.
const ENTRY: &str = "k0s";
/// The length of the id and of the secret. Both consist of `[a-z0-9]`.
const ID_LENGTH: usize = 6;
const SECRET_LENGTH: usize = 16;
const ALPHABET: &[u8; 36] = b"abcdefghijklmnopqrstuvwxyz0123456789";
/// A token has about 2 KiB after decompression. The limit protects against texts that would exhaust the memory.
const LARGEST: u64 = 1 << 20;

/// What a host becomes when it joins with a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Role {
    Worker,
    /// Another controller.
    Controller,
}

impl Role {
    /// The name of the user in the kubeconfig. It tells k0s the role.
    pub fn user(self) -> &'static str {
        match self {
            Self::Worker => "kubelet-bootstrap",
            Self::Controller => "controller-bootstrap",
        }
    }
}

/// Why a text is not a join token. The message never contains a part of it (K0S-11).
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TokenError {
    /// Not base64.
    #[error("the join token is not valid base64; copy all of it, as one line")]
    Base64,
    /// The token cannot be decompressed.
    #[error("the join token cannot be decompressed (gzip); copy all of it")]
    Gzip,
    /// The token contains no usable kubeconfig.
    #[error("the join token contains no usable kubeconfig: {0}")]
    Kubeconfig(String),
    /// The name of the user is that of no role.
    #[error("wrong token type {0}, expected kubelet-bootstrap or controller-bootstrap")]
    Role(String),
    /// The id is invalid.
    #[error("token id must be {ID_LENGTH} characters of a-z and 0-9")]
    Id,
    /// The secret is invalid.
    #[error("token secret must be {SECRET_LENGTH} characters of a-z and 0-9")]
    Secret,
}

/// A bootstrap token: an id and a secret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BootstrapToken {
    id: String,
    secret: SecretBytes,
}

impl BootstrapToken {
    /// From an existing id and secret.
    pub fn new(id: &str, secret: &str) -> Result<Self, TokenError> {
        if !of_alphabet(id, ID_LENGTH) {
            return Err(TokenError::Id);
        }
        if !of_alphabet(secret, SECRET_LENGTH) {
            return Err(TokenError::Secret);
        }
        Ok(Self { id: id.to_owned(), secret: secret.to_owned().into() })
    }

    /// A new token. `fill` overwrites a buffer with random bytes.
    pub fn generate(mut fill: impl FnMut(&mut [u8])) -> Self {
        let id = draw(ID_LENGTH, &mut fill);
        Self { id, secret: draw(SECRET_LENGTH, &mut fill).into() }
    }

    /// A new secret for an existing id. Callers store the id before they create the token, so that only one is created
    /// even if they are interrupted (H-45).
    pub fn generate_for(id: &str, mut fill: impl FnMut(&mut [u8])) -> Result<Self, TokenError> {
        Self::new(id, &draw(SECRET_LENGTH, &mut fill))
    }

    /// Reads `<id>.<secret>`.
    pub fn parse(text: &str) -> Result<Self, TokenError> {
        let (id, secret) = text.split_once('.').ok_or(TokenError::Id)?;
        Self::new(id, secret)
    }

    /// The id. It is not secret, and is part of names.
    pub fn id(&self) -> &str {
        &self.id
    }

    pub fn secret(&self) -> &SecretBytes {
        &self.secret
    }

    /// `<id>.<secret>`, the bearer token.
    pub fn bearer(&self) -> SecretBytes {
        let mut bearer = Vec::with_capacity(ID_LENGTH + 1 + SECRET_LENGTH);
        bearer.extend_from_slice(self.id.as_bytes());
        bearer.push(b'.');
        bearer.extend_from_slice(self.secret.expose());
        bearer.into()
    }
}

/// A join token with its parts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JoinToken {
    /// What a host becomes with it.
    pub role: Role,
    /// `https://host:port` of the Kubernetes API for workers, or of the join API of k0s for controllers. An IPv6
    /// address has brackets.
    pub server: String,
    /// The certificate of the cluster's CA in PEM format.
    pub ca: Vec<u8>,
    pub token: BootstrapToken,
}

impl JoinToken {
    /// The text of the token: a kubeconfig, compressed with gzip, in base64, without a newline. Equal input gives equal
    /// text.
    pub fn encode(&self) -> Result<SecretBytes, TokenError> {
        let Self { role, server, ca, token } = self;
        let kubeconfig = Kubeconfig {
            cluster: ENTRY.to_owned(),
            user: role.user().to_owned(),
            context: ENTRY.to_owned(),
            server: server.clone(),
            ca: ca.clone(),
            proxy_url: None,
            server_name: None,
            credentials: Credentials::Token(token.bearer()),
        };
        let yaml = kubeconfig.to_yaml().map_err(|why| TokenError::Kubeconfig(why.to_string()))?;
        // Writing to memory does not fail, so these errors are not expected.
        let mut gzip = GzBuilder::new().mtime(0).write(Vec::new(), Compression::best());
        gzip.write_all(yaml.expose()).map_err(|_| TokenError::Gzip)?;
        let packed = gzip.finish().map_err(|_| TokenError::Gzip)?;
        Ok(STANDARD.encode(packed).into())
    }

    /// Reads a token, also one that k0s has made.
    pub fn decode(text: &[u8]) -> Result<Self, TokenError> {
        let packed = STANDARD.decode(text.trim_ascii()).map_err(|_| TokenError::Base64)?;
        let mut yaml = Vec::new();
        GzDecoder::new(packed.as_slice())
            .take(LARGEST)
            .read_to_end(&mut yaml)
            .map_err(|_| TokenError::Gzip)?;
        let found = Kubeconfig::parse(&yaml).map_err(|why| TokenError::Kubeconfig(why.to_string()))?;
        let role = [Role::Worker, Role::Controller]
            .into_iter()
            .find(|role| role.user() == found.user)
            .ok_or(TokenError::Role(found.user))?;
        let Credentials::Token(bearer) = found.credentials else {
            return Err(TokenError::Kubeconfig("the user has no token".to_owned()));
        };
        let token = BootstrapToken::parse(bearer.expose_str().ok_or(TokenError::Id)?)?;
        Ok(Self { role, server: found.server, ca: found.ca, token })
    }
}

fn of_alphabet(text: &str, length: usize) -> bool {
    text.len() == length && text.bytes().all(|byte| ALPHABET.contains(&byte))
}

/// A random text. Bytes from 252 on are not used, because 252 is a multiple of 36: otherwise the first letters would be
/// more likely than the others.
fn draw(length: usize, fill: &mut impl FnMut(&mut [u8])) -> String {
    let mut text = String::with_capacity(length);
    let mut buffer = [0_u8; 32];
    while text.len() < length {
        fill(&mut buffer);
        let fair = buffer.iter().filter(|byte| **byte < 252).map(|byte| usize::from(*byte) % ALPHABET.len());
        for place in fair.take(length - text.len()) {
            text.push(char::from(ALPHABET[place]));
        }
    }
    text
}

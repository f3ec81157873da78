//! The beginning of a connection: TCP, the host key and the login.

use std::fmt;
use std::ops::Deref;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures::FutureExt as _;
use reconcile::{clock, without_slot};
use russh::client::{self, AuthResult, Handle};
use russh::keys::{Algorithm, HashAlg, PrivateKeyWithHashAlg, PublicKeyOrCertificate};
use tokio::io::{AsyncBufReadExt as _, AsyncRead, AsyncWrite, BufReader};
use tokio::net::TcpStream;

use super::algorithms;
use super::connection::Target;
use super::host_key::{Trust, fingerprint};
use super::jump::Login;
use super::rsa::SignError;
use super::user_key::{Kind, UserKey};
use crate::failure::{Failure, Reason};
use crate::hop::Hop;

/// A silent host is sent a keep-alive message this often. After three without an answer the connection counts as lost.
const KEEP_ALIVE: Duration = Duration::from_secs(30);
/// SSH servers close a connection on which nobody logs in, after two minutes by default. One that is older than this is
/// replaced by a new one.
const FRESH: Duration = Duration::from_secs(30);

pub(super) struct Guard {
    trust: Trust,
    observed: Arc<Mutex<Option<String>>>,
    /// Keeps the login on the jump host for as long as this connection lasts.
    _via: Option<Login>,
}

impl client::Handler for Guard {
    type Error = russh::Error;

    async fn check_server_key(&mut self, key: &PublicKeyOrCertificate) -> Result<bool, russh::Error> {
        let PublicKeyOrCertificate::PublicKey { key, .. } = key else { return Ok(false) };
        let fingerprint = fingerprint(key);
        let accepted = self.trust.accepts(&fingerprint);
        *self.observed.lock().unwrap_or_else(PoisonError::into_inner) = Some(fingerprint);
        Ok(accepted)
    }
}

/// A server, as messages name it.
#[derive(Clone, Copy)]
pub(super) struct Peer<'a>(pub(super) Hop, pub(super) &'a Target);

impl Deref for Peer<'_> {
    type Target = Target;

    fn deref(&self) -> &Target {
        self.1
    }
}

impl fmt::Display for Peer<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self(hop @ Hop::Jump, target) => write!(f, "{hop} {target}"),
            Self(Hop::Host, target) => write!(f, "{target}"),
        }
    }
}

pub(super) trait Stream: AsyncRead + AsyncWrite + Unpin + Send {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send> Stream for T {}

/// A connection on which the server has sent its first bytes, and the login that forwards it.
pub(super) struct Socket(Box<dyn Stream>, Option<Login>);

impl Socket {
    /// Waits for those bytes, which an SSH server sends at once.
    pub(super) async fn answered(
        stream: impl Stream + 'static,
        target: Peer<'_>,
        via: Option<Login>,
    ) -> Result<Self, Failure> {
        let mut stream = BufReader::new(stream);
        within(target, "the SSH handshake", stream.fill_buf()).await?.map_err(|why| refused(target, &why))?;
        Ok(Self(Box::new(stream), via))
    }
}

fn refused(target: Peer<'_>, why: &std::io::Error) -> Failure {
    let spec = target.0.path();
    Failure::new(
        Reason::ConnectFailed,
        format!(
            "cannot connect to {target}: {why}; is the host up, and are {spec}.address and {spec}.port right?"
        ),
    )
}

/// Connects without a jump host.
pub(super) async fn dial(target: Peer<'_>) -> Result<Socket, Failure> {
    let connecting = TcpStream::connect((target.address.as_str(), target.port));
    let stream = within(target, "connecting", connecting).await?.map_err(|why| refused(target, &why))?;
    // Small packets must not be held back. If this option cannot be set, that only costs milliseconds.
    let _ = stream.set_nodelay(true);
    Socket::answered(stream, target, None).await
}

/// Connects, through the jump host if there is one.
pub(super) async fn reach(target: Peer<'_>) -> Result<Socket, Failure> {
    match &target.via {
        Some(jump) => jump.forward(target).boxed().await,
        None => dial(target).await,
    }
}

/// The handshake in which the server shows an accepted key, and the offer that has led to it. The server may have got
/// a key of another type besides the known one, and prefer it, so it is asked for each type.
pub(super) async fn with_accepted_key<T, F: Future<Output = Result<T, Failure>>>(
    handshake: impl Fn(&'static [Algorithm]) -> F,
) -> Result<(T, &'static [Algorithm]), Failure> {
    let all = algorithms::HOST_KEYS.as_slice();
    let first = handshake(all).await;
    if matches!(&first, Err(failure) if failure.reason == Reason::HostKeyMismatch) {
        for others in algorithms::other_host_keys() {
            if let Ok(again) = handshake(others).await {
                return Ok((again, others));
            }
        }
    }
    Ok((first?, all))
}

/// Connects and checks the host key. While the host does not answer, it is none of those that are worked on.
pub(super) async fn greet(
    target: Peer<'_>,
    trust: &Trust,
    host_keys: &'static [Algorithm],
) -> Result<(Handle<Guard>, String), Failure> {
    let began = clock::instant();
    let mut socket = without_slot(reach(target)).await?;
    if began.elapsed() > FRESH {
        socket = reach(target).await?;
    }
    exchange_keys(socket, target, trust, host_keys).await
}

/// Checks the host key, and returns its fingerprint too.
pub(super) async fn exchange_keys(
    Socket(socket, via): Socket,
    target: Peer<'_>,
    trust: &Trust,
    host_keys: &'static [Algorithm],
) -> Result<(Handle<Guard>, String), Failure> {
    let mut config = client::Config::default();
    config.keepalive_interval = Some(KEEP_ALIVE);
    config.keepalive_max = 3;
    config.nodelay = true;
    config.preferred = algorithms::offered(host_keys);
    let observed = Arc::new(Mutex::new(None));
    let guard = Guard { trust: trust.clone(), observed: observed.clone(), _via: via };
    let handshake = client::connect_stream(Arc::new(config), socket, guard);
    let shaken = within(target, "the SSH handshake", handshake).await?;
    let observed = observed.lock().unwrap_or_else(PoisonError::into_inner).take();
    match (shaken, observed) {
        (Ok(handle), Some(fingerprint)) => Ok((handle, fingerprint)),
        (_, Some(shown)) if !trust.accepts(&shown) => Err(mismatch(target, trust, &shown)),
        (Err(russh::Error::NoCommonAlgo { kind, ours, .. }), _) => Err(Failure::new(
            Reason::ConnectFailed,
            format!(
                "{target} and this manager have no algorithm in common: {}",
                algorithms::remedy(&kind, &ours)
            ),
        )),
        (Err(why), _) => Err(Failure::new(
            Reason::ConnectFailed,
            format!("no SSH connection to {target}: {why}; is an SSH server listening there?"),
        )),
        (Ok(_), None) => Err(Failure::new(Reason::InternalError, format!("{target} has shown no host key"))),
    }
}

fn mismatch(target: Peer<'_>, trust: &Trust, shown: &str) -> Failure {
    let known = match trust {
        Trust::Only(known) => known.iter().cloned().collect::<Vec<_>>().join(", "),
        Trust::Any => String::new(),
    };
    let (hop, spec, accept) = (target.0, target.0.path(), target.0.accept_new_key());
    let message = format!(
        "{target} has host key {shown}, but {known} is expected; if the {hop} was reinstalled, correct \
         {spec}.hostKeys or set annotation {accept}: \"true\". Otherwise another computer may be answering \
         in its place"
    );
    Failure::new(Reason::HostKeyMismatch, message)
}

pub(super) async fn log_in(
    handle: &mut Handle<Guard>,
    target: Peer<'_>,
    key: &UserKey,
) -> Result<(), Failure> {
    within(target, "logging in", authenticate(handle, target, key)).await?
}

async fn authenticate(handle: &mut Handle<Guard>, target: Peer<'_>, key: &UserKey) -> Result<(), Failure> {
    let (user, spec) = (target.user.clone(), target.0.path());
    let gone = |why: russh::Error| {
        Failure::new(Reason::ConnectFailed, format!("{target} closed the connection during login: {why}"))
    };
    let result = match (&key.kind, &key.certificate) {
        (Kind::Other(private), Some(certificate)) => handle
            .authenticate_openssh_cert(
                user,
                PrivateKeyWithHashAlg::new(private.clone(), None),
                certificate.clone(),
            )
            .await
            .map_err(gone)?,
        (Kind::Other(private), None) => {
            let private = PrivateKeyWithHashAlg::new(private.clone(), None);
            handle.authenticate_publickey(user, private).await.map_err(gone)?
        }
        (Kind::Rsa(rsa), certificate) => {
            // A server that does not tell its algorithms accepts SHA-2, or is so old that it would refuse the login
            // anyway.
            let hash = match handle.best_supported_rsa_hash().await.map_err(gone)? {
                Some(Some(HashAlg::Sha512)) | None => HashAlg::Sha512,
                _ => HashAlg::Sha256,
            };
            let mut signer = rsa.clone();
            let outcome = match certificate {
                Some(certificate) => {
                    handle
                        .authenticate_certificate_with(user, certificate.clone(), Some(hash), &mut signer)
                        .await
                }
                None => {
                    handle
                        .authenticate_publickey_with(user, rsa.public.clone(), Some(hash), &mut signer)
                        .await
                }
            };
            outcome.map_err(|error| match error {
                SignError::Gone => target.lost(),
                SignError::Sign => Failure::new(Reason::SSHKeyInvalid, "the RSA key cannot sign"),
            })?
        }
    };
    match result {
        AuthResult::Success => Ok(()),
        AuthResult::Failure { partial_success: true, .. } => Err(Failure::new(
            Reason::AuthFailed,
            format!(
                "{target} accepts the key but asks for a second factor; set AuthenticationMethods in its sshd_config to publickey for user {}",
                target.user
            ),
        )),
        AuthResult::Failure { .. } => Err(Failure::new(
            Reason::AuthFailed,
            format!(
                "{target} refuses user {} with the {} key of {spec}.sshKeyRef; add its public key to the \
                 user's authorized_keys, or correct {spec}.user or the Secret. If those are right, check \
                 PermitRootLogin, AllowUsers, AllowGroups and PubkeyAcceptedAlgorithms in sshd_config",
                target.user,
                key.algorithm()
            ),
        )),
    }
}

pub(super) async fn within<T>(
    target: Peer<'_>,
    doing: &str,
    what: impl Future<Output = T>,
) -> Result<T, Failure> {
    let (limit, from) = (target.connect, if target.via.is_some() { "there" } else { "here" });
    tokio::time::timeout(limit, what).await.map_err(|_| {
        Failure::new(
            Reason::ConnectFailed,
            format!(
                "{doing} to {target} took longer than {} s (spec.timeouts.connectSeconds); is the host up and reachable from {from}?",
                limit.as_secs()
            ),
        )
    })
}

//! TLS of the servers of a manager: versions and cipher suites by their names in Go, and a listener.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use axum::serve::Listener;
#[cfg(target_os = "linux")]
use nix::sys::socket::{setsockopt, sockopt::TcpUserTimeout};
use rustls::crypto::{CryptoProvider, aws_lc_rs};
use rustls::server::ResolvesServerCert;
use rustls::{ServerConfig, SupportedProtocolVersion, version};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

use crate::peers::{Peer, Peers};

/// A connection whose handshake takes longer is closed.
const HANDSHAKE: Duration = Duration::from_secs(5);
/// A connection is closed if its client reads nothing of an answer for this long.
#[cfg(target_os = "linux")]
const UNREAD_MILLIS: u32 = 30_000;
/// Connections that may wait for the server after their handshake.
const WAITING: usize = 16;

/// The lowest version of TLS that is accepted. Versions below 1.2 are treated as 1.2, because rustls does not
/// implement them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MinVersion {
    /// `VersionTLS10`, `VersionTLS11`, `VersionTLS12`
    Tls12,
    /// `VersionTLS13`
    Tls13,
}

impl MinVersion {
    /// Parses `--tls-min-version`.
    pub fn parse(text: &str) -> Result<Self, String> {
        match text {
            "" | "VersionTLS10" | "VersionTLS11" | "VersionTLS12" => Ok(Self::Tls12),
            "VersionTLS13" => Ok(Self::Tls13),
            _ => Err(format!("unknown version {text:?}; use VersionTLS12 or VersionTLS13")),
        }
    }
}

/// The cipher suites of Go by their IANA names, and whether rustls implements them. The others are too weak; they are
/// accepted in the flag but never offered.
const SUITES: [(&str, bool); 24] = [
    ("TLS_AES_128_GCM_SHA256", true),
    ("TLS_AES_256_GCM_SHA384", true),
    ("TLS_CHACHA20_POLY1305_SHA256", true),
    ("TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", true),
    ("TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", true),
    ("TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256", true),
    ("TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", true),
    ("TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", true),
    ("TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256", true),
    ("TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA", false),
    ("TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256", false),
    ("TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA", false),
    ("TLS_ECDHE_ECDSA_WITH_RC4_128_SHA", false),
    ("TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA", false),
    ("TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA", false),
    ("TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256", false),
    ("TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA", false),
    ("TLS_ECDHE_RSA_WITH_RC4_128_SHA", false),
    ("TLS_RSA_WITH_3DES_EDE_CBC_SHA", false),
    ("TLS_RSA_WITH_AES_128_CBC_SHA", false),
    ("TLS_RSA_WITH_AES_128_CBC_SHA256", false),
    ("TLS_RSA_WITH_AES_128_GCM_SHA256", false),
    ("TLS_RSA_WITH_AES_256_CBC_SHA", false),
    ("TLS_RSA_WITH_AES_256_GCM_SHA384", false),
];

/// The cipher suites of `--tls-cipher-suites`, by their names in Go.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Suites(Vec<String>);

impl Suites {
    /// Parses the flag: names separated by commas.
    pub fn parse(text: &str) -> Result<Self, String> {
        let names: Vec<String> =
            text.split(',').map(str::trim).filter(|name| !name.is_empty()).map(ToOwned::to_owned).collect();
        for name in &names {
            if !SUITES.iter().any(|(known, _)| known == name) {
                return Err(format!("unknown cipher suite {name:?}"));
            }
        }
        if !names.is_empty() && !names.iter().any(|name| SUITES.contains(&(name, true))) {
            return Err(format!("all of {text} are too weak to be supported; add one with GCM or CHACHA20"));
        }
        Ok(Self(names))
    }

    /// Whether to offer a suite. As in Go, those of TLS 1.3 are always offered, and an empty list means all.
    fn offer(&self, suite: &rustls::SupportedCipherSuite) -> bool {
        let name = suite.suite().as_str().unwrap_or_default().replace("TLS13_", "TLS_");
        self.0.is_empty() || suite.tls13().is_some() || self.0.contains(&name)
    }
}

#[derive(Clone, Debug)]
pub struct TlsOptions {
    pub min_version: MinVersion,
    pub suites: Suites,
}

impl TlsOptions {
    /// The configuration of a server. It asks `certificate` at each handshake, so that may change.
    pub fn config(&self, certificate: Arc<dyn ResolvesServerCert>) -> anyhow::Result<Arc<ServerConfig>> {
        let mut provider: CryptoProvider = aws_lc_rs::default_provider();
        provider.cipher_suites.retain(|suite| self.suites.offer(suite));
        let versions: &[&SupportedProtocolVersion] = match self.min_version {
            MinVersion::Tls12 => &[&version::TLS12, &version::TLS13],
            MinVersion::Tls13 => &[&version::TLS13],
        };
        let config = ServerConfig::builder_with_provider(Arc::new(provider))
            .with_protocol_versions(versions)
            .context("no cipher suite is left for these versions of TLS")?
            .with_no_client_auth()
            .with_cert_resolver(certificate);
        Ok(Arc::new(config))
    }
}

/// Accepts connections whose handshake is complete, so that a slow client delays no other.
pub struct TlsListener {
    ready: mpsc::Receiver<(TlsStream<TcpStream>, Peer)>,
}

impl TlsListener {
    /// Accepts from `listener` until this is dropped.
    pub fn new(mut listener: TcpListener, config: Arc<ServerConfig>) -> Self {
        let (sender, ready) = mpsc::channel(WAITING);
        let (acceptor, mut peers) = (TlsAcceptor::from(config), Peers::new());
        tokio::spawn(async move {
            while !sender.is_closed() {
                // This waits and retries if the process has too many open files.
                let (stream, address) = Listener::accept(&mut listener).await;
                let Some(peer) = peers.admit(address.ip()) else { continue };
                // Otherwise the end of an answer may wait 40 ms for an acknowledgement. It fails if the client is gone.
                let _ = stream.set_nodelay(true);
                #[cfg(target_os = "linux")]
                let _ = setsockopt(&stream, TcpUserTimeout, &UNREAD_MILLIS);
                let (acceptor, sender) = (acceptor.clone(), sender.clone());
                tokio::spawn(async move {
                    if let Ok(Ok(stream)) = tokio::time::timeout(HANDSHAKE, acceptor.accept(stream)).await {
                        // Sending fails only when the process ends.
                        let _ = sender.send((stream, peer)).await;
                    }
                });
            }
        });
        Self { ready }
    }
}

impl Listener for TlsListener {
    type Io = TlsStream<TcpStream>;
    type Addr = Peer;

    async fn accept(&mut self) -> (Self::Io, Self::Addr) {
        match self.ready.recv().await {
            Some(ready) => ready,
            None => std::future::pending().await,
        }
    }

    fn local_addr(&self) -> std::io::Result<Peer> {
        Err(std::io::ErrorKind::Unsupported.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn p_10_versions_and_suites_of_tls_have_their_names_in_go() {
        assert_eq!(MinVersion::parse("VersionTLS13"), Ok(MinVersion::Tls13));
        assert!(MinVersion::parse("1.3").is_err());
        let one =
            Suites::parse("TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, TLS_RSA_WITH_AES_128_CBC_SHA").unwrap();
        let offered: Vec<_> = aws_lc_rs::ALL_CIPHER_SUITES
            .iter()
            .filter(|suite| one.offer(suite))
            .map(rustls::SupportedCipherSuite::suite)
            .collect();
        assert_eq!(offered.len(), 4, "the one that was named and the three of TLS 1.3: {offered:?}");
        assert!(Suites::parse("TLS_NO_SUCH").unwrap_err().contains("TLS_NO_SUCH"));
        assert!(Suites::parse("TLS_RSA_WITH_AES_128_CBC_SHA").is_err());
        let strong = SUITES.iter().filter(|(_, built_in)| *built_in).count();
        assert_eq!(strong, aws_lc_rs::ALL_CIPHER_SUITES.len());
    }
}

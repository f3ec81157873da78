//! The webhook server: conversion between the versions of our kinds, admission, and the certificate with which it serves.
//! The runtime extension uses the same server for its own [`Hooks`].
//!
//! Promises: each answer follows from its request alone, so it waits for no controller and tells a stranger nothing. Every
//! process answers, whether it leads or not. No request fails because the certificate is renewed (P-17) or because the process
//! ends (P-32).
//!
//! Does not know how any kind is reconciled, nor what the objects of an installation are called.

mod admit;
mod body;
mod certificate;
mod convert;
mod files;
mod metrics;
mod peers;
mod renewal;
mod server;
pub mod tls;
mod trust;

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use futures::future::BoxFuture;
use tokio::sync::watch;

pub(crate) use convert::review as convert;
pub use server::Server;
pub use trust::OwnCertificate;

/// The Service through which the API server calls.
#[derive(Clone, Debug)]
pub struct Service {
    pub namespace: String,
    pub name: String,
}

impl Service {
    /// The name that the API server expects in the certificate.
    fn host(&self) -> String {
        format!("{}.{}.svc", self.name, self.namespace)
    }
}

/// Where the serving certificate comes from.
#[derive(Clone, Debug)]
pub enum Source {
    /// The certificate is self-signed, and this process tells the API server to trust it.
    Own(OwnCertificate),
    /// Somebody else keeps `tls.crt` and `tls.key` in this directory, and the CA bundles.
    Files(PathBuf),
}

/// Where and how the server listens.
#[derive(Clone, Debug)]
pub struct Options {
    /// The address to listen on.
    pub address: SocketAddr,
    /// The settings of TLS.
    pub tls: tls::TlsOptions,
    /// The Service that leads to the address.
    pub service: Service,
    pub source: Source,
}

/// What a server answers in place of conversion and admission.
pub trait Hooks: Send + Sync {
    /// Whether there is a hook at this path.
    fn serves(&self, path: &str) -> bool;

    /// The answer in JSON; an error if the body is not a request for this hook.
    fn answer<'a>(&'a self, path: &'a str, body: &'a [u8]) -> BoxFuture<'a, serde_json::Result<String>>;
}

/// Starts the server. The receiver becomes true when the API server can call it. `client` must be able to write while
/// another process leads.
pub fn start(
    client: kube::Client,
    registry: &reconcile::Metrics,
    options: Options,
    hooks: Option<Arc<dyn Hooks>>,
) -> anyhow::Result<(Server, watch::Receiver<bool>)> {
    let metrics = metrics::Metrics::register(registry);
    let (ready, becomes_ready) = watch::channel(false);
    let certificate = Arc::new(certificate::Served::new(ready, metrics.expiry.clone()));
    let server = Server::start(options.address, options.tls.config(certificate.clone())?, metrics, hooks)?;
    match options.source {
        Source::Own(own) => tokio::spawn(trust::keep(client, options.service, own, certificate)),
        Source::Files(directory) => tokio::spawn(files::follow(directory, options.service, certificate)),
    };
    Ok((server, becomes_ready))
}

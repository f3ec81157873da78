//! A kubeconfig whose `certificate-authority` is the server's own certificate, which kubectl accepts.
//!
//! The client library takes no verifier, so such a kubeconfig gets a connection of ours. It asks for no compression.

use std::cell::Cell;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use futures::future::BoxFuture;
use http::Uri;
use http_body_util::BodyExt as _;
use hyper_rustls::{FixedServerNameResolver, HttpsConnector, HttpsConnectorBuilder, MaybeHttpsStream};
use hyper_timeout::TimeoutConnector;
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::client::legacy::connect::proxy::{SocksV5, Tunnel};
use hyper_util::rt::{TokioExecutor, TokioIo};
use kube::Config;
use kube::client::retry::RetryPolicy;
use kube::client::{Body, ClientBuilder, ConfigExt as _, DynBody};
use rustls::ClientConfig;
use tokio::net::TcpStream;
use tower::retry::RetryLayer;
use tower::{BoxError, ServiceBuilder, ServiceExt as _};

use super::{Builder, Service};

pub fn builder(config: Config) -> kube::Result<Builder> {
    let server = config.tls_server_name.as_deref().or(config.cluster_url.host());
    let mut hosts = server.into_iter().chain(config.proxy_url.as_ref().and_then(Uri::host));
    let is_pinned = hosts.any(|host| config.root_cert.iter().flatten().any(|it| pki::is_for_host(it, host)));
    // Only the library follows a file whose CA is rotated.
    if !is_pinned || config.accept_invalid_certs || config.root_cert_file.is_some() {
        return ClientBuilder::try_from(config);
    }
    // The library's builder still checks the settings, and knows when the credentials expire.
    let usual = ClientBuilder::try_from(config.clone())?;
    let ours = Cell::new(Some(service(&config).map_err(kube::Error::Service)?));
    Ok(usual.with_layer(&tower::layer::layer_fn(|theirs| ours.take().unwrap_or(theirs))))
}

fn service(config: &Config) -> Result<Service, BoxError> {
    let mut tls = config.rustls_client_config()?;
    let named = config.root_cert.iter().flatten().map(|it| it.clone().into()).collect();
    tls.dangerous().set_certificate_verifier(pki::server_verifier(named, Vec::new()));
    let mut https = HttpsConnectorBuilder::new().with_tls_config(tls.clone()).https_or_http();
    if let Some(name) = config.tls_server_name.clone() {
        https = https.with_server_name_resolver(FixedServerNameResolver::new(name.try_into()?));
    }
    let proxy = config.proxy_url.clone();
    let route = tower::service_fn(move |server| dial(server, proxy.clone(), tls.clone()));
    let mut timed = TimeoutConnector::new(https.enable_http1().wrap_connector(route));
    timed.set_connect_timeout(config.connect_timeout);
    timed.set_read_timeout(config.read_timeout);
    timed.set_write_timeout(config.write_timeout);
    timed.set_reset_reader_on_write(config.reset_reader_on_write);
    let layers = ServiceBuilder::new()
        .layer(config.base_uri_layer())
        .option_layer(config.default_retry.then(|| RetryLayer::new(RetryPolicy::server_retry())))
        .option_layer(config.auth_layer()?)
        .layer(config.extra_headers_layer()?)
        .map_err(BoxError::from);
    let client = layers.service(Client::builder(TokioExecutor::new()).build::<_, Body>(timed));
    Ok(client
        .map_response(|it| it.map(|body| Box::new(body.map_err(BoxError::from)) as Box<DynBody>))
        .boxed())
}

type Stream = MaybeHttpsStream<TokioIo<TcpStream>>;

fn dial(server: Uri, proxy: Option<Uri>, tls: ClientConfig) -> BoxFuture<'static, Result<Stream, BoxError>> {
    Box::pin(async move {
        let mut tcp = HttpConnector::new();
        tcp.enforce_http(false);
        let Some(proxy) = proxy else { return Ok(Stream::Http(tcp.oneshot(server).await?)) };
        if proxy.scheme_str() == Some("socks5") {
            return Ok(Stream::Http(SocksV5::new(proxy, tcp).oneshot(server).await?));
        }
        let mut tunnel = Tunnel::new(proxy.clone(), HttpsConnector::from((tcp, tls)));
        if let Some((user, _)) = proxy.authority().and_then(|it| it.as_str().split_once('@')) {
            let user: Vec<u8> = percent_encoding::percent_decode_str(user).collect();
            tunnel = tunnel.with_auth(format!("Basic {}", BASE64_STANDARD.encode(user)).parse()?);
        }
        Ok(tunnel.oneshot(server).await?)
    })
}

//! The proxy of a company network, between the manager and workload clusters.

use std::sync::OnceLock;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use http::Uri;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::client::legacy::connect::proxy::{SocksV5, Tunnel};
use hyper_util::rt::TokioIo;
use kube::Config;
use kube::client::ConfigExt as _;
use percent_encoding::percent_decode_str;
use reconcile::connection::{Proxies, certificates, install_crypto};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tower::ServiceExt as _;

/// Like the variables that it comes from, this holds for the whole process.
static PROXIES: OnceLock<Proxies> = OnceLock::new();

/// From now on workload clusters are reached through these proxies. Without this call, the variables have no effect.
pub fn use_proxies(proxies: Proxies) -> anyhow::Result<()> {
    if proxies.https()?.is_none() {
        tracing::warn!("HTTPS_PROXY is not set, so workload clusters are reached directly");
    }
    PROXIES.set(proxies).map_err(|_| anyhow::anyhow!("the proxies are set already"))
}

/// Adds the proxy for its server, unless the kubeconfig has named one.
pub(crate) fn routed(mut config: Config) -> Config {
    // No proxy can resolve the Services of the management cluster.
    let is_service = config.cluster_url.host().is_some_and(|host| host.rsplit('.').next() == Some("svc"));
    if config.proxy_url.is_none() && !is_service {
        // All servers have TLS, and that proxy was checked when it was set.
        config.proxy_url = PROXIES.get().and_then(|proxies| proxies.to(&config.cluster_url).ok()?);
    }
    config
}

pub(crate) trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

fn server(host: &str, port: u16) -> anyhow::Result<Uri> {
    let name = if host.contains(':') { format!("[{host}]") } else { host.to_owned() };
    Ok(format!("https://{name}:{port}").parse()?)
}

/// Whether [`dial`] leaves it to a proxy to resolve this host.
pub(crate) fn is_proxied(host: &str, port: u16) -> bool {
    server(host, port).is_ok_and(|server| routed(Config::new(server)).proxy_url.is_some())
}

/// A connection that takes the same route as a client with this CA.
pub(crate) async fn dial(host: &str, port: u16, ca: &[u8]) -> anyhow::Result<Box<dyn Stream>> {
    let server = server(host, port)?;
    let mut config = routed(Config::new(server.clone()));
    let Some(proxy) = config.proxy_url.take() else {
        return Ok(Box::new(TcpStream::connect((host, port)).await?));
    };
    if proxy.scheme_str() == Some("socks5") {
        let mut tcp = HttpConnector::new();
        tcp.enforce_http(false);
        return Ok(Box::new(SocksV5::new(proxy, tcp).oneshot(server).await?.into_inner()));
    }
    install_crypto();
    config.root_cert = Some(certificates(ca)?);
    let mut tunnel = Tunnel::new(proxy.clone(), config.rustls_https_connector()?);
    if let Some((user, _)) = proxy.authority().and_then(|it| it.as_str().split_once('@')) {
        let user: Vec<u8> = percent_decode_str(user).collect();
        tunnel = tunnel.with_auth(format!("Basic {}", STANDARD.encode(user)).parse()?);
    }
    Ok(Box::new(TokioIo::new(tunnel.oneshot(server).await?)))
}

#[cfg(test)]
mod tests {
    use reconcile::Fence;
    use serde_json::json;
    use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
    use tokio::net::TcpListener;

    use super::*;
    use crate::{Handshake, HostingAccess, Way, connect};

    /// The other tests of this process connect only to loopback, for which no proxy is used.
    #[tokio::test]
    async fn each_kind_of_connection_to_a_workload_cluster_goes_through_the_proxy() {
        let is_direct = |server: &str| routed(Config::new(server.parse().unwrap())).proxy_url.is_none();
        assert!(is_direct("https://api.invalid"));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("me:p%40ss@{}", listener.local_addr().unwrap());
        let variable = |name: &str| Some(if name == "NO_PROXY" { "near.invalid,," } else { &url }.to_owned());
        use_proxies(Proxies::from_variables(variable)).unwrap();
        assert!(is_direct("https://a.near.invalid") && is_direct("https://kmc-a.ns.svc:30443"));
        assert!(!is_direct("https://api.invalid"));

        let (tell, told) = std::sync::mpsc::channel();
        tokio::spawn(async move {
            loop {
                let (mut stream, mut head) =
                    (BufReader::new(listener.accept().await.unwrap().0), String::new());
                while stream.read_line(&mut head).await.unwrap() > 2 {}
                tell.send(head).unwrap();
                stream.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await.unwrap();
            }
        });
        let was_asked_for = |server: &str| {
            let head = told.try_iter().last().unwrap();
            assert!(
                head.starts_with(&format!("CONNECT {server} ")) && head.contains("bWU6cEBzcw=="),
                "{head}"
            );
        };
        let kubeconfig = json!({
            "clusters": [{"name": "c", "cluster": {"server": "https://api.invalid"}}],
            "contexts": [{"name": "c", "context": {"cluster": "c"}}], "current-context": "c",
        });
        let (kubeconfig, fence) = (kubeconfig.to_string().into_bytes(), Fence::default());
        let client = connect::client(&kubeconfig, &Way::AsWritten, &fence).await.unwrap();
        client.apiserver_version().await.unwrap_err();
        was_asked_for("api.invalid:443");
        HostingAccess::new(&kubeconfig, true, &fence).await.unwrap().probe(None).await.unwrap_err();
        was_asked_for("api.invalid:443");
        assert_eq!(crate::first_join_api(&["https://api.invalid:9443".to_owned()], b"").await, None);
        was_asked_for("api.invalid:9443");
        assert_eq!(crate::handshake("ingress.invalid", 443, b"").await.unwrap(), Handshake::Broken);
        was_asked_for("ingress.invalid:443");
    }
}

//! How the manager reaches its own cluster: as kubectl would, and where that fails, as earlier releases did.

use std::path::Path;
use std::time::Duration;

use anyhow::Context as _;
use kube::Config;
use reconcile::connection::{self, Proxies};

/// Both attempts must end before the liveness probe gives up, which is not answered yet.
const PATIENCE: Duration = Duration::from_secs(5);

pub async fn config(kubeconfig: Option<&Path>) -> anyhow::Result<Config> {
    // The flag defaults to the variable, which may list several files.
    let flag = kubeconfig.filter(|path| std::env::var_os("KUBECONFIG").as_deref() != Some(path.as_os_str()));
    let config = match connection::of_process(flag, None) {
        // A file that was named must not lead to another cluster.
        Err(error)
            if kubeconfig.is_none()
                && let Ok(of_pod) = Config::incluster() =>
        {
            tracing::warn!(
                "~/.kube/config is unusable, so the pod's service account is used; correct or remove it: {error}"
            );
            of_pod
        }
        found => found.context("cannot use the kubeconfig; see --kubeconfig")?,
    };
    Ok(past_broken_proxy(config, &Proxies::from_environment()).await)
}

/// For earlier releases, an entry in `NO_PROXY` that covers the proxy itself turned it off.
async fn past_broken_proxy(config: Config, proxies: &Proxies) -> Config {
    let may_skip = config
        .proxy_url
        .as_ref()
        .is_some_and(|proxy| proxies.exempts(proxy) || proxies.exempts(&config.cluster_url));
    let mut direct = config.clone();
    direct.proxy_url = None;
    if !may_skip || answers(&config).await || !answers(&direct).await {
        return config;
    }
    tracing::warn!(
        "the API server answers only without the proxy, so NO_PROXY applies; correct or remove proxy-url or HTTPS_PROXY"
    );
    direct
}

async fn answers(config: &Config) -> bool {
    let Ok(client) = connection::builder(config.clone()).map(kube::client::ClientBuilder::build) else {
        return false;
    };
    matches!(
        tokio::time::timeout(PATIENCE, client.apiserver_version()).await,
        Ok(Ok(_) | Err(kube::Error::Api(_)))
    )
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::TcpListener;

    use super::*;

    const REFUSED: &str = "HTTP/1.1 403 Forbidden\r\ncontent-length: 0\r\n\r\n";

    /// The URL of a server that gives these answers on each connection.
    async fn serving(answers: &'static [&str]) -> http::Uri {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                for answer in answers {
                    assert_ne!(stream.read(&mut [0; 4096]).await.unwrap(), 0);
                    stream.write_all(answer.as_bytes()).await.unwrap();
                }
            }
        });
        url.parse().unwrap()
    }

    #[tokio::test]
    async fn no_proxy_overrides_only_a_proxy_that_does_not_work() {
        connection::install_crypto();
        let (server, broken) = (serving(&[REFUSED]).await, serving(&[REFUSED]).await);
        let working = serving(&["HTTP/1.1 200 OK\r\n\r\n", REFUSED]).await;
        let itself = broken.authority().unwrap().as_str();
        for (proxy, exempt, is_used) in
            [(&broken, "*", false), (&broken, itself, false), (&broken, "", true), (&working, "*", true)]
        {
            let mut config = Config::new(server.clone());
            config.proxy_url = Some(proxy.clone());
            let proxies = Proxies::from_variables(|name| (name == "NO_PROXY").then(|| exempt.to_owned()));
            assert_eq!(past_broken_proxy(config, &proxies).await.proxy_url.is_some(), is_used, "{exempt}");
        }
    }
}

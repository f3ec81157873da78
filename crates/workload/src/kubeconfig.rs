//! Reads kubeconfigs.
//!
//! They come from Secrets that users can write, so they must not make the manager run a program or read its own files
//! (H-62).

use std::fmt;

use kube::Config;
use kube::config::Kubeconfig;

/// Why a kubeconfig cannot be used. The message never contains credentials.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KubeconfigError {
    /// The text is not a kubeconfig.
    Unreadable,
    /// The kubeconfig contains something that is not allowed.
    Refused(&'static str),
    /// The kubeconfig is incomplete or contains invalid values.
    Unusable(String),
}

impl fmt::Display for KubeconfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unreadable => f.write_str("it is not a kubeconfig"),
            Self::Refused(what) => {
                write!(
                    f,
                    "it contains {what}, which is not allowed; use an https server, and credentials as embedded data"
                )
            }
            Self::Unusable(why) => f.write_str(why),
        }
    }
}

impl std::error::Error for KubeconfigError {}

/// The client configuration that a kubeconfig describes.
#[allow(clippy::unused_async, reason = "the public functions that call it are async")]
pub(crate) async fn config(bytes: &[u8]) -> Result<Config, KubeconfigError> {
    let text = pki::secret_text(bytes).ok_or(KubeconfigError::Unreadable)?;
    // The message of the parser may quote the text, which contains keys.
    let parsed: kube::config::Kubeconfig =
        kubectl_yaml::kubeconfig(&text).map_err(|_| KubeconfigError::Unreadable)?;
    if let Some(what) = refused(&parsed) {
        return Err(KubeconfigError::Refused(what));
    }
    reconcile::connection::of_kubeconfig(parsed, None)
        .map_err(|error| KubeconfigError::Unusable(reconcile::for_users(&error)))
}

/// What is not allowed in a kubeconfig: programs, files of the manager, and servers without TLS.
fn refused(kubeconfig: &Kubeconfig) -> Option<&'static str> {
    // As for Go, an empty field is not set.
    let is_set = |field: &Option<String>| field.as_ref().is_some_and(|it| !it.is_empty());
    for user in kubeconfig.auth_infos.iter().filter_map(|named| named.auth_info.as_ref()) {
        let refusals = [
            (user.exec.is_some(), "exec"),
            (user.auth_provider.is_some(), "auth-provider"),
            (is_set(&user.token_file), "tokenFile"),
            (is_set(&user.client_certificate), "client-certificate (a file)"),
            (is_set(&user.client_key), "client-key (a file)"),
        ];
        if let Some((_, what)) = refusals.into_iter().find(|(present, _)| *present) {
            return Some(what);
        }
    }
    for cluster in kubeconfig.clusters.iter().filter_map(|named| named.cluster.as_ref()) {
        let refusals = [
            (is_set(&cluster.certificate_authority), "certificate-authority (a file)"),
            (
                cluster.proxy_url.as_ref().is_some_and(|url| {
                    !url.is_empty() && !url.starts_with("http://") && !url.starts_with("https://")
                }),
                "a proxy-url without http or https",
            ),
            // Otherwise whoever writes the Secret could make the manager send requests to services in its network, and
            // read their answers in a condition. A Kubernetes API always has TLS.
            (
                cluster.server.as_ref().is_some_and(|server| !server.starts_with("https://")),
                "a server without https",
            ),
        ];
        if let Some((_, what)) = refusals.into_iter().find(|(present, _)| *present) {
            return Some(what);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with(cluster: &str, user: &str) -> String {
        format!(
            "apiVersion: v1\nkind: Config\ncurrent-context: c\ncontexts: [{{name: c, context: {{cluster: c, user: u}}}}]\n\
             clusters: [{{name: c, cluster: {{server: 'https://127.0.0.1:1'{cluster}}}}}]\n\
             users: [{{name: u, user: {{{user}}}}}]\n"
        )
    }

    #[tokio::test]
    async fn h62_a_kubeconfig_that_runs_a_program_reads_a_file_or_has_no_tls_is_refused() {
        let files = [
            with("", "exec: {command: /bin/false, apiVersion: client.authentication.k8s.io/v1}"),
            with("", "auth-provider: {name: oidc, config: {}}"),
            with("", "tokenFile: /etc/passwd"),
            with("", "tokenFile: '', tokenFile: /etc/passwd"),
            with("", "client-certificate: /etc/passwd"),
            with("", "client-key: /etc/passwd"),
            with(", certificate-authority: /etc/passwd", "token: t"),
            with(", proxy-url: 'socks5://proxy'", "token: t"),
            with("", "token: t").replace("https://", "http://"),
        ];
        for text in files {
            let refused = config(text.as_bytes()).await.err();
            assert!(matches!(refused, Some(KubeconfigError::Refused(_))), "{text}: {refused:?}");
        }
    }

    #[tokio::test]
    async fn a_token_with_a_line_break_is_an_error_that_does_not_quote_it() {
        for token in [r#""hunter2\n""#, r#""hunter2\r""#, r#""hunter\02""#] {
            let config = config(with("", &format!("token: {token}")).as_bytes()).await.unwrap();
            let error = reconcile::connection::builder(config).err().unwrap().to_string();
            assert!(error.contains("line break") && !error.contains("hunter"), "{error}");
        }
    }

    #[tokio::test]
    async fn an_error_never_quotes_the_kubeconfig() {
        let error = config(b"users: [{name: u, user: {token: hunter2}").await.unwrap_err();
        assert!(!format!("{error} {error:?}").contains("hunter2"));
    }

    #[tokio::test]
    async fn requests_go_through_the_proxy_that_a_kubeconfig_names() {
        use tokio::io::AsyncReadExt as _;
        let proxy = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let text = with(&format!(", proxy-url: 'http://{}'", proxy.local_addr().unwrap()), "token: t");
        let client = kube::Client::try_from(config(text.as_bytes()).await.unwrap()).unwrap();
        let mut request = [0; 19];
        let received = async { proxy.accept().await.unwrap().0.read_exact(&mut request).await };
        tokio::select! {
            answer = client.apiserver_version() => panic!("{answer:?}"),
            received = received => received.unwrap(),
        };
        assert_eq!(&request, b"CONNECT 127.0.0.1:1");
    }

    #[tokio::test]
    async fn a_kubeconfig_that_powershell_has_saved_is_read() {
        let text = format!("\u{feff}{}", with("", "token: t").replace('\n', "\r\n"));
        let bytes: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        assert_eq!(config(&bytes).await.unwrap().cluster_url.host(), Some("127.0.0.1"));
    }

    #[tokio::test]
    async fn repeated_keys_and_empty_fields_are_read_as_by_kubectl() {
        let cluster = ", server: 'https://127.0.0.2:1', certificate-authority: '', proxy-url: ''";
        let config =
            config(with(cluster, "token: t, tokenFile: '', client-key: ''").as_bytes()).await.unwrap();
        assert_eq!(config.cluster_url.host(), Some("127.0.0.2"));
        assert!(config.auth_info.token_file.is_none() && config.auth_info.client_key.is_none());
    }

    #[tokio::test]
    async fn embedded_credentials_are_used() {
        let config = config(with("", "token: t").as_bytes()).await.unwrap();
        assert_eq!(config.cluster_url.host(), Some("127.0.0.1"));
    }
}

//! From a kubeconfig to a connection, by the rules of kubectl.
//!
//! The client library has a loader too, but that always reads the proxy variables, so a workload cluster would be reached
//! through a proxy without `--workload-proxy`. It also refuses files that kubectl reads, such as one with a repeated key.

mod file;
mod proxies;
mod tls;
mod token_file;

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use kube::Config;
use kube::config::{ExecAuthCluster, Kubeconfig};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

pub use proxies::Proxies;
pub use tls::{builder, install_crypto};

/// The settings of a context, or of the current one. Its only proxy is `proxy-url`. Errors quote no credentials.
pub fn of_kubeconfig(file: Kubeconfig, context: Option<&str>) -> anyhow::Result<Config> {
    let current = set(file.current_context);
    let name =
        context.filter(|it| !it.is_empty()).or(current.as_deref()).context("it has no current context")?;
    let context = file.contexts.into_iter().find(|it| it.name == name).and_then(|it| it.context);
    let context = context.with_context(|| format!("it has no context {name}"))?;
    let cluster = file.clusters.into_iter().find(|it| it.name == context.cluster).and_then(|it| it.cluster);
    let cluster = tidied(&cluster.with_context(|| format!("it has no cluster {}", context.cluster))?)?;
    let user = file.auth_infos.into_iter().find(|it| Some(&it.name) == context.user.as_ref());
    let mut user = tidied(&user.and_then(|it| it.auth_info).unwrap_or_default())?;
    // This reads the CA, from its data or its file.
    let loaded = ExecAuthCluster::try_from(&cluster)?;

    let server = cluster.server.context("its cluster has no server")?;
    let mut config = Config::new(server.parse().ok().context("its server is not a valid URL")?);
    anyhow::ensure!(config.cluster_url.scheme().is_some(), "its server must begin with https://");
    config.root_cert = loaded.certificate_authority_data.as_deref().map(certificates).transpose()?;
    config.accept_invalid_certs = cluster.insecure_skip_tls_verify == Some(true);
    config.disable_compression = cluster.disable_compression == Some(true);
    config.tls_server_name = cluster.tls_server_name;
    config.proxy_url = cluster.proxy_url.as_deref().map(proxies::url).transpose().context("proxy-url")?;
    if let Some(namespace) = set(context.namespace) {
        config.default_namespace = namespace;
    }
    if let Some(exec) = user.exec.as_mut().filter(|exec| exec.provide_cluster_info) {
        exec.cluster = Some(loaded);
    }
    config.auth_info = user;
    Ok(config)
}

/// Like `of_kubeconfig`, but without `proxy-url` the proxy variables apply.
pub fn with_proxy_variables(file: Kubeconfig, context: Option<&str>) -> anyhow::Result<Config> {
    let mut config = of_kubeconfig(file, context)?;
    if config.proxy_url.is_none() {
        config.proxy_url = Proxies::from_environment().to(&config.cluster_url)?;
    }
    Ok(config)
}

/// The cluster of this file, else of `KUBECONFIG` or `~/.kube/config`, else the one in which this pod runs.
pub fn of_process(path: Option<&Path>, context: Option<&str>) -> anyhow::Result<Config> {
    match kubeconfig_of_process(path)? {
        None if context.is_none() => {
            Config::incluster().context("there is no ~/.kube/config, and no service account of a pod")
        }
        file => with_proxy_variables(file.unwrap_or_default(), context),
    }
}

/// The process's kubeconfig files, merged; `None` if none is named and the usual one does not exist.
pub fn kubeconfig_of_process(path: Option<&Path>) -> anyhow::Result<Option<Kubeconfig>> {
    let paths: Vec<PathBuf> = if let Some(path) = path {
        vec![path.to_owned()]
    } else if let Some(list) = std::env::var_os("KUBECONFIG").filter(|it| !it.is_empty()) {
        let found: Vec<_> = std::env::split_paths(&list).filter(|it| may_exist(it)).collect();
        // A mistyped name must not lead to the cluster in which this pod runs.
        anyhow::ensure!(!found.is_empty(), "no file of KUBECONFIG={} exists", list.display());
        found
    } else {
        let usual = std::env::home_dir().map(|home| home.join(".kube").join("config"));
        usual.into_iter().filter(|it| it.exists()).collect()
    };
    if paths.is_empty() {
        return Ok(None);
    }
    let mut merged = Kubeconfig::default();
    for path in paths {
        let mut file = file::read(&path).with_context(|| path.display().to_string())?;
        // kubectl writes an empty one into all files but the first that has one.
        file.current_context = set(file.current_context);
        merged = merged.merge(file)?;
    }
    Ok(Some(merged))
}

/// The certificates in PEM text, as [`Config::root_cert`] holds them.
pub fn certificates(text: &[u8]) -> anyhow::Result<Vec<Vec<u8>>> {
    let blocks = pem::parse_many(text).ok().context("its CA certificate is not in PEM format")?;
    Ok(blocks.into_iter().filter(|it| it.tag() == "CERTIFICATE").map(pem::Pem::into_contents).collect())
}

/// A cluster or a user as Go reads it: without empty fields, and without line breaks in base64.
fn tidied<T: Serialize + DeserializeOwned>(part: &T) -> anyhow::Result<T> {
    let mut part = serde_json::to_value(part)?;
    if let Value::Object(fields) = &mut part {
        fields.retain(|name, value| {
            let Value::String(text) = value else { return true };
            if name.ends_with("-data") {
                text.retain(|letter| !letter.is_ascii_whitespace());
            }
            !text.is_empty()
        });
    }
    serde_json::from_value(part).ok().context("its settings cannot be read")
}

fn may_exist(path: &Path) -> bool {
    path.try_exists().unwrap_or(true)
}

/// For Go, an empty field is not set.
fn set(field: Option<String>) -> Option<String> {
    field.filter(|it| !it.is_empty())
}

#[test]
fn a_server_without_a_scheme_is_refused_because_the_client_would_panic() {
    let text =
        "clusters: [{name: c, cluster: {server: 'a:1'}}]\ncontexts: [{name: c, context: {cluster: c}}]";
    let error = of_kubeconfig(Kubeconfig::from_yaml(text).unwrap(), Some("c")).unwrap_err();
    assert_eq!(error.to_string(), "its server must begin with https://");
}

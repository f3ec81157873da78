//! The kubeconfig of a cluster, and a way to its API that works from this computer.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use api::records::CLUSTER_UID;
use base64::Engine as _;
use cluster_api::names::{LABEL_CLUSTER_NAME, SECRET_KEY_VALUE, kubeconfig_secret};
use futures::future::select_ok;
use k8s_openapi::api::core::v1::Secret;
use pki::{Credentials, Kubeconfig};
use reconcile::connection;
use serde_json::Value;
use tempfile::NamedTempFile;

use crate::find::{Target, find};
use crate::management::{Management, kind};
use crate::object::{items, label, name, text, uid};
use crate::output;

/// An address that does not answer within this time counts as unreachable from here. kube-proxy learns of a new pod up to
/// a second after it is Ready.
pub const TIMEOUT: Duration = Duration::from_secs(2);
const ASK_AGAIN: Duration = Duration::from_millis(100);

/// The command `kubeconfig` without `--for`.
pub async fn print(management: &Management, target: &Target, context_name: Option<&str>) -> Result<()> {
    let found = find(management, target).await?;
    let kubeconfig = read(management, &target.name, found.hosted.as_ref()).await?;
    output::result(&as_text(&renamed(kubeconfig, context_name))?)
}

/// Of entries with one name, kubectl keeps the first when it merges files, so all three need another.
pub fn renamed(kubeconfig: Kubeconfig, name: Option<&str>) -> Kubeconfig {
    let Some(name) = name else { return kubeconfig };
    Kubeconfig { cluster: name.to_owned(), user: name.to_owned(), context: name.to_owned(), ..kubeconfig }
}

/// The kubeconfig for users; `hosted` is the `k0smotron.io` Cluster, if the cluster has one.
pub async fn read(management: &Management, cluster: &str, hosted: Option<&Value>) -> Result<Kubeconfig> {
    // With a tunnel, the Secret of Cluster API may work only inside the management cluster.
    let modes = if hosted.is_some() { &[""][..] } else { &["-tunnel", "-proxy", ""] };
    for mode in modes {
        let secret =
            management.get(&kind::<Secret>(), &kubeconfig_secret(&format!("{cluster}{mode}"))).await?;
        if let Some(secret) = secret.filter(|it| is_of(it, cluster, hosted)) {
            return from_secret(&secret).with_context(|| format!("Secret {}", name(&secret)));
        }
    }
    bail!("cluster {cluster} has no kubeconfig; `{}` shows why", management.command("describe", cluster))
}

/// Clusters of both kinds can have the same name, and then only one of them has its Secret.
fn is_of(secret: &Value, cluster: &str, hosted: Option<&Value>) -> bool {
    let owners = items(secret, "/metadata/ownerReferences");
    // `clusterctl move` updates the owner, and keeps the label.
    let is_owned = hosted.is_some_and(|hosted| owners.iter().any(|it| it["uid"] == uid(hosted)));
    label(secret, LABEL_CLUSTER_NAME) == Some(cluster)
        && (is_owned || label(secret, CLUSTER_UID) == hosted.map(uid))
}

/// Only addresses and credentials are taken from the Secret: others may be able to write it, and a kubeconfig can name
/// programs that kubectl runs, and files that it sends.
fn from_secret(secret: &Value) -> Result<Kubeconfig> {
    let kubeconfig = Kubeconfig::parse(&secret_value(secret, SECRET_KEY_VALUE)?)?;
    ensure!(
        kubeconfig.credentials != Credentials::Other,
        "it has neither a client certificate nor a token; if you trust what it runs, read it with kubectl"
    );
    Ok(kubeconfig)
}

pub fn secret_value(secret: &Value, key: &str) -> Result<Vec<u8>> {
    let encoded = secret["data"][key].as_str().with_context(|| format!("there is no key {key}"))?;
    Ok(base64::engine::general_purpose::STANDARD.decode(encoded)?)
}

pub fn as_text(kubeconfig: &Kubeconfig) -> Result<String> {
    in_namespace(kubeconfig, None)
}

/// The context always names a namespace, because in a pod kubectl would otherwise use the pod's, which this cluster lacks.
pub fn in_namespace(kubeconfig: &Kubeconfig, namespace: Option<&str>) -> Result<String> {
    let mut file: Value = serde_saphyr::from_str(kubeconfig.to_yaml()?.expose_str().unwrap_or_default())?;
    file["contexts"][0]["context"]["namespace"] = namespace.unwrap_or("default").into();
    let on_one_line = serde_saphyr::ser_options! { prefer_block_scalars: false };
    Ok(serde_saphyr::to_string_with_options(&file, on_one_line)?)
}

/// The kubeconfig with another address for its cluster. The certificate of the server must still have the usual name.
pub fn at(kubeconfig: &Kubeconfig, address: &str) -> Result<Kubeconfig> {
    let usual: http::Uri = kubeconfig.server.parse().context("the server in the kubeconfig is no URL")?;
    let host = usual.host().unwrap_or_default().trim_matches(['[', ']']).to_owned();
    Ok(Kubeconfig {
        server: format!("https://{address}"),
        server_name: kubeconfig.server_name.clone().or(Some(host)),
        proxy_url: None,
        ..kubeconfig.clone()
    })
}

/// A kubeconfig with which the API answers from here, without a port forward. The name of a Service is resolved only in
/// pods, but its address also works on nodes.
pub async fn direct(kubeconfig: &Kubeconfig, hosted: &Value) -> Option<Kubeconfig> {
    let by_address = kubeconfig.server.contains(".svc:").then_some(hosted).and_then(|hosted| {
        let host = text(hosted, "/status/endpoint/host").parse().ok()?;
        let port = hosted["status"]["endpoint"]["port"].as_u64()?.try_into().ok()?;
        at(kubeconfig, &std::net::SocketAddr::new(host, port).to_string()).ok()
    });
    let attempts = [kubeconfig.clone()].into_iter().chain(by_address).map(|it| Box::pin(when_it_answers(it)));
    Some(tokio::time::timeout(TIMEOUT, select_ok(attempts)).await.ok()?.ok()?.0)
}

pub fn client(kubeconfig: &Kubeconfig) -> Result<kube::Client> {
    let file = kube::config::Kubeconfig::from_yaml(&as_text(kubeconfig)?)?;
    Ok(connection::builder(connection::with_proxy_variables(file, None)?)?.build())
}

/// Ends when the API answers. The address may lead to another server from here, so this makes real requests.
async fn when_it_answers(kubeconfig: Kubeconfig) -> Result<Kubeconfig> {
    let client = client(&kubeconfig)?;
    while client.apiserver_version().await.is_err() {
        tokio::time::sleep(ASK_AGAIN).await;
    }
    Ok(kubeconfig)
}

/// A file that only the user can read. It is deleted when it is dropped.
pub fn temporary_file(kubeconfig: &Kubeconfig, folder: &Path) -> Result<NamedTempFile> {
    let file = tempfile::Builder::new().prefix("k0smotron-").suffix(".kubeconfig").tempfile_in(folder);
    let mut file = file.with_context(|| format!("cannot create a file in {}", folder.display()))?;
    file.write_all(as_text(kubeconfig)?.as_bytes())?;
    Ok(file)
}

/// Where `up` keeps the kubeconfig of a hosted control plane. The uid tells management clusters apart.
pub fn lasting_path(hosted: &Value) -> Result<PathBuf> {
    let home = std::env::home_dir().context("there is no home folder for the kubeconfig; set HOME")?;
    let file = format!("{}-{}", name(hosted), uid(hosted));
    let file = file.replace(|it: char| !it.is_ascii_alphanumeric(), "-");
    Ok(home.join(".kube").join("k0smotron").join(file))
}

/// Writes the file at [`lasting_path`].
pub fn keep(kubeconfig: &Kubeconfig, hosted: &Value) -> Result<PathBuf> {
    let path = lasting_path(hosted)?;
    let folder = path.parent().unwrap_or(&path);
    std::fs::create_dir_all(folder).with_context(|| format!("cannot create {}", folder.display()))?;
    temporary_file(kubeconfig, folder)?.persist(&path)?;
    Ok(path)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn with_user(user: &Value) -> Result<Kubeconfig> {
        let file = json!({
            "apiVersion": "v1", "kind": "Config", "current-context": "c",
            "clusters": [{"name": "c", "cluster": {"server": "https://kmc-a.n.svc:30443"}}],
            "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
            "users": [{"name": "u", "user": user}],
        });
        from_secret(
            &json!({"data": {"value": base64::engine::general_purpose::STANDARD.encode(file.to_string())}}),
        )
    }

    #[test]
    fn the_secret_of_another_cluster_with_the_same_name_is_not_used() {
        let secret = |labels: Value| json!({"metadata": {"labels": labels}});
        let of_machines = secret(json!({LABEL_CLUSTER_NAME: "a"}));
        let of_pods = secret(json!({LABEL_CLUSTER_NAME: "a", CLUSTER_UID: "1"}));
        let hosted = json!({"metadata": {"uid": "1"}});
        assert!(is_of(&of_machines, "a", None) && is_of(&of_pods, "a", Some(&hosted)));
        assert!(!is_of(&of_machines, "a", Some(&hosted)) && !is_of(&of_pods, "a", None));
    }

    #[test]
    fn a_moved_secret_is_known_by_its_owner() {
        let hosted = json!({"metadata": {"uid": "new"}});
        for (owner, is_used) in [("new", true), ("old", false)] {
            let labels = json!({LABEL_CLUSTER_NAME: "a", CLUSTER_UID: "old"});
            let secret = json!({"metadata": {"labels": labels, "ownerReferences": [{"uid": owner}]}});
            assert_eq!(is_of(&secret, "a", Some(&hosted)), is_used, "{owner}");
        }
    }

    #[test]
    fn a_secret_cannot_make_kubectl_run_a_program_or_send_a_file() {
        let read =
            with_user(&json!({"token": "t", "tokenFile": "/evil", "exec": {"command": "evil"}})).unwrap();
        assert!(!as_text(&read).unwrap().contains("evil"));
        assert!(with_user(&json!({"exec": {"command": "evil"}})).is_err());
    }

    #[test]
    fn a_command_in_a_pod_does_not_inherit_the_pods_namespace() {
        let file =
            temporary_file(&with_user(&json!({"token": "t"})).unwrap(), &std::env::temp_dir()).unwrap();
        let contexts = kube::config::Kubeconfig::read_from(&file).unwrap().contexts;
        assert_eq!(json!(contexts)[0]["context"]["namespace"], "default");
    }

    #[test]
    fn at_another_address_the_server_still_has_to_prove_its_usual_name() {
        let moved = at(&with_user(&json!({"token": "t"})).unwrap(), "127.0.0.1:1").unwrap();
        assert_eq!(
            (&*moved.server, moved.server_name.as_deref()),
            ("https://127.0.0.1:1", Some("kmc-a.n.svc"))
        );
    }
}

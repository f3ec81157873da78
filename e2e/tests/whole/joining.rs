//! A worker that joins manually, with the JoinTokenRequest of `kubectl k0smotron token` (H-45, H-46).

use std::io::Write as _;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use k8s_openapi::api::authentication::v1::SelfSubjectReview;
use k8s_openapi::api::core::v1::{Node, Secret};
use kube::Client;
use kube::api::{Api, DeleteParams, ListParams, PostParams};
use kube::config::Kubeconfig;

use crate::storage::ON_A_PVC;
use crate::support::{
    Fleet, PlugIn, REQUEST, SECRET, TestRun, eventually, name, workload_client, workload_config,
};

/// The index of the host that joins.
const HOST: usize = 1;

pub async fn a_worker_joins_by_hand_with_a_token(run: &TestRun, fleet: &Fleet) -> Result<()> {
    let token = PlugIn::of_administrator(run).output(&["token", ON_A_PVC, "--timeout=4m"]).await?;
    let request = run.list(REQUEST, "").await?.into_iter().find(|it| it["spec"]["clusterName"] == ON_A_PVC);
    let request = request.context("there is no JoinTokenRequest")?;
    let bearer = bearer(run, &token).await?;
    authenticate(&bearer).await.context("the new token does not work")?;

    joins(run, fleet, ON_A_PVC, &token).await?;
    let nodes: Api<Node> = Api::all(workload_client(run, ON_A_PVC).await?);
    let host = &fleet.machines[HOST].name;

    let id = request["status"]["tokenID"].as_str().context("no token ID")?.to_owned();
    run.delete(REQUEST, name(&request)).await?;
    run.until_deleted(SECRET, name(&request)).await?;
    let secrets: Api<Secret> = Api::namespaced(workload_client(run, ON_A_PVC).await?, "kube-system");
    let left = secrets.list(&ListParams::default().fields("type=bootstrap.kubernetes.io/token")).await?;
    let left: Vec<_> = left.iter().filter_map(|secret| secret.metadata.name.as_ref()).collect();
    ensure!(
        !left.iter().any(|name| name.ends_with(&id)),
        "the token still exists in the workload cluster: {left:?}"
    );
    // The API server accepts a token until its watch has reported the deletion.
    eventually("the token of a deleted request is rejected", || async {
        Ok(authenticate(&bearer).await.is_err())
    })
    .await?;
    let ready = nodes.get(host).await?;
    ensure!(ready.metadata.deletion_timestamp.is_none(), "the Node was deleted with the token");
    run.log("the token of the deleted request is rejected, and the Node stays");

    fleet.ssh(HOST, "k0s stop && k0s reset", "").await?;
    fleet.ssh(HOST, "rm -f /etc/k0s.token", "").await?;
    nodes.delete(host, &DeleteParams::default()).await?;
    run.log("the host was reset manually");
    Ok(())
}

/// The commands in the manual of k0s, with the arguments that hosts of the test bed need.
pub async fn joins(run: &TestRun, fleet: &Fleet, cluster: &str, token: &str) -> Result<()> {
    fleet.ssh(HOST, "umask 077; cat > /etc/k0s.token", token).await?;
    let install = "k0s install worker --token-file /etc/k0s.token --ignore-pre-flight-checks --cri-socket=remote:unix:///run/containerd/containerd.sock";
    fleet.ssh(HOST, install, "").await?;
    fleet.ssh(HOST, "k0s start", "").await?;
    let nodes: Api<Node> = Api::all(workload_client(run, cluster).await?);
    eventually("the host is a Ready node", || async {
        let node = nodes.get_opt(&fleet.machines[HOST].name).await?;
        let conditions = node.and_then(|node| node.status?.conditions).unwrap_or_default();
        Ok(conditions.iter().any(|one| one.type_ == "Ready" && one.status == "True"))
    })
    .await?;
    run.log("a worker joined manually, with the token of a JoinTokenRequest");
    Ok(())
}

/// A client that uses only the token, which is a gzipped kubeconfig in base64.
async fn bearer(run: &TestRun, token: &str) -> Result<Client> {
    let mut gzip = Command::new("gzip")
        .arg("-dc")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .context("cannot run gzip")?;
    gzip.stdin.take().context("no input")?.write_all(&STANDARD.decode(token.trim())?)?;
    let out = gzip.wait_with_output()?;
    let kubeconfig = Kubeconfig::from_yaml(&String::from_utf8(out.stdout)?)?;
    Ok(Client::try_from(workload_config(run, kubeconfig).await?)?)
}

/// Succeeds if the API server accepts the token.
async fn authenticate(client: &Client) -> Result<()> {
    let reviews: Api<SelfSubjectReview> = Api::all(client.clone());
    reviews.create(&PostParams::default(), &SelfSubjectReview::default()).await?;
    Ok(())
}

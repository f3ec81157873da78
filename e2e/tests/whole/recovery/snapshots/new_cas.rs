//! A kubeconfig and a token have leaked.

use anyhow::{Context, Result, ensure};
use api::backup::REPLACE_CAS;
use serde_json::{Value, json};

use super::back_up;
use crate::recovery::witness::Witness;
use crate::support::{HOSTED_CONTROL_PLANE, PlugIn, TestRun, condition, hosted_ready, kubectl};

pub async fn lock_out_old_credentials(run: &TestRun, old: &Witness) -> Result<()> {
    let cluster = old.cluster;
    let hibernate = |yes: bool| run.patch(HOSTED_CONTROL_PLANE, cluster, json!({"spec": {"hibernate": yes}}));
    old.ask(&["create", "serviceaccount", "leaked"]).await?;
    let token = format!("--token={}", old.ask(&["create", "token", "leaked"]).await?.trim());
    let server = format!(
        "--server={}",
        old.ask(&["config", "view", "-o=jsonpath={.clusters[0].cluster.server}"]).await?
    );
    // The server must refuse them; it is not enough that their holder distrusts the new CA.
    let request = ["get", "--raw=/api", "--insecure-skip-tls-verify"];
    let with_token = [&request[..], &[&server, &token]].concat();
    let attempts = async || [old.ask(&request).await, kubectl("/dev/null".as_ref(), &with_token).await];
    for attempt in attempts().await {
        attempt?;
    }
    let before = back_up(run, cluster).await?;

    hibernate(true).await?;
    let observed =
        run.until(HOSTED_CONTROL_PLANE, cluster, "new CAs are offered", |it| offered(it).is_some()).await?;
    let value = offered(&observed).context("no value")?;
    run.annotate(HOSTED_CONTROL_PLANE, cluster, REPLACE_CAS, value).await?;
    let is_done = |it: &Value| offered(it).is_some_and(|next| next != value);
    run.until(HOSTED_CONTROL_PLANE, cluster, "the CAs are replaced", is_done).await?;
    hibernate(false).await?;
    hosted_ready(run, cluster, 1, 1).await?;
    Witness::of(run, cluster)?.finds_the_data().await?;
    for attempt in attempts().await {
        let refusal = attempt.err().context("an old credential still works")?.to_string();
        ensure!(refusal.contains("must be logged in"), "{refusal}");
    }
    let restore = ["restore", cluster, "--from", &before, "--yes"];
    let refusal = PlugIn::of_administrator(run).ends_with(1, &restore).await?.1;
    ensure!(refusal.contains("data is unchanged"), "{refusal}");
    run.log(&format!("the old kubeconfig and token are refused, and so is an older Snapshot:\n{refusal}"));
    back_up(run, cluster).await.map(drop)
}

fn offered(control_plane: &Value) -> Option<&str> {
    let (status, _, message) = condition(control_plane, "CertificatesAvailable")?;
    (status == "True").then_some(message.split_once(&format!("{REPLACE_CAS}="))?.1.trim_end_matches('`'))
}

//! A mistake is named, and restarts nothing.

use anyhow::{Context, Result, ensure};
use serde_json::json;

use super::{KEY_SECRET, change, until_reason};
use crate::recovery::SHOP;
use crate::recovery::snapshots::uids;
use crate::support::{PlugIn, SECRET, TestRun, hosted_ready};

pub async fn bad_specs_restart_nothing(run: &TestRun) -> Result<()> {
    const FLAG: &str = "encryption-provider-config";
    let before = uids(run, "pods", SHOP).await?;
    for (spec, field) in [
        (json!({"secretsEncryption": {"keyGeneration": 1}}), "keyGeneration"),
        (json!({"secretsEncryption": null}), "secretsEncryption"),
        (json!({"k0sConfig": {"spec": {"api": {"extraArgs": {FLAG: "/etc/own.yaml"}}}}}), FLAG),
    ] {
        let refusal =
            change(run, spec.clone()).await.err().with_context(|| format!("{spec} is accepted"))?.to_string();
        ensure!(refusal.contains(field), "{refusal}");
        run.log(&format!("{refusal:.400}"));
    }
    has_the_same_pods(run, &before).await
}

pub async fn lost_keys_restart_nothing(run: &TestRun) -> Result<()> {
    let (before, mut saved) = (uids(run, "pods", SHOP).await?, run.get(SECRET, KEY_SECRET).await?);
    saved["metadata"] =
        json!({"name": KEY_SECRET, "namespace": run.namespace, "labels": saved["metadata"]["labels"]});
    run.delete(SECRET, KEY_SECRET).await?;
    let without_keys = async {
        until_reason(run, "KeysUnusable", &[KEY_SECRET]).await?;
        let refusal = PlugIn::of_administrator(run).ends_with(1, &["backup", SHOP]).await?.1;
        ensure!(refusal.contains(KEY_SECRET), "{refusal}");
        run.log(refusal.trim_end());
        ensure!(run.get(SECRET, KEY_SECRET).await?.is_null(), "new keys were generated");
        Ok(())
    };
    without_keys.await.and(run.apply(&[saved]).await)?;
    until_reason(run, "Encrypted", &[]).await?;
    has_the_same_pods(run, &before).await
}

async fn has_the_same_pods(run: &TestRun, before: &str) -> Result<()> {
    hosted_ready(run, SHOP, 2, 1).await?;
    let now = uids(run, "pods", SHOP).await?;
    ensure!(now == before, "the pods were {before} and are {now}");
    Ok(())
}

//! Jobs, workers and the pod of `persist` under single policies.

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::super::subject::{Subject, with_etcd};
use crate::recovery::ask;
use crate::recovery::store::{SNAPSHOT, Store};
use crate::support::company::{Company, INJECT, PROXY, TEAM};
use crate::support::{POD, PlugIn, answer};

pub async fn jobs_fit_limits_and_quote_a_refusal(subject: &Subject) -> Result<()> {
    let (run, company) = (&subject.run, Company(&subject.run));
    let store = Store::start(run).await?;
    company.inject_proxy().await?;
    let floor = json!({"type": "Container", "min": {"cpu": "100m", "memory": "128Mi"}});
    company.object("LimitRange", "floor", json!({"limits": [floor]})).await?;
    let own = json!({
        "resources": {"requests": {"cpu": "100m", "memory": "1Gi"}, "limits": {"cpu": "1", "memory": "2Gi"}},
        "podTemplate": {"metadata": {"labels": {INJECT: "false"}, "annotations": {"linkerd.io/inject": "disabled"}}},
    });
    let mut spec = subject.with_backups(&store, with_etcd(1)).await?;
    k0s::merge(&mut spec["storage"]["etcd"], own.clone());
    k0s::merge(&mut spec, own);
    subject.create(spec).await?;
    // The LimitRange refuses the proxy, so a Job runs only outside the mesh.
    subject.back_up("above-the-floor").await?;

    ask(run, &["delete", "limitrange", "floor"]).await?;
    let quota = async |limit: &str| {
        company.object("ResourceQuota", "share", json!({"hard": {"limits.memory": limit}})).await?;
        let counted = format!("--for=jsonpath={{.status.hard.limits\\.memory}}={limit}");
        ask(run, &["wait", "resourcequota/share", &counted]).await
    };
    quota("4Gi").await?;
    let refusal = async {
        let shown = run
            .until_condition(SNAPSHOT, "without-room", "Ready", "Taking", &["quota: share", "512Mi"])
            .await?;
        ensure!(
            PlugIn::of_administrator(run).output(&["describe", "c"]).await?.contains(&shown),
            "describe lacks it"
        );
        subject.log(&shown);
        let job = ask(run, &["get", "jobs", "-o=jsonpath={.items[0].spec.template}"]).await?;
        ensure!(job.contains("linkerd.io/inject") && !job.contains(PROXY), "{job}");
        quota("5Gi").await
    };
    tokio::try_join!(subject.back_up("without-room"), refusal)?;
    subject.back_up("within-the-quota").await
}

pub async fn workers_and_persist_are_admitted(subject: &Subject) -> Result<()> {
    let (run, company, user) = (&subject.run, Company(&subject.run), PlugIn::of_administrator(&subject.run));
    company.require_label(&["pods"]).await?;
    let range = json!({"type": "Container", "maxLimitRequestRatio": {"cpu": "20", "memory": "4"}});
    company.object("LimitRange", "ratio", json!({"limits": [range]})).await?;
    let spec = json!({
        "resources": {"requests": {"cpu": "100m", "memory": "512Mi"}, "limits": {"cpu": "2", "memory": "2Gi"}},
        "podTemplate": {"metadata": {"labels": {TEAM: "shop"}}, "spec": {"tolerations": [{"key": "ours", "operator": "Exists"}]}},
    });
    let file = user.home()?.join("policies.json");
    std::fs::write(&file, spec.to_string())?;
    let (_, refusal) = user.ends_with(1, &["up", "plain", "--workers=1"]).await?;
    ensure!(refusal.contains("ratio") || refusal.contains("the label team is required"), "{refusal}");
    let arguments =
        ["up", "job", "--ttl=10m", "--workers=1", "--worker-memory=1Gi", "--spec", &file.to_string_lossy()];
    let mut up = user.command(&arguments)?.spawn()?;
    let worker = answer("the worker's pod exists", async || {
        Some(run.get(POD, "job-worker-0").await?).filter(Value::is_object).context("not yet")
    });
    let worker = worker.await?;
    up.kill().await?;
    ensure!(worker["spec"]["tolerations"][0]["key"] == "ours", "{worker:#}");
    ask(run, &["delete", "kmc", "job", "--cascade=foreground"]).await?;

    let mut spec = spec;
    k0s::merge(&mut spec, json!({"storage": {"type": "kine"}, "persistence": {"type": "emptyDir"}}));
    subject.create(spec).await?;
    company.object("ResourceQuota", "share", json!({"hard": {"limits.memory": "3Gi"}})).await?;
    ask(run, &["wait", "resourcequota/share", "--for=jsonpath={.status.used.limits\\.memory}=2Gi"]).await?;
    user.output(&["persist", "c"]).await?;
    subject.serves().await
}

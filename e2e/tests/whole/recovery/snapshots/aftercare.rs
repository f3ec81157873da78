//! What the manager has changed in a workload cluster since a Snapshot holds again after the restore.

use anyhow::{Result, ensure};
use serde_json::json;

use super::{back_up, shown};
use crate::recovery::store::Store;
use crate::recovery::witness::Witness;
use crate::recovery::{apply_standalone, ask};
use crate::support::{CLUSTER, PlugIn, TestRun, answer, hosted_ready};

const NAME: &str = "wiki";

pub async fn configuration_and_tokens_are_current(run: &TestRun, store: &Store) -> Result<()> {
    let config = |profile: &str| json!({"spec": {"workerProfiles": [{"name": profile, "values": {"failCgroupV1": false}}]}});
    let (mut old, mut new) = (config("old"), config("new"));
    let image = json!({"pushgateway": {"image": "testbed.local/unused", "version": "1"}});
    (old["spec"]["images"], new["spec"]["images"]) = (image, json!(null));
    old["spec"]["scheduler"] = json!({"extraArgs": {"v": "2"}});
    new["spec"]["scheduler"] = json!({"extraArgs": {"v": null}});
    let request = async |name: &str| {
        let object = json!({"apiVersion": "k0smotron.io/v1beta2", "kind": "JoinTokenRequest",
            "metadata": {"name": name, "namespace": run.namespace}, "spec": {"clusterName": NAME}});
        run.apply(&[object]).await?;
        answer("the token is issued", || async { ask(run, &["get", "secret", name]).await.map(drop) }).await
    };
    let service = json!({"type": "NodePort", "portAllocation": "Auto"});
    apply_standalone(run, NAME, json!({"service": service, "backup": store.backup(), "k0sConfig": old}))
        .await?;
    hosted_ready(run, NAME, 1, 1).await?;
    let witness = Witness::writes(run, NAME).await?;
    request("revoked").await?;
    let snapshot = back_up(run, NAME).await?;

    run.patch(CLUSTER, NAME, json!({"spec": {"k0sConfig": new}})).await?;
    ask(run, &["delete", "jointokenrequest", "revoked"]).await?;
    request("later").await?;
    let of_type = "--field-selector=type=bootstrap.kubernetes.io/token";
    let tokens = ["-nkube-system", "get", "secrets", of_type, "-o=jsonpath={.items[*].data.token-secret}"];
    let fields =
        "-o=jsonpath={.spec.workerProfiles[*].name} {.spec.scheduler.extraArgs.v} {.spec.images.pushgateway}";
    let valid = witness.ask(&tokens).await?;
    ensure!(valid.split_whitespace().count() == 1, "there is not exactly one token");
    let are_current = || async {
        let found = witness.ask(&["-nkube-system", "get", "clusterconfig", "k0s", fields]).await?;
        ensure!(found.trim() == "new", "the configuration has: {found}");
        ensure!(witness.ask(&tokens).await? == valid, "other tokens are valid");
        Ok(())
    };
    answer("the changes have arrived", are_current).await?;
    shown(run, &PlugIn::of_administrator(run), &["restore", NAME, "--from", &snapshot, "--yes"]).await?;
    answer("the changes are back", are_current).await?;
    profiles_need_no_values(run, &witness).await?;
    run.delete(CLUSTER, NAME).await?;
    a_copy_keeps_the_settings(run, &snapshot).await
}

async fn profiles_need_no_values(run: &TestRun, witness: &Witness) -> Result<()> {
    let config = json!({"spec": {"workerProfiles": [{"name": "new"}, {"name": "bare"}]}});
    run.patch(CLUSTER, NAME, json!({"spec": {"k0sConfig": config}})).await?;
    // k0s's ConfigMaps would not show it on cgroup v1, where it takes only profiles with `failCgroupV1: false`.
    answer("both profiles are applied", || async {
        let values = "-o=jsonpath={.spec.workerProfiles[*].values}";
        let found = witness.ask(&["-nkube-system", "get", "clusterconfig", "k0s", values]).await?;
        ensure!(found.split_whitespace().eq([r#"{"systemReserved":{}}"#; 2]), "their values are: {found}");
        Ok(())
    })
    .await
}

async fn a_copy_keeps_the_settings(run: &TestRun, snapshot: &str) -> Result<()> {
    const COPY: &str = "wiki-copy";
    let service = json!({"type": "NodePort", "portAllocation": "Auto"});
    apply_standalone(run, COPY, json!({"service": service, "restore": {"snapshot": snapshot}})).await?;
    hosted_ready(run, COPY, 1, 1).await?;
    run.until_true(CLUSTER, COPY, "ConfigApplied").await?;
    let port = "-o=jsonpath={.status.dynamicConfig.agentPort}";
    let port = ask(run, &["get", "clusters.k0smotron.io", COPY, port]).await?;
    let fields = "-o=jsonpath={.spec.workerProfiles[*].name} {.spec.konnectivity.agentPort}";
    let found =
        Witness::of(run, COPY)?.ask(&["-nkube-system", "get", "clusterconfig", "k0s", fields]).await?;
    ensure!(
        found.trim() == format!("old {}", port.trim()),
        "the copy has port {port}, and its configuration: {found}"
    );
    run.delete(CLUSTER, COPY).await
}

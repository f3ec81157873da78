//! PVCs that have never had a volume follow the spec (H-176).

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::api::{Api, DeleteParams};
use serde_json::{Value, json};

use super::super::state::State;
use super::super::subject::{Subject, etcd_claim, with_etcd};
use crate::recovery::ask;
use crate::recovery::snapshots::shown;
use crate::recovery::store::Store;
use crate::support::company::{Company, TEAM};
use crate::support::{CLUSTER, PlugIn, WITHOUT_NODES, hosted, workload_client};

const CONFIGS: &str = "clusterconfigs.k0s.k0sproject.io";
const TYPO: &str = "standrad";

fn with_class(class: Option<&str>) -> Value {
    json!({"storage": {"etcd": {"persistence": {"storageClass": class}}}})
}

/// Creates the cluster, and waits until this PVC is stuck.
async fn create_stuck(subject: &Subject, mut spec: Value, claim: &str) -> Result<()> {
    k0s::merge(&mut spec, json!({"version": subject.run.version(), "controlPlaneFlags": [WITHOUT_NODES]}));
    let mut cluster = hosted("c", &spec);
    cluster["metadata"]["namespace"] = json!(subject.run.namespace);
    subject.run.apply(&[cluster]).await?;
    let has_typo = async || {
        let class = ask(&subject.run, &["get", "pvc", claim, "-o=jsonpath={.spec.storageClassName}"]).await?;
        (class == TYPO).then_some(()).context(class)
    };
    subject.retry("the PVC has the mistyped class", has_typo).await
}

fn mistyped(members: usize) -> Value {
    let mut spec = with_etcd(members);
    k0s::merge(&mut spec, with_class(Some(TYPO)));
    spec
}

async fn delete(subject: &Subject) -> Result<()> {
    subject.run.delete(CLUSTER, "c").await?;
    ask(&subject.run, &["wait", "pods", "--all", "--for=delete", "--timeout=2m"]).await.map(drop)
}

pub async fn a_class_and_a_size_are_corrected(subject: &Subject) -> Result<()> {
    let size = |size| json!({"storage": {"etcd": {"persistence": {"size": size}}}});
    let mut spec = mistyped(3);
    k0s::merge(&mut spec, size("100Ti"));
    create_stuck(subject, spec, &etcd_claim(2)).await?;
    subject.change(size("2Gi")).await?;
    let is_smaller = async || {
        let sizes =
            ask(&subject.run, &["get", "pvc", "-o=jsonpath={..spec.resources.requests.storage}"]).await?;
        (sizes == "2Gi 2Gi 2Gi").then_some(()).context(sizes)
    };
    subject.retry("the PVCs ask for the smaller size", is_smaller).await?;
    subject.change(with_class(None)).await?;
    subject.until("the cluster runs on the default class", State::is_settled).await?;

    let _refused = subject.run.provokes("c", &["InvalidSpec"]);
    subject.change(with_class(Some(TYPO))).await?;
    subject.until_condition("Reconciled", "InvalidSpec", "cannot change while the volumes exist").await?;
    delete(subject).await?;
    ask(&subject.run, &["delete", "pvc", "--all"]).await?;

    let claim = json!({"spec": {"storageClassName": TYPO, "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}});
    let sqlite =
        json!({"storage": {"type": "kine"}, "persistence": {"type": "pvc", "persistentVolumeClaim": claim}});
    create_stuck(subject, sqlite, "kmc-c-kmc-c-0").await?;
    subject.change(json!({"persistence": {"type": "emptyDir", "persistentVolumeClaim": null}})).await?;
    subject.until("sqlite runs without a PVC", State::is_settled).await?;
    ensure!(ask(&subject.run, &["get", "pvc", "-o=name"]).await?.is_empty(), "a PVC is left");
    Ok(())
}

pub async fn a_namesake_and_a_restore_are_corrected(subject: &Subject) -> Result<()> {
    let store = Store::start(&subject.run).await?;
    create_stuck(subject, mistyped(1), &etcd_claim(0)).await?;
    delete(subject).await?;
    subject.create(subject.with_backups(&store, with_etcd(1)).await?).await?;
    subject.back_up("saved").await?;
    delete(subject).await?;
    ask(&subject.run, &["delete", "pvc", "--all"]).await?;

    let mut spec = subject.with_backups(&store, mistyped(1)).await?;
    spec["restore"] = json!({"snapshot": "saved"});
    create_stuck(subject, spec, &etcd_claim(0)).await?;
    subject.change(with_class(None)).await?;
    subject.settles().await.map(drop)
}

pub async fn a_missing_label_is_named_and_added(subject: &Subject) -> Result<()> {
    let run = &subject.run;
    let _refused = run.provokes("c", &["PodRefused"]);
    let store = Store::start(run).await?;
    store.apply_secrets(run).await?;
    Company(run).require_label(&["pods", "persistentvolumeclaims"]).await?;
    let labelled = json!({"metadata": {"labels": {TEAM: "shop"}}});
    let spec = json!({
        "version": run.version(), "controlPlaneFlags": [WITHOUT_NODES], "backup": store.backup(),
        "podTemplate": labelled, "storage": {"etcd": {"replicas": 1, "podTemplate": labelled}},
    });
    let mut cluster = hosted("c", &spec);
    cluster["metadata"]["namespace"] = json!(run.namespace);
    run.apply(&[cluster]).await?;
    let quoted = [&format!("PVC {} is refused", etcd_claim(0)), "the label team is required"];
    run.log(&run.until_condition(CLUSTER, "c", "Reconciled", "PodRefused", &quoted).await?);
    run.patch(CLUSTER, "c", labelled).await?;
    subject.until("the cluster runs on a labelled PVC", State::is_settled).await?;

    // A cluster's first Snapshot can be older than this CRD.
    let crds = Api::<CustomResourceDefinition>::all(workload_client(run, "c").await?);
    crds.delete(CONFIGS, &DeleteParams::default()).await?;
    let is_gone = async || crds.get_opt(CONFIGS).await?.is_none().then_some(()).context("it exists");
    subject.retry("the CRD is gone", is_gone).await?;
    let user = PlugIn::of_administrator(run);
    let snapshot = shown(run, &user, &["backup", "c"]).await?;
    shown(run, &user, &["restore", "c", "--from", &snapshot, "--yes"]).await?;
    subject.until("the restored cluster has its configuration", State::is_settled).await.map(drop)
}

pub async fn a_rewritten_class_is_no_change(subject: &Subject) -> Result<()> {
    let default = "-o=jsonpath={.items[?(@.metadata.annotations.storageclass\\.kubernetes\\.io/is-default-class)].metadata.name}";
    let class = ask(&subject.run, &["get", "storageclasses", default]).await?;
    let patch = format!(
        "[JSONPatch{{op: 'add', path: '/spec/volumeClaimTemplates/0/spec/storageClassName', value: '{class}'}}]"
    );
    Company(&subject.run)
        .mutation("class", &["statefulsets"], "has(object.spec.volumeClaimTemplates)", &patch)
        .await?;
    // The API server compiles changed policies once a second.
    tokio::time::sleep(Duration::from_secs(3)).await;
    subject.create(mistyped(1)).await?;
    let events =
        ask(&subject.run, &["get", "events", "--field-selector=reason=VolumesCorrected", "-o=name"]).await?;
    ensure!(events.is_empty(), "the StatefulSet was replaced");
    Ok(())
}

//! Hosted clusters are restored with `kubectl create`, which keeps neither finalizers nor the owners of fields.
//!
//! Scenario `restore-by-hand`.

use std::time::Duration;

use anyhow::{Result, ensure};
use futures::future::try_join_all;
use serde_json::json;

use super::backup::{Backup, remove, restore, until_owners_are_back};
use super::witness::Witness;
use super::{
    PVC, STATEFUL_SET, apply_standalone, ask, create_namespace, delete_namespace, remove_old_variable,
};
use crate::support::{CLUSTER, SECRET, TestRun, hosted_ready};

/// In the order of their creation.
const KINDS: &str = "pvc,secrets,configmaps,services,kmc,statefulsets";

pub async fn clusters_take_back_their_objects_and_fields(run: &TestRun) -> Result<()> {
    let services = [
        ("fixed", json!({"type": "NodePort", "apiPort": 30070, "konnectivityPort": 30071})),
        ("auto", json!({"type": "NodePort", "portAllocation": "Auto"})),
    ];
    let witnesses = try_join_all(services.map(async |(name, service)| {
        apply_standalone(run, name, json!({"storage": {"type": "etcd"}, "service": service})).await?;
        hosted_ready(run, name, 1, 1).await?;
        Witness::writes(run, name).await
    }))
    .await?;
    let backup = Backup::take(run, KINDS).await?;
    delete_namespace(run).await?;

    create_namespace(run).await?;
    backup.restore_volumes(run).await?;
    for mut object in backup.objects.clone() {
        remove(&mut object, "/metadata", &["finalizers"]);
        if object["kind"] == PVC.2 {
            remove(&mut object, "/metadata", &["annotations"]);
        } else if object["kind"] == STATEFUL_SET.2 {
            // The manager first sees the cluster without them.
            tokio::time::sleep(Duration::from_secs(2)).await;
        }
        restore(run, object).await?;
    }
    try_join_all(witnesses.iter().map(async |witness| {
        let (name, secret) = (witness.cluster, format!("{}-kubeconfig", witness.cluster));
        witness.finds_the_data().await?;
        hosted_ready(run, name, 1, 1).await?;
        until_owners_are_back(run, &backup.objects, KINDS).await?;
        run.start_deletion(SECRET, &secret).await?;
        run.until(SECRET, &secret, "it is issued again", |it| !it.is_null()).await?;
        remove_old_variable(run, CLUSTER, name, 1).await?;
        witness.finds_the_data().await
    }))
    .await?;
    let warnings =
        ask(run, &["get", "events", "--field-selector=type=Warning,involvedObject.kind=Cluster"]).await?;
    ensure!(!warnings.to_lowercase().contains("delete"), "a warning advises a deletion:\n{warnings}");
    run.log("clusters that were restored by hand have their data and their objects, and follow their specs");
    delete_namespace(run).await
}

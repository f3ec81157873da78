//! A user with the role `edit` clones clusters and purges them. Two namespaces share a bucket, and each has a cluster `copy`.
//!
//! Scenario `clone`; it needs real k0s.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Result, ensure};
use api::time_to_live::{DELETE_AFTER, DELETION_PROTECTION};
use serde_json::{Value, json};
use testbed::cluster::network::NODE_IP;

use crate::recovery::snapshots::copies::{FLAGS, compare_identities, furnish};
use crate::recovery::snapshots::{shown, uids};
use crate::recovery::store::{BUCKET, SNAPSHOT, Store, apply_secret};
use crate::recovery::witness::Witness;
use crate::recovery::{apply_standalone, ask, create_namespace, delete_namespace, explained};
use crate::support::{CLUSTER, PlugIn, SECRET, TestRun, answer, hosted, hosted_ready, kubectl, name};

pub const NAME: &str = "clone";
const ORIGINAL: &str = "original";
const COPY: &str = "copy";

pub async fn are_made_and_purged(shared: &TestRun) -> Result<()> {
    let run = &shared.within(NAME, shared.bed.k0s.clone())?;
    let other = &shared.within("clone-other", shared.bed.k0s.clone())?;
    let store = &Store::start(run).await?;
    create_namespace(other).await?;
    store.apply_secrets(other).await?;
    let user = &PlugIn::with_role(run, "edit").await?;
    tokio::try_join!(
        async { explained(run, Box::pin(the_original_notices_nothing(run, user, store)).await).await },
        async { explained(other, Box::pin(sqlite_is_cloned_as_it_was(other, store)).await).await },
    )?;
    let of_namesake = state(other, store, COPY).await?;
    explained(run, Box::pin(a_running_copy_is_purged(run, user, store)).await).await?;
    explained(run, Box::pin(a_deleted_cluster_is_purged_at_the_second_attempt(run, user, store)).await)
        .await?;
    unchanged(other, store, COPY, &of_namesake).await?;
    tokio::try_join!(delete_namespace(run), delete_namespace(other)).map(drop)
}

async fn the_original_notices_nothing(run: &TestRun, user: &PlugIn<'_>, store: &Store) -> Result<()> {
    // Its deletion waits for a Snapshot, and keeps its PVC and keys.
    let mut backup = store.with_defaults();
    backup["schedule"] = json!("");
    let spec = json!({
        "version": run.version(), "controlPlaneFlags": FLAGS, "secretsEncryption": {}, "backup": backup,
        "externalAddress": NODE_IP, "service": {"type": "NodePort", "apiPort": 30072, "konnectivityPort": 30073},
    });
    let mut cluster = hosted(ORIGINAL, &spec);
    cluster["metadata"]["namespace"] = json!(run.namespace);
    cluster["metadata"]["labels"] = json!({DELETION_PROTECTION: "true"});
    run.apply(&[cluster]).await?;
    hosted_ready(run, ORIGINAL, 1, 1).await?;
    let original = Witness::writes(run, ORIGINAL).await?;
    shown(run, user, &["backup", ORIGINAL, "--to", "nightly"]).await?;
    let token = furnish(run, &original).await?;
    let before = state(run, store, ORIGINAL).await?;

    let refusal = user.ends_with(1, &["clone", ORIGINAL, ORIGINAL]).await?.1;
    ensure!(refusal.contains("is taken"), "{refusal}");
    let (path, notes) = user.ends_with(0, &["clone", ORIGINAL, COPY, "--backups", "--timeout=4m"]).await?;
    run.log(&notes);
    ensure!(notes.contains("holds all Secrets of original") && !notes.contains("Warning"), "{notes}");
    kubectl(Path::new(path.trim()), &["get", "serviceaccount", "robot", "-n", "precious"]).await?;
    hosted_ready(run, COPY, 1, 1).await?;
    compare_identities(run, COPY, &token, ["original-ca", "original-proxy"], false).await?;
    original.finds_the_data().await?;
    unchanged(run, store, ORIGINAL, &before).await
}

/// The Snapshot is of a former cluster of the original's name, so the manager asks for no confirmation.
async fn sqlite_is_cloned_as_it_was(run: &TestRun, store: &Store) -> Result<()> {
    let user = &PlugIn::with_role(run, "edit").await?;
    let spec = json!({
        "storage": {"type": "kine"}, "persistence": {"autoDeletePVCs": true}, "backup": store.backup(),
        "service": {"type": "NodePort", "portAllocation": "Auto"},
    });
    apply_standalone(run, COPY, spec.clone()).await?;
    hosted_ready(run, COPY, 1, 0).await?;
    Witness::writes(run, COPY).await?;
    shown(run, user, &["backup", COPY, "--to", "early"]).await?;
    let former_ca = run.get(SECRET, "copy-ca").await?["data"].take();
    shown(run, user, &["down", COPY]).await?;
    answer("its PVC and its CA are gone", || async {
        let left = ask(run, &["get", "pvc,secrets,configmaps", "-l", "cluster=copy", "-o=name"]).await?;
        ensure!(left.is_empty(), "{left}");
        Ok(())
    })
    .await?;
    apply_standalone(run, COPY, spec).await?;
    hosted_ready(run, COPY, 1, 0).await?;

    let path = shown(run, user, &["clone", COPY, "past", "--from", "early", "--ttl", "1h"]).await?;
    kubectl(Path::new(&path), &["get", "namespace", "precious"]).await?;
    let ca = run.get(SECRET, "past-ca").await?["data"].take();
    ensure!(ca.is_object() && ca != former_ca, "the copy has the CA of the Snapshot");
    let past = run.get(CLUSTER, "past").await?;
    ensure!(past["spec"]["backup"].is_null() && past["spec"]["restore"].is_null(), "{:#}", past["spec"]);
    ensure!(past["metadata"]["annotations"][DELETE_AFTER] == "3600s", "{:#}", past["metadata"]);
    shown(run, user, &["down", "past"]).await?;
    nothing_is_left(run, store, "past").await?;
    store.file("early").map(drop)
}

async fn a_running_copy_is_purged(run: &TestRun, user: &PlugIn<'_>, store: &Store) -> Result<()> {
    shown(run, user, &["backup", COPY, "--to", "saved"]).await?;
    let (of_original, of_copy) = (state(run, store, ORIGINAL).await?, state(run, store, COPY).await?);
    let refusal = user.ends_with(1, &["down", COPY, ORIGINAL, "--purge", "--yes"]).await?.1;
    ensure!(refusal.contains("original is protected"), "{refusal}");
    let listing = user.ends_with(1, &["down", COPY, "--purge"]).await?.1;
    run.log(&listing);
    for part in
        ["Cluster copy", "etcd-data-kmc-copy-etcd-0", "Secret copy-encryption", "/clone/copy/saved-", "--yes"]
    {
        ensure!(listing.contains(part) && !listing.contains(ORIGINAL), "{part}: {listing}");
    }
    unchanged(run, store, COPY, &of_copy).await?;
    shown(run, user, &["down", COPY, "--purge", "--yes"]).await?;
    nothing_is_left(run, store, COPY).await?;
    unchanged(run, store, ORIGINAL, &of_original).await
}

async fn a_deleted_cluster_is_purged_at_the_second_attempt(
    run: &TestRun,
    user: &PlugIn<'_>,
    store: &Store,
) -> Result<()> {
    run.patch(CLUSTER, ORIGINAL, json!({"metadata": {"labels": {DELETION_PROTECTION: null}}})).await?;
    let notes = user.ends_with(0, &["down", ORIGINAL]).await?.1;
    run.log(&notes);
    for part in ["nightly", "original-before-deletion-", "all that is left", "--purge"] {
        ensure!(notes.contains(part), "{part}: {notes}");
    }
    let stored = files(run, store, ORIGINAL)?;
    let mut wrong = store.secret.clone();
    wrong["AWS_SECRET_ACCESS_KEY"] = json!("mistyped");
    apply_secret(run, "store", wrong).await?;
    let purge = ["down", ORIGINAL, "--purge", "--yes"];
    let failure = user.ends_with(1, &purge).await?.1;
    run.log(&failure);
    ensure!(failure.contains("Snapshot nightly stays") && failure.contains("repeat"), "{failure}");
    ensure!(stored.len() == 4 && files(run, store, ORIGINAL)? == stored, "the files were {stored:?}");
    store.apply_secrets(run).await?;
    shown(run, user, &purge).await?;
    nothing_is_left(run, store, ORIGINAL).await?;
    let notes = user.ends_with(0, &purge).await?.1;
    ensure!(notes.contains("has nothing of cluster original"), "{notes}");
    Ok(())
}

fn files(run: &TestRun, store: &Store, cluster: &str) -> Result<BTreeSet<String>> {
    let folder = format!("{}/{cluster}/", run.namespace);
    Ok(store.server.list(BUCKET)?.into_iter().filter(|it| it.starts_with(&folder)).collect())
}

async fn snapshots(run: &TestRun, cluster: &str) -> Result<Vec<String>> {
    let all = run.list(SNAPSHOT, "").await?;
    Ok(all.iter().filter(|it| it["spec"]["clusterName"] == cluster).map(|it| name(it).to_owned()).collect())
}

/// What changes if a cluster is edited or restarted, or loses or gains anything.
async fn state(run: &TestRun, store: &Store, cluster: &str) -> Result<Value> {
    let object = run.get(CLUSTER, cluster).await?;
    Ok(json!({
        "spec": object["spec"], "endpoint": object["status"]["endpoint"], "labels": object["metadata"]["labels"],
        "parts": uids(run, "pods,pvc,secrets,services", cluster).await?,
        "snapshots": snapshots(run, cluster).await?, "files": files(run, store, cluster)?,
    }))
}

async fn unchanged(run: &TestRun, store: &Store, cluster: &str, before: &Value) -> Result<()> {
    let now = state(run, store, cluster).await?;
    ensure!(now == *before, "{}/{cluster} was {before:#}\nand is {now:#}", run.namespace);
    Ok(())
}

/// Garbage collection takes a moment, but Snapshots and files must be gone when the command ends.
async fn nothing_is_left(run: &TestRun, store: &Store, cluster: &str) -> Result<()> {
    let (snapshots, files) = (snapshots(run, cluster).await?, files(run, store, cluster)?);
    ensure!(snapshots.is_empty() && files.is_empty(), "{cluster} has left {snapshots:?} and {files:?}");
    answer(&format!("no object of {cluster} is left"), || async {
        let all = ask(run, &["get", "kmc,all,pvc,secrets,configmaps,pdb,networkpolicies", "-o=name"]).await?;
        let left: Vec<_> = all.lines().filter(|it| it.contains(cluster) || it.starts_with("job")).collect();
        ensure!(left.is_empty(), "{left:?}");
        Ok(())
    })
    .await
}

//! A cluster from the shipped ClusterClass, a copy of it, and one with sqlite.
//!
//! Scenario `restores`. Steps: `refusals`, `class`, `copy` (a copy and a migration beside their original), `sqlite`,
//! `aftercare`, `new-cas`.

use anyhow::{Result, bail, ensure};
use e2e::topology::{self, set_variable};
use serde_json::{Value, json};

use super::{back_up, new_cas, roll_back, shown, steps, uids};
use crate::recovery::store::{BUCKET, SNAPSHOT, Store, apply_secret};
use crate::recovery::witness::Witness;
use crate::recovery::{apply_standalone, delete_namespace, demo};
use crate::support::{
    CAPI_CLUSTER, CLUSTER, HOSTED_CONTROL_PLANE, POOLED, PlugIn, SECRET, TestRun, WITHOUT_NODES,
    hosted_ready, name,
};

const BLOG: &str = "blog";

pub async fn clusters_without_workers_are_restored(run: &TestRun) -> Result<()> {
    let store = Store::start(run).await?;
    apply_blog(run, &store)?;
    hosted_ready(run, BLOG, 1, 1).await?;
    let witness = Witness::writes(run, BLOG).await?;
    let step = async |name: &str| match name {
        "refusals" => bad_snapshots_change_nothing(run, &store, &witness).await,
        "class" => the_variable_of_the_class_follows(run, &witness).await,
        "copy" => super::copies::a_copy_and_its_original_are_strangers(run, &store).await,
        "sqlite" => sqlite_is_restored_with_the_role_edit(run, &store).await,
        "aftercare" => super::aftercare::configuration_and_tokens_are_current(run, &store).await,
        "new-cas" => new_cas::lock_out_old_credentials(run, &witness).await,
        _ => bail!("there is no such step"),
    };
    steps(run, "refusals,class,copy,sqlite,aftercare,new-cas", step).await?;
    delete_namespace(run).await
}

fn apply_blog(run: &TestRun, store: &Store) -> Result<()> {
    let variables = [
        ("WORKER_MACHINE_COUNT", "0"),
        ("SSH_PRIVATE_KEY", "none"),
        ("POOLED_REMOTE_MACHINE_ADDRESS", "none"),
    ];
    let (demo, variables) = (demo(run, BLOG), variables.map(|(key, value)| (key, value.to_owned())));
    let mut objects = topology::generate(&run.bed, &demo, "hcp-topology", &variables)?;
    objects.retain(|it| it["kind"] != POOLED.2 && it["kind"] != SECRET.2);
    let cluster = topology::cluster(&mut objects)?;
    set_variable(cluster, "controllerArgs", json!([WITHOUT_NODES]));
    set_variable(cluster, "backup", store.backup());
    demo.apply_objects(&run.bed, &objects)
}

async fn bad_snapshots_change_nothing(run: &TestRun, store: &Store, witness: &Witness) -> Result<()> {
    let (user, good) = (PlugIn::of_administrator(run), back_up(run, BLOG).await?);
    let state = async || {
        anyhow::Ok((
            uids(run, "pods,pvc", BLOG).await?,
            run.get(HOSTED_CONTROL_PLANE, BLOG).await?["spec"].take(),
        ))
    };
    let before = state().await?;
    let unconfirmed = user.ends_with(1, &["restore", BLOG, "--from", &good]).await?.1;
    ensure!(unconfirmed.contains("--yes"), "{unconfirmed}");

    apply_secret(run, "other-key", json!({"identity": testbed::s3::age_identity()?})).await?;
    let mut file = store.file(&good)?;
    let middle = file.len() / 2;
    file[middle] ^= 1;
    store.server.put(BUCKET, "damaged.age", &file)?;
    for (field, value, remedy) in [
        ("encryptionSecretName", "other-key", "add the identity"),
        ("path", "damaged.age", "intact copy"),
        ("version", "v1.99.0+k0s.0", "set spec.version"),
    ] {
        let (mut snapshot, bad) =
            (run.get(SNAPSHOT, &good).await?, format!("{good}-{}", field.to_lowercase()));
        snapshot["metadata"] = json!({"name": bad, "namespace": run.namespace});
        snapshot["spec"]["stored"][field] = json!(value);
        run.apply(&[snapshot]).await?;
        let restore = ["restore", BLOG, "--from", &bad, "--yes", "--discard-unsaved", "--timeout=4m"];
        let refusal = user.ends_with(1, &restore).await?.1;
        ensure!(refusal.contains(remedy), "{refusal}");
        run.log(refusal.trim_end());
        ensure!(state().await? == before && witness.look().await?, "{bad} has changed the cluster");
        run.delete(SNAPSHOT, &bad).await?;
    }
    Ok(())
}

/// First without the variable `restore`, and then with it.
async fn the_variable_of_the_class_follows(run: &TestRun, witness: &Witness) -> Result<()> {
    let (user, first) = (PlugIn::of_administrator(run), back_up(run, BLOG).await?);
    roll_back(run, &user, witness, &first).await?;
    let mut cluster = run.get(CAPI_CLUSTER, BLOG).await?;
    set_variable(&mut cluster, "restore", json!({"snapshot": first}));
    run.patch(CAPI_CLUSTER, BLOG, json!({"spec": cluster["spec"]})).await?;
    let second = back_up(run, BLOG).await?;
    roll_back(run, &user, witness, &second).await?;
    let variable = topology::variable(&mut run.get(CAPI_CLUSTER, BLOG).await?, "restore").take();
    ensure!(variable["snapshot"] == second, "the variable is {variable}");
    crate::plug_in::describe_shows_a_healthy_cluster(run, BLOG, &["Snapshot"]).await
}

/// The same Snapshot is restored twice, and each restore saves what it replaces.
async fn sqlite_is_restored_with_the_role_edit(run: &TestRun, store: &Store) -> Result<()> {
    let pvc =
        json!({"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}});
    let spec = json!({"storage": {"type": "kine"}, "service": node_port(), "backup": store.backup(),
        "persistence": {"type": "pvc", "autoDeletePVCs": true, "persistentVolumeClaim": pvc}});
    apply_standalone(run, "lite", spec).await?;
    hosted_ready(run, "lite", 1, 0).await?;
    let (witness, user) = (Witness::writes(run, "lite").await?, PlugIn::with_role(run, "edit").await?);
    let snapshot = shown(run, &user, &["backup", "lite"]).await?;
    for _ in 0..2 {
        roll_back(run, &user, &witness, &snapshot).await?;
    }
    let finals = run.list(SNAPSHOT, &format!("{}={}", api::snapshot::TRIGGER, api::snapshot::FINAL)).await?;
    let stored = finals.iter().filter(|it| it["spec"]["stored"]["storage"] == "sqlite");
    let stored: Vec<_> = stored.map(name).collect();
    ensure!(stored.len() == 2, "the final Snapshots are {stored:?}");
    run.delete(CLUSTER, "lite").await
}

pub(super) fn node_port() -> Value {
    json!({"type": "NodePort", "portAllocation": "Auto"})
}

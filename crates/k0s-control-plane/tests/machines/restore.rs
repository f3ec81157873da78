//! Restores of a Snapshot. The test plays the Jobs, and the objects of a former controller stay as if they were restored.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use api::records::founder::RESTORES_FROM;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde_json::{Value, json};
use snapshot_format::{FileKey, Hidden, Identities, Keys, PURPOSES, Pair, Report, message};
use snapshot_jobs::{CONTAINER, LABEL};

use crate::objects::{Objects, as_owner, condition, name};
use crate::world::{KIND, TIMEOUT, World, api_server};

/// Each round is one restore, in which the manager is killed once.
#[tokio::test(flavor = "multi_thread")]
async fn i31_a_restore_ends_the_same_after_whichever_write_the_manager_is_killed() -> Result<()> {
    let server = api_server().await?;
    let mut world = World::new(&server, "recovery", 1, "v1.36.3").await?;
    world.settles(1).await?;
    store_snapshot(&world.objects).await?;
    world.edit(json!({"restore": {"snapshot": "s"}})).await?;
    world.says("Restoring", &["ConfirmationNeeded"]).await?;
    let secrets = world.objects.names("Secret").await?;
    world.actor.teardown = true;
    let writes = if testbed::is_long_run() { 1..1000 } else { 14..15 };
    for (round, write) in (1..).zip(writes) {
        world.restart().await?;
        world.faults.events_do_not_count();
        world.faults.cut_after_write(write);
        let starts = world.starts;
        restore(&mut world, round).await?;
        world.settles(1).await?;
        assert_eq!(world.actor.hosts.len(), round + 1, "write {write}");
        let founder = world.objects.get("Machine", &world.machine(round)).await?;
        assert!(founder["metadata"]["annotations"][RESTORES_FROM].is_string());
        assert_eq!(world.objects.names("Secret").await?, secrets, "write {write}");
        assert_eq!(world.objects.names("Job").await?, [""; 0], "write {write}");
        if world.starts == starts {
            assert!(write > 20, "the manager was not killed after write {write}");
            break;
        }
    }
    Ok(())
}

async fn restore(world: &mut World<'_>, round: usize) -> Result<()> {
    let said = condition(&world.objects.get(KIND, "cp").await?, "Restoring");
    let value = said.rsplit_once('=').unwrap().1;
    let confirmed = json!({"metadata": {"annotations": {api::backup::REINITIALIZE: value}}});
    world.objects.patch(KIND, "cp", confirmed).await?;
    let began = Instant::now();
    loop {
        world.pass(Duration::from_millis(50)).await?;
        complete_jobs(&world.objects).await?;
        let object = world.objects.get(KIND, "cp").await?;
        let said = condition(&object, "Restoring");
        if said.contains("kubectl delete machines") {
            world.objects.delete("Machine", &world.machine(round - 1)).await?;
        }
        let record = object["metadata"]["annotations"]["k0smotron.io/restore-record"].as_str();
        let record: Value = serde_json::from_str(record.unwrap_or("{}"))?;
        if record["restores"] == round && record["run"].is_null() && said.starts_with("Restored") {
            return Ok(());
        }
        ensure!(began.elapsed() < TIMEOUT, "round {round}: {record} with {}", object["status"]);
    }
}

async fn complete_jobs(objects: &Objects) -> Result<()> {
    for job in objects.list("Job").await? {
        let mut owners = as_owner(&job);
        (owners[0]["apiVersion"], owners[0]["kind"]) = (json!("batch/v1"), json!("Job"));
        let pod = format!("{}-{}", name(&job), job["metadata"]["uid"].as_str().unwrap());
        let body = json!({
            "metadata": {"ownerReferences": owners, "labels": {LABEL: "true"}},
            "spec": {"containers": [{"name": CONTAINER, "image": "i"}]},
        });
        objects.apply("Pod", &pod, body).await?;
        let report = Report { sha256: "b".repeat(64), ..Report::default() };
        let state = json!({"terminated": {"exitCode": 0, "message": message(&Ok(report))}});
        objects
            .apply(
                "Pod",
                &pod,
                json!({"status": {"containerStatuses": [{"name": CONTAINER, "state": state}]}}),
            )
            .await?;
    }
    Ok(())
}

async fn store_snapshot(objects: &Objects) -> Result<()> {
    let mut cluster = BTreeMap::new();
    for purpose in PURPOSES {
        let secret = objects.get("Secret", &format!("c-{purpose}")).await?;
        let text =
            |key| String::from_utf8(BASE64_STANDARD.decode(secret["data"][key].as_str().unwrap()).unwrap());
        cluster.insert(
            purpose.to_owned(),
            Pair { public: text("tls.crt")?, private: Hidden::new(text("tls.key")?) },
        );
    }
    let data =
        json!({"identity": FileKey::generate(), "AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b"});
    let identities = Identities::parse(data["identity"].as_str().unwrap().as_bytes())?;
    objects.apply("Secret", "store", json!({ "stringData": data })).await?;
    let stored = json!({
        "format": 1, "s3": {"bucket": "backups", "endpoint": "http://127.0.0.1:1", "secretName": "store"},
        "encryptionSecretName": "store", "path": "s.age", "sha256": "a".repeat(64), "size": 1, "storage": "etcd",
        "version": "v1.36.3+k0s.0", "dataID": "d",
        "sealedKeys": identities.seal(&Keys { file: FileKey::generate(), cluster }, None, &"a".repeat(64))?,
    });
    objects.apply("Snapshot", "s", json!({"spec": {"clusterName": "c", "stored": stored}})).await.map(drop)
}

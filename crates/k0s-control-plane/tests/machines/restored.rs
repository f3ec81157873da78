//! A control plane that is restored from a backup, and owner references with a former API version (K-38).

use std::time::Duration;

use anyhow::{Result, bail};
use serde_json::{Value, json};

use crate::actor::State::Voting;
use crate::objects::{as_owner, name};
use crate::world::{KIND, World, api_server};

#[tokio::test(flavor = "multi_thread")]
async fn k38_a_restored_control_plane_takes_back_its_objects_and_no_others() -> Result<()> {
    let server = api_server().await?;
    let mut world = World::new(&server, "saved", 1, "v1.36.3").await?;
    world.edit(json!({"kubeconfigSecretMetadata": {"labels": {"old": "1"}}})).await?;
    world.settles(1).await?;
    let labels = json!({"cluster.x-k8s.io/cluster-name": "c", "app.kubernetes.io/component": "bootstrap"});
    world.objects.apply("ConfigMap", "c-k0s-init", json!({"metadata": {"labels": labels}})).await?;
    let saved = world.objects.clone();
    world.objects.namespace = "restored".to_owned();
    let objects = world.objects.clone();
    world.actor.objects = objects.clone();
    world.restart().await?;
    objects.apply("Namespace", "restored", json!({})).await?;
    let restore = async |kinds: &[&str]| {
        for kind in kinds {
            for mut object in saved.list(kind).await? {
                object.as_object_mut().unwrap().remove("status");
                let kept = ["name", "labels", "annotations", "finalizers"];
                object["metadata"].as_object_mut().unwrap().retain(|key, _| kept.contains(&key.as_str()));
                let copy = serde_json::from_str(&object.to_string().replace("\"saved\"", "\"restored\""))?;
                objects.apply(kind, name(&object), copy).await?;
            }
        }
        anyhow::Ok(())
    };

    // The worst order: the control plane can work before anything that it had is back.
    restore(&["Cluster", KIND, "RemoteMachineTemplate", "PooledRemoteMachine"]).await?;
    let provisioned = json!({"status": {"initialization": {"infrastructureProvisioned": true}}});
    let cluster = objects.apply("Cluster", "c", provisioned).await?;
    objects.patch(KIND, "cp", json!({"metadata": {"ownerReferences": as_owner(&cluster)}})).await?;
    let plane = world.says("Reconciled", &["AllControllersLost"]).await?;
    assert!(objects.names("Secret").await?.is_empty() && objects.names("Machine").await?.is_empty());
    restore(&["RemoteMachine", "K0sControllerConfig", "Machine", "ConfigMap", "Secret"]).await?;

    let machine = world.machine(0);
    for (kind, name, owner) in [
        ("Machine", &*machine, &plane),
        ("Secret", "c-etcd", &plane),
        ("Secret", "c-kubeconfig", &cluster),
        ("ConfigMap", "c-k0s-init", &cluster),
        ("RemoteMachineTemplate", "hosts", &cluster),
    ] {
        let mut reference = until_owned(&mut world, kind, name, owner).await?;
        reference["apiVersion"] = owner["apiVersion"].as_str().unwrap().replace("v1beta2", "v1alpha1").into();
        objects.patch(kind, name, json!({"metadata": {"ownerReferences": [reference]}})).await?;
        until_owned(&mut world, kind, name, owner).await?;
    }
    world.edit(json!({"kubeconfigSecretMetadata": null})).await?;
    world.until("the new spec", |_, it| it["status"]["observedGeneration"] == 2).await?;
    assert!(objects.get("Secret", "c-kubeconfig").await?["metadata"]["labels"]["old"].is_null());
    assert!(objects.get("Secret", "c-ca").await?["metadata"]["ownerReferences"].is_null(), "the user's CA");
    world.stays(&[Voting]).await
}

async fn until_owned(world: &mut World<'_>, kind: &str, name: &str, owner: &Value) -> Result<Value> {
    for _ in 0..600 {
        let found = world.objects.get(kind, name).await?["metadata"]["ownerReferences"][0].clone();
        if found["uid"] == owner["metadata"]["uid"] && found["apiVersion"] == owner["apiVersion"] {
            return Ok(found);
        }
        world.pass(Duration::from_millis(50)).await?;
    }
    bail!("{kind} {name} does not get its owner")
}

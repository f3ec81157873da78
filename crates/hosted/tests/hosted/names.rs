//! A new cluster does not look for its objects before it creates them. Those that exist without our labels are found
//! when that fails, and stay as they are (H-7).

use std::time::Duration;

use anyhow::Result;
use api::HostedCluster;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Secret};
use kube::api::PostParams;
use pki::{CaKind, KeyKind};
use serde_json::{Value, json};
use testbed::faults::FaultHandle;

use crate::stories::{available, sqlite};
use crate::world::World;

fn says(text: &str) -> impl Fn(&HostedCluster) -> bool {
    move |cluster| json!(cluster.status).to_string().contains(text)
}

fn version_of(world: &World, object: &str) -> Result<String> {
    world.kubectl(&["get", object, "-o", "jsonpath={.metadata.resourceVersion}"])
}

async fn create_secret(world: &World, name: &str, data: Value) -> Result<()> {
    let secret = serde_json::from_value(json!({"metadata": {"name": name}, "stringData": data}))?;
    world.api::<Secret>().create(&PostParams::default(), &secret).await?;
    Ok(())
}

async fn ca_of(world: &World, name: &str) -> Result<pki::Ca> {
    let data = world.api::<Secret>().get(name).await?.data.unwrap_or_default();
    Ok(pki::Ca::parse(&data["tls.crt"].0, Some(&data["tls.key"].0))?)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_cluster_reads_no_object_that_it_is_about_to_create() -> Result<()> {
    let world = World::new().await?;
    let faults = FaultHandle::new();
    let _manager = world.manager(&faults)?;
    world.create("one", crate::stories::on_an_empty_dir()).await?;
    world.until("one", "available", available).await?;
    for resource in ["services", "configmaps", "statefulsets"] {
        let reads = faults
            .requests()
            .into_iter()
            .filter(|((verb, what), _)| verb == "get" && what.starts_with(resource));
        assert_eq!(reads.count(), 0, "{:?}", faults.requests());
    }
    // The CA that signs the kubeconfig, and the kubeconfig for the first request to the workload cluster.
    assert!(faults.count("get", "secrets") <= 2, "{:?}", faults.requests());
    assert_eq!(ca_of(&world, "one-ca").await?.issued_key_kind(), KeyKind::EcdsaP256);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h7_an_object_of_somebody_else_without_our_labels_is_named_and_not_written() -> Result<()> {
    let world = World::new().await?;
    world.kubectl(&["create", "service", "clusterip", "kmc-a", "--tcp=80"])?;
    world.kubectl(&["create", "configmap", "kmc-b-endpoint"])?;
    let labels = json!({"other": "app"});
    let set = json!({"metadata": {"name": "kmc-c"}, "spec": {"replicas": 0, "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "c", "image": "c"}]}}}});
    let sets = world.api::<StatefulSet>();
    sets.create(&PostParams::default(), &serde_json::from_value(set)?).await?;
    let faults = FaultHandle::new();
    let _manager = world.manager(&faults)?;
    let taken = [("a", "Service kmc-a"), ("b", "ConfigMap kmc-b-endpoint"), ("c", "StatefulSet kmc-c")];
    let written_by = |object: &str| {
        let object = object.replace(' ', "/");
        world.kubectl(&["get", &object, "-o", "jsonpath={.metadata.managedFields[*].manager}"])
    };
    for (name, object) in taken {
        world.create(name, sqlite()).await?;
        let message = format!("{object} exists already and was created by somebody else");
        world.until(name, "the object is named", says(&message)).await?;
        assert!(!written_by(object)?.contains("k0smotron"), "{object}");
    }
    world.quiet(&faults, Duration::from_secs(2)).await?;
    assert!(sets.get_opt("kmc-b").await?.is_none(), "its pods would mount the ConfigMap");

    for (name, object) in taken {
        world.kubectl(&["delete", &object.replace(' ', "/")])?;
        // Otherwise the manager looks again after a minute.
        world.patch(name, json!({"metadata": {"annotations": {"k0smotron.io/changed": "now"}}})).await?;
        world.until(name, "available", available).await?;
    }
    Ok(())
}

/// With PVCs and without a record of its members, etcd would start before the ConfigMap is written.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h7_a_cluster_that_reuses_volumes_looks_for_its_objects_first() -> Result<()> {
    let world = World::new().await?;
    world.kubectl(&["create", "configmap", "kmc-one-etcd-members"])?;
    let claim = json!({
        "metadata": {"name": "etcd-data-kmc-one-etcd-0", "labels": {"app": "k0smotron", "cluster": "one"}},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
    });
    let claim: PersistentVolumeClaim = serde_json::from_value(claim)?;
    world.api().create(&PostParams::default(), &claim).await?;
    world.create("one", json!({"service": {"type": "ClusterIP"}})).await?;
    world.patch("one", json!({"metadata": {"annotations": {"k0smotron.io/reuse-volumes": "true"}}})).await?;
    let _manager = world.manager(&FaultHandle::new())?;
    world.until("one", "the object is named", says("ConfigMap kmc-one-etcd-members exists already")).await?;
    assert!(world.api::<StatefulSet>().get_opt("kmc-one-etcd").await?.is_none());
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h9_a_ca_and_a_kubeconfig_that_a_user_brings_without_our_labels_stay() -> Result<()> {
    let world = World::new().await?;
    let ca = pki::generate_ca(CaKind::FrontProxy, KeyKind::Rsa2048, reconcile::clock::now())?;
    let pair = json!({"tls.crt": ca.certificate, "tls.key": ca.key.expose_str()});
    create_secret(&world, "a-proxy", pair).await?;
    create_secret(&world, "b-kubeconfig", json!({"value": "of somebody else"})).await?;
    let versions = || ["secret/a-proxy", "secret/b-kubeconfig"].map(|it| version_of(&world, it).unwrap());
    let before = versions();
    let faults = FaultHandle::new();
    let manager = world.manager(&faults)?;
    world.create("a", sqlite()).await?;
    world.create("b", sqlite()).await?;
    world.until("a", "available", available).await?;
    world.until("b", "the kubeconfig is named", says("NotOurs")).await?;
    world.quiet(&faults, Duration::from_secs(2)).await?;
    assert_eq!(versions(), before);

    drop(manager);
    let again = FaultHandle::new();
    let _manager = world.manager(&again)?;
    world.quiet(&again, Duration::from_secs(4)).await?;
    assert!(again.writes().is_empty(), "{:?}", again.writes());
    Ok(())
}

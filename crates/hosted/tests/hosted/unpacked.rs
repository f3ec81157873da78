//! The setting that gives new clusters the image with unpacked binaries.

use anyhow::{Context as _, Result};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use kube::api::DeleteParams;
use serde_json::json;
use testbed::faults::FaultHandle;

use crate::stories::{a_restarted_manager_writes_nothing, available, sqlite};
use crate::world::World;

const UNPACKED: &str = "example.com/unpacked";

/// The image and the uid of the pod of a cluster.
async fn pod(world: &World, cluster: &str) -> Result<Option<(String, String)>> {
    let pod = world.api::<Pod>().get_opt(&format!("kmc-{cluster}-0")).await?;
    Ok(pod.and_then(|pod| Some((pod.spec.as_ref()?.containers[0].image.clone()?, pod.uid()?))))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h95_each_cluster_keeps_the_image_of_the_setting_under_which_it_was_created() -> Result<()> {
    let mut world = World::new().await?;
    let clusters = [("before", None), ("after", Some(UNPACKED))];
    let mut pods = Vec::new();
    for (name, setting) in clusters {
        world.managers.operator.unpacked_k0s_image = setting.map(str::to_owned);
        let faults = FaultHandle::new();
        let _manager = world.manager(&faults)?;
        world.create(name, sqlite()).await?;
        world.until(name, "available", available).await?;
        world.quiet(&faults, std::time::Duration::from_secs(2)).await?;
        let (image, uid) = pod(&world, name).await?.context("no pod")?;
        assert_eq!(api::Image::of(&image).name, setting.unwrap_or(api::defaults::K0S_IMAGE));
        pods.push((name, Some((image, uid))));
    }
    for setting in [None, Some("example.com/other")] {
        world.managers.operator.unpacked_k0s_image = setting.map(str::to_owned);
        a_restarted_manager_writes_nothing(&world).await?;
    }

    let world = &world;
    let _manager = world.manager(&FaultHandle::new())?;
    for (name, former) in &pods {
        assert_eq!(pod(world, name).await?, *former);
        let (image, uid) = former.as_ref().context("no pod")?;
        world.api::<StatefulSet>().delete(&format!("kmc-{name}"), &DeleteParams::background()).await?;
        let is_new = || async { Ok(pod(world, name).await?.is_some_and(|pod| pod.1 != *uid)) };
        world.eventually("a new StatefulSet has a pod", is_new).await?;
        assert_eq!(pod(world, name).await?.context("no pod")?.0, *image);
    }

    world.until("after", "available", available).await?;
    world.patch("after", json!({"spec": {"version": "v1.36.4+k0s.0"}})).await?;
    let next = format!("{UNPACKED}:v1.36.4-k0s.0");
    let is_updated = || async { Ok(pod(world, "after").await?.is_some_and(|pod| pod.0 == next)) };
    world.eventually("the update stays in the repository", is_updated).await
}

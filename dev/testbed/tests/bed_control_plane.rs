//! Tests of the control plane without nodes.

use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use k8s_openapi::api::core::v1::{ConfigMap, Namespace};
use kube::Api;
use kube::api::{DeleteParams, ListParams, PostParams};
use testbed::control_plane::ControlPlaneOptions;
use testbed::{ControlPlaneOnly, Reusable, cluster_api};

fn config_map(name: &str) -> ConfigMap {
    let mut map = ConfigMap::default();
    map.metadata.name = Some(name.to_owned());
    map
}

fn alive(pid: i32) -> bool {
    Path::new(&format!("/proc/{pid}")).exists()
}

#[tokio::test]
async fn a_control_plane_serves_users_by_their_rights_and_leaves_no_process() -> Result<()> {
    let bed = ControlPlaneOnly::start().await?;
    let (pids, dir) = (bed.pids(), bed.dir().to_owned());
    let maps: Api<ConfigMap> = Api::default_namespaced(bed.client().await?);
    maps.create(&PostParams::default(), &config_map("one")).await?;

    let nobody: Api<ConfigMap> = Api::default_namespaced(bed.client_as("somebody", &["a", "b"]).await?);
    let refused = nobody.get("one").await.expect_err("a user without roles may read nothing");
    assert!(refused.to_string().contains("\"somebody\""), "{refused}");

    let audit = bed.audit()?;
    let created: Vec<_> =
        audit.iter().filter(|entry| entry.verb == "create" && entry.name == "one").collect();
    assert_eq!(created.len(), 1, "{created:?}");
    assert_eq!((created[0].user.as_str(), created[0].code), ("testbed-admin", 201));
    assert!(audit.iter().any(|entry| entry.user == "somebody" && entry.code == 403 && !entry.is_write()));

    assert!(pids.iter().all(|&pid| alive(pid)));
    drop(bed);
    assert!(!pids.iter().any(|&pid| alive(pid)), "processes are left");
    assert!(!dir.exists(), "{} is left", dir.display());
    Ok(())
}

#[tokio::test]
async fn a_control_plane_keeps_its_data_when_the_api_server_restarts() -> Result<()> {
    let mut bed = ControlPlaneOnly::start().await?;
    let maps: Api<ConfigMap> = Api::default_namespaced(bed.client().await?);
    maps.create(&PostParams::default(), &config_map("kept")).await?;
    bed.restart_apiserver().await?;
    maps.get("kept").await?;
    Ok(())
}

#[tokio::test]
async fn the_controller_manager_deletes_a_namespace_with_its_content() -> Result<()> {
    let bed =
        ControlPlaneOnly::start_with(ControlPlaneOptions { controller_manager: true, ..Default::default() })
            .await?;
    let client = bed.client().await?;
    let namespaces: Api<Namespace> = Api::all(client.clone());
    let mut namespace = Namespace::default();
    namespace.metadata.name = Some("short-lived".to_owned());
    namespaces.create(&PostParams::default(), &namespace).await?;
    let maps: Api<ConfigMap> = Api::namespaced(client, "short-lived");
    maps.create(&PostParams::default(), &config_map("one")).await?;
    namespaces.delete("short-lived", &DeleteParams::default()).await?;
    tokio::time::timeout(Duration::from_mins(1), async {
        while namespaces.get_opt("short-lived").await?.is_some() {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        Ok::<_, kube::Error>(())
    })
    .await??;
    Ok(())
}

#[tokio::test]
async fn the_kinds_of_cluster_api_are_served_without_its_webhooks() -> Result<()> {
    let bed = ControlPlaneOnly::start().await?;
    bed.apply_crds(&cluster_api::crds()?).await?;
    let applied =
        bed.kubectl(&["get", "clusters.v1beta2.cluster.x-k8s.io,machines.v1beta2.cluster.x-k8s.io", "-A"])?;
    assert_eq!(applied, "", "there are no objects");
    let crds: Api<
        k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition,
    > = Api::all(bed.client().await?);
    assert_eq!(crds.list(&ListParams::default()).await?.items.len(), 3);
    Ok(())
}

#[tokio::test]
async fn the_next_test_gets_a_server_without_the_objects_and_requests_of_the_former_one() -> Result<()> {
    let first = Reusable::take("test", ControlPlaneOnly::start()).await?;
    let _other_test = Reusable::take("test", ControlPlaneOnly::start()).await?;
    first.kubectl(&["create", "configmap", "left"])?;
    first.kubectl(&[
        "patch",
        "configmap",
        "left",
        "-p",
        r#"{"metadata":{"finalizers":["example.com/held"]}}"#,
    ])?;
    let pids = first.pids();
    drop(first);
    let next = Reusable::take("test", ControlPlaneOnly::start()).await?;
    assert_eq!(next.pids(), pids);
    assert!(!next.audit()?.iter().any(|entry| entry.name == "left"));
    assert_eq!(next.kubectl(&["get", "configmaps", "-o", "name"])?, "");
    Ok(())
}

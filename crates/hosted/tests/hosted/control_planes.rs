//! A K0smotronControlPlane and its `k0smotron.io` Cluster, as Cluster API sees them.

use anyhow::{Context as _, Result, ensure};
use api::{K0smotronControlPlane, RemoteCluster};
use cluster_api::{ApiEndpoint, Cluster};
use k8s_openapi::api::core::v1::{Secret, Service};
use kube::api::{Api, DeleteParams, Patch, PatchParams};
use serde_json::{Value, json};
use testbed::control_plane::apply;

use crate::runs::{Run, failures, in_the_long_run, with_each_failure};
use crate::world::World;

const INFRASTRUCTURE: &str = "infrastructure.cluster.x-k8s.io";
const CONTROL_PLANE: &str = "controlplane.cluster.x-k8s.io";

/// From its creation to its deletion, also when the manager is killed (H-44, H-57, K-18, K-25, K-26).
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_k0smotron_control_plane_reports_the_same_to_cluster_api_whenever_the_manager_is_killed()
-> Result<()> {
    let outcomes =
        with_each_failure(&World::with_cluster_api().await?, in_the_long_run(failures()), scenario).await?;
    // The first pod restarts for the address and for the version. The second one is created between the two.
    for outcome in outcomes {
        outcome.wrote("delete pods kmc-one-0", 2)?;
        outcome.wrote("delete pods kmc-one-1", 1)?;
    }
    Ok(())
}

async fn scenario(run: &mut Run) -> Result<()> {
    apply(&run.world.admin, &objects(run.world.namespace())).await?;

    // Without an owner nothing is written (K-8).
    run.settles("no Cluster owns it yet").await?;
    own(&run.world).await?;
    run.until("the Service and the CAs", async |world| {
        let status = control_planes(world).get("cp").await?.status.unwrap_or_default();
        let cas =
            status.conditions.iter().any(|one| one.type_ == "CertificatesAvailable" && one.status == "True");
        Ok(cas && world.api::<Service>().get_opt("kmc-one-lb").await?.is_some())
    })
    .await?;
    run.settles("there is no address yet").await?;

    // Once the control plane answers at its endpoint, it is initialized, and both objects get the endpoint (K-25).
    set_address(&run.world, "127.0.0.7").await?;
    // No API runs here, so the test records its first answer (K-39).
    let id = format!("{}=kube-system:answered", api::records::CLUSTER_ID);
    run.world.server.kubectl(&[
        "-n",
        run.world.namespace(),
        "annotate",
        "clusters.cluster.x-k8s.io",
        "one",
        &id,
    ])?;
    run.until("the first endpoint", async |world| serves(world, "127.0.0.7").await).await?;
    run.settles("initialized").await?;
    let hosted = run.world.clusters().get("one").await?;
    let network = hosted.spec.k0s_config.map(serde_json::to_value).transpose()?;
    let network = network.context("no network")?["spec"]["network"].clone();
    ensure!(network["podCIDR"] == "10.1.0.0/16" && network["serviceCIDR"] == "10.2.0.0/16", "{network}");

    // They also get an endpoint that changes (K-25).
    set_address(&run.world, "127.0.0.8").await?;
    run.until("the second endpoint", async |world| serves(world, "127.0.0.8").await).await?;
    run.settles("the address has changed").await?;

    // `kubectl scale` works (K-26).
    let namespace = run.world.namespace().to_owned();
    let scale = ["-n", &namespace, "scale", "k0smotroncontrolplane", "cp", "--replicas=2"];
    run.world.server.kubectl(&scale)?;
    run.until("two replicas", async |world| has_replicas(world, 2, "v1.36.3+k0s").await).await?;
    run.settles("scaled").await?;

    // The version is written in the notation of the spec (K-18).
    patch(&run.world, json!({"spec": {"version": "v1.36.4+k0s"}})).await?;
    run.until("another version", async |world| has_replicas(world, 2, "v1.36.4+k0s").await).await?;
    run.settles("upgraded").await?;

    // Workers are deleted first, then the `k0smotron.io` Cluster, then the finalizer (H-57).
    let machine = json!({
        "apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Machine",
        "metadata": {"name": "worker", "namespace": namespace, "labels": {"cluster.x-k8s.io/cluster-name": "one"}},
        "spec": {
            "clusterName": "one", "bootstrap": {"dataSecretName": "worker"},
            "infrastructureRef": {"apiGroup": INFRASTRUCTURE, "kind": "RemoteMachine", "name": "worker"},
        },
    });
    apply(&run.world.admin, &[machine]).await?;
    control_planes(&run.world).delete("cp", &DeleteParams::default()).await?;
    run.until("it waits for its workers", async |world| {
        let status = control_planes(world).get("cp").await?.status.unwrap_or_default();
        Ok(status.conditions.iter().any(|one| one.reason == "WaitingForWorkersDeletion"))
    })
    .await?;
    run.settles("waiting for its workers").await?;
    run.world.server.kubectl(&["-n", &namespace, "delete", "machines.cluster.x-k8s.io", "worker"])?;
    run.until("it is deleted", async |world| Ok(control_planes(world).get_opt("cp").await?.is_none()))
        .await?;
    ensure!(run.world.clusters().get_opt("one").await?.is_none(), "deleted before its k0smotron.io Cluster");
    run.world.api::<RemoteCluster>().delete("infra", &DeleteParams::default()).await?;
    Api::<Cluster>::namespaced(run.world.admin.clone(), &namespace)
        .delete("one", &DeleteParams::default())
        .await?;
    run.leaves_only(&["Secret | db | /type: \"Opaque\""]).await
}

pub fn objects(namespace: &str) -> [Value; 4] {
    let meta = |name: &str| json!({"name": name, "namespace": namespace});
    let mut infrastructure = json!({
        "apiVersion": format!("{INFRASTRUCTURE}/v1beta2"), "kind": "RemoteCluster", "metadata": meta("infra"), "spec": {},
    });
    infrastructure["metadata"]["annotations"] = json!({"cluster.x-k8s.io/managed-by": "k0smotron"});
    infrastructure["metadata"]["labels"] = json!({"cluster.x-k8s.io/cluster-name": "one"});
    [
        json!({
            "apiVersion": "v1", "kind": "Secret", "metadata": meta("db"),
            "stringData": {"K0SMOTRON_KINE_DATASOURCE_URL": "postgres://a:b@c/d"},
        }),
        infrastructure,
        json!({
            "apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Cluster", "metadata": meta("one"),
            "spec": {
                "clusterNetwork": {"pods": {"cidrBlocks": ["10.1.0.0/16"]}, "services": {"cidrBlocks": ["10.2.0.0/16"]}},
                "controlPlaneRef": {"apiGroup": CONTROL_PLANE, "kind": "K0smotronControlPlane", "name": "cp"},
                "infrastructureRef": {"apiGroup": INFRASTRUCTURE, "kind": "RemoteCluster", "name": "infra"},
            },
        }),
        json!({
            "apiVersion": format!("{CONTROL_PLANE}/v1beta2"), "kind": "K0smotronControlPlane", "metadata": meta("cp"),
            "spec": {
                "version": "v1.36.3+k0s", "service": {"type": "LoadBalancer"},
                "storage": {"type": "kine", "kine": {"dataSourceSecretName": "db"}},
            },
        }),
    ]
}

fn control_planes(world: &World) -> Api<K0smotronControlPlane> {
    world.api()
}

pub async fn patch(world: &World, patch: Value) -> Result<()> {
    control_planes(world).patch("cp", &PatchParams::default(), &Patch::Merge(patch)).await?;
    Ok(())
}

/// Makes the Cluster the owner of the control plane, as Cluster API does.
pub async fn own(world: &World) -> Result<()> {
    let clusters: Api<Cluster> = Api::namespaced(world.admin.clone(), world.namespace());
    let uid = clusters.get("one").await?.metadata.uid;
    let owner =
        json!({"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Cluster", "name": "one", "uid": uid});
    patch(world, json!({"metadata": {"ownerReferences": [owner]}})).await
}

/// Gives the Service an address, as a load balancer does. Connections to it are refused at once.
async fn set_address(world: &World, address: &str) -> Result<()> {
    let status = json!({"status": {"loadBalancer": {"ingress": [{"ip": address}]}}});
    world.api::<Service>().patch_status("kmc-one-lb", &PatchParams::default(), &Patch::Merge(status)).await?;
    Ok(())
}

/// The control plane is initialized and available, and Cluster, infrastructure and kubeconfig have the endpoint.
async fn serves(world: &World, host: &str) -> Result<bool> {
    let status = control_planes(world).get("cp").await?.status.unwrap_or_default();
    let initialized = status.initialization.is_some_and(|done| done.control_plane_initialized == Some(true));
    let available = status.conditions.iter().any(|one| one.type_ == "Available" && one.status == "True");
    let desired = ApiEndpoint { host: host.to_owned(), port: 30443 };
    let cluster: Cluster = Api::namespaced(world.admin.clone(), world.namespace()).get("one").await?;
    let infrastructure = world.api::<RemoteCluster>().get("infra").await?;
    let provisioned = infrastructure.status.and_then(|status| status.initialization?.provisioned);
    let endpoint = infrastructure.spec.control_plane_endpoint;
    let endpoint =
        endpoint.map(|endpoint| (endpoint.host.unwrap_or_default(), endpoint.port.unwrap_or_default()));
    let kubeconfig = world.api::<Secret>().get_opt("one-kubeconfig").await?.and_then(|secret| secret.data);
    let kubeconfig = kubeconfig.map(|data| String::from_utf8_lossy(&data["value"].0).into_owned());
    Ok(initialized
        && available
        && provisioned == Some(true)
        && cluster.endpoint() == Some(&desired)
        && endpoint == Some((desired.host.clone(), desired.port))
        && kubeconfig.is_some_and(|text| text.contains(&format!("https://{desired}"))))
}

/// There are so many replicas, all of them Ready, up to date and of this version.
async fn has_replicas(world: &World, replicas: i32, version: &str) -> Result<bool> {
    let status = control_planes(world).get("cp").await?.status.unwrap_or_default();
    let counts =
        [status.replicas, status.ready_replicas, status.available_replicas, status.up_to_date_replicas];
    let versions: Vec<_> = status.versions.iter().map(|one| (one.version.as_str(), one.replicas)).collect();
    Ok(counts == [Some(replicas); 4]
        && status.version.as_deref() == Some(version)
        && versions == [(version, replicas)]
        && status.selector.is_some_and(|selector| selector.contains("cluster=one")))
}

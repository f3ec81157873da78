//! Control planes whose pods run in another cluster (H-48 to H-50).

use std::net::TcpListener;
use std::time::Duration;

use anyhow::Result;
use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::ResourceExt as _;
use serde_json::{Value, json};
use testbed::access::Access;
use testbed::control_plane::apply;
use testbed::faults::{FaultHandle, Relay};

use crate::killed_manager::{Killed, KilledManager};
use crate::stories::{a_restarted_manager_writes_nothing, available, has, sqlite};
use crate::world::World;

const REACHABLE: &str = "HostingClusterReachable";
const ROLES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../install/hosting-roles.yaml");

/// A spec whose kubeconfig is in the namespace of this world.
fn remote(world: &World) -> Value {
    let mut spec = sqlite();
    spec["remoteHostCluster"] = json!({"kubeconfigRef": {"name": "hosting", "namespace": world.namespace()}});
    spec["externalAddress"] = json!("127.0.0.1");
    spec["persistence"] = json!({"autoDeletePVCs": true});
    spec
}

pub async fn store(world: &World, kubeconfig: &str) -> Result<()> {
    let metadata = json!({"name": "hosting", "namespace": world.namespace()});
    apply(&world.admin, &[json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": {"value": kubeconfig}})]).await
}

async fn pod(hosting: &World) -> Result<Option<String>> {
    Ok(hosting.api::<Pod>().get("kmc-one-0").await?.uid())
}

/// It is one test, because each part needs the second API server.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow; run sudo hack/test long"]
async fn long_run_a_control_plane_runs_in_another_cluster_and_leaves_nothing_there() -> Result<()> {
    let world = &World::new().await?;
    let hosting = &world.in_another_cluster().await?;
    let relay = Relay::to(&hosting.server.url()).await?;
    relay.open();
    hosting.kubectl(&["apply", "-f", ROLES])?;
    let access = Access {
        server: format!("https://127.0.0.1:{}", relay.port()),
        ..hosting.server.access("guest", &[])?
    };
    store(world, &access.kubeconfig()).await?;
    rights_in_one_namespace_are_enough(world, hosting).await?;
    let first = pod(hosting).await?;
    an_outage_is_reported_and_changes_nothing(world, hosting, &relay).await?;
    a_successor_takes_over(world).await?;
    assert_eq!(pod(hosting).await?, first);
    if testbed::is_long_run() {
        changes_of_the_rights_are_followed(world, hosting).await?;
    }
    namespaces_share_watches(world, hosting).await?;

    // The deletion of a namespace may remove the Secret first.
    let _manager = world.manager(&FaultHandle::new())?;
    world.patch("one", json!({"spec": {"version": "v1.36.4+k0s.0"}})).await?;
    world
        .eventually("it restarts", || async { Ok(pod(hosting).await.is_ok_and(|uid| uid != first)) })
        .await?;
    world.kubectl(&["delete", "secret", "hosting"])?;
    world.until("one", "without a kubeconfig", has(REACHABLE, "KubeconfigMissing", "")).await?;
    world.delete("one").await?;
    for side in [hosting, world] {
        side.eventually("nothing is left", || async { Ok(side.objects("one").await?.is_empty()) }).await?;
    }
    Ok(())
}

async fn rights_in_one_namespace_are_enough(world: &World, hosting: &World) -> Result<()> {
    let manager = KilledManager::start(world.managers.clone(), Killed::AfterWrite(1));
    let mut spec = remote(world);
    spec["patches"] = json!([{"target": {"kind": "Service", "component": "control-plane"},
        "patch": {"type": "merge", "content": "metadata: {labels: {patched: here}}"}}]);
    world.create("one", spec).await?;
    world.until("one", "forbidden", has(REACHABLE, "Forbidden", "secrets")).await?;
    hosting.kubectl(&[
        "create",
        "rolebinding",
        "guest",
        "--clusterrole=k0smotron-hosting",
        "--user=guest",
    ])?;
    world.until("one", "available", available).await?;
    world.patch("one", json!({"spec": {"externalAddress": "127.0.0.2"}})).await?;
    world
        .until("one", "moved", |one| {
            available(one)
                && has("ControlPlaneExposed", "ClusterWithExternalAddress", "the address is 127.0.0.2:")(one)
        })
        .await?;
    assert!(manager.kills() > 3);
    let here: Vec<_> = world.objects("one").await?.into_iter().map(|(name, _)| name).collect();
    assert_eq!(here, ["Secret kmc-one-accepted-spec", "Secret one-kubeconfig"]);
    assert!(hosting.kubectl(&["get", "services", "-l", "patched=here"])?.contains("kmc-one"));
    let (kubeconfig, ca) =
        (world.api::<Secret>().get("one-kubeconfig").await?, hosting.api::<Secret>().get("one-ca").await?);
    assert_eq!(json!(kubeconfig.data)["ca.crt"], json!(ca.data)["tls.crt"]);
    let refusal = world.patch("one", json!({"spec": {"remoteHostCluster": null}})).await;
    assert!(format!("{refusal:?}").contains("cannot be added or removed"), "{refusal:?}");
    Ok(())
}

async fn an_outage_is_reported_and_changes_nothing(
    world: &World,
    hosting: &World,
    relay: &Relay,
) -> Result<()> {
    let (faults, mut managers) = (FaultHandle::new(), world.managers.clone());
    managers.concurrency = 1;
    let manager = managers.start(&faults)?;
    world.quiet(&faults, Duration::from_secs(2)).await?;
    // The reconcile of this change waits for an answer that never comes.
    relay.silence();
    world.patch("one", json!({"metadata": {"labels": {"team": "red"}}})).await?;
    world.create("local", sqlite()).await?;
    world.until("local", "available", available).await?;
    relay.close();
    let lost = world.until("one", "unreachable", has(REACHABLE, "Unreachable", "")).await?;
    assert_eq!(lost.status.and_then(|status| status.ready_replicas), Some(1));
    relay.open();
    world.until("one", "available", available).await?;
    assert!(hosting.kubectl(&["get", "statefulsets", "-l", "team=red"])?.contains("kmc-one"));
    world.quiet(&faults, Duration::from_secs(1)).await?;
    drop(manager);
    let position = hosting.server.audit_position()?;
    a_restarted_manager_writes_nothing(world).await?;
    let mut requests = hosting.server.audit_since(position)?;
    requests.retain(|it| it.user == "guest" && !["list", "watch"].contains(&&*it.verb));
    assert!(requests.is_empty(), "{requests:?}");
    Ok(())
}

/// As after a restore.
async fn a_successor_takes_over(world: &World) -> Result<()> {
    let former = world.clusters().get("one").await?;
    world.patch("one", json!({"metadata": {"finalizers": null}})).await?;
    world.delete("one").await?;
    let _manager = world.manager(&FaultHandle::new())?;
    world.create("one", json!(former.spec)).await?;
    world.until("one", "refused", has("Reconciled", "ApplyFailed", "owned by another")).await?;
    world
        .patch("one", json!({"metadata": {"annotations": {"k0smotron.io/take-over": former.uid()}}}))
        .await?;
    let status = world.until("one", "available", available).await?.status;
    assert_eq!(json!(status)["formerExternalAddresses"], json!(["127.0.0.1"]));
    Ok(())
}

/// It takes a minute, because rights are checked only when a watch starts.
async fn changes_of_the_rights_are_followed(world: &World, hosting: &World) -> Result<()> {
    let _manager = world.manager(&FaultHandle::new())?;
    let of_all_namespaces = async || {
        let requests = hosting.server.audit()?;
        Ok(requests.iter().any(|it| it.user == "guest" && it.resource == "pods" && it.namespace.is_empty()))
    };
    tokio::time::sleep(Duration::from_secs(20)).await;
    hosting.kubectl(&[
        "create",
        "clusterrolebinding",
        "guest",
        "--clusterrole=k0smotron-hosting",
        "--user=guest",
    ])?;
    world.eventually("all namespaces are watched", of_all_namespaces).await?;

    let only_lists = json!({"rules": [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["list"]}]});
    hosting.kubectl(&["patch", "clusterrole", "k0smotron-hosting", "--patch", &only_lists.to_string()])?;
    let refused = world.until("one", "forbidden", has(REACHABLE, "Forbidden", "cannot be watched")).await?;
    tokio::time::sleep(Duration::from_secs(10)).await;
    assert_eq!(world.clusters().get("one").await?.resource_version(), refused.resource_version());
    hosting.kubectl(&["apply", "-f", ROLES])?;
    world.until("one", "available", available).await.map(drop)
}

/// With rights in all namespaces, these are also created.
async fn namespaces_share_watches(world: &World, hosting: &World) -> Result<()> {
    for role in ["k0smotron-hosting", "k0smotron-hosting-cluster-wide"] {
        hosting.kubectl(&["create", "clusterrolebinding", role, "--clusterrole", role, "--user=platform"])?;
    }
    let (red, blue) = (world.in_namespace("red").await?, world.in_namespace("blue").await?);
    let _manager = red.manager_with(&blue, &FaultHandle::new())?;
    let kubeconfig = hosting.server.access("platform", &[])?.kubeconfig();
    for team in [&red, &blue] {
        store(team, &kubeconfig).await?;
        team.create("one", remote(team)).await?;
        team.until("one", "started", has("ControlPlaneFunctional", "NoReadyReplicas", "")).await?;
    }
    let requests = hosting.server.audit()?;
    assert_eq!(
        requests
            .iter()
            .filter(|it| it.user == "platform" && it.verb == "list" && it.resource == "pods")
            .count(),
        1
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h49_nothing_is_connected_without_a_grant_or_with_files_commands_or_unverified_tls() -> Result<()> {
    let world = World::new().await?;
    let platform = world.in_namespace("platform").await?;
    let _manager = world.manager_with(&platform, &FaultHandle::new())?;
    let server = TcpListener::bind("127.0.0.1:0")?;
    server.set_nonblocking(true)?;
    let url = format!("https://{}", server.local_addr()?);
    let good = Access { server: url.clone(), ..world.server.admin()? }.kubeconfig();
    store(&platform, &good).await?;
    world.create("one", remote(&platform)).await?;
    let grant = format!("k0smotron.io/allow-use-from={}", world.namespace());
    world.until("one", "not granted", has(REACHABLE, "KubeconfigNotGranted", &grant)).await?;
    for (part, field, value) in [
        ("user", "tokenFile", json!("/etc/passwd")),
        ("user", "exec", json!({"command": "true"})),
        ("cluster", "insecure-skip-tls-verify", json!(true)),
        ("cluster", "proxy-url", json!(url)),
    ] {
        let mut bad: Value = serde_json::from_str(&good)?;
        bad[format!("{part}s")][0][part][field] = value;
        store(&platform, &bad.to_string()).await?;
        platform.kubectl(&["annotate", "secret", "hosting", &grant])?;
        world.until("one", "refused", has(REACHABLE, "KubeconfigRefused", field)).await?;
    }
    assert!(server.accept().is_err() && world.objects("one").await?.is_empty());
    store(&platform, &good).await?;
    world.eventually("it connects", || async { Ok(server.accept().is_ok()) }).await
}

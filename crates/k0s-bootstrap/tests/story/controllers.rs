//! Controllers from the init lock to the removal of their tokens. The scenarios share the API servers.

use anyhow::{Context as _, Result};
use cluster_api::names::ANNOTATION_CONTROL_PLANE_HOOK as HOOK;
use serde_json::json;
use testbed::control_plane::apply;
use testbed::faults::{Fault, FaultHandle, Rule};

use crate::control_plane::{CONFIG, ControlPlane, port};
use crate::world::{World, text, until};

#[tokio::test]
async fn c4_one_controller_initializes_a_cluster_and_all_others_join() -> Result<()> {
    let world = World::new().await?;
    Box::pin(lifecycle(&world)).await.context("lifecycle")?;
    Box::pin(outdated_caches(&world)).await.context("outdated caches")?;
    for n in 1..=if testbed::is_long_run() { 5 } else { 2 } {
        Box::pin(killed(&world, n)).await.with_context(|| format!("killed after every {n} writes"))?;
    }
    Ok(())
}

#[tokio::test]
#[ignore = "needs root; run sudo hack/test"]
async fn c4_a_host_initializes_no_second_cluster() -> Result<()> {
    let world = World::new().await?;
    Box::pin(crate::controller_host::no_second_cluster(&world)).await
}

async fn lifecycle(world: &World) -> Result<()> {
    let plane = ControlPlane::new(world, "lifecycle").await?;
    let process = plane.start(&FaultHandle::new()).await?;
    plane.add("a", json!({})).await?;
    assert!(plane.reason("a", "WaitingForKeys").await?.contains("c1-ca, c1-etcd, c1-proxy, c1-sa"));
    plane.keys().await?;
    let files = plane.data("a").await?.files;
    for (file, secret) in
        [("ca", "c1-ca"), ("etcd/ca", "c1-etcd"), ("front-proxy-ca", "c1-proxy"), ("sa", "c1-sa")]
    {
        let key =
            files.iter().find(|one| one.path == format!("/var/lib/k0s/pki/{file}.key")).context(file)?;
        assert_eq!(key.content.expose_str(), Some(secret));
    }

    // An owner reference that is lost or outdated comes back (K-38).
    let owners = async || {
        anyhow::Ok(json!(world.api(plane.namespace, "Secret").get("a").await?.metadata.owner_references))
    };
    let current = owners().await?;
    let mut outdated = current.clone();
    outdated[0]["apiVersion"] = "bootstrap.cluster.x-k8s.io/v1alpha1".into();
    for broken in [json!([]), outdated] {
        world.patch(plane.namespace, "Secret", "a", json!({"metadata": {"ownerReferences": broken}})).await?;
        until(async || Ok((owners().await? == current).then_some(()))).await?;
    }

    // The data of the first controller keeps others waiting even without the lock.
    plane.delete("ConfigMap", "c1-k0s-init").await?;
    // One API server has a certificate of the cluster, and the other has not (C-35).
    let (own, foreign) = (port(&world.workload.url()), port(&world.management.url()));
    for (name, port) in [("b", own), ("c", foreign)] {
        plane.add(name, json!({"k0s": {"spec": {"api": {"k0sApiPort": port}}}})).await?;
        plane.reason(name, "WaitingForFirstController").await?;
    }
    plane.joined("a").await?;
    let (b, c) = (plane.join_token("b").await?.unwrap(), plane.join_token("c").await?.unwrap());
    assert_eq!((b.role, b.server), (k0s::Role::Controller, format!("https://127.0.0.1:{own}")));
    assert_eq!(c.server, format!("https://127.0.0.2:{foreign}"));
    let tokens = plane.tokens().await?;
    assert_eq!(tokens.iter().filter(|token| text(token, "usage-controller-join") == "true").count(), 2);

    // A controller with a kubelet is linked to its Node.
    apply(&world.workload_client, &[json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "b"}})])
        .await?;
    let labels = json!({"k0smotron.io/control-plane-worker-enabled": "true"});
    let patch = json!({"metadata": {"labels": labels}, "spec": {"providerID": "test://b"}});
    world.patch(plane.namespace, "Machine", "b", patch).await?;
    until(async || Ok(world.node("b").await?.spec.and_then(|spec| spec.provider_id))).await?;
    world.status(plane.namespace, "Machine", "b", json!({"nodeRef": {"name": "b"}})).await?;
    plane.joined("b").await?;
    let left = until(async || Ok(Some(plane.tokens().await?).filter(|tokens| tokens.len() == 1))).await?;
    assert_eq!(text(&left[0], "token-id"), c.token.id());

    // A Machine that is being deleted may be in the middle of its join, so its expired token is restored.
    plane.delete("Machine", "c").await?;
    let secrets = kube::Api::<k8s_openapi::api::core::v1::Secret>::namespaced(
        world.workload_client.clone(),
        "kube-system",
    );
    secrets.delete(&workload::token_secret_name(c.token.id()), &kube::api::DeleteParams::default()).await?;
    plane.annotate("Secret", "c", "k0smotron.io/join-token-expires", "2026-01-01T00:00:00Z").await?;
    let again = until(async || Ok(plane.tokens().await?.pop())).await?;
    for key in ["token-secret", "usage-controller-join"] {
        assert_eq!(text(&again, key), text(&left[0], key));
    }

    // A token goes when the control plane releases its Machine, or with its config.
    world.patch(plane.namespace, "Machine", "c", json!({"metadata": {"annotations": {HOOK: null}}})).await?;
    plane.add("d", json!({})).await?;
    plane.join_token("d").await?.context("no token")?;
    plane.delete(CONFIG, "d").await?;
    until(async || Ok(plane.tokens().await?.is_empty().then_some(()))).await?;

    // Foreground deletion takes the config of a Machine that is still held.
    plane.add("e", json!({})).await?;
    plane.join_token("e").await?.context("no token")?;
    plane.delete("Machine", "e").await?;
    plane.delete(CONFIG, "e").await?;
    tokio::time::sleep(std::time::Duration::from_secs(2)).await;
    assert_eq!(plane.tokens().await?.len(), 1);
    plane.joined("e").await?;
    until(async || Ok(plane.tokens().await?.is_empty().then_some(()))).await?;
    world.quiet().await?;
    process.stop().await;
    Ok(())
}

/// According to the caches the holder of the lock gets its data, but the API server knows better.
async fn outdated_caches(world: &World) -> Result<()> {
    for (namespace, reason) in [("initialized", "WaitingForController"), ("deleted", "MachineDeleting")] {
        let plane = ControlPlane::new(world, namespace).await?;
        plane.keys().await?;
        plane.add("a", json!({})).await?;
        let faults = FaultHandle::new();
        faults.fail(Rule::every(Fault::Status(500)).verb("create").resource("secrets"));
        let process = plane.start(&faults).await?;
        plane.reason("a", "ApplyFailed").await?;
        faults.hold_watches();
        if namespace == "deleted" {
            plane.delete("Machine", "a").await?;
        } else {
            plane.annotate("Cluster", "c1", api::records::CLUSTER_ID, "kube-system:1").await?;
        }
        // The first live read shows that the attempt that was under way has ended, the next one that another has.
        for _ in 0..2 {
            let reads = faults.count("get", "k0scontrollerconfigs");
            until(async || Ok((faults.count("get", "k0scontrollerconfigs") > reads).then_some(()))).await?;
            faults.heal();
        }
        faults.release_watches();
        plane.reason("a", reason).await?;
        assert!(world.get(namespace, "Secret", "a").await?.is_none());
        process.stop().await;
    }
    Ok(())
}

/// Three configs are created together, and compete for the lock.
async fn killed(world: &World, writes: usize) -> Result<()> {
    let namespace = format!("killed-{writes}");
    let plane = ControlPlane::new(world, &namespace).await?;
    let names = ["a", "b", "c"];
    plane.keys().await?;
    for name in names {
        plane.add(name, json!({})).await?;
    }
    let mut story = Box::pin(async {
        let first = until(async || plane.lock().await).await?;
        assert!(plane.join_token(&first).await?.is_none());
        let others = || names.into_iter().filter(|name| *name != first);
        for name in others() {
            plane.reason(name, "WaitingForFirstController").await?;
        }
        plane.joined(&first).await?;
        for name in others() {
            let join =
                plane.join_token(name).await?.context("a second controller would initialize the cluster")?;
            let bearer = |token| format!("{}.{}", text(token, "token-id"), text(token, "token-secret"));
            let tokens = plane.tokens().await?;
            assert!(tokens.iter().map(bearer).any(|valid| valid.as_bytes() == join.token.bearer().expose()));
        }
        assert_eq!(plane.tokens().await?.len(), 2);
        for name in others() {
            plane.joined(name).await?;
        }
        until(async || Ok(plane.tokens().await?.is_empty().then_some(()))).await
    });
    let mut kills = 0;
    loop {
        let faults = FaultHandle::new();
        faults.events_do_not_count();
        faults.cut_after_write(writes);
        let process = plane.start(&faults).await?;
        let ended = tokio::select! {
            ended = &mut story => Some(ended),
            () = faults.until_cut() => None,
        };
        process.stop().await;
        if let Some(ended) = ended {
            ended?;
            assert!(kills >= 7 / writes, "the lock, three Secrets and three statuses are written");
            return Ok(());
        }
        kills += 1;
    }
}

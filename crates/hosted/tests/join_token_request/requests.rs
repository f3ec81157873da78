//! Each request leads to one token.

use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use hosted::join_token_request::NAMESPACE_ANNOTATION;
use k0s::JoinToken;
use k8s_openapi::api::core::v1::Secret;
use kube::api::{DeleteParams, Patch, PatchParams, PostParams};
use kube::{Api, Client};
use serde_json::json;
use testbed::control_plane::apply;
use testbed::faults::{FaultHandle, client_with};

use crate::world::{World, stop, token, until};

async fn authenticates(world: &World, join: &JoinToken) -> Result<bool> {
    let mut config = world.workload.admin()?.config().await?;
    let bearer = join.token.bearer().expose_str().unwrap_or_default().to_owned();
    config.auth_info =
        kube::config::AuthInfo { token: Some(bearer.into()), ..kube::config::AuthInfo::default() };
    let client = Client::try_from(config)?;
    match Api::<Secret>::namespaced(client, "kube-system").get_opt("x").await {
        // A worker's token authenticates, but is not allowed to read Secrets.
        Err(kube::Error::Api(status)) if status.code == 403 => {
            Ok(status.message.contains("system:bootstrap:"))
        }
        Err(kube::Error::Api(status)) if status.code == 401 => Ok(false),
        other => bail!("unexpected: {other:?}"),
    }
}

#[tokio::test]
async fn a_request_leads_to_one_token_that_works_and_is_deleted_with_it() -> Result<()> {
    let world = World::new().await?;
    let context = world.start(world.client.clone(), "a");
    apply(&world.client, &[json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "a"}})])
        .await?;
    world.request("a", "j", json!({"clusterName": "c1", "expiry": "1h"})).await?;
    world.reason("a", "j", "ClusterNotFound").await?;
    world.cluster("a").await?;
    world.reason("a", "j", "Created").await?;
    let secret = world.secret("a", "j").await?.context("no Secret")?;
    let join = token(&secret);
    assert_eq!(join.server, world.workload.url());
    assert!(authenticates(&world, &join).await?, "the token works");
    let labels = secret.metadata.labels.clone().unwrap_or_default();
    assert_eq!((&*labels["k0smotron.io/cluster"], &*labels["k0smotron.io/role"]), ("c1", "worker"));
    assert_eq!(labels["k0smotron.io/token-request"], "j");
    let request = world.requests("a").get("j").await?;
    assert_eq!(request.metadata.owner_references.context("no owner")?[0].kind, "Cluster");
    assert_eq!(world.tokens("a").await?, [join.token.id()]);

    // A restored request has another uid and no status, and its Secret has no owner. The token stays (K-38).
    stop(context).await;
    let loose = Patch::Merge(json!({"metadata": {"ownerReferences": null, "finalizers": null}}));
    Api::<Secret>::namespaced(world.client.clone(), "a").patch("j", &PatchParams::default(), &loose).await?;
    world.requests("a").patch("j", &PatchParams::default(), &loose).await?;
    world.requests("a").delete("j", &DeleteParams::default()).await?;
    world.request("a", "j", json!({"clusterName": "c1", "expiry": "1h"})).await?;
    let context = world.start(world.client.clone(), "a");
    world.reason("a", "j", "Created").await?;
    let restored = world.secret("a", "j").await?.context("no Secret")?;
    let owner = restored.metadata.owner_references.context("no owner")?.remove(0);
    assert_eq!(
        (Some(owner.uid), &restored.data),
        (world.requests("a").get("j").await?.metadata.uid, &secret.data)
    );
    assert_eq!(world.tokens("a").await?, [join.token.id()]);

    // A Snapshot from before the request lacks the token, which hosts may have already.
    let in_workload = Api::<Secret>::namespaced(world.workload_client.clone(), "kube-system");
    in_workload.delete(&format!("bootstrap-token-{}", join.token.id()), &DeleteParams::default()).await?;
    let counted = Patch::Merge(json!({"metadata": {"annotations": {"k0smotron.io/restores": "1"}}}));
    Api::<api::HostedCluster>::namespaced(world.client.clone(), "a")
        .patch("c1", &PatchParams::default(), &counted)
        .await?;
    let is_new = |it: &Secret| it.metadata.annotations != secret.metadata.annotations;
    let again = until(async || Ok(world.secret("a", "j").await?.filter(is_new))).await?;
    assert_eq!(again.data, secret.data);
    assert_eq!(world.tokens("a").await?, [join.token.id()]);

    // A settled request costs nothing, also after a restart (H-22).
    stop(context).await;
    tokio::time::sleep(Duration::from_secs(1)).await;
    let (from, before) = (reconcile::clock::now(), world.secret("a", "j").await?);
    let context = world.start(world.client.clone(), "a");
    tokio::time::sleep(Duration::from_secs(2)).await;
    let asked: Vec<_> = world
        .workload
        .audit()?
        .into_iter()
        .filter(|one| one.user == "testbed-admin" && one.at > from)
        .collect();
    assert!(asked.is_empty(), "the workload cluster is not asked: {asked:?}");
    let written: Vec<_> = world
        .management
        .audit()?
        .into_iter()
        .filter(|one| one.user == "testbed-admin" && one.at > from && one.is_write())
        .collect();
    assert!(written.is_empty(), "{written:?}");
    assert_eq!(world.secret("a", "j").await?, before);

    // If the endpoint or the CA changes, the Secret is written again with the same token. If it is deleted, it is
    // created again. The Secret of the user's own CA lacks the label by which Secrets are watched.
    let ca = format!("{}\n", world.workload.admin()?.ca);
    let own = json!({
        "apiVersion": "v1", "kind": "Secret", "metadata": {"name": "mine", "namespace": "a"},
        "stringData": {"tls.crt": ca},
    });
    apply(&world.client, &[own]).await?;
    let clusters: Api<api::HostedCluster> = Api::namespaced(world.client.clone(), "a");
    let named = Patch::Merge(json!({"spec": {"certificateRefs": [{"type": "ca", "name": "mine"}]}}));
    clusters.patch("c1", &PatchParams::default(), &named).await?;
    world.endpoint("a", "127.0.0.2", 6443).await?;
    let moved = until(async || {
        Ok(world
            .secret("a", "j")
            .await?
            .map(|secret| token(&secret))
            .filter(|join| join.server == "https://127.0.0.2:6443"))
    });
    let moved = moved.await?;
    assert_eq!(moved.token, join.token);
    assert_eq!(String::from_utf8(moved.ca)?, ca);
    Api::<Secret>::namespaced(world.client.clone(), "a").delete("j", &DeleteParams::default()).await?;
    let rebuilt = until(async || Ok(world.secret("a", "j").await?.map(|secret| token(&secret)))).await?;
    assert_eq!(rebuilt.token, join.token);

    // The deletion of the request removes the token from the workload cluster (H-46).
    world.requests("a").delete("j", &DeleteParams::default()).await?;
    until(async || Ok(world.requests("a").get_opt("j").await?.is_none().then_some(()))).await?;
    assert!(world.tokens("a").await?.is_empty());
    // The API server caches a valid token for some seconds.
    until(async || Ok((!authenticates(&world, &join).await?).then_some(())))
        .await
        .context("the token is invalid")?;
    stop(context).await;
    Ok(())
}

#[tokio::test]
async fn h46_a_token_is_revoked_although_its_cluster_cannot_be_decoded() -> Result<()> {
    let world = World::new().await?;
    world.cluster("a").await?;
    world.cluster("b").await?;
    let grant = Patch::Merge(json!({"spec": {"joinTokenRequests": {"allowedNamespaces": ["a"]}}}));
    let others: Api<api::HostedCluster> = Api::namespaced(world.client.clone(), "b");
    others.patch("c1", &PatchParams::default(), &grant).await?;
    let context = world.start(world.client.clone(), "");
    world.request("a", "j", json!({"clusterName": "c1"})).await?;
    world.reason("a", "j", "Created").await?;
    let mount = json!({"path": "/a", "projected": {"sources": vec![json!({}); 3000]}});
    let clusters: Api<api::HostedCluster> = Api::namespaced(world.client.clone(), "a");
    let patch = Patch::Merge(json!({"spec": {"mounts": [mount]}}));
    clusters.patch_metadata("c1", &PatchParams::default(), &patch).await?;
    world.reason("a", "j", "ClusterNotFound").await?;

    // The token would be forgotten if one for another Cluster were recorded now.
    let other = Patch::Merge(json!({"metadata": {"annotations": {NAMESPACE_ANNOTATION: "b"}}}));
    let before = world.requests("a").patch("j", &PatchParams::default(), &other).await?.status;
    let changed = async || Ok(Some(world.requests("a").get("j").await?.status).filter(|it| *it != before));
    let after = until(changed).await?;
    let uid = |status: Option<api::JoinTokenRequestStatus>| status?.deprecated?.v1beta1?.cluster_uid;
    assert_eq!(uid(after), uid(before));

    world.requests("a").delete("j", &DeleteParams::default()).await?;
    until(async || Ok(world.requests("a").get_opt("j").await?.is_none().then_some(()))).await?;
    assert_eq!(world.tokens("a").await?, Vec::<String>::new());
    stop(context).await;
    Ok(())
}

#[tokio::test]
async fn a_request_without_a_token_says_why_and_a_secret_of_the_user_is_left_alone() -> Result<()> {
    let world = World::new().await?;
    world.cluster("a").await?;
    let secrets: Api<Secret> = Api::namespaced(world.client.clone(), "a");
    let theirs = json!({"metadata": {"name": "taken"}, "stringData": {"password": "p"}});
    let theirs = secrets.create(&PostParams::default(), &serde_json::from_value(theirs)?).await?;
    let context = world.start(world.client.clone(), "a");
    world.request("a", "lost", json!({"clusterName": "none", "role": "controller"})).await?;
    world.request("a", "taken", json!({"clusterName": "c1"})).await?;
    world.reason("a", "taken", "NotOurs").await?;
    assert_eq!(secrets.get("taken").await?, theirs);
    world.reason("a", "lost", "ClusterNotFound").await?;
    assert!(world.tokens("a").await?.is_empty());

    // With the label of a Cluster it is watched, so its deletion triggers the request.
    let label = Patch::Merge(json!({"metadata": {"labels": {"cluster.x-k8s.io/cluster-name": "c1"}}}));
    secrets.patch("taken", &PatchParams::default(), &label).await?;
    secrets.delete("taken", &DeleteParams::default()).await?;
    world.reason("a", "taken", "Created").await?;
    stop(context).await;
    Ok(())
}

#[tokio::test]
async fn h45_a_manager_killed_after_any_write_leaves_one_token() -> Result<()> {
    let world = World::new().await?;
    for n in 0..8 {
        let namespace = format!("cut-{n}");
        world.cluster(&namespace).await?;
        world.request(&namespace, "j", json!({"clusterName": "c1"})).await?;
        let faults = FaultHandle::new();
        faults.cut_after_write(n);
        let killed =
            world.start(client_with(world.management.admin()?.config().await?, &faults)?, &namespace);
        let cut = tokio::time::timeout(Duration::from_secs(10), faults.until_cut()).await;
        stop(killed).await;
        let context = world.start(world.client.clone(), &namespace);
        world.reason(&namespace, "j", "Created").await.with_context(|| format!("after write {n}"))?;
        let secret = world.secret(&namespace, "j").await?.context("no Secret")?;
        assert_eq!(world.tokens(&namespace).await?, [token(&secret).token.id()], "after write {n}");
        let status = world.requests(&namespace).get("j").await?.status.context("no status")?;
        assert_eq!(status.token_id.as_deref(), Some(token(&secret).token.id()));
        let left =
            status.expires_at.context("no expiry")?.parse::<jiff::Timestamp>()? - reconcile::clock::now();
        assert!((23.0..24.0).contains(&left.total(jiff::Unit::Hour)?), "{left}");
        stop(context).await;
        if cut.is_err() {
            assert!(n > 3, "at least finalizer, id, Secret and status are written");
            return Ok(());
        }
    }
    Ok(())
}

//! Workload clusters with real API servers. The management cluster and each workload cluster are a `ControlPlaneOnly`.

#![allow(clippy::unwrap_used)] // clippy allows it in test functions, but not in their helpers

use std::time::Duration;

use anyhow::{Context as _, Result};
use k8s_openapi::api::core::v1::{Node, Secret, Service};
use kube::Api;
use kube::api::{DeleteParams, Patch, PatchParams, PostParams};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use reconcile::{Context, Key, Metrics, SHUTDOWN_GRACE, Scope};
use serde_json::{Value, json};
use testbed::control_plane::ControlPlaneOptions;
use testbed::{ControlPlaneOnly, Reusable};
use tokio::sync::mpsc;
use workload::{Reach, Way, WorkloadClusters};

async fn api_server() -> Result<Reusable> {
    Reusable::take("without CRDs", Box::pin(ControlPlaneOnly::start())).await
}

async fn context(plane: &ControlPlaneOnly) -> Result<Context> {
    let stop = tokio_util::sync::CancellationToken::new();
    Ok(Context::new(plane.client().await?, Scope::default(), Metrics::default(), stop, SHUTDOWN_GRACE))
}

fn kubeconfig_secret(cluster: &str, kubeconfig: &str) -> Secret {
    let value = json!({
        "metadata": {"name": format!("{cluster}-kubeconfig"), "labels": {"cluster.x-k8s.io/cluster-name": cluster}},
        "stringData": {"value": kubeconfig},
    });
    serde_json::from_value(value).unwrap()
}

fn node(name: &str) -> Node {
    serde_json::from_value(json!({"metadata": {"name": name}})).unwrap()
}

fn names(nodes: &Reach<workload::Nodes>) -> Vec<String> {
    nodes.yes().map_or_default(|nodes| nodes.iter().map(|node| node.name.clone()).collect())
}

async fn woken(triggers: &mut mpsc::UnboundedReceiver<Key>) -> Result<Key> {
    tokio::time::timeout(Duration::from_secs(20), triggers.recv()).await?.context("the queue ended")
}

#[tokio::test]
async fn a_workload_cluster_is_found_by_its_kubeconfig_and_its_nodes_are_watched_while_somebody_waits()
-> Result<()> {
    let (management, workload_plane) = tokio::try_join!(api_server(), api_server())?;
    let context = context(&management).await?;
    let workloads = WorkloadClusters::new(&context, false);
    let cluster = Key::new("default", "one");

    let missing = workloads.of(&cluster, false).await?;
    assert_eq!(missing.why_not(), Some("Secret default/one-kubeconfig does not exist yet"));

    let secrets: Api<Secret> = Api::namespaced(management.client().await?, "default");
    secrets
        .create(&PostParams::default(), &kubeconfig_secret("one", &workload_plane.admin()?.kubeconfig()))
        .await?;
    let workload = workloads.of(&cluster, false).await?.required()?;
    assert_eq!(workload.uid().await.required()?.len(), 36, "kube-system has a uid");

    let nodes: Api<Node> = Api::all(workload_plane.client().await?);
    let (wake, mut triggers) = mpsc::unbounded_channel();
    let who = Key::new("default", "m1");
    assert!(workloads.follow_nodes(&workload, &who, &wake).why_not().is_some(), "nothing is known yet");
    assert_eq!(woken(&mut triggers).await?, who);
    assert!(names(&workloads.follow_nodes(&workload, &who, &wake)).is_empty());

    nodes.create(&PostParams::default(), &node("n1")).await?;
    assert_eq!(woken(&mut triggers).await?, who);
    let observed = workloads.follow_nodes(&workload, &who, &wake);
    assert_eq!(names(&observed), ["n1"]);

    let fact = observed.required()?[0].clone();
    workload
        .link_node(&fact, Some("remote-machine://h:22"), &[("k0smotron.io/machine-name", "m1")])
        .await
        .required()?;
    assert_eq!(woken(&mut triggers).await?, who);
    let linked = workloads.follow_nodes(&workload, &who, &wake).required()?[0].clone();
    assert_eq!(linked.provider_id.as_deref(), Some("remote-machine://h:22"));
    assert_eq!(linked.labels["k0smotron.io/machine-name"], "m1");
    assert_eq!(workload.nodes().await.required()?, std::slice::from_ref(&linked));

    // A status update of the kubelet changes nothing that is kept, and triggers nobody.
    let update = json!({"status": {"conditions": [{"type": "MemoryPressure", "status": "False"}]}});
    nodes.patch_status("n1", &PatchParams::default(), &Patch::Merge(update)).await?;
    workloads.forget(&who, &wake);
    nodes.delete("n1", &DeleteParams::default()).await?;
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert!(triggers.try_recv().is_err(), "triggered although nobody waits");
    context.stop().cancel();
    Ok(())
}

#[tokio::test]
async fn an_unreachable_workload_cluster_is_reported_and_triggers_when_it_answers_again() -> Result<()> {
    let (management, mut workload_plane) = tokio::try_join!(api_server(), api_server())?;
    let context = context(&management).await?;
    let workloads = WorkloadClusters::new(&context, false);
    let cluster = Key::new("default", "one");
    let kubeconfig = workload_plane.admin()?.kubeconfig();
    workload_plane.stop_apiserver();

    let workload = workloads.open_with(&cluster, kubeconfig.as_bytes(), Way::AsWritten).await.required()?;
    let no = workload.uid().await;
    let why = no.why_not().context("nobody answers there")?;
    assert!(why.contains("kube-system of cluster default/one"), "{why}");
    let again = std::time::Instant::now();
    assert_eq!(workload.uid().await, no, "the same message");
    assert!(again.elapsed() < Duration::from_millis(50), "and no second request within the pause");

    let (wake, mut triggers) = mpsc::unbounded_channel();
    let who = Key::new("default", "m1");
    workloads.follow_nodes(&workload, &who, &wake);
    woken(&mut triggers).await?;
    let why = workloads.follow_nodes(&workload, &who, &wake);
    assert!(why.why_not().is_some_and(|why| why.contains("cannot watch the nodes")), "{why:?}");
    workload_plane.start_apiserver().await?;
    woken(&mut triggers).await?;
    assert!(workloads.follow_nodes(&workload, &who, &wake).yes().is_some());
    context.stop().cancel();
    Ok(())
}

/// Only a few reconciles run at the same time, so they must not all wait for the same cluster.
#[tokio::test]
async fn h62_a_workload_cluster_that_hangs_holds_up_one_reconcile_and_is_then_asked_in_the_background()
-> Result<()> {
    let (management, plane) = tokio::try_join!(api_server(), api_server())?;
    let context = context(&management).await?;
    let workloads = WorkloadClusters::new(&context, false);
    let key = Key::new("default", "one");
    let kubeconfig = plane.admin()?.kubeconfig();
    let workload = workloads.open_with(&key, kubeconfig.as_bytes(), Way::AsWritten).await.required()?;
    // The first process is etcd. From now on the API server answers no request.
    let apiserver = Pid::from_raw(plane.pids()[1]);
    kill(apiserver, Signal::SIGSTOP)?;

    // Requests that fail together count as one failure. After ten in a row the pause would be a minute.
    let no = futures::future::join_all((0..10).map(|_| workload.uid())).await.remove(0);
    assert!(no.why_not().is_some_and(|why| why.contains("no answer within 2 s")), "{no:?}");
    // Longer than the pause after a failure.
    tokio::time::sleep(Duration::from_secs(3)).await;
    let again = std::time::Instant::now();
    assert_eq!(workload.uid().await, no, "nothing new is known");
    assert!(again.elapsed() < Duration::from_secs(1), "and nobody waits for that");

    kill(apiserver, Signal::SIGCONT)?;
    let answered = async {
        while workload.uid().await.yes().is_none() {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(30), answered).await.context("it answers again")?;

    // That it needs a longer timeout is remembered, however many other clusters are asked meanwhile.
    drop(workload);
    for number in 0..40 {
        let other = Key::new("default", format!("other-{number}"));
        workloads.open_with(&other, kubeconfig.as_bytes(), Way::AsWritten).await.required()?;
    }
    let workload = workloads.open_with(&key, kubeconfig.as_bytes(), Way::AsWritten).await.required()?;
    kill(apiserver, Signal::SIGSTOP)?;
    let (uid, resumed) = tokio::join!(workload.uid(), async {
        tokio::time::sleep(Duration::from_secs(3)).await;
        kill(apiserver, Signal::SIGCONT)
    });
    resumed?;
    uid.required()?;
    context.stop().cancel();
    Ok(())
}

#[tokio::test]
async fn h62_nodes_that_would_need_too_much_memory_are_not_kept() -> Result<()> {
    let plane = api_server().await?;
    let context = context(&plane).await?;
    let workloads = WorkloadClusters::new(&context, false);
    let (key, kubeconfig) = (Key::new("default", "one"), plane.admin()?.kubeconfig());
    let workload = workloads.open_with(&key, kubeconfig.as_bytes(), Way::AsWritten).await.required()?;
    let nodes: Api<Node> = Api::all(plane.client().await?);
    for number in 0..20 {
        let mut large = node(&format!("n{number}"));
        large.metadata.labels =
            Some((0..20_000).map(|label| (format!("{label:x}"), String::new())).collect());
        nodes.create(&PostParams::default(), &large).await?;
    }

    let (wake, mut triggers) = mpsc::unbounded_channel();
    workloads.follow_nodes(&workload, &key, &wake);
    triggers.recv().await;
    let observed = workloads.follow_nodes(&workload, &key, &wake).map(|nodes| nodes.len());
    assert!(observed.why_not().is_some_and(|why| why.contains("more than 32 MiB")), "{observed:?}");
    context.stop().cancel();
    Ok(())
}

/// Each workload cluster sees only its own certificate.
#[tokio::test]
async fn h62_two_workload_clusters_never_share_a_client() -> Result<()> {
    let (one, two) = tokio::try_join!(api_server(), api_server())?;
    let context = context(&one).await?;
    let workloads = WorkloadClusters::new(&context, false);
    let open = async |name: &str, plane: &ControlPlaneOnly| -> Result<String> {
        let kubeconfig = plane.admin()?.kubeconfig();
        let key = Key::new("default", name);
        let workload = workloads.open_with(&key, kubeconfig.as_bytes(), Way::AsWritten).await.required()?;
        workload.uid().await.required()
    };
    assert_ne!(open("one", &one).await?, open("two", &two).await?);
    // With another kubeconfig the same cluster gets another connection.
    assert_eq!(open("one", &two).await?, open("two", &two).await?);
    // Besides the newest one, 16 idle connections are kept.
    for number in 0..40 {
        open(&format!("other-{number}"), &one).await?;
    }
    assert_eq!(format!("{workloads:?}"), "WorkloadClusters(17 open, 0 watched)");
    context.stop().cancel();
    Ok(())
}

#[tokio::test]
async fn a_bootstrap_token_authenticates_and_can_be_extended_and_deleted() -> Result<()> {
    let options = ControlPlaneOptions {
        apiserver_args: vec!["--enable-bootstrap-token-auth=true".to_owned()],
        ..ControlPlaneOptions::default()
    };
    let plane = ControlPlaneOnly::start_with(options).await?;
    let context = context(&plane).await?;
    let workloads = WorkloadClusters::new(&context, false);
    let key = Key::new("default", "one");
    let workload =
        workloads.open_with(&key, plane.admin()?.kubeconfig().as_bytes(), Way::AsWritten).await.required()?;

    let token = k0s::BootstrapToken::new("abcdef", "0123456789abcdef")?;
    let until = reconcile::clock::now() + jiff::SignedDuration::from_hours(1);
    let secret = k0s::bootstrap_secret(&token, k0s::Role::Worker, "of a test", Some(until));
    let secret: Secret = serde_json::from_value(secret)?;
    assert_eq!(workload.create_token(&secret).await.required()?, workload::Made::New);
    assert_eq!(workload.create_token(&secret).await.required()?, workload::Made::Present);
    assert_eq!(who_am_i(&plane).await?, "system:bootstrap:abcdef");

    let later = until + jiff::SignedDuration::from_hours(1);
    assert!(workload.extend_token("abcdef", later).await.required()?);
    let read = workload.token("abcdef").await.required()?.context("it is there")?;
    assert_eq!(read.expiration.map(jiff::Timestamp::as_second), Some(later.as_second()));
    assert_eq!(read.secret, "0123456789abcdef");
    assert!(workload.delete_token("abcdef").await.required()?);
    assert!(!workload.delete_token("abcdef").await.required()?, "it was gone already");
    assert!(!workload.extend_token("abcdef", later).await.required()?);
    assert_eq!(workload.token("abcdef").await.required()?, None);
    context.stop().cancel();
    Ok(())
}

async fn who_am_i(plane: &ControlPlaneOnly) -> Result<String> {
    let mut config = plane.admin()?.config().await?;
    config.auth_info = kube::config::AuthInfo {
        token: Some("abcdef.0123456789abcdef".to_owned().into()),
        ..kube::config::AuthInfo::default()
    };
    let client = kube::Client::try_from(config)?;
    let body = json!({"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"});
    let request = http::Request::post("/apis/authentication.k8s.io/v1/selfsubjectreviews")
        .header("Content-Type", "application/json")
        .body(serde_json::to_vec(&body)?)?;
    let answer: Value = client.request(request).await?;
    Ok(answer["status"]["userInfo"]["username"].as_str().unwrap_or_default().to_owned())
}

/// If the manager runs in the management cluster.
#[tokio::test]
async fn a_hosted_control_plane_is_reached_by_its_service() -> Result<()> {
    let plane = api_server().await?;
    let context = context(&plane).await?;
    let labels = json!({
        "app": "k0smotron", "cluster": "one", "component": "cluster", "app.kubernetes.io/component": "control-plane",
    });
    let service = json!({
        "apiVersion": "v1", "kind": "Service",
        "metadata": {"name": "kmc-one-nodeport", "namespace": "default", "labels": labels},
        "spec": {"ports": [{"name": "konnectivity", "port": 30132}, {"name": "api", "port": 30443}]},
    });
    let kubeconfig = kubeconfig_secret("one", &plane.admin()?.kubeconfig());
    let secrets: Api<Secret> = Api::namespaced(plane.client().await?, "default");
    secrets.create(&PostParams::default(), &kubeconfig).await?;
    testbed::control_plane::apply(&plane.client().await?, &[service]).await?;
    let one = Key::new("default", "one");
    let outside = WorkloadClusters::new(&context, false).of(&one, true).await?.required()?;
    assert!(outside.uid().await.yes().is_some(), "outside, the address of the kubeconfig is used");
    let inside = WorkloadClusters::new(&context, true);
    let foreign = inside.of(&one, false).await?.required()?;
    assert!(foreign.uid().await.yes().is_some(), "and also for control planes that are not hosted here");
    let workloads = WorkloadClusters::new(&context, true);
    let hosted = workloads.of(&one, true).await?.required()?;
    let why = hosted.uid().await;
    // There is no DNS for Services here, so the error shows that the name of the Service was looked up.
    assert!(why.why_not().is_some_and(|why| why.contains("dns")), "{why:?}");

    // If the type of the Service is changed, it gets another name. Here the Service is deleted without a successor, so
    // the address of the kubeconfig is used again.
    let known = workload::secrets(&context);
    while known.get(&Key::new("default", "one-kubeconfig")).is_none() {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    let services: Api<Service> = Api::namespaced(plane.client().await?, "default");
    services.delete("kmc-one-nodeport", &DeleteParams::default()).await?;
    let hosted = workloads.of(&one, true).await?.required()?;
    assert!(hosted.uid().await.yes().is_some(), "the Service is looked up again after a failure");
    context.stop().cancel();
    Ok(())
}

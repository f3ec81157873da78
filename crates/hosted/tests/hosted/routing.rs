//! Clusters behind an Ingress or a Gateway (H-39, H-40). The tests play the ingress controller and the Gateway; the
//! scenario `one-address` of the whole-system test has a real one.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use api::HostedCluster;
use k8s_openapi::api::core::v1::Secret;
use pki::{Ca, CaKind, KeyKind};
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use serde_json::{Value, json};
use testbed::faults::FaultHandle;
use testbed::tools::{self, Files};
use tokio::net::TcpListener;
use tokio::sync::watch;

use crate::killed_manager::{Killed, KilledManager};
use crate::stories::{a_restarted_manager_writes_nothing, available, has, sqlite};
use crate::world::World;

/// Accepts TLS on a port of `localhost`, with a certificate that tests can replace.
struct Proxy {
    port: u16,
    config: watch::Sender<Arc<ServerConfig>>,
    _task: tokio::task::JoinSet<()>,
}

impl Proxy {
    async fn that_terminates_tls() -> Result<Self> {
        let own = pki::generate_ca(CaKind::FrontProxy, KeyKind::EcdsaP256, reconcile::clock::now())?;
        let own = Ca::parse(own.certificate.as_bytes(), Some(own.key.expose()))?;
        let config = watch::Sender::new(signed_by(&own, "default certificate")?);
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let (port, shared, mut task) =
            (listener.local_addr()?.port(), config.clone(), tokio::task::JoinSet::new());
        task.spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let acceptor = tokio_rustls::TlsAcceptor::from(shared.borrow().clone());
                tokio::spawn(acceptor.accept(stream));
            }
        });
        Ok(Self { port, config, _task: task })
    }

    async fn pass_through_to(&self, world: &World, cluster: &str) -> Result<()> {
        let data = world.api::<Secret>().get(&format!("{cluster}-ca")).await?.data.unwrap_or_default();
        let ca = Ca::parse(&data["tls.crt"].0, Some(&data["tls.key"].0))?;
        self.config.send_replace(signed_by(&ca, "kubernetes")?);
        Ok(())
    }

    fn ingress(&self) -> Value {
        json!({"apiHost": "localhost", "konnectivityHost": "agents.localhost", "port": self.port})
    }
}

fn signed_by(ca: &Ca, name: &str) -> Result<Arc<ServerConfig>> {
    let template = pki::CertificateTemplate { usage: pki::Usage::Server, ..pki::cluster_admin(name, &[], 1) };
    let pair = ca.issue(&template, reconcile::clock::now())?;
    let chain = vec![CertificateDer::from_pem_slice(pair.certificate.as_bytes())?];
    let key = PrivateKeyDer::from_pem_slice(pair.key.expose())?;
    Ok(Arc::new(
        ServerConfig::builder_with_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()))
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_single_cert(chain, key)?,
    ))
}

fn with(field: &str, value: Value) -> Value {
    let mut spec = sqlite();
    spec[field] = value;
    spec
}

fn get(world: &World, what: &str, path: &str) -> Result<String> {
    world.kubectl(&["get", what, "-o", &format!("jsonpath={path}")])
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn terminated_tls_and_a_host_name_in_use_are_named_until_they_are_repaired() -> Result<()> {
    let (world, faults) = (World::new().await?, FaultHandle::new());
    let (proxy, manager) = (Proxy::that_terminates_tls().await?, world.manager(&faults)?);
    for name in ["a", "b"] {
        world.create(name, with("ingress", proxy.ingress())).await?;
    }
    let holder = format!("\"localhost\": belongs to Cluster {}/a", world.namespace());
    world.until("b", "refused", has("Reconciled", "HostTaken", &holder)).await?;
    world.until("a", "terminated", has("Available", "TLSNotPassedThrough", "CN=default certificate")).await?;
    assert_eq!(get(&world, "ingresses,statefulsets", "{.items[*].metadata.name}")?, "kmc-a kmc-a");
    proxy.pass_through_to(&world, "a").await?;
    world.until("a", "available", available).await?;
    let kubeconfig = world.api::<Secret>().get("a-kubeconfig").await?.data.unwrap_or_default();
    let server = format!("https://localhost:{}", proxy.port);
    assert!(String::from_utf8_lossy(&kubeconfig["value"].0).contains(&server));
    world.quiet(&faults, Duration::from_secs(2)).await?;

    drop(manager);
    // Another handshake would find a foreign certificate.
    proxy.config.send_replace(Proxy::that_terminates_tls().await?.config.borrow().clone());
    a_restarted_manager_writes_nothing(&world).await?;

    let _manager = world.manager(&faults)?;
    drop(proxy);
    world.delete("a").await?;
    world.until("b", "its turn", has("ControlPlaneExposed", "IngressHost", "cannot connect")).await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "starts a manager for each write; run sudo hack/test long"]
async fn long_run_a_running_cluster_keeps_its_address_until_the_new_one_works_whenever_the_manager_is_killed()
-> Result<()> {
    let world = World::new().await?;
    let proxy = Proxy::that_terminates_tls().await?;
    let _managers = KilledManager::start(world.managers.clone(), Killed::AfterWrite(1));
    world.create("one", with("persistence", json!({"type": "hostPath", "hostPath": "/data"}))).await?;
    world.until("one", "available", available).await?;
    let (objects, pod) = (world.objects("one").await?, || get(&world, "pods", "{.items[*].metadata.uid}"));
    let first = pod()?;

    world.patch("one", json!({"spec": {"ingress": proxy.ingress()}})).await?;
    let waiting =
        world.until("one", "waiting", has("Reconciled", "WaitingForRoute", "CN=default certificate")).await?;
    assert!(available(&waiting) && has("ControlPlaneExposed", "InClusterService", "")(&waiting));
    assert_eq!(get(&world, "ingress/kmc-one", "{.spec.rules[*].host}")?, "localhost agents.localhost");
    assert_eq!(pod()?, first);

    proxy.pass_through_to(&world, "one").await?;
    world
        .until("one", "moved", |one| available(one) && has("ControlPlaneExposed", "IngressHost", "")(one))
        .await?;
    assert_ne!(pod()?, first);

    world.patch("one", json!({"spec": {"ingress": null}})).await?;
    let is_unused = |one: &HostedCluster| json!(one.status)["routing"]["formerUnusedSince"].is_string();
    world.until("one", "the route is unused", is_unused).await?;
    assert_eq!(get(&world, "ingresses", "{.items[*].metadata.name}")?, "kmc-one");
    let long_ago = json!({"status": {"routing": {"formerUnusedSince": "2000-01-01T00:00:00Z"}}}).to_string();
    world.kubectl(&[
        "patch",
        "clusters.k0smotron.io/one",
        "--subresource=status",
        "--type=merge",
        "-p",
        &long_ago,
    ])?;
    // A change of the status alone triggers no reconcile.
    world.patch("one", json!({"metadata": {"annotations": {"k0smotron.io/changed": "now"}}})).await?;
    world
        .until("one", "back", |one| available(one) && one.status.as_ref().unwrap().routing.is_none())
        .await?;
    assert_eq!(get(&world, "ingresses", "{.items}")?, "[]");
    world
        .eventually("no object is left", || async { Ok(world.objects("one").await?.len() == objects.len()) })
        .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn h40_routes_are_created_when_the_gateway_api_is_installed_and_their_status_is_shown() -> Result<()> {
    let (world, faults) = (World::new().await?, FaultHandle::new());
    let manager = world.manager(&faults)?;
    let parents = json!([{"name": "shared", "namespace": "gateway"}]);
    let gateway = json!({"apiHost": "localhost", "konnectivityHost": "agents.localhost", "port": 1, "parentRefs": parents});
    world.create("one", with("gateway", gateway)).await?;
    world.until("one", "refused", has("Available", "GatewayAPIMissing", "install the CRDs")).await?;

    let file = "config/crd/experimental/gateway.networking.k8s.io_tlsroutes.yaml";
    let crd = testbed::yaml::read(&tools::files(Files::GatewayApi)?.join(file))?.remove(0);
    let serve_only = async |version: &str| {
        let mut crd = crd.clone();
        for one in crd["spec"]["versions"].as_array_mut().unwrap() {
            one["served"] = json!(one["name"] == version);
        }
        world.server.apply_crds(&[crd]).await
    };
    let answer = |version: &str, status: &str, reason: &str| {
        let condition = json!({
            "type": "Accepted", "status": status, "reason": reason, "message": "",
            "lastTransitionTime": "2026-01-01T00:00:00Z",
        });
        let parent =
            json!({"parentRef": parents[0], "controllerName": "example.com/test", "conditions": [condition]});
        let patch = json!({"status": {"parents": [parent]}}).to_string();
        ["kmc-one-api", "kmc-one-konnectivity"].into_iter().try_for_each(|name| {
            let kind = format!("tlsroutes.{version}.gateway.networking.k8s.io");
            world
                .kubectl(&["patch", &kind, name, "--subresource=status", "--type=merge", "-p", &patch])
                .map(drop)
        })
    };
    serve_only("v1alpha2").await?;
    world.until("one", "waiting", has("Available", "WaitingForRoute", "no Gateway has accepted")).await?;
    answer("v1alpha2", "False", "NotAllowedByListeners")?;
    world
        .until(
            "one",
            "refused",
            has("Available", "RouteNotAccepted", "Gateway shared: NotAllowedByListeners"),
        )
        .await?;
    serve_only("v1").await?;
    world.eventually("v1 is served", || async { Ok(answer("v1", "True", "Accepted").is_ok()) }).await?;
    world.until("one", "available", available).await?;
    world.quiet(&faults, Duration::from_secs(2)).await?;
    drop(manager);
    a_restarted_manager_writes_nothing(&world).await
}

//! The objects of a tunnel, and the reads that find them. A control plane without a tunnel reads only caches.

pub mod refusal;

use anyhow::Context as _;
use api::hosted::ServiceType;
use api::records::tunnel_secret;
use cluster_api::Cluster;
use cluster_api::names::kubeconfig_secret;
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::{Node, Service};
use kube::Api;
use kube::api::{ApiResource, DynamicObject, ListParams};
use reconcile::{Cache, Context, Key, Triggers};
use workload::{Reach, SecretFact, TunnelClients, WorkloadCluster};

use super::stored::{Facts, Found, ServiceFact};
use super::{COMPONENT, CONFIG, INTERNAL, SERVER, decide, kubeconfigs, name, status};
use crate::ControlPlanes;
use crate::observed::Observed;
use crate::observed::annotations::TUNNEL;

pub struct Watches {
    clusters: Cache<Cluster>,
    secrets: Cache<SecretFact>,
    services: Cache<ServiceFact>,
    servers: Cache<bool>,
}

impl Watches {
    /// Adds to `triggers` that a control plane is reconciled when an object of its tunnel changes.
    pub fn new(context: &Context, triggers: Triggers) -> (Self, Triggers) {
        let labels = format!("{}={}", COMPONENT.0, COMPONENT.1);
        let this = Self {
            clusters: context.typed(""),
            secrets: workload::secrets(context),
            services: context.cache(ApiResource::erase::<Service>(&()), &labels, service),
            servers: context.cache(ApiResource::erase::<Deployment>(&()), &labels, is_ready),
        };
        let triggers = triggers.owned(&this.secrets).owned(&this.services).owned(&this.servers);
        (this, triggers)
    }

    /// The objects in the management cluster.
    pub async fn objects(&self, client: &kube::Client, observed: &Observed) -> anyhow::Result<Facts> {
        let (cluster, tunnel) = (observed.cluster_name(), observed.object.spec.k0s_config_spec.tunnel());
        let key = |name: String| Key::new(observed.namespace(), name);
        let secret = find(&self.secrets, key(tunnel_secret(cluster)), tunnel.is_some()).await?;
        let record = secret.as_ref().and_then(|it| serde_json::from_str(it.annotation(TUNNEL)?).ok());
        let is_kept = secret.as_ref().is_some_and(|it| it.annotation(takeover::tunnel::KEPT).is_some());
        let (has_server, is_own) = (tunnel.is_some() || is_kept, tunnel.is_some() && !is_kept);
        let (words, with) =
            (kubeconfigs::WORDS.map(|(_, word)| word), |word: &str| format!("{cluster}-{word}"));
        let mut facts = Facts {
            secret,
            record,
            config: find(&self.secrets, key(name(observed, CONFIG)), is_own).await?,
            server: find(&self.servers, key(name(observed, SERVER)), has_server).await?,
            public: find(&self.services, key(name(observed, SERVER)), has_server).await?,
            internal: find(&self.services, key(name(observed, INTERNAL)), is_own).await?,
            kubeconfig: self.secrets.get(&key(kubeconfig_secret(cluster))),
            user_kubeconfigs: words
                .iter()
                .filter_map(|word| self.secrets.get(&key(kubeconfig_secret(&with(word)))))
                .collect(),
            taken_words: words
                .into_iter()
                .filter(|word| self.clusters.get(&key(with(word))).is_some())
                .collect(),
            ..Facts::default()
        };
        let is_on_nodes = tunnel
            .is_some_and(|it| it.effective_service_type() == ServiceType::NodePort && it.address().is_none());
        if is_on_nodes
            && is_own
            && facts.public.is_some()
            && decide::detected_before(facts.record.as_ref(), ServiceType::NodePort).is_none()
        {
            facts.node_address = node_address(client).await?;
        }
        Ok(facts)
    }
}

/// Asks the workload cluster, if nothing else keeps a former port open.
pub async fn clients_have_moved(controller: &ControlPlanes, observed: &Observed) -> anyhow::Result<bool> {
    let Some(record) = decide::awaits_clients(observed) else { return Ok(false) };
    let Some(workload) = answering(controller, observed).await? else { return Ok(false) };
    Ok(workload.tunnel_clients_have(TUNNEL, &record.digest()).await == Reach::Yes(true))
}

/// Asks the workload cluster, if this step could remove the last client, or if the clients are late.
pub async fn clients(
    controller: &ControlPlanes,
    observed: &Observed,
    step: &membership::Step,
) -> anyhow::Result<TunnelClients> {
    let are_late = decide::awaits_clients(observed).is_some() && status::is_overdue(observed);
    if (are_late || decide::deleted_behind_tunnel(observed, step).is_some())
        && let Some(workload) = answering(controller, observed).await?
        && let Reach::Yes(clients) = workload.tunnel_clients(TUNNEL).await
    {
        return Ok(clients);
    }
    Ok(TunnelClients::default())
}

async fn answering(
    controller: &ControlPlanes,
    observed: &Observed,
) -> anyhow::Result<Option<WorkloadCluster>> {
    if observed.controllers().is_none() {
        return Ok(None);
    }
    let cluster = Key::new(observed.namespace(), observed.cluster_name());
    Ok(controller.workloads.of(&cluster, false).await?.yes().cloned())
}

/// An object that is `needed` counts as missing only if the API server says so. It may belong to somebody else, and lack
/// the label by which it would be watched.
async fn find<F: Clone + Send + Sync + 'static>(
    cache: &Cache<F>,
    key: Key,
    needed: bool,
) -> anyhow::Result<Found<F>> {
    match cache.get(&key) {
        None if needed => cache.get_live(&key).await,
        found => Ok(found),
    }
}

/// The address of the oldest Ready node, preferring nodes with an external address.
async fn node_address(client: &kube::Client) -> anyhow::Result<Option<String>> {
    let nodes = Api::<Node>::all(client.clone()).list(&ListParams::default()).await;
    let addresses = nodes.context("cannot list the nodes")?.into_iter().filter_map(|node| {
        let status = node.status?;
        status.conditions?.iter().find(|it| it.type_ == "Ready" && it.status == "True")?;
        let ranked = status.addresses?.into_iter().filter_map(|it| {
            let rank = ["ExternalDNS", "ExternalIP", "InternalIP"].iter().position(|of| *of == it.type_)?;
            Some((rank, it.address))
        });
        let (rank, address) = ranked.filter(|(_, it)| !it.is_empty()).min_by_key(|(rank, _)| *rank)?;
        Some((rank, node.metadata.creation_timestamp, address))
    });
    Ok(addresses.min().map(|(.., address)| address))
}

fn service(object: DynamicObject) -> anyhow::Result<ServiceFact> {
    let Service { spec, status, .. } = object.try_parse()?;
    let spec = spec.unwrap_or_default();
    let ingress = status.and_then(|status| status.load_balancer?.ingress).unwrap_or_default();
    Ok(ServiceFact {
        ports: spec.ports.unwrap_or_default(),
        cluster_ip: spec.cluster_ip,
        balancers: ingress.into_iter().filter_map(|one| one.ip.or(one.hostname)).collect(),
    })
}

fn is_ready(deployment: DynamicObject) -> anyhow::Result<bool> {
    let status = deployment.try_parse::<Deployment>()?.status;
    Ok(status.and_then(|it| it.ready_replicas) > Some(0))
}

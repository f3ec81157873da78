//! Kind `Cluster` of `k0smotron.io`: a control plane in pods.
//!
//! A reconcile observes everything once ([`observe`]), derives what it means ([`situation`]), decides one step
//! ([`decide`]) and turns it into effects ([`plan`]). The generated objects are in [`objects`], what users read is in
//! [`status`] and [`events`], and what is more than a plain write is in [`act`].

pub mod accepted;
pub mod act;
mod budgets;
pub mod certificates;
mod claims;
pub mod customise;
pub mod decide;
pub mod defragment;
mod dynamic_config;
mod etcd;
pub mod events;
mod expiry;
pub mod exposure;
pub mod facts;
pub mod growth;
mod hibernation;
pub mod inputs;
pub mod labels;
pub mod membership;
pub mod names;
pub mod objects;
pub mod observe;
pub mod plan;
mod preview;
pub mod quantity;
pub mod record;
pub mod replacement;
mod retention;
pub mod rollout;
pub mod routing;
pub mod situation;
pub mod status;
mod surge;
pub mod template;
#[cfg(test)]
mod tests;
mod trial;
mod upgrade;
pub mod validation;
pub mod volumes;
pub mod wanted;
mod window;

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};

use api::hosted::{DynamicConfigStatus, HostedClusterStatus, ServiceType};
use api::reasons::cluster::{control_plane_exposed, reconciled};
use api::{HostedCluster, JoinTokenRequest};
use jiff::Timestamp;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{ConfigMap, Node, PersistentVolumeClaim, Pod, Service};
use k8s_openapi::api::networking::v1::{Ingress, NetworkPolicy};
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use kube::api::ApiResource;
use reconcile::{
    Cache, Change, Condition, Context, Controller, Effect, Entry, FieldManager, Key, OptionalKind, Plan,
    Reconcile, Triggers,
};
use workload::{PushFailure, References, WorkloadClusters};

use act::Action;
use budgets::BudgetFact;
use facts::{ClaimFact, ConfigMapFact, NodeFact, PodFact, SecretFact, ServiceFact, SetFact};
use labels::WATCHED;
use observe::Observed;
use routing::{Attempt, RouteFact, TLS_ROUTE};
use trial::Trial;

pub use wanted::Operator;

/// What the controller needs to know of its process.
#[derive(Clone, Debug)]
pub struct Options {
    /// Settings that matter for each cluster.
    pub operator: Operator,
    /// The clients of the workload clusters.
    pub workloads: WorkloadClusters,
    /// How many clusters are reconciled at the same time.
    pub concurrency: usize,
}

/// Runs the controller until the context stops.
pub async fn run(context: Context, options: Options) {
    let concurrency = options.concurrency;
    let primary: Cache<HostedCluster> = context.primary();
    let (controller, triggers) = Hosted::new(&context, options, &primary);
    reconcile::run(context, Arc::new(controller), primary, triggers, concurrency).await;
}

/// The controller: its caches, and what it remembers of each cluster.
pub struct Hosted {
    context: Context,
    operator: Operator,
    clusters: Cache<HostedCluster>,
    services: Cache<ServiceFact>,
    ingresses: Cache<RouteFact>,
    tls_routes: OptionalKind<RouteFact>,
    config_maps: Cache<ConfigMapFact>,
    secrets: Cache<SecretFact>,
    sets: Cache<SetFact>,
    budgets: Cache<BudgetFact>,
    policies: Cache<()>,
    pods: Cache<PodFact>,
    claims: Cache<ClaimFact>,
    nodes: Cache<NodeFact>,
    requests: Cache<JoinTokenRequest>,
    workloads: WorkloadClusters,
    references: References,
    memory: Mutex<HashMap<Key, Memory>>,
}

/// What is remembered of a cluster between reconciles. A manager that has restarted does without it, and sends a few
/// requests again. If it restarts while `returned` is true, it does not notice that another workload cluster has taken
/// the place of the former one, and the dynamic configuration is applied there only with the next change.
#[derive(Clone, Debug, Default)]
struct Memory {
    /// What was applied last in the workload cluster.
    pushed: Option<DynamicConfigStatus>,
    /// The last attempt to do so, if it failed.
    push_failed: Option<PushFailure>,
    /// What the API server answered about the last changed spec.
    trial: Option<Trial>,
    /// The last handshake through the routes.
    attempt: Option<Attempt>,
    /// When the current defragmentation was due, and the pods whose turn has come since.
    defragmented: (Timestamp, Vec<String>),
    /// How often etcd has been asked without an answer since the last one.
    etcd_tries: u32,
    /// A number of Ready replicas, and how often the workload cluster has been asked without an answer since there were
    /// so many.
    workload_tries: (i32, u32),
    /// No replica was Ready for a while, and since then the workload cluster has not told which one it is.
    returned: bool,
    /// Since when the nodes of the workload cluster have been unknown while an upgrade needs them.
    nodes_unknown_since: Option<Timestamp>,
}

impl Hosted {
    /// Starts the watches, and says which clusters are reconciled when something changes.
    fn new(context: &Context, options: Options, primary: &Cache<HostedCluster>) -> (Self, Triggers) {
        fn kind<K: kube::Resource<DynamicType = ()>>() -> ApiResource {
            ApiResource::erase::<K>(&())
        }
        let (references, changed_references) = References::new(context);
        let controller = Self {
            services: context.cache(kind::<Service>(), WATCHED, facts::service),
            clusters: primary.clone(),
            ingresses: context.cache(kind::<Ingress>(), WATCHED, routing::route),
            tls_routes: OptionalKind::watch(context, TLS_ROUTE, WATCHED, routing::route),
            config_maps: context.cache(kind::<ConfigMap>(), WATCHED, facts::config_map),
            secrets: workload::secrets(context),
            sets: context.cache(kind::<StatefulSet>(), WATCHED, facts::set),
            // Also those of users, because a pod with two budgets cannot be evicted.
            budgets: context.cache(kind::<PodDisruptionBudget>(), "", budgets::fact),
            policies: context.cache(kind::<NetworkPolicy>(), WATCHED, reconcile::nothing),
            pods: context.cache(kind::<Pod>(), WATCHED, facts::pod),
            claims: context.cache(kind::<PersistentVolumeClaim>(), WATCHED, facts::claim),
            nodes: context.cluster_cache(kind::<Node>(), "", facts::node),
            requests: context.typed(""),
            workloads: options.workloads,
            references,
            memory: Mutex::default(),
            context: context.clone(),
            operator: options.operator,
        };
        context.metrics().collect(expiry::Expiry(controller.secrets.clone()));
        let exposed_on_nodes = {
            let primary = primary.clone();
            move |change: &Change<NodeFact>| {
                if !change.differs(|node| node.fact.clone()) {
                    return Vec::new();
                }
                let all = primary.all();
                let on_nodes =
                    all.iter().filter(|entry| entry.fact.spec.service_type() == ServiceType::NodePort);
                on_nodes.map(|entry| entry.key()).collect()
            }
        };
        let routed = {
            let primary = primary.clone();
            move || {
                let all = primary.all();
                let has_routes = |cluster: &HostedCluster| {
                    cluster.spec.gateway.is_some()
                        || cluster.status.as_ref().is_some_and(|it| it.routing.is_some())
                };
                all.iter().filter(|entry| has_routes(&entry.fact)).map(|entry| entry.key()).collect()
            }
        };
        let rivals = {
            let primary = primary.clone();
            move |change: &Change<HostedCluster>| {
                let [before, after] =
                    [&change.before, &change.after].map(|it| it.as_ref().map(|it| &it.fact));
                let hosts = routing::changed_hosts(before, after);
                let all = if hosts.is_empty() { Vec::new() } else { primary.all() };
                let others = all.iter().filter(|entry| routing::wants_any(&entry.fact, &hosts));
                others.map(|entry| entry.key()).filter(|key| *key != change.key).collect()
            }
        };
        let triggers = Triggers::new()
            .owned(&controller.services)
            .owned(&controller.ingresses)
            .optional(&controller.tls_routes, routed)
            .by(primary, rivals)
            .owned(&controller.config_maps)
            .owned(&controller.sets)
            .owned(&controller.policies)
            .by(&controller.budgets, budgets::concerned(primary.clone()))
            .by(&controller.secrets, |change| labelled(change, "cluster.x-k8s.io/cluster-name"))
            .by(&controller.pods, |change| labelled(change, "cluster"))
            .by(&controller.claims, |change| labelled(change, "cluster"))
            .by(&controller.nodes, exposed_on_nodes)
            .signal(changed_references);
        (controller, triggers)
    }

    fn remember<T>(&self, key: &Key, with: impl FnOnce(&mut Memory) -> T) -> T {
        let mut memory = self.memory.lock().unwrap_or_else(PoisonError::into_inner);
        with(memory.entry(key.clone()).or_default())
    }
}

/// The cluster that a label of a changed object names. A change of what no decision uses does not count.
fn labelled<F: PartialEq + Clone>(change: &Change<F>, label: &str) -> Vec<Key> {
    let facts = |entry: &Entry<F>| {
        (entry.fact.clone(), entry.labels().clone(), entry.annotations().clone(), entry.deleting())
    };
    if !change.differs(facts) {
        return Vec::new();
    }
    let name = change.entry().and_then(|entry| entry.label(label));
    name.map(|name| Key::new(&*change.key.namespace, name)).into_iter().collect()
}

impl Controller for Hosted {
    type Kind = HostedCluster;
    type Observed = Observed;
    type Status = HostedClusterStatus;
    type Action = Action;

    const NAME: &'static str = "cluster";
    const FIELD_MANAGER: FieldManager = FieldManager::OPERATOR;
    const FINALIZER: Option<&'static str> = Some("k0smotron.io/finalizer");
    const FAILURE_CONDITION: Option<&'static str> = Some(reconciled::TYPE);

    async fn observe(&self, reconcile: &Reconcile<HostedCluster>) -> anyhow::Result<Observed> {
        Box::pin(observe::observe(self, reconcile)).await
    }

    fn plan(&self, observed: &Observed) -> Plan<HostedClusterStatus, Action> {
        plan::plan(observed)
    }

    async fn act(
        &self,
        reconcile: &Reconcile<HostedCluster>,
        observed: &Observed,
        action: &Action,
    ) -> anyhow::Result<bool> {
        act::act(self, reconcile, observed, action).await
    }

    /// An object that the API server finds invalid means an error in the spec. A taken node port has a condition of its
    /// own, because users need not change the spec if the port becomes free again.
    async fn refused(
        &self,
        observed: &Observed,
        effect: &Effect<Action>,
        error: &kube::Error,
    ) -> Option<Condition> {
        let (Effect::Apply(object), kube::Error::Api(status)) = (effect, error) else { return None };
        let kind = object.types.as_ref().map_or("", |types| types.kind.as_str());
        let sources =
            validation::wanted(observed).ok().and_then(|wanted| customise::sources(&wanted, object));
        let from_spec = sources.is_some()
            || ["Service", "StatefulSet", "Ingress", "NetworkPolicy", TLS_ROUTE.1].contains(&kind);
        if !trial::is_refusal(status) || !from_spec {
            return None;
        }
        let refusal = self.remember_refusal(observed, status, sources).await.refusal?;
        if refusal.path == "spec.service" {
            let (type_, reason) = (control_plane_exposed::TYPE, control_plane_exposed::NODE_PORT_TAKEN);
            return Some(Condition::new(type_, false, reason, refusal.remedy));
        }
        Some(status::invalid_spec(observed, &[refusal]))
    }

    fn forget(&self, key: &Key) {
        self.memory.lock().unwrap_or_else(PoisonError::into_inner).remove(key);
        self.references.forget(key);
    }
}

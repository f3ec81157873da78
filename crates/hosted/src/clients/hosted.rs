//! What is watched where pods run, and which clusters are reconciled when it changes.

use std::sync::{Arc, OnceLock, PoisonError};

use anyhow::Context as _;
use api::HostedCluster;
use cluster_api::names::LABEL_CLUSTER_NAME;
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{ConfigMap, Node, PersistentVolumeClaim, Pod, Secret, Service};
use k8s_openapi::api::networking::v1::{Ingress, NetworkPolicy};
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use kube::api::{Api, ApiResource, DynamicObject};
use reconcile::{Cache, Change, Context, Entry, Key, ObjectId, OptionalKind, Served, Triggered, Triggers};
use snapshot_client::Snapshots;
use tokio::sync::mpsc::UnboundedSender;
use workload::{HostingAccess, References};

use super::{Management, Memory};
use crate::endpoint::exposure;
use crate::endpoint::facts::routes::{RouteFact, TLS_ROUTE, route};
use crate::observed::facts::{
    BudgetFact, ConfigMapFact, NodeFact, PodFact, PvcFact, SecretFact, ServiceFact, StatefulSetFact,
};
use crate::observed::labels::{CLUSTER_UID, WATCHED};
use crate::observed::{self, names};

/// The objects of hosted control planes in one cluster: the management cluster, or a hosting cluster.
pub(crate) struct Hosted {
    pub management: Arc<Management>,
    pub context: Context,
    /// `None` in the management cluster.
    pub remote: Option<HostingAccess>,
    pub services: Cache<ServiceFact>,
    pub ingresses: Cache<RouteFact>,
    pub config_maps: Cache<ConfigMapFact>,
    pub secrets: Cache<SecretFact>,
    pub sets: Cache<StatefulSetFact>,
    pub budgets: Cache<BudgetFact>,
    pub policies: Cache<()>,
    pub pods: Cache<PodFact>,
    pub claims: Cache<PvcFact>,
    pub references: References,
    // These two need rights beyond a namespace, so in a hosting cluster they are watched only once they are needed.
    nodes: OnceLock<Cache<NodeFact>>,
    tls_routes: OnceLock<OptionalKind<RouteFact>>,
    /// Only in a hosting cluster, and only once a cluster there has a backup or a restore.
    snapshots: OnceLock<Snapshots>,
    wake: UnboundedSender<Triggered>,
}

impl Hosted {
    /// Starts the watches in the management cluster.
    pub fn here(management: &Arc<Management>, wake: UnboundedSender<Triggered>) -> Self {
        let hosted = Self::watch(management, &management.context, management.references.clone(), wake);
        hosted.nodes.get_or_init(|| hosted.watch_nodes(&hosted.context));
        hosted.tls_routes();
        hosted
    }

    /// Starts the watches in a hosting cluster. They end when its context stops.
    pub fn elsewhere(
        management: &Arc<Management>,
        context: &Context,
        access: HostingAccess,
        wake: UnboundedSender<Triggered>,
    ) -> Self {
        let (references, changed_references) = References::new(context);
        let hosted = Self { remote: Some(access), ..Self::watch(management, context, references, wake) };
        hosted.follow(Triggers::new().signal(changed_references));
        hosted
    }

    fn watch(
        management: &Arc<Management>,
        context: &Context,
        references: References,
        wake: UnboundedSender<Triggered>,
    ) -> Self {
        let hosted = Self {
            management: management.clone(),
            context: context.clone(),
            remote: None,
            services: context.cache(kind::<Service>(), WATCHED, observed::facts::service),
            ingresses: context.cache(kind::<Ingress>(), WATCHED, route),
            config_maps: context.cache(kind::<ConfigMap>(), WATCHED, observed::facts::config_map),
            secrets: workload::secrets(context),
            sets: context.cache(kind::<StatefulSet>(), WATCHED, observed::facts::set),
            // Also those of users, because a pod with two budgets cannot be evicted.
            budgets: context.cache(kind::<PodDisruptionBudget>(), "", observed::facts::budget),
            policies: context.cache(kind::<NetworkPolicy>(), WATCHED, reconcile::nothing),
            pods: context.cache(kind::<Pod>(), WATCHED, observed::facts::pod),
            claims: context.cache(kind::<PersistentVolumeClaim>(), WATCHED, observed::facts::claim),
            references,
            nodes: OnceLock::new(),
            tls_routes: OnceLock::new(),
            snapshots: OnceLock::new(),
            wake,
        };
        hosted.follow(
            Triggers::new()
                .by(&hosted.services, owner)
                .by(&hosted.ingresses, owner)
                .by(&hosted.config_maps, owner)
                .by(&hosted.sets, owner)
                .by(&hosted.policies, owner)
                .by(&hosted.budgets, of_budget(management.clusters.clone()))
                .by(&hosted.secrets, |change| labelled(change, LABEL_CLUSTER_NAME))
                .by(&hosted.pods, of_set(hosted.sets.clone()))
                .by(&hosted.claims, of_set(hosted.sets.clone())),
        );
        hosted
    }

    fn follow(&self, triggers: Triggers) {
        triggers.send_to::<HostedCluster>(&self.context, &self.wake);
    }

    /// Snapshots, with the Jobs in this cluster, which are watched from now on.
    pub fn snapshots(&self) -> &Snapshots {
        if self.remote.is_none() {
            return &self.management.snapshots;
        }
        self.snapshots.get_or_init(|| {
            let snapshots = self.management.snapshots.in_hosting_cluster(&self.context);
            self.follow(snapshots.trigger_by_owner(Triggers::new(), observed::facts::hosted_cluster));
            snapshots
        })
    }

    /// The nodes, which are watched from now on.
    pub fn nodes(&self) -> &Cache<NodeFact> {
        self.nodes.get_or_init(|| self.watch_nodes(&self.context.of_one_controller()))
    }

    /// Whether the nodes are watched already, so that [`Self::nodes`] starts no new watch.
    pub fn watches_nodes(&self) -> bool {
        self.nodes.get().is_some()
    }

    fn watch_nodes(&self, context: &Context) -> Cache<NodeFact> {
        let nodes = context.cluster_cache(kind::<Node>(), "", observed::facts::node);
        let on_nodes = self.clusters_that(|cluster| exposure::needs_nodes(&cluster.spec));
        let (pods, sets, all_nodes) = (self.pods.clone(), self.sets.clone(), nodes.clone());
        self.follow(Triggers::new().by(&nodes, move |change| {
            if !change.differs(|node| node.fact.clone()) {
                return Vec::new();
            }
            // A drain concerns the pods on its node, and also those that wait for any other node to take pods.
            let cordoned: Vec<_> =
                all_nodes.all().into_iter().filter(|node| !node.fact.schedulable).collect();
            let is_drained =
                |node: &str| node == &*change.key.name || cordoned.iter().any(|it| it.name() == node);
            let counts = change.differs(|node| (node.fact.schedulable, node.fact.ready));
            // The second node is the first to which data could move.
            let concerns_all = change.differs(|_| ()) && all_nodes.all().len() <= 2;
            let troubled = pods.all().into_iter().filter(|pod| {
                pod.deleting()
                    || pod.fact.ready_since.is_none()
                    || concerns_all
                    || (counts && pod.fact.node.as_deref().is_some_and(is_drained))
            });
            troubled.flat_map(|pod| clusters_of(&sets, &pod.key())).chain(on_nodes()).collect()
        }));
        nodes
    }

    /// The TLSRoutes, which are watched from now on.
    pub fn tls_routes(&self) -> &OptionalKind<RouteFact> {
        self.tls_routes.get_or_init(|| {
            let routes = OptionalKind::watch(&self.context, TLS_ROUTE, WATCHED, route);
            let concerned = self.clusters_that(|cluster| {
                cluster.spec.gateway.is_some()
                    || cluster.status.as_ref().is_some_and(|it| it.routing.is_some())
            });
            self.follow(Triggers::new().optional(&routes, owner, concerned));
            routes
        })
    }

    /// What is known of TLSRoutes without a new watch.
    pub fn known_tls_routes(&self) -> Served<RouteFact> {
        self.tls_routes.get().map_or(Served::Pending, OptionalKind::now)
    }

    fn clusters_that(&self, fits: fn(&HostedCluster) -> bool) -> impl Fn() -> Vec<Key> + use<> {
        let clusters = self.management.clusters.clone();
        move || clusters.all().iter().filter(|entry| fits(&entry.fact)).map(|entry| entry.key()).collect()
    }

    /// For objects of which the caches keep too little, or nothing.
    pub fn api(&self, namespace: &str, resource: &ApiResource) -> Api<DynamicObject> {
        Api::namespaced_with(self.context.client().clone(), namespace, resource)
    }

    /// A whole object, from the API server.
    pub async fn read(&self, what: &ObjectId) -> anyhow::Result<Option<DynamicObject>> {
        let ObjectId { resource, namespace, name } = what;
        let found = self.api(namespace.as_deref().unwrap_or_default(), resource).get_opt(name).await;
        found.with_context(|| format!("cannot read {} {name}", resource.kind))
    }

    /// The Secret of this name, with its data.
    pub async fn read_secret(&self, namespace: &str, name: &str) -> anyhow::Result<Option<Secret>> {
        reconcile::read_secret(self.context.client(), namespace, name).await
    }

    pub fn remember<T>(&self, key: &Key, with: impl FnOnce(&mut Memory) -> T) -> T {
        let mut memory = self.management.memory.lock().unwrap_or_else(PoisonError::into_inner);
        with(memory.entry(key.clone()).or_default())
    }
}

fn kind<K: kube::Resource<DynamicType = ()>>() -> ApiResource {
    ApiResource::erase::<K>(&())
}

/// The cluster that controls a changed object, whose root owner that is, or whose label it has.
fn owner<F>(change: &Change<F>) -> Vec<Key> {
    let mut owners = change.entry().into_iter().flat_map(Entry::owners);
    let name = match owners.find(|owner| owner.controller == Some(true)) {
        Some(controller) => observed::facts::hosted_cluster(controller),
        None => names::of_root_owner(&change.key.name)
            .or_else(|| Some(change.entry()?.label("cluster")?.to_owned())),
    };
    name.map(|name| Key::new(&*change.key.namespace, name)).into_iter().collect()
}

/// The cluster that a label of a changed object names. A change of what no decision uses does not count.
fn labelled<F: PartialEq + Clone>(change: &Change<F>, label: &str) -> Vec<Key> {
    let facts = |entry: &Entry<F>| {
        (
            entry.fact.clone(),
            entry.labels().clone(),
            entry.annotations().clone(),
            entry.deleting(),
            entry.owners().to_vec(),
        )
    };
    if !change.differs(facts) {
        return Vec::new();
    }
    let name = change.entry().and_then(|entry| entry.label(label));
    name.map(|name| Key::new(&*change.key.namespace, name)).into_iter().collect()
}

/// The cluster of a changed pod or PVC. If Go has created its StatefulSet, the label may be one of the user.
fn of_set<F: PartialEq + Clone>(sets: Cache<StatefulSetFact>) -> impl Fn(&Change<F>) -> Vec<Key> {
    move |change| {
        let mut keys = labelled(change, "cluster");
        if !keys.is_empty() {
            keys.extend(clusters_of(&sets, &change.key));
        }
        keys.dedup();
        keys
    }
}

/// The clusters whose StatefulSets could have created a pod or PVC of this name.
fn clusters_of(sets: &Cache<StatefulSetFact>, Key { namespace, name }: &Key) -> Vec<Key> {
    let stem = name.rsplit_once('-').map_or("", |(stem, _)| stem);
    let sets =
        stem.match_indices("kmc-").filter_map(|(at, _)| sets.get(&Key::new(&**namespace, &stem[at..])));
    sets.filter_map(|set| Some(Key::new(&**namespace, set.label("cluster")?))).collect()
}

/// The clusters to reconcile when a budget changes otherwise than in its status.
fn of_budget(clusters: Cache<HostedCluster>) -> impl Fn(&Change<BudgetFact>) -> Vec<Key> {
    move |change| {
        let changed =
            change.differs(|budget| (budget.generation(), budget.labels().clone(), budget.owners().to_vec()));
        let Some(budget) = change.entry().filter(|_| changed) else { return Vec::new() };
        if let Some(cluster) = budget.label(CLUSTER_UID).and(budget.label("cluster")) {
            return vec![Key::new(budget.namespace(), cluster)];
        }
        clusters.list(budget.namespace(), &[]).iter().map(|cluster| cluster.key()).collect()
    }
}

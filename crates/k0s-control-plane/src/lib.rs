//! The K0sControlPlane controller: k0s controllers on Machines.
//!
//! Promises: every step that creates, deletes or releases a Machine, or changes the members of etcd, is one that the
//! crate `membership` has decided, and has decided again on live reads (I-4). Users can always read what is waited for.
//!
//! Does not know how a host gets k0s, which is up to K0sControllerConfig and an infrastructure provider.
//!
//! Each operation has a folder, and a file's layer follows from its name (see `tests/layers.rs`). A layer imports only
//! from itself and from lower ones, and the first three are pure:
//!
//! 1. `observed`, `facts`, `stored` and `action`, in any folder.
//! 2. The rules of the operations: every file that no other layer names.
//! 3. The top-level `decide`, `takeover`, `plan`, `upkeep`, `messages` and `status`; `etcd/status` and `restore/status`.
//! 4. `observe`, `act` and `gauges`, in any folder.

mod act;
mod action;
mod adoption;
mod certificates;
mod decide;
mod desired;
mod encryption;
mod endpoint;
mod etcd;
mod gauges;
mod health;
mod messages;
mod observe;
mod observed;
mod ownership;
mod plan;
mod preflight;
mod resources;
mod restore;
mod rollout;
mod scaling;
mod snapshot_gate;
mod status;
mod takeover;
#[cfg(test)]
mod tests;
mod tunnel;
mod upkeep;

use std::sync::Arc;

use api::reasons::k0s_control_plane::reconciled;
use api::{K0sControlPlane, K0sControlPlaneStatus};
use cluster_api::names::LABEL_CLUSTER_NAME;
use cluster_api::{Cluster, Machine, MachinePool};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::ApiResource;
use reconcile::{
    Cache, Change, Condition, Context, Controller, Effect, Entry, FieldManager, Key, OptionalKind, Plan,
    Reconcile, Referred, Triggers,
};
use snapshot_client::Snapshots;
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use workload::keys::Keys;
use workload::{ConfigPushes, WorkloadClusters};

use action::Action;
use observed::kept::{Config, Infrastructure};
use observed::{FINALIZER, HealthCheck, Observed};
use resources::label::HEALTH_CHECKS;

/// The labels that the bootstrap provider gives to init locks.
const INIT_LOCKS: &str = "cluster.x-k8s.io/cluster-name,app.kubernetes.io/component=bootstrap";

struct ControlPlanes {
    context: Context,
    client: kube::Client,
    clusters: Cache<Cluster>,
    /// Of workers only the metadata is kept.
    machines: Cache<Option<Arc<Machine>>>,
    machine_pools: Cache<()>,
    /// MachineHealthChecks only lead to a warning, so the controller works without them.
    health_checks: OptionalKind<HealthCheck>,
    /// The configs' CRD comes with the bootstrap provider, which need not be installed.
    configs: Referred<Config>,
    infrastructure: Referred<Infrastructure>,
    /// The `spec.template` of templates for infrastructure machines.
    templates: Referred<serde_json::Value>,
    init_locks: Cache<()>,
    keys: Keys,
    secrets: Cache<workload::SecretFact>,
    rewrites: ::encryption::Rewrites,
    content: rollout::observe::Watches,
    snapshots: Snapshots,
    etcd_image: String,
    tunnels: tunnel::observe::Watches,
    checked: etcd::observe::joins::Checked,
    expiries: gauges::Expiries,
    pushes: ConfigPushes,
    monitors: ::health::Monitors,
    workloads: WorkloadClusters,
    wake: UnboundedSender<Key>,
}

/// Runs the controller until the context stops. The Jobs of a restore take etcdutl from `etcd_image`.
pub async fn run(context: Context, workloads: WorkloadClusters, concurrency: usize, etcd_image: String) {
    let primary = context.primary::<K0sControlPlane>();
    let (wake, woken) = unbounded_channel();
    let (keys, triggers) = Keys::new(&context, Triggers::new());
    let (snapshots, triggers) = Snapshots::for_control_planes(&context, &primary, triggers);
    let (tunnels, triggers) = tunnel::observe::Watches::new(&context, triggers);
    let (sources, triggers) = rollout::observe::Watches::new(&context, &primary, triggers);
    let controller = Arc::new(ControlPlanes {
        context: context.clone(),
        client: context.client().clone(),
        clusters: context.typed(""),
        machines: context.cache(ApiResource::erase::<Machine>(&()), "", observed::kept::machine),
        machine_pools: context.cache(ApiResource::erase::<MachinePool>(&()), "", reconcile::nothing),
        health_checks: OptionalKind::watch(&context, HEALTH_CHECKS, "", |it| Ok(HealthCheck::of(&it))),
        configs: Referred::new(&context, observed::kept::config),
        infrastructure: Referred::new(&context, observed::kept::infrastructure),
        templates: Referred::new(&context, observed::kept::template),
        init_locks: context.cache(ApiResource::erase::<ConfigMap>(&()), INIT_LOCKS, reconcile::nothing),
        keys,
        secrets: workload::secrets(&context),
        rewrites: ::encryption::Rewrites::default(),
        content: sources,
        snapshots,
        etcd_image,
        tunnels,
        checked: etcd::observe::joins::Checked::default(),
        expiries: gauges::Expiries::register(context.metrics()),
        pushes: ConfigPushes::default(),
        monitors: ::health::Monitors::new(&context, &workloads, wake.clone()),
        workloads,
        wake,
    });
    gauges::register(context.metrics(), &primary, &controller.machines);
    let (for_clusters, for_templates) = (primary.clone(), primary.clone());
    let (for_checks, all) = (primary.clone(), primary.clone());
    // Of workers it matters only whether there are any.
    let triggers = triggers
        .by(&controller.clusters, move |change| {
            let Key { namespace, name } = &change.key;
            let names = [name.as_str()].into_iter().chain(tunnel::rival_of(name));
            names.flat_map(|name| of_cluster(&for_clusters, namespace, name)).collect()
        })
        .owned(&controller.machines)
        .by(
            &controller.machines,
            by_label(&primary, |it| {
                it.before.is_none() || it.after.as_ref().is_none_or(|it| Option::is_some(&it.fact))
            }),
        )
        .by(&controller.machine_pools, by_label(&primary, |change| change.after.is_none()))
        .by(&controller.init_locks, by_label(&primary, |_| true))
        .by(&controller.secrets, by_label(&primary, encryption::observe::matters))
        .optional(
            &controller.health_checks,
            move |change| {
                let check = change.entry().filter(|_| change.differs(|it| it.fact.clone()));
                check.map_or_default(|it| of_cluster(&for_checks, &change.key.namespace, &it.fact.cluster))
            },
            move || all.all().iter().map(|entry| entry.key()).collect(),
        )
        .referred(&controller.configs, by_label(&primary, |_| true))
        .referred(&controller.infrastructure, by_label(&primary, |_| true))
        .referred(&controller.templates, move |change| {
            those(&for_templates, &change.key.namespace, |entry| {
                entry
                    .fact
                    .spec
                    .infrastructure_ref()
                    .is_some_and(|(template, _)| template.name == change.key.name)
            })
        })
        .signal(woken);
    reconcile::run(context, controller, primary, triggers, concurrency).await;
}

impl Controller for ControlPlanes {
    type Kind = K0sControlPlane;
    type Observed = Observed;
    type Status = K0sControlPlaneStatus;
    type Action = Action;

    const NAME: &'static str = "k0scontrolplane";
    const FIELD_MANAGER: FieldManager = FieldManager::new("k0smotron");
    const SUMMARY: api::kstatus::Summary = api::kstatus::CONTROL_PLANE;
    const FINALIZER: Option<&'static str> = Some(FINALIZER);
    const FAILURE_CONDITION: Option<&'static str> = Some(reconciled::TYPE);
    const REPORTS_SLOW_STEPS: bool = true;

    async fn observe(&self, reconcile: &Reconcile<K0sControlPlane>) -> anyhow::Result<Observed> {
        let (mut observed, facts) = Box::pin(observe::observe(self, reconcile)).await?;
        if let Some(facts) = &facts {
            Box::pin(observe::for_step(self, reconcile, &mut observed, (facts, &membership::decide(facts))))
                .await?;
        }
        self.expiries.set(&reconcile.key, &observed);
        Ok(observed)
    }

    fn plan(&self, observed: &Observed) -> Plan<K0sControlPlaneStatus, Action> {
        plan::plan(observed)
    }

    async fn act(
        &self,
        reconcile: &Reconcile<K0sControlPlane>,
        observed: &Observed,
        action: &Action,
    ) -> anyhow::Result<bool> {
        Box::pin(act::act(self, reconcile, observed, action)).await
    }

    async fn refused(
        &self,
        observed: &Observed,
        effect: &Effect<Action>,
        error: &kube::Error,
    ) -> Option<Condition> {
        tunnel::observe::refusal::refused(&self.client, observed, effect, error).await
    }

    fn forget(&self, key: &Key) {
        self.workloads.forget(key, &self.wake);
        self.checked.forget(key);
        self.expiries.forget(key);
        self.keys.forget(key);
        self.rewrites.forget(key);
        self.pushes.forget(key);
        self.monitors.forget(key);
    }
}

fn those(
    all: &Cache<K0sControlPlane>,
    namespace: &str,
    which: impl Fn(&Entry<K0sControlPlane>) -> bool,
) -> Vec<Key> {
    all.list(namespace, &[]).iter().filter(|entry| which(entry)).map(|entry| entry.key()).collect()
}

fn of_cluster(all: &Cache<K0sControlPlane>, namespace: &str, cluster: &str) -> Vec<Key> {
    those(all, namespace, |entry| cluster_api::cluster_name(&entry.fact.metadata) == Some(cluster))
}

/// A change that matters triggers the control plane of the Cluster whose label the object has.
fn by_label<F>(
    all: &Cache<K0sControlPlane>,
    matters: fn(&Change<F>) -> bool,
) -> impl Fn(&Change<F>) -> Vec<Key> + use<F> {
    let all = all.clone();
    move |change| match change.entry().and_then(|entry| entry.label(LABEL_CLUSTER_NAME)) {
        Some(cluster) if matters(change) => of_cluster(&all, &change.key.namespace, cluster),
        _ => Vec::new(),
    }
}

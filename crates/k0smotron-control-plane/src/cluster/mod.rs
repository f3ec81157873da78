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
mod database_in_pod;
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
mod hosted;
pub mod hosting;
pub mod inputs;
pub mod labels;
pub mod membership;
pub mod names;
mod not_taken_over;
pub mod objects;
pub mod observe;
pub mod plan;
mod prefixes;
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

use api::hosted::{DynamicConfigStatus, HostedClusterStatus};
use api::reasons::cluster::{control_plane_exposed, reconciled};
use api::{HostedCluster, JoinTokenRequest};
use jiff::Timestamp;
use reconcile::{
    Cache, Change, Condition, Context, Controller, Effect, FieldManager, Key, Plan, Reads, Reconcile,
    Triggers,
};
use tokio::sync::mpsc;
use workload::{PushFailure, References, WorkloadClusters};

use act::Action;
use facts::SecretFact;
use hosted::Hosted;
use hosting::{Hosting, HostingClusters, Problem};
use observe::Observed;
use routing::{Attempt, TLS_ROUTE};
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
    let Options { operator, workloads, concurrency } = options;
    let primary: Cache<HostedCluster> = context.primary();
    let (references, changed_references) = References::new(&context);
    let (kubeconfigs, changed_kubeconfigs) = References::new(&context);
    let management = Arc::new(Management {
        context: context.clone(),
        operator,
        clusters: primary.clone(),
        secrets: workload::secrets(&context),
        requests: context.typed(""),
        workloads,
        references,
        memory: Mutex::default(),
    });
    context.metrics().collect(expiry::Expiry(management.secrets.clone(), primary.clone()));
    let (wake, woken) = mpsc::unbounded_channel();
    let controller = Clusters {
        here: Arc::new(Hosted::here(&management, wake.clone())),
        elsewhere: HostingClusters::new(management, kubeconfigs, wake, concurrency),
    };
    let triggers = Triggers::new()
        .by(&primary, rivals(primary.clone()))
        .signal(woken)
        .signal(changed_references)
        .signal(changed_kubeconfigs);
    reconcile::run(context, Arc::new(controller), primary, triggers, concurrency).await;
}

/// The controller.
struct Clusters {
    here: Arc<Hosted>,
    elsewhere: HostingClusters,
}

/// What belongs to the management cluster or to this process, wherever pods run.
struct Management {
    context: Context,
    operator: Operator,
    clusters: Cache<HostedCluster>,
    secrets: Cache<SecretFact>,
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

/// The other clusters that want a host name which a cluster has taken or given up.
fn rivals(clusters: Cache<HostedCluster>) -> impl Fn(&Change<HostedCluster>) -> Vec<Key> {
    move |change| {
        let [before, after] = [&change.before, &change.after].map(|it| it.as_ref().map(|it| &it.fact));
        let hosts = routing::changed_hosts(before, after);
        let all = if hosts.is_empty() { Vec::new() } else { clusters.all() };
        let others = all.iter().filter(|entry| routing::wants_any(&entry.fact, &hosts));
        others.map(|entry| entry.key()).filter(|key| *key != change.key).collect()
    }
}

impl Controller for Clusters {
    type Kind = HostedCluster;
    /// The observation, and where it was made.
    type Observed = (Observed, Arc<Hosted>);
    type Status = HostedClusterStatus;
    type Action = Action;

    const NAME: &'static str = "cluster";
    const FIELD_MANAGER: FieldManager = FieldManager::OPERATOR;
    const FINALIZER: Option<&'static str> = Some("k0smotron.io/finalizer");
    const FAILURE_CONDITION: Option<&'static str> = Some(reconciled::TYPE);

    async fn observe(&self, reconcile: &Reconcile<HostedCluster>) -> anyhow::Result<Self::Observed> {
        let mut seen = observe::itself(&self.here, reconcile);
        let hosted = match self.elsewhere.of(reconcile).await? {
            Ok(hosted) => hosted.unwrap_or_else(|| self.here.clone()),
            Err(hosting) => {
                seen.hosting = hosting;
                return Ok((seen, self.here.clone()));
            }
        };
        let is_remote_deletion = seen.deleting && hosted.remote.is_some();
        let seen =
            match Box::pin(observe::observe(&hosted, &reconcile.in_cluster(&hosted.context), seen)).await {
                // It must end even if the root owner, which the cache lacks, cannot be read (H-57).
                Err(error) if is_remote_deletion && reconcile.reads == Reads::Cached => {
                    let hosting = Hosting::Unusable(Problem::Unreachable, format!("{error:#}"));
                    Observed { hosting, ..observe::itself(&self.here, reconcile) }
                }
                seen => seen?,
            };
        Ok((seen, hosted))
    }

    fn plan(&self, (observed, _): &Self::Observed) -> Plan<HostedClusterStatus, Action> {
        plan::plan(observed)
    }

    async fn act(
        &self,
        reconcile: &Reconcile<HostedCluster>,
        (observed, hosted): &Self::Observed,
        action: &Action,
    ) -> anyhow::Result<bool> {
        act::act(hosted, &reconcile.in_cluster(&hosted.context), observed, action).await
    }

    fn place<'a>((_, hosted): &'a Self::Observed, effect: &Effect<Action>) -> Option<&'a Context> {
        match effect {
            Effect::AddFinalizer | Effect::RemoveFinalizer => None,
            Effect::Delete { what, .. } | Effect::Patch { what, .. }
                if what.resource.group == "k0smotron.io" =>
            {
                None
            }
            _ => Some(&hosted.context),
        }
    }

    /// An object that the API server finds invalid means an error in the spec. A taken node port has a condition of its
    /// own, because users need not change the spec if the port becomes free again.
    async fn refused(
        &self,
        (observed, hosted): &Self::Observed,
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
        let refusal = hosted.remember_refusal(observed, status, sources).await.refusal?;
        if refusal.path == "spec.service" {
            let (type_, reason) = (control_plane_exposed::TYPE, control_plane_exposed::NODE_PORT_TAKEN);
            return Some(Condition::new(type_, false, reason, refusal.remedy));
        }
        Some(status::invalid_spec(observed, &[refusal]))
    }

    fn forget(&self, key: &Key) {
        let management = &self.here.management;
        management.memory.lock().unwrap_or_else(PoisonError::into_inner).remove(key);
        management.references.forget(key);
        self.elsewhere.forget(key);
    }
}

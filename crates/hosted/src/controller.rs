//! The controller of the kind `Cluster` of `k0smotron.io`: its watches and triggers.

use std::sync::{Arc, Mutex, PoisonError};

use api::HostedCluster;
use api::hosted::HostedClusterStatus;
use api::reasons::cluster::{control_plane_exposed, reconciled};
use reconcile::{
    Cache, Condition, Context, Controller, Effect, FieldManager, Key, Plan, Reads, Reconcile, Triggers,
};
use tokio::sync::mpsc;
use workload::{References, WorkloadClusters};

use crate::action::Action;
use crate::clients::hosted::Hosted;
use crate::clients::{Management, gauges, lookups};
use crate::desired::observe::trial;
use crate::desired::{Operator, validation};
use crate::endpoint::facts::routes::TLS_ROUTE;
use crate::hosting_cluster::client::HostingClusters;
use crate::hosting_cluster::facts::{Hosting, Problem};
use crate::observed::{Observed, labels};
use crate::resources::customise;
use crate::{act, observe, status};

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
    let (snapshots, triggers) =
        snapshot_client::Snapshots::for_control_planes(&context, &primary, Triggers::new());
    let (wake_for_health, changed_health) = mpsc::unbounded_channel();
    let management = Arc::new(Management {
        monitors: health::Monitors::new(&context, &workloads, wake_for_health),
        context: context.clone(),
        operator,
        clusters: primary.clone(),
        secrets: workload::secrets(&context),
        requests: context.typed(""),
        snapshots,
        workloads,
        references,
        rewrites: encryption::Rewrites::default(),
        memory: Mutex::default(),
    });
    gauges::register(context.metrics(), &primary, management.secrets.clone());
    gauges::register_space(context.metrics(), &management);
    let (wake, woken) = mpsc::unbounded_channel();
    let controller = Clusters {
        here: Arc::new(Hosted::here(&management, wake.clone())),
        elsewhere: HostingClusters::new(management, kubeconfigs, wake, concurrency),
    };
    let triggers = triggers
        .by(&primary, lookups::rivals(primary.clone()))
        .signal(woken)
        .signal(changed_health)
        .signal(changed_references)
        .signal(changed_kubeconfigs);
    reconcile::run(context, Arc::new(controller), primary, triggers, concurrency).await;
}

/// Makes the reads of a reconcile, until the observation has the spec to follow and all that depends on it.
async fn complete(
    hosted: &Hosted,
    reconcile: &Reconcile<HostedCluster>,
    mut observed: Observed,
) -> anyhow::Result<Observed> {
    let reader = observe::Reader { hosted, reconcile };
    if let Some(mut inquiry) = reader.begin(&mut observed).await? {
        while let Some(read) = inquiry.next(&mut observed) {
            reader.read(read, &mut observed, &mut inquiry.choice).await?;
        }
    }
    Ok(observed)
}

/// Whether an effect writes to the management cluster even if the pods run in a hosting cluster.
pub(crate) fn stays_in_management_cluster(observed: &Observed, effect: &Effect<Action>) -> bool {
    match effect {
        Effect::AddFinalizer | Effect::RemoveFinalizer => true,
        Effect::Create(object) => object.types.as_ref().is_some_and(|types| types.kind == "Snapshot"),
        Effect::Delete { what, .. } | Effect::Patch { what, .. } => {
            what.resource.group == "k0smotron.io"
                || (what.resource.kind == "Secret" && observed.names().is_in_management_cluster(&what.name))
        }
        _ => false,
    }
}

struct Clusters {
    here: Arc<Hosted>,
    elsewhere: HostingClusters,
}

impl Controller for Clusters {
    type Kind = HostedCluster;
    /// The observation, and where it was made.
    type Observed = (Observed, Arc<Hosted>);
    type Status = HostedClusterStatus;
    type Action = Action;

    const NAME: &'static str = "cluster";
    const FIELD_MANAGER: FieldManager = FieldManager::OPERATOR;
    const SUMMARY: api::kstatus::Summary = api::kstatus::HOSTED;
    const FINALIZER: Option<&'static str> = Some(labels::FINALIZER);
    const FAILURE_CONDITION: Option<&'static str> = Some(reconciled::TYPE);

    async fn observe(&self, reconcile: &Reconcile<HostedCluster>) -> anyhow::Result<Self::Observed> {
        let mut observed = observe::itself(&self.here, reconcile);
        let hosted = match self.elsewhere.of(reconcile).await? {
            Ok(hosted) => hosted.unwrap_or_else(|| self.here.clone()),
            Err(hosting) => {
                observed.hosting = hosting;
                return Ok((observed, self.here.clone()));
            }
        };
        let is_remote_deletion = observed.deleting && hosted.remote.is_some();
        let observed =
            match Box::pin(complete(&hosted, &reconcile.in_cluster(&hosted.context), observed)).await {
                // It must end even if the root owner, which the cache lacks, cannot be read (H-57).
                Err(error) if is_remote_deletion && reconcile.reads == Reads::Cached => {
                    let hosting = Hosting::Unusable(Problem::Unreachable, reconcile::for_users(&error));
                    Observed { hosting, ..observe::itself(&self.here, reconcile) }
                }
                observed => observed?,
            };
        Ok((observed, hosted))
    }

    fn plan(&self, (observed, _): &Self::Observed) -> Plan<HostedClusterStatus, Action> {
        crate::reconcile::plan(observed)
    }

    async fn act(
        &self,
        reconcile: &Reconcile<HostedCluster>,
        (observed, hosted): &Self::Observed,
        action: &Action,
    ) -> anyhow::Result<bool> {
        act::act(hosted, &reconcile.in_cluster(&hosted.context), observed, action).await
    }

    fn place<'a>((observed, hosted): &'a Self::Observed, effect: &Effect<Action>) -> Option<&'a Context> {
        (!stays_in_management_cluster(observed, effect)).then_some(&hosted.context)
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
            validation::desired(observed).ok().and_then(|desired| customise::sources(&desired, object));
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
        management.rewrites.forget(key);
        management.monitors.forget(key);
        self.elsewhere.forget(key);
    }
}

//! The JoinTokenRequest controller: issues a token with which a host joins a hosted control plane by hand.
//!
//! A token comes into being in three steps: its id is written to the status, the token is created in the workload
//! cluster, and its text is written to Secret `<name>`. After a crash between two of them the token with the recorded
//! id is found and used again, so each request leads to exactly one token (H-45).
//!
//! It watches JoinTokenRequests and what triggers them: the `k0smotron.io` Clusters that they name, and Secrets, namely
//! the one with the token and those with the CA and the kubeconfig of the Cluster.

mod act;
mod decide;
mod facts;
mod observe;
mod plan;
mod record;
mod status;
#[cfg(test)]
mod tests;
mod token;

use std::sync::Arc;

use api::reasons::join_token_request::join_token_secret_created;
use api::{HostedCluster, JoinTokenRequest, JoinTokenRequestStatus};
use reconcile::{Cache, Change, Context, Controller, Entry, FieldManager, Key, Plan, Reconcile, Triggers};
use workload::{SecretFact, WorkloadClusters};

pub(crate) use act::Action;
pub(crate) use observe::Observed;
pub(crate) use token::is_revoked;

/// Finalizer of a JoinTokenRequest, with the same name as in the Go implementation.
pub const FINALIZER: &str = "jointokenrequests.k0smotron.io/finalizer";
/// Annotation: the namespace of the Cluster, if it is not that of the request (H-47).
pub const NAMESPACE_ANNOTATION: &str = api::conversion::CLUSTER_NAMESPACE;

/// Settings of this controller.
#[derive(Clone, Debug)]
pub struct Options {
    /// The workload clusters of this process.
    pub workloads: WorkloadClusters,
    /// Reconciles at the same time.
    pub concurrency: usize,
    /// `--cross-namespace-grants`: a Cluster must allow requests from other namespaces (H-47).
    pub cross_namespace_grants: bool,
}

pub(crate) struct JoinTokens {
    client: kube::Client,
    workloads: WorkloadClusters,
    clusters: Cache<HostedCluster>,
    secrets: Cache<SecretFact>,
    cross_namespace_grants: bool,
}

impl Controller for JoinTokens {
    type Kind = JoinTokenRequest;
    type Observed = Observed;
    type Status = JoinTokenRequestStatus;
    type Action = Action;

    const NAME: &'static str = "jointokenrequest";
    const FIELD_MANAGER: FieldManager = FieldManager::OPERATOR;
    const SUMMARY: api::kstatus::Summary = api::kstatus::TOKEN;
    const FINALIZER: Option<&'static str> = Some(FINALIZER);
    const FAILURE_CONDITION: Option<&'static str> = Some(join_token_secret_created::TYPE);

    async fn observe(&self, reconcile: &Reconcile<JoinTokenRequest>) -> anyhow::Result<Observed> {
        observe::observe(self, reconcile).await
    }

    fn plan(&self, observed: &Observed) -> Plan<JoinTokenRequestStatus, Action> {
        plan::plan(observed)
    }

    async fn act(
        &self,
        reconcile: &Reconcile<JoinTokenRequest>,
        observed: &Observed,
        action: &Action,
    ) -> anyhow::Result<bool> {
        match action {
            Action::Issue => act::issue(self, reconcile, observed).await,
            Action::Revoke => act::revoke(self, observed).await,
        }
    }

    /// A Cluster of Cluster API has the name of its hosted control plane (H-44).
    /// Whether a Cluster in another namespace is paused must not be told to everybody who names it.
    fn cluster_of(&self, request: &JoinTokenRequest) -> Option<String> {
        let cluster = facts::cluster_key(request);
        (Some(cluster.namespace) == request.metadata.namespace).then_some(cluster.name)
    }
}

/// Runs the controller until the context stops.
pub async fn run(context: Context, options: Options) {
    let Options { workloads, concurrency, cross_namespace_grants } = options;
    let requests: Cache<JoinTokenRequest> = context.primary();
    let controller = JoinTokens {
        client: context.client().clone(),
        workloads,
        clusters: context.typed(""),
        secrets: workload::secrets(&context),
        cross_namespace_grants,
    };
    let triggers = Triggers::new()
        .owned(&controller.secrets)
        .by(&controller.clusters, of_cluster(requests.clone()))
        .by(&controller.secrets, of_secret(requests.clone()));
    reconcile::run(context, Arc::new(controller), requests, triggers, concurrency).await;
}

/// The requests that name a Cluster, and those that have a token for it.
fn of_cluster(requests: Cache<JoinTokenRequest>) -> impl Fn(&Change<HostedCluster>) -> Vec<Key> {
    move |change| {
        if !change.differs(facts::relevant) {
            return Vec::new();
        }
        matching(&requests, &[&change.key.to_string(), change.entry().map_or("", Entry::uid)])
    }
}

/// The requests for a Cluster whose CA or kubeconfig changed, and the request that has the name of the Secret: another
/// Secret of that name may have been in its way.
fn of_secret(requests: Cache<JoinTokenRequest>) -> impl Fn(&Change<SecretFact>) -> Vec<Key> {
    move |change| {
        let Key { namespace, name } = &change.key;
        let cluster = name.strip_suffix("-kubeconfig").or_else(|| name.strip_suffix("-ca"));
        let cluster = cluster.map(|cluster| Key::new(&**namespace, cluster));
        let mut keys = cluster.map_or_default(|cluster| matching(&requests, &[&cluster.to_string()]));
        keys.extend(requests.get(&change.key).map(|entry| entry.key()));
        keys
    }
}

/// The requests for Clusters, each given as `namespace/name` or by its uid.
fn matching(requests: &Cache<JoinTokenRequest>, clusters: &[&str]) -> Vec<Key> {
    let clusters_of = |request: &Entry<JoinTokenRequest>| {
        let issued_for = request.fact.status.as_ref().and_then(facts::issued_for).map(str::to_owned);
        issued_for.into_iter().chain([facts::cluster_key(&request.fact).to_string()]).collect()
    };
    requests.find(clusters_of, clusters).iter().map(|entry| entry.key()).collect()
}

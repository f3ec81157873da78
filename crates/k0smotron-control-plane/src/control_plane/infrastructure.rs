//! The infrastructure objects that Clusters refer to, of whatever provider.
//!
//! Which kinds there are is not known before a Cluster refers to one. Each kind is watched from then on, so that
//! reading its objects costs no request.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};

use cluster_api::cluster::ApiEndpoint;
use cluster_api::reference::ContractVersionedObjectReference;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::api::{ApiResource, DynamicObject};
use kube::core::GroupVersionKind;
use reconcile::{Cache, Change, Context, Entry, Key};
use serde::{Deserialize, Serialize};
use tokio::sync::{broadcast, mpsc};
use tokio_util::sync::CancellationToken;

/// What matters of an infrastructure object.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Infrastructure {
    /// Its endpoint, if it has one.
    pub endpoint: Option<ApiEndpoint>,
    /// Its `status.initialization.provisioned`.
    pub provisioned: bool,
}

/// What matters of a CRD that fulfils the contract of Cluster API.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Contract {
    kind: String,
    /// The version that fulfils it.
    version: String,
}

/// One cache for each kind that a Cluster has referred to.
pub struct InfrastructureCaches {
    context: Context,
    /// All CRDs.
    pub crds: Cache<Option<Contract>>,
    kinds: Mutex<HashMap<(String, String), Cache<Infrastructure>>>,
    sender: mpsc::UnboundedSender<(String, String)>,
}

fn resource(reference: &ContractVersionedObjectReference, version: &str) -> ApiResource {
    let gvk = GroupVersionKind::gvk(&reference.api_group, version, &reference.kind);
    ApiResource::from_gvk_with_plural(&gvk, &plural(&reference.kind))
}

/// Cluster API finds the CRD of a kind by this plural, so every provider uses it.
fn plural(kind: &str) -> String {
    format!("{}s", kind.to_lowercase())
}

/// The name of the CRD of a referenced kind.
pub fn crd_of(reference: &ContractVersionedObjectReference) -> String {
    format!("{}.{}", plural(&reference.kind), reference.api_group)
}

impl InfrastructureCaches {
    /// Watches nothing but CRDs yet. The receiver gets the namespace and the name of the Cluster when an infrastructure
    /// object changes.
    pub fn new(context: &Context) -> (Self, mpsc::UnboundedReceiver<(String, String)>) {
        let (sender, changes) = mpsc::unbounded_channel();
        let crds = context.cluster_cache(ApiResource::erase::<CustomResourceDefinition>(&()), "", contract);
        (Self { context: context.clone(), crds, kinds: Mutex::default(), sender }, changes)
    }

    /// The cache of a referenced kind; `None` while its CRD does not exist.
    pub fn cache(&self, reference: &ContractVersionedObjectReference) -> Option<Cache<Infrastructure>> {
        let name = (reference.api_group.clone(), reference.kind.clone());
        let mut kinds = self.kinds.lock().unwrap_or_else(PoisonError::into_inner);
        let Contract { kind, version } = self.crds.get(&Key::new("", crd_of(reference)))?.fact.clone()?;
        // The name of the CRD is in lower case, so users could otherwise start a watch for each spelling of a kind.
        if kind != reference.kind {
            return None;
        }
        if let Some(known) = kinds.get(&name) {
            if known.resource().version == version {
                return Some(known.clone());
            }
            // A new release of the provider may not serve the former version any more.
            self.context.end_cache(known);
        }
        let cache = self.context.cache(resource(reference, &version), "", infrastructure);
        kinds.insert(name, cache.clone());
        let (stop, changes, sender) = (self.context.stop().clone(), cache.subscribe(), self.sender.clone());
        // The subscription does not include objects that the cache had before.
        cache.all().iter().for_each(|entry| report(&sender, entry));
        self.context.spawn(report_changes(stop, changes, sender));
        Some(cache)
    }
}

async fn report_changes(
    stop: CancellationToken,
    mut changes: broadcast::Receiver<Change<Infrastructure>>,
    sender: mpsc::UnboundedSender<(String, String)>,
) {
    while let Some(change) = stop.run_until_cancelled(changes.recv()).await {
        let change = match change {
            Ok(change) => change,
            // A change that was missed is seen when the Cluster or the control plane changes next.
            Err(broadcast::error::RecvError::Lagged(_)) => continue,
            Err(broadcast::error::RecvError::Closed) => return,
        };
        if let Some(entry) = change.after.as_ref() {
            report(&sender, entry);
        }
    }
}

fn report(sender: &mpsc::UnboundedSender<(String, String)>, entry: &Entry<Infrastructure>) {
    if let Some(cluster) = entry.label(cluster_api::names::LABEL_CLUSTER_NAME) {
        // Sending fails only when the controller has ended.
        let _ = sender.send((entry.key().namespace, cluster.to_owned()));
    }
}

/// Triggers the control planes of each Cluster whose infrastructure object changed.
pub async fn forward(
    stop: CancellationToken,
    mut changes: mpsc::UnboundedReceiver<(String, String)>,
    trigger: mpsc::UnboundedSender<Key>,
    of_cluster: impl Fn(&str, &str) -> Vec<Key> + Send + 'static,
) {
    while let Some(Some((namespace, cluster))) = stop.run_until_cancelled(changes.recv()).await {
        for key in of_cluster(&namespace, &cluster) {
            if trigger.send(key).is_err() {
                return;
            }
        }
    }
}

#[allow(clippy::unnecessary_wraps, clippy::needless_pass_by_value)] // the signature that a cache needs
fn infrastructure(object: DynamicObject) -> anyhow::Result<Infrastructure> {
    let endpoint =
        serde_json::from_value::<ApiEndpoint>(object.data["spec"]["controlPlaneEndpoint"].clone()).ok();
    Ok(Infrastructure {
        endpoint: endpoint.filter(ApiEndpoint::is_set),
        provisioned: object.data["status"]["initialization"]["provisioned"] == true,
    })
}

/// CRDs list the versions that fulfil a contract in a label. Like Cluster API we prefer the newer contract.
#[allow(clippy::unnecessary_wraps)] // the signature that a cache needs
fn contract(crd: DynamicObject) -> anyhow::Result<Option<Contract>> {
    let labels = crd.metadata.labels.unwrap_or_default();
    let listed =
        ["cluster.x-k8s.io/v1beta2", "cluster.x-k8s.io/v1beta1"].iter().find_map(|key| labels.get(*key));
    let newest = |versions: &String| {
        let all = versions.split('_').max_by_key(|version| kube::core::Version::parse(version).priority());
        all.map(ToOwned::to_owned)
    };
    let kind = crd.data["spec"]["names"]["kind"].as_str().unwrap_or_default().to_owned();
    Ok(listed.and_then(newest).map(|version| Contract { kind, version }))
}

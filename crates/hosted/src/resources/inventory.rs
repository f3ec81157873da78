//! The generated objects, for lookup, preview, apply, status and pruning. Routes are apart, because their kinds and
//! their number depend on what is observed.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{ConfigMap, Secret, Service};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use kube::api::DynamicObject;
use reconcile::ObjectId;

use super::config::{self, Discovered};
use super::{etcd, konnectivity, manifests, monitoring, nats, policies, service};
use crate::certificates::facts::ETCD_CERTIFICATES;
use crate::desired::Desired;
use crate::observed::Observed;
use crate::observed::facts::Object;
use crate::observed::labels::{COMPONENT, Component};

/// A generated object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    Service,
    Ca,
    EtcdCertificate,
    DataRecord,
    Telemetry,
    Config,
    Monitoring,
    Policy,
    EtcdPolicy,
    MetricsClient,
    /// There are several, whose names end with a hash.
    ConfigRevision,
    WorkerProxy,
    Konnectivity,
    EtcdPeers,
    EtcdClients,
    EtcdMembers,
    Etcd,
    NatsPeers,
    NatsCertificate,
    ControlPlane,
    AcceptedSpec,
    Kubeconfig,
    Endpoint,
    Budget,
    EtcdBudget,
}

/// The kind of a generated object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Service,
    Secret,
    ConfigMap,
    StatefulSet,
    NetworkPolicy,
    PodDisruptionBudget,
}

/// A part in one cluster.
pub struct Item {
    pub part: Part,
    pub kind: Kind,
    pub name: String,
    pub is_needed: bool,
}

/// All parts in the order of their writes: what pods mount comes before their StatefulSet, and the spec is recorded
/// when all that has succeeded. The kubeconfig comes before any pruning, because it may name a former Service.
pub fn all(desired: &Desired<'_>) -> Vec<Item> {
    use Kind::{ConfigMap, NetworkPolicy, PodDisruptionBudget, Secret, Service, StatefulSet};

    let (names, spec) = (&desired.names, desired.spec);
    let (etcd, nats, policies) =
        (desired.runs_etcd(), desired.runs_nats(), spec.network_policies().is_some());
    let mut all = vec![(Part::Service, Service, desired.service_name(), true)];
    all.extend(
        desired.storage.cas().iter().map(|it| (Part::Ca, Secret, desired.certificate_secret(*it), true)),
    );
    all.extend(ETCD_CERTIFICATES.map(|it| (Part::EtcdCertificate, Secret, it.secret(desired), etcd)));
    all.extend([
        (Part::DataRecord, ConfigMap, names.data_record(), needs_data_record(spec)),
        (Part::Telemetry, ConfigMap, names.telemetry(), true),
        (Part::Config, ConfigMap, names.config(), true),
        (Part::Monitoring, ConfigMap, names.monitoring(), spec.is_monitored()),
        (Part::Policy, NetworkPolicy, names.control_plane(), policies),
        (Part::EtcdPolicy, NetworkPolicy, names.etcd(), policies && etcd),
        (Part::MetricsClient, Secret, names.metrics_client(), spec.is_monitored()),
        (Part::ConfigRevision, Secret, names.config_revision(""), true),
        (Part::WorkerProxy, Secret, names.worker_proxy(), spec.routing().is_some()),
        (Part::Konnectivity, ConfigMap, names.konnectivity(), konnectivity::is_needed(desired)),
        (Part::EtcdPeers, Service, names.etcd_peers(), etcd),
        (Part::EtcdClients, Service, names.etcd_clients(), etcd),
        (Part::EtcdMembers, ConfigMap, names.etcd_members(), etcd),
        (Part::Etcd, StatefulSet, names.etcd(), etcd),
        (Part::NatsPeers, Service, names.nats_peers(), nats),
        (Part::NatsCertificate, Secret, names.secret("nats"), nats && spec.effective_replicas() > 1),
        (Part::ControlPlane, StatefulSet, names.control_plane(), true),
        (Part::AcceptedSpec, Secret, names.accepted_spec(), true),
        (Part::Kubeconfig, Secret, names.secret("kubeconfig"), true),
        (Part::Endpoint, ConfigMap, names.endpoint(), true),
        (Part::Budget, PodDisruptionBudget, names.control_plane(), spec.has_budgets()),
        (Part::EtcdBudget, PodDisruptionBudget, names.etcd(), spec.has_budgets() && etcd),
    ]);
    all.into_iter().map(|(part, kind, name, is_needed)| Item { part, kind, name, is_needed }).collect()
}

/// Whether Snapshots are taken or restored. The record stays when that ends.
pub fn needs_data_record(spec: &api::HostedControlPlaneSpec) -> bool {
    (spec.backup.is_some() || spec.snapshot_to_restore().is_some()) && spec.backup_source().is_ok()
}

/// The generated objects that the spec needs.
pub fn needed(desired: &Desired<'_>) -> impl Iterator<Item = Item> + use<> {
    all(desired).into_iter().filter(|item| item.is_needed)
}

impl Item {
    /// Whether an object of its kind is this part.
    pub fn is(&self, object: &AnyObject) -> bool {
        if self.part == Part::ConfigRevision {
            return is_config_revision(object);
        }
        object.name == self.name
    }
}

/// Whether a Secret is a revision of the k0s configuration. A user's copy of one has its labels, but not such a name.
pub(crate) fn is_config_revision(secret: &AnyObject) -> bool {
    let hash = secret.name.rsplit('-').next().unwrap_or_default();
    secret.labels.get(COMPONENT).is_some_and(|it| it == Component::ClusterConfig.as_str())
        && secret.name.starts_with("kmc-")
        && hex::decode(hash).is_ok_and(|it| it.len() == config::REVISION_BYTES)
}

impl Part {
    /// The object, if it follows from the spec and the address of the API alone.
    pub fn build(self, desired: &Desired<'_>, discovered: Option<&Discovered<'_>>) -> Option<DynamicObject> {
        match self {
            Self::Service => Some(service::service(desired)),
            Self::Telemetry => Some(manifests::telemetry(desired)),
            Self::Config => Some(config::config_map(desired, discovered?)),
            Self::Monitoring => monitoring::config_map(desired, discovered?),
            Self::Policy => policies::of_control_plane(desired, discovered?.ports),
            Self::EtcdPolicy => policies::of_etcd(desired),
            Self::Konnectivity => konnectivity::agents(desired),
            Self::EtcdPeers => Some(etcd::peer_service(desired)),
            Self::EtcdClients => Some(etcd::client_service(desired)),
            Self::NatsPeers => Some(nats::service(desired)),
            Self::Endpoint => Some(manifests::endpoint(desired, discovered?.endpoint)),
            Self::Budget => policies::budget_of_control_plane(desired),
            Self::EtcdBudget => {
                policies::budget_of_etcd(desired, desired.spec.etcd_replicas().try_into().ok()?)
            }
            _ => None,
        }
    }
}

/// An observed object of any kind.
pub type AnyObject = Object<dyn Sync>;

impl Kind {
    pub const ALL: [Self; 6] = [
        Self::Service,
        Self::Secret,
        Self::ConfigMap,
        Self::StatefulSet,
        Self::NetworkPolicy,
        Self::PodDisruptionBudget,
    ];

    /// The observed objects of this kind, whoever owns them.
    pub fn observed(self, observed: &Observed) -> Vec<&AnyObject> {
        fn erased<'a, F: Sync + 'static>(all: impl IntoIterator<Item = &'a Object<F>>) -> Vec<&'a AnyObject> {
            all.into_iter().map(|object| object as &AnyObject).collect()
        }
        match self {
            Self::Service => erased(&observed.services),
            Self::Secret => erased(&observed.secrets),
            Self::ConfigMap => erased(&observed.config_maps),
            Self::StatefulSet => erased(observed.sets()),
            Self::NetworkPolicy => erased(&observed.policies),
            Self::PodDisruptionBudget => erased(&observed.budgets),
        }
    }

    /// The coordinates of the object of this name.
    pub fn id(self, namespace: &str, name: &str) -> ObjectId {
        match self {
            Self::Service => ObjectId::of::<Service>(namespace, name),
            Self::Secret => ObjectId::of::<Secret>(namespace, name),
            Self::ConfigMap => ObjectId::of::<ConfigMap>(namespace, name),
            Self::StatefulSet => ObjectId::of::<StatefulSet>(namespace, name),
            Self::NetworkPolicy => ObjectId::of::<NetworkPolicy>(namespace, name),
            Self::PodDisruptionBudget => ObjectId::of::<PodDisruptionBudget>(namespace, name),
        }
    }
}

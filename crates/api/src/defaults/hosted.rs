//! Effective values of the spec of hosted control planes.

use k8s_openapi::api::core::v1::{PersistentVolumeClaimSpec, VolumeResourceRequirements};
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use serde_json::Value;

use super::non_empty;
use crate::hosted::{
    EtcdStorage, ExternalEtcd, HostedControlPlaneSpec, Mount, NetworkPolicy, PortAllocation, ServiceType,
    StorageType, VolumeRequest,
};

/// Default image of k0s.
pub const K0S_IMAGE: &str = "quay.io/k0sproject/k0s";
/// Default version of k0s: the newest one that this release was tested with.
pub const K0S_VERSION: &str = "v1.36.3+k0s.2";
/// Default image of etcd.
pub const ETCD_IMAGE: &str = "quay.io/k0sproject/etcd:v3.7.1";
/// Default image of Prometheus.
pub const PROMETHEUS_IMAGE: &str = "quay.io/k0sproject/prometheus:v2.44.0";
/// Default image of the proxy in front of it, in Docker Hub.
pub const METRICS_PROXY_IMAGE: &str = "nginx:1.19.10";
/// The port of Prometheus in control plane pods.
pub const PROMETHEUS_PORT: u16 = 9090;
/// The port of the proxy in front of it.
pub const METRICS_PORT: u16 = 8090;
/// The port at which the replicas of NATS reach each other.
pub const NATS_PORT: u16 = 6222;
/// The largest number of etcd members, or of replicas with NATS. The configuration of each names all others.
pub const MOST_MEMBERS: i32 = 7;
/// The largest number of replicas of a StatefulSet. Its controller allocates memory for each before any quota applies.
pub const MOST_REPLICAS: i32 = 100;
/// Default port of the API.
pub const API_PORT: u16 = 30443;
/// Default port of konnectivity.
pub const KONNECTIVITY_PORT: u16 = 30132;
/// Default size of a volume.
pub const VOLUME_SIZE: &str = "1Gi";
/// Default size of a volume with the database, if its storage class cannot expand it. It holds 1.25 GiB of etcd.
pub const FIXED_VOLUME_SIZE: &str = "4Gi";
/// Default size up to which such a volume grows. It holds the 2 GiB of etcd's own quota.
pub const MAX_VOLUME_SIZE: &str = "7Gi";
/// Default schedule of the defragmentation of etcd.
pub const DEFRAG_SCHEDULE: &str = "0 12 * * *";
/// Default rule for it.
pub const DEFRAG_RULE: &str = "dbQuotaUsage > 0.8 || dbSize - dbSizeInUse > 200*1024*1024";
/// The placeholder that stored specs may have as data source of kine when there is none.
pub const KINE_PLACEHOLDER: &str = "__K0SMOTRON_KINE_DATASOURCE_URL_PLACEHOLDER__";
/// Seconds for which `storage.etcd.replicas` must have been smaller before a member is removed, so that an autoscaler
/// that changes its mind does not cost a member.
pub const ETCD_SCALE_DOWN_DELAY_SECONDS: i32 = 300;
/// Seconds after which a rollout without progress counts as stalled; longer than an image pull that succeeds takes.
pub const PROGRESS_DEADLINE_SECONDS: i32 = 600;

/// The port, unless it is unset or 0. Validation has already reported numbers that are no ports.
pub(super) fn port(desired: Option<i64>, default: u16) -> u16 {
    desired.and_then(|port| u16::try_from(port).ok()).filter(|port| *port > 0).unwrap_or(default)
}

/// Where the data of the control plane pods is stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PersistenceType<'a> {
    /// In an emptyDir, which is deleted with the pod.
    EmptyDir,
    /// In a directory of the node.
    HostPath(&'a str),
    /// In a PVC for each pod.
    Claim,
    /// A type that does not exist; validation reports it.
    Unknown(&'a str),
}

/// The database of kine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KineSource<'a> {
    /// The one whose address is in this Secret of the same namespace.
    Secret(&'a str),
    /// The one whose address is in the spec.
    Inline(&'a crate::Sensitive),
    /// SQLite on the data volume.
    Sqlite,
}

/// What stores the state of a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Backend<'a> {
    /// etcd in pods that the manager runs.
    Members,
    /// An etcd of somebody else.
    ExternalEtcd(&'a ExternalEtcd),
    /// kine with a data source.
    DataSource,
    /// kine with sqlite on the data volume.
    Sqlite,
    /// kine with NATS in the control plane pods.
    Nats,
}

impl ExternalEtcd {
    /// The Secret with the client certificate.
    pub fn secret(&self) -> Option<&str> {
        non_empty(self.secret_name.as_ref())
    }

    /// The prefix of the keys of this cluster. The default has the namespace, because teams choose the same names.
    pub fn prefix_of(&self, namespace: &str, name: &str) -> String {
        non_empty(self.prefix.as_ref()).map_or_else(|| format!("{namespace}/{name}"), str::to_owned)
    }
}

impl HostedControlPlaneSpec {
    /// Number of control plane pods; a stored 0 means 1.
    pub fn effective_replicas(&self) -> i32 {
        self.replicas.filter(|replicas| *replicas > 0).unwrap_or(1)
    }

    /// The image that the user chose, if it is not the default one (H-1).
    pub fn own_image(&self) -> Option<&str> {
        non_empty(self.image.as_ref()).filter(|image| *image != K0S_IMAGE)
    }

    /// The version that the user chose.
    pub fn desired_version(&self) -> Option<&str> {
        non_empty(self.version.as_ref())
    }

    /// The external address that the user chose.
    pub fn pinned_address(&self) -> Option<&str> {
        non_empty(self.external_address.as_ref())
    }

    /// The ServiceAccount of the pods.
    pub fn desired_service_account(&self) -> Option<&str> {
        non_empty(self.service_account.as_ref())
    }

    /// Type of the Service.
    pub fn service_type(&self) -> ServiceType {
        self.service.as_ref().and_then(|service| service.type_).unwrap_or_default()
    }

    /// Port of the API.
    pub fn api_port(&self) -> u16 {
        port(self.service.as_ref().and_then(|service| service.api_port), API_PORT)
    }

    /// Port of konnectivity.
    pub fn konnectivity_port(&self) -> u16 {
        port(self.service.as_ref().and_then(|service| service.konnectivity_port), KONNECTIVITY_PORT)
    }

    /// Who chooses node ports.
    pub fn port_allocation(&self) -> PortAllocation {
        self.service.as_ref().and_then(|service| service.port_allocation).unwrap_or_default()
    }

    /// Type of storage.
    pub fn storage_type(&self) -> StorageType {
        self.storage.as_ref().and_then(|storage| storage.type_).unwrap_or_default()
    }

    /// What stores the state of the cluster.
    pub fn backend(&self) -> Backend<'_> {
        match self.storage_type() {
            StorageType::Etcd => self
                .etcd()
                .and_then(|etcd| etcd.external.as_ref())
                .map_or(Backend::Members, Backend::ExternalEtcd),
            StorageType::Kine if self.kine_source() == KineSource::Sqlite => Backend::Sqlite,
            StorageType::Kine => Backend::DataSource,
            StorageType::Nats => Backend::Nats,
        }
    }

    /// The Secret with the kubeconfig of the cluster in which the pods run, unless that is the management cluster.
    pub fn hosting_kubeconfig(&self) -> Option<&crate::hosted::KubeconfigRef> {
        self.remote_host_cluster.as_ref()?.kubeconfig_ref.as_ref()
    }

    /// What hibernation would do to the data, unless that is safe.
    pub fn loss_by_hibernation(&self) -> Option<&'static str> {
        let ends_with_pod = |it: &Mount| it.covers_sqlite() && !it.outlives_its_pod();
        match (self.backend(), self.persistence_type()) {
            (Backend::Sqlite, PersistenceType::Claim) if self.mounts.iter().any(ends_with_pod) => {
                Some("would delete the data, which is in sqlite on a mount that ends with its pod")
            }
            (Backend::Sqlite, PersistenceType::EmptyDir) => {
                Some("would delete the data, which is in sqlite on an emptyDir")
            }
            (Backend::Sqlite, PersistenceType::HostPath(_)) => {
                Some("could wake the cluster on another node, without its data in sqlite on a hostPath")
            }
            _ => None,
        }
    }

    /// Whether the cluster should have no pods.
    pub fn hibernates(&self) -> bool {
        self.hibernate == Some(true)
    }

    /// Whether a single replica gets a second one while it restarts.
    pub fn surges(&self) -> bool {
        self.effective_replicas() == 1
            && self.rollout.as_ref().and_then(|rollout| rollout.surge) == Some(true)
    }

    /// Whether PodDisruptionBudgets are created where they help.
    pub fn has_budgets(&self) -> bool {
        self.pod_disruption_budget.as_ref().and_then(|budget| budget.enabled) != Some(false)
    }

    /// If metrics are collected: the images of Prometheus and of its proxy that the user chose (H-1).
    pub fn monitoring_images(&self) -> Option<[Option<&str>; 2]> {
        let monitoring = self.monitoring.as_ref().filter(|monitoring| monitoring.enabled)?;
        Some([
            non_empty(monitoring.prometheus_image.as_ref()).filter(|image| *image != PROMETHEUS_IMAGE),
            non_empty(monitoring.proxy_image.as_ref()).filter(|image| *image != METRICS_PROXY_IMAGE),
        ])
    }

    /// Whether metrics are collected.
    pub fn is_monitored(&self) -> bool {
        self.monitoring_images().is_some()
    }

    /// The settings of the NetworkPolicies, if they are created.
    pub fn network_policies(&self) -> Option<&NetworkPolicy> {
        self.network_policy.as_ref().filter(|policy| policy.enabled == Some(true))
    }

    /// Schedule and rule of the defragmentation, if it is enabled.
    pub fn defragmentation(&self) -> Option<(&str, &str)> {
        let job = self.etcd()?.defrag_job.as_ref().filter(|job| job.enabled == Some(true))?;
        let schedule = non_empty(job.schedule.as_ref()).unwrap_or(DEFRAG_SCHEDULE);
        Some((schedule, non_empty(job.rule.as_ref()).unwrap_or(DEFRAG_RULE)))
    }

    /// The times of that schedule.
    pub fn defragmentation_times(&self) -> Option<Result<crate::Schedule, cluster_api::ValidationError>> {
        let zone = self.etcd()?.defrag_job.as_ref()?.time_zone.as_deref();
        Some(crate::Schedule::read("spec.storage.etcd.defragJob", self.defragmentation()?.0, zone))
    }

    /// Size and storage class of each NATS volume.
    pub fn nats_volume(&self) -> (Quantity, Option<&str>) {
        volume(self.nats_persistence())
    }

    /// The size of each NATS volume, if the spec has one.
    pub fn own_nats_volume_size(&self) -> Option<&str> {
        size(self.nats_persistence())
    }

    fn nats_persistence(&self) -> Option<&VolumeRequest> {
        self.storage.as_ref()?.nats.as_ref()?.persistence.as_ref()
    }

    /// Settings of etcd, if any are written.
    pub fn etcd(&self) -> Option<&EtcdStorage> {
        self.storage.as_ref().and_then(|storage| storage.etcd.as_ref())
    }

    /// The etcd image that the user chose, if it is not the default one (H-1).
    pub fn own_etcd_image(&self) -> Option<&str> {
        non_empty(self.etcd()?.image.as_ref()).filter(|image| *image != ETCD_IMAGE)
    }

    /// Number of etcd members: `storage.etcd.replicas`, else 1 for one control plane replica, else the number of
    /// replicas, rounded up to an odd number.
    pub fn etcd_replicas(&self) -> i32 {
        let written = self.etcd().and_then(|etcd| etcd.replicas).filter(|replicas| *replicas > 0);
        written.unwrap_or(self.effective_replicas() | 1).min(MOST_MEMBERS)
    }

    /// Size and storage class of each etcd volume; a stored size of 0 means unset.
    pub fn etcd_volume(&self) -> (Quantity, Option<&str>) {
        volume(self.etcd().and_then(|etcd| etcd.persistence.as_ref()))
    }

    /// Whether the spec has patches or pod templates.
    pub fn is_customised(&self) -> bool {
        !self.patches.is_empty()
            || self.pod_template.is_some()
            || self.etcd().is_some_and(|etcd| etcd.pod_template.is_some())
    }

    /// The pull secrets of the control plane pods.
    pub fn pull_secrets(&self) -> Option<&Value> {
        self.pod_template.as_ref()?.pull_secrets()
    }

    /// The pull secrets of the etcd pods: their own, else those of the control plane pods.
    pub fn etcd_pull_secrets(&self) -> Option<&Value> {
        self.etcd().and_then(|etcd| etcd.pod_template.as_ref()?.pull_secrets()).or(self.pull_secrets())
    }

    /// The size of each etcd volume, if the spec has one.
    pub fn own_etcd_volume_size(&self) -> Option<&str> {
        size(self.etcd()?.persistence.as_ref())
    }

    /// Seconds for which a smaller number of members must have been set before a member is removed.
    pub fn etcd_scale_down_delay_seconds(&self) -> i32 {
        self.etcd().and_then(|etcd| etcd.scale_down_delay_seconds).unwrap_or(ETCD_SCALE_DOWN_DELAY_SECONDS)
    }

    /// Whether the PVCs of etcd are deleted together with the object.
    pub fn auto_delete_etcd_claims(&self) -> bool {
        self.etcd().and_then(|etcd| etcd.auto_delete_pvcs).unwrap_or_default()
    }

    /// Whether the PVCs of the data volume are deleted together with the object.
    pub fn auto_delete_claims(&self) -> bool {
        self.persistence.as_ref().and_then(|persistence| persistence.auto_delete_pvcs).unwrap_or_default()
    }

    /// The type of the data volume. If the spec has none, this is the type for a new cluster without a time to live; that of an
    /// existing cluster shows only in its StatefulSet (H-152).
    pub fn persistence_type(&self) -> PersistenceType<'_> {
        let holds_sqlite = self.backend() == Backend::Sqlite && !self.mounts_the_database();
        let default = if holds_sqlite { PersistenceType::Claim } else { PersistenceType::EmptyDir };
        self.own_persistence_type().unwrap_or(default)
    }

    /// The type of the data volume, if the spec has one.
    pub fn own_persistence_type(&self) -> Option<PersistenceType<'_>> {
        let persistence = self.persistence.as_ref()?;
        Some(match non_empty(persistence.type_.as_ref())? {
            "emptyDir" => PersistenceType::EmptyDir,
            "hostPath" => PersistenceType::HostPath(persistence.host_path.as_deref().unwrap_or_default()),
            "pvc" => PersistenceType::Claim,
            other => PersistenceType::Unknown(other),
        })
    }

    /// Whether an item of `spec.mounts` covers the folder of sqlite.
    pub fn mounts_the_database(&self) -> bool {
        self.mounts.iter().any(Mount::covers_sqlite)
    }

    /// The spec of the PVC for the data volume, if the user has written one.
    pub fn own_data_claim(&self) -> Option<&PersistentVolumeClaimSpec> {
        self.persistence.as_ref()?.persistent_volume_claim.as_ref()?.spec.as_ref()
    }

    /// The spec of the PVC for a data volume of type `pvc`.
    pub fn data_claim(&self) -> PersistentVolumeClaimSpec {
        self.own_data_claim().cloned().unwrap_or_else(|| PersistentVolumeClaimSpec {
            access_modes: Some(vec!["ReadWriteOnce".to_owned()]),
            resources: Some(VolumeResourceRequirements {
                requests: Some([("storage".to_owned(), Quantity(VOLUME_SIZE.to_owned()))].into()),
                limits: None,
            }),
            ..PersistentVolumeClaimSpec::default()
        })
    }

    /// The database of kine. The placeholder in stored specs means none.
    pub fn kine_source(&self) -> KineSource<'_> {
        let kine = self.storage.as_ref().and_then(|storage| storage.kine.as_ref());
        let secret = kine.and_then(|kine| non_empty(kine.data_source_secret_name.as_ref()));
        let inline = kine.and_then(|kine| kine.data_source_url.as_ref());
        match (secret, inline.filter(|url| !url.is_empty() && ***url != *KINE_PLACEHOLDER)) {
            (Some(secret), _) => KineSource::Secret(secret),
            (None, Some(url)) => KineSource::Inline(url),
            (None, None) => KineSource::Sqlite,
        }
    }

    /// An error if the spec has a data source that its storage type ignores.
    pub fn ignored_data_source(&self) -> Option<cluster_api::ValidationError> {
        (self.storage_type() != StorageType::Kine && self.kine_source() != KineSource::Sqlite).then(|| {
            let remedy = "has a data source, which only storage.type kine uses; remove the data source, or create \
                          the cluster again with that type";
            cluster_api::ValidationError::new("spec.storage.kine", "", remedy)
        })
    }

    /// Seconds after which a rollout without progress counts as stalled.
    pub fn progress_deadline_seconds(&self) -> i32 {
        self.rollout
            .as_ref()
            .and_then(|rollout| rollout.progress_deadline_seconds)
            .unwrap_or(PROGRESS_DEADLINE_SECONDS)
    }

    /// Days for which the client certificate of the kubeconfig is valid.
    pub fn kubeconfig_validity_days(&self) -> i32 {
        self.kubeconfig.as_ref().and_then(|kubeconfig| kubeconfig.validity_days).unwrap_or(365)
    }

    /// User name in the kubeconfig.
    pub fn kubeconfig_user(&self) -> &str {
        self.kubeconfig
            .as_ref()
            .and_then(|kubeconfig| non_empty(kubeconfig.user.as_ref()))
            .unwrap_or("kubernetes-admin")
    }

    /// The groups of the user in the kubeconfig.
    pub fn kubeconfig_groups(&self) -> Vec<String> {
        self.kubeconfig
            .as_ref()
            .and_then(|kubeconfig| kubeconfig.groups.clone())
            .unwrap_or_else(|| vec!["system:masters".to_owned()])
    }

    /// The Secret with the certificate for a purpose: the one that the user named, else `<name>-<purpose>` (H-9).
    pub fn certificate_secret(&self, name: &str, purpose: crate::hosted::CertificateType) -> String {
        self.own_certificate_secret(purpose)
            .map_or_else(|| format!("{name}-{}", purpose.as_str()), ToOwned::to_owned)
    }

    /// The Secret that the user named in `certificateRefs` for a purpose.
    pub(crate) fn own_certificate_secret(&self, purpose: crate::hosted::CertificateType) -> Option<&str> {
        let reference = self.certificate_refs.iter().find(|reference| reference.type_ == purpose)?;
        non_empty(reference.name.as_ref())
    }

    /// Whether JoinTokenRequests of another namespace are served (H-47).
    pub fn grants_tokens_to(&self, namespace: &str) -> bool {
        self.join_token_requests.as_ref().is_some_and(|grants| {
            grants.allowed_namespaces.iter().any(|allowed| allowed == "*" || allowed == namespace)
        })
    }
}

fn size(request: Option<&VolumeRequest>) -> Option<&str> {
    non_empty(request?.size.as_ref().map(|size| &size.0)).filter(|size| *size != "0")
}

fn volume(request: Option<&VolumeRequest>) -> (Quantity, Option<&str>) {
    let class = request.and_then(|request| non_empty(request.storage_class.as_ref()));
    (Quantity(size(request).unwrap_or(VOLUME_SIZE).to_owned()), class)
}

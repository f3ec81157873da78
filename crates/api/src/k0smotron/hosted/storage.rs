//! Where a hosted control plane stores the state of its cluster.

use k8s_openapi::{api::core::v1::ResourceRequirements, apimachinery::pkg::api::resource::Quantity};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::PodTemplate;
use crate::{Sensitive, cel, decode};

/// Where the state of the cluster is stored.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Storage {
    /// `etcd` (default): etcd in separate pods, or one that exists. `kine`: an SQL database, a NATS server, or sqlite on
    /// the data volume. `nats`: NATS in the control plane pods, whose number is then fixed. Cannot be changed later.
    #[serde(rename = "type", default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = "etcd"))]
    pub type_: Option<StorageType>,
    /// Settings of etcd.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = {"image": "quay.io/k0sproject/etcd:v3.7.1", "persistence": {}}))]
    pub etcd: Option<EtcdStorage>,
    /// Settings of kine. Without a data source it uses sqlite on the data volume, which allows one replica only.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kine: Option<KineStorage>,
    /// Settings of NATS.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub nats: Option<NatsStorage>,
}

/// Type of storage. An empty string, which older objects may have, means `etcd`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum StorageType {
    /// etcd in separate pods.
    #[default]
    #[serde(alias = "")]
    Etcd,
    /// kine: an SQL database, or sqlite on the data volume.
    Kine,
    /// NATS in the control plane pods.
    Nats,
}

/// Settings of etcd.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = cel::etcd)]
pub struct EtcdStorage {
    /// Image of etcd, with a tag. It must contain `sh`, `etcd` and `etcdctl`. A change restarts the members one at a
    /// time. Default `quay.io/k0sproject/etcd:v3.7.1`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = "quay.io/k0sproject/etcd:v3.7.1"))]
    pub image: Option<String>,
    /// Additional arguments of etcd.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub args: Vec<String>,
    /// The volume of each member.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub persistence: Option<VolumeRequest>,
    /// Whether the PVCs are deleted together with this object. Default false: they stay.
    #[serde(rename = "autoDeletePVCs", default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = false))]
    pub auto_delete_pvcs: Option<bool>,
    /// Defragments the members regularly. The manager does that itself, one member at a time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub defrag_job: Option<DefragJob>,
    /// Resources of the container `etcd`.
    #[serde(default, deserialize_with = "decode::quantities", skip_serializing_if = "Option::is_none")]
    pub resources: Option<ResourceRequirements>,
    /// Number of members: 1, 3, 5 or 7. Default: 1 for one control plane replica, otherwise the number of replicas,
    /// rounded up to an odd number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 7))]
    pub replicas: Option<i32>,
    /// Seconds for which a smaller number of members must have been wanted before a member is removed. Default 300.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub scale_down_delay_seconds: Option<i32>,
    /// Part of a pod template that is merged into the etcd pods. The default of its `spec.imagePullSecrets` is
    /// that of the control plane pods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pod_template: Option<PodTemplate>,
    /// An etcd that exists, instead of one in pods. The other settings of etcd have no effect then. Cannot be added or
    /// removed later.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external: Option<ExternalEtcd>,
}

/// An etcd that somebody else runs. The data stays there when this object is deleted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = cel::external_etcd)]
pub struct ExternalEtcd {
    /// URLs of its members, such as `https://etcd.example.com:2379`. When they change, at least one must stay.
    #[schemars(length(min = 1, max = 16), inner(length(max = 280)))]
    pub endpoints: Vec<String>,
    /// Secret in the same namespace with the keys `ca.crt`, `tls.crt` and `tls.key`. Required with `https`. When it
    /// changes, the pods restart one at a time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret_name: Option<String>,
    /// Prefix of all keys of this cluster, which no other cluster may use. Default `<namespace>/<name>`. Cannot be
    /// changed later. A new cluster takes over the keys that a deleted one has left there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 256))]
    pub prefix: Option<String>,
}

/// Size and storage class of a volume.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct VolumeRequest {
    /// Storage class. Default: the default class of the cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub storage_class: Option<String>,
    /// Size. Volumes that exist grow if their storage class allows it, and never shrink. Default `1Gi`; for etcd `4Gi` if the
    /// class cannot expand volumes.
    #[serde(default, deserialize_with = "decode::quantity", skip_serializing_if = "Option::is_none")]
    pub size: Option<Quantity>,
    /// The volumes of etcd double by themselves, up to this size, whenever the database has used half of its space. Default `7Gi`.
    /// Members then restart one at a time. Their storage class must allow expansion. Has no effect for NATS.
    #[serde(default, deserialize_with = "decode::quantity", skip_serializing_if = "Option::is_none")]
    pub max_size: Option<Quantity>,
}

/// Regular defragmentation of etcd.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct DefragJob {
    /// Whether it is enabled. Default false.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = false))]
    pub enabled: Option<bool>,
    /// When it runs, as for a CronJob. Each cluster adds a fixed delay of less than an hour. Default `0 12 * * *`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = "0 12 * * *"))]
    pub schedule: Option<String>,
    /// The time zone of `schedule`, such as `Europe/Oslo`. Default UTC.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
    /// A member is defragmented if this expression is true for it. It may use `dbSize`, `dbSizeInUse`, `dbSizeFree`,
    /// `dbQuota` and `dbQuotaUsage`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = "dbQuotaUsage > 0.8 || dbSize - dbSizeInUse > 200*1024*1024"))]
    pub rule: Option<String>,
    /// Has no effect, because no Job runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = "ghcr.io/ahrtr/etcd-defrag:v0.16.0"))]
    pub image: Option<String>,
}

/// Settings of kine.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct KineStorage {
    /// Address of the database, with user and password. `dataSourceSecretName` is safer, because everybody who may
    /// read this object can read the password.
    #[serde(rename = "dataSourceURL", default, skip_serializing_if = "Option::is_none")]
    pub data_source_url: Option<Sensitive>,
    /// Secret in the same namespace whose key `K0SMOTRON_KINE_DATASOURCE_URL` contains the address of the database.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data_source_secret_name: Option<String>,
}

/// Settings of NATS.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct NatsStorage {
    /// The volume of each replica.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub persistence: Option<VolumeRequest>,
}

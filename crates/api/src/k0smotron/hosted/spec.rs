//! The spec that the `k0smotron.io` Cluster, K0smotronControlPlane and its template share.

use k8s_openapi::api::core::v1::{ResourceRequirements, TopologySpreadConstraint, Volume};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    Gateway, Ingress, Monitoring, Mount, NetworkPolicy, Patch, Persistence, PodDisruptionBudget, PodSecurity,
    PodTemplate, Rollout, ServiceSpec, Storage,
};
use crate::backup::{Backup, Restore};
use crate::security::{Audit, SecretsEncryption};
use crate::{FreeForm, cel, decode, shared::LabelsAndAnnotations};

/// Desired state of a hosted control plane.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(transform = cel::hosted_spec)]
pub struct HostedControlPlaneSpec {
    /// Number of control plane pods. Default 1. With storage `kine` more than 1 requires a data source, because each
    /// pod would otherwise have its own database. For the number of etcd members see `storage.etcd.replicas`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = 1))]
    pub replicas: Option<i32>,
    /// Image of k0s without a tag; the tag is made from `version`. It may end with a digest (`@sha256:...`), which
    /// must then change together with `version`. Default `quay.io/k0sproject/k0s`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = "quay.io/k0sproject/k0s"))]
    pub image: Option<String>,
    /// Version of k0s, e.g. `v1.34.1+k0s.0` or `v1.34.1-k0s.0`. If empty, a running control plane keeps its version,
    /// and a new one gets the newest version that this release was tested with. A change restarts the pods one at a
    /// time. Upgrades must not skip a minor version, and downgrades are not supported.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// ServiceAccount of the control plane and etcd pods, in the same namespace. Its token is not mounted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service_account: Option<String>,
    /// Host name or IP address at which workers and users reach the API. If empty, it is determined from the Service.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external_address: Option<String>,
    /// Runs the pods in another cluster, in the namespace of the same name. It cannot be added or removed later.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remote_host_cluster: Option<RemoteHostCluster>,
    /// The Service in front of the control plane pods. Default: type `ClusterIP` with the ports 30443 and 30132.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = {"apiPort": 30443, "konnectivityPort": 30132, "type": "ClusterIP"}))]
    pub service: Option<ServiceSpec>,
    /// Access to the API through an Ingress that passes TLS through. Cannot be combined with `gateway`. Needs k0s
    /// v1.34.1 or newer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ingress: Option<Ingress>,
    /// Access to the API through TLSRoutes of the Gateway API. Cannot be combined with `ingress`. Needs k0s v1.34.1
    /// or newer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gateway: Option<Gateway>,
    /// The data volume of the control plane pods. Default: a PVC if it holds sqlite and the cluster has no time to
    /// live, and otherwise an emptyDir, whose data is lost when the pod is deleted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub persistence: Option<Persistence>,
    /// Where the state of the cluster is stored. Default: etcd in separate pods. The type cannot be changed later.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub storage: Option<Storage>,
    /// A k0s ClusterConfig, or part of one. It is merged with generated values (addresses, storage, ports). Changes
    /// of what k0s reads only at startup (`api`, `storage`, `konnectivity`, parts of `network`) restart the pods;
    /// other changes are applied in the running cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub k0s_config: Option<FreeForm>,
    /// Secrets with your own CAs. CAs that are not listed here are generated.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub certificate_refs: Vec<CertificateRef>,
    /// Volumes with manifests that k0s applies in the cluster. They are mounted at `/var/lib/k0s/manifests/<name>`.
    #[serde(default, deserialize_with = "decode::quantities", skip_serializing_if = "Vec::is_empty")]
    pub manifests: Vec<Volume>,
    /// Additional volumes of the control plane pods. A changed ConfigMap or Secret restarts no pod, and the API server
    /// reads most files only when it starts, so set the annotation `k0smotron.io/restart-at` afterwards. For an audit
    /// policy, use `audit`.
    #[serde(default, deserialize_with = "decode::quantities", skip_serializing_if = "Vec::is_empty")]
    pub mounts: Vec<Mount>,
    /// Additional flags of `k0s controller`. Each item is split into words as a shell does it, but nothing is
    /// expanded.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub control_plane_flags: Vec<String>,
    /// Collects metrics of API server, scheduler, controller manager and etcd in sidecars, and serves them on port 8090.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub monitoring: Option<Monitoring>,
    /// Constraints for spreading control plane and etcd pods. Even without any, pods are spread over zones and nodes
    /// if possible. One without a `labelSelector` counts the pods of the same StatefulSet.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub topology_spread_constraints: Vec<TopologySpreadConstraint>,
    /// Resources of the container `controller`.
    #[serde(default, deserialize_with = "decode::quantities", skip_serializing_if = "Option::is_none")]
    pub resources: Option<ResourceRequirements>,
    /// Labels and annotations of the Secret `<name>-kubeconfig`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kubeconfig_secret_metadata: Option<LabelsAndAnnotations>,
    /// Patches for generated objects. They are applied last, in this order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub patches: Vec<Patch>,
    /// Part of a pod template that is merged into the control plane pods: priority class, affinity, tolerations, node
    /// selector, security context, pull secrets, sidecars.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pod_template: Option<PodTemplate>,
    /// The Pod Security level that all pods and Jobs pass. `Restricted` runs them as one user that is not root: the one
    /// that OpenShift assigns to the namespace, or else 65532. It needs k0s 1.36 or later, the image with shared binaries,
    /// and volumes that honour `fsGroup`. A change restarts the pods. Default `Baseline`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pod_security: Option<PodSecurity>,
    /// PodDisruptionBudgets for control plane and etcd pods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pod_disruption_budget: Option<PodDisruptionBudget>,
    /// NetworkPolicies that limit who connects to control plane and etcd pods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub network_policy: Option<NetworkPolicy>,
    /// How changes reach the pods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rollout: Option<Rollout>,
    /// Scales all pods to zero. Data, address and CAs stay. Not possible with sqlite on an emptyDir. Default false.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hibernate: Option<bool>,
    /// Encrypted snapshots of the database in S3. A change restarts nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup: Option<Backup>,
    /// The Snapshot from which a new cluster starts. A cluster that has served is restored only after the annotation
    /// `k0smotron.io/reinitialize` is set to the value that the condition `Restoring` shows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restore: Option<Restore>,
    /// Audit log, printed by the container `audit`. A change restarts the pods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub audit: Option<Audit>,
    /// Encrypts the cluster's Secrets at rest, with keys in the Secret `<cluster>-encryption`. It cannot be removed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secrets_encryption: Option<SecretsEncryption>,
    /// Which JoinTokenRequests of other namespaces get a token for this cluster. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub join_token_requests: Option<JoinTokenGrants>,
    /// The user in the generated kubeconfig.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kubeconfig: Option<KubeconfigSpec>,
}

/// Another cluster in which the pods run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RemoteHostCluster {
    /// The Secret with the kubeconfig of that cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kubeconfig_ref: Option<KubeconfigRef>,
}

/// A Secret with a kubeconfig.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct KubeconfigRef {
    /// Name of the Secret.
    pub name: String,
    /// Namespace of the Secret. If it is not the namespace of this object, the Secret must allow the use by the
    /// annotation `k0smotron.io/allow-use-from`.
    pub namespace: String,
    /// Key in the Secret. Default `value`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = "value"))]
    pub key: Option<String>,
}

/// A Secret with your own CA or certificate.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CertificateRef {
    /// Purpose of the CA or certificate.
    #[serde(rename = "type")]
    pub type_: CertificateType,
    /// Name of the Secret (keys `tls.crt` and `tls.key`) in the same namespace. Default `<name>-<type>`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
}

/// Purpose of a CA or certificate.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum CertificateType {
    /// The CA of the cluster.
    #[default]
    Ca,
    /// The key pair that signs service account tokens.
    Sa,
    /// The CA of the aggregation layer.
    Proxy,
    /// The CA of etcd.
    Etcd,
    /// The client certificate that API servers use to connect to etcd.
    ApiserverEtcdClient,
    /// The certificate that etcd members use among themselves.
    EtcdPeer,
    /// The server certificate of etcd members.
    EtcdServer,
}

impl CertificateType {
    /// The value in `certificateRefs[].type`, which is also the suffix of the name of the Secret.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Ca => "ca",
            Self::Sa => "sa",
            Self::Proxy => "proxy",
            Self::Etcd => "etcd",
            Self::ApiserverEtcdClient => "apiserver-etcd-client",
            Self::EtcdPeer => "etcd-peer",
            Self::EtcdServer => "etcd-server",
        }
    }
}

/// Which JoinTokenRequests of other namespaces get a token for a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct JoinTokenGrants {
    /// Namespaces whose JoinTokenRequests get a token; `*` means all. The namespace of this object need not be
    /// listed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub allowed_namespaces: Vec<String>,
}

/// The user in the generated kubeconfig.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct KubeconfigSpec {
    /// Days for which the client certificate is valid. It is renewed when half of this time has passed. Default 365.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 3650))]
    pub validity_days: Option<i32>,
    /// User name in the client certificate. Default `kubernetes-admin`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64))]
    pub user: Option<String>,
    /// Groups in the client certificate. Default `system:masters`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub groups: Option<Vec<String>>,
}

//! The annotations and labels that several crates read, and what controllers record in them for each other. The status
//! cannot hold that, because `clusterctl move` drops it.

pub mod adoption;
pub mod founder;
pub mod restart;
pub mod survey;

/// Annotation on a K0sControllerConfig: the Machine from which it was copied, because the spec of the control plane was
/// unusable.
pub const COPY_OF: &str = "k0smotron.io/copy-of";
/// Annotation on a Machine: the time at which its controller was first seen healthy, and in the end [`LEFT`].
pub const JOINED_AT: &str = "k0smotron.io/joined-at";
/// The value of [`JOINED_AT`] once the controller has left etcd.
pub const LEFT: &str = "left";
/// Annotation of a Machine whose k0s has no EtcdMembers: `true` if its host was told to leave etcd when it shuts down.
pub const LEAVES_AT_SHUTDOWN: &str = "k0smotron.io/leaves-at-shutdown";
/// Annotation on a Machine that has joined and shows no addresses: those of its infrastructure machine, as JSON. Some
/// providers wait for a Node before they let Cluster API copy them, and the bootstrap provider may not read their
/// kinds.
pub const ADDRESSES: &str = "k0smotron.io/addresses";
/// Annotation on a Machine: [`HAS_CA_KEYS`] for the founder of a cluster, or else `false`, which keeps even the key of
/// the front proxy's CA out of its bootstrap data. Machines without the annotation have at least that key (I-49).
pub const CA_KEYS_IN_DATA: &str = "k0smotron.io/ca-keys-in-user-data";
/// The value of [`CA_KEYS_IN_DATA`] on a founder.
pub const HAS_CA_KEYS: &str = "true";
/// Label of the Machine of the only controller, and of the infrastructure machine of each: `true`. An admission policy
/// refuses their deletion (I-48).
pub const KEEPS_CLUSTER: &str = "k0smotron.io/keeps-cluster";
/// Annotation on a control plane, by users: the older minor version to which it may be changed.
pub const ALLOW_DOWNGRADE: &str = "k0smotron.io/allow-downgrade";
/// Annotation on a control plane or a worker Machine, by users: the version of k0s or etcd that is installed although a
/// check holds it back.
pub const ALLOW_UNSAFE_UPDATE: &str = "k0smotron.io/allow-unsafe-update";
/// Annotation on a Cluster whose API server has answered: `kube-system:` and the uid of that namespace.
pub const CLUSTER_ID: &str = "k0sproject.io/cluster-id";
/// Annotation on a K0sControlPlane or a `k0smotron.io` Cluster: the running [`k0s::Ranges`] as JSON, while its Cluster
/// has others.
pub const KEPT_RANGES: &str = "k0smotron.io/kept-ranges";
/// A label on what is generated for a `k0smotron.io` Cluster: its uid.
pub const CLUSTER_UID: &str = "k0smotron.io/cluster-uid";
/// Annotation on the PVCs of a hosted database, and on the ConfigMap that names their owner to the pods: a [`DataMark`]
/// as JSON.
pub const DATA_MARK: &str = "k0smotron.io/data-mark";
/// Annotation of the kubeconfig Secret of a hosting cluster, by users: the other namespaces that may use it, separated
/// by commas.
pub const ALLOW_USE_FROM: &str = "k0smotron.io/allow-use-from";
/// Label of the Machine of a k0s controller: `true` if the controller runs a kubelet.
pub const WORKER_ENABLED: &str = "k0smotron.io/control-plane-worker-enabled";
/// Annotation of a Machine: a digest that identifies the spec and the Cluster from which it was created, or `copy` if
/// it was copied from another Machine.
pub const CREATED_FROM: &str = "k0smotron.io/created-from";
/// Annotation of a Machine: the digest of the compared parts of the spec from which it was created.
pub const CONFIG_HASH: &str = "k0s.controlplane.cluster.x-k8s.io/k0s-config-hash";
/// Annotation of a `k0smotron.io` Cluster: the prefix of its keys in etcd, unless that is its name. It repeats the
/// record of the data, because without it the data would look empty.
pub const ETCD_PREFIX: &str = "k0smotron.io/etcd-prefix";
/// Annotation of a `k0smotron.io` Cluster: the size to which its volumes have grown, as a Kubernetes quantity.
pub const GROWN_SIZE: &str = "k0smotron.io/grown-size";
/// Annotation of a `k0smotron.io` Cluster that is a copy: the id of its original's data. A Snapshot of that data is
/// restored into it without its CAs, also if the Cluster is new.
pub const COPIED_DATA: &str = "k0smotron.io/copied-data";
/// Finalizer of a `k0smotron.io` Cluster.
pub const HOSTED_FINALIZER: &str = "k0smotron.io/finalizer";
/// Annotation of a `k0smotron.io` Cluster: the uid in the label of its root owner in the hosting cluster.
pub const HOSTED_AS: &str = "k0smotron.io/hosted-as";
/// Annotation of a Secret with bootstrap data or with the token of a JoinTokenRequest: the id of the token in it. Ids
/// are public.
pub const JOIN_TOKEN_ID: &str = "k0smotron.io/join-token-id";
/// Label (`true`) and finalizer of a Secret that a RemoteMachine needs for its clean-up.
pub const KEY_IN_USE: &str = "k0smotron.io/key-in-use";
/// Annotation of a `k0smotron.io` Cluster that has served: `<name>/<uid>/<uid of a pod>`. The name keeps it from
/// applying to a copy of the manifest.
pub const SERVED_AS: &str = "k0smotron.io/served-as";
/// Annotation of a Machine, by users: with any value but `false`, release it without asking its member to leave.
pub const SKIP_ETCD_LEAVE: &str = "k0smotron.io/skip-etcd-leave";
/// Label of the Jobs that take and restore Snapshots, and of their pods: `true`. They do not name their cluster.
pub const SNAPSHOT_JOB: &str = "k0smotron.io/snapshot-job";
/// Annotation of a hosted control plane's StatefulSets and of the tunnel server's Deployment: the digest of what users
/// have decided about the pod template.
pub const TEMPLATE_INPUTS: &str = "k0smotron.io/template-inputs";
/// Annotation of a hosted control plane's StatefulSets: the name of the way in which a release builds the pod template,
/// `1`, or `go` for a template that was taken over.
pub const TEMPLATE_LAYOUT: &str = "k0smotron.io/template-layout";
/// Annotation of a `k0smotron.io` Cluster: `true` selects the tuned start script. It is recorded together with the
/// image of a new cluster.
pub const TUNED: &str = "k0smotron.io/tuned";
/// Annotation of a `k0smotron.io` Cluster: the repository of the k0s image that was chosen when the Cluster was new.
/// Unlike the StatefulSet, the annotation is in every backup and travels with a move.
pub const UNPACKED_IMAGE: &str = "k0smotron.io/unpacked-k0s-image";
/// Annotation on a PooledRemoteMachine: the cleanup that a RemoteMachine of another namespace owes it, as JSON with `owner`,
/// `workingDir` and `facts`. It is written before anything is sent to the host.
pub const LOAN: &str = "k0smotron.io/loan";
/// Annotation on a PooledRemoteMachine: `<name of its RemoteMachine>/<its own uid>`. Another uid shows that it was
/// restored or moved.
pub const USED_BY: &str = "k0smotron.io/used-by";
/// Annotation on the pod template of a hosted control plane or its etcd, and so on its pods: the image before admission
/// has changed it.
pub const IMAGE: &str = "k0smotron.io/image";

/// The image that the manager has given to the main container of a pod or a pod template (H-175).
pub fn image_of(pod: &serde_json::Value) -> Option<&str> {
    let written = || crate::auxiliary_pod::main_container(&pod["spec"])["image"].as_str();
    pod["metadata"]["annotations"][IMAGE].as_str().or_else(written)
}

/// Whose data it is, and what can open it (H-166, H-167).
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct DataMark {
    /// The uid that the Cluster had when it was first marked. It stays through moves and restores.
    pub id: String,
    /// The network of the cluster.
    pub network: crate::snapshot::Network,
    /// On a PVC: the version of k0s that has last served.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub k0s: Option<String>,
    /// On a PVC of etcd: its major and minor version.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub etcd: Option<(u32, u32)>,
}

impl DataMark {
    /// The mark in these annotations.
    pub fn of(annotations: &std::collections::BTreeMap<String, String>) -> Option<Self> {
        serde_json::from_str(annotations.get(DATA_MARK)?).ok()
    }
}

/// The key in the kubeconfig Secret of a control plane in another cluster whose value is the certificate of its CA. The
/// Secret of the CA is in that cluster, to which only one manager has access.
pub const KUBECONFIG_CA_KEY: &str = "ca.crt";
/// The key in the ConfigMap [`init_lock`] whose value is the name of the Machine.
pub const INIT_LOCK_KEY: &str = "machine";

/// The name of the ConfigMap that says which Machine may found a cluster. It has the label of its Cluster.
pub fn init_lock(cluster: &str) -> String {
    format!("{cluster}-k0s-init")
}

/// The key in the Secret [`tunnel_secret`] whose value each controller gets as a manifest for k0s.
pub const TUNNEL_MANIFEST: &str = "manifest";

/// The name of the Secret with the credentials of a tunnel and the manifest of its client.
pub fn tunnel_secret(cluster: &str) -> String {
    format!("{cluster}-frp-token")
}

/// Annotation of a `k0smotron.io` Cluster: the type of its data volume, where the spec would mislead an older manager or the
/// controller of Snapshots (H-152).
pub const DATA_VOLUME: &str = "k0smotron.io/data-volume";
/// Label of a `k0smotron.io` Cluster: `true` if its database ends with its pod, so an admission policy refuses that
/// pod's successor (H-153).
pub const KEEPS_POD: &str = "k0smotron.io/keeps-pod";

//! Names of the contract of Cluster API: labels, annotations, finalizers and keys of Secrets.

/// Label on everything that belongs to a Cluster: the name of the Cluster.
pub const LABEL_CLUSTER_NAME: &str = "cluster.x-k8s.io/cluster-name";
/// Label on the Machines of a control plane and their objects, with any value.
pub const LABEL_CONTROL_PLANE: &str = "cluster.x-k8s.io/control-plane";
/// Label: the name of the control plane, or its hash.
pub const LABEL_CONTROL_PLANE_NAME: &str = "cluster.x-k8s.io/control-plane-name";
/// Label: the MachineDeployment of a worker Machine.
pub const LABEL_DEPLOYMENT_NAME: &str = "cluster.x-k8s.io/deployment-name";
/// Label: the MachinePool of a worker Machine.
pub const LABEL_POOL_NAME: &str = "cluster.x-k8s.io/pool-name";
/// Label: the object is part of a managed topology.
pub const LABEL_TOPOLOGY_OWNED: &str = "topology.cluster.x-k8s.io/owned";
/// Label: the managers that handle an object: the value of their `--watch-filter`.
pub const LABEL_WATCH_FILTER: &str = "cluster.x-k8s.io/watch-filter";
/// Label on CRDs: the provider that a CRD belongs to.
pub const LABEL_PROVIDER: &str = "cluster.x-k8s.io/provider";
/// Label on CRDs: `clusterctl move` takes objects of this kind along although they have no owner.
pub const LABEL_MOVE: &str = "clusterctl.cluster.x-k8s.io/move";
/// Label prefix on CRDs: `<prefix><contract>: <API versions that fulfil it>`.
pub const LABEL_CONTRACT_PREFIX: &str = "cluster.x-k8s.io/";

/// Annotation: the object is paused, whatever the value; it may be empty.
pub const ANNOTATION_PAUSED: &str = "cluster.x-k8s.io/paused";
/// Annotation on an infrastructure cluster: somebody else manages this object.
pub const ANNOTATION_MANAGED_BY: &str = "cluster.x-k8s.io/managed-by";
/// Annotation on an object that was created from a template: the name of the template.
pub const ANNOTATION_CLONED_FROM_NAME: &str = "cluster.x-k8s.io/cloned-from-name";
/// Annotation on an object that was created from a template: `Kind.group` of the template.
pub const ANNOTATION_CLONED_FROM_GROUP_KIND: &str = "cluster.x-k8s.io/cloned-from-groupkind";
/// Annotation on a Machine: it is deleted first when replicas are removed.
pub const ANNOTATION_DELETE_MACHINE: &str = "cluster.x-k8s.io/delete-machine";
/// Annotation on a Machine: it must be replaced.
pub const ANNOTATION_REMEDIATE_MACHINE: &str = "cluster.x-k8s.io/remediate-machine";
/// Annotation on a Machine: it is not replaced when a health check fails.
pub const ANNOTATION_SKIP_REMEDIATION: &str = "cluster.x-k8s.io/skip-remediation";
/// Annotation on a control plane: the remediation whose replacement has not been created yet, as JSON.
pub const ANNOTATION_REMEDIATION_IN_PROGRESS: &str = "controlplane.cluster.x-k8s.io/remediation-in-progress";
/// Annotation on a control plane Machine: the remediation for which it was created, as JSON.
pub const ANNOTATION_REMEDIATION_FOR: &str = "controlplane.cluster.x-k8s.io/remediation-for";
/// Annotation prefix on a Machine: Cluster API does not drain the Node while there is one.
pub const ANNOTATION_PRE_DRAIN_PREFIX: &str = "pre-drain.delete.hook.machine.cluster.x-k8s.io/";
/// Annotation prefix on a Machine: Cluster API does not delete the infrastructure machine while there is one.
pub const ANNOTATION_PRE_TERMINATE_PREFIX: &str = "pre-terminate.delete.hook.machine.cluster.x-k8s.io/";
/// The pre-terminate hook with which a control plane holds a Machine until its etcd member has left.
pub const ANNOTATION_CONTROL_PLANE_HOOK: &str =
    "pre-terminate.delete.hook.machine.cluster.x-k8s.io/kcp-cleanup";
/// Annotation on a Cluster with a topology: the version of the current step of an upgrade.
pub const ANNOTATION_UPGRADE_STEP: &str = "topology.internal.cluster.x-k8s.io/upgrade-step";
/// Annotation: the hooks of runtime extensions that Cluster API still has to call, separated by commas.
pub const ANNOTATION_PENDING_HOOKS: &str = "runtime.cluster.x-k8s.io/pending-hooks";
/// On a Machine: it is being updated in place.
pub const ANNOTATION_UPDATE_IN_PROGRESS: &str =
    "in-place-updates.internal.cluster.x-k8s.io/update-in-progress";
/// Annotation on an outdated MachineSet: the MachineSet that gets its Machines, and updates them in place.
pub const ANNOTATION_MOVE_MACHINES_TO: &str =
    "in-place-updates.internal.cluster.x-k8s.io/move-machines-to-machineset";
/// Annotation on a bootstrap config or a control plane Machine: when its certificates expire (RFC 3339).
pub const ANNOTATION_CERTIFICATES_EXPIRY: &str = "machine.cluster.x-k8s.io/certificates-expiry";
/// Annotation: `clusterctl move` waits until this annotation is removed.
pub const ANNOTATION_BLOCK_MOVE: &str = "clusterctl.cluster.x-k8s.io/block-move";
/// Annotation: the object is deleted because it was moved to another management cluster, so nothing outside may be
/// cleaned up.
pub const ANNOTATION_DELETE_FOR_MOVE: &str = "clusterctl.cluster.x-k8s.io/delete-for-move";

/// Finalizer of Cluster API on a Machine.
pub const FINALIZER_MACHINE: &str = "machine.cluster.x-k8s.io";
/// The finalizer of an object that is deleted with `--cascade=orphan`, until it owns nothing any more.
pub const FINALIZER_ORPHAN: &str = "orphan";

/// Type of the Secrets that Cluster API and its providers exchange.
pub const SECRET_TYPE: &str = "cluster.x-k8s.io/secret";
/// Key of bootstrap data, and of kubeconfigs, in their Secrets.
pub const SECRET_KEY_VALUE: &str = "value";
/// Key of the format of bootstrap data.
pub const SECRET_KEY_FORMAT: &str = "format";
/// Key of a certificate, or of the public key for service account tokens.
pub const SECRET_KEY_CERTIFICATE: &str = "tls.crt";
/// Key of a private key.
pub const SECRET_KEY_PRIVATE_KEY: &str = "tls.key";

/// The file on a host that exists once the host has been bootstrapped.
pub const BOOTSTRAP_SENTINEL: &str = "/run/cluster-api/bootstrap-success.complete";

/// The Secret with the kubeconfig of a Cluster.
pub fn kubeconfig_secret(cluster: &str) -> String {
    format!("{cluster}-kubeconfig")
}

/// The Secret with a CA of a Cluster; `purpose` is `ca`, `etcd`, `proxy` or `sa`.
pub fn ca_secret(cluster: &str, purpose: &str) -> String {
    format!("{cluster}-{purpose}")
}

/// The longest DNS label, and so the longest name of a Service or a volume.
pub const LABEL_LIMIT: usize = 63;

/// Whether a text is a DNS label.
pub fn is_dns_label(text: &str) -> bool {
    let inner = |c: u8| c.is_ascii_lowercase() || c.is_ascii_digit() || c == b'-';
    !text.is_empty()
        && text.len() <= LABEL_LIMIT
        && text.bytes().all(inner)
        && !text.starts_with('-')
        && !text.ends_with('-')
}

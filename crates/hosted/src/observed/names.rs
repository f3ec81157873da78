//! Names of the generated objects.

use cluster_api::names::{LABEL_LIMIT, is_dns_label};
use md5::{Digest, Md5};

/// Where k0s keeps its sqlite database.
pub(crate) const SQLITE_DATA: &str = "/var/lib/k0s/db";

/// The longest name of a StatefulSet. The names of its pods add an ordinal, those of its revisions a hash.
const SET_LIMIT: usize = 52;
/// How many characters of a hash make a shortened name unique enough within a namespace.
const HASH_DIGITS: usize = 5;

/// `x` if it has at most `limit` bytes, else its beginning and five digits of its MD5.
pub(crate) fn short(x: &str, limit: usize) -> String {
    if x.len() <= limit {
        return x.to_owned();
    }
    let mut keep = limit - HASH_DIGITS - 1;
    while !x.is_char_boundary(keep) {
        keep -= 1;
    }
    let hash = hex::encode(Md5::digest(x));
    format!("{}-{}", &x[..keep], &hash[..HASH_DIGITS])
}

/// `x` shortened to a DNS label.
pub(crate) fn label(x: &str) -> String {
    short(x, LABEL_LIMIT)
}

/// `x` shortened to the name of a StatefulSet.
pub(crate) fn set(x: &str) -> String {
    short(x, SET_LIMIT)
}

/// The Secret with the record of a StatefulSet that is being replaced.
pub(crate) fn replaced(set: &str) -> String {
    format!("{set}-replaced")
}

const ROOT_OWNER: &str = "-root-owner";

/// The cluster whose root owner has this name.
pub(crate) fn of_root_owner(name: &str) -> Option<String> {
    name.strip_suffix(ROOT_OWNER).map(str::to_owned)
}

/// The names of everything that belongs to one cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Names {
    cluster: String,
}

impl Names {
    /// The names for the cluster of this name.
    pub fn new(cluster: &str) -> Self {
        Self { cluster: cluster.to_owned() }
    }

    /// The Secrets that record its StatefulSets while they are replaced.
    pub(crate) fn replaced_sets(&self) -> [String; 2] {
        [self.etcd(), self.control_plane()].map(|set| replaced(&set))
    }

    /// The ConfigMap that owns everything in a hosting cluster.
    pub fn root_owner(&self) -> String {
        format!("{}{ROOT_OWNER}", self.cluster)
    }

    /// Whether the Secret of this name is in the management cluster, wherever the pods run. The last valid spec is,
    /// because it decides which Secrets are read there.
    pub(crate) fn is_in_management_cluster(&self, secret: &str) -> bool {
        secret == self.secret("kubeconfig") || secret == self.accepted_spec()
    }

    /// The StatefulSet of the control plane.
    pub fn control_plane(&self) -> String {
        set(&format!("kmc-{}", self.cluster))
    }

    /// How the names of the pods begin that try a new image.
    pub(crate) fn image_check(&self) -> String {
        format!("{}-image", self.control_plane())
    }

    /// The StatefulSet of etcd.
    pub fn etcd(&self) -> String {
        set(&format!("kmc-{}-etcd", self.cluster))
    }

    /// The headless Service of etcd, for its members.
    pub(crate) fn etcd_peers(&self) -> String {
        label(&format!("kmc-{}-etcd", self.cluster))
    }

    /// The Service of etcd for API servers.
    pub(crate) fn etcd_clients(&self) -> String {
        label(&format!("kmc-{}-etcd-client", self.cluster))
    }

    /// The ConfigMap with the record of etcd's members.
    pub fn etcd_members(&self) -> String {
        label(&format!("kmc-{}-etcd-members", self.cluster))
    }

    /// The ConfigMap with the record of the data.
    pub(crate) fn data_record(&self) -> String {
        label(&format!("kmc-{}-data", self.cluster))
    }

    /// The headless Service of NATS, for its replicas.
    pub(crate) fn nats_peers(&self) -> String {
        label(&format!("kmc-{}-nats", self.cluster))
    }

    /// The ConfigMap in which users can read the k0s configuration.
    pub fn config(&self) -> String {
        label(&format!("kmc-{}-config", self.cluster))
    }

    /// A Secret with one revision of the k0s configuration, which pods mount.
    pub(crate) fn config_revision(&self, hash: &str) -> String {
        format!("{}-{hash}", short(&format!("kmc-{}-config", self.cluster), LABEL_LIMIT - 1 - hash.len()))
    }

    /// The Secret with the last valid spec.
    pub fn accepted_spec(&self) -> String {
        label(&format!("kmc-{}-accepted-spec", self.cluster))
    }

    /// The ConfigMap with a manifest that tells the workload cluster what created it.
    pub fn telemetry(&self) -> String {
        format!("kmc-{}-telemetry-config", self.cluster)
    }

    /// The ConfigMap with a manifest that tells the workload cluster the address of its API.
    pub fn endpoint(&self) -> String {
        label(&format!("kmc-{}-endpoint", self.cluster))
    }

    /// The ConfigMap of the sidecars for metrics.
    pub fn monitoring(&self) -> String {
        label(&format!("kmc-prometheus-{}-config", self.cluster))
    }

    /// The Secret with their client certificate.
    pub(crate) fn metrics_client(&self) -> String {
        self.secret("metrics-client")
    }

    /// The Ingress.
    pub fn ingress(&self) -> String {
        label(&format!("kmc-{}", self.cluster))
    }

    /// The TLSRoute to the port of this name.
    pub(crate) fn tls_route(&self, port: &str) -> String {
        label(&format!("kmc-{}-{port}", self.cluster))
    }

    /// The Secret with certificate and manifest of the proxy on workers.
    pub(crate) fn worker_proxy(&self) -> String {
        self.secret("ingress-haproxy")
    }

    /// The ConfigMap with the manifest of the agents of konnectivity.
    pub fn konnectivity(&self) -> String {
        label(&format!("kmc-{}-ingress-konnectivity", self.cluster))
    }

    /// The data volume, unless the spec names its PVC.
    pub fn data_volume(&self) -> String {
        label(&format!("kmc-{}", self.cluster))
    }

    /// The volume of a generated manifest.
    pub(crate) fn own_volume(&self, what: &str) -> String {
        label(&format!("kmc-{}-{what}", self.cluster))
    }

    /// A Secret of the cluster. These names are never shortened, because other tools derive them in the same way.
    pub fn secret(&self, suffix: &str) -> String {
        format!("{}-{suffix}", self.cluster)
    }

    /// The Service of the control plane. Its name depends on its type.
    pub fn service(&self, type_: api::hosted::ServiceType) -> String {
        match type_ {
            api::hosted::ServiceType::ClusterIp => label(&format!("kmc-{}", self.cluster)),
            api::hosted::ServiceType::NodePort => label(&format!("kmc-{}-nodeport", self.cluster)),
            api::hosted::ServiceType::LoadBalancer => label(&format!("kmc-{}-lb", self.cluster)),
        }
    }
}

/// The ordinal of a pod or PVC of a StatefulSet.
pub(crate) fn ordinal(pod: &str) -> Option<i32> {
    pod.rsplit_once('-')?.1.parse().ok()
}

/// The name of the volume of a mount, which follows from its path.
pub(crate) fn mount_volume(path: &str) -> String {
    let plain = path.trim_start_matches('/').replace('/', "-");
    if is_dns_label(&plain) {
        return plain;
    }
    let lower: String =
        plain.chars().map(|c| if c.is_ascii_alphanumeric() { c.to_ascii_lowercase() } else { '-' }).collect();
    let cut: String = lower.trim_matches('-').chars().take(LABEL_LIMIT - HASH_DIGITS - 1).collect();
    let hash = hex::encode(sha2::Sha256::digest(path));
    let cut = cut.trim_matches('-');
    format!("{}-{}", if cut.is_empty() { "mount" } else { cut }, &hash[..HASH_DIGITS])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_name_is_cut_as_in_the_go_implementation() {
        assert_eq!(
            label("kmc-prometheus-dk-enc-nodes-basic-sep17-v5-lg5hz-njttw-config-nginx"),
            "kmc-prometheus-dk-enc-nodes-basic-sep17-v5-lg5hz-njttw-co-c79c4"
        );
    }

    /// H-4.
    #[test]
    fn names_of_any_dns_label_fit_their_limits() {
        for length in [1, 41, 42, 52, 63] {
            let names = Names::new(&"n".repeat(length));
            for set in [names.control_plane(), names.etcd()] {
                assert!(set.len() <= 52, "{set}");
            }
            for other in [
                names.etcd_clients(),
                names.etcd_members(),
                names.config_revision("0123456789"),
                names.endpoint(),
                names.accepted_spec(),
            ] {
                assert!(is_dns_label(&other), "{other}");
            }
        }
        assert_eq!(Names::new("a").control_plane(), "kmc-a");
        assert_eq!(Names::new("a").config_revision("0123456789"), "kmc-a-config-0123456789");
    }

    #[test]
    fn a_mount_is_named_by_its_path() {
        assert_eq!(mount_volume("/etc/audit"), "etc-audit");
        let odd = mount_volume("/etc/Audit_Policy.yaml");
        assert!(odd.starts_with("etc-audit-policy-yaml-") && is_dns_label(&odd), "{odd}");
        assert_ne!(mount_volume("/etc/Audit"), mount_volume("/etc/audit"));
        assert!(is_dns_label(&mount_volume("/")));
        assert!(is_dns_label(&mount_volume(&format!("/{}", "x".repeat(100)))));
    }
}

//! Names, paths and ports of k0s.

/// The install script.
pub const INSTALL_SCRIPT: &str = "https://get.k0s.sh";
/// The default directory of the binary.
pub const INSTALL_DIR: &str = "/usr/local/bin";
/// The default data directory (`--data-dir`).
pub const DATA_DIR: &str = "/var/lib/k0s";
/// The state of the running process. It cannot be changed for root, so two k0s cannot run with the same `/run`.
pub const RUN_DIR: &str = "/run/k0s";
/// The service of a controller, on every init system.
pub const CONTROLLER_SERVICE: &str = "k0scontroller";
/// The service of a worker, on every init system.
pub const WORKER_SERVICE: &str = "k0sworker";
/// The variable in the unit of a worker that holds the kubelet's flag `--version`, if that is needed.
pub const KUBELET_VERSION_VARIABLE: &str = "K0SMOTRON_KUBELET_VERSION";
/// The default path of the configuration, also in pods.
pub const CONFIG_PATH: &str = "/etc/k0s/k0s.yaml";
/// The kubeconfig for administrators on a controller.
pub const ADMIN_KUBECONFIG: &str = "/var/lib/k0s/pki/admin.conf";
/// The default port of the Kubernetes API.
pub const API_PORT: u16 = 6443;
/// The default port at which controllers join (`spec.api.k0sApiPort`).
pub const JOIN_PORT: u16 = 9443;
/// The namespace of join tokens, worker configurations and the ClusterConfig object.
pub(crate) const SYSTEM_NAMESPACE: &str = "kube-system";

/// The key pairs that all controllers of a cluster share: the suffix of their Secret, and the files of the public and
/// the private half in the directory `pki`. k0s replaces both halves if one is missing.
pub const KEY_PAIRS: [(&str, &str, &str); 4] = [
    ("ca", "ca.crt", "ca.key"),
    ("etcd", "etcd/ca.crt", "etcd/ca.key"),
    FRONT_PROXY_KEY_PAIR,
    ("sa", "sa.pub", "sa.key"),
];
/// The only one of them that a joining controller does not get from the others.
pub const FRONT_PROXY_KEY_PAIR: (&str, &str, &str) = ("proxy", "front-proxy-ca.crt", "front-proxy-ca.key");
/// The database of etcd in the data directory. A controller that lacks it joins a cluster or, if it has no token,
/// initializes a new one.
pub const ETCD_DATABASE: &str = "etcd/member/snap/db";

/// The unit file of a service under systemd.
pub fn systemd_unit(service: &str) -> String {
    format!("/etc/systemd/system/{service}.service")
}

/// The path of the binary in a directory. If that is empty, the binary is searched in `PATH`.
pub fn binary(dir: &str) -> String {
    if dir.is_empty() { "k0s".to_owned() } else { format!("{}/k0s", dir.trim_end_matches('/')) }
}

/// The path of the generated configuration on a host: `/etc/k0s.yaml`, or `<working dir>/k0s.yaml`.
pub fn rendered_config_path(working_dir: Option<&str>) -> String {
    in_dir(working_dir, "k0s.yaml")
}

/// The path of the join token on a host: `/etc/k0s.token`, or `<working dir>/k0s.token`.
pub fn token_path(working_dir: Option<&str>) -> String {
    in_dir(working_dir, "k0s.token")
}

/// The ConfigMap in `kube-system` with the configuration for workers of this profile and minor version. A control plane
/// only writes those of its own minor version (K0S-21).
pub fn worker_config_map(profile: Option<&str>, worker: &crate::Version) -> String {
    format!("worker-config-{}-{}", profile.unwrap_or("default"), worker.minor_text())
}

/// `amd64`, `arm64` or `arm` for the output of `uname -m`. There is no k0s for other architectures.
pub fn architecture(machine: &str) -> Option<&'static str> {
    match machine {
        "x86_64" | "amd64" => Some("amd64"),
        "aarch64" | "arm64" => Some("arm64"),
        "armv7l" | "arm" => Some("arm"),
        _ => None,
    }
}

/// The URL of the binary for Linux.
pub fn binary_url(version: &crate::Version, architecture: &str) -> String {
    format!("https://get.k0sproject.io/{version}/k0s-{version}-{architecture}")
}

fn in_dir(dir: Option<&str>, file: &str) -> String {
    let dir = dir.filter(|dir| !dir.is_empty()).unwrap_or("/etc");
    format!("{}/{file}", dir.trim_end_matches('/'))
}

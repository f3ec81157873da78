//! What Go puts on hosts and into workload clusters.

/// The field managers with which Go updates the ClusterConfig of a workload cluster.
pub const CONFIG_MANAGERS: [&str; 2] = ["k0smotron", "manager"];

/// Namespace and name of the DaemonSet through which pods reach a control plane behind an ingress.
pub const PROXY: (&str, &str) = ("default", "k0smotron-haproxy");
/// The directory on each worker from which Go's version of that proxy reads its certificates.
pub const PROXY_CERTIFICATES: &str = "/etc/haproxy/certs";
/// The user of the official HAProxy image.
pub const PROXY_USER: &str = "99";

/// The name of the Secret with the certificate of that proxy.
pub fn proxy_secret(cluster: &str) -> String {
    format!("{cluster}-ingress-haproxy")
}

/// The files to remove from a host, given those of its bootstrap data if that still exists. Files of the user stay: they
/// may have replaced files of the system, of which Go kept no copy.
pub fn files_to_remove(written: Option<Vec<String>>) -> Vec<String> {
    const NAMES: [&str; 2] = ["/k0s.token", "/k0s.yaml"];
    let Some(mut files) = written else { return NAMES.map(|name| format!("/etc{name}")).into() };
    let of_proxy = ["ca.crt", "server.crt", "server.key"].map(|name| format!("{PROXY_CERTIFICATES}/{name}"));
    let has_proxy = of_proxy.iter().all(|path| files.contains(path));
    files.retain(|path| NAMES.iter().any(|name| path.ends_with(name)));
    if has_proxy {
        files.extend(of_proxy.into_iter().chain([format!("{PROXY_CERTIFICATES}/server.pem")]));
    }
    files
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn t26_token_and_configuration_are_removed_and_files_of_the_user_stay() {
        let written = ["/opt/k0s.token", "/etc/hosts", "/etc/haproxy/certs/ca.crt"].map(str::to_owned);
        assert_eq!(files_to_remove(Some(written.into())), ["/opt/k0s.token"]);
        assert_eq!(files_to_remove(None), ["/etc/k0s.token", "/etc/k0s.yaml"]);
    }
}

//! What the containers of k0s and etcd have in common.

/// The kubelet then puts the end of the log into the status of a pod that fails. The manager may read no logs.
pub const FROM_LOG: &str = "FallbackToLogsOnError";

/// The first line of a script, which keeps these hosts away from a proxy (H-77). Only there are all variables known,
/// whether they come from `env`, `envFrom`, the image or a webhook.
pub fn without_proxy(hosts: &str) -> String {
    format!(
        "export NO_PROXY=\"{hosts},${{NO_PROXY:-${{no_proxy:-}}}}\" no_proxy=\"{hosts},${{no_proxy:-${{NO_PROXY:-}}}}\"\n"
    )
}

//! How the manager reaches its own cluster: as kubectl would, or with its pod's service account.

use std::path::Path;

use anyhow::Context as _;
use kube::Config;
use reconcile::connection;

pub fn config(kubeconfig: Option<&Path>) -> anyhow::Result<Config> {
    // The flag defaults to the variable, which may list several files.
    let flag = kubeconfig.filter(|path| std::env::var_os("KUBECONFIG").as_deref() != Some(path.as_os_str()));
    match connection::of_process(flag, None) {
        // A file that was named must not lead to another cluster.
        Err(error)
            if kubeconfig.is_none()
                && let Ok(of_pod) = Config::incluster() =>
        {
            tracing::warn!(
                "~/.kube/config is unusable, so the pod's service account is used; correct or remove it: {error}"
            );
            Ok(of_pod)
        }
        found => found.context("cannot use the kubeconfig; see --kubeconfig"),
    }
}

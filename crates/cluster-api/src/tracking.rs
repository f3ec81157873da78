//! The labels and annotations by which deployment tools recognise their own objects (H-5). A tool prunes whatever has
//! them and is not in its manifests, so no controller may copy one.

use serde_json::{Map, Value, json};

/// Of kubectl, Argo CD, Flux, Helm, kapp, Fleet, kpt, Config Sync, Tanka, Kluctl and Timoni, with their subdomains.
const DOMAINS: [&str; 15] = [
    "applyset.kubernetes.io",
    "kubectl.kubernetes.io",
    "argocd.argoproj.io",
    "toolkit.fluxcd.io",
    "meta.helm.sh",
    "kapp.k14s.io",
    "objectset.rio.cattle.io",
    "config.k8s.io",
    "cli-utils.sigs.k8s.io",
    "kpt.dev",
    "configmanagement.gke.io",
    "configsync.gke.io",
    "tanka.dev",
    "kluctl.io",
    "timoni.sh",
];

/// The common labels by which Argo CD and Helm track.
const INSTANCE_LABELS: [&str; 2] = ["app.kubernetes.io/instance", "app.kubernetes.io/managed-by"];

/// Whether this is the key of one.
pub fn is_tracking(key: &str) -> bool {
    let Some((domain, _)) = key.split_once('/') else { return false };
    let is_within =
        |known: &&str| domain.strip_suffix(known).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'));
    DOMAINS.iter().any(is_within) || INSTANCE_LABELS.contains(&key)
}

/// The merge patch that removes those of these labels and annotations that are such; `None` if none is.
pub fn removal<'a>(
    labels: impl IntoIterator<Item = &'a String>,
    annotations: impl IntoIterator<Item = &'a String>,
) -> Option<Value> {
    let null = |key: &String| is_tracking(key).then(|| (key.clone(), Value::Null));
    let labels: Map<_, _> = labels.into_iter().filter_map(null).collect();
    let annotations: Map<_, _> = annotations.into_iter().filter_map(null).collect();
    (labels.len() + annotations.len() > 0)
        .then(|| json!({"metadata": {"labels": labels, "annotations": annotations}}))
}

#[cfg(test)]
mod tests {
    use super::is_tracking;

    #[test]
    fn only_the_keys_of_tools_count() {
        let of_tools = [
            "applyset.kubernetes.io/part-of",
            "kustomize.toolkit.fluxcd.io/name",
            "app.kubernetes.io/instance",
        ];
        assert_eq!(of_tools.map(is_tracking), [true; 3]);
        assert_eq!(["instance", "app.kubernetes.io/name", "nottanka.dev/a"].map(is_tracking), [false; 3]);
    }
}

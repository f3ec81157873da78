//! Memory limits as the cause of a pod's failure, and the LimitRange from which they come.

use api::quantity::is_less;
use api::reasons::pod::ready::TOO_LITTLE_MEMORY;
use serde_json::Value;

use super::gather::Gathered;
use super::why::Finding;
use crate::object::{items, name, own_container, text};

/// An idle control plane without Nodes has 400 MiB, and needs more to start.
const LEAST_FOR_K0S: &str = "512Mi";
const LIMIT: &str = "/resources/limits/memory";
/// The annotation's value is like `LimitRanger plugin set: cpu request for container a; cpu, memory limit for container
/// a`.
const DEFAULTED: &str = "kubernetes.io/limit-ranger";

/// What to append to a message about a container, if a LimitRange has set its memory limit.
pub fn default_limit(gathered: &Gathered, pod: &Value, container: &Value) -> String {
    let own = text(container, "/name");
    let mut defaults = pod["metadata"]["annotations"][DEFAULTED].as_str().unwrap_or_default().split("; ");
    if !defaults
        .any(|it| it.contains("memory") && it.contains(" limit for ") && it.ends_with(&format!(" {own}")))
    {
        return String::new();
    }
    let mut all = items(pod, "/spec/containers").iter().chain(items(pod, "/spec/initContainers"));
    let limit = all.find(|it| it["name"] == own).map_or("", |it| text(it, LIMIT));
    let sets_it =
        |range: &&Value| items(range, "/spec/limits").iter().any(|it| it["default"]["memory"] == limit);
    let range = gathered.of_kind("LimitRange").find(sets_it);
    let range = range.map_or("a LimitRange".to_owned(), |it| format!("LimitRange {}", name(it)));
    format!("; its memory limit of {limit} is the default of {range}")
}

/// The finding for a control plane pod with too low a limit. The kernel may kill only the API server, which k0s starts again,
/// so the pod need not report that.
pub fn shortage(gathered: &Gathered, pod: &Value, since: &Value) -> Option<Finding> {
    let container = own_container(&pod["spec"]);
    let limit = text(container, LIMIT);
    (container["name"] == "controller" && is_less(limit, LEAST_FOR_K0S)).then(|| {
        let why = format!("k0s cannot run in {limit}{}", default_limit(gathered, pod, container));
        Finding::new(TOO_LITTLE_MEMORY, &why, since)
    })
}

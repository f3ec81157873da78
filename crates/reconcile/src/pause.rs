//! Whether an object is paused. Nothing but its condition `Paused` is written then (K-9).

use cluster_api::conditions::PAUSED;
use cluster_api::reason;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;

use crate::effect::{Condition, ConditionStatus};

/// An object with this annotation is paused, whatever its value is.
pub const PAUSED_ANNOTATION: &str = "cluster.x-k8s.io/paused";

/// Why an object is paused.
pub(crate) fn why_paused(meta: &ObjectMeta, cluster: Option<&str>, cluster_paused: bool) -> Option<String> {
    if meta.annotations.as_ref().is_some_and(|all| all.contains_key(PAUSED_ANNOTATION)) {
        return Some(format!("annotation {PAUSED_ANNOTATION} is set"));
    }
    cluster_paused.then(|| format!("spec.paused of Cluster {} is set", cluster.unwrap_or_default()))
}

/// The condition `Paused`.
pub(crate) fn condition(why: Option<String>) -> Condition {
    match why {
        Some(why) => Condition::new(PAUSED, ConditionStatus::True, reason::PAUSED, why),
        None => Condition::new(PAUSED, ConditionStatus::False, reason::NOT_PAUSED, ""),
    }
}

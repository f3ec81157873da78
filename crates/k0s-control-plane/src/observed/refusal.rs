//! Whether a provider says that it has failed to create a host (I-41).
//!
//! The contract has no field for that. Several providers set the provider ID and the addresses only long after a host has
//! booted, and report errors of any severity meanwhile. So only failures of the steps before the boot count.

use cluster_api::contract::{self, Contract};
use kube::api::DynamicObject;
use serde_json::Value;

/// How the reasons for such failures end.
const REASONS: [&str; 8] = [
    "ProvisionFailed",
    "CreateFailed",
    "CloningFailed",
    "PoweringOnFailed",
    "TaskFailed",
    "TaskFailure",
    "ImagePullFailed",
    "Unschedulable",
];
/// The values of `failureReason` in contract v1beta1 that stand for the same failures as [`REASONS`].
const TERMINAL: [&str; 2] = ["InvalidConfiguration", "InsufficientResources"];
const LISTS: [&str; 3] =
    ["/status/conditions", "/status/v1beta2/conditions", "/status/deprecated/v1beta1/conditions"];

/// Whether an infrastructure machine shows that it has a host.
pub fn shows_host(body: &Value) -> bool {
    let is_provisioned = |contract: Contract| {
        contract.provisioned_field().split('.').fold(body, |outer, field| &outer[field]) == true
    };
    body["spec"]["providerID"].as_str().is_some_and(|id| !id.is_empty())
        || !contract::addresses(body).is_empty()
        || [Contract::V1Beta1, Contract::V1Beta2].into_iter().any(is_provisioned)
}

/// The words of the provider. They end when it has seen that the object is deleted.
pub fn of(object: &DynamicObject) -> Option<&str> {
    let (body, meta) = (&object.data, &object.metadata);
    let conditions = LISTS.iter().filter_map(|list| body.pointer(list)?.as_array()).flatten();
    let is_current = |it: &Value| meta.generation.is_some_and(|now| it["observedGeneration"] == now);
    if meta.deletion_timestamp.is_some() && conditions.clone().any(is_current) {
        return None;
    }
    let failures = conditions
        .filter(|it| it["status"] == "False" && REASONS.iter().any(|end| text(it, "reason").ends_with(end)));
    // The message of Ready may only count steps.
    let best = failures.min_by_key(|it| (it["type"] == "Ready", text(it, "message").is_empty()));
    let status = &body["status"];
    let (reason, message) = match best {
        Some(it) => (text(it, "reason"), text(it, "message")),
        None if TERMINAL.contains(&text(status, "failureReason")) => {
            (text(status, "failureReason"), text(status, "failureMessage"))
        }
        None => return None,
    };
    Some(if message.is_empty() { reason } else { message })
}

fn text<'a>(object: &'a Value, key: &str) -> &'a str {
    object[key].as_str().unwrap_or_default()
}

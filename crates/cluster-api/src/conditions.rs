//! Types of conditions and reasons that Cluster API defines, and how a condition is found.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;

/// On a Cluster: its infrastructure is provisioned.
pub(crate) const INFRASTRUCTURE_READY: &str = "InfrastructureReady";
/// On a Cluster: its control plane accepts requests.
pub(crate) const CONTROL_PLANE_INITIALIZED: &str = "ControlPlaneInitialized";
/// The object is paused: controllers leave it alone.
pub const PAUSED: &str = "Paused";
/// The controller could do its work.
pub const RECONCILED: &str = "Reconciled";
/// On a Machine: its bootstrap config, its infrastructure and its Node are ready.
pub const READY: &str = "Ready";
/// On a Machine: it has been ready for long enough.
pub const AVAILABLE: &str = "Available";
/// On a Machine: its Node is ready.
pub const NODE_READY: &str = "NodeReady";
/// On a Machine: it has passed its MachineHealthCheck.
pub const HEALTH_CHECK_SUCCEEDED: &str = "HealthCheckSucceeded";
/// On a Machine: `False` while a MachineHealthCheck waits for its owner to replace it.
pub const OWNER_REMEDIATED: &str = "OwnerRemediated";
/// On a Machine: it is being deleted. The reason names the current step.
pub const DELETING: &str = "Deleting";

/// Reason of [`DELETING`]: a pre-drain hook holds the Machine.
pub const WAITING_FOR_PRE_DRAIN_HOOK: &str = "WaitingForPreDrainHook";
/// Reason of [`DELETING`]: the Node is drained, and only pre-terminate hooks hold the Machine.
pub const WAITING_FOR_PRE_TERMINATE_HOOK: &str = "WaitingForPreTerminateHook";

/// The condition of that type, if there is one.
pub fn find<'a>(conditions: &'a [Condition], type_: &str) -> Option<&'a Condition> {
    conditions.iter().find(|condition| condition.type_ == type_)
}

/// Whether a condition of that type exists and is `True`.
pub fn is_true(conditions: &[Condition], type_: &str) -> bool {
    find(conditions, type_).is_some_and(|condition| condition.status == "True")
}

/// Whether a condition of that type exists and is `False`.
pub fn is_false(conditions: &[Condition], type_: &str) -> bool {
    find(conditions, type_).is_some_and(|condition| condition.status == "False")
}

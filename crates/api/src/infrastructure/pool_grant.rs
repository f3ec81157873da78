//! PoolGrant: lets another namespace take hosts from a pool.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

cluster_api::kind! {
    /// Lets the RemoteMachines of another namespace take hosts from a pool of this namespace.
    PoolGrant { group: "infrastructure.cluster.x-k8s.io", version: "v1beta2", kind: "PoolGrant", plural: "poolgrants", spec: PoolGrantSpec }
}

/// The name of a namespace.
pub(crate) const NAMESPACE_PATTERN: &str = "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$";

/// Which namespace may take how many hosts of which pool. A change or a deletion affects only new reservations.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PoolGrantSpec {
    /// The `spec.pool` of PooledRemoteMachines in the namespace of this grant.
    #[schemars(length(min = 1))]
    pub pool: String,
    /// The namespace that may take hosts. Its RemoteMachines name the namespace of this grant in `spec.poolNamespace`.
    #[schemars(extend("pattern" = NAMESPACE_PATTERN))]
    pub namespace: String,
    /// How many hosts that namespace may have. Hosts that it has used last count too, unless they are paused, and it
    /// gets those again before others. Of several grants for the same pool and namespace, the one with the highest limit applies.
    #[schemars(range(min = 0))]
    pub limit: i32,
    /// Whether used hosts pass between namespaces. A team is root on its hosts, and can leave things that no cleanup
    /// finds. `Keep` (default): a used host stays with its namespace until it gets the annotation
    /// `k0smotron.io/mark-reinstalled: "true"`. `PassOn`: cleaned hosts pass between all namespaces whose grants have
    /// this value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub used_hosts: Option<UsedHosts>,
}

/// Whether used hosts pass between namespaces.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum UsedHosts {
    /// A used host stays with its namespace until it is marked as reinstalled.
    Keep,
    /// A cleaned host can go to another namespace whose grant has this value.
    PassOn,
}

//! Tells node autoscalers and the node controller which control plane pods they may evict (H-99).

use hosted_storage::Location;
use serde_json::{Value, json};

use crate::desired::Desired;

/// cluster-autoscaler removes no node with an emptyDir that is not listed here.
const SCRATCH: &str = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes";
const SAFE_TO_EVICT: &str = "cluster-autoscaler.kubernetes.io/safe-to-evict";
const DO_NOT_DISRUPT: &str = "karpenter.sh/do-not-disrupt";

/// Adds the settings about eviction to a pod template.
pub fn add_to(template: &mut Value, desired: &Desired<'_>) {
    if matches!(desired.storage.location(), Location::Pod | Location::Node) {
        template["metadata"]["annotations"][SAFE_TO_EVICT] = json!("false");
        template["metadata"]["annotations"][DO_NOT_DISRUPT] = json!("true");
        // By default a pod is evicted when its node has been down for five minutes, and would be gone when that returns.
        let tolerate = |key| json!({"key": key, "operator": "Exists", "effect": "NoExecute"});
        let taints = ["node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"];
        template["spec"]["tolerations"] = json!(taints.map(tolerate));
        return;
    }
    let volumes = template["spec"]["volumes"].as_array().into_iter().flatten();
    let names = volumes.filter(|it| it["emptyDir"].is_object()).filter_map(|it| it["name"].as_str());
    let scratch: Vec<_> = names.filter(|name| desired.volumes.iter().all(|it| it.name != *name)).collect();
    if !scratch.is_empty() {
        template["metadata"]["annotations"][SCRATCH] = scratch.join(",").into();
    }
}

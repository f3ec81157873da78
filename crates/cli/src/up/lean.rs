//! Settings with which a short-lived control plane starts sooner, needs less, and ends sooner.

use serde_json::{Value, json};

use super::worker_pod::CONTROLLER_BURST;

/// Go's heaps grow by this percentage between collections, instead of doubling. Unlike with `GOMEMLIMIT`, the room grows
/// with the cluster, so a large one does not collect without pause.
const GOGC: &str = "25";

/// Enough for an ordinary stop of k0s. The data ends with the pod, so a slow stop is not worth waiting for.
const GRACE_SECONDS: u32 = 2;

/// Tunes a single replica with sqlite on an emptyDir.
pub fn apply(spec: &mut Value, has_workers: bool) {
    // No other pod can share this database, so the leases would guard nothing.
    let alone = json!({"extraArgs": {"leader-elect": "false"}});
    let mut manager = alone.clone();
    manager["extraArgs"]["kube-api-burst"] = json!(CONTROLLER_BURST);
    k0s::merge(spec, json!({"k0sConfig": {"spec": {"controllerManager": manager, "scheduler": alone}}}));
    // The usual pause lets the Service move requests to another replica, and there is none.
    let mut container =
        json!({"name": "controller", "lifecycle": {"preStop": {"exec": {"command": ["sleep", "0"]}}}});
    // Frequent collections take CPU from workers that start at the same time, and would delay the first pod by seconds.
    if !has_workers {
        container["env"] = json!([{"name": "GOGC", "value": GOGC}]);
    }
    spec["podTemplate"]["spec"] =
        json!({"terminationGracePeriodSeconds": GRACE_SECONDS, "containers": [container]});
}

#[cfg(test)]
mod tests {
    #[test]
    fn lasting_data_keeps_its_grace_period_and_workers_keep_their_cpu() {
        for (arguments, expected) in
            [("a", [false, false]), ("--ttl 1h", [true, true]), ("--ttl 1h --workers 1", [true, false])]
        {
            let manifest = crate::up::manifest::tests::manifest(arguments).unwrap().to_string();
            assert_eq!(["terminationGrace", "GOGC"].map(|it| manifest.contains(it)), expected, "{arguments}");
        }
    }
}

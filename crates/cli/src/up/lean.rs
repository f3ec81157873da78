//! Settings with which a short-lived control plane starts and ends sooner.

use serde_json::{Value, json};

use super::worker_pod::CONTROLLER_BURST;

/// If kine claims to be a later etcd, the API server answers lists from its cache, and first asks kine whether that is
/// current. kine takes up to a second for each answer, which adds three to a start, and the answer can overtake an event,
/// which a new watch then misses (k3s-io/kine#731). k0s removes the first `KINE_`.
const WITHOUT_PROGRESS_REQUESTS: (&str, &str) = ("KINE_KINE_EMULATED_ETCD_VERSION", "3.5.12");

/// Enough for an ordinary stop of k0s. The data ends with the pod, so a slow stop is not worth waiting for.
const GRACE_SECONDS: u32 = 2;

/// Tunes a single replica with sqlite on an emptyDir.
pub fn apply(spec: &mut Value) {
    // No other pod can share this database, so the leases would guard nothing.
    let alone = json!({"extraArgs": {"leader-elect": "false"}});
    let mut manager = alone.clone();
    manager["extraArgs"]["kube-api-burst"] = json!(CONTROLLER_BURST);
    k0s::merge(spec, json!({"k0sConfig": {"spec": {"controllerManager": manager, "scheduler": alone}}}));
    let (name, value) = WITHOUT_PROGRESS_REQUESTS;
    let container = json!({
        "name": "controller", "env": [{"name": name, "value": value}],
        // The usual pause lets the Service move requests to another replica, and there is none.
        "lifecycle": {"preStop": {"exec": {"command": ["sleep", "0"]}}},
    });
    spec["podTemplate"]["spec"] =
        json!({"terminationGracePeriodSeconds": GRACE_SECONDS, "containers": [container]});
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_cluster_that_stays_keeps_the_usual_settings() {
        for (arguments, is_lean) in [("a", false), ("--ttl 1h", true), ("--ttl 1h --workers 1", true)] {
            let manifest = crate::up::manifest::tests::manifest(arguments).unwrap().to_string();
            assert_eq!(
                ["terminationGrace", "KINE_"].map(|it| manifest.contains(it)),
                [is_lean; 2],
                "{arguments}"
            );
        }
    }
}

//! Whether CoreDNS and kube-proxy run. Without them the Nodes are Ready, but pods find no Service.

use kube::Client;
use serde_json::Value;

use super::questions::{get, list, text};

/// The name for users, the workload in `kube-system`, the field that counts its missing pods, and their label `k8s-app`.
const ADD_ONS: [(&str, &str, &str, &str); 2] = [
    ("kube-proxy", "daemonsets/kube-proxy", "numberUnavailable", "kube-proxy"),
    ("CoreDNS", "deployments/coredns", "unavailableReplicas", "kube-dns"),
];

/// `Ok` also if one is turned off or is still starting, and `None` if that cannot be told.
pub(super) async fn check(client: &Client) -> Option<Result<(), String>> {
    for (name, workload, missing, label) in ADD_ONS {
        let found = get(client, &format!("/apis/apps/v1/namespaces/kube-system/{workload}")).await;
        if found.is_some_and(|it| it["status"][missing].as_u64() > Some(0)) {
            let path =
                format!("/api/v1/namespaces/kube-system/pods?limit=100&labelSelector=k8s-app%3D{label}");
            if let Some(problem) =
                list(&get(client, &path).await?["items"]).find_map(|pod| problem(name, pod))
            {
                return Some(Err(workload::one_line(&problem)));
            }
        }
    }
    Some(Ok(()))
}

/// Cause and remedy, if a pod will not start by itself.
fn problem(name: &str, pod: &Value) -> Option<String> {
    let (node, status) = (text(&pod["spec"]["nodeName"]), &pod["status"]["containerStatuses"][0]);
    let why = match text(&status["state"]["waiting"]["reason"]) {
        reason if reason.contains("Image") => format!(
            "that cannot pull the image {}; put the images of this k0s version on the hosts, or into their registry",
            text(&pod["spec"]["containers"][0]["image"])
        ),
        // It restarts for a while when the network of its Node is new.
        _ if status["ready"] != true && status["restartCount"].as_u64() > Some(3) => {
            format!("it keeps exiting; read the log of pod kube-system/{}", text(&pod["metadata"]["name"]))
        }
        _ => return None,
    };
    Some(format!("{name} does not run on Node {node}, because {why}"))
}

#[test]
fn only_a_pod_that_will_not_start_by_itself_is_a_fault() {
    let of = |reason: &str, restarts: u32| {
        let status = serde_json::json!({"restartCount": restarts, "state": {"waiting": {"reason": reason}}});
        let pod = serde_json::json!({
            "metadata": {"name": "p"}, "spec": {"nodeName": "n", "containers": [{"image": "dns:2"}]},
            "status": {"containerStatuses": [status]},
        });
        problem("CoreDNS", &pod).unwrap_or_default()
    };
    assert_eq!([of("ContainerCreating", 0), of("CrashLoopBackOff", 2)], ["", ""]);
    assert!(
        of("ErrImageNeverPull", 0)
            .starts_with("CoreDNS does not run on Node n, because that cannot pull the image dns:2")
    );
    assert!(of("CrashLoopBackOff", 4).ends_with("pod kube-system/p"));
}

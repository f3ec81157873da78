//! Whether the API server reaches a kubelet, as it must for logs and exec.

use jiff::{SignedDuration, Timestamp};
use kube::Client;
use serde_json::Value;

use super::questions::{get, get_text, list, text};

/// So many Nodes are tried, because one may just have died.
const MOST_TRIED: usize = 2;
/// An agent may take this long to pull its image.
const START_LIMIT: SignedDuration = SignedDuration::from_mins(5);

/// `Ok` also if no Node could have an agent, and `None` if that cannot be told. `known` is a Node that was reached before.
pub(super) async fn check(
    client: &Client,
    known: &mut Option<String>,
    now: Timestamp,
) -> Option<Result<(), String>> {
    if let Some(node) = known
        && reach(client, node).await.is_ok()
    {
        return Some(Ok(()));
    }
    *known = None;
    let nodes: Vec<_> = {
        let all = get(client, "/api/v1/nodes?limit=10&fieldSelector=spec.unschedulable%3Dfalse").await?;
        let in_service = list(&all["items"]).filter(|node| is_in_service(node));
        in_service.take(MOST_TRIED).map(|node| text(&node["metadata"]["name"]).to_owned()).collect()
    };
    let mut error = None;
    for node in nodes {
        match reach(client, &node).await {
            Ok(()) => {
                *known = Some(node);
                return Some(Ok(()));
            }
            Err(failure) if is_alive(client, &node, now).await => error = Some(failure),
            Err(_) => {}
        }
    }
    let Some(error) = error else { return Some(Ok(())) };
    let agents =
        get(client, "/api/v1/namespaces/kube-system/pods?limit=5&labelSelector=k8s-app%3Dkonnectivity-agent")
            .await?;
    let cause = cause(&error, &agents["items"], now)?;
    Some(Err(workload::one_line(&format!("logs, exec and webhooks fail, because {cause}"))))
}

fn is_in_service(node: &Value) -> bool {
    let is_plain = |it: char| it.is_ascii_alphanumeric() || matches!(it, '.' | '-');
    list(&node["status"]["conditions"]).any(|it| it["type"] == "Ready" && it["status"] == "True")
        && node["status"]["nodeInfo"]["operatingSystem"] == "linux"
        && text(&node["metadata"]["name"]).chars().all(is_plain)
}

/// A Node stays Ready for almost a minute after its host has stopped.
async fn is_alive(client: &Client, node: &str, now: Timestamp) -> bool {
    let lease =
        get(client, &format!("/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/{node}")).await;
    let renewed = lease.and_then(|lease| text(&lease["spec"]["renewTime"]).parse().ok());
    renewed.is_some_and(|at| now.duration_since(at) < SignedDuration::from_secs(30))
}

/// Any other error comes from the kubelet or its host, and so has passed through the tunnel.
async fn reach(client: &Client, node: &str) -> Result<(), String> {
    match get_text(client, &format!("/api/v1/nodes/{node}/proxy/healthz")).await {
        None => Err(String::new()),
        Some(Err(error)) if error.contains("No agent available") || is_of_server(&error) => Err(error),
        Some(_) => Ok(()),
    }
}

fn is_of_server(error: &str) -> bool {
    error.contains("konnectivity-server.sock")
}

/// Cause and remedy, unless the agents are still starting.
fn cause(error: &str, agents: &Value, now: Timestamp) -> Option<String> {
    if is_of_server(error) {
        return Some("the konnectivity server does not run; find its error in the log of k0s".to_owned());
    }
    let states = list(agents).map(|pod| (pod, &pod["status"]["containerStatuses"][0]["state"]));
    if let Some((pod, _)) =
        states.clone().find(|(_, state)| text(&state["waiting"]["reason"]).contains("Image"))
    {
        let image = text(&pod["spec"]["containers"][0]["image"]);
        return Some(format!(
            "the konnectivity agents cannot pull the image {image}; correct spec.images.konnectivity in the k0s configuration"
        ));
    }
    let has_run = |state: &Value| state.is_object() && state["waiting"]["reason"] != "ContainerCreating";
    if let Some((pod, _)) = states.clone().find(|(_, state)| has_run(state)) {
        let argument = |name: &str| {
            list(&pod["spec"]["containers"][0]["args"])
                .find_map(|it| text(it).strip_prefix(name))
                .unwrap_or_default()
        };
        let (host, port) = (argument("--proxy-server-host="), argument("--proxy-server-port="));
        return Some(format!(
            "no konnectivity agent is connected; let the workers reach port {port} of {host}, through firewalls and the load balancer"
        ));
    }
    let is_young = |pod: &Value| {
        text(&pod["metadata"]["creationTimestamp"])
            .parse()
            .is_ok_and(|at| now.duration_since(at) < START_LIMIT)
    };
    let remedy = "no konnectivity agent has started; read the events of DaemonSet kube-system/konnectivity-agent and its pods";
    (!list(agents).any(is_young)).then(|| remedy.to_owned())
}

#[test]
fn an_agent_that_is_still_starting_is_no_fault() {
    let start = Timestamp::UNIX_EPOCH;
    let of = |state: Value, minutes| {
        let container = serde_json::json!({"image": "typo", "args": ["--proxy-server-host=lb", "--proxy-server-port=8132"]});
        let agents = serde_json::json!([{
            "metadata": {"creationTimestamp": start},
            "spec": {"containers": [container]},
            "status": {"containerStatuses": [{"state": state}]},
        }]);
        cause("No agent available", &agents, start + SignedDuration::from_mins(minutes)).unwrap_or_default()
    };
    let waiting = |reason| serde_json::json!({"waiting": {"reason": reason}});
    assert_eq!(of(waiting("ContainerCreating"), 4), "");
    assert!(of(waiting("ContainerCreating"), 5).contains("has started"));
    assert!(of(waiting("ImagePullBackOff"), 0).contains("the image typo"));
    assert!(of(serde_json::json!({"running": {}}), 0).contains("port 8132 of lb"));
}

//! Whether the API server reaches a kubelet, as it must for logs and exec.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use kube::Client;
use serde_json::Value;

use super::questions::{get, get_within, list, text};

/// So many Nodes are tried, because one may just have died.
const MOST_TRIED: usize = 2;
/// An agent waits five seconds for a kubelet, and only its error tells that it is connected.
const TIMEOUT: Duration = Duration::from_secs(12);
const NO_AGENT: &str = "No agent available";
/// An agent may take this long to pull its image.
const START_LIMIT: SignedDuration = SignedDuration::from_mins(5);

/// What one check remembers for the next.
#[derive(Default)]
pub(super) struct Known {
    /// A Node that the API server has reached.
    pub node: Option<String>,
    /// The first old renewal time that was seen of each Node that is not reached.
    renewals: BTreeMap<String, Timestamp>,
}

impl Known {
    /// A Node stays Ready for almost a minute after its host has stopped. The time in its Lease is that of the host, whose
    /// clock may be behind, so any renewal counts too.
    fn is_alive(&mut self, node: &str, renewed: Timestamp, now: Timestamp) -> bool {
        now.duration_since(renewed) < SignedDuration::from_secs(30)
            || *self.renewals.entry(node.to_owned()).or_insert(renewed) != renewed
    }
}

/// `Ok` also if no Node could have an agent, and `None` if that cannot be told.
pub(super) async fn check(client: &Client, known: &mut Known, now: Timestamp) -> Option<Result<(), String>> {
    if let Some(node) = &known.node
        && reach(client, node).await.is_ok()
    {
        return Some(Ok(()));
    }
    known.node = None;
    let nodes: Vec<_> = {
        let all = get(client, "/api/v1/nodes?limit=10&fieldSelector=spec.unschedulable%3Dfalse").await?;
        let in_service = list(&all["items"]).filter(|node| is_in_service(node));
        in_service.take(MOST_TRIED).map(|node| text(&node["metadata"]["name"]).to_owned()).collect()
    };
    known.renewals.retain(|node, _| nodes.contains(node));
    let mut error = None;
    for node in nodes {
        match reach(client, &node).await {
            Ok(()) => {
                *known = Known { node: Some(node), ..Known::default() };
                return Some(Ok(()));
            }
            Err(failure) if known.is_alive(&node, renewed(client, &node).await?, now) => {
                error = Some((node, failure));
            }
            Err(_) => {}
        }
    }
    let Some((node, error)) = error else { return Some(Ok(())) };
    let agents =
        get(client, "/api/v1/namespaces/kube-system/pods?limit=5&labelSelector=k8s-app%3Dkonnectivity-agent")
            .await?;
    let cause = cause(&node, &error, &agents["items"], now)?;
    Some(Err(workload::one_line(&format!("logs, exec and webhooks fail, because {cause}"))))
}

fn is_in_service(node: &Value) -> bool {
    let is_plain = |it: char| it.is_ascii_alphanumeric() || matches!(it, '.' | '-');
    list(&node["status"]["conditions"]).any(|it| it["type"] == "Ready" && it["status"] == "True")
        && node["status"]["nodeInfo"]["operatingSystem"] == "linux"
        && text(&node["metadata"]["name"]).chars().all(is_plain)
}

async fn renewed(client: &Client, node: &str) -> Option<Timestamp> {
    let lease =
        get(client, &format!("/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/{node}")).await;
    text(&lease?["spec"]["renewTime"]).parse().ok()
}

async fn reach(client: &Client, node: &str) -> Result<(), String> {
    match get_within(TIMEOUT, client, &format!("/api/v1/nodes/{node}/proxy/healthz")).await {
        None => Err(String::new()),
        Some(Err(error)) if is_on_the_way(&error) => Err(error),
        Some(_) => Ok(()),
    }
}

/// Any other error is an answer of the kubelet.
fn is_on_the_way(error: &str) -> bool {
    is_of_server(error)
        || [NO_AGENT, "dial", "timeout", "deadline exceeded"].iter().any(|it| error.contains(it))
}

fn is_of_server(error: &str) -> bool {
    error.contains("konnectivity-server.sock")
}

/// Cause and remedy, unless the agents are still starting.
fn cause(node: &str, error: &str, agents: &Value, now: Timestamp) -> Option<String> {
    if is_of_server(error) {
        return Some("the konnectivity server does not run; find its error in the log of k0s".to_owned());
    }
    if !error.contains(NO_AGENT) {
        return Some(format!(
            "the kubelet of Node {node} cannot be reached; let the cluster's Nodes and pods connect to port 10250 of that Node"
        ));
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
        // With node-local load balancing, the agents connect to a proxy on their own Node.
        let way = if ["localhost", "127.0.0.1", "::1"].contains(&host) {
            "the konnectivity port of each controller, by default 8132, through firewalls".to_owned()
        } else {
            format!("port {port} of {host}, through firewalls and the load balancer")
        };
        return Some(format!("no konnectivity agent is connected; let the workers reach {way}"));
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
        cause("a", NO_AGENT, &agents, start + SignedDuration::from_mins(minutes)).unwrap_or_default()
    };
    let waiting = |reason| serde_json::json!({"waiting": {"reason": reason}});
    assert_eq!(of(waiting("ContainerCreating"), 4), "");
    assert!(of(waiting("ContainerCreating"), 5).contains("has started"));
    assert!(of(waiting("ImagePullBackOff"), 0).contains("the image typo"));
    assert!(of(serde_json::json!({"running": {}}), 0).contains("port 8132 of lb"));
}

#[test]
fn a_blocked_kubelet_is_neither_healthy_nor_a_missing_agent() {
    let container =
        serde_json::json!({"args": ["--proxy-server-host=localhost", "--proxy-server-port=7132"]});
    let agents = serde_json::json!([{
        "spec": {"containers": [container]}, "status": {"containerStatuses": [{"state": {"running": {}}}]},
    }]);
    let of = |error: &str| cause("w1", error, &agents, Timestamp::UNIX_EPOCH).unwrap();
    for end in ["i/o timeout", "connect: connection refused", "connect: no route to host"] {
        let error = format!("error trying to reach service: dial tcp 192.0.2.7:10250: {end}");
        assert!(is_on_the_way(&error) && of(&error).contains("Node w1 cannot be reached"), "{end}");
    }
    assert!(of("").contains("10250") && !is_on_the_way("Forbidden (user=kubernetes, verb=get)"));
    assert!(of(NO_AGENT).contains("each controller, by default 8132"));
}

#[test]
fn a_node_whose_clock_is_behind_is_alive_once_it_renews_its_lease() {
    let at = |seconds| Timestamp::UNIX_EPOCH + SignedDuration::from_secs(seconds);
    let mut known = Known::default();
    let stopped =
        [(0, 10), (5, 20), (5, 40), (5, 50)].map(|(renewed, now)| known.is_alive("a", at(renewed), at(now)));
    assert_eq!(stopped, [true, true, false, false]);
    let behind =
        [(0, 300), (60, 360), (60, 365)].map(|(renewed, now)| known.is_alive("b", at(renewed), at(now)));
    assert_eq!(behind, [false, true, true]);
}

//! Pods on nodes that are down (H-96). A StatefulSet creates no successor until the kubelet confirms that a pod has
//! stopped, and a dead one never does.

use api::reasons::cluster::nodes_available::{MOST_NODES_DOWN, NODE_DOWN, VOLUME_STRANDED};
use cluster_api::Reason;
use hosted_storage::Location;
use jiff::{SignedDuration, Timestamp};

use crate::hosting_cluster::facts::Hosting;
use crate::observed::Observed;
use crate::observed::facts::{Object, PodFact};
use crate::observed::members_record::MembersRecord;
use crate::resources::script;

/// By then all nodes that have failed together are NotReady, and a kubelet that only restarts is back.
const NODE_TIMEOUT: SignedDuration = SignedDuration::from_secs(30);

/// The next pod to remove without its kubelet. It may still run, so it must have no data that counts.
pub fn to_force<'a>(observed: &'a Observed, record: Option<&MembersRecord>) -> Option<&'a Object<PodFact>> {
    let controllers = observed.pods.iter().filter(|pod| is_stateless(observed, pod));
    // etcd refuses a member that it has removed, whatever is on its volume.
    let former_members = observed.etcd_pods.iter().filter(|pod| {
        let is_retired = |uid| record.is_some_and(|record| record.retired.contains(uid));
        pod.deleting && observed.etcd_claim(&pod.name).is_some_and(|it| is_retired(&it.uid))
    });
    let is_due = |pod: &&Object<PodFact>| due_at(observed, pod).is_some_and(|at| at <= observed.now);
    controllers.chain(former_members).filter(|pod| !was_forced(pod)).find(is_due)
}

/// Only a finalizer holds such a pod.
fn was_forced(pod: &Object<PodFact>) -> bool {
    pod.deleting && pod.fact.ending.is_none()
}

fn is_stateless(observed: &Observed, pod: &Object<PodFact>) -> bool {
    // A pod of another revision may still have a data source that names no server.
    let has_this_source = observed.control_plane.as_ref().is_some_and(|set| !script::restarts_itself(set));
    observed.storage().allows_second_pod()
        && !observed.storage().runs_nats()
        && !pod.fact.has_claim
        && has_this_source
}

fn due_at(observed: &Observed, pod: &Object<PodFact>) -> Option<Timestamp> {
    // A pod that is pinned to the node would otherwise be replaced in a tight loop.
    let since = Some(observed.placement.stranded_since(pod)?).max(pod.created);
    // After an outage of most nodes, the others are likely to return too.
    since.max(observed.placement.most_ready_since)?.checked_add(NODE_TIMEOUT).ok()
}

/// The ordinal from which on the StatefulSet of the control plane creates no pod, because it waits for that one.
pub fn blocked_from(observed: &Observed) -> Option<i32> {
    let stranded = observed.pods.iter().filter(|pod| observed.placement.stranded_since(pod).is_some());
    stranded.filter_map(Object::ordinal).min().filter(|_| !observed.storage().runs_nats())
}

pub fn most_are_down(observed: &Observed) -> bool {
    observed.placement.down * 2 > observed.placement.nodes
}

/// When a pod is due. The nodes of a hosting cluster are watched only once a pod there fails to end.
pub fn timer(observed: &Observed) -> Option<Timestamp> {
    let overdue = |pod: &Object<PodFact>| {
        Some(pod.fact.ending.as_ref().filter(|_| observed.hosting != Hosting::Here)?.1)
    };
    let all = observed
        .pods
        .iter()
        .chain(&observed.etcd_pods)
        .filter_map(|pod| due_at(observed, pod).or(overdue(pod)));
    all.filter(|at| *at > observed.now).min()
}

/// What waits for which node, and the remedy.
pub fn problem(observed: &Observed) -> Option<(Reason, String)> {
    let pods = observed
        .etcd_pods
        .iter()
        .map(|pod| (pod, false))
        .chain(observed.pods.iter().map(|pod| (pod, is_stateless(observed, pod))));
    let stranded = pods.filter(|(pod, _)| observed.placement.stranded_since(pod).is_some());
    let Some((pod, moves)) = stranded.min_by_key(|(_, moves)| *moves) else {
        let (claim, node) = observed.placement.stranded_claims.first_key_value()?;
        let message = format!(
            "PVC {claim} is tied to node {node}, which can no longer run its pod; the member is replaced \
             automatically if the other members have a quorum. Otherwise repair the node, or restore a \
             Snapshot"
        );
        return Some((VOLUME_STRANDED, message));
    };
    let (pod, node) = (&pod.name, pod.fact.node.as_ref()?);
    let (reason, next) = if most_are_down(observed) {
        (
            MOST_NODES_DOWN,
            "most other nodes are not Ready either, so no pod is moved. Check the nodes and their network"
                .to_owned(),
        )
    } else if moves {
        (NODE_DOWN, "the pod holds no data, and is moved to another node automatically".to_owned())
    } else if matches!(observed.storage().location(), Location::Pod | Location::Node) {
        (
            NODE_DOWN,
            "the only copy of the database is on that node, so bring it back online. Deleting the Node or \
             the pod loses the data"
                .to_owned(),
        )
    } else {
        let remedy = format!(
            "the pod holds data and may still be running, so it is not force-deleted. Bring the node back \
             online. If you cannot, and the volume can move or other members have the data, power the node \
             off and then delete the Node or run: kubectl taint node {node} \
             node.kubernetes.io/out-of-service=nodeshutdown:NoExecute"
        );
        (NODE_DOWN, remedy)
    };
    Some((reason, format!("node {node} of {pod} is not Ready; {next}")))
}

/// The node of a pod that cannot be stopped, because that node is down.
pub fn dead_node(observed: &Observed) -> Option<&str> {
    let mut pods = observed.etcd_pods.iter().chain(&observed.pods);
    pods.find(|pod| observed.placement.stranded_since(pod).is_some())?.fact.node.as_deref()
}

//! Whether the pods of a StatefulSet are gone, so that an operation may work on their volumes.

use jiff::Timestamp;

use crate::observed::facts::{Object, PodFact, StatefulSetFact};

/// What to wait for while a pod exists or may be created, and when that changes by time alone. No pod is deleted by
/// force, because it may still run on a node that does not answer.
pub fn unless_gone(
    now: Timestamp,
    set: Option<&Object<StatefulSetFact>>,
    pods: &[Object<PodFact>],
) -> Option<(String, Option<Timestamp>)> {
    let message = if let Some(pod) = pods.first() {
        let node = pod.fact.ending.as_ref().filter(|(_, by)| *by <= now).map(|(node, _)| {
            format!("; if node {node} is unreachable, start it again, or power it off and delete the Node")
        });
        format!("waiting for pod {} to end{}", pod.name, node.unwrap_or_default())
    } else {
        let set = set.filter(|set| !set.fact.recorded && (set.fact.replicas > 0 || !set.fact.current))?;
        format!("waiting for StatefulSet {} to scale down", set.name)
    };
    let timer = pods.first().and_then(|pod| Some(pod.fact.ending.as_ref()?.1)).filter(|by| *by > now);
    Some((message, timer))
}

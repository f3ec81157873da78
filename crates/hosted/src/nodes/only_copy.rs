//! The only copy of the data, while it cannot leave its node or its pod (H-153, H-155).
//!
//! A budget refuses the eviction of each member, also while etcd has further ones, so that no drain can overlap with their change.
//! On a cordoned node etcd grows to three members, replaces the first one, and shrinks again.

use hosted_storage::Location;

use super::local_volumes;
use crate::observed::facts::{NodeFact, Object, PodFact, PvcFact};
use crate::observed::placement::{LocalData, Tie};
use crate::observed::{Observed, go_template};
use crate::preflight::permits::StatefulSetRole;
use crate::storage::{claims, data_volume};

/// The fewest members among which one can be replaced.
const MEMBERS_OF_A_MOVE: i32 = 3;

fn set(observed: &Observed) -> StatefulSetRole {
    if observed.storage().runs_etcd() { StatefulSetRole::Etcd } else { StatefulSetRole::ControlPlane }
}

/// Whether the cluster is meant to have one copy of data that matters.
fn applies(observed: &Observed) -> bool {
    let copies = if set(observed) == StatefulSetRole::Etcd {
        observed.spec.etcd_replicas()
    } else {
        observed.spec.effective_replicas()
    };
    copies == 1
        && observed.spec.has_budgets()
        && !observed.is_disposable
        && set(observed).of(observed).is_some()
}

/// The pods of such a cluster that have a volume with its data, and their PVCs.
pub fn claims(observed: &Observed) -> impl Iterator<Item = (&str, &Object<PvcFact>)> {
    let applies = applies(observed) && observed.storage().location() == Location::Claims;
    set(observed).pods(observed).iter().filter(move |_| applies).filter_map(|pod| {
        let claim = claims::with_data(observed).find(|claim| claim.ordinal() == pod.ordinal())?;
        (claim.fact.phase == "Bound" && !claim.fact.volume.is_empty()).then_some((&*pod.name, claim))
    })
}

/// The pod of such a cluster that has its data in a hostPath, and its node.
pub fn on_host_path(observed: &Observed) -> Option<(String, Tie)> {
    let pod = observed
        .pods
        .first()
        .filter(|_| applies(observed) && observed.storage().location() == Location::Node)?;
    Some((pod.name.clone(), ("metadata.name".to_owned(), pod.fact.node.clone()?)))
}

/// What follows from a tie. `nodes` is empty if they cannot be read. The only node of a cluster is drained for a reboot at most.
pub fn local_data(tie: &Tie, nodes: &[Object<NodeFact>]) -> Option<LocalData> {
    let (own, others): (Vec<_>, Vec<_>) = nodes.iter().partition(|node| local_volumes::is_tied_to(tie, node));
    (nodes.len() != 1).then(|| LocalData {
        node: own.first().map_or(&tie.1, |node| &node.name).clone(),
        is_draining: !own.is_empty() && own.iter().all(|node| !node.fact.schedulable),
        has_alternative: others.iter().any(|node| node.fact.schedulable && node.fact.ready),
    })
}

/// Whether no pod with the data may be evicted.
pub fn is_pinned(observed: &Observed) -> bool {
    !observed.placement.local_data.is_empty() || data_volume::is_in_a_pod(observed)
}

/// A pod with such a volume on a cordoned node. The first one comes first.
pub fn draining(observed: &Observed) -> Option<(&String, &LocalData)> {
    observed.placement.local_data.iter().find(|(_, data)| data.is_draining)
}

/// The member of etcd that has to move. Any but the first one leaves anyway.
pub fn leaving(observed: &Observed) -> Option<&String> {
    let (pod, data) = draining(observed)?;
    let can_move = data.has_alternative && !go_template::is_in_etcd(observed);
    (can_move && *pod == format!("{}-0", observed.names().etcd())).then_some(pod)
}

/// The first pod of etcd while it is no member. `kubectl drain` repeats its eviction by name, also of a successor on another
/// node, so it ends only if the budget allows that eviction now.
pub fn removed(observed: &Observed) -> Option<String> {
    let first = format!("{}-0", observed.names().etcd());
    observed.etcd_record()?.members.iter().all(|it| it.name != first).then_some(first)
}

/// How many members etcd needs for a move, which lasts until the first one has joined again.
pub fn members(observed: &Observed) -> Option<i32> {
    let rejoins = || {
        observed.status.etcd.as_ref().is_some_and(|it| it.shrinking_since.is_none())
            && removed(observed).is_some()
    };
    (leaving(observed).is_some() || (!observed.placement.local_data.is_empty() && rejoins()))
        .then_some(MEMBERS_OF_A_MOVE)
}

/// Why a drain cannot end by itself, and the ways on.
pub fn blocked_drain(observed: &Observed) -> Option<String> {
    if data_volume::is_in_a_pod(observed) && observed.spec.has_budgets() {
        let (node, _) = observed.placement.hosts.iter().find(|(_, host)| host.is_cordoned)?;
        let remedy = data_volume::remedy(observed);
        // The command needs a node for a pod.
        let first = if observed.placement.nodes == 1 { "uncordon the node, and " } else { "" };
        return Some(format!(
            "node {node} cannot be drained, because the database is on an emptyDir there; {first}move it to a PVC with: {remedy}"
        ));
    }
    let (pod, LocalData { node, has_alternative, .. }) = draining(observed)?;
    let (namespace, name) = (&observed.metadata.namespace, &observed.metadata.name);
    // No budget protects a pod that is Pending.
    if set(observed).pods(observed).iter().all(|it| it.name != *pod || it.fact.is_unschedulable()) {
        return Some(format!(
            "the only copy of the data is on node {node}, where its pod cannot start; uncordon the node, and do not delete it"
        ));
    }
    let way = match (observed.storage().runs_etcd(), has_alternative) {
        (true, _) if go_template::is_in_etcd(observed) => format!(
            "uncordon it, and convert etcd so that it can move: kubectl annotate clusters.k0smotron.io -n {namespace} {name} \
             --overwrite k0smotron.io/restart-at=etcd/$(date +%s)"
        ),
        (true, true) => {
            format!("make room for two more members, to which etcd then moves ({})", lack_of_room(observed)?)
        }
        (true, false) => "add or uncordon another node, to which etcd then moves".to_owned(),
        (false, _) if observed.spec.backup_source().is_err() => "copy the volume to another node".to_owned(),
        (false, _) => format!(
            "{}take a Snapshot with `kubectl k0smotron backup -n {namespace} {name}` while no client writes, and restore it, \
             which creates a new volume",
            if observed.spec.backup.is_some() { "" } else { "set spec.backup, " }
        ),
    };
    Some(format!(
        "node {node} cannot be drained, because the only copy of the data is on its disk; {way}. If the node comes back with \
         its disk, set spec.podDisruptionBudget.enabled to false instead"
    ))
}

/// Why a member that a move needs does not start.
fn lack_of_room(observed: &Observed) -> Option<String> {
    let waits = |pod: &&Object<PodFact>| {
        pod.fact.is_unschedulable()
            && pod.created.is_some_and(|at| observed.now.duration_since(at) >= local_volumes::NODE_TIMEOUT)
    };
    observed
        .pod_refusal()
        .or_else(|| Some(observed.etcd_pods.iter().find(waits)?.fact.problem.as_ref()?.text.clone()))
}

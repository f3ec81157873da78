//! The conditions about backups, restores and moves: those of the `k0smotron.io` Cluster, and what only Machines show.

use api::reasons::cluster::{ready_to_move, restoring, secrets_encrypted};
use api::reasons::snapshot::backup_ready;
use api::restore::RestoreStatus;
use cluster_api::conditions::find;
use cluster_api::names::LABEL_CONTROL_PLANE;
use kube::ResourceExt as _;
use kube::api::DynamicObject;
use reconcile::{Condition, ConditionStatus};

use super::observe::Observed;
use super::status::copied;

/// The types of the conditions that are copied from the `k0smotron.io` Cluster.
pub const TYPES: [&str; 3] = [restoring::TYPE, ready_to_move::TYPE, backup_ready::TYPE];

/// What the cache keeps of a Machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MachineFact {
    /// The Machine belongs to a control plane.
    Controller,
    /// A worker with a Node.
    Worker,
    /// One that has no Node yet.
    WithoutNode,
    /// One whose Node has disappeared.
    NodeGone,
}

#[allow(clippy::unnecessary_wraps, clippy::needless_pass_by_value)] // the signature that a cache needs
pub fn machine(object: DynamicObject) -> anyhow::Result<MachineFact> {
    let status = &object.data["status"];
    Ok(if object.labels().contains_key(LABEL_CONTROL_PLANE) {
        MachineFact::Controller
    } else if status["nodeRef"]["name"].is_null() {
        MachineFact::WithoutNode
    } else if status["conditions"].as_array().into_iter().flatten().any(|it| it["reason"] == "NodeDeleted") {
        MachineFact::NodeGone
    } else {
        MachineFact::Worker
    })
}

/// Whether the record of the data exists, which then blocks a move for as long as that is needed.
pub fn record_guards_move(observed: &Observed) -> bool {
    observed.spec.backup.is_some()
        && observed
            .hosted
            .as_ref()
            .is_some_and(|it| find(&it.status.conditions, ready_to_move::TYPE).is_some())
}

/// The conditions that the `k0smotron.io` Cluster has.
pub fn conditions(observed: &Observed) -> impl Iterator<Item = Condition> {
    TYPES.into_iter().chain([secrets_encrypted::TYPE]).filter_map(|type_| {
        let hosted = observed.hosted.as_ref().filter(|hosted| hosted.ours)?;
        let theirs = find(&hosted.status.conditions, type_)?;
        // Users wait for the others, and must not act on the answer to a former spec.
        let current = (!hosted.is_behind || type_ == backup_ready::TYPE).then_some(theirs);
        let mut condition = copied(type_, current, api::reasons::control_plane::restoring::UNKNOWN);
        if condition.reason == restoring::RESTORED && !observed.node_gone.is_empty() {
            let machines = some_of(&observed.node_gone);
            condition.message =
                format!("the Nodes of Machines {machines} are gone, so replace them; {}", condition.message);
        }
        if type_ == ready_to_move::TYPE
            && (condition.status == ConditionStatus::True
                || condition.reason == ready_to_move::NOT_HIBERNATED)
            && let Some(missing) = unprepared(observed)
        {
            condition = Condition::new(type_, false, ready_to_move::NOT_PREPARED, missing);
        }
        Some(condition)
    })
}

/// `status.restore`, unless that of the `k0smotron.io` Cluster answers a former spec.
pub(super) fn status(observed: &Observed) -> Option<RestoreStatus> {
    let hosted = observed.hosted.as_ref().filter(|hosted| hosted.ours && !hosted.is_behind)?;
    Some(RestoreStatus { observed_generation: observed.generation, ..*hosted.status.restore.clone()? })
}

fn unprepared(observed: &Observed) -> Option<String> {
    if observed.workers > 0 && observed.pinned_address().is_none() && observed.spec.routing().is_none() {
        let message = "after a move the workers would not find the API; set spec.externalAddress to a name that you \
                       can point at the target, and let them join with that";
        return Some(message.to_owned());
    }
    observed.without_node.first()?;
    Some(format!(
        "clusterctl refuses Machines without a Node: {}; keep the cluster awake until they have one, or delete them",
        some_of(&observed.without_node)
    ))
}

fn some_of(names: &[String]) -> String {
    match names.split_at_checked(10) {
        Some((first, rest @ [_, ..])) => format!("{} and {} more", first.join(", "), rest.len()),
        _ => names.join(", "),
    }
}

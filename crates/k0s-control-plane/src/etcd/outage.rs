//! Which controllers count while the members cannot be listed, and how a leave outlasts a lost endpoint.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use api::reasons::k0s_control_plane::control_plane_components_healthy as components;
use cluster_api::Machine;
use cluster_api::conditions::{WAITING_FOR_PRE_TERMINATE_HOOK, find};
use cluster_api::names::ANNOTATION_CONTROL_PLANE_HOOK;
use jiff::SignedDuration;
use k0s::{ClusterConfig, PeerFact};
use membership::{Facts, JoinRecord};
use reconcile::{Effect, Guard};
use serde_json::json;

use crate::action::Action;
use crate::observed::patch::id;
use crate::observed::{LostQuorum, Observed, OwnMachine};

/// An election or a restart fails reads for less than this.
const SHORT_OUTAGE: SignedDuration = SignedDuration::from_mins(1);

/// What Cluster API writes into a Machine without `nodeDeletionTimeoutSeconds`.
const DEFAULT_NODE_DELETION_SECONDS: i32 = 10;
/// Enough for a host to go, its address to move, and Cluster API to connect again.
const NODE_DELETION_MINUTES: i64 = 10;

impl LostQuorum {
    /// `None` if enough members run. They are then only slow or cut off from each other, and a recovery would do harm.
    pub fn of(observed: &Observed, facts: &Facts, running: &[&OwnMachine]) -> Option<Self> {
        // A Machine that was released without a leave votes until its member is removed, which precedes its replacement.
        let staying = observed.possible_voters().filter(|it| !it.is_released()).count();
        let voters = observed.possible_voters().count().min(staying.max(facts.replicas.unwrap_or(0)));
        Self::unless_quorum(running, voters)
    }

    /// Like `of`, from etcd's own lists, which also have the members that failed joins have left.
    pub fn of_lists(lists: &[(&OwnMachine, Vec<PeerFact>)]) -> Option<Self> {
        // A host that was replaced or cut off may have an old list.
        let voters = lists.iter().map(|(_, list)| list.iter().filter(|it| !it.is_learner).count()).min()?;
        let voting =
            lists.iter().filter(|(own, list)| !list.iter().any(|it| it.is_learner && it.name == own.name()));
        Self::unless_quorum(&voting.map(|(machine, _)| *machine).collect::<Vec<_>>(), voters)
    }

    fn unless_quorum(running: &[&OwnMachine], voters: usize) -> Option<Self> {
        // The host of a released Machine is about to be reset, and one that has not joined cannot serve.
        let serving =
            running.iter().filter(|it| !it.is_released() && matches!(it.record(), JoinRecord::Joined(_)));
        (running.len() < k0s::quorum(voters))
            .then(|| Self { survivors: serving.map(|it| it.name().to_owned()).collect() })
    }
}

impl Observed {
    pub fn has_lasting_outage(&self) -> bool {
        let reported =
            self.object.status.as_ref().and_then(|status| find(&status.conditions, components::TYPE));
        self.workload.why_not().is_some()
            && reported.is_some_and(|it| {
                it.status == "Unknown" && self.now.duration_since(it.last_transition_time.0) >= SHORT_OUTAGE
            })
    }

    /// The API servers that are asked directly if the endpoint does not answer, because it may not recover without us.
    ///
    /// Some providers take a host out of the load balancer as soon as its Machine is deleted, which may hold for all
    /// controllers (I-22). And an address that moves between hosts may stay with one that has left etcd (I-33).
    pub fn direct_api_servers(&self) -> Vec<SocketAddr> {
        if self.joined().any(|it| !it.object.is_deleting()) && self.leaving().is_none() {
            return Vec::new();
        }
        let each = self.joined().flat_map(|machine| {
            let config = machine.k0s_config().or(self.desired.as_ref().map(|it| &it.config));
            let port = config.map_or(k0s::names::API_PORT, ClusterConfig::api_port);
            machine.addresses().filter_map(move |it| Some(SocketAddr::new(it.address.parse().ok()?, port)))
        });
        each.collect::<BTreeSet<_>>().into_iter().collect()
    }

    /// A drained Machine whose controller has joined, and that our hook holds until it has left.
    pub fn leaving(&self) -> Option<&OwnMachine> {
        self.machines.iter().find(|machine| {
            matches!(machine.record(), JoinRecord::Joined(_) | JoinRecord::Left)
                && machine.object.deletion_reason() == Some(WAITING_FOR_PRE_TERMINATE_HOOK)
                && !machine.is_released()
        })
    }

    /// A controller votes before its API server has started, and so before it is seen to have joined.
    pub fn possible_voters(&self) -> impl Iterator<Item = &OwnMachine> {
        self.machines
            .iter()
            .filter(|it| matches!(it.record(), JoinRecord::Joined(_) | JoinRecord::Joining(_)))
    }
}

/// Removes our hook from a Machine. By default Cluster API stops trying to delete the Node ten
/// seconds after the deletion began, when the endpoint may not have moved yet (I-33).
pub fn release(observed: &Observed, machine: &Machine, guard: Guard) -> Effect<Action> {
    let mut patch = json!({ "metadata": { "annotations": { ANNOTATION_CONTROL_PLANE_HOOK: null } } });
    let timeout = machine.spec.deletion.as_ref().and_then(|it| it.node_deletion_timeout_seconds);
    if let Some(began) = &machine.metadata.deletion_timestamp
        && machine.node_name().is_some()
        && timeout == Some(DEFAULT_NODE_DELETION_SECONDS)
    {
        // Whole minutes, because the plans on cached and on live reads must be equal.
        let minutes = observed.now.duration_since(began.0).as_mins().max(0) + NODE_DELETION_MINUTES;
        patch["spec"] = json!({ "deletion": { "nodeDeletionTimeoutSeconds": minutes * 60 } });
    }
    Effect::Patch { what: id(machine), guard, patch }
}

/// Why the members are not known.
pub fn why_unknown(observed: &Observed) -> String {
    let blamed = observed.health.as_ref().filter(|it| it.blames_endpoint).and_then(|it| it.endpoint.as_ref());
    match (observed.workload.why_not(), blamed) {
        (Some(_), Some((address, _))) => format!(
            "the endpoint {address} does not lead to the controllers, which answer at their own addresses; check its load \
             balancer and its DNS record"
        ),
        (Some(why), None) => why.to_owned(),
        (None, _) => "the workload cluster has not listed its EtcdMembers yet".to_owned(),
    }
}

//! Which controllers count while the members cannot be listed.

use std::collections::BTreeSet;
use std::net::SocketAddr;

use api::reasons::k0s_control_plane::control_plane_components_healthy as components;
use cluster_api::conditions::find;
use jiff::SignedDuration;
use k0s::{ClusterConfig, LeaveLevel};
use membership::{Facts, Record};

use crate::model::{LostQuorum, Observed, OwnMachine};

/// An election or a restart fails reads for less than this.
const SHORT_OUTAGE: SignedDuration = SignedDuration::from_mins(1);

impl LostQuorum {
    /// `None` if enough members run. They are then only slow or cut off from each other, and a recovery would do harm.
    pub fn of(observed: &Observed, facts: &Facts, running: &[&OwnMachine]) -> Option<Self> {
        // The host of a released Machine is about to be reset.
        let survivors =
            running.iter().filter(|it| !it.is_released()).map(|it| it.name().to_owned()).collect();
        // A Machine that was released without a leave votes until its member is removed, which precedes its replacement.
        let staying = observed.possible_voters().filter(|it| !it.is_released()).count();
        let voters = observed.possible_voters().count().min(staying.max(facts.replicas.unwrap_or(0)));
        (running.len() < k0s::quorum(voters)).then_some(Self { survivors })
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

    /// Some providers take a host out of the load balancer as soon as its Machine is deleted. If that holds for all
    /// controllers, their replacement depends on these addresses (I-22).
    pub fn dropped_api_servers(&self) -> Vec<SocketAddr> {
        if self.joined().any(|it| !it.object.is_deleting()) {
            return Vec::new();
        }
        let each = self.joined().flat_map(|machine| {
            let config = machine.k0s_config().or(self.desired.as_ref().map(|it| &it.config));
            let port = config.map_or(k0s::names::API_PORT, ClusterConfig::api_port);
            machine.addresses().filter_map(move |it| Some(SocketAddr::new(it.address.parse().ok()?, port)))
        });
        each.collect::<BTreeSet<_>>().into_iter().collect()
    }

    /// Before k0s had learners, a controller voted from its request to join on, even if it never started.
    pub fn possible_voters(&self) -> impl Iterator<Item = &OwnMachine> {
        let has_learners = self.voters().all(|it| {
            self.running_version(it).is_some_and(|version| LeaveLevel::of(&version) == LeaveLevel::L3)
        });
        self.machines.iter().filter(move |machine| match machine.record() {
            Record::Joined(_) => true,
            Record::Joining(_) => !has_learners,
            Record::None | Record::Left => false,
        })
    }
}

/// Why the members are not known.
pub fn why_unknown(observed: &Observed) -> &str {
    observed.workload.why_not().unwrap_or("the workload cluster has not listed its EtcdMembers yet")
}

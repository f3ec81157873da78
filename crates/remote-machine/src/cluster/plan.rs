//! What follows from the decision.

use api::reasons::remote_cluster::endpoint_set::ENDPOINT_MISSING;
use api::remote_cluster::RemoteClusterStatus;
use reconcile::{Event, Next, Plan};

use super::decide::{Step, decide};
use super::observe::Observed;
use super::status;

/// What follows from an observation.
pub fn plan(observed: &Observed) -> Plan<RemoteClusterStatus> {
    match decide(observed) {
        Step::Leave => Plan::nothing("Settled", "somebody else manages it, or it is being deleted"),
        Step::WaitForOwner => Plan::nothing("WaitingForOwner", "no Cluster owns it"),
        Step::WaitForApi(left) => Plan {
            status: Some(RemoteClusterStatus { initialization: None, ..status::status(observed) }),
            conditions: vec![status::waiting_for_api()],
            next: Next::In(left),
            ..Plan::nothing("WaitingForAPI", "the hosted control plane has not answered yet")
        },
        Step::Report { endpoint } => {
            let conditions = status::conditions(endpoint);
            let missing = conditions.iter().find(|condition| condition.reason == ENDPOINT_MISSING);
            Plan {
                status: Some(status::status(observed)),
                events: missing.map(|missing| Event::of(missing, true)).into_iter().collect(),
                conditions,
                ..Plan::nothing("Settled", "it is provisioned")
            }
        }
    }
}

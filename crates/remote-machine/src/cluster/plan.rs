//! What follows from the decision.

use api::reasons::remote_cluster::events::ADDRESS_IN_RANGE;
use api::remote_cluster::RemoteClusterStatus;
use reconcile::{Event, Plan, PublishWhen, Requeue};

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
            requeue: Requeue::In(left),
            ..Plan::nothing("WaitingForAPI", "the hosted control plane has not answered yet")
        },
        Step::Report { endpoint } => {
            let conditions = status::conditions(observed, endpoint);
            let problems =
                conditions.iter().filter(|it| !it.message.is_empty()).map(|it| Event::of(it, true));
            let overlaps = observed
                .overlaps
                .iter()
                .map(|why| Event { publish: PublishWhen::New, ..Event::warning(ADDRESS_IN_RANGE, why) });
            Plan {
                status: Some(status::status(observed)),
                events: problems.chain(overlaps).collect(),
                conditions,
                ..Plan::nothing("Settled", "it is provisioned")
            }
        }
    }
}

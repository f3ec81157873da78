//! Moves pods away from nodes that are down.

use api::reasons::cluster::events::POD_MOVED;
use reconcile::Event;

use super::dead;
use crate::preflight::disrupt;
use crate::preflight::permits::Disruption;
use crate::proposal::{Proposal, Step};
use crate::situation::Situation;

/// Removes a pod without data from a node that is down, without its kubelet (H-96).
pub(crate) fn propose<'a>(situation: &'a Situation<'a>) -> Proposal<'a> {
    let observed = situation.observed;
    let proposal = dead::to_force(observed, situation.record()).map_or_default(|pod| {
        let message = format!("{} restarts: its node is down", pod.name);
        let step = Step::new("ForcePod", message, move |plan, permit| {
            plan.effects.extend(permit.and_then(|permit| disrupt::force(permit, pod)));
            plan.disruptive = true;
            plan.events.push(Event::warning(POD_MOVED, &plan.message));
        });
        Proposal::step(step).needs(Disruption::ForceDelete)
    });
    proposal.again_at(observed, dead::timer(observed))
}

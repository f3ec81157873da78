//! The condition `ControlPlaneExposed`.

use api::reasons::cluster::control_plane_exposed as exposed;
use reconcile::Condition;

use super::exposure::Exposure;
use super::{published, routing};
use crate::situation::Situation;

pub(crate) fn exposed(situation: &Situation<'_>) -> Condition {
    match &situation.exposure {
        Exposure::Waiting(reason, message) => Condition::new(exposed::TYPE, false, *reason, message.clone()),
        Exposure::Known(endpoint) => {
            let (observed, spec) = (situation.observed, situation.desired.spec);
            // Condition `Reconciled` tells of routes that are not in use yet.
            let in_use = observed.routes.next.is_none();
            if let Some((reason, message)) = routing::problem(observed).filter(|_| in_use) {
                return Condition::new(exposed::TYPE, false, reason, message);
            }
            if let Some(node) = situation.published().and_then(|it| published::dead_node(observed, it)) {
                let message = format!(
                    "the API address is that of node {node}, which is down; start the node again, or rejoin \
                     the workers once the address has moved to another node"
                );
                return Condition::new(exposed::TYPE, false, exposed::NODE_NOT_READY, message);
            }
            let reason = match (&spec.ingress, &spec.gateway) {
                (Some(_), _) => exposed::INGRESS_HOST,
                (_, Some(_)) => exposed::GATEWAY_HOST,
                _ if spec.is_internal() => exposed::IN_CLUSTER_SERVICE,
                _ => exposed::CLUSTER_WITH_EXTERNAL_ADDRESS,
            };
            let address = endpoint.host_and_port();
            let message = match routing::doubt(observed).filter(|_| in_use) {
                None if situation.outgoing.is_some() => {
                    format!("{address} is published as soon as a pod serves it")
                }
                None if spec.routing().is_some() => format!("reachable at {address}"),
                None => format!("the address is {address}"),
                Some(doubt) => format!("the address is {address}; {doubt}"),
            };
            Condition::new(exposed::TYPE, true, reason, message)
        }
    }
}

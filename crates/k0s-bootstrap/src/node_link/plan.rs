//! What follows from the step: effects and events.

use api::reasons::machine::{events, node_linked};
use cluster_api::{Machine, Reason};
use reconcile::{Effect, Event, ObjectId, Plan};
use serde_json::json;

use super::act::Action;
use super::decide::{Step, Wait, decide};
use super::observe::Observed;
use super::status::condition;

type LinkPlan = Plan<(), Action>;

pub fn plan(observed: &Observed) -> LinkPlan {
    let machine = &observed.machine;
    match decide(observed) {
        Step::Leave(why) => Plan::nothing("Leave", why),
        Step::EndDrain => super::drain::plan(observed),
        Step::Linked => {
            // A Machine that never had a problem gets no condition.
            let solved = machine.condition.as_ref().filter(|condition| condition.status != "True");
            let effects = solved.map(|_| condition(observed, "True", node_linked::LINKED, ""));
            Plan {
                effects: effects.into_iter().collect(),
                ..Plan::nothing("Linked", "the Machine has a Node")
            }
        }
        Step::Wait(Wait::ProviderId) => Plan::nothing("Wait", "waiting for spec.providerID of the Machine"),
        Step::Wait(Wait::WorkloadCluster(why)) => {
            Plan::nothing("Wait", format!("waiting for the workload cluster: {why}"))
        }
        Step::Wait(Wait::Node) => Plan::nothing("Wait", "waiting for a Node that matches the Machine"),
        Step::Ambiguous { nodes } => {
            let message = format!(
                "Nodes {} match this Machine equally well; add the label {}={} to the right one",
                nodes.join(", "),
                crate::MACHINE_NAME_LABEL,
                machine.name
            );
            warn(observed, node_linked::AMBIGUOUS_NODE, message)
        }
        Step::Mismatch { node, found } => {
            let message = format!(
                "Node {node} has the provider ID {found:?}, but the Machine has {:?}; a provider ID cannot \
                 be changed, so if the Node belongs to this Machine, delete the Node and restart its \
                 kubelet",
                machine.provider_id.as_deref().unwrap_or_default()
            );
            warn(observed, node_linked::PROVIDER_ID_MISMATCH, message)
        }
        Step::DeleteLeftover { node } => {
            let message =
                format!("deleting Node {}, which a former Machine on this host has left behind", node.name);
            Plan {
                effects: vec![Effect::Act(Action::Delete(Box::new(node)))],
                disruptive: true,
                ..Plan::nothing("DeleteLeftover", message)
            }
        }
        Step::ForgetNode { fitting } => {
            let forget = Effect::PatchStatus {
                what: ObjectId::of::<Machine>(&machine.namespace, &machine.name),
                version: machine.version.clone(),
                patch: json!({"status": {"nodeRef": null}}),
            };
            let message = format!("the Machine refers to a deleted Node, but its current Node is {fitting}");
            Plan { effects: vec![forget], ..Plan::nothing("ForgetNode", message) }
        }
        Step::Link { node, provider_id } => {
            let message = match &provider_id {
                Some(id) => format!("Node {} gets the provider ID {id}", node.name),
                None => format!("Node {} gets the label with the name of its Machine", node.name),
            };
            Plan {
                effects: vec![Effect::Act(Action::Link { node: Box::new(node), provider_id })],
                events: vec![Event::normal(events::NODE_LINKED, message.clone())],
                ..Plan::nothing("Link", message)
            }
        }
    }
}

/// A plan that reports a problem in the condition and a warning event.
fn warn(observed: &Observed, reason: Reason, message: String) -> LinkPlan {
    Plan {
        effects: vec![condition(observed, "False", reason, &message)],
        events: vec![Event::warning(reason, message.clone())],
        ..Plan::nothing(reason.name, message)
    }
}

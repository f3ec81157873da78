//! Nodes, as far as Cluster API repeats them in their Machines.

use cluster_api::Reason;
use cluster_api::conditions::NODE_READY;
use jiff::{SignedDuration, Timestamp};
use serde_json::Value;

use super::why::Finding;
use crate::object::{condition, text};

/// Every new Node lacks its network until the pod of the CNI plugin has started there.
const NETWORK_START: SignedDuration = SignedDuration::from_secs(45);

const NO_POD_NETWORK: Reason = Reason::new(
    "NoPodNetwork",
    "The Node is not Ready, because no CNI plugin is configured on it.",
    "The Node becomes Ready as soon as a CNI plugin runs on it.",
    "Install a CNI plugin in the workload cluster; k0s installs none if network.provider is custom. If there is one, \
     find out why its pod on this Node does not run.",
);

pub fn without_network(machine: &Value, now: Timestamp) -> Option<Finding> {
    let ready = condition(machine, NODE_READY);
    let why = text(ready, "/message").trim_start_matches("* Node.Ready: ");
    let finding = Finding::new(NO_POD_NETWORK, why, &ready["lastTransitionTime"]);
    let has_lasted = finding.since.is_some_and(|since| now.duration_since(since) >= NETWORK_START);
    (ready["status"] == "False" && why.contains("NetworkPluginNotReady") && has_lasted).then_some(finding)
}

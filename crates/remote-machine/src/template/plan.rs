//! What every host of a pool offers.

use api::reasons::remote_machine_template::events::CAPACITY_UNKNOWN;
use api::remote_machine::RemoteMachineTemplateStatus;
use api::{PooledRemoteMachine, quantity};
use kube::ResourceExt as _;
use reconcile::{Event, Plan, PublishWhen};

/// A Machine may get any host, so a template promises only what all have. The rules, in order:
///
/// 1. If no host has a capacity, the status is empty.
/// 2. If only some have one, or if architectures or operating systems differ, it is empty too, with a warning.
/// 3. Otherwise it has the smallest value of each resource that all hosts have.
pub fn plan(hosts: &[PooledRemoteMachine]) -> Plan<RemoteMachineTemplateStatus> {
    let (status, events) = match common(hosts) {
        Ok(status) => (status, Vec::new()),
        Err(why) => (
            RemoteMachineTemplateStatus::default(),
            vec![Event { publish: PublishWhen::New, ..Event::warning(CAPACITY_UNKNOWN, why) }],
        ),
    };
    Plan { status: Some(status), events, ..Plan::nothing("Settled", "the status follows the pool") }
}

fn common(hosts: &[PooledRemoteMachine]) -> Result<RemoteMachineTemplateStatus, String> {
    let Some(first) = hosts.iter().find(|host| !host.spec.capacity.is_empty()) else {
        return Ok(RemoteMachineTemplateStatus::default());
    };
    let (mut capacity, node_info) = (first.spec.capacity.clone(), first.spec.node_info.clone());
    for host in hosts {
        let name = host.name_any();
        if host.spec.capacity.is_empty() {
            return Err(format!(
                "PooledRemoteMachine {name} has no spec.capacity; set it on every host of the pool"
            ));
        }
        if host.spec.node_info != node_info {
            return Err(format!(
                "spec.nodeInfo differs between PooledRemoteMachines {} and {name}; make it equal, or use two pools",
                first.name_any()
            ));
        }
        capacity.retain(|resource, smallest| {
            let Some(value) = host.spec.capacity.get(resource) else { return false };
            if quantity::is_less(&value.0, &smallest.0) {
                smallest.clone_from(value);
            }
            true
        });
    }
    Ok(RemoteMachineTemplateStatus { capacity, node_info })
}

//! What users read: the conditions and the status.

use api::PooledRemoteMachineStatus;
use api::reasons::pooled_remote_machine::{clean, ready};
use kube::ResourceExt as _;
use reconcile::{Condition, ConditionStatus};

use super::inventory::HostState;
use super::observe::Observed;
use crate::names::{MARK_CLEAN, NOT_CLEAN, NOT_UNDONE};

pub(super) fn ready(observed: &Observed) -> Condition {
    let (is_ready, reason) = match observed.state {
        HostState::Free | HostState::SameProviderId(_) => (true, ready::FREE),
        HostState::Reserved(_) => (true, ready::RESERVED),
        HostState::Used(_) => (true, ready::USED),
        HostState::NotClean => (false, ready::NOT_CLEAN),
        HostState::Invalid(_) => (false, ready::INVALID_SPEC),
        HostState::InUse(_) | HostState::Awaits(_) | HostState::Duplicate(_) => {
            (false, ready::ADDRESS_IN_USE)
        }
        HostState::Deleting | HostState::Paused => (false, ready::UNAVAILABLE),
    };
    Condition::new(ready::TYPE, is_ready, reason, format!("the host {}", observed.state))
}

pub(super) fn clean(observed: &Observed) -> Condition {
    if let Some(value) = observed.host.annotations().get(NOT_CLEAN) {
        let (reason, why) = [clean::CLEAN_UP_FAILED, clean::UNVERIFIED]
            .into_iter()
            .find_map(|reason| Some((reason, value.strip_prefix(reason.name)?.strip_prefix(": ")?)))
            .unwrap_or((clean::UNVERIFIED, value));
        let message = format!("{why}; clean the host, then set annotation {MARK_CLEAN}: \"true\"");
        return Condition::new(clean::TYPE, false, reason, message);
    }
    match observed.state {
        HostState::Reserved(_) | HostState::Awaits(_) | HostState::InUse(_) => {
            Condition::new(clean::TYPE, ConditionStatus::Unknown, clean::IN_USE, "")
        }
        _ if let Some(name) = observed.host.annotations().get(NOT_UNDONE) => {
            let message = format!(
                "RemoteMachine {name} has run another provider's bootstrap data on this host, and no \
                 cleanUpCommands have undone its changes; pause this object, check that it is not reserved, \
                 and then reset the host. Until you pause it, another Machine may take the host at any time"
            );
            Condition::new(clean::TYPE, false, clean::BOOTSTRAP_NOT_UNDONE, message)
        }
        _ => Condition::new(clean::TYPE, true, clean::CLEAN, ""),
    }
}

/// The status without conditions. The reservation is as it was observed, so the driver does not write it.
pub(super) fn status(observed: &Observed) -> PooledRemoteMachineStatus {
    PooledRemoteMachineStatus {
        observed_generation: observed.host.metadata.generation,
        conditions: Vec::new(),
        ..observed.host.status.clone().unwrap_or_default()
    }
}

//! How the keys of the CAs leave the user data that a cloud keeps for each instance (I-49).

use api::reasons::k0s_control_plane::events;
use api::records::{CA_KEYS_IN_DATA, HAS_CA_KEYS};
use membership::JoinRecord;
use reconcile::Event;

use crate::observed::{Observed, OwnMachine};
use crate::rollout::up_to_date;

/// Only those who can read the Secrets of the management cluster, or are root on the host, can read the data of these.
const KEEP_NO_USER_DATA: [&str; 3] = ["RemoteMachine", "DockerMachine", "DevMachine"];

fn is_desired(observed: &Observed) -> bool {
    observed.object.spec.rollout.as_ref().and_then(|it| it.replace_first_machine) == Some(true)
}

/// What is recorded on a new Machine.
pub fn record(observed: &Observed) -> Option<String> {
    is_desired(observed).then(|| (!observed.is_founded()).to_string())
}

/// Why a founder is replaced, once it has done its work.
pub fn change(observed: &Observed, machine: &OwnMachine) -> Option<String> {
    (is_desired(observed)
        && machine.annotation(CA_KEYS_IN_DATA) == Some(HAS_CA_KEYS)
        && matches!(machine.record(), JoinRecord::Joined(_))
        && up_to_date::can_be_replaced(observed))
    .then(|| "its user data has the keys of the CAs".to_owned())
}

/// Names the Machines whose user data keeps a key.
pub fn warning(observed: &Observed) -> Option<Event> {
    let keeps_key = |it: &&OwnMachine| {
        !KEEP_NO_USER_DATA.contains(&it.object.spec.infrastructure_ref.kind.as_str())
            && it.object.spec.bootstrap.config_ref.is_some()
            && it.annotation(CA_KEYS_IN_DATA).is_none_or(|value| value == HAS_CA_KEYS)
            && change(observed, it).is_none()
    };
    let names: Vec<_> = observed.joined().filter(keeps_key).map(OwnMachine::name).collect();
    names.first()?;
    let remedy = if up_to_date::can_be_replaced(observed) {
        "set spec.rollout.replaceFirstMachine to true, and spec.rollout.after to the current time"
    } else {
        "this control plane cannot replace its Machines, so restrict who may read that"
    };
    let message = format!("the user data of {} has the key of a CA; {remedy}", names.join(", "));
    Some(Event::warning(events::KEYS_IN_USER_DATA, message))
}

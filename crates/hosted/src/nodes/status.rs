//! The conditions that exist only while there is something to say, so that a healthy cluster needs no write for them.

use api::reasons::cluster::{nodes_available, resilient, storage_available};
use reconcile::Condition;

use super::{dead, only_copy, risks};
use crate::situation::Situation;
use crate::storage::{deleted, space};

pub(crate) fn of(situation: &Situation<'_>) -> impl Iterator<Item = Condition> {
    let observed = situation.observed;
    let doomed = deleted::of(observed).map(|it| (resilient::VOLUMES_DELETED, it.message()));
    let blocked = || only_copy::blocked_drain(observed).map(|it| (resilient::DRAIN_BLOCKED, it));
    let risk = doomed.or_else(blocked).or_else(|| risks::of(observed, situation.endpoint()));
    // Its reason is the only record that workers wait, so the other risks follow in the message.
    let risk = match (risks::address_needed(observed, situation.published()), risk) {
        (Some(message), Some((reason, other))) if reason != resilient::NODE_ADDRESS => {
            Some((resilient::ADDRESS_NEEDED, format!("{message}; {other}")))
        }
        (Some(message), _) => Some((resilient::ADDRESS_NEEDED, message)),
        (None, risk) => risk,
    };
    let all = [
        (nodes_available::TYPE, dead::problem(observed)),
        (storage_available::TYPE, space::problem(observed)),
        (resilient::TYPE, risk),
    ];
    all.into_iter().filter_map(|(type_, found)| {
        found.map(|(reason, message)| Condition::new(type_, false, reason, message))
    })
}

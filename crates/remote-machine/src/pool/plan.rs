//! What follows from the decision.

use api::PooledRemoteMachineStatus;
use api::reasons::pooled_remote_machine::{clean, events};
use kube::ResourceExt as _;
use reconcile::{ConditionStatus, Event, Plan};

use super::decide::{Step, decide};
use super::inventory::{is_dirty, is_reserved};
use super::observe::Observed;
use super::{status, writes};
use crate::names::{MARK_CLEAN, MARK_REINSTALLED};

/// What follows from an observation.
pub fn plan(observed: &Observed) -> Plan<PooledRemoteMachineStatus> {
    of_reservation(observed)
}

pub(super) fn of_reservation<A>(observed: &Observed) -> Plan<PooledRemoteMachineStatus, A> {
    let host = &observed.host;
    let write = |step, message: &str, effect| Plan { effects: vec![effect], ..Plan::nothing(step, message) };
    // A cache may still lack a RemoteMachine, or still show one, so reservations are changed only on live reads.
    let live = |plan| Plan { disruptive: true, ..plan };
    match decide(observed) {
        Step::Restore(user) => {
            let message = format!("the host is reserved again for RemoteMachine {}", user.name_any());
            let events = vec![Event::normal(events::RESERVATION_RESTORED, &*message)];
            live(Plan { events, ..write("Restore", &message, writes::reserve(host, user)) })
        }
        Step::MarkDirty(name) => {
            let why = format!("RemoteMachine {name} is gone and has not returned the host");
            live(write("MarkDirty", &why, writes::mark_dirty(host, clean::CLEAN_UP_FAILED, &why, None)))
        }
        Step::Release => live(write("Release", "the reservation ends", writes::release(host))),
        Step::MarkClean => {
            let message = format!("the host counts as clean, because of annotation {MARK_CLEAN}");
            let event = is_dirty(host).then(|| Event::normal(events::MARKED_CLEAN, &*message));
            Plan {
                events: event.into_iter().collect(),
                ..write("MarkClean", &message, writes::mark_clean(host))
            }
        }
        Step::MarkReinstalled => {
            let event = if is_reserved(host) {
                let message = format!(
                    "annotation {MARK_REINSTALLED} has no effect on a reserved host; delete its Machine first"
                );
                Event::warning(events::STILL_RESERVED, message)
            } else {
                let message = format!("the host counts as new, because of annotation {MARK_REINSTALLED}");
                Event::normal(events::MARKED_REINSTALLED, message)
            };
            let plan = write("MarkReinstalled", &event.message, writes::mark_reinstalled(host));
            Plan { events: vec![event], ..plan }
        }
        // The driver writes the status without a guard, which could undo a reservation that has just been made.
        Step::Initialize => write("Initialize", "the host is not reserved", writes::release(host)),
        Step::Settled => {
            let clean = status::clean(observed);
            let event = (clean.status == ConditionStatus::False).then(|| Event::of(&clean, true));
            Plan {
                independent: writes::record_user(host, observed.user.as_ref()).into_iter().collect(),
                status: Some(status::status(observed)),
                conditions: vec![status::ready(observed), clean],
                events: event.into_iter().collect(),
                ..Plan::nothing("Settled", format!("the host {}", observed.state))
            }
        }
    }
}

//! Machines whose provider fails to create a host (I-41).
//!
//! To the rules for members, such a Machine cannot join and has no record. So it may go at once, and is no failed join.

use cluster_api::names::{ANNOTATION_CONTROL_PLANE_HOOK, ANNOTATION_PAUSED, ANNOTATION_REMEDIATION_FOR};
use jiff::{SignedDuration, Timestamp};
use kube::ResourceExt;
use membership::{Facts, Step};

use crate::observed::annotations::{self, JOINING_SINCE};
use crate::observed::{Observed, OwnMachine};

/// Providers try again within a minute. Some show a failure until the next attempt has ended, which may be a slow clone. So
/// a Machine gets at least the time of a lost host, and that doubles with each retry of a remediation.
const GRACE_PERIOD: SignedDuration = SignedDuration::from_mins(2);
/// A provider that runs has noticed a deletion by then.
const ANSWER: SignedDuration = SignedDuration::from_mins(1);

fn refused(observed: &Observed) -> impl Iterator<Item = &OwnMachine> {
    observed.machines.iter().filter(|it| it.refusal().is_some() && !it.has(ANNOTATION_PAUSED))
}

/// When it is replaced without a health check. A first controller is not: its successor would get the same host.
pub fn given_up_at(observed: &Observed, machine: &OwnMachine) -> Option<Timestamp> {
    machine.refusal().filter(|_| observed.is_founded())?;
    let lost_after = observed.object.spec.remediation.as_ref()?.lost_node_timeout_seconds?;
    let replaces = annotations::remediation(machine.object.annotations(), ANNOTATION_REMEDIATION_FOR);
    let grace_period = GRACE_PERIOD
        .max(SignedDuration::from_secs(lost_after.into()))
        .saturating_mul(2_i32.saturating_pow(replaces.map_or(0, |it| it.retries)));
    machine.created().checked_add(grace_period.min(observed.join_timeout())).ok()
}

/// A Machine whose time to join has begun too early. It begins again when the provider no longer fails.
pub fn is_not_joining(observed: &Observed) -> Option<&OwnMachine> {
    refused(observed).find(|it| it.has(JOINING_SINCE) && it.has(ANNOTATION_CONTROL_PLANE_HOOK))
}

/// When the provider of a Machine that was released for its refusal counts as down.
fn doubted_at(machine: &OwnMachine) -> Option<Timestamp> {
    let is_trusted = machine.refusal().is_some() && machine.is_released() && !machine.has(JOINING_SINCE);
    let host = machine.infrastructure.as_ref().filter(|_| is_trusted)?;
    host.meta().deletion_timestamp?.0.checked_add(ANSWER).ok()
}

/// A provider that is down may have created the host after its last report, and will destroy it at any moment of its join.
/// So the Machine gets the records of one that was released while it could join.
pub fn doubt(observed: &Observed, facts: &Facts) -> Option<Step> {
    let machine = refused(observed).find(|it| doubted_at(it).is_some_and(|at| at <= observed.now))?;
    let name = (facts.initialized && facts.storage.is_etcd()).then(|| machine.name().to_owned())?;
    Some(if facts.dangling.contains(&name) { Step::RecordJoining(name) } else { Step::RecordDangling(name) })
}

/// When time alone changes one of these answers.
pub fn times(observed: &Observed) -> impl Iterator<Item = Timestamp> {
    refused(observed).flat_map(|it| [given_up_at(observed, it), doubted_at(it)]).flatten()
}

//! Lost controllers are replaced even while no Machine can be made from the spec (I-32).
//!
//! The rules for members are asked a second time, about a control plane that only wants its former size back. Of their
//! answers only repairs are followed, and the new Machine is a `copy`.

use api::reasons::k0s_control_plane::reconciled;
use cluster_api::names::ANNOTATION_REMEDIATION_IN_PROGRESS;
use cluster_api::{Reason, reason};
use k0s::LeaveLevel;
use kube::ResourceExt;
use membership::{Cause, Facts, Members, Step};

use super::copy;
use crate::observed::{Observed, annotations};
use crate::preflight::{creation_blocker, spec_blocker};
use crate::{encryption, snapshot_gate, tunnel};

pub struct Repair {
    /// What is wrong with the spec.
    pub finding: (Reason, String),
    /// What the rules for members are told.
    pub facts: Facts,
}

impl Repair {
    /// `None` if nothing is broken, if the spec can be used, or if there is no controller to copy.
    pub fn of(observed: &Observed, facts: &Facts) -> Option<Self> {
        let cluster = observed.cluster.as_ref()?;
        if !facts.initialized || facts.deleting || cluster.metadata.deletion_timestamp.is_some() {
            return None;
        }
        let (size, members) = (size(observed, facts), Members::of(facts));
        let has_trouble = facts.active().any(|machine| {
            membership::trouble(facts, machine, members.as_ref().and_then(|it| it.named(&machine.name)))
                .is_some()
        });
        let holds_one = facts.machines.iter().any(|machine| machine.hook && machine.deletion.is_some());
        if facts.active().count() >= size && !holds_one && !has_trouble && facts.remediation.is_none() {
            return None;
        }
        let (finding, original) = (finding(observed)?, copy::original(observed)?);
        let new_level = original.version().as_ref().map(LeaveLevel::of);
        let mut facts = Facts { replicas: Some(size), new_level, ..facts.clone() };
        for machine in &mut facts.machines {
            machine.outdated = false;
        }
        Some(Self { finding, facts })
    }

    /// `None` if the ordinary rules have the say. Those would neither let a live controller leave nor wait for it.
    pub fn step(&self) -> Option<Step> {
        Some(membership::decide(&self.facts)).filter(|step| {
            matches!(
                step,
                Step::Remediate(..)
                    | Step::Create(_)
                    | Step::EndRemediation
                    | Step::CancelUpdate
                    | Step::AskToLeave(_)
                    | Step::SignalLeave(_)
                    | Step::RecordLeft(_)
                    | Step::Wait(Cause::Leaving(_))
            )
        })
    }
}

fn finding(observed: &Observed) -> Option<(Reason, String)> {
    let of_spec = [reason::INVALID_SPEC, reconciled::CHANGE_REFUSED, reconciled::REFERENCE_MISSING];
    let found = spec_blocker(observed).or_else(|| creation_blocker(observed))?;
    let has_keys = observed.keys.available && encryption::blocker(observed).is_none();
    let is_of_spec = of_spec.contains(&found.0) || snapshot_gate::REASONS.contains(&found.0);
    (has_keys && (is_of_spec || tunnel::refuses_spec(observed))).then_some(found)
}

/// The size is recorded while a repair lasts, because a deleted Machine may be gone before its successor is created.
pub fn recorded_size(observed: &Observed) -> Option<usize> {
    observed.object.annotations().get(annotations::REPAIR_TO)?.parse().ok()
}

/// The number of controllers before the loss. A higher `spec.replicas` may be a part of the edit that is not followed.
fn size(observed: &Observed, facts: &Facts) -> usize {
    // Times have whole seconds. A successor is created only after its predecessor is released, which settles a tie.
    let deletions = facts.machines.iter().filter_map(|machine| Some((machine.deletion?.since, machine.hook)));
    let newest = facts.active().map(|it| it.created).max();
    let without_successor = deletions
        .filter(|&(since, is_held)| newest < Some(since) || (is_held && newest == Some(since)))
        .count();
    let remediated =
        annotations::remediated(observed.object.annotations(), ANNOTATION_REMEDIATION_IN_PROGRESS);
    let is_active = |name: &str| facts.active().any(|it| it.name == name);
    let is_owed = remediated.is_some_and(|name| !is_active(&name))
        && facts.creating.as_ref().is_none_or(|it| !is_active(&it.name));
    let size = recorded_size(observed)
        .unwrap_or(facts.active().count() + without_successor.max(usize::from(is_owed)));
    let asked = usize::try_from(observed.object.spec.replicas.unwrap_or(1)).ok().filter(|count| *count > 0);
    asked.map_or(size, |asked| asked.min(size))
}

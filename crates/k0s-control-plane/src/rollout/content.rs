//! `spec.rollout.includeReferencedContent`: controllers are outdated when content that they were given changes (C-84).

use api::K0sControlPlane;
use api::reasons::k0s_control_plane::events;
use api::records::JOINED_AT;
use kube::ResourceExt;
use reconcile::{Effect, Event, Reference};
use serde_json::json;
use workload::{ContentDigests, REFERENCED_CONTENT};

use crate::action::Action;
use crate::observed::{Observed, OwnMachine, patch};

/// The record of a new Machine. Its content may change before or after its bootstrap data is rendered.
pub const PENDING: &str = "pending";

/// The content that is followed.
pub fn references(object: &K0sControlPlane) -> Vec<Reference<'_>> {
    if object.spec.rollout.as_ref().and_then(|it| it.include_referenced_content) != Some(true) {
        return Vec::new();
    }
    let sources = object.spec.k0s_config_spec.host().sources("spec").into_iter();
    sources.filter_map(|(field, source)| Reference::new(field, source.keys())).collect()
}

pub fn path(field: &str) -> String {
    field.replacen("spec", "spec.k0sConfigSpec", 1)
}

fn recorded(machine: &OwnMachine) -> Option<ContentDigests> {
    serde_json::from_str(machine.annotation(REFERENCED_CONTENT)?).ok()
}

/// Why a Machine is outdated.
pub fn change(observed: &Observed, machine: &OwnMachine) -> Option<String> {
    let known = recorded(machine)?;
    let (field, _) = observed.content.present.iter().find(|(field, digest)| known.differs(field, digest))?;
    Some(format!("the content of {} has changed", path(field)))
}

/// What a Machine has no record of gets the present digest. Turning the setting off removes the record, so that turning
/// it on never replaces a Machine.
pub fn record(observed: &Observed, machine: &OwnMachine) -> Option<Effect<Action>> {
    let stored = machine.annotation(REFERENCED_CONTENT);
    if machine.is_hand_made() || machine.object.is_deleting() {
        return None;
    }
    let desired = match recorded(machine).or_else(|| observed.content.rendered.get(machine.name()).cloned()) {
        _ if references(&observed.object).is_empty() => None,
        None if stored == Some(PENDING) && !machine.has(JOINED_AT) => return None,
        known => {
            let mut all =
                known.unwrap_or_else(|| ContentDigests::new(machine.object.uid().unwrap_or_default()));
            for (field, digest) in &observed.content.present {
                all.add(field, digest);
            }
            Some(json!(all).to_string())
        }
    };
    (stored != desired.as_deref())
        .then(|| patch::annotate(&machine.object, &json!({ REFERENCED_CONTENT: desired })))
}

pub fn warnings(observed: &Observed) -> impl Iterator<Item = Event> {
    observed.content.unwatched.iter().map(|message| Event::warning(events::CONTENT_NOT_WATCHED, message))
}

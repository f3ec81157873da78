//! The take-over of a control plane from the Go implementation (T-20, T-21).
//!
//! It writes only annotations. Those of the Machines come last, because they end it.

#[cfg(test)]
mod tests;

use api::reasons::k0s_control_plane::{events, reconciled};
use cluster_api::Cluster;
use kube::ResourceExt as _;
use membership::Facts;
use reconcile::{Effect, Event, Guard, ObjectId};
use serde_json::json;
use takeover::machines::{self, FORCE};

use crate::action::Action;
use crate::decide::Step;
use crate::observed::annotations::CONFIG_HASH;
use crate::observed::{Observed, machines_of_go, patch};
use crate::preflight::spec_blocker;
use crate::rollout::up_to_date;
use crate::tunnel::kept;

/// While this holds, nothing is written but the status and the effects of [`step`].
pub fn is_due(observed: &Observed) -> bool {
    // Machines that have lost their owner are adopted first, so that all of them are judged together.
    !observed.is_deleting()
        && observed.others.is_empty()
        && (machines_of_go(observed).next().is_some() || kept::mark(observed).is_some())
}

/// `None` if there is nothing to take over.
pub fn step(observed: &Observed, facts: &Facts) -> Option<Step<'static>> {
    if !is_due(observed) {
        return None;
    }
    if let Some(why) = &observed.take_over_blocker {
        return Some(Step::Wait(reconciled::NOT_TAKEN_OVER, why.clone()));
    }
    if let Some((reason, message)) = spec_blocker(observed) {
        return Some(Step::Wait(reason, message));
    }
    if observed.workload.yes().is_some_and(Option::is_none) {
        return Some(Step::Wait(reconciled::PROGRESSING, "looking for an update under way".to_owned()));
    }
    Some(under_way(observed, facts).map_or(Step::TakeOver, |why| {
        let message = format!(
            "the Go manager has not finished a change: {why}; let it finish, or annotate this object with {FORCE}=true \
             to finish the change here"
        );
        Step::Wait(reconciled::NOT_TAKEN_OVER, message)
    }))
}

fn under_way(observed: &Observed, facts: &Facts) -> Option<String> {
    if machines::is_forced(&observed.object) {
        return None;
    }
    let all: Vec<_> = observed.machines.iter().map(|it| &*it.object).collect();
    let outdated = || {
        let mut compared = observed.machines.iter().zip(up_to_date::compare(observed));
        let (machine, found) = compared.find(|(_, found)| !found.is_up_to_date())?;
        Some(format!("Machine {} is outdated ({})", machine.name(), found.differences().join(", ")))
    };
    let updating =
        || facts.own_plan().filter(|it| it.is_running()).map(|it| format!("Plan {} is running", it.id));
    machines::under_way(&observed.object, &all).or_else(outdated).or_else(updating)
}

pub fn effects(observed: &Observed) -> Vec<Effect<Action>> {
    let unmarked = observed.cluster.iter().filter(|it| !it.annotations().contains_key(takeover::args::MARK));
    let arguments = unmarked.map(|cluster| Effect::Patch {
        what: ObjectId::of::<Cluster>(observed.namespace(), observed.cluster_name()),
        guard: Guard::Uid(cluster.uid().unwrap_or_default()),
        patch: json!({"metadata": {"annotations": {takeover::args::MARK: "true"}}}),
    });
    let spec = &observed.object.spec.k0s_config_spec;
    let hashes = machines_of_go(observed).map(|machine| {
        let is_outdated =
            machines::is_forced(&observed.object) && !machines::differences(spec, &machine.object).is_empty();
        let former = machines::recorded_spec(&machine.object).filter(|_| is_outdated);
        patch::annotate(
            &machine.object,
            &json!({ CONFIG_HASH: up_to_date::config_hash(former.as_ref().unwrap_or(spec)) }),
        )
    });
    arguments.chain(kept::mark(observed)).chain(hashes).collect()
}

pub fn events(observed: &Observed) -> Vec<Event> {
    let kept = machines_of_go(observed).filter(|_| !machines::is_forced(&observed.object));
    let pending = kept.filter_map(|machine| {
        let fields = machines::differences(&observed.object.spec.k0s_config_spec, &machine.object).join(", ");
        let message = format!(
            "Machine {} is kept although it differs from spec.k0sConfigSpec in {fields}; set spec.rollout.after to replace it",
            machine.name()
        );
        (!fields.is_empty()).then(|| Event::warning(events::PENDING_CHANGE, message))
    });
    pending
        .chain([Event::normal(events::TAKEN_OVER, "the control plane is taken over from the Go manager")])
        .collect()
}

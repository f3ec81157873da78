//! What follows from the step: effects, status and events.

use std::time::Duration;

use api::reasons::worker_config::events;
use reconcile::{Effect, Event, Guard, Plan, Requeue};
use serde_json::json;

use super::decide::{Step, Wait, Write, decide};
use super::observe::Observed;
use super::{copies, status, version};
use crate::host::act::Action;
use crate::host::decide::{HostStep, needs_data};
use crate::host::plan::{self as common, CONTENT_RETRY, HostPlan};
use crate::host::secret::{self, INPUTS_ANNOTATION};
use crate::host::status::available;

/// When the first worker configuration is looked for again: k0s writes it within seconds after its start.
const CONFIGURATION_RETRY: Duration = Duration::from_secs(5);
/// When another worker configuration is looked for again: it appears only if the control plane is changed.
const NOT_SERVED_RETRY: Duration = Duration::from_mins(1);

pub fn plan(observed: &Observed) -> HostPlan<Write> {
    let host = &observed.host;
    let mut plan = match decide(observed) {
        Step::Host(step) => common::plan(host, step),
        Step::Wait(wait) => {
            let requeue = retry(&wait);
            Plan { requeue, ..common::report(host, "Wait", status::waiting(wait)) }
        }
        Step::MakeData => common::make_data(host, Write::Create),
        Step::ReplaceData => common::make_data(host, Write::Replace),
        Step::RotateToken => Plan {
            effects: vec![Effect::Act(Action::MakeData(Write::Replace))],
            ..common::report(host, "RotateToken", available(host))
        },
        Step::RecordInputs(inputs) => {
            let record = host.data.iter().map(|data| Effect::Patch {
                what: secret::id(host),
                guard: Guard::Uid(data.uid.clone()),
                patch: json!({"metadata": {"annotations": {INPUTS_ANNOTATION: inputs}}}),
            });
            Plan { effects: record.collect(), ..common::report(host, "RecordInputs", available(host)) }
        }
    };
    if observed.lacks_proxy && plan.step == "MakeData" {
        let message = "the control plane is behind an ingress or a Gateway, and Windows gets no proxy for the Service \
                       kubernetes; point pods on this worker at apiHost";
        plan.events.push(Event::warning(events::NO_PROXY_ON_WINDOWS, message));
    }
    if let Some(mismatch) = version::mismatch(host).filter(|_| plan.status.is_some()) {
        plan.events.push(Event::of(&mismatch, true));
        plan.conditions.push(mismatch);
    }
    // While the new data of a pool waits for something, hosts join with the token in the old data.
    if let Err(HostStep::Settled { requeue }) = needs_data(host) {
        plan.requeue = plan.requeue.or_sooner(requeue);
        if plan.effects.is_empty() {
            plan.effects = copies::upkeep(observed);
        }
    }
    if let Some(status) = &mut plan.status {
        copies::name_in(status, observed);
    }
    plan
}

/// When to look again if nothing that is watched changes.
fn retry(wait: &Wait) -> Requeue {
    match wait {
        Wait::ControlPlane | Wait::Hibernated | Wait::Address(_) => Requeue::OnChange,
        Wait::Ca(_) => Requeue::In(CONTENT_RETRY),
        Wait::WorkerConfiguration => Requeue::In(CONFIGURATION_RETRY),
        Wait::NotServed { .. } => Requeue::In(NOT_SERVED_RETRY),
    }
}

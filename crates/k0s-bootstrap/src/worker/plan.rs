//! What follows from the step: effects, status and events.

use std::time::Duration;

use reconcile::{Next, Plan};

use super::decide::{Step, Wait, decide};
use super::observe::Observed;
use super::status;
use crate::host::plan::{self as common, CONTENT_RETRY, HostPlan};

/// When the first worker configuration is looked for again: k0s writes it within seconds after its start.
const CONFIGURATION_RETRY: Duration = Duration::from_secs(5);
/// When another worker configuration is looked for again: it appears only if the control plane is changed.
const NOT_SERVED_RETRY: Duration = Duration::from_mins(1);

/// What follows.
pub fn plan(observed: &Observed) -> HostPlan<()> {
    let host = &observed.host;
    match decide(observed) {
        Step::Host(step) => common::plan(host, step),
        Step::Wait(wait) => {
            let next = retry(&wait);
            Plan { next, ..common::report(host, "Wait", status::waiting(wait)) }
        }
        Step::MakeData => common::make_data(host, ()),
    }
}

/// When to look again if nothing that is watched changes.
fn retry(wait: &Wait) -> Next {
    match wait {
        Wait::ControlPlane | Wait::Hibernated => Next::OnChange,
        Wait::Ca(_) => Next::In(CONTENT_RETRY),
        Wait::WorkerConfiguration => Next::In(CONFIGURATION_RETRY),
        Wait::NotServed { .. } => Next::In(NOT_SERVED_RETRY),
    }
}

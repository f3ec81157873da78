//! Applies the dynamic configuration in the workload cluster (H-16, H-106).

use std::time::Duration;

use api::hosted::DynamicConfigStatus;
use reconcile::{Effect, Requeue};

use super::dynamic_config;
use crate::action::Action;
use crate::endpoint::exposure::chosen_agent_port;
use crate::observed::Observed;
use crate::proposal::{Proposal, Step};
use crate::resources::config::dynamic_part;
use crate::resources::plan::{Change, declare};
use crate::situation::Situation;

pub(crate) fn propose<'a>(situation: &'a Situation<'a>) -> Proposal<'a> {
    let observed = situation.observed;
    let step = changed_config(situation).map(|config| {
        Step::new("PushConfig", "applying the dynamic configuration in the workload cluster", |plan, _| {
            declare(plan, situation, Change::Nothing);
            plan.effects.push(Effect::Act(Action::PushConfig(config)));
        })
    });
    let is_silent = observed.workload.as_ref().is_some_and(|workload| workload.yes().is_none());
    Proposal { step, ..Proposal::default() }
        .again_at(observed, observed.push_failed.as_ref().map(|it| it.again).filter(|at| *at > observed.now))
        .again(if is_silent { workload_retry(observed) } else { Requeue::OnChange })
}

/// What must be applied, if the workload cluster answers and has another configuration.
fn changed_config(situation: &Situation<'_>) -> Option<DynamicConfigStatus> {
    let observed = situation.observed;
    let workload = observed.workload.as_ref()?.yes()?;
    if !k0s::dynamic_config_enabled(&situation.desired.flags) {
        return None;
    }
    let (_, digest) = dynamic_config::in_force(observed, &situation.desired);
    let agent_port = chosen_agent_port(observed, &situation.desired);
    let desired = DynamicConfigStatus { digest, workload_uid: Some(workload.uid.clone()), agent_port };
    if observed.push_waits(&desired.digest)
        || (situation.desired.node_ports_are_chosen() && agent_port.is_none())
    {
        return None;
    }
    let known = observed.known_config();
    // The last valid spec may be older than the configuration in the workload cluster. k0s would uninstall the Helm
    // charts that it does not contain.
    let may_be_newer = |known: &DynamicConfigStatus| {
        let is_taken_back =
            known.digest != desired.digest && known.digest == dynamic_part(&situation.desired).1;
        known.workload_uid == desired.workload_uid && !is_taken_back
    };
    if !observed.followed.is_current() && known.as_ref().is_some_and(may_be_newer) {
        return None;
    }
    // Only a successful attempt ends the report of a failed one, even if another manager has applied the same meanwhile.
    (known.as_ref() != Some(&desired) || observed.push_failure(&desired.digest).is_some()).then_some(desired)
}

/// A workload cluster that did not answer is asked again after two seconds, because its Service may not know the pod
/// yet that has just become Ready. Then the delay doubles each time, since nothing depends on the answer.
fn workload_retry(observed: &Observed) -> Requeue {
    const MAX: u64 = 60;
    let seconds = 1_u64.checked_shl(observed.workload_tries).unwrap_or(MAX).clamp(2, MAX);
    Requeue::In(Duration::from_secs(seconds))
}

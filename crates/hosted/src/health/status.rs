//! What the health checks add to the status (H-105 to H-107).

use api::health::HealthStatus;
use api::hosted::DynamicConfigStatus;
use api::reasons::cluster::config_applied;
use health::{Config, Place, Report};
use reconcile::{Condition, ConditionStatus};

use super::dynamic_config::{self, in_force, with_record};
use crate::endpoint::exposure::chosen_agent_port;
use crate::situation::Situation;
use crate::status::{self, grace_period};

const PLACE: Place = Place { field: "spec.k0sConfig", log: "the pod's log" };

/// Adds the conditions of the checks, and their next record.
pub(crate) fn add(report: &mut status::Report, situation: &Situation<'_>) {
    report.status.health = next_record(situation, &mut report.conditions);
}

fn next_record(situation: &Situation<'_>, conditions: &mut Vec<Condition>) -> Option<HealthStatus> {
    let Situation { observed, desired, .. } = situation;
    if observed.health.is_none() && observed.status.health.is_none() {
        return None;
    }
    let (config, findings) = (with_record(observed, desired), observed.health.as_ref());
    let applied = observed
        .known_config()
        .map(|known| known.digest)
        .filter(|digest| *digest == in_force(observed, desired).1);
    let record = config.next_record(applied.as_deref(), findings, observed.now);
    let config = &Config { record: record.as_ref(), ..config };
    let report = Report { findings, config, former: &observed.status.conditions, place: PLACE };
    if let Some(without_effect) = report.config(config_applied::TYPE)
        && let Some(condition) = conditions.iter_mut().find(|it| it.type_ == config_applied::TYPE)
        && (condition.status == ConditionStatus::True || applied.is_none() && observed.push_failed.is_none())
    {
        *condition = without_effect;
    }
    conditions.extend(report.components().into_iter().chain(report.endpoint()));
    record
}

pub(crate) fn config_applied(situation: &Situation<'_>) -> Option<Condition> {
    let observed = situation.observed;
    if !k0s::dynamic_config_enabled(&situation.desired.flags) {
        return None;
    }
    let (_, digest) = dynamic_config::in_force(observed, &situation.desired);
    if let Some(failure) = observed.push_failure(&digest) {
        let reason =
            if failure.refused { config_applied::REJECTED } else { grace_period::of_config(observed, true) };
        return Some(Condition::new(config_applied::TYPE, false, reason, failure.message.clone()));
    }
    let known = observed.known_config();
    // A stored status may have no port, and an upgrade must not make its cluster look stalled.
    let is_chosen = |port: i32| chosen_agent_port(observed, &situation.desired) == Some(port);
    if known.as_ref().is_some_and(|known| known.digest == digest && known.agent_port.is_none_or(is_chosen)) {
        return Some(Condition::new(config_applied::TYPE, true, config_applied::APPLIED, ""));
    }
    known?;
    let why = observed.workload.as_ref().and_then(|workload| workload.why_not());
    let message = why.unwrap_or("spec.k0sConfig is about to be applied");
    Some(Condition::new(
        config_applied::TYPE,
        false,
        grace_period::of_config(observed, why.is_some()),
        message,
    ))
}

pub(crate) fn dynamic_config(situation: &Situation<'_>) -> Option<DynamicConfigStatus> {
    let known = situation.observed.known_config();
    if known.is_some() || k0s::dynamic_config_enabled(&situation.desired.flags) {
        return known;
    }
    // Without dynamic configuration the field tells only which workload cluster it is.
    let workload = situation.observed.workload.as_ref()?.yes()?;
    Some(DynamicConfigStatus {
        digest: String::new(),
        workload_uid: Some(workload.uid.clone()),
        agent_port: None,
    })
}

//! What the health checks add to the status (H-105 to H-107).

use api::health::HealthStatus;
use api::reasons::cluster::config_applied;
use health::{Config, Place, Report};
use reconcile::{Condition, ConditionStatus};

use super::dynamic_config::{in_force, with_record};
use crate::situation::Situation;

const PLACE: Place = Place { field: "spec.k0sConfig", log: "the pod's log" };

/// Adds their conditions, and returns the next record.
pub(crate) fn add(situation: &Situation<'_>, conditions: &mut Vec<Condition>) -> Option<HealthStatus> {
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

//! A cluster in one word.

use api::reasons::cluster::control_plane_functional::HIBERNATED;
use api::reasons::cluster::{config_applied, reconciled};
use api::reasons::k0s_control_plane::reconciled::CHANGE_REFUSED;
use api::reasons::snapshot::backup_ready;
use cluster_api::Reason;
use cluster_api::conditions::{AVAILABLE, PAUSED};
use cluster_api::kstatus::STALLED;
use cluster_api::reason::INVALID_SPEC;
use serde::Serialize;
use serde_json::Value;

use crate::describe::{Finding, Gathered};
use crate::object::{condition, is_deleting, is_true, text};

/// The reasons of `Stalled` with which the spec, or a change of it, is not followed.
const REJECTIONS: [Reason; 5] = [
    INVALID_SPEC,
    reconciled::INVALID_PATCH,
    config_applied::REJECTED,
    config_applied::CONFIG_IGNORED,
    CHANGE_REFUSED,
];

/// The first that applies is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum State {
    Deleting,
    Paused,
    Rejected,
    Asleep,
    /// A part needs a person to go on.
    Stuck,
    /// The control plane is down, or has not started yet.
    Unavailable,
    /// The API is up, but a part has a fault.
    Degraded,
    NotBackedUp,
    Progressing,
    Healthy,
}

impl State {
    pub fn of(gathered: &Gathered, finding: Option<&Finding>) -> Self {
        let cluster = gathered.cluster.as_ref().unwrap_or(&Value::Null);
        let control_plane = gathered.control_plane().unwrap_or(&Value::Null);
        let is_whole = |test: &dyn Fn(&Value) -> bool| test(cluster) || test(control_plane);
        let all = gathered.hosted.iter().chain(&gathered.others).filter(|it| is_true(it, STALLED));
        let stalled: Vec<_> = all.map(|it| text(condition(it, STALLED), "/reason")).collect();
        let (available, wants_sleep) = match control_plane {
            // Cluster API repeats the condition of a control plane that the user may not read.
            Value::Null => (condition(cluster, "ControlPlaneAvailable"), true),
            it => (condition(it, AVAILABLE), it["spec"]["hibernate"] == true),
        };
        let backup = condition(control_plane, backup_ready::TYPE);
        let rules = [
            (Self::Deleting, is_whole(&is_deleting)),
            (Self::Paused, is_whole(&|it| is_true(it, PAUSED))),
            (Self::Rejected, REJECTIONS.iter().any(|it| stalled.contains(&it.name))),
            (Self::Asleep, wants_sleep && available["reason"] == HIBERNATED.name),
            (
                Self::Stuck,
                !stalled.is_empty()
                    || condition(cluster, "TopologyReconciled")["reason"] == "ReconcileFailed",
            ),
            (Self::Unavailable, available["status"] != "True"),
            (
                Self::Degraded,
                finding.is_some_and(|it| it.needs_attention() && backup["reason"] != *it.reason),
            ),
            (
                Self::NotBackedUp,
                backup["status"] == "False" || backup["reason"] == backup_ready::NO_SNAPSHOT_YET.name,
            ),
            (Self::Progressing, finding.is_some_and(|it| it.is_main)),
        ];
        rules.into_iter().find(|(_, applies)| *applies).map_or(Self::Healthy, |(state, _)| state)
    }
}

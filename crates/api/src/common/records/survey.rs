//! How the host of a RemoteMachine is inspected before an update in place. Request and answer are annotations of
//! the Machine, which the control plane, the runtime extension and the infrastructure provider can all read.

use cluster_api::Machine;
use jiff::{SignedDuration, Timestamp};
use k0s::{Survey, Version};
use kube::ResourceExt as _;
use serde::{Deserialize, Serialize};

/// Annotation on the Machine of a controller: when its control plane asked for a survey.
pub const REQUESTED: &str = "k0smotron.io/survey-requested";
/// Annotation on a Machine: an [`Answer`] as JSON.
pub const ANSWER: &str = "k0smotron.io/survey";

/// A paused RemoteMachine or an older infrastructure provider never answers. The update begins after this time.
const TIMEOUT: SignedDuration = SignedDuration::from_mins(2);

/// What the infrastructure provider has found.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Answer {
    /// The time of the request that it answers.
    pub requested: Timestamp,
    /// `None` if there is no way to log in.
    pub host: Option<Survey>,
}

/// When the pending update of this Machine asked for a survey; `None` if none is needed.
pub fn requested(machine: &Machine) -> Option<Timestamp> {
    if machine.spec.infrastructure_ref.kind != "RemoteMachine" {
        return None;
    }
    if machine.is_control_plane() {
        return machine.annotations().get(REQUESTED)?.parse().ok();
    }
    // The runtime extension writes nothing to the management cluster, so the update itself is the request.
    let since = machine.updating_since()?.0;
    let (from, to) = (machine.kubelet_version()?.parse().ok()?, machine.spec.version.as_ref()?.parse().ok()?);
    k0s::needs_survey(&from, &to).then_some(since)
}

/// The answer to that request.
pub fn answer(machine: &Machine) -> Option<Answer> {
    let answer: Answer = serde_json::from_str(machine.annotations().get(ANSWER)?).ok()?;
    (Some(answer.requested) == requested(machine)).then_some(answer)
}

/// Until when an update waits for that answer; `None` if it has come or is not needed.
pub fn awaited_until(machine: &Machine) -> Option<Timestamp> {
    requested(machine)?.checked_add(TIMEOUT).ok().filter(|_| answer(machine).is_none())
}

/// Whether a user has allowed the update to this version on this object.
pub fn is_overridden(object: &impl kube::Resource, target: &Version) -> bool {
    let allowed = object.annotations().get(super::ALLOW_UNSAFE_UPDATE);
    allowed
        .and_then(|text| text.parse::<Version>().ok())
        .is_some_and(|it| it.completed() == target.completed())
}

//! Autopilot, with which k0s updates itself: its Plan, and the signal that it puts on a controller.

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::Binary;

/// Autopilot carries out only the Plan with this name.
pub const PLAN_NAME: &str = "autopilot";
/// On a Plan of ours: the digest of its version and its binaries.
const DIGEST: &str = "k0smotron.io/update-digest";
/// On a Plan of ours: how many Plans for the same update have failed before.
const ATTEMPT: &str = "k0smotron.io/update-attempt";

/// How long the update of one controller may take. Autopilot has no limit: it waits for ever for a controller that is
/// gone, or that has come back with another version than the announced one.
pub const UPDATE_TIMEOUT: SignedDuration = SignedDuration::from_mins(15);

/// What matters of the Plan.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PlanFact {
    /// Its uid.
    pub uid: String,
    /// Its `spec.id`.
    pub id: String,
    /// When a Plan of ours was made, by our clock.
    pub started: Timestamp,
    /// What a Plan of ours installs, as [`Update::digest`] gives it.
    pub digest: String,
    /// How many Plans of ours for the same update have failed before.
    pub attempt: u32,
    /// Its `status.state`.
    pub state: String,
    /// What autopilot says about that state.
    pub description: String,
    /// It updates controllers, and not only workers.
    pub targets_controllers: bool,
    /// The names and states of those controllers.
    pub controllers: Vec<(String, String)>,
}

impl PlanFact {
    /// Whether autopilot may still update a node. That is assumed of states that are not known (K0S-19).
    pub fn is_running(&self) -> bool {
        !matches!(
            self.state.as_str(),
            "Completed"
                | "ApplyFailed"
                | "IncompleteTargets"
                | "InconsistentTargets"
                | "MissingSignalNode"
                | "Restricted"
                | "Warning"
        )
    }
}

/// What autopilot has asked of a controller, and how far that has got. The controller goes on even if the Plan is deleted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Signal {
    /// The `spec.id` of the Plan.
    pub plan: String,
    /// The version to install.
    pub version: String,
    /// What the controller reports, such as `Downloading`; empty before it has answered.
    pub status: String,
    /// When that was written, by the clock of a host.
    pub at: Timestamp,
}

impl Signal {
    /// Whether the controller drains its Node. It tries that for ever, and restarts as soon as it succeeds.
    pub fn is_draining(&self) -> bool {
        self.status == "Cordoning"
    }

    /// Until when the controller may restart at any moment; `None` if its update has ended.
    pub fn restarts_until(&self) -> Option<Timestamp> {
        let ended = matches!(self.status.as_str(), "Completed" | "Failed" | "FailedDownload");
        self.at.checked_add(UPDATE_TIMEOUT).ok().filter(|_| !ended)
    }
}

/// An update of controllers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Update {
    /// The version, as k0s prints it.
    pub version: String,
    /// One for each architecture.
    pub binaries: Vec<Binary>,
}

impl Update {
    /// Autopilot ignores edits of a Plan, so this tells whether a new one is needed.
    pub fn digest(&self) -> String {
        crate::digest(&json!([self.version, self.platforms()]))
    }

    /// The Plan for these ControlNodes. Its id begins with `prefix`, and is new for each attempt, because controllers
    /// ignore a signal that they know.
    pub fn plan(&self, prefix: &str, controllers: &[String], attempt: u32, now: Timestamp) -> Value {
        let seconds = now.as_second().to_string();
        let targets = json!({"controllers": {"discovery": {"static": {"nodes": controllers}}}});
        json!({
            "apiVersion": "autopilot.k0sproject.io/v1beta2", "kind": "Plan",
            "metadata": {"name": PLAN_NAME, "annotations": {DIGEST: self.digest(), ATTEMPT: attempt.to_string()}},
            "spec": {
                "id": format!("{prefix}{}", now.as_millisecond()), "timestamp": seconds,
                "commands": [{"k0supdate": {"version": self.version, "platforms": self.platforms(), "targets": targets}}],
            },
        })
    }

    fn platforms(&self) -> Value {
        let platform = |binary: &Binary| {
            let source = crate::without_empty(json!({"url": binary.url, "sha256": binary.sha256}));
            (format!("linux-{}", binary.architecture), source)
        };
        self.binaries.iter().map(platform).collect()
    }
}

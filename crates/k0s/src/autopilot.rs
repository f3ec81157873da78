//! Autopilot, with which k0s updates itself: its Plan, and the signal that it puts on a controller or a worker.

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::Binary;

/// Autopilot carries out only the Plan with this name.
pub const PLAN_NAME: &str = "autopilot";
/// Annotation on a Plan of ours: the digest of its version and its binaries.
const DIGEST: &str = "k0smotron.io/update-digest";
/// Annotation on a Plan of ours: how many Plans for the same update have failed before.
const ATTEMPT: &str = "k0smotron.io/update-attempt";
/// The beginning of the ids of our Plans for workers. No [`control_plane_prefix`] matches it.
const WORKERS_PREFIX: &str = "k0smotron-workers-";

/// How long the update of one host may take. Autopilot has no limit: it waits for ever for a host that is gone, or that
/// has come back with another version than the announced one.
pub const UPDATE_TIMEOUT: SignedDuration = SignedDuration::from_mins(15);
/// The time from one attempt to the next. The first one is doubled after each failure, up to the second.
const RETRY: (SignedDuration, SignedDuration) = (SignedDuration::from_mins(5), SignedDuration::from_hours(1));

/// The beginning of the ids of the Plans of this K0sControlPlane. The Go implementation uses the same.
pub fn control_plane_prefix(name: &str) -> String {
    format!("id-{name}-")
}

/// Lets a Plan go through all its steps also on a host that runs its version already.
pub fn force(plan: &mut Value) {
    plan["spec"]["commands"][0]["k0supdate"]["forceupdate"] = true.into();
}

/// The admission policy and its binding for a cluster whose controllers are pods (H-169). Autopilot would overwrite the
/// binary in their containers, and wait for ever.
///
/// Our own Plans pass, because the policy stays in a database that is restored into controllers on machines.
pub fn workers_only_policy() -> [Value; 2] {
    const NAME: &str = "k0smotron-hosted-controllers";
    let is_ours = format!("has(object.metadata.annotations) && '{ATTEMPT}' in object.metadata.annotations");
    let lists_none = "object.spec.?commands.orValue([]).all(it, \
        !it.?k0supdate.?targets.?controllers.?discovery.?selector.hasValue() && \
        size(it.?k0supdate.?targets.?controllers.?discovery.?static.?nodes.orValue([])) == 0)";
    let rule = json!({
        "apiGroups": ["autopilot.k0sproject.io"], "apiVersions": ["*"], "resources": ["plans"], "operations": ["CREATE"],
    });
    let message = "the controllers of this cluster are pods, which k0smotron updates when you set spec.version of the \
        control plane in the management cluster; remove targets.controllers from the Plan";
    let object = |kind: &str, spec: Value| json!({"apiVersion": "admissionregistration.k8s.io/v1", "kind": kind, "metadata": {"name": NAME}, "spec": spec});
    let policy = json!({
        "matchConstraints": {"resourceRules": [rule]},
        "validations": [{"expression": format!("({is_ours}) || {lists_none}"), "message": message}],
    });
    [
        object("ValidatingAdmissionPolicy", policy),
        object(
            "ValidatingAdmissionPolicyBinding",
            json!({"policyName": NAME, "validationActions": ["Deny"]}),
        ),
    ]
}

/// What matters of the Plan.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PlanFact {
    pub uid: String,
    /// The Plan's `spec.id`.
    pub id: String,
    /// When a Plan of ours was made, by our clock.
    pub started: Timestamp,
    /// What a Plan of ours installs, as [`Update::digest`] gives it.
    pub digest: String,
    /// How many Plans of ours for the same update have failed before.
    pub attempt: u32,
    /// The Plan's `status.state`.
    pub state: String,
    /// What autopilot says about that state.
    pub description: String,
    /// The Plan updates controllers, and not only workers.
    pub targets_controllers: bool,
    /// The names and states of those controllers.
    pub controllers: Vec<(String, String)>,
    /// The Nodes that it lists as workers.
    pub workers: Vec<String>,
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

    /// The Plan's state, for a message.
    pub fn shown_state(&self) -> &str {
        if self.state.is_empty() { "not begun" } else { &self.state }
    }

    /// Whether we have made it for workers.
    pub fn is_for_workers(&self) -> bool {
        self.id.starts_with(WORKERS_PREFIX)
    }

    /// The time from a Plan of ours that has failed to the next attempt.
    pub fn pause(&self) -> SignedDuration {
        RETRY.0.saturating_mul(1 << self.attempt.min(4)).min(RETRY.1)
    }

    /// From when a Plan of ours may be replaced by one for other hosts (I-18). One that has failed stays for a while, or
    /// two updates that both fail would replace each other's Plans without a pause. A K0sControlPlane ends its running
    /// Plan itself, but nobody asks about the Plan of a worker that has been deleted.
    pub fn gives_way_at(&self) -> Option<Timestamp> {
        let stays_for = match self.state.as_str() {
            "Completed" => return Some(Timestamp::MIN),
            _ if !self.is_running() => RETRY.0,
            _ if self.is_for_workers() => UPDATE_TIMEOUT,
            _ => return None,
        };
        self.started.checked_add(stays_for).ok()
    }

    /// Whether the time of [`Self::gives_way_at`] has come.
    pub fn gives_way(&self, now: Timestamp) -> bool {
        self.gives_way_at().is_some_and(|at| at <= now)
    }
}

/// What matters of the Node of a worker for its update.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WorkerFact {
    /// The version of its kubelet, which has no build number.
    pub kubelet: String,
    /// The Node's architecture, as Go names it.
    pub architecture: String,
    /// The Node's condition `Ready` is `True`.
    pub ready: bool,
    /// The Node is unschedulable.
    pub cordoned: bool,
    /// The last signal of autopilot.
    pub signal: Option<Signal>,
}

/// What autopilot has asked of a host, and how far that has got. The host goes on even if the Plan is deleted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Signal {
    /// The `spec.id` of the Plan.
    pub plan: String,
    /// The version to install.
    pub version: String,
    /// What the host reports, such as `Downloading`; empty before it has answered.
    pub status: String,
    /// When that was written, by the clock of a host.
    pub at: Timestamp,
}

impl Signal {
    /// Whether the Node of the host is drained. That is tried for ever, and k0s restarts as soon as it succeeds.
    pub fn is_draining(&self) -> bool {
        self.status == "Cordoning"
    }

    /// Whether the host has given up, and still runs its former version.
    pub fn has_failed(&self) -> bool {
        matches!(self.status.as_str(), "Failed" | "FailedDownload")
    }

    /// Until when k0s may restart at any moment; `None` if its update has ended.
    pub fn restarts_until(&self) -> Option<Timestamp> {
        let ended = self.status == "Completed" || self.has_failed();
        self.at.checked_add(UPDATE_TIMEOUT).ok().filter(|_| !ended)
    }
}

/// An update of controllers or workers.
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
        let targets = json!({"controllers": {"discovery": {"static": {"nodes": controllers}}}});
        self.plan_with(prefix, &targets, attempt, now)
    }

    /// The Plan that updates these Nodes, all at the same time.
    pub fn plan_for_workers(&self, nodes: &[String], attempt: u32, now: Timestamp) -> Value {
        let workers =
            json!({"discovery": {"static": {"nodes": nodes}}, "limits": {"concurrent": nodes.len()}});
        self.plan_with(WORKERS_PREFIX, &json!({"workers": workers}), attempt, now)
    }

    fn plan_with(&self, prefix: &str, targets: &Value, attempt: u32, now: Timestamp) -> Value {
        let seconds = now.as_second().to_string();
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

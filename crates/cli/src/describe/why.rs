//! What is not as desired in one object. A cause shows in many conditions of many objects; it is told once, at the part that is
//! closest to it.

use api::reasons::cluster::control_plane_functional::{NO_READY_REPLICAS, NOT_FOUND};
use api::reasons::cluster::control_plane_up_to_date as up_to_date;
use api::reasons::machine::api_server_healthy;
use api::reasons::{self, FALSE_WHEN_WELL};
use cluster_api::Reason;
use jiff::Timestamp;
use serde::Serialize;
use serde_json::Value;

use super::rank::{self, Rank};
use crate::object::{is_true, items, text};

/// Conditions that only sum up others.
const SUMMARIES: [&str; 3] = ["Available", "Ready", "MachinesReady"];
/// Conditions of Cluster API that have a cause of their own.
const OF_CLUSTER_API: [&str; 4] = ["Paused", "Deleting", "TopologyReconciled", "HealthCheckSucceeded"];
/// Conditions of a Machine that its control plane repeats.
const OF_COMPONENTS: [&str; 2] = ["SchedulerHealthy", "ControllerManagerHealthy"];
/// What happens next after a reason that is not ours.
const BY_CLUSTER_API: &str = "The object's controller continues by itself once this is resolved.";
const DRAIN_BLOCKED: &str =
    "If this lasts, let enough of these pods run on other Nodes, or relax their PodDisruptionBudget.";
/// The command finds the object whose edit is not reverted.
const TO_WAKE: &str = "To wake the cluster, run `kubectl k0smotron wake NAME`.";

/// The status of an object of ours lags behind its spec.
const NOT_RECONCILED: Reason = Reason::new(
    "NotReconciled",
    "No manager has reported on the present spec.",
    "A manager that runs does so within seconds.",
    "If this lasts, check the pods of k0smotron-controller-manager, and that the provider for this kind is installed.",
);

/// One thing that is not as desired.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Finding {
    pub reason: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since: Option<Timestamp>,
    /// The words of the controller.
    pub why: String,
    /// What happens next by itself.
    pub next: &'static str,
    /// What the user can do.
    #[serde(skip_serializing_if = "str::is_empty")]
    pub remedy: &'static str,
    /// Whether the finding explains most of all findings of the cluster.
    #[serde(rename = "main", skip_serializing_if = "std::ops::Not::not")]
    pub is_main: bool,
    #[serde(skip)]
    pub rank: Rank,
}

impl Finding {
    pub fn new(reason: Reason, why: &str, since: &Value) -> Self {
        Self {
            reason: reason.name.to_owned(),
            since: since.as_str().and_then(|it| it.parse().ok()).filter(|it| *it > Timestamp::UNIX_EPOCH),
            why: if why.trim().is_empty() { reason.meaning } else { why.trim() }.to_owned(),
            next: reason.next,
            remedy: reason.remedy,
            is_main: false,
            rank: rank::of(reason.name, why, !reason.remedy.is_empty()),
        }
    }

    /// The lowest explains most. A rollout stops because of another failure, and a hibernation is no fault.
    pub fn order(&self) -> (Rank, bool) {
        let is_halt = self.reason.starts_with("Rollout") && self.rank == Rank::Failure;
        (self.rank, is_halt || self.reason == up_to_date::HIBERNATED)
    }

    /// Not, for example, a restart that waits for its window, or an edit that was made a moment ago.
    pub fn needs_attention(&self) -> bool {
        let mut harmless = api::kstatus::HOSTED.harmless.iter().chain([&NOT_RECONCILED]);
        self.rank < Rank::Progress && !harmless.any(|reason| self.reason == *reason)
    }

    fn is_cause(&self) -> bool {
        self.rank < Rank::Remark && self.rank != Rank::Endpoint
    }

    fn repeats(&self, other: &Self) -> bool {
        self.why.ends_with(&other.why)
    }
}

/// `below` has the findings of the parts of this object.
pub fn of(object: &Value, below: &[&Finding]) -> Vec<Finding> {
    let (mut own, summaries) = of_conditions(object);
    if object["spec"]["hibernate"] == true {
        own.iter_mut().filter(|it| it.reason == up_to_date::HIBERNATED).for_each(|it| it.remedy = TO_WAKE);
    }
    // A K0smotronControlPlane also repeats the remarks of its Cluster.
    own.retain(|it| !below.iter().any(|other| other.reason == it.reason && other.why == it.why));
    let below: Vec<_> = below.iter().copied().filter(|it| it.is_cause()).collect();
    // The pods say better why none is Ready.
    own.retain(|it| below.is_empty() || it.reason != NO_READY_REPLICAS);
    // Of findings with the same message, one with a remedy stays.
    own.sort_by_key(|it| it.remedy.is_empty());
    let mut findings: Vec<Finding> = Vec::new();
    for finding in own {
        if !findings.iter().chain(below.iter().copied()).any(|other| finding.repeats(other)) {
            findings.push(finding);
        }
    }
    // While something needs the user, what goes on by itself is a consequence of it, or is held back by it.
    let needs_user =
        |it: &Finding| it.rank.is_fault() && (!it.remedy.is_empty() || it.reason == up_to_date::HIBERNATED);
    if findings.iter().chain(below.iter().copied()).any(needs_user) {
        findings.retain(|it| it.rank != Rank::Progress && (it.rank != Rank::Remark || !it.remedy.is_empty()));
    }
    if is_ours(object) && is_behind(object) && !is_true(object, "Paused") {
        findings.insert(0, Finding::new(NOT_RECONCILED, "", &Value::Null));
    }
    if below.is_empty() && !findings.iter().any(Finding::is_cause) && !is_controller_without_node(object) {
        // Cluster API gives `Available` of a Machine no message.
        findings.extend(summaries.into_iter().min_by_key(|it| it.why == it.reason));
    }
    findings
}

/// The conditions that are not as desired: those with a cause of their own, and the summaries.
fn of_conditions(object: &Value) -> (Vec<Finding>, Vec<Finding>) {
    let (mut causes, mut summaries, kind) = (Vec::new(), Vec::new(), text(object, "/kind"));
    for condition in items(object, "/status/conditions").iter().filter(|it| !is_well(it)) {
        let (type_, reason) = (text(condition, "/type"), text(condition, "/reason"));
        let (known, is_cause) = if is_ours(object) {
            (reasons::find(kind, type_, reason), !is_consequence(condition))
        } else {
            // The kind `Cluster` in the table is ours.
            let known = reasons::of_ours_in(if kind == "Cluster" { "" } else { kind }, type_, reason);
            // The objects of other providers are not read, but Cluster API repeats what they say.
            let is_of_other_provider = type_ == "InfrastructureReady"
                && api::kinds::Kind::named(text(object, "/spec/infrastructureRef/kind")).is_none();
            (known, known.is_some() || OF_CLUSTER_API.contains(&type_) || is_of_other_provider)
        };
        if SUMMARIES.contains(&type_) {
            let summary = finding(condition, known);
            // That of an object of ours may repeat a cause which no other condition has.
            let rank = if known.is_some() && type_ == "Available" { summary.rank } else { Rank::Summary };
            summaries.push(Finding { rank, ..summary });
        } else if is_cause && !super::backups::CONDITIONS.contains(&type_) && !OF_COMPONENTS.contains(&type_)
        {
            causes.push(finding(condition, known));
        }
    }
    (causes, summaries)
}

/// A K0smotronControlPlane without the conditions that repeat its `k0smotron.io` Cluster, under whatever type and reason.
pub fn without_repeats(control_plane: &Value, hosted: &Value) -> Value {
    let repeats = |own: &Value| {
        let key = if text(own, "/message").is_empty() { "reason" } else { "message" };
        items(hosted, "/status/conditions").iter().any(|it| it[key] == own[key])
    };
    let mut rest = control_plane.clone();
    if let Some(Value::Array(all)) = rest.pointer_mut("/status/conditions") {
        all.retain(|it| is_well(it) || ["Available", "Paused"].contains(&text(it, "/type")) || !repeats(it));
    }
    rest
}

fn is_ours(object: &Value) -> bool {
    !text(object, "/apiVersion").starts_with("cluster.x-k8s.io/")
}

/// Cluster API never calls such a Machine Ready. If it should have a Node, its control plane says so.
pub fn is_controller_without_node(machine: &Value) -> bool {
    is_true(machine, api_server_healthy::TYPE) && machine["status"]["nodeRef"].is_null()
}

pub fn finding(condition: &Value, known: Option<Reason>) -> Finding {
    let (reason, message) = (text(condition, "/reason"), text(condition, "/message"));
    let why = if message.is_empty() && known.is_none() { reason } else { message };
    let remedy =
        if reason == "DrainingNode" && why.contains("disruption budget") { DRAIN_BLOCKED } else { "" };
    // The steps of a deletion by Cluster API end by themselves.
    let needs_user =
        known.map_or(condition["type"] != "Deleting" || !remedy.is_empty(), |it| !it.remedy.is_empty());
    let rank = rank::of(reason, why, needs_user);
    let known = known.unwrap_or(Reason::new("", "", BY_CLUSTER_API, remedy));
    Finding { reason: reason.to_owned(), rank, ..Finding::new(known, why, &condition["lastTransitionTime"]) }
}

fn is_well(condition: &Value) -> bool {
    if FALSE_WHEN_WELL.contains(&text(condition, "/type")) {
        condition["status"] != "True"
    } else {
        condition["status"] == "True" || condition["reason"] == "NotChecked"
    }
}

/// Whether the condition only says that the cause is elsewhere.
fn is_consequence(condition: &Value) -> bool {
    let reason = text(condition, "/reason");
    reason == NOT_FOUND.name || (reason.ends_with("Unknown") && reason.starts_with(text(condition, "/type")))
}

fn is_behind(object: &Value) -> bool {
    let observed = items(object, "/status/conditions")
        .iter()
        .map(|it| it["observedGeneration"].as_i64())
        .max()
        .flatten();
    observed < object["metadata"]["generation"].as_i64()
}

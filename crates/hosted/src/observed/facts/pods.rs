//! Facts of pods.

use jiff::{SignedDuration, Timestamp};
use kube::api::DynamicObject;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{Object, main_container, text, time};

/// A pod.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PodFact {
    /// The revision of its StatefulSet that it was created from.
    pub revision: String,
    /// Since when it has been Ready; `None` if it is not.
    pub ready_since: Option<Timestamp>,
    /// Since when it has not been Ready any more; `None` if it is Ready or never was.
    pub unready_since: Option<Timestamp>,
    /// Its node, once it has one.
    pub node: Option<String>,
    /// When the kubelet there began to start it.
    pub started: Option<Timestamp>,
    /// It mounts a PVC.
    pub has_claim: bool,
    /// Its address.
    pub ip: Option<String>,
    /// While it is being deleted: its node, and when it should be gone.
    pub ending: Option<(String, Timestamp)>,
    /// Image of k0s or etcd, as the manager has written it.
    pub image: String,
    /// Since when that container has been running.
    pub running_since: Option<Timestamp>,
    /// Why it does not run, as the scheduler or the kubelet reports it.
    pub problem: Option<String>,
    /// How that container has failed before, if the pod is not Ready. Unlike `problem`, it stays during the next attempt.
    pub last_failure: Option<String>,
    /// When its last attempt that has ended began.
    pub last_attempt: Option<Timestamp>,
    /// Velero is still copying files into its volumes.
    pub restoring: bool,
    /// The config Secret that it mounts.
    pub config: Option<String>,
}

impl PodFact {
    /// Why it is not Ready, as far as that is known.
    pub fn cause(&self) -> Option<&str> {
        self.problem.as_deref().or(self.last_failure.as_deref())
    }

    /// Whether an image cannot be pulled. The kubelet reports the second reason between two attempts.
    pub(crate) fn lacks_image(&self) -> bool {
        self.problem.as_deref().is_some_and(is_about_image)
    }

    /// Whether that is the image of k0s or etcd, and not that of another container.
    pub(crate) fn lacks_own_image(&self) -> bool {
        self.lacks_image() && self.problem.as_ref().is_some_and(|it| !it.contains(" (container "))
    }

    /// What the kubelet lacks for it, such as `OutOfcpu` or `OutOfpods`. The scheduler would not have sent it there.
    pub(crate) fn rejection(&self) -> Option<&str> {
        self.problem.as_deref().filter(|it| it.starts_with(OUT_OF))
    }

    /// Whether the scheduler finds no node for it.
    pub(crate) fn is_unschedulable(&self) -> bool {
        self.node.is_none() && self.problem.is_some()
    }

    /// Whether that is so, and the scheduler's message has this reason for some node.
    pub(crate) fn is_unschedulable_for(&self, reason: &str) -> bool {
        self.node.is_none() && self.problem.as_ref().is_some_and(|problem| problem.contains(reason))
    }

    /// Whether a container has failed, now or in an earlier attempt.
    pub(crate) fn has_crashed(&self) -> bool {
        self.has_exited() || self.last_failure.is_some()
    }

    /// Whether etcd has last failed because it could not reach its peers, or they had other members. That is usual while a
    /// member joins. etcd puts "discovery failed" before every error of its start, so these words alone tell nothing.
    pub(crate) fn has_failed_to_join(&self) -> bool {
        const ERRORS: [&str; 4] = [
            "cannot fetch cluster info",
            "error validating peerURLs",
            "has already been bootstrapped",
            "failed to resolve",
        ];
        self.cause().is_some_and(|cause| {
            cause.contains("discovery failed") && ERRORS.iter().any(|error| cause.contains(error))
        })
    }

    /// Whether a container has run and failed.
    pub(crate) fn has_exited(&self) -> bool {
        self.problem.as_ref().is_some_and(|problem| problem.contains("(exit code "))
    }
}

const OUT_OF: &str = "OutOf";
const ONE_SECOND: SignedDuration = SignedDuration::from_secs(1);

/// Reads a pod.
#[allow(clippy::unnecessary_wraps, clippy::needless_pass_by_value)] // the signature that a cache needs
pub fn pod(object: DynamicObject) -> anyhow::Result<PodFact> {
    let (spec, status) = (&object.data["spec"], &object.data["status"]);
    let condition = |type_: &str| status["conditions"].as_array()?.iter().find(|one| one["type"] == type_);
    let ready = condition("Ready").filter(|ready| ready["status"] == "True");
    let changed = condition("Ready").and_then(|ready| time(&ready["lastTransitionTime"]));
    // The kubelet reports a pod as not Ready as soon as it begins to start it. A later time means that the pod has been
    // Ready since.
    let began = time(&status["startTime"]).and_then(|began| began.checked_add(ONE_SECOND).ok());
    let labels = object.metadata.labels.unwrap_or_default();
    let main = main_container(spec);
    let container =
        status["containerStatuses"].as_array().into_iter().flatten().find(|one| one["name"] == main["name"]);
    let unscheduled = condition("PodScheduled").filter(|scheduled| scheduled["status"] == "False");
    Ok(PodFact {
        revision: labels.get("controller-revision-hash").cloned().unwrap_or_default(),
        ready_since: ready.and(changed),
        unready_since: changed
            .filter(|changed| ready.is_none() && began.is_some_and(|began| *changed > began)),
        node: spec["nodeName"].as_str().map(str::to_owned),
        started: time(&status["startTime"]),
        has_claim: spec["volumes"]
            .as_array()
            .into_iter()
            .flatten()
            .any(|it| it["persistentVolumeClaim"].is_object()),
        ip: status["podIP"].as_str().filter(|ip| !ip.is_empty()).map(ToOwned::to_owned),
        // The kubelet's final deletion has no grace period, and moves the time into the past.
        ending: (object
            .metadata
            .deletion_timestamp
            .filter(|_| object.metadata.deletion_grace_period_seconds > Some(0)))
        .map(|by| (text(&spec["nodeName"]), by.0)),
        image: (object.metadata.annotations.and_then(|mut all| all.remove(api::records::IMAGE)))
            .unwrap_or_else(|| text(&main["image"])),
        running_since: container.and_then(|container| time(&container["state"]["running"]["startedAt"])),
        problem: unscheduled
            .and_then(|why| why["message"].as_str().map(ToOwned::to_owned))
            .or_else(|| describe(status).filter(|it| it.starts_with(OUT_OF)))
            .or_else(|| container.and_then(container_problem))
            .or_else(|| problem_of_another_container(status, &main["image"])),
        last_failure: container
            .filter(|_| ready.is_none())
            .and_then(|it| describe(&it["lastState"]["terminated"])),
        last_attempt: container.and_then(|it| {
            ["state", "lastState"].iter().find_map(|state| time(&it[state]["terminated"]["startedAt"]))
        }),
        config: config_secret(spec),
        restoring: status["phase"] == "Pending"
            && spec["initContainers"]
                .as_array()
                .into_iter()
                .flatten()
                .any(|one| one["name"] == "restore-wait"),
    })
}

fn is_about_image(problem: &str) -> bool {
    const REASONS: [&str; 4] = ["ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull"];
    REASONS.iter().any(|reason| problem.starts_with(reason))
}

/// Users can add containers, which keep the pod from being Ready, too. One that has the main `image` may pull it first.
fn problem_of_another_container(status: &Value, image: &Value) -> Option<String> {
    let all =
        ["initContainerStatuses", "containerStatuses"].into_iter().filter_map(|list| status[list].as_array());
    all.flatten().find_map(|one| {
        let (problem, name) = (container_problem(one)?, one["name"].as_str()?);
        let is_shared = image.is_string() && one["image"] == *image && is_about_image(&problem);
        Some(if is_shared { problem } else { format!("{problem} (container {name})") })
    })
}

/// Why a container does not run, as the kubelet reports it.
fn container_problem(status: &Value) -> Option<String> {
    let waiting = &status["state"]["waiting"];
    let ended = &status["state"]["terminated"];
    let last = &status["lastState"]["terminated"];
    match (describe(waiting), describe(last)) {
        (Some(now), Some(before)) => Some(format!("{now}; before that {before}")),
        (Some(now), None) => Some(now),
        (None, _) => describe(ended),
    }
}

fn describe(state: &Value) -> Option<String> {
    let reason = state["reason"].as_str()?;
    // These belong to an ordinary start.
    if matches!(reason, "ContainerCreating" | "PodInitializing" | "Completed") {
        return None;
    }
    let (code, message) = (state["exitCode"].as_i64(), state["message"].as_str());
    let message = match code {
        None => message.map(|message| message.trim().to_owned()),
        // The start script has found an empty volume, which has a message of its own.
        Some(66) => None,
        // The node has restarted, so the log does not have the cause.
        Some(255) if reason == "Unknown" => None,
        Some(_) => message.and_then(reconcile::last_error),
    };
    let code = code.map_or_default(|code| format!(" (exit code {code})"));
    Some(format!("{reason}{code}{}", message.map_or_default(|message| format!(": {message}"))))
}

/// The name of the Secret with the k0s configuration that a pod mounts.
pub fn config_secret(pod_spec: &Value) -> Option<String> {
    let volumes = pod_spec["volumes"].as_array()?;
    let config = volumes.iter().find(|volume| volume["name"] == "k0s-config")?;
    Some(config["secret"]["secretName"].as_str()?.to_owned())
}

/// The first problem of a pod that is not Ready, with the name of the pod.
pub fn pod_problem(pods: &[Object<PodFact>]) -> Option<String> {
    let mut unready = pods.iter().filter(|pod| pod.fact.ready_since.is_none());
    unready.find_map(|pod| Some(format!("{}: {}", pod.name, pod.fact.cause()?)))
}

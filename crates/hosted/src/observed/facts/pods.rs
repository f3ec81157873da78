//! Facts of pods.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::{PodSpec, PodStatus};
use kube::api::{DynamicObject, ObjectMeta};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{Object, PodProblem, main_container, take, time};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PodFact {
    /// The revision of its StatefulSet that it was created from.
    pub revision: String,
    /// Since when it has been Ready; `None` if it is not.
    pub ready_since: Option<Timestamp>,
    /// Since when it has not been Ready any more; `None` if it is Ready or never was.
    pub unready_since: Option<Timestamp>,
    /// The pod's node, once it has one.
    pub node: Option<String>,
    /// When the kubelet there began to start it.
    pub started: Option<Timestamp>,
    /// The pod mounts a PVC.
    pub has_claim: bool,
    pub ip: Option<String>,
    /// While the pod is being deleted: its node, and when it should be gone.
    pub ending: Option<(String, Timestamp)>,
    /// Image of k0s or etcd, as the manager has written it.
    pub image: String,
    /// Since when that container has been running.
    pub running_since: Option<Timestamp>,
    /// Why the pod does not run, as the scheduler or the kubelet reports it.
    pub problem: Option<PodProblem>,
    /// How the container of k0s or etcd has failed before, if the pod is not Ready. Unlike `problem`, it stays during
    /// the next attempt.
    pub last_failure: Option<PodProblem>,
    /// When the container's last attempt that has ended began.
    pub last_attempt: Option<Timestamp>,
    /// Velero is still copying files into its volumes.
    pub restoring: bool,
    /// The config Secret that it mounts.
    pub config: Option<String>,
}

impl PodFact {
    /// Why the pod is not Ready, as far as that is known.
    pub fn cause(&self) -> Option<&str> {
        self.failure().map(|it| &*it.text)
    }

    /// The present problem of the pod, or else the last one.
    pub fn failure(&self) -> Option<&PodProblem> {
        self.problem.as_ref().or(self.last_failure.as_ref())
    }

    /// Whether an image cannot be pulled.
    pub(crate) fn lacks_image(&self) -> bool {
        self.problem.as_ref().is_some_and(PodProblem::is_about_image)
    }

    /// Whether the image of k0s or etcd cannot be pulled, and not that of another container.
    pub(crate) fn lacks_own_image(&self) -> bool {
        self.problem.as_ref().is_some_and(|it| it.is_about_image() && !it.is_of_another_container)
    }

    /// What the kubelet lacks for the pod, such as `OutOfcpu` or `OutOfpods`. The scheduler would not have sent it there.
    pub(crate) fn rejection(&self) -> Option<&str> {
        self.problem.as_ref().filter(|it| it.is_rejection()).map(|it| &*it.text)
    }

    /// Whether the scheduler finds no node for it.
    pub(crate) fn is_unschedulable(&self) -> bool {
        self.node.is_none() && self.problem.is_some()
    }

    /// Whether the pod is unschedulable, and the scheduler's message has this reason for some node.
    pub(crate) fn is_unschedulable_for(&self, reason: &str) -> bool {
        self.node.is_none() && self.problem.as_ref().is_some_and(|problem| problem.text.contains(reason))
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
        self.problem.as_ref().is_some_and(|problem| problem.exit_code.is_some())
    }
}

const ONE_SECOND: SignedDuration = SignedDuration::from_secs(1);

pub fn pod(mut object: DynamicObject) -> anyhow::Result<PodFact> {
    // Pod templates are JSON, and these two questions are asked of them too.
    let (main, config) = (main_container(&object.data["spec"]), config_secret(&object.data["spec"]));
    let [name, image] = ["name", "image"].map(|key| main[key].as_str().unwrap_or_default().to_owned());
    // The containers are most of a pod, and each change of its status would decode them again.
    if let Some(spec) = object.data["spec"].as_object_mut() {
        spec.retain(|field, _| matches!(field.as_str(), "initContainers" | "nodeName" | "volumes"));
    }
    let (spec, status): (PodSpec, PodStatus) = (take(&mut object, "spec")?, take(&mut object, "status")?);
    let ObjectMeta { labels, annotations, deletion_timestamp, deletion_grace_period_seconds, .. } =
        object.metadata;
    let condition = |type_: &str| status.conditions.iter().flatten().find(|it| it.type_ == type_);
    let is_ready = condition("Ready").is_some_and(|it| it.status == "True");
    let changed = condition("Ready").and_then(|it| time(it.last_transition_time.as_ref()));
    let started = time(status.start_time.as_ref());
    // The kubelet reports a pod as not Ready as soon as it begins to start it. A later time means that the pod has been
    // Ready since.
    let began = started.and_then(|began| began.checked_add(ONE_SECOND).ok());
    let container = status.container_statuses.iter().flatten().find(|it| it.name == name);
    let [state, last_state] =
        [container.and_then(|it| it.state.as_ref()), container.and_then(|it| it.last_state.as_ref())];
    let unscheduled = condition("PodScheduled").filter(|it| it.status == "False");
    Ok(PodFact {
        revision: labels.and_then(|mut all| all.remove("controller-revision-hash")).unwrap_or_default(),
        ready_since: changed.filter(|_| is_ready),
        unready_since: changed.filter(|changed| !is_ready && began.is_some_and(|began| *changed > began)),
        started,
        has_claim: spec.volumes.iter().flatten().any(|it| it.persistent_volume_claim.is_some()),
        ip: status.pod_ip.clone().filter(|ip| !ip.is_empty()),
        // The kubelet's final deletion has no grace period, and moves the time into the past.
        ending: (deletion_timestamp.filter(|_| deletion_grace_period_seconds > Some(0)))
            .map(|by| (spec.node_name.clone().unwrap_or_default(), by.0)),
        running_since: state.and_then(|it| time(it.running.as_ref()?.started_at.as_ref())),
        problem: (unscheduled.and_then(|it| it.message.as_deref()).map(PodProblem::of_scheduler))
            .or_else(|| PodProblem::of_rejected_pod(&status))
            .or_else(|| container.and_then(PodProblem::of_container))
            .or_else(|| PodProblem::of_any_container(&status, &image)),
        last_failure: last_state.filter(|_| !is_ready).and_then(PodProblem::of_end),
        last_attempt: [state, last_state]
            .into_iter()
            .find_map(|it| time(it?.terminated.as_ref()?.started_at.as_ref())),
        image: annotations.and_then(|mut all| all.remove(api::records::IMAGE)).unwrap_or(image),
        config,
        restoring: status.phase.as_deref() == Some("Pending")
            && spec.init_containers.iter().flatten().any(|it| it.name == "restore-wait"),
        node: spec.node_name,
    })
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

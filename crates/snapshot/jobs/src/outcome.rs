//! How far a Job has come.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{ContainerState, ContainerStateTerminated, Pod, PodStatus};
use snapshot_format::{Cause, Failure, Report, read_message};

use crate::pod::TOOLS_CONTAINER;
use crate::request::DEADLINE;
use crate::{CONTAINER, REFUSAL};

/// A pod that admission refuses leaves no trace in the Job's status, and a dry run is no proof, so time decides.
const TIME_TO_CREATE: SignedDuration = SignedDuration::from_mins(2);
/// Enough to add a node, attach a volume and pull two images.
const TIME_TO_START: SignedDuration = SignedDuration::from_mins(10);
/// The watch of pods may lag behind that of Jobs.
const TIME_TO_REPORT: SignedDuration = SignedDuration::from_secs(30);

/// The reasons of a container that waits because a pull has failed.
const PULL_FAILED: [&str; 3] = ["ErrImagePull", "ImagePullBackOff", "InvalidImageName"];
/// What containerd and CRI-O say if another pull would fail too. A timeout or a rate limit may pass.
const LASTING: [&str; 8] = [
    "invalidimagename",
    "\"localhost/",
    "not found",
    "manifest unknown",
    "denied",
    "unauthorized",
    "authorization failed",
    "no such host",
];

/// The state of a Job.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The Job has not ended.
    Running {
        /// What it does or waits for.
        message: String,
        /// When it counts as failed unless something changes.
        requeue: Option<Timestamp>,
    },
    /// The Job has done its work.
    Done(Report),
    /// The Job has failed. It must be deleted, because a pod that could not start so far still might.
    Failed(Failure),
}

/// What matters of a Job.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct JobFacts {
    name: String,
    uid: String,
    created: Timestamp,
    had_pod: bool,
    refusal: Option<String>,
    ended: Option<Timestamp>,
    timed_out: bool,
    /// The session of its URLs has shortened its deadline.
    ends_with_session: bool,
}

impl JobFacts {
    /// The facts of this Job.
    pub fn of(job: &Job) -> Self {
        let created = job.metadata.creation_timestamp.as_ref().map_or_default(|it| it.0);
        let end = (job.status.iter().flat_map(|status| status.conditions.iter().flatten())).find(|it| {
            it.status == "True" && matches!(it.type_.as_str(), "Complete" | "Failed" | "FailureTarget")
        });
        let mut counts =
            job.status.iter().flat_map(|it| [it.active, it.succeeded, it.failed, it.terminating]);
        let deadline = job.spec.as_ref().and_then(|spec| spec.active_deadline_seconds);
        Self {
            ends_with_session: deadline.is_some_and(|seconds| seconds.unsigned_abs() < DEADLINE.as_secs()),
            name: job.metadata.name.clone().unwrap_or_default(),
            uid: job.metadata.uid.clone().unwrap_or_default(),
            created,
            refusal: job.metadata.annotations.as_ref().and_then(|all| all.get(REFUSAL)).cloned(),
            had_pod: counts.any(|count| count > Some(0)),
            ended: end.map(|it| it.last_transition_time.as_ref().map_or(created, |time| time.0)),
            timed_out: end.is_some_and(|it| it.reason.as_deref() == Some("DeadlineExceeded")),
        }
    }
}

/// What matters of a Job's pod.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PodFacts {
    /// The name of its Job.
    pub job: String,
    /// The uid of its Job.
    pub job_uid: String,
    started: bool,
    blocker: Option<String>,
    /// Why an image cannot be pulled, with the remedy, and whether that will last.
    failed_pull: Option<(String, bool)>,
    result: Option<Result<Report, Failure>>,
}

impl PodFacts {
    /// The facts of this pod.
    pub fn of(pod: &Pod) -> Self {
        let owner = pod.metadata.owner_references.iter().flatten().find(|owner| owner.kind == "Job");
        let (job, job_uid) = owner.map_or_default(|it| (it.name.clone(), it.uid.clone()));
        let status = pod.status.as_ref();
        Self {
            started: status
                .and_then(|status| state(status, CONTAINER))
                .is_some_and(|it| it.running.is_some()),
            blocker: status.and_then(blocker),
            failed_pull: status.and_then(failed_pull),
            result: status.and_then(|status| result(&job, status)),
            job,
            job_uid,
        }
    }
}

fn state<'a>(status: &'a PodStatus, container: &str) -> Option<&'a ContainerState> {
    let mut all = status.init_container_statuses.iter().chain(&status.container_statuses).flatten();
    all.find(|it| it.name == container)?.state.as_ref()
}

fn explanation(reason: Option<&String>, message: Option<&String>) -> String {
    let parts: Vec<_> = reason.into_iter().chain(message).map(|part| part.trim()).collect();
    format!("{:.330}", parts.join(": "))
}

fn blocker(status: &PodStatus) -> Option<String> {
    let mut conditions = status.conditions.iter().flatten();
    if let Some(it) = conditions.find(|it| it.type_ == "PodScheduled" && it.status == "False") {
        return Some(explanation(it.reason.as_ref(), it.message.as_ref()));
    }
    let waiting =
        [TOOLS_CONTAINER, CONTAINER].iter().find_map(|name| state(status, name)?.waiting.as_ref())?;
    waiting.message.as_ref().map(|message| explanation(waiting.reason.as_ref(), Some(message)))
}

fn failed_pull(status: &PodStatus) -> Option<(String, bool)> {
    let remedies = [
        (TOOLS_CONTAINER, "name a copy in spec.storage.etcd.image, or for machines in --image-registry"),
        (CONTAINER, "start the manager with --snapshot-image set to a copy that this node can pull"),
    ];
    remedies.into_iter().find_map(|(container, remedy)| {
        let waiting = state(status, container)?.waiting.as_ref()?;
        let reason = waiting.reason.as_deref().filter(|it| PULL_FAILED.contains(it))?;
        let why = format!("{reason}: {}", waiting.message.as_deref().unwrap_or_default().trim());
        let lasts = LASTING.iter().any(|words| why.to_lowercase().contains(words));
        // The runtime names the image first, and the cause last.
        let end: String = why.chars().skip(why.chars().count().saturating_sub(120)).collect();
        let why = if why.chars().count() > 250 { format!("{why:.125} ... {end}") } else { why };
        Some((format!("({why}); {remedy}, or add --snapshot-pull-secrets"), lasts))
    })
}

/// An init container that admission has added, and its end. A native sidecar ends only after our container.
fn failed_injection(status: &PodStatus) -> Option<(&str, &ContainerStateTerminated)> {
    let has_begun = state(status, CONTAINER).is_some_and(|it| it.waiting.is_none());
    let mut injected =
        status.init_container_statuses.iter().flatten().filter(|it| it.name != TOOLS_CONTAINER);
    let found = injected.find_map(|it| {
        Some((&*it.name, it.state.as_ref()?.terminated.as_ref().filter(|end| end.exit_code != 0)?))
    });
    found.filter(|_| !has_begun && status.phase.as_deref() == Some("Failed"))
}

/// The container counts rather than the pod, which an injected sidecar may keep running.
fn result(job: &str, status: &PodStatus) -> Option<Result<Report, Failure>> {
    let ended = |name| state(status, name)?.terminated.as_ref();
    if let Some(result) = ended(CONTAINER).and_then(|it| read_message(it.message.as_deref()?)) {
        return Some(result);
    }
    let (cause, why) = if status.phase.as_deref() == Some("Failed") && status.reason.is_some() {
        let why = explanation(status.reason.as_ref(), status.message.as_ref());
        (if why.contains("ephemeral") { Cause::ScratchFull } else { Cause::Interrupted }, why)
    } else if let Some((name, end)) = failed_injection(status) {
        (
            Cause::PodRefused,
            format!("the injected container {name} has failed with exit code {}", end.exit_code),
        )
    } else {
        let tools = ended(TOOLS_CONTAINER).filter(|it| it.exit_code != 0);
        let end = tools.or(ended(CONTAINER))?;
        let why = explanation(end.reason.as_ref(), end.message.as_ref());
        let cause = match end.exit_code {
            // Killed by a signal.
            129.. => Cause::Interrupted,
            _ if why.contains("No space left") => Cause::ScratchFull,
            _ if tools.is_some() => Cause::ToolMissing,
            // The runtime could not execute the command.
            128 => Cause::CannotStart,
            _ => Cause::Unexpected,
        };
        (cause, format!("exit code {}, {why}", end.exit_code))
    };
    Some(Err(Failure::new(cause, format!("the pod of Job {job} ended before its work was done ({why})"))))
}

/// The state of a Job. Pods of other Jobs are ignored, even those of an earlier one with the same name.
pub fn outcome<'a>(job: &JobFacts, pods: impl IntoIterator<Item = &'a PodFacts>, now: Timestamp) -> Outcome {
    let name = &job.name;
    let own = pods.into_iter().filter(|pod| pod.job_uid == job.uid);
    let pod = own.max_by_key(|pod| (pod.result.as_ref().map(Result::is_ok), pod.started));
    match pod.and_then(|pod| pod.result.clone()) {
        Some(Ok(report)) => return Outcome::Done(report),
        _ if job.timed_out && job.ends_with_session => {
            let detail = format!("Job {name} did not finish within the session of its role");
            return Outcome::Failed(Failure::new(Cause::SessionEnded, detail));
        }
        _ if job.timed_out => {
            return Outcome::Failed(Failure::new(
                Cause::Interrupted,
                format!("Job {name} did not finish within an hour"),
            ));
        }
        Some(Err(failure)) => return Outcome::Failed(failure),
        None => {}
    }
    let (since, timeout, cause, message) = match (job.ended, pod) {
        (Some(ended), _) => (
            ended,
            TIME_TO_REPORT,
            Cause::Interrupted,
            format!("Job {name} has ended, but its pod has not reported"),
        ),
        (None, None) if !job.had_pod => {
            let message = match &job.refusal {
                Some(why) => format!("the pod of Job {name} is refused: {why}"),
                None => format!("Job {name} has no pod"),
            };
            (job.created, TIME_TO_CREATE, Cause::PodRefused, message)
        }
        (None, Some(PodFacts { failed_pull: Some((why, lasts)), .. })) => (
            job.created.min(now),
            if *lasts { SignedDuration::ZERO } else { TIME_TO_START },
            Cause::CannotStart,
            format!("the pod of Job {name} cannot pull its image {why}"),
        ),
        (None, Some(pod)) if !pod.started => {
            let why = pod.blocker.as_ref().map_or_default(|why| format!(" ({why})"));
            (
                job.created,
                TIME_TO_START,
                Cause::CannotStart,
                format!("the pod of Job {name} has not started{why}"),
            )
        }
        (None, _) => return Outcome::Running { message: format!("Job {name} is running"), requeue: None },
    };
    match since.checked_add(timeout) {
        Ok(limit) if now < limit => Outcome::Running { message, requeue: Some(limit) },
        _ => Outcome::Failed(Failure::new(cause, message)),
    }
}

//! What a Job and its pods tell: a report, a failure with its remedy, or nothing yet.

use std::time::Duration;

use k8s_openapi::api::batch::v1::{Job, JobCondition};
use k8s_openapi::api::core::v1::{ContainerState, Event, Pod};
use kube::ResourceExt as _;

use crate::failure::{Failure, Reason};
use crate::host::redact_lines;

/// Enough for an autoscaler to add a node, and for the pull of a large image.
pub(super) const START_LIMIT: Duration = Duration::from_mins(5);
const TEMPLATE: &str = "spec.provisionJob.jobSpecTemplate";

/// The condition with which a Job has ended.
pub(super) fn end(job: &Job) -> Option<&JobCondition> {
    let conditions = job.status.as_ref()?.conditions.as_ref()?;
    conditions.iter().find(|it| it.status == "True" && matches!(&*it.type_, "Complete" | "Failed"))
}

/// The state of the container that runs the entrypoint. Injected containers may come before it.
fn state<'a>(job: &Job, pod: &'a Pod) -> Option<&'a ContainerState> {
    let name = &job.spec.as_ref()?.template.spec.as_ref()?.containers.first()?.name;
    pod.status.as_ref()?.container_statuses.as_ref()?.iter().find(|it| it.name == *name)?.state.as_ref()
}

/// Whether the newest pod has got as far as the entrypoint. Here and below, the newest comes first.
pub(super) fn has_started(job: &Job, pods: &[Pod]) -> bool {
    pods.first().and_then(|pod| state(job, pod)).is_some_and(|state| state.waiting.is_none())
}

/// Whether only injected containers still run in the newest pod. They would keep the Job from ending.
pub(super) fn is_left_to_sidecars(job: &Job, pods: &[Pod]) -> bool {
    let own = || job.spec.iter().filter_map(|it| it.template.spec.as_ref()).flat_map(|it| &it.containers);
    let all = pods.first().and_then(|pod| pod.status.as_ref()?.container_statuses.as_ref());
    let mut unfinished = all
        .into_iter()
        .flatten()
        .filter(|it| it.state.as_ref().is_none_or(|it| it.terminated.is_none()))
        .peekable();
    unfinished.peek().is_some() && unfinished.all(|status| own().all(|it| it.name != status.name))
}

/// The report of a Job that has ended, or is left to sidecars.
pub(super) fn report(job: &Job, pods: &[Pod]) -> Result<String, Failure> {
    let has_succeeded = || {
        pods.first().and_then(|pod| state(job, pod)?.terminated.as_ref()).is_some_and(|it| it.exit_code == 0)
    };
    let is_complete = end(job).map_or_else(has_succeeded, |it| it.type_ == "Complete");
    let mut ends = pods.iter().filter_map(|pod| state(job, pod)?.terminated.as_ref());
    let last = ends.find(|it| (it.exit_code == 0) == is_complete);
    let message = last.and_then(|it| it.message.as_deref()).unwrap_or_default();
    let (first, rest) = message.split_once('\n').unwrap_or((message, ""));
    let why = match first.split_once(' ') {
        None if first == "report" && (is_complete || !rest.starts_with("done")) => return Ok(rest.to_owned()),
        Some((field @ ("sshCommand" | "scpCommand"), code)) => format!(
            "has failed: spec.provisionJob.{field} ended with exit code {code} and no result ({}); check that command, \
             spec.address, spec.port and spec.user, and the image and credentials in {TEMPLATE}",
            redact_lines(rest, &[])
        ),
        _ if is_complete => format!(
            "has ended without a result; the first container in {TEMPLATE} must run its argument, for example with \
             command: [/bin/sh]"
        ),
        _ => {
            let of_job = end(job).and_then(|it| it.message.clone());
            let of_pod = last
                .map(|it| format!("{}, exit code {}", it.reason.as_deref().unwrap_or("Error"), it.exit_code));
            let causes: Vec<_> =
                [of_job, of_pod, message.lines().last().map(str::to_owned)].into_iter().flatten().collect();
            format!(
                "has failed: {}; see `kubectl describe job {}`, and check that the first container in {TEMPLATE} runs its \
                 argument with sh, and that all containers end",
                redact_lines(&causes.join("\n"), &[]),
                job.name_any()
            )
        }
    };
    Err(failure(job, &why))
}

/// Why it is no use waiting for a start any longer. `events` are those of the newest pod, or else of the Job.
pub(super) fn blocker(job: &Job, pods: &[Pod], events: &[Event], waited: Duration) -> Option<Failure> {
    const FINAL: [&str; 7] = [
        "ImagePullBackOff",
        "ErrImageNeverPull",
        "InvalidImageName",
        "CreateContainerConfigError",
        "CreateContainerError",
        "FailedCreate",
        "FailedMount",
    ];
    let status = pods.first().and_then(|pod| pod.status.as_ref());
    let containers =
        status.into_iter().flat_map(|it| it.init_container_statuses.iter().chain(&it.container_statuses));
    let waiting = containers.flatten().filter_map(|it| it.state.as_ref()?.waiting.as_ref());
    let event = events.iter().max_by_key(|it| it.last_timestamp.as_ref().map(|time| time.0));
    let mut causes =
        waiting.map(|it| (&it.reason, &it.message)).chain(event.map(|it| (&it.reason, &it.message)));
    let is_late = waited >= START_LIMIT;
    let cause = causes.find_map(|(reason, message)| {
        let (reason, message) = (reason.as_deref()?, message.as_deref()?);
        (is_late || FINAL.contains(&reason))
            .then(|| format!("{reason}: {}", cluster_api::shortened(message, 600)))
    });
    let cause =
        cause.or_else(|| is_late.then(|| format!("no pod has run within {} s", START_LIMIT.as_secs())))?;
    Some(cannot_start(job, &cause))
}

pub(super) fn cannot_start(job: &Job, cause: &str) -> Failure {
    failure(job, &format!("cannot start: {cause}; correct {TEMPLATE}, or provide what it needs"))
}

pub(super) fn failure(job: &Job, why: &str) -> Failure {
    Failure::new(Reason::JobFailed, format!("Job {} {why}", job.name_any()))
}

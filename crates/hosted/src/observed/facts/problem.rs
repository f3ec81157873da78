//! Why a pod does not run, as the scheduler or the kubelet reports it.

use api::reasons::Phrase;
use k8s_openapi::api::core::v1::{ContainerState, ContainerStatus, PodStatus};
use serde::{Deserialize, Serialize};

/// The exit code with which the start script refuses an empty volume.
pub const NO_DATA: i32 = 66;

/// Rules read the fields of a problem, and only users read its text.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PodProblem {
    /// The kubelet's reason, such as `CrashLoopBackOff`; empty if the scheduler reports the problem.
    pub reason: String,
    /// How the container has ended, now or before it began to wait.
    pub exit_code: Option<i32>,
    /// The container is neither that of k0s nor that of etcd.
    pub is_of_another_container: bool,
    pub text: String,
}

impl PodProblem {
    /// The kubelet reports `ImagePullBackOff` between two attempts.
    pub fn is_about_image(&self) -> bool {
        ["ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull"].contains(&&*self.reason)
    }

    /// Whether the kubelet has turned the pod away for lack of a resource.
    pub fn is_rejection(&self) -> bool {
        self.reason.starts_with("OutOf")
    }

    pub(super) fn of_scheduler(message: &str) -> Self {
        Self { text: message.to_owned(), ..Self::default() }
    }

    pub(super) fn of_rejected_pod(status: &PodStatus) -> Option<Self> {
        Self::new(status.reason.as_deref()?, None, status.message.as_deref()).filter(Self::is_rejection)
    }

    pub(super) fn of_container(status: &ContainerStatus) -> Option<Self> {
        let state = status.state.as_ref()?;
        let waiting = state.waiting.as_ref();
        let Some(now) = waiting.and_then(|it| Self::new(it.reason.as_deref()?, None, it.message.as_deref()))
        else {
            return Self::of_end(state);
        };
        Some(match status.last_state.as_ref().and_then(Self::of_end) {
            Some(before) => Self {
                exit_code: before.exit_code,
                text: format!("{}; before that {}", now.text, before.text),
                ..now
            },
            None => now,
        })
    }

    /// Users can add containers, which keep the pod from being Ready, too. One that has the main `image` may pull it first.
    pub(super) fn of_any_container(status: &PodStatus, image: &str) -> Option<Self> {
        let mut all = status.init_container_statuses.iter().chain(&status.container_statuses).flatten();
        all.find_map(|container| {
            let problem = Self::of_container(container)?;
            if !image.is_empty() && container.image == image && problem.is_about_image() {
                return Some(problem);
            }
            let text = format!("{} (container {})", problem.text, container.name);
            Some(Self { is_of_another_container: true, text, ..problem })
        })
    }

    pub(super) fn of_end(state: &ContainerState) -> Option<Self> {
        let end = state.terminated.as_ref()?;
        Self::new(end.reason.as_deref()?, Some(end.exit_code), end.message.as_deref())
    }

    fn new(reason: &str, exit_code: Option<i32>, message: Option<&str>) -> Option<Self> {
        // These belong to an ordinary start.
        if matches!(reason, "ContainerCreating" | "PodInitializing" | "Completed") {
            return None;
        }
        let message = match exit_code {
            None => message.map(|message| message.trim().to_owned()),
            // An empty volume has a message of its own.
            Some(NO_DATA) => None,
            // The node has restarted, so the log does not have the cause.
            Some(255) if reason == "Unknown" => None,
            Some(_) => message.and_then(reconcile::last_error),
        };
        let code = exit_code.map_or_default(|code| format!(" {}{code})", Phrase::ExitCode));
        let text = format!("{reason}{code}{}", message.map_or_default(|message| format!(": {message}")));
        Some(Self { reason: reason.to_owned(), exit_code, is_of_another_container: false, text })
    }
}

//! The choice between the built-in SSH client and a Job. The rules, steps and tasks are the same for both.

use bootstrap_data::File;

use super::RemoteMachines;
use super::access::access;
use super::observe::Observed;
use crate::failure::{Failure, Reason};
use crate::host::{self, Access, CleanUp, CleanedUp, Done, Job, Progress, batch};
use crate::job::Jobs;
use crate::tasks::Reporter;

/// How work gets to a host.
pub(super) enum Route {
    Ssh(Box<Access>),
    Job(Box<Jobs>),
}

impl Route {
    /// `None` if something that it needs has gone missing since it was observed.
    pub(super) async fn of(controller: &RemoteMachines, observed: &Observed) -> anyhow::Result<Option<Self>> {
        let Some(remote) = observed.login() else { return Ok(None) };
        Ok(match remote.spec.provision_job.clone() {
            Some(how) => Some(Self::Job(Box::new(Jobs {
                client: controller.client.clone(),
                remote: remote.into_owned(),
                how,
            }))),
            None => access(&controller.client, &remote).await?.map(|access| Self::Ssh(Box::new(access))),
        })
    }

    /// For questions that are not worth a Job.
    pub(super) fn only_ssh(self) -> Option<Access> {
        match self {
            Self::Ssh(access) => Some(*access),
            Self::Job(_) => None,
        }
    }

    pub(super) async fn log_in(&self, working_dir: &str, files: &[File]) -> Result<(), Failure> {
        match self {
            Self::Ssh(access) => host::log_in(access, working_dir, files).await,
            Self::Job(_) if bootstrap_data::windows::is_windows(files) => Err(Failure::new(
                Reason::UnsupportedBootstrapFormat,
                "the bootstrap data is for Windows, but spec.provisionJob supports only Linux hosts; use spec.sshKeyRef instead",
            )),
            Self::Job(jobs) => Box::pin(batch::log_in(&**jobs, working_dir, files)).await,
        }
    }

    pub(super) async fn present_owner(&self, job: &Job) -> Result<String, Failure> {
        match self {
            Self::Ssh(access) => host::present_owner(access, job).await,
            Self::Job(jobs) => Box::pin(batch::present_owner(&**jobs, job)).await,
        }
    }

    pub(super) async fn provision(&self, job: &Job, reporter: &Reporter) -> Result<Done, Failure> {
        match self {
            Self::Ssh(access) => {
                host::provision(access, job, &|progress: &Progress| reporter.progress(progress)).await
            }
            Self::Job(jobs) => {
                // Only the log of the pod tells which command runs.
                reporter.progress(&Progress::Step(0));
                Box::pin(batch::provision(&**jobs, job)).await
            }
        }
    }

    /// `None` if the host can never be reached again, because the namespace accepts no Job.
    pub(super) async fn clean_up(&self, job: &CleanUp) -> Result<Option<CleanedUp>, Failure> {
        match self {
            Self::Ssh(access) => host::clean_up(access, job).await.map(Some),
            Self::Job(jobs) => match Box::pin(batch::clean_up(&**jobs, job)).await {
                Err(failure) if jobs.is_too_late(&failure).await => Ok(None),
                other => other.map(Some),
            },
        }
    }
}

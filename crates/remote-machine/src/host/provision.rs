//! The bootstrap of a host: the lock is taken, the host is inspected, files are written, commands are run.
//!
//! Any failure ends the attempt. The next one finds on the host what was done, and goes on there. Commands that have
//! been started go on without the connection.

use std::time::Duration;

use cluster_api::names::BOOTSTRAP_SENTINEL;

use super::access::Access;
use super::clean_up::{self, Undo};
use super::inspection::{HostFacts, Inspection};
use super::lock;
use super::redact;
use super::script::{
    BEGIN, FINISH, FOLLOW, INSPECT, RUNNER, START, STOP, Script, TAIL, UPLOAD, clean_up_file,
};
use super::shell::{SHORT, Shell};
use super::steps::position;
use super::verdict::{Verdict, judge, spare_member};
use crate::data::Payload;
use crate::failure::{Failure, Reason};
use crate::owner::Owner;
use crate::ssh::Connection;

/// Long enough for the largest file that fits into a Secret, over a slow line.
const UPLOAD_LIMIT: Duration = Duration::from_mins(5);
/// While commands run, the host reports about every five seconds. A host under load may take longer.
const SILENCE: Duration = Duration::from_mins(1);

/// A bootstrap to be done.
#[derive(Clone, Debug)]
pub struct Job {
    /// The RemoteMachine to which the host will belong.
    pub owner: Owner,
    /// The id of the run.
    pub run: String,
    /// The directory with the state of runs.
    pub working_dir: String,
    /// Files and commands.
    pub payload: Payload,
    /// Run all commands as one script.
    pub as_script: bool,
    /// Time limit for one command.
    pub command_limit: Duration,
    /// Time limit for all commands.
    pub total_limit: Duration,
    /// The host may be taken from this owner, as [`present_owner`] names it.
    pub force: Option<String>,
    /// A control plane holds the Machine, so its host may be a member of etcd.
    pub held: bool,
}

/// How far a bootstrap has got.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Progress {
    /// Logged in. The host key has this fingerprint.
    Connected(String),
    /// Files are being written.
    Uploading,
    /// The command with this number is running.
    Step(usize),
}

/// A bootstrap that is done.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Done {
    /// What the host is.
    pub host: HostFacts,
}

/// The present owner of the host. Nothing is changed there.
pub async fn present_owner(access: &Access, job: &Job) -> Result<String, Failure> {
    if job.payload.facts.windows {
        return Box::pin(crate::windows::present_owner(access, job)).await;
    }
    let connection = Connection::open(&access.target, &access.trust, &access.key).await?;
    let shell = Shell::open(&connection, access.privileged).await?;
    let found = Run { shell, job, report: &|_| {}, holder: String::new() }.inspect().await?;
    connection.close().await;
    Ok(found.present_owner(&job.owner))
}

/// Bootstraps the host, or continues a bootstrap that was interrupted.
pub async fn provision(
    access: &Access,
    job: &Job,
    report: &(dyn Fn(&Progress) + Send + Sync),
) -> Result<Done, Failure> {
    if job.payload.facts.windows {
        return Box::pin(crate::windows::provision(access, job, report)).await;
    }
    let connection = Connection::open(&access.target, &access.trust, &access.key).await?;
    report(&Progress::Connected(connection.fingerprint.clone()));
    let shell = Shell::open(&connection, access.privileged).await?;
    let run = Run { shell, job, report, holder: String::new() };
    let host = run.all().await?;
    connection.close().await;
    Ok(Done { host })
}

struct Run<'a> {
    shell: Shell<'a>,
    job: &'a Job,
    report: &'a (dyn Fn(&Progress) + Send + Sync),
    /// The id of the process on the host that holds the lock for this connection.
    holder: String,
}

impl Run<'_> {
    async fn all(mut self) -> Result<HostFacts, Failure> {
        let lock = lock::acquire(&self.shell, &self.variables(&[]), self.job.owner.mark()).await?;
        lock.holder().clone_into(&mut self.holder);
        lock.during(Box::pin(self.locked())).await
    }

    async fn locked(&self) -> Result<HostFacts, Failure> {
        let found = self.inspect().await?;
        let job = self.job;
        let verdict = judge(&found, &job.owner, !job.payload.files.is_empty(), job.force.as_deref())?;
        match verdict {
            Verdict::Done => {
                self.finish().await?;
                return Ok(found.host);
            }
            Verdict::Follow => {}
            // The run had the lock a moment ago, and has ended since. Only its result is left to read.
            Verdict::Resume if self.holder.is_empty() => {}
            Verdict::Resume => self.start().await?,
            Verdict::Begin => self.begin().await?,
            Verdict::Redo => {
                if job.held {
                    spare_member(&found, &job.owner)?;
                }
                clean_up::before_bootstrap(&self.shell, &self.undo(), &job.former_facts(&found)).await?;
                // The k0s that was removed may have had another data directory.
                if found.database.is_some() || found.kubelet.is_some() {
                    judge(&self.inspect().await?, &job.owner, false, None)?;
                }
                self.begin().await?;
            }
        }
        self.follow().await?;
        self.finish().await?;
        Ok(found.host)
    }

    async fn inspect(&self) -> Result<Inspection, Failure> {
        let files = self.job.sums();
        let facts = &self.job.payload.facts;
        let script =
            self.script(&[("DATA_DIR", facts.data_dir()), ("KUBELET_DIR", facts.kubelet_dir())], INSPECT);
        let output = self.shell.run(&script, files.as_bytes(), SHORT).await?;
        let found = Inspection::parse(&output.out).ok_or_else(|| {
            let why = output.err.lines().last().unwrap_or("no output");
            Failure::new(Reason::UploadFailed, format!("cannot inspect the host: {}", redact(why, &[])))
        })?;
        if found.host.operating_system == "linux" {
            Ok(found)
        } else {
            Err(Failure::new(
                Reason::UnsupportedBootstrapFormat,
                format!(
                    "the host runs {:?}, but the bootstrap data is for Linux",
                    found.host.operating_system
                ),
            ))
        }
    }

    fn undo(&self) -> Undo<'_> {
        let Job { owner, working_dir, command_limit, .. } = self.job;
        Undo { owner, working_dir, limit: *command_limit, holder: &self.holder }
    }

    /// Writes the files and a script for each command, so that the commands need no connection once they are started.
    async fn begin(&self) -> Result<(), Failure> {
        (self.report)(&Progress::Uploading);
        let facts = &self.job.payload.facts;
        let kept = self.undo().kept_facts(facts);
        let variables = [("K0S", facts.k0s.as_deref().unwrap_or_default()), ("FACTS", kept.as_str())];
        let script = self.script(&variables, BEGIN);
        let doing = format!("preparing {}", self.job.working_dir);
        self.shell
            .expect_ok(&script, clean_up_file().as_bytes(), SHORT, Reason::UploadFailed, &doing)
            .await?;
        for file in self.job.uploads() {
            let (script, doing) =
                (self.script(&[], &(file.variables + UPLOAD)), format!("writing {}", file.path));
            self.shell.expect_ok(&script, &file.content, UPLOAD_LIMIT, Reason::UploadFailed, &doing).await?;
        }
        self.start().await
    }

    async fn start(&self) -> Result<(), Failure> {
        (self.report)(&Progress::Step(1));
        let steps = self.job.steps().len().to_string();
        let script = self.script(&[("STEPS", &steps)], START);
        self.shell
            .expect_ok(&script, RUNNER.as_bytes(), SHORT, Reason::UploadFailed, "starting the commands")
            .await?;
        Ok(())
    }

    async fn follow(&self) -> Result<(), Failure> {
        let steps = self.job.steps().len();
        let mut output = self.shell.start(&self.script(&[("STEPS", &steps.to_string())], FOLLOW)).await?;
        loop {
            let answer = tokio::time::timeout(SILENCE, output.line()).await.map_err(|_| {
                Failure::new(
                    Reason::ConnectFailed,
                    "the host stopped answering while the commands were running",
                )
            })??;
            let Some(line) = answer else {
                return Err(Failure::new(
                    Reason::ConnectFailed,
                    "the connection ended while the commands were running",
                ));
            };
            let (what, [step, ..]) = position(&line);
            if what != "at" {
                let tail = if what == "ended" { self.tail(step).await } else { String::new() };
                return self.job.failure(&line, &tail).map_or(Ok(()), Err);
            }
            (self.report)(&Progress::Step(usize::try_from(step).unwrap_or_default()));
            if let Some(too_long) = self.job.failure(&line, "") {
                self.shell
                    .expect_ok(&self.script(&[], STOP), &[], SHORT, Reason::Timeout, "stopping the commands")
                    .await?;
                return Err(too_long);
            }
        }
    }

    async fn tail(&self, step: u64) -> String {
        let script = self.script(&[("N", &step.to_string())], TAIL);
        self.shell.run(&script, &[], SHORT).await.map_or_default(|output| output.out)
    }

    async fn finish(&self) -> Result<(), Failure> {
        self.shell
            .expect_ok(
                &self.script(&[], FINISH),
                &[],
                SHORT,
                Reason::InternalError,
                "marking the run as done",
            )
            .await?;
        Ok(())
    }

    fn variables<'b>(&'b self, more: &[(&'b str, &'b str)]) -> Vec<(&'b str, &'b str)> {
        let mut all = vec![
            ("W", self.job.working_dir.as_str()),
            ("RUN", self.job.run.as_str()),
            ("OWNER", self.job.owner.mark()),
            ("HOLDER", &self.holder),
            ("SENTINEL", BOOTSTRAP_SENTINEL),
        ];
        all.extend_from_slice(more);
        all
    }

    fn script(&self, more: &[(&str, &str)], body: &str) -> Script {
        Script::new(&self.variables(more), body)
    }
}

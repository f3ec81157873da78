//! The clean-up of a host: k0s is stopped and reset, the files of the bootstrap are removed, those that they replaced
//! are put back, and it is verified that nothing is left. A host that belongs to somebody else is not touched (R-4,
//!

use std::time::Duration;

use cluster_api::names::BOOTSTRAP_SENTINEL;

use super::access::Access;
use super::inspection::Inspection;
use super::lock;
use super::redact;
use super::script::{CLEAN, STOP, SWEEP, Script, USER, WHOSE, assignments, quote};
use super::shell::{SHORT, Shell};
use crate::facts::{CleanUpFacts, Role};
use crate::failure::{Failure, Reason};
use crate::owner::{Named, Owner, is_bare};
use crate::ssh::Connection;

/// A clean-up to be done.
#[derive(Clone, Debug)]
pub struct CleanUp {
    /// The host must belong to this RemoteMachine.
    pub owner: Owner,
    /// The RemoteMachine says that its host was provisioned, and no other RemoteMachine says so of the same host. This
    /// only counts if no mark on the host names the owner.
    pub provisioned: bool,
    /// The host got a mark before anything else was written to it. So if it has none, it is clean.
    pub marked: bool,
    /// A command of the bootstrap is known to have run, so the host was not refused.
    pub begun: bool,
    /// The directory with the state of runs.
    pub working_dir: String,
    /// What is known of the bootstrap.
    pub facts: CleanUpFacts,
    /// The user's own commands instead of the built-in clean-up.
    pub commands: Option<Vec<String>>,
    /// The host may serve another cluster next, so the files of the bootstrap, which can hold secrets, are removed
    /// after those commands too.
    pub pooled: bool,
    /// The user's commands count as failed if they leave a k0s service or its database.
    pub must_remove_k0s: bool,
    /// Whether a controller leaves the etcd cluster first.
    pub leave: Leave,
    /// Time limit for the whole clean-up.
    pub limit: Duration,
}

/// Whether a controller leaves the etcd cluster before it is stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Leave {
    /// Yes, with `k0s etcd leave`.
    Now,
    /// Only if its control plane has requested that. Before k0s v1.31.6 the service `k0sleave` does it when it stops.
    IfRequested,
    /// No, so nothing waits for an etcd that may have lost its quorum.
    Never,
}

/// How a clean-up ends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CleanedUp {
    /// The host is clean. The remarks tell what failed without harm, and what was left on purpose.
    Clean(Vec<String>),
    /// The user's own commands have succeeded, but k0s or its data is still there. The remarks are the same.
    K0sLeft(Vec<String>),
    /// The host belongs to somebody else or to nobody, so nothing was done there.
    NotOurs {
        /// Why the host is left alone: to whom it belongs.
        why: String,
        /// The host has the mark of another owner, or k0s or its data is there.
        in_use: bool,
    },
}

/// What all scripts of a clean-up need to know.
#[derive(Clone, Copy, Debug)]
pub(super) struct Undo<'a> {
    pub(super) owner: &'a Owner,
    pub(super) working_dir: &'a str,
    /// Time limit for one script.
    pub(super) limit: Duration,
    /// The id of the process on the host that holds the lock for this connection.
    pub(super) holder: &'a str,
}

pub async fn clean_up(access: &Access, job: &CleanUp) -> Result<CleanedUp, Failure> {
    if job.facts.windows {
        return Box::pin(crate::windows::clean_up(access, job)).await;
    }
    // This has a time limit of its own, and may wait until work on other hosts has ended.
    let connection = Connection::open(&access.target, &access.trust, &access.key).await?;
    let whole = async {
        let shell = Shell::open(&connection, access.privileged).await?;
        let undo = Undo { owner: &job.owner, working_dir: &job.working_dir, limit: job.limit, holder: "" };
        let found = find_owner(&shell, &undo, &job.facts, false).await?;
        let done = match not_ours(&found, job) {
            Some(why) => left_alone(&found, job, why)?,
            None => undo.all(&shell, job).await?,
        };
        Ok(done)
    };
    match tokio::time::timeout(job.limit, whole).await {
        Ok(done) => {
            connection.close().await;
            done
        }
        Err(_) => Err(Failure::new(
            Reason::Timeout,
            format!("the clean-up took longer than {} s (spec.timeouts.cleanUpSeconds)", job.limit.as_secs()),
        )),
    }
}

/// Finds out to whom the host belongs, and which k0s is installed there.
async fn find_owner(
    shell: &Shell<'_>,
    undo: &Undo<'_>,
    facts: &CleanUpFacts,
    locked: bool,
) -> Result<Inspection, Failure> {
    let variables = [
        ("LOCKED", if locked { "yes" } else { "no" }),
        ("DATA_DIR", facts.data_dir()),
        ("KUBELET_DIR", facts.kubelet_dir()),
    ];
    let script = undo.script(&variables, WHOSE);
    let output = shell.run(&script, &[], SHORT).await?;
    match Inspection::parse(&output.out) {
        Some(found) if found.hidden => Err(shell.cannot_write("/var/lib/k0smotron")),
        Some(found) => Ok(found),
        None => {
            let why = output.err.lines().last().unwrap_or("no output");
            let why = format!("cannot find out to whom the host belongs: {}", redact(why, &[]));
            Err(Failure::new(Reason::CleanUpFailed, why))
        }
    }
}

/// Why this RemoteMachine must not clean the host; `None` if it may.
pub(super) fn not_ours(found: &Inspection, job: &CleanUp) -> Option<String> {
    match found.owner.as_deref() {
        Some(mark) if job.owner.is(mark) => None,
        // Two kinds of hosts have no mark that names their owner, so the RemoteMachine alone tells it: those that the
        // Go implementation has bootstrapped, and those whose stored mark is a bare uid from before a move to another
        // management cluster. If k0s is not there, the host was cleaned before, and that could not be reported.
        Some(mark) if is_bare(mark) && job.provisioned => None,
        None if job.provisioned && !job.marked && (!found.services.is_empty() || job.commands.is_some()) => {
            None
        }
        Some(mark) => Some(format!("the host belongs to {}", Named(mark))),
        None => Some("nothing on the host belongs to this RemoteMachine".to_owned()),
    }
}

/// The data alone counts too: it has the keys of the cluster.
fn has_k0s(found: &Inspection) -> bool {
    found.data || !found.services.is_empty()
}

pub(super) fn left_alone(found: &Inspection, job: &CleanUp, why: String) -> Result<CleanedUp, Failure> {
    // The user's commands may have removed our mark in an earlier attempt.
    if found.owner.is_none() && job.begun && job.commands.is_some() {
        refuse_remains(found, job)?;
    }
    Ok(CleanedUp::NotOurs { why, in_use: found.owner.is_some() || has_k0s(found) })
}

pub(super) fn refuse_remains(found: &Inspection, job: &CleanUp) -> Result<(), Failure> {
    let Some(remains) = found.installed_k0s().filter(|_| job.must_remove_k0s) else { return Ok(()) };
    let message = format!(
        "spec.cleanUpCommands have left {remains} on the first controller, which may still run a cluster; \
         the commands must remove k0s and its data, and must succeed when they are repeated"
    );
    Err(Failure::new(Reason::CleanUpFailed, message))
}

/// Removes a former k0s, of which `former` tells. The files of the bootstrap that follows have not been written yet, so
/// what is at their paths stays.
pub(super) async fn before_bootstrap(
    shell: &Shell<'_>,
    undo: &Undo<'_>,
    former: &CleanUpFacts,
) -> Result<(), Failure> {
    undo.clean(shell, &[], &(former_variables(former) + CLEAN)).await.map(drop)
}

/// The variables with which the built-in clean-up removes a former k0s.
pub(super) fn former_variables(former: &CleanUpFacts) -> String {
    let kept = assignments(&former.variables(&former.quoted_reset_args()));
    built_in_variables(former, Leave::IfRequested, &[("FILES", ""), ("FORMER", &kept)])
}

/// The variables of the built-in clean-up, as shell text.
pub(super) fn built_in_variables(facts: &CleanUpFacts, leave: Leave, more: &[(&str, &str)]) -> String {
    let reset = facts.quoted_reset_args();
    let mut variables = facts.variables(&reset).to_vec();
    let leave = match leave {
        Leave::Now => "now",
        Leave::IfRequested => "if-requested",
        Leave::Never => "never",
    };
    variables.push(("LEAVE", leave));
    variables.extend_from_slice(more);
    assignments(&variables)
}

/// The user's own commands. All of them are run, and their failures are collected. Until all succeed, the host keeps
/// its mark, so the next attempt runs them again.
async fn custom(shell: &Shell<'_>, undo: &Undo<'_>, commands: &[String]) -> Result<(), Failure> {
    let mut failures = Vec::new();
    for (index, command) in commands.iter().enumerate() {
        let output = shell.run(&undo.script(&[("COMMAND", command)], USER), &[], undo.limit).await?;
        if output.code != Some(0) {
            let last = output.err.lines().chain(output.out.lines()).next_back().unwrap_or_default();
            let code = output.code.map_or_else(|| "a signal".to_owned(), |code| format!("exit code {code}"));
            failures.push(format!("spec.cleanUpCommands[{index}] ended with {code} ({})", redact(last, &[])));
        }
    }
    if !failures.is_empty() {
        return Err(Failure::new(Reason::CleanUpFailed, failures.join("; ")));
    }
    Ok(())
}

impl Undo<'_> {
    /// Stops a bootstrap in progress, which has the lock, and then takes the lock for the clean-up.
    async fn all(&self, shell: &Shell<'_>, job: &CleanUp) -> Result<CleanedUp, Failure> {
        let doing = "stopping the bootstrap commands";
        shell.expect_ok(&self.script(&[], STOP), &[], SHORT, Reason::CleanUpFailed, doing).await?;
        let lock = lock::acquire(shell, &self.variables(&[]), self.owner.mark()).await?;
        let holder = lock.holder().to_owned();
        let undo = Undo { holder: &holder, ..*self };
        lock.during(Box::pin(undo.locked(shell, job))).await
    }

    async fn locked(&self, shell: &Shell<'_>, job: &CleanUp) -> Result<CleanedUp, Failure> {
        // Another machine may have got the host before we got the lock.
        let found = find_owner(shell, self, &job.facts, true).await?;
        if let Some(why) = not_ours(&found, job) {
            return left_alone(&found, job, why);
        }
        let facts = job.facts.clone().or_of_service(found.command.as_deref());
        let Some(commands) = &job.commands else {
            let files = facts.files.join("\n");
            let script = built_in_variables(&facts, job.leave, &[("FILES", &files)]) + CLEAN;
            return self.clean(shell, &[], &script).await.map(CleanedUp::Clean);
        };
        custom(shell, self, commands).await?;
        let after = find_owner(shell, self, &facts, true).await?;
        // Before the sweep, which removes the mark that lets a later attempt go on.
        refuse_remains(&after, job)?;
        let k0s_left = has_k0s(&after);
        let word = |yes| if yes { "yes" } else { "no" };
        let variables = [("BROUGHT", word(job.pooled)), ("K0S_LEFT", word(k0s_left)), ("FILES", "")];
        let remarks = self.clean(shell, &variables, SWEEP).await?;
        // What looked like the data of k0s may have been only our own uploads.
        let k0s_left =
            k0s_left && find_owner(shell, self, &facts, true).await.ok().is_none_or(|it| has_k0s(&it));
        // The commands were not written for a former k0s, which may have other directories.
        let k0s_left = k0s_left || found.resetting;
        Ok(if k0s_left { CleanedUp::K0sLeft(remarks) } else { CleanedUp::Clean(remarks) })
    }

    /// Runs a script that prints `clean` at its end, and returns the remarks that it has printed.
    async fn clean(
        &self,
        shell: &Shell<'_>,
        more: &[(&str, &str)],
        body: &str,
    ) -> Result<Vec<String>, Failure> {
        let output = shell.run(&self.script(more, body), &[], self.limit).await?;
        let lines = |prefix: &str| {
            let lines: Vec<&str> = output.out.lines().filter_map(|line| line.strip_prefix(prefix)).collect();
            lines
        };
        if output.out.lines().any(|line| line == "clean") {
            return Ok(lines("remark ").into_iter().map(|line| redact(line, &[])).collect());
        }
        let why = lines("failed ").first().copied().or_else(|| output.err.lines().last());
        let why = why.unwrap_or("the clean-up script ended without output");
        Err(Failure::new(Reason::CleanUpFailed, redact(why, &[])))
    }

    fn variables<'b>(&'b self, more: &[(&'b str, &'b str)]) -> Vec<(&'b str, &'b str)> {
        let mut all = vec![
            ("W", self.working_dir),
            // A clean-up concerns all runs of the machine, so it names none of them.
            ("RUN", "none"),
            ("OWNER", self.owner.mark()),
            ("HOLDER", self.holder),
            ("SENTINEL", BOOTSTRAP_SENTINEL),
        ];
        all.extend_from_slice(more);
        all
    }

    fn script(&self, more: &[(&str, &str)], body: &str) -> Script {
        let limit = self.limit.as_secs().to_string();
        let mut variables = self.variables(more);
        variables.push(("LIMIT", &limit));
        Script::new(&variables, body)
    }

    /// The variables that are stored on the host, so that a person can clean it there without the manager.
    pub(super) fn kept_facts(&self, facts: &CleanUpFacts) -> String {
        let later = Undo { holder: "", ..*self };
        let (limit, reset_args) = (self.limit.as_secs().to_string(), facts.quoted_reset_args());
        let mut variables = later.variables(&[("LIMIT", &limit)]);
        variables.extend(facts.variables(&reset_args));
        assignments(&variables)
    }
}

impl CleanUpFacts {
    fn quoted_reset_args(&self) -> String {
        self.reset_args.iter().map(|word| quote(word)).collect::<Vec<_>>().join(" ")
    }

    /// As variables of the clean-up script.
    fn variables<'a>(&'a self, reset_args: &'a str) -> [(&'a str, &'a str); 5] {
        [
            ("ROLE", self.role.map_or("none", Role::name)),
            ("K0S", self.k0s.as_deref().unwrap_or_default()),
            ("RESET_ARGS", reset_args),
            ("DATA_DIR", self.data_dir()),
            ("KUBELET_DIR", self.kubelet_dir()),
        ]
    }
}

//! The bootstrap and the clean-up of a Windows host (R-53, R-54).
//!
//! A scheduled task runs the install script, so it outlives the connection and the reboot. The host records how far it
//! has got, so everything here may be interrupted and started again.

mod found;
mod session;

use std::time::Duration;

use bootstrap_data::windows::{path, quote, quote_all, write_file};
use sha2::{Digest as _, Sha256};

use crate::facts::CleanUpFacts;
use crate::failure::{Failure, Reason};
use crate::host::{
    Access, CleanUp, CleanedUp, Done, HostFacts, Job, Progress, Verdict, redact, redact_lines,
};
use found::Found;
use session::Session;

/// The pause between two looks at a running bootstrap, and between two attempts to reach a host that reboots.
const POLL: Duration = Duration::from_secs(2);
const LOG: &str = r"log: C:\bootstrap.log on the host";

type Report<'a> = &'a (dyn Fn(&Progress) + Send + Sync);

pub(crate) async fn log_in(access: &Access) -> Result<(), Failure> {
    Session::open(access, Reason::UploadFailed).await?.close().await;
    Ok(())
}

pub(crate) async fn present_owner(access: &Access, job: &Job) -> Result<String, Failure> {
    let mut session = Session::open(access, Reason::UploadFailed).await?;
    let found = inspect(&mut session, &job.payload.facts).await;
    session.close().await;
    Ok(found?.present_owner(&job.owner))
}

pub(crate) async fn provision(access: &Access, job: &Job, report: Report<'_>) -> Result<Done, Failure> {
    let mut session = Session::open(access, Reason::UploadFailed).await?;
    report(&Progress::Connected(session.fingerprint()));
    let whole = async {
        let host = start(&mut session, job, report).await?;
        report(&Progress::Step(1));
        if let Ok(ended) = tokio::time::timeout(job.total_limit, follow(&mut session, access, job)).await {
            return ended.map(|()| Done { host });
        }
        // The old session may still owe an answer.
        session = Session::open(access, Reason::Timeout).await?;
        if inspect(&mut session, &job.payload.facts).await?.judge(&job.owner, &job.run, None)?
            == Verdict::Resume
        {
            session.run("stopping the bootstrap", "Stop-K0sBootstrap").await?;
        }
        let limit = job.total_limit.as_secs();
        let why =
            format!("the task k0s-bootstrap was stopped after spec.timeouts.totalSeconds ({limit} s; {LOG})");
        Err(Failure::new(Reason::Timeout, why))
    };
    let done = whole.await;
    session.close().await;
    done
}

async fn inspect(session: &mut Session, facts: &CleanUpFacts) -> Result<Found, Failure> {
    session.ask("inspecting the host", &format!("Get-K0sHost {}", quote(&path(facts.data_dir())))).await
}

async fn start(session: &mut Session, job: &Job, report: Report<'_>) -> Result<HostFacts, Failure> {
    let facts = &job.payload.facts;
    session.lock().await?;
    let found = inspect(session, facts).await?;
    if found.host.architecture != "amd64" {
        let why =
            format!("the host is {:?}, but k0s.exe needs amd64; use another host", found.host.architecture);
        return Err(Failure::new(Reason::UnsupportedBootstrapFormat, why));
    }
    let verdict = found.judge(&job.owner, &job.run, job.force.as_deref())?;
    if verdict == Verdict::Redo {
        let usual = std::mem::replace(&mut session.limit, job.command_limit);
        undo(session, &CleanUpFacts::read(&found.facts).unwrap_or_else(|| facts.clone()), None, true).await?;
        session.limit = usual;
        inspect(session, facts).await?.judge(&job.owner, &job.run, None)?;
    }
    if matches!(verdict, Verdict::Begin | Verdict::Redo) {
        report(&Progress::Uploading);
        upload(session, job).await?;
    }
    if verdict != Verdict::Done {
        session.run("starting the task k0s-bootstrap", "Start-K0sBootstrap").await?;
    }
    Ok(found.host)
}

async fn upload(session: &mut Session, job: &Job) -> Result<(), Failure> {
    let mark = format!("Set-K0sOwner {} {}", quote(job.owner.mark()), quote(&job.payload.facts.text()));
    session.run("marking the host", &mark).await?;
    for (index, file) in job.payload.files.iter().enumerate() {
        let sum = hex::encode(Sha256::digest(file.content.expose()));
        let code = format!("Backup-K0sFile {index} {} '{sum}'\n{}", quote(&file.path), write_file(file));
        session.run(&format!("writing {}", file.path), &code).await?;
    }
    session
        .run("recording the run", &format!(r"Write-K0sText C:\bootstrap\k0smotron-run {}", quote(&job.run)))
        .await
}

/// Waits for the end of the install script. The reboot cuts the connection, and so may the network plugin.
async fn follow(session: &mut Session, access: &Access, job: &Job) -> Result<(), Failure> {
    loop {
        match session.ask::<Found>("following the bootstrap", "Get-K0sOutcome").await {
            Ok(found) if found.done => return Ok(()),
            Ok(found) if found.failed.is_empty() => tokio::time::sleep(POLL).await,
            Ok(found) => {
                let why = redact_lines(&found.failed, &job.payload.secret_words());
                return Err(Failure::new(Reason::CommandFailed, format!("{why} ({LOG})")));
            }
            Err(_) => *session = reconnect(access).await?,
        }
    }
}

async fn reconnect(access: &Access) -> Result<Session, Failure> {
    loop {
        tokio::time::sleep(POLL).await;
        match Session::open(access, Reason::ConnectFailed).await {
            Err(failure) if matches!(failure.reason, Reason::ConnectFailed | Reason::Timeout) => {}
            other => return other,
        }
    }
}

pub(crate) async fn clean_up(access: &Access, job: &CleanUp) -> Result<CleanedUp, Failure> {
    let mut session = Session::open(access, Reason::CleanUpFailed).await?;
    session.limit = job.limit;
    let whole = async {
        session.lock().await?;
        let found = inspect(&mut session, &job.facts).await?;
        if let Some(why) = found.not_ours(job) {
            return Ok(CleanedUp::NotOurs { why, in_use: found.is_in_use() });
        }
        let facts = CleanUpFacts::read(&found.facts).unwrap_or_else(|| job.facts.clone());
        undo(&mut session, &facts, job.commands.as_deref(), job.commands.is_none() || job.pooled).await?;
        let after = inspect(&mut session, &facts).await?;
        if !after.service && !after.data {
            return Ok(CleanedUp::Clean(Vec::new()));
        }
        // k0s reset only warns if it cannot delete the layers of images.
        Ok(CleanedUp::K0sLeft(vec![format!("the service k0sworker or {} is left", path(facts.data_dir()))]))
    };
    let done = tokio::time::timeout(job.limit, whole).await;
    session.close().await;
    done.map_err(|_| {
        let why =
            format!("the clean-up took longer than {} s (spec.timeouts.cleanUpSeconds)", job.limit.as_secs());
        Failure::new(Reason::Timeout, why)
    })?
}

/// Removes k0s, with the user's commands if there are any, and restores the files that the bootstrap has replaced.
/// Those that it has added go only with `remove_new`.
async fn undo(
    session: &mut Session,
    facts: &CleanUpFacts,
    commands: Option<&[String]>,
    remove_new: bool,
) -> Result<(), Failure> {
    session.run("stopping the bootstrap", r"Stop-K0sBootstrap; New-K0sFolder C:\bootstrap").await?;
    let program = quote(&path(facts.k0s.as_deref().unwrap_or("k0s.exe")));
    if commands.is_none() {
        let words = quote_all(["reset".to_owned()].iter().chain(&facts.reset_args));
        session.run("resetting k0s", &format!("Reset-K0s {program} {words}")).await?;
    }
    let mut failures = Vec::new();
    for (index, command) in commands.into_iter().flatten().enumerate() {
        let field = format!("spec.cleanUpCommands[{index}]");
        let why: String =
            session.ask(&field, &format!("'' + (Invoke-K0sCommand {})", quote(command))).await?;
        failures.extend((!why.is_empty()).then(|| format!("{field} ended with {}", redact(&why, &[]))));
    }
    if !failures.is_empty() {
        return Err(Failure::new(Reason::CleanUpFailed, failures.join("; ")));
    }
    let clear = format!("Clear-K0sHost {program} {} ${remove_new}", quote_all(&facts.files));
    session.run("removing the files", &clear).await
}

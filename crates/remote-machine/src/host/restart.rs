//! Restarts a controller, if need be with a changed configuration (I-47). The host does that by itself once it has begun, and
//! keeps the result, so a lost connection neither repeats the restart nor leaves a configuration that does not work.

use std::time::Duration;

use api::records::restart::Outcome;
use serde_json::{Map, Value};
use sha2::{Digest as _, Sha256};

use super::access::Access;
use super::script::{RESTART, SERVICE, SURVEY, Script};
use super::shell::{SHORT, Shell};
use super::{redact, service};
use crate::facts::{CleanUpFacts, service_words};
use crate::failure::{Failure, Reason};
use crate::owner::{Named, Owner};
use crate::ssh::Connection;

/// For two starts, each after a k0s that is slow to stop.
const LIMIT: Duration = Duration::from_mins(9);

pub struct Restart {
    /// Differs for each request.
    pub id: String,
    /// The RemoteMachine.
    pub owner: Owner,
    pub working_dir: String,
    /// The request is recent enough for the restart to begin.
    pub may_begin: bool,
    /// No earlier connection can have begun it, so a host that refuses the login is not at work.
    pub is_first_attempt: bool,
    /// What is changed in the `spec` of the configuration file.
    pub patch: Option<Map<String, Value>>,
    /// What no message may contain.
    pub secrets: Vec<String>,
}

/// How it has ended. After an error the host may still be at work.
pub async fn restart(access: &Access, job: &Restart) -> Result<Outcome, Failure> {
    let unless_begun = |failure: Failure| {
        if job.is_first_attempt { Ok(Outcome::Failed(failure.message)) } else { Err(failure) }
    };
    let connection = match Connection::open(&access.target, &access.trust, &access.key).await {
        Ok(connection) => connection,
        Err(failure) => return unless_begun(failure),
    };
    let outcome = match Shell::open(&connection, access.privileged).await {
        Ok(shell) => on_host(&shell, job).await,
        Err(failure) => unless_begun(failure),
    };
    connection.close().await;
    outcome
}

async fn on_host(shell: &Shell<'_>, job: &Restart) -> Result<Outcome, Failure> {
    let dir = ("W", job.working_dir.as_str());
    let inspect = format!("[ ! -s \"$H/owner\" ] || echo \"owner $(cat \"$H/owner\")\"\n{SURVEY}");
    let found = shell.run(&Script::new(&[dir, ("DROP_INS", "/dev/null")], &inspect), &[], SHORT).await?.out;
    let value = |name: &str| found.lines().rev().find_map(|line| line.strip_prefix(name));
    if let Some(mark) = value("owner ").filter(|mark| !job.owner.is(mark)) {
        return Ok(Outcome::Failed(format!("the host belongs to {}", Named(mark))));
    }
    let Some(command) = value("command ") else {
        return Ok(Outcome::Failed("the host has no service k0scontroller".to_owned()));
    };
    let (words, facts) = (service_words(command), CleanUpFacts::of_service(command));
    let (mut path, mut content) = ("", String::new());
    if let Some(patch) = &job.patch {
        path = k0s::config_file(&words).unwrap_or("/etc/k0s/k0s.yaml");
        let read =
            Script::new(&[dir, ("CONFIG", path)], "cat \"$H/restart.former\" 2>/dev/null || cat \"$CONFIG\"");
        let Some(patched) = patched(&shell.run(&read, &[], SHORT).await?.out, patch) else {
            return Ok(Outcome::Failed(format!(
                "{path} on the host is no k0s configuration; repair that file"
            )));
        };
        content = patched;
    }
    let sum = hex::encode(Sha256::digest(&content));
    let variables = [
        dir,
        ("ID", &job.id),
        ("OWNER", job.owner.mark()),
        ("UNMARKED", "yes"),
        ("BEGIN", if job.may_begin { "yes" } else { "no" }),
        ("K0S", facts.k0s.as_deref().unwrap_or("k0s")),
        ("DATA_DIR", facts.data_dir()),
        ("CONFIG", path),
        ("SUM", &sum),
    ];
    let script = Script::new(&variables, &format!("service_failure() {{\n{SERVICE}}}\n{RESTART}"));
    outcome(&shell.run(&script, content.as_bytes(), LIMIT).await?.out, job)
}

/// `None` if the text is no whole configuration.
fn patched(text: &str, patch: &Map<String, Value>) -> Option<String> {
    let mut config: Value = serde_json::from_str(text).ok().or_else(|| serde_saphyr::from_str(text).ok())?;
    k0s::apply_config_patch(config.get_mut("spec")?.as_object_mut()?, patch);
    Some(format!("{}\n", k0s::sorted(&config)))
}

fn outcome(output: &str, job: &Restart) -> Result<Outcome, Failure> {
    let secrets: Vec<_> = job.secrets.iter().map(String::as_str).collect();
    let (first, rest) = output.split_once('\n').unwrap_or((output, ""));
    let why = || match rest.strip_prefix("invalid ") {
        Some(complaint) => format!("k0s refuses it: {}", redact(complaint.trim(), &secrets)),
        None => service::message(rest, &job.owner, &secrets)
            .unwrap_or_else(|| "the API server does not become ready".to_owned()),
    };
    match first {
        "restarted" => Ok(Outcome::Restarted),
        "taken-back" => Ok(Outcome::TakenBack(why())),
        "not-ready" => Ok(Outcome::Failed(why())),
        "late" => Ok(Outcome::Failed("the host was not reached in time".to_owned())),
        other if other.contains("is being worked on") || !other.starts_with("failed ") => {
            Err(Failure::new(Reason::HostBusy, redact(other, &secrets)))
        }
        other => Ok(Outcome::Failed(redact(other.trim_start_matches("failed "), &secrets))),
    }
}

//! etcd, through its own tools.

use std::fs::File;
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;
use snapshot_format::{Cause, Failure};

use crate::Result;
use crate::disk::{self, At as _, Measured};

/// A snapshot ends with the SHA-256 of the database.
const HASH_SIZE: u64 = 32;

/// Saves the database of the most advanced member that answers, and returns its version. That needs no quorum.
pub fn save(endpoints: &[String], certificates: &Path, to: &Path) -> Result<Option<String>> {
    let etcdctl = |endpoint: &str| {
        let mut command = Command::new("etcdctl");
        // Admission may have given the pod a proxy.
        command.env("NO_PROXY", "*");
        command.arg(format!("--endpoints={endpoint}")).arg("--dial-timeout=10s");
        for (flag, file) in [("--cacert", "ca.crt"), ("--cert", "tls.crt"), ("--key", "tls.key")] {
            command.arg(flag).arg(certificates.join(file));
        }
        command
    };
    let mut members = Vec::new();
    let mut failure = Failure::new(Cause::DatabaseUnavailable, "no voting member of etcd answers");
    for endpoint in endpoints {
        let status = ["endpoint", "status", "--write-out=json", "--command-timeout=10s"];
        match run(etcdctl(endpoint).args(status), Cause::DatabaseUnavailable) {
            Ok(answer) if is_corrupt(&answer[0]["Status"]) => {
                failure = Failure::new(failure.cause, format!("etcd at {endpoint} has the alarm CORRUPT"));
            }
            Ok(answer) => members.push((endpoint, answer[0]["Status"].clone())),
            Err(error) => {
                failure =
                    Failure::new(error.cause, format!("cannot read etcd at {endpoint}: {}", error.detail));
            }
        }
    }
    let voters = members.iter().filter(|(_, status)| status["isLearner"] != true);
    let (endpoint, status) =
        voters.max_by_key(|(_, status)| status["header"]["revision"].as_i64()).ok_or(failure)?;
    disk::check_room(status["dbSize"].as_u64().unwrap_or_default(), to)?;
    run(etcdctl(endpoint).args(["snapshot", "save"]).arg(to), Cause::DatabaseUnavailable)?;
    // As build metadata, because format 1 has no field for it.
    let alarm = if alarms(status).any(|it| it.contains("NOSPACE")) { "+NOSPACE" } else { "" };
    Ok(status["version"].as_str().map(|version| format!("{version}{alarm}")))
}

/// A member lists those of all members, such as `memberID:12 alarm:NOSPACE`.
fn alarms(status: &Value) -> impl Iterator<Item = &str> {
    status["errors"].as_array().into_iter().flatten().filter_map(Value::as_str)
}

fn is_corrupt(status: &Value) -> bool {
    let id = status["header"]["member_id"].to_string();
    alarms(status).any(|it| it.contains("CORRUPT") && it.split([':', ' ']).any(|word| word == id))
}

/// Checks all that a restore checks. `etcdutl snapshot status` alone ignores the hash.
pub fn check(snapshot: &Path) -> Result<()> {
    let (mut input, mut database, mut hash) = (disk::open(snapshot)?, Measured::new(io::sink()), Vec::new());
    let size = disk::size(snapshot)?.saturating_sub(HASH_SIZE);
    io::copy(&mut input.by_ref().take(size), &mut database).at(snapshot)?;
    input.read_to_end(&mut hash).at(snapshot)?;
    if database.sha256().as_ref() != hash {
        return Err(Failure::new(
            Cause::Damaged,
            "the database does not match the checksum that etcd gave it",
        ));
    }
    revision(snapshot).map(drop)
}

fn revision(snapshot: &Path) -> Result<i64> {
    let status = run(
        Command::new("etcdutl").args(["snapshot", "status", "--write-out=json"]).arg(snapshot),
        Cause::Damaged,
    )?;
    status["revision"].as_i64().ok_or_else(|| Failure::new(Cause::Unexpected, "etcdutl reports no revision"))
}

/// Creates a data directory that continues at `next_revision`, and returns its database. Earlier revisions count as
/// compacted, so every client lists again.
pub fn restore(snapshot: &Path, data_dir: &Path, next_revision: i64, flags: &[String]) -> Result<PathBuf> {
    let bump = next_revision.saturating_sub(revision(snapshot)?).max(1);
    let mut command = Command::new("etcdutl");
    command.args(["snapshot", "restore"]).arg(snapshot).arg("--data-dir").arg(data_dir);
    run(command.args(["--mark-compacted", &format!("--bump-revision={bump}")]).args(flags), Cause::Damaged)?;
    let database = data_dir.join("member/snap/db");
    crate::alarms::clear(&database).map(|()| database)
}

/// Turns a restored database into a snapshot again, for `k0s restore`, which raises no revision itself.
pub fn append_hash(database: &Path) -> Result<()> {
    let mut measured = Measured::new(io::sink());
    io::copy(&mut disk::open(database)?, &mut measured).at(database)?;
    File::options()
        .append(true)
        .open(database)
        .at(database)?
        .write_all(measured.sha256().as_ref())
        .at(database)
}

/// Returns the output, if that is JSON.
fn run(command: &mut Command, cause: Cause) -> Result<Value> {
    let tool = command.get_program().display().to_string();
    let output = command
        .output()
        .map_err(|error| Failure::new(Cause::ToolMissing, format!("cannot run {tool}: {error}")))?;
    if output.status.success() {
        return Ok(serde_json::from_slice(&output.stdout).unwrap_or_default());
    }
    let log = String::from_utf8_lossy(&output.stderr);
    eprint!("{log}");
    let cause = match output.status.code() {
        None => Cause::Interrupted,
        _ if log.contains("no space left") || log.contains("quota exceeded") => Cause::ScratchFull,
        _ if log.contains("unknown flag") => Cause::ToolMissing,
        _ => cause,
    };
    let line = log.lines().find(|line| line.starts_with("Error:") || line.starts_with("panic:"));
    let line = line.or(log.lines().next_back()).unwrap_or_default();
    Err(Failure::new(cause, format!("{tool} failed ({}): {line}", output.status)))
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_the_member_that_an_alarm_names_is_corrupt() {
        let errors = ["memberID:12 alarm:CORRUPT ", "memberID:1 alarm:NOSPACE "];
        let status = |id| serde_json::json!({"header": {"member_id": id}, "errors": errors});
        assert_eq!([1, 12].map(|id| super::is_corrupt(&status(id))), [false, true]);
    }
}

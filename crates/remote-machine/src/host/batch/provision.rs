//! The bootstrap as a batch.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bootstrap_data::File;

use super::{Batch, Courier, Purpose, Report, changed, script};
use crate::failure::{Failure, Reason};
use crate::host::clean_up::{Undo, former_variables};
use crate::host::script::{
    BEGIN, CLEAN, FINISH, FOLLOW, INSPECT, RUNNER, START, TAIL, UPLOAD, WRITABLE, assignments, clean_up_file,
    quote,
};
use crate::host::shell::SHORT;
use crate::host::verdict::spare_member;
use crate::host::{Done, Job, Verdict, judge};

/// Logs in, gets the privileges that are needed, and checks that all files could be written.
pub async fn log_in(courier: &impl Courier, working_dir: &str, files: &[File]) -> Result<(), Failure> {
    let paths: String = files.iter().flat_map(|file| [file.path.as_str(), "\n"]).collect();
    let own = [("S_WRITABLE", WRITABLE), ("PATHS", &paths)];
    let script = script(courier, &[("W", working_dir)], &own, include_str!("log_in.sh"));
    let text = courier.deliver(Batch { purpose: Purpose::Check, script, limit: SHORT }).await?;
    let report = Report::of(&text);
    if report.outcome == "done" { Ok(()) } else { Err(report.failure(Reason::UploadFailed, "")) }
}

/// The present owner of the host. Nothing is changed there.
pub async fn present_owner(courier: &impl Courier, job: &Job) -> Result<String, Failure> {
    let look = batch(courier, job, &Decision { verdict: "look", ..Decision::default() });
    let text = courier.deliver(Batch { purpose: Purpose::Check, ..look }).await?;
    let report = Report::of(&text);
    if report.outcome != "found" {
        return Err(failure(job, &report));
    }
    Ok(report.inspection()?.present_owner(&job.owner))
}

/// Bootstraps the host, or continues a bootstrap that was interrupted.
pub async fn provision(courier: &impl Courier, job: &Job) -> Result<Done, Failure> {
    let mut decision = Decision::default();
    for force in [job.force.as_deref(), None] {
        let text = courier.deliver(batch(courier, job, &decision)).await?;
        let report = Report::of(&text);
        match report.outcome {
            "done" => return Ok(Done { host: report.inspection()?.host }),
            "found" => decision = decide(job, &report, force)?,
            _ => return Err(failure(job, &report)),
        }
    }
    Err(changed())
}

/// Variables of `provision.sh`.
#[derive(Default)]
struct Decision {
    verdict: &'static str,
    observed: String,
    former_k0s: String,
}

fn decide(job: &Job, report: &Report, force: Option<&str>) -> Result<Decision, Failure> {
    let found = report.inspection()?;
    let verdict = match judge(&found, &job.owner, !job.payload.files.is_empty(), force)? {
        Verdict::Done => "done",
        Verdict::Begin => "begin",
        Verdict::Redo if job.held => spare_member(&found, &job.owner).map(|()| "redo")?,
        Verdict::Redo => "redo",
        Verdict::Follow | Verdict::Resume => return Err(changed()),
    };
    Ok(Decision {
        verdict,
        observed: report.detail.to_owned(),
        former_k0s: former_variables(&job.former_facts(&found)),
    })
}

fn failure(job: &Job, report: &Report) -> Failure {
    let of_run = if report.outcome == "run" { job.failure(report.detail, report.rest) } else { None };
    of_run.unwrap_or_else(|| report.failure(Reason::UploadFailed, job.owner.mark()))
}

fn batch(courier: &impl Courier, job: &Job, decision: &Decision) -> Batch {
    let shared = [
        ("W", job.working_dir.as_str()),
        ("RUN", &job.run),
        ("OWNER", job.owner.mark()),
        ("STEPS", &job.steps().len().to_string()),
        ("LIMIT", &job.command_limit.as_secs().to_string()),
        ("DATA_DIR", job.payload.facts.data_dir()),
        ("KUBELET_DIR", job.payload.facts.kubelet_dir()),
    ];
    let own = [
        ("VERDICT", decision.verdict),
        ("SEEN", &decision.observed),
        ("FORMER_K0S", &decision.former_k0s),
        ("TOTAL", &job.total_limit.as_secs().to_string()),
        ("SUMS", &job.sums()),
        ("SECRETS", &job.payload.secret_words().join("\n")),
        ("RUNNER", &STANDARD.encode(RUNNER)),
        ("S_BEGIN", BEGIN),
        ("S_CLEAN", CLEAN),
        ("S_FINISH", FINISH),
        ("S_FOLLOW", FOLLOW),
        ("S_INSPECT", INSPECT),
        ("S_START", START),
        ("S_TAIL", TAIL),
        ("S_UPLOAD", UPLOAD),
    ];
    let body = upload(job) + include_str!("provision.sh");
    Batch {
        purpose: Purpose::Provision,
        script: script(courier, &shared, &own, &body),
        limit: job.total_limit,
    }
}

/// The shell function that marks the host and writes all files.
fn upload(job: &Job) -> String {
    let line = |doing: String, script: &str, variables: &str, input: &[u8]| {
        format!("must {} \"${script}\" {} '{}'\n", quote(&doing), quote(variables), STANDARD.encode(input))
    };
    let facts = &job.payload.facts;
    let undo =
        Undo { owner: &job.owner, working_dir: &job.working_dir, limit: job.command_limit, holder: "" };
    let variables =
        assignments(&[("K0S", facts.k0s.as_deref().unwrap_or_default()), ("FACTS", &undo.kept_facts(facts))]);
    let mut lines =
        line(format!("preparing {}", job.working_dir), "S_BEGIN", &variables, clean_up_file().as_bytes());
    for file in job.uploads() {
        lines += &line(format!("writing {}", file.path), "S_UPLOAD", &file.variables, &file.content);
    }
    format!("upload() {{\n{lines}}}\n")
}

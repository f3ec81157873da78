//! The clean-up as a batch.

use super::{Batch, Courier, Purpose, Report, changed, script, word};
use crate::facts::CleanUpFacts;
use crate::failure::{Failure, Reason};
use crate::host::clean_up::{built_in_variables, left_alone, not_ours, refuse_remains};
use crate::host::script::{CLEAN, SWEEP, USER, WHOSE, assignments, quote};
use crate::host::{CleanUp, CleanedUp, redact};

pub async fn clean_up(courier: &impl Courier, job: &CleanUp) -> Result<CleanedUp, Failure> {
    let (mut facts, mut observed) = (job.facts.clone(), String::new());
    // The service may name other directories than the first batch has looked at, which takes a third.
    for _ in 0..3 {
        let text = courier.deliver(batch(courier, job, &facts, &observed)).await?;
        let report = Report::of(&text);
        match report.outcome {
            "done" => {
                let remarks =
                    report.rest.lines().filter(|it| !it.is_empty()).map(|it| redact(it, &[])).collect();
                return Ok(if report.detail == "yes" {
                    CleanedUp::K0sLeft(remarks)
                } else {
                    CleanedUp::Clean(remarks)
                });
            }
            "found" => {
                let found = report.inspection()?;
                if let Some(why) = not_ours(&found, job) {
                    return left_alone(&found, job, why);
                }
                facts = facts.or_of_service(found.command.as_deref());
                report.detail.clone_into(&mut observed);
            }
            "remains" => refuse_remains(&report.inspection()?, job)?,
            _ => return Err(report.failure(Reason::CleanUpFailed, job.owner.mark())),
        }
    }
    Err(changed())
}

fn batch(courier: &impl Courier, job: &CleanUp, facts: &CleanUpFacts, observed: &str) -> Batch {
    let shared = [
        ("W", job.working_dir.as_str()),
        ("RUN", "none"),
        ("OWNER", job.owner.mark()),
        ("LIMIT", &job.limit.as_secs().to_string()),
        ("DATA_DIR", facts.data_dir()),
        ("KUBELET_DIR", facts.kubelet_dir()),
    ];
    let built_in = built_in_variables(facts, job.leave, &[("FILES", &facts.files.join("\n"))]);
    let own = [
        ("SEEN", observed),
        ("KNOWN", word(facts.k0s.is_some() || !observed.is_empty())),
        ("BUILT_IN", if job.commands.is_none() { built_in.as_str() } else { "" }),
        ("POOLED", word(job.pooled)),
        ("MUST_REMOVE", word(job.must_remove_k0s)),
        ("S_CLEAN", CLEAN),
        ("S_SWEEP", SWEEP),
        ("S_USER", USER),
        ("S_WHOSE", WHOSE),
    ];
    let commands: Vec<String> = (job.commands.iter().flatten().enumerate())
        .map(|(index, command)| {
            format!("user_command {index} {}\n", quote(&assignments(&[("COMMAND", command)])))
        })
        .collect();
    let body = format!("user_commands() {{\n{}:\n}}\n{}", commands.concat(), include_str!("clean_up.sh"));
    Batch { purpose: Purpose::CleanUp, script: script(courier, &shared, &own, &body), limit: job.limit }
}

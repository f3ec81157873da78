//! The commands of `spec.provisionJob`, and its validation.

use cluster_api::ValidationError;
use k0s::{SplitError, split_words};

use crate::remote_machine::ProvisionJob;

impl ProvisionJob {
    /// The `ssh` command as one line of shell.
    pub fn ssh(&self) -> String {
        one_line(self.ssh_command.as_deref(), "ssh")
    }

    /// The `scp` command as one line of shell.
    pub fn scp(&self) -> String {
        one_line(self.scp_command.as_deref(), "scp")
    }
}

/// Arguments are appended, so the line breaks of a YAML block must not end the command.
fn one_line(command: Option<&str>, default: &str) -> String {
    let command = command.map(|it| it.trim_start_matches('\u{feff}').trim()).filter(|it| !it.is_empty());
    let lines =
        command.unwrap_or(default).split(['\r', '\n']).map(|it| it.trim().trim_end_matches('\\').trim());
    lines.filter(|line| !line.is_empty()).collect::<Vec<_>>().join(" ")
}

pub(super) fn errors(job: &ProvisionJob) -> Vec<ValidationError> {
    let mut errors = Vec::new();
    let pod = job.job_spec_template.as_ref().and_then(|it| it.spec.as_ref()?.template.spec.as_ref());
    if pod.and_then(|pod| pod.containers.first()?.image.as_deref()).is_none_or(str::is_empty) {
        errors.push(ValidationError::new(
            "spec.provisionJob.jobSpecTemplate.spec.template.spec.containers[0].image",
            "",
            "is required: an image with sh and the ssh and scp commands",
        ));
    }
    for (field, command) in [("sshCommand", job.ssh()), ("scpCommand", job.scp())] {
        if let Err(error @ (SplitError::Open(_) | SplitError::Nul)) = split_words(&command) {
            errors.push(ValidationError::new(format!("spec.provisionJob.{field}"), "", error.to_string()));
        }
    }
    errors
}

#[test]
fn a_command_may_be_a_yaml_block() {
    for text in
        ["tsh -i 'a  b' ssh\n", "\u{feff}tsh \\\r\n  -i 'a  b' \\\r\n  ssh\r\n", " tsh\n\n-i 'a  b'\nssh"]
    {
        assert_eq!(one_line(Some(text), "ssh"), "tsh -i 'a  b' ssh");
    }
    assert_eq!(one_line(Some(" "), "scp"), "scp");
}

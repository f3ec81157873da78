//! Validation of the spec of RemoteMachines.

use cluster_api::{Validate, ValidationError};

use crate::remote_machine::{HostKeyPolicy, LONGEST_ADDRESS, RemoteMachineSpec};

use super::{provision_job, text};

impl Validate for RemoteMachineSpec {
    fn errors(&self) -> Vec<ValidationError> {
        let mut errors = Vec::new();
        if let Some(port) = self.port
            && !(0..=65535).contains(&port)
        {
            errors.push(ValidationError::new("spec.port", port, "must be between 1 and 65535; 0 means 22"));
        }
        for (path, value) in [("spec.address", &self.address), ("spec.user", &self.user)] {
            let value = value.as_deref().unwrap_or_default();
            if value.starts_with('-') || value.contains(char::is_whitespace) {
                errors.push(ValidationError::new(
                    path,
                    value,
                    "must not contain white space or begin with a dash",
                ));
            }
        }
        let length = self.address.as_deref().unwrap_or_default().len();
        if length > LONGEST_ADDRESS {
            let message = format!(
                "has {length} characters, but host names have at most {LONGEST_ADDRESS}; use the IP address or DNS name of the host"
            );
            errors.push(ValidationError::new("spec.address", "", message));
        }
        if !text::is_absolute(self.effective_working_dir()) {
            let dir = self.effective_working_dir();
            errors.push(ValidationError::new(
                "spec.workingDir",
                dir,
                "must be an absolute path without a line break",
            ));
        }
        if self.host_key_policy == Some(HostKeyPolicy::Pinned)
            && self.host_keys.is_empty()
            && self.host_keys_ref.is_none()
        {
            errors.push(ValidationError::new(
                "spec.hostKeyPolicy",
                "Pinned",
                "requires hostKeys or hostKeysRef",
            ));
        }
        for (index, key) in self.host_keys.iter().enumerate() {
            let fingerprint = key.trim_start().strip_prefix("SHA256:").is_some_and(|rest| rest.len() >= 43);
            let line = key.split_whitespace().count() >= 2;
            if !fingerprint && !line {
                errors.push(ValidationError::new(
                    format!("spec.hostKeys[{index}]"),
                    key,
                    "must be a fingerprint (SHA256:...) or a public key (ssh-ed25519 AAAA...)",
                ));
            }
        }
        errors.extend(self.provision_job.iter().flat_map(provision_job::errors));
        errors.extend(jump_host(self));
        errors
    }

    fn errors_of_change(&self, _former: &Self) -> Vec<ValidationError> {
        Vec::new()
    }
}

fn jump_host(spec: &RemoteMachineSpec) -> Vec<ValidationError> {
    let Some(jump) = spec.jump_spec() else { return Vec::new() };
    let mut errors = jump.errors();
    for error in &mut errors {
        error.path = error.path.replacen("spec.", "spec.jumpHost.", 1);
    }
    // The notation of `ssh -J`. An IPv6 address has at least two colons.
    let address = jump.desired_address().unwrap_or_default();
    if address.contains(['@', ',', '/']) || address.contains("]:") || address.matches(':').count() == 1 {
        let remedy = "must be one IP address or DNS name; use the fields user and port for the rest";
        errors.push(ValidationError::new("spec.jumpHost.address", address, remedy));
    }
    if spec.provision_job.is_some() {
        let remedy = "cannot be combined with provisionJob; add -J to its sshCommand and scpCommand instead";
        errors.push(ValidationError::new("spec.jumpHost", "", remedy).tolerated());
    }
    errors
}

//! Validation of PooledRemoteMachines.

use cluster_api::{Validate, ValidationError};

use crate::pooled_remote_machine::PooledRemoteMachine;

impl Validate for PooledRemoteMachine {
    fn errors(&self) -> Vec<ValidationError> {
        let host = &self.spec.machine;
        let mut errors = host.to_spec().errors();
        for error in &mut errors {
            error.path = error.path.replacen("spec.", "spec.machine.", 1);
        }
        for (path, value, remedy) in [
            ("spec.pool", &self.spec.pool, "name the pool to which the host belongs"),
            ("spec.machine.address", &host.address, "give the IP address or DNS name of the host"),
            (
                "spec.machine.sshKeyRef.name",
                &host.ssh_key_ref.name,
                "name the Secret with the private SSH key",
            ),
        ] {
            if value.is_empty() {
                errors.push(ValidationError::new(path, "", format!("must not be empty; {remedy}")));
            }
        }
        errors
    }

    fn errors_of_change(&self, _former: &Self) -> Vec<ValidationError> {
        Vec::new()
    }
}

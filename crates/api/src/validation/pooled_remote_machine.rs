//! Validation of PooledRemoteMachines.

use cluster_api::{Validate, ValidationError};

use crate::pooled_remote_machine::{PooledRemoteMachine, PooledRemoteMachineSpec};
use crate::quantity;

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
        errors.extend(for_autoscalers(&self.spec));
        errors
    }

    fn errors_of_change(&self, _former: &Self) -> Vec<ValidationError> {
        Vec::new()
    }
}

/// The autoscaler would silently never grow a group with such values.
fn for_autoscalers(spec: &PooledRemoteMachineSpec) -> Vec<ValidationError> {
    let mut errors = Vec::new();
    for name in ["cpu", "memory"] {
        let value = spec.capacity.get(name).map_or("", |value| value.0.as_str());
        if !spec.capacity.is_empty() && !quantity::is_less("0", value) {
            let remedy = "must be greater than 0; the autoscaler needs both cpu and memory";
            errors.push(ValidationError::new(format!("spec.capacity.{name}"), value, remedy));
        }
    }
    let info = spec.node_info.clone().unwrap_or_default();
    for (field, value, known) in [
        ("architecture", info.architecture, &["amd64", "arm64", "arm", "ppc64le", "riscv64", "s390x"][..]),
        ("operatingSystem", info.operating_system, &["linux", "windows"]),
    ] {
        if let Some(value) = value.filter(|value| !known.contains(&value.as_str())) {
            let remedy = format!("must be one of {}", known.join(", "));
            errors.push(ValidationError::new(format!("spec.nodeInfo.{field}"), value, remedy));
        }
    }
    errors
}

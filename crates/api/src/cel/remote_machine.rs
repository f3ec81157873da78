//! Validation rules of RemoteMachines and PooledRemoteMachines.

use schemars::Schema;

use super::{field_rule, rule};
use crate::remote_machine::LONGEST_ADDRESS;

pub(crate) fn remote_machine_spec(schema: &mut Schema) {
    host(schema);
    field_rule(schema, "providerID", "self.size() <= 512", "providerID must have at most 512 characters");
}

pub(crate) fn pooled_remote_machine_spec(schema: &mut Schema) {
    field_rule(schema, "pool", "self != ''", "pool must name the pool to which the host belongs");
}

pub(crate) fn pooled_host(schema: &mut Schema) {
    host(schema);
    field_rule(schema, "address", "self != ''", "address must be the IP address or DNS name of the host");
}

/// The fields that say how to reach a host.
fn host(schema: &mut Schema) {
    field_rule(schema, "port", "self >= 0 && self <= 65535", "port must be between 1 and 65535; 0 means 22");
    field_rule(
        schema,
        "workingDir",
        r"self == '' || self.matches('^/[^\\n\\x00]*$')",
        "workingDir must be an absolute path without a line break",
    );
    for (field, message) in [
        ("address", "address must not contain white space or begin with a dash"),
        ("user", "user must not contain white space or begin with a dash"),
    ] {
        field_rule(schema, field, r"self.matches('^([^\\s-][^\\s]*)?$')", message);
    }
    field_rule(
        schema,
        "address",
        &format!("self.size() <= {LONGEST_ADDRESS}"),
        &format!(
            "address must have at most {LONGEST_ADDRESS} characters, the length of the longest host name"
        ),
    );
    rule(
        schema,
        "!has(self.hostKeyPolicy) || self.hostKeyPolicy != 'Pinned' || (has(self.hostKeys) && self.hostKeys.size() > 0) \
         || has(self.hostKeysRef)",
        "hostKeyPolicy Pinned requires hostKeys or hostKeysRef",
    );
}

pub(crate) fn provision_job(schema: &mut Schema) {
    rule(
        schema,
        "!has(self.jobSpecTemplate) || (has(self.jobSpecTemplate.spec) && has(self.jobSpecTemplate.spec.template.spec) \
         && self.jobSpecTemplate.spec.template.spec.containers.size() > 0)",
        "provisionJob.jobSpecTemplate requires at least one container",
    );
}

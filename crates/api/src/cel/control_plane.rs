//! Validation rules of K0sControlPlanes. CEL cannot look into the k0s configuration, which has no schema.

use schemars::Schema;

use super::{IS_DURATION, VERSION, field_rule, rule, rule_unless};

const SINGLE: &str = "has(self.k0sConfigSpec.args) && '--single' in self.k0sConfigSpec.args";

pub(crate) fn control_plane_spec(schema: &mut Schema) {
    field_rule(
        schema,
        "replicas",
        "self >= 1",
        "replicas must be at least 1; to remove the control plane, delete the Cluster",
    );
    field_rule(
        schema,
        "version",
        &format!("self.matches('{VERSION}')"),
        "version must look like v1.34.1+k0s.0",
    );
    refuse_with_single(
        schema,
        "self.replicas > 1",
        "replicas must be 1 with --single, because no other controller can join; use --enable-worker --no-taints instead",
    );
    refuse_with_single(
        schema,
        "self.updateStrategy != 'InPlace'",
        "UpdateStrategy Recreate strategy is not allowed when the cluster is running in single mode; updateStrategy must \
         be InPlace with --single, because no other controller can take over the data",
    );
    refuse(
        schema,
        "has(self.k0sConfigSpec.provisioner) && has(self.k0sConfigSpec.provisioner.platform) && \
         self.k0sConfigSpec.provisioner.platform == 'windows'",
        "k0sConfigSpec.provisioner.platform must not be windows, where k0s runs only as a worker; use linux",
    );
}

/// Refuses a spec for which `wrong` is true, unless that was so before.
fn refuse(schema: &mut Schema, wrong: &str, message: &str) {
    rule_unless(schema, &wrong.replace("self.", "oldSelf.value()."), &format!("!({wrong})"), message);
}

/// Like `refuse`, for what is wrong only with `--single`. The former arguments are compared and not searched, because
/// the API server knows no limit for the cost of such a search.
fn refuse_with_single(schema: &mut Schema, wrong: &str, message: &str) {
    let unchanged = format!(
        "{} && has(self.k0sConfigSpec.args) && has(oldSelf.value().k0sConfigSpec.args) && \
         self.k0sConfigSpec.args == oldSelf.value().k0sConfigSpec.args",
        wrong.replace("self.", "oldSelf.value().")
    );
    rule_unless(schema, &unchanged, &format!("!({wrong} && {SINGLE})"), message);
}

pub(crate) fn machine_template(schema: &mut Schema) {
    rule(
        schema,
        "has(self.infrastructureRef) || (has(self.spec) && has(self.spec.infrastructureRef))",
        "machineTemplate.spec.infrastructureRef is required; name a template of infrastructure machines, such as a \
         RemoteMachineTemplate",
    );
}

pub(crate) fn deletion_timeouts(schema: &mut Schema) {
    for field in ["nodeDrainTimeout", "nodeVolumeDetachTimeout", "nodeDeletionTimeout"] {
        let message = format!("{field} must be a duration such as 90s or 10m; 0s means no limit");
        field_rule(schema, field, IS_DURATION, &message);
    }
}

pub(crate) fn machine_naming(schema: &mut Schema) {
    field_rule(
        schema,
        "template",
        "self == '' || self.matches('[{][{] *[.]random *[}][}]')",
        "template must contain {{ .random }}, so that each Machine gets a name of its own",
    );
}

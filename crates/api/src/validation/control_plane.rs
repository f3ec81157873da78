//! Validation of the spec of a K0sControlPlane.

use cluster_api::{Validate, ValidationError};
use k0s::Storage;

use crate::control_plane::{K0sControlPlaneSpec, UpdateStrategy};
use crate::defaults::K0S_VERSION;
use crate::security::Secured;

use super::text;

impl Validate for K0sControlPlaneSpec {
    fn errors(&self) -> Vec<ValidationError> {
        let own = [
            replicas(self),
            version(self),
            strategy(self),
            infrastructure(self),
            naming(self),
            new_cluster(self),
        ];
        let config =
            self.k0s_config_spec.errors("spec.k0sConfigSpec", self.desired_version().or(Some(K0S_VERSION)));
        own.into_iter()
            .flatten()
            .chain(limits(self))
            .chain(timeouts(self))
            .chain(config)
            .chain(Secured::from(self).errors())
            .chain(super::backup::errors(self.backup.as_ref(), self.restore.as_ref()))
            .collect()
    }

    /// Whether a change is possible depends on the Machines that exist, so the controller compares the spec with those.
    fn errors_of_change(&self, _former: &Self) -> Vec<ValidationError> {
        Vec::new()
    }
}

impl K0sControlPlaneSpec {
    /// What is allowed but unwise.
    pub fn warning(&self) -> Option<ValidationError> {
        let replicas = self.effective_replicas();
        (replicas % 2 == 0 && self.storage() == Storage::OwnEtcd).then(|| {
            let remedy = format!(
                "an even number of etcd members survives no more failures than {}; use an odd number",
                replicas - 1
            );
            ValidationError::new("spec.replicas", replicas, remedy)
        })
    }
}

fn replicas(spec: &K0sControlPlaneSpec) -> Option<ValidationError> {
    let replicas = spec.replicas?;
    let remedy = match (replicas, spec.storage()) {
        (..=0, _) => "must be at least 1; to remove the control plane, delete the Cluster",
        (2.., Storage::Single) => {
            "must be 1 with --single, because no other controller can join; use --enable-worker --no-taints instead"
        }
        (2.., Storage::Local) => {
            "must be 1 with kine on sqlite or embedded NATS, because each controller would have its own database; use \
             etcd, or name a shared database in spec.k0sConfigSpec.k0s.spec.storage.kine.dataSource"
        }
        _ => return None,
    };
    Some(ValidationError::new("spec.replicas", replicas, remedy))
}

fn version(spec: &K0sControlPlaneSpec) -> Option<ValidationError> {
    let version = spec.desired_version()?;
    let remedy = match spec.k0s_version().and(text::numbers(version)) {
        None => "must look like v1.34.1+k0s.0",
        Some([1, 31, 1]) => "version v1.31.1+k0s.0 is not compatible with K0sControlPlane, use v1.31.2+",
        Some(_) => return None,
    };
    Some(ValidationError::new("spec.version", version, remedy))
}

fn strategy(spec: &K0sControlPlaneSpec) -> Option<ValidationError> {
    let strategy = spec.update_strategy.unwrap_or_default();
    (strategy != UpdateStrategy::InPlace && spec.storage() == Storage::Single).then(|| {
        let remedy = "must be InPlace with --single, because no other controller can take over the data";
        ValidationError::new("spec.updateStrategy", format!("{strategy:?}"), remedy)
    })
}

fn limits(spec: &K0sControlPlaneSpec) -> impl Iterator<Item = ValidationError> {
    let remediation = spec.remediation.clone().unwrap_or_default();
    let all = [
        ("remediation.maxRetry", remediation.max_retry, 0),
        ("remediation.retryPeriodSeconds", remediation.retry_period_seconds, 0),
        ("remediation.minHealthyPeriodSeconds", remediation.min_healthy_period_seconds, 0),
        ("remediation.lostNodeTimeoutSeconds", remediation.lost_node_timeout_seconds, 30),
        ("remediation.joinTimeoutSeconds", remediation.join_timeout_seconds, 60),
        ("rollout.before.certificatesExpiryDays", spec.certificates_expiry_days(), 7),
    ];
    all.into_iter().filter_map(|(field, value, least)| {
        let value = value.filter(|value| *value < least)?;
        Some(ValidationError::new(
            format!("spec.{field}"),
            value,
            format!("must be at least {least}, or not set"),
        ))
    })
}

fn timeouts(spec: &K0sControlPlaneSpec) -> impl Iterator<Item = ValidationError> {
    let timeouts = &spec.machine_template.timeouts;
    let all = [
        ("nodeDrainTimeout", &timeouts.node_drain_timeout),
        ("nodeVolumeDetachTimeout", &timeouts.node_volume_detach_timeout),
        ("nodeDeletionTimeout", &timeouts.node_deletion_timeout),
    ];
    all.into_iter().filter_map(|(field, text)| {
        let text = text.as_deref().filter(|text| crate::duration::parse(text).is_none())?;
        let remedy = "must be a duration such as 90s or 10m; 0s means no limit";
        Some(ValidationError::new(format!("spec.machineTemplate.{field}"), text, remedy))
    })
}

fn new_cluster(spec: &K0sControlPlaneSpec) -> Option<ValidationError> {
    const FLAG: &str = "force-new-cluster";
    let config = spec.k0s_config_spec.cluster_config().ok()?;
    let is_set = |field: &&str| config.get(field).is_some_and(|args| args.to_string().contains(FLAG));
    let field = ["storage.etcd.extraArgs", "storage.etcd.rawArgs"].into_iter().find(is_set)?;
    let remedy = "would make each controller a cluster of its own when it restarts; remove it here, and set it on one \
                  host for one start";
    Some(ValidationError::new(format!("spec.k0sConfigSpec.k0s.spec.{field}"), FLAG, remedy))
}

fn infrastructure(spec: &K0sControlPlaneSpec) -> Option<ValidationError> {
    let Some((reference, path)) = spec.infrastructure_ref() else {
        let remedy =
            "is required; name a template of infrastructure machines, such as a RemoteMachineTemplate";
        return Some(ValidationError::new("spec.machineTemplate.spec.infrastructureRef", "", remedy));
    };
    let (field, value, remedy) = if reference.api_group.is_empty() || reference.api_group.contains('/') {
        ("apiGroup", reference.api_group, "must be an API group such as infrastructure.cluster.x-k8s.io")
    } else if !reference.kind.ends_with("Template") {
        ("kind", reference.kind, "must be the kind of a template, such as RemoteMachineTemplate")
    } else if !text::is_name(&reference.name) {
        ("name", reference.name, "must be the name of a template in this namespace")
    } else {
        return None;
    };
    Some(ValidationError::new(format!("{path}.{field}"), value, remedy))
}

fn naming(spec: &K0sControlPlaneSpec) -> Option<ValidationError> {
    let name = |random| spec.uncut_machine_name("a", "a", random);
    let remedy = if !text::is_name(&name("b")) {
        "must give a DNS name; use lower-case letters, digits, '-', {{ .random }}, {{ .cluster.name }} and \
         {{ .k0sControlPlane.name }}"
    } else if name("b") == name("c") {
        "must contain {{ .random }}, so that each Machine gets a name of its own"
    } else {
        return None;
    };
    Some(ValidationError::new("spec.machineNaming.template", spec.naming_template(), remedy))
}

//! Warnings, and the rules about changes that a controller does not get from [`Validate`].

use std::collections::BTreeMap;

use cluster_api::{Validate, ValidationError};
use k0s::{Role, UpgradeBlocked, UpgradeFacts, Version};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use kube::ResourceExt as _;

use super::{Admitted, data_loss, mounted_files};
use crate::defaults::{K0S_VERSION, KineSource, PersistenceType};
use crate::hosted::{HostedControlPlaneSpec, StorageType};
use crate::join_token_request::JoinRole;
use crate::reasons::k0s_control_plane::restoring;
use crate::records::ALLOW_DOWNGRADE;
use crate::security::{Secured, template_advice};
use crate::{
    ConfigStage, HostedCluster, K0sControlPlane, K0sControlPlaneTemplate, K0sWorkerConfig,
    K0smotronControlPlane, K0smotronControlPlaneTemplate, RemoteMachineTemplate,
};

impl Admitted for HostedCluster {
    fn secured(&self) -> Option<(Secured<'_>, &[Condition])> {
        Some((Secured::from(&self.spec), self.status.as_ref().map_or(&[], |it| &it.conditions)))
    }

    fn advice(&self) -> Vec<String> {
        hosted(&self.spec, self.annotations(), ConfigStage::Complete)
    }

    fn advice_on_change(&self, former: &Self) -> Option<String> {
        data_loss::of_change(&self.spec, &former.spec, &former.status.as_ref()?.conditions)
    }
}

impl Admitted for K0smotronControlPlane {
    fn secured(&self) -> Option<(Secured<'_>, &[Condition])> {
        Some((Secured::from(&self.spec), self.status.as_ref().map_or(&[], |it| &it.conditions)))
    }

    fn advice(&self) -> Vec<String> {
        hosted(&self.spec, self.annotations(), ConfigStage::ControlPlane)
    }

    fn advice_on_change(&self, former: &Self) -> Option<String> {
        data_loss::of_change(&self.spec, &former.spec, &former.status.as_ref()?.conditions)
    }
}

fn hosted(
    spec: &HostedControlPlaneSpec,
    annotations: &BTreeMap<String, String>,
    stage: ConfigStage,
) -> Vec<String> {
    let mut all = Vec::from_iter(without_suffix(spec.desired_version(), '-'));
    all.extend(spec.former_service_advice(annotations));
    all.extend(spec.config_advice(stage));
    all.extend(flag_advice(spec));
    all.extend(mounted_files::warnings(spec));
    match spec.kine_source() {
        _ if spec.storage_type() != StorageType::Kine => {}
        KineSource::Inline(url) if url.contains('@') || url.to_lowercase().contains("password") => all.push(
            "spec.storage.kine.dataSourceURL: everybody who may read this object can read the password; use \
             storage.kine.dataSourceSecretName"
                .to_owned(),
        ),
        KineSource::Sqlite
            if spec.persistence_type() == PersistenceType::EmptyDir
                && spec.rollout.as_ref().is_some_and(|rollout| rollout.after.is_some()) =>
        {
            all.push(
                "spec.rollout.after: is ignored, because a new pod would not have the data; remove it"
                    .to_owned(),
            );
        }
        _ => {}
    }
    all.extend(nats_advice(spec));
    // Only the controller can tell a new cluster from one that returns on its volumes.
    if spec.storage_type() == StorageType::Nats && spec.effective_replicas() > 1 {
        all.push(format!("spec.replicas: {}", k0s::NATS_NEEDS_ONE_REPLICA));
    }
    all.extend(spec.ignored_data_source().map(|error| error.to_string()));
    all.extend(spec.max_size_advice());
    all.extend(data_loss::warnings(spec));
    all.extend(super::backup::hosted(spec));
    all
}

fn flag_advice(spec: &HostedControlPlaneSpec) -> impl Iterator<Item = String> {
    let flags = k0s::controller_flags(&spec.control_plane_flags, &[]).unwrap_or_default();
    let refused = k0s::refused_arguments(Role::Controller, &flags).into_iter().take(ValidationError::MOST);
    refused.map(|why| format!("spec.controlPlaneFlags: {why}"))
}

fn nats_advice(spec: &HostedControlPlaneSpec) -> Option<String> {
    let version: Version = spec.desired_version()?.parse().ok()?;
    (spec.storage_type() == StorageType::Nats && !k0s::Feature::ReliableNats.in_version(&version)).then(|| {
        format!("spec.version: the NATS driver in k0s {version} has known faults; use k0s 1.36 or later, or etcd")
    })
}

/// The text is that of the Go implementation, which tests of users look for.
fn without_suffix(version: Option<&str>, separator: char) -> Option<String> {
    let version = version.filter(|text| !text.contains("k0s") && text.parse::<Version>().is_ok())?;
    Some(format!(
        "The specified version '{version}' requires a k0s suffix (k0s.<number>). Using '{version}{separator}k0s.0' instead."
    ))
}

impl Admitted for K0sWorkerConfig {
    fn advice(&self) -> Vec<String> {
        let version = self.spec.version.as_deref().filter(|version| version.contains("-k0s."));
        let advice = |version: &str| {
            ValidationError::new(
                "spec.version",
                version,
                format!("is read as {}", version.replace("-k0s.", "+k0s.")),
            )
        };
        let all = [
            version.map(advice),
            self.spec.host().ignored_field("spec"),
            self.spec.host().experimental("spec"),
        ];
        all.iter()
            .flatten()
            .map(ToString::to_string)
            .chain(self.spec.host().advice("spec", Role::Worker))
            .collect()
    }
}

impl Admitted for K0sControlPlane {
    fn secured(&self) -> Option<(Secured<'_>, &[Condition])> {
        Some((Secured::from(&self.spec), self.status.as_ref().map_or(&[], |it| &it.conditions)))
    }

    fn advice(&self) -> Vec<String> {
        let spec = &self.spec;
        let url = spec.k0s_config_spec.host().own_download_url();
        let from_registry = url.filter(|url| url.starts_with("oci://") && spec.updates_in_place()).map(|url| {
            let remedy = "an update in place cannot download from a registry; set spec.updateStrategy to Recreate before \
                          you change the version";
            ValidationError::new("spec.k0sConfigSpec.downloadURL", url, remedy)
        });
        let ignored = spec.k0s_config_spec.host().ignored_field("spec.k0sConfigSpec");
        let others =
            [spec.warning(), from_registry, ignored].into_iter().flatten().map(|advice| advice.to_string());
        let others = others.chain(spec.k0s_config_spec.host().advice("spec.k0sConfigSpec", Role::Controller));
        without_suffix(spec.desired_version(), '+')
            .into_iter()
            .chain(spec.config_warnings().iter().map(ToString::to_string))
            .chain(others)
            .chain(super::backup::on_machines(spec))
            .collect()
    }

    /// With another machine template, the Machines are replaced and nothing is downloaded.
    fn advice_on_change(&self, former: &Self) -> Option<String> {
        let (spec, former) = (&self.spec, &former.spec);
        let is_update = former.k0s_version().is_some_and(|from| Some(from) != spec.k0s_version())
            && spec.infrastructure_ref() == former.infrastructure_ref();
        spec.download_advice().filter(|_| is_update)
    }

    /// A version is refused only if it can follow neither the former one nor the one that runs, so that a user can take
    /// back a change that has had no effect. A lower one passes for a restore, and the controller follows it only with that.
    fn refused_change(&self, former: &Self) -> Option<ValidationError> {
        let (target, status) = (self.spec.k0s_version()?, former.status.as_ref()?);
        let running: Version = status.version.as_deref()?.parse().ok()?;
        let is_restored = self.spec.restore == former.spec.restore
            && status.conditions.iter().any(|it| it.reason == restoring::RESTORED);
        if target < running && self.spec.snapshot_to_restore().is_some() && !is_restored {
            return None;
        }
        let allowed =
            self.metadata.annotations.as_ref().and_then(|all| all.get(ALLOW_DOWNGRADE)?.parse().ok());
        let blocked = |from: Version| {
            let (running, allow_downgrade) = (&[from], allowed.as_ref());
            let facts =
                UpgradeFacts { running, served: running, target: &target, allow_downgrade, kubelets: &[] };
            k0s::judge_upgrade(&facts).err()
        };
        blocked(former.spec.k0s_version()?)?;
        let remedy = match blocked(running)? {
            UpgradeBlocked::VersionSkip { from, to } if from < to => format!(
                "upgrading more than one minor version at a time is not allowed by the Kubernetes skew policy; the \
                 cluster runs {from}"
            ),
            why @ UpgradeBlocked::Downgrade { .. } if self.spec.database().is_some() => {
                format!(
                    "to undo an upgrade, set spec.restore.snapshot in the same edit; without a restore, {why}"
                )
            }
            other => other.to_string(),
        };
        Some(ValidationError::new("spec.version", self.spec.desired_version()?, remedy))
    }
}

impl Admitted for crate::RemoteMachine {
    fn advice(&self) -> Vec<String> {
        let pins = !self.spec.host_keys.is_empty() || self.spec.host_keys_ref.is_some();
        let advice = "spec.provisionJob: a Job does not use spec.hostKeys or spec.hostKeysRef; give its ssh and scp \
                      commands a known_hosts file";
        Vec::from_iter((pins && self.spec.provision_job.is_some()).then(|| advice.to_owned()))
    }
}

impl Admitted for crate::JoinTokenRequest {
    fn advice(&self) -> Vec<String> {
        let advice = "spec.role: a controller token gives access to the private key of the CA through the k0s join \
                      API, whose port the Service does not expose; forward it only for the hosts that join";
        Vec::from_iter((self.spec.role == Some(JoinRole::Controller)).then(|| advice.to_owned()))
    }
}

/// A template has no effect by itself, so nothing in it is refused.
impl cluster_api::WithoutRules for RemoteMachineTemplate {}

impl Admitted for RemoteMachineTemplate {
    fn advice(&self) -> Vec<String> {
        let spec = serde_json::to_value(&self.spec.template.spec).and_then(serde_json::from_value);
        let errors = spec.map_or_default(|spec: crate::RemoteMachineSpec| spec.errors());
        errors.iter().map(|error| format!("spec.template.{error}")).collect()
    }
}

impl cluster_api::WithoutRules for K0sControlPlaneTemplate {}

impl Admitted for K0sControlPlaneTemplate {
    fn advice(&self) -> Vec<String> {
        let Some(spec) = self.spec.template.as_ref().and_then(|it| it.spec.as_ref()) else {
            return Vec::new();
        };
        let version = spec.version.as_deref().or(Some(K0S_VERSION));
        let security = template_advice(&spec.into());
        let (spec, path) = (&spec.k0s_config_spec, "spec.template.spec.k0sConfigSpec");
        let mut all = spec.check_config(path, version, ConfigStage::Template).advice();
        all.extend(spec.host().advice(path, Role::Controller));
        all.extend(security);
        all
    }
}

impl cluster_api::WithoutRules for K0smotronControlPlaneTemplate {}

impl Admitted for K0smotronControlPlaneTemplate {
    fn advice(&self) -> Vec<String> {
        let Some(spec) = self.spec.template.as_ref().and_then(|it| it.spec.as_ref()) else {
            return Vec::new();
        };
        spec.config_advice(ConfigStage::Template)
            .into_iter()
            .chain(flag_advice(spec))
            .chain(mounted_files::warnings(spec))
            .map(|advice| format!("spec.template.{advice}"))
            .chain(template_advice(&spec.into()))
            .collect()
    }
}

impl cluster_api::WithoutRules for crate::K0sWorkerConfigTemplate {}

/// Cluster API creates the objects of a template, so nobody would read their warnings.
impl Admitted for crate::K0sWorkerConfigTemplate {
    fn advice(&self) -> Vec<String> {
        let spec = self.spec.template.iter().flat_map(|template| &template.spec);
        let path = "spec.template.spec";
        let experimental = spec.clone().filter_map(|spec| Some(spec.host().experimental(path)?.to_string()));
        let addresses =
            spec.clone().flat_map(|spec| crate::validation::node_address::errors(path, spec.host()));
        spec.flat_map(|spec| spec.host().advice(path, Role::Worker))
            .chain(experimental)
            .chain(addresses.map(|it| it.to_string()))
            .collect()
    }
}

#[test]
fn the_version_of_controllers_goes_back_only_for_a_restore_that_is_still_to_come() {
    use serde_json::{from_value, json};
    let with = |version: &str, snapshot: Option<&str>| -> K0sControlPlane {
        let restore = snapshot.map(|name| json!({"snapshot": name}));
        let spec =
            json!({"version": version, "restore": restore, "k0sConfigSpec": {}, "machineTemplate": {}});
        let restored = json!({"type": "Restoring", "status": "False", "reason": "Restored", "message": "",
            "lastTransitionTime": "2026-01-01T00:00:00Z"});
        let status = json!({"version": version, "conditions": [restored]});
        from_value(json!({"metadata": {}, "spec": spec, "status": status})).unwrap()
    };
    let refusal = |version, snapshot| with(version, snapshot).refused_change(&with("v1.36.3", Some("past")));
    assert_eq!(refusal("v1.35.7", Some("before")), None);
    assert!(refusal("v1.38.0", Some("before")).is_some());
    for snapshot in [None, Some("past")] {
        assert!(refusal("v1.35.7", snapshot).unwrap().remedy.contains("spec.restore.snapshot"));
    }
    let mut without_snapshots = with("v1.35.7", None);
    let storage = json!({"type": "kine", "kine": {"dataSource": "postgres://db.example/k0s"}});
    without_snapshots.spec.k0s_config_spec =
        from_value(json!({"k0s": {"spec": {"storage": storage}}})).unwrap();
    let remedy = without_snapshots.refused_change(&with("v1.36.3", None)).unwrap().remedy;
    assert!(!remedy.contains("spec.restore"), "{remedy}");
}

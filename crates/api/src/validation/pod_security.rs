//! What cannot go with `podSecurity: Restricted` (H-133).

use cluster_api::ValidationError;
use k0s::{Feature, Version};
use serde_json::{Value, json};

use crate::defaults::PersistenceType;
use crate::hosted::HostedControlPlaneSpec;

/// The kinds of volumes that the level allows.
const VOLUMES: [&str; 9] = [
    "configMap",
    "csi",
    "downwardAPI",
    "emptyDir",
    "ephemeral",
    "image",
    "persistentVolumeClaim",
    "projected",
    "secret",
];

pub(super) fn errors(spec: &HostedControlPlaneSpec) -> Vec<ValidationError> {
    if !spec.is_restricted() {
        return Vec::new();
    }
    let version = spec.desired_version().and_then(|text| text.parse().ok());
    let mut errors = version.map_or_default(|version| spec.restricted_version_errors(&version));
    let mut refuse = |path: String, value: &str, remedy: &str| {
        let message = format!("is not possible with spec.podSecurity: Restricted; {remedy}");
        errors.push(ValidationError::new(path, value, message));
    };
    if matches!(spec.persistence_type(), PersistenceType::HostPath(_)) {
        refuse("spec.persistence.type".to_owned(), "hostPath", "use pvc");
    }
    let manifests = spec.manifests.iter().map(|volume| json!(volume)).enumerate();
    let mounts = spec.mounts.iter().map(|mount| json!(mount.source)).enumerate();
    let volumes = manifests.map(|it| ("manifests", it)).chain(mounts.map(|it| ("mounts", it)));
    for (field, (index, volume)) in volumes {
        if let Some(kind) = forbidden_kind(&volume) {
            refuse(format!("spec.{field}[{index}]"), kind, "use a ConfigMap, a Secret or a PVC");
        }
    }
    // The image links its binaries into the usual directory, and under the launcher k0s cannot unpack its own.
    if let Some(index) = spec.control_plane_flags.iter().position(|item| item.contains("--data-dir")) {
        refuse(format!("spec.controlPlaneFlags[{index}]"), "--data-dir", "remove the flag");
    }
    errors
}

fn forbidden_kind(volume: &Value) -> Option<&str> {
    let sources = volume.as_object()?.iter().filter(|(_, source)| source.is_object());
    sources.map(|(kind, _)| kind.as_str()).find(|kind| !VOLUMES.contains(kind))
}

impl HostedControlPlaneSpec {
    /// Why restricted pods cannot run this version of k0s, which the spec need not name.
    pub fn restricted_version_errors(&self, version: &Version) -> Vec<ValidationError> {
        let mut errors = Vec::new();
        // The image with the launcher cannot be built from earlier versions.
        if version.numbers() < [1, 36, 0] {
            let remedy = format!("needs k0s 1.36 or later, not {version}; upgrade with spec.version first");
            errors.push(ValidationError::new("spec.podSecurity", "Restricted", remedy));
        }
        // These versions pass NET_BIND_SERVICE on to the API server, and Kubernetes gives capabilities only to root.
        if self.api_port() < 1024 && Feature::AnyEtcdCaName.in_version(version) {
            let remedy = format!(
                "needs a capability in k0s {version}, which pods with spec.podSecurity: Restricted lack; choose a port \
                 above 1023"
            );
            errors.push(ValidationError::new("spec.service.apiPort", self.api_port(), remedy));
        }
        errors
    }
}

//! Validation of the volumes that users add to a control plane pod (H-3).

use std::collections::BTreeMap;
use std::path::Path;

use cluster_api::ValidationError;

use super::text;
use crate::hosted::HostedControlPlaneSpec;

/// Where the control plane pod mounts its own volumes. The API server would reject a pod that has a second volume at
/// the same path.
const OWN_MOUNTS: [&str; 5] =
    ["/var/lib/k0s", "/run/k0smotron/pki", "/run/k0smotron/etcd", "/run/k0smotron/nats", "/nats-data"];

/// The directory in which the pod mounts single files. Their mount points cannot be created in a read-only volume.
const CONFIG_DIRECTORY: &str = "/etc/k0s";

/// Names of volumes that the control plane pod has itself. Its other volumes have names that begin with `kmc-`.
const OWN_VOLUMES: [&str; 4] = ["certs", "etcd-client", "k0s-config", "nats-data"];

fn is_own_volume(name: &str) -> bool {
    OWN_VOLUMES.contains(&name) || name.starts_with("kmc-")
}

/// Names and mount paths of volumes. A volume of `manifests` is mounted under its own name; one of `mounts` gets a
/// name that is made from its path.
pub(super) fn errors(spec: &HostedControlPlaneSpec) -> Vec<ValidationError> {
    let mut errors = Vec::new();
    let mut names = BTreeMap::new();
    for (index, volume) in spec.manifests.iter().enumerate() {
        let path = format!("spec.manifests[{index}].name");
        if volume.name.is_empty() {
            errors.push(ValidationError::new(
                &path,
                "",
                "is required, because the volume is mounted under this name",
            ));
        } else if is_own_volume(&volume.name) {
            errors.push(
                ValidationError::new(
                    path,
                    &volume.name,
                    "is used by the control plane itself; choose another name",
                )
                .tolerated(),
            );
        } else if let Some(other) = names.insert(volume.name.clone(), path.clone()) {
            errors.push(ValidationError::new(
                path,
                &volume.name,
                format!("is already used by {other}; choose another name"),
            ));
        }
    }
    let mut mounted = BTreeMap::new();
    for (index, mount) in spec.mounts.iter().enumerate() {
        let path = format!("spec.mounts[{index}].path");
        let mount_path = mount.path.trim_end_matches('/');
        if !text::is_absolute(&mount.path) || mount.path.contains(':') {
            errors.push(ValidationError::new(
                path,
                &mount.path,
                "must be an absolute path without a colon or line break",
            ));
            continue;
        }
        if OWN_MOUNTS.map(Path::new).contains(&Path::new(mount_path)) || mount_path.is_empty() {
            errors.push(
                ValidationError::new(
                    path,
                    &mount.path,
                    "is used by the control plane itself; choose another path",
                )
                .tolerated(),
            );
            continue;
        }
        let source = &mount.source;
        let read_only = mount.read_only == Some(true)
            || source.config_map.is_some()
            || source.secret.is_some()
            || source.projected.is_some()
            || source.downward_api.is_some();
        if mount_path == CONFIG_DIRECTORY && read_only {
            let remedy = "must be writable, because the configuration of k0s is mounted inside; mount a directory \
                          below it, or a volume that is not read-only";
            errors.push(ValidationError::new(path, &mount.path, remedy).tolerated());
            continue;
        }
        if let Some(other) = mounted.insert(mount_path.to_owned(), path.clone()) {
            errors.push(ValidationError::new(
                path,
                &mount.path,
                format!("is already used by {other}; choose another path"),
            ));
            continue;
        }
        // The volume has this name only if it is a valid one. Otherwise, as for a path with a slash at the end, its name
        // contains a digest, so it cannot be taken.
        let name = mount.path.trim_start_matches('/').replace('/', "-");
        if is_own_volume(&name) {
            errors.push(ValidationError::new(
                path,
                &mount.path,
                format!(
                    "makes the volume name {name:?}, which the control plane uses itself; choose another path"
                ),
            ).tolerated());
        } else if let Some(other) = names.insert(name.clone(), path.clone()) {
            errors.push(ValidationError::new(
                path,
                &mount.path,
                format!("makes the volume name {name:?}, which {other} already uses; choose another path"),
            ));
        }
    }
    errors
}

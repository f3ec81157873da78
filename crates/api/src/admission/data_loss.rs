//! Warnings about hosted specs that work, but can lose data in a way that the manager cannot prevent.

use std::path::{Component, Path};

use cluster_api::conditions::{PAUSED, is_true};
use k0s::{Feature, Version, is_disabled};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;

use crate::defaults::{Backend, PersistenceType};
use crate::hosted::{HostedControlPlaneSpec, Mount};

pub(super) fn warnings(spec: &HostedControlPlaneSpec) -> Vec<String> {
    let (backend, on_empty_dir) = (spec.backend(), spec.persistence_type() == PersistenceType::EmptyDir);
    let version = spec.desired_version().and_then(|it| it.parse::<Version>().ok());
    let lacks = |component: &str| is_disabled(&spec.control_plane_flags, component);
    let loses_manifests = on_empty_dir && backend != Backend::Sqlite;
    let all = [
        (
            loses_manifests && version.as_ref().is_some_and(|it| it.minor() < 32),
            "spec.persistence.type: k0s before 1.32 can lose its dynamic configuration and Helm releases when it starts \
             on an emptyDir; use pvc",
        ),
        (
            version.is_some_and(|it| !Feature::ChartsWithoutFiles.in_version(&it))
                && lacks("coredns")
                && !lacks("helm"),
            "spec.controlPlaneFlags: without coredns, k0s before 1.36 can uninstall its Helm \
             releases when it starts on a new volume; enable it, or disable helm too",
        ),
        (
            (backend == Backend::Nats || (backend == Backend::Sqlite && !on_empty_dir))
                && spec
                    .patches
                    .iter()
                    .any(|it| it.target.component == "entrypoint" && !it.patch.content.contains("has-data")),
            "spec.patches: this start script would serve an empty cluster if the volume lost its data; keep the generated \
             line that checks has-data",
        ),
    ];
    let mounts = spec
        .mounts
        .iter()
        .enumerate()
        .filter_map(|(index, mount)| Some(format!("spec.mounts[{index}]: {}", risk_of(mount, backend)?)));
    all.into_iter().filter(|(applies, _)| *applies).map(|(_, text)| text.to_owned()).chain(mounts).collect()
}

fn risk_of(mount: &Mount, backend: Backend<'_>) -> Option<&'static str> {
    let (path, volume) = (Path::new(&mount.path), &mount.source);
    let holds_database = match backend {
        Backend::Nats => path.starts_with("/nats-data"),
        Backend::Sqlite | Backend::DataSource => mount.covers_sqlite(),
        Backend::Members | Backend::ExternalEtcd(_) => return None,
    };
    if path.components().any(|it| it == Component::ParentDir) {
        Some("a path with '..' can hide the database unnoticed; write it without")
    } else if holds_database {
        (!mount.outlives_its_pod())
            .then_some("this volume holds the database, which is lost when it is replaced; use a PVC")
    } else {
        let holds_data = mount.outlives_its_pod() || volume.empty_dir.is_some() || volume.ephemeral.is_some();
        (backend == Backend::DataSource && holds_data && mount.read_only != Some(true)).then_some(
            "if the data source names a file on this volume, the cluster starts empty when that is replaced; keep such \
             files in /var/lib/k0s/db",
        )
    }
}

/// A stored StatefulSet with `whenDeleted: Delete` deletes its PVCs by itself until the manager updates it.
pub(super) fn of_change(
    spec: &HostedControlPlaneSpec,
    former: &HostedControlPlaneSpec,
    conditions: &[Condition],
) -> Option<String> {
    let turns_off = (former.auto_delete_claims() && !spec.auto_delete_claims())
        || (former.auto_delete_etcd_claims() && !spec.auto_delete_etcd_claims());
    (turns_off && is_true(conditions, PAUSED)).then(|| {
        "autoDeletePVCs: the cluster is paused, so its StatefulSets may still delete their PVCs; resume it before you \
         delete anything"
            .to_owned()
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn each_risk_gets_one_warning_and_the_defaults_none() {
        let (sqlite, nats) = (json!({"type": "kine"}), json!({"type": "nats"}));
        let source = json!({"type": "kine", "kine": {"dataSourceSecretName": "s"}});
        let script = json!({"target": {"kind": "ConfigMap", "component": "entrypoint"}, "patch": {"type": "merge", "content": "{}"}});
        let flags = ["--disable-components=coredns"];
        for (spec, expected) in [
            (json!({"version": "v1.31.6+k0s.0"}), "before 1.32"),
            (json!({"version": "v1.35.2+k0s.0", "controlPlaneFlags": flags}), "before 1.36"),
            (json!({"storage": nats, "patches": [script]}), "has-data"),
            (
                json!({"storage": sqlite, "mounts": [{"path": "/var/lib/k0s/db", "emptyDir": {}}]}),
                "use a PVC",
            ),
            (json!({"storage": nats, "mounts": [{"path": "/a/../nats-data", "emptyDir": {}}]}), "'..'"),
            (json!({"storage": source, "mounts": [{"path": "/a", "emptyDir": {}}]}), "data source"),
        ] {
            let found = warnings(&from_value(spec).unwrap());
            assert!(found.len() == 1 && found[0].contains(expected), "{expected}: {found:?}");
        }
        assert_eq!(warnings(&HostedControlPlaneSpec::default()), [""; 0]);
    }

    #[test]
    fn keeping_the_volumes_of_a_paused_cluster_gets_a_warning() {
        let former = from_value(json!({"storage": {"etcd": {"autoDeletePVCs": true}}})).unwrap();
        for status in ["True", "False"] {
            let paused = json!({"type": PAUSED, "status": status, "reason": "R", "message": "", "lastTransitionTime": "2026-01-01T00:00:00Z"});
            let warning =
                of_change(&HostedControlPlaneSpec::default(), &former, &[from_value(paused).unwrap()]);
            assert_eq!(warning.is_some(), status == "True");
        }
    }
}

//! What backups need to know of a control plane, and the condition `BackupReady`.

use api::backup::Backup;
use api::defaults::BackupSource;
use api::reasons::cluster::{control_plane_functional, reconciled};
use api::reasons::snapshot::{backup_ready as reasons, ready};
use api::snapshot::Stored;
use api::{HostedCluster, K0sControlPlane, Snapshot, time_to_live};
use cluster_api::ValidationError;
use k8s_openapi::apimachinery::pkg::apis::meta::v1;
use kube::ResourceExt as _;
use reconcile::{Condition, ConditionStatus, Primary};

/// A kind with `spec.backup` and `spec.restore`. A K0smotronControlPlane passes both on to its `k0smotron.io` Cluster.
pub trait ControlPlane: Primary {
    /// The `spec.clusterName` of its Snapshots.
    fn cluster_name(&self) -> Option<&str>;
    /// The control plane's `spec.backup`.
    fn backup(&self) -> Option<&Backup>;
    /// What a Snapshot would copy.
    fn backup_source(&self) -> BackupSource;
    /// Whether a Snapshot can be taken while it runs.
    fn is_covered(&self) -> bool {
        self.backup_source().is_ok()
    }
    /// Whether a time to live will end it, given whether its Cluster of Cluster API has one.
    fn is_disposable(&self, owner_expires: bool) -> bool;
    /// The Snapshot that `spec.restore` names.
    fn snapshot_to_restore(&self) -> Option<&str>;
    /// Whether the control plane should have no pods.
    fn hibernates(&self) -> bool;
    fn conditions(&self) -> &[v1::Condition];
    /// Whether the control plane has `spec.secretsEncryption`, and no flag of the user's stands in the way.
    fn wants_keyring(&self) -> bool {
        false
    }
}

impl ControlPlane for HostedCluster {
    fn cluster_name(&self) -> Option<&str> {
        self.metadata.name.as_deref()
    }

    fn backup(&self) -> Option<&Backup> {
        self.spec.backup.as_ref()
    }

    fn backup_source(&self) -> BackupSource {
        let Some(type_) = self.annotations().get(api::records::DATA_VOLUME) else {
            return self.spec.backup_source();
        };
        let mut spec = self.spec.clone();
        spec.persistence.get_or_insert_default().type_ = Some(type_.clone());
        spec.backup_source()
    }

    fn is_covered(&self) -> bool {
        self.backup_source().is_ok() && self.spec.shares_its_database()
    }

    /// The hosted Cluster's K0smotronControlPlane may be protected, so only what that has passed on counts.
    fn is_disposable(&self, _: bool) -> bool {
        time_to_live::is_disposable(&self.metadata)
    }

    fn snapshot_to_restore(&self) -> Option<&str> {
        self.spec.snapshot_to_restore()
    }

    fn hibernates(&self) -> bool {
        // A hibernation that would lose data is refused, and then a Snapshot matters most.
        let has = |reason: cluster_api::Reason| self.conditions().iter().any(|it| it.reason == reason);
        self.spec.hibernates()
            && (has(control_plane_functional::HIBERNATED) || !has(reconciled::INVALID_SPEC))
    }

    fn conditions(&self) -> &[v1::Condition] {
        self.status.as_ref().map_or(&[], |status| &status.conditions)
    }

    fn wants_keyring(&self) -> bool {
        self.spec.key_generation().is_some() && !self.spec.own_encryption_flag()
    }
}

impl ControlPlane for K0sControlPlane {
    fn cluster_name(&self) -> Option<&str> {
        cluster_api::cluster_name(&self.metadata)
    }

    fn backup(&self) -> Option<&Backup> {
        self.spec.backup.as_ref()
    }

    fn backup_source(&self) -> BackupSource {
        self.spec.backup_source()
    }

    fn is_disposable(&self, owner_expires: bool) -> bool {
        owner_expires && !time_to_live::is_protected(&self.metadata)
    }

    fn snapshot_to_restore(&self) -> Option<&str> {
        self.spec.snapshot_to_restore()
    }

    fn hibernates(&self) -> bool {
        false
    }

    fn conditions(&self) -> &[v1::Condition] {
        self.status.as_ref().map_or(&[], |status| &status.conditions)
    }

    fn wants_keyring(&self) -> bool {
        self.spec.key_generation().is_some() && !self.spec.own_encryption_flag()
    }
}

/// The condition of a control plane with these Snapshots, oldest first; `None` without `spec.backup`.
pub fn backup_ready(
    control_plane: &impl ControlPlane,
    data_id: Option<&str>,
    all: Result<&[Snapshot], &str>,
) -> Option<Condition> {
    let backup = control_plane.backup()?;
    let errors = backup.errors();
    let (reason, message) = match (control_plane.backup_source(), all) {
        (Err((reason, why)), _) => (reason, why.to_owned()),
        _ if !errors.is_empty() => (ready::NOT_CONFIGURED, ValidationError::join(&errors)),
        (_, Err(why)) => (reasons::SNAPSHOTS_UNAVAILABLE, why.to_owned()),
        (_, Ok(all)) => {
            return Some(of_latest(backup, control_plane.cluster_name()?, &own(control_plane, data_id, all)));
        }
    };
    Some(Condition::new(reasons::TYPE, false, reason, message))
}

/// Snapshots from before its creation may be those of a former cluster with this name, or have come along in a move.
pub(crate) fn own<'a>(
    control_plane: &impl ControlPlane,
    data_id: Option<&str>,
    all: &'a [Snapshot],
) -> Vec<&'a Snapshot> {
    let created = control_plane.creation_timestamp().map(|time| time.0);
    let came_along = |stored: &Stored| {
        data_id == Some(stored.data_id.as_str())
            && control_plane.backup().is_some_and(|it| is_in_place(stored, it))
    };
    all.iter()
        .filter(|it| Some(it.time()) >= created || it.spec.stored.as_ref().is_some_and(came_along))
        .collect()
}

/// Whether a file is where these settings would store one.
pub(crate) fn is_in_place(stored: &Stored, backup: &Backup) -> bool {
    let [former, present] = [&stored.s3, &backup.s3].map(|s3| s3.key(&s3.folder("", "")));
    stored.s3.is_same_bucket(&backup.s3) && former == present
}

fn of_latest(backup: &Backup, cluster: &str, all: &[&Snapshot]) -> Condition {
    // A request from before spec.backup was set says nothing about the backups since.
    let was_too_early = |reason: &str| ready::NOT_CONFIGURED == reason || ready::CLUSTER_NOT_FOUND == reason;
    let counts =
        |it: &&Snapshot| crate::is_ready(it) || it.failure().is_some_and(|(why, _)| !was_too_early(why));
    let Some(latest) = all.iter().copied().rfind(counts) else {
        let message = match backup.times() {
            Some(_) => "The first Snapshot is taken as soon as the cluster runs".to_owned(),
            None => format!("spec.backup.schedule is empty; run: kubectl k0smotron backup {cluster}"),
        };
        return Condition::new(reasons::TYPE, ConditionStatus::Unknown, reasons::NO_SNAPSHOT_YET, message);
    };
    let name = latest.name_any();
    if let Some((reason, why)) = latest.failure() {
        return Condition::copied(reasons::TYPE, false, reason, format!("Snapshot {name} failed: {why}"));
    }
    Condition::new(
        reasons::TYPE,
        true,
        reasons::BACKED_UP,
        format!("Snapshot {name} was taken at {}", latest.time()),
    )
}

//! The kind `Snapshot`, and the condition that sums up the Snapshots of a control plane.

reasons! {
    "Snapshot"

    condition ready "Ready" {
        tells: "Whether the snapshot can be restored. It is Unknown while the snapshot is being taken.",

        STORED "Stored" {
            meaning: "The file is in the bucket, and was read back and checked.",
            next: "There is nothing to do.",
            remedy: "",
        }
        WAITING "Waiting" {
            meaning: "The database does not run yet, or other Snapshots are being taken.",
            next: "The controller starts a Job as soon as it can.",
            remedy: "If this lasts, check that the database is running with `kubectl k0smotron describe \
                     CLUSTER`. If many Snapshots are queued, raise the manager's --snapshot-concurrency.",
        }
        TAKING "Taking" {
            meaning: "A Job copies, encrypts and uploads the database.",
            next: "The file is read back and checked.",
            remedy: "",
        }
        VERIFYING "Verifying" {
            meaning: "A Job reads the file back and checks it.",
            next: "The manifest of the Snapshot is stored beside the file.",
            remedy: "",
        }
        CLUSTER_NOT_FOUND "ClusterNotFound" {
            meaning: "The namespace has no cluster of this name with a k0smotron control plane.",
            next: "This Snapshot is not tried again; a schedule creates another one.",
            remedy: "Create a Snapshot with the right spec.clusterName.",
        }
        NOT_CONFIGURED "NotConfigured" {
            meaning: "The control plane has no valid spec.backup.",
            next: "This Snapshot is not tried again; a schedule creates another one.",
            remedy: "Set spec.backup, and create a new Snapshot.",
        }
        UNSUPPORTED_STORAGE "UnsupportedStorage" {
            meaning: "The storage of this control plane cannot be backed up.",
            next: "No snapshot is taken.",
            remedy: "Keep sqlite on a PVC, or back up the database by other means. \"What can be backed up\" in \
                     docs/operate/backups.md names one for each kind of storage.",
        }
        NO_KUBELET "NoKubelet" {
            meaning: "The controllers have no kubelet, so no Job can read their database.",
            next: "No snapshot is taken.",
            remedy: "Add --enable-worker to spec.k0sConfigSpec.args, or open etcd's client port as \
                     \"Controllers without a kubelet\" in docs/operate/backups.md describes.",
        }
        DATABASE_UNAVAILABLE "DatabaseUnavailable" {
            meaning: "The cluster is hibernated or being restored, or its database did not start in time.",
            next: "This Snapshot is not tried again; a schedule creates another one.",
            remedy: "Create a new Snapshot when the cluster runs.",
        }
        SECRET_UNUSABLE "SecretUnusable" {
            meaning: "A Secret that backups need is missing or malformed: the bucket's credentials, the \
                      backup key, a CA or the encryption keys.",
            next: "No Snapshot succeeds until that is corrected, and one that has failed is not tried again.",
            remedy: "Restore or correct that Secret, as \"Setup\" in docs/operate/backups.md describes. If there is \
                     no schedule, then run `kubectl k0smotron backup`.",
        }
        ROLE_UNAVAILABLE "RoleUnavailable" {
            meaning: "The bucket's Secret names a role, and the security token service (STS) gives the \
                      manager no credentials for it.",
            next: "The manager tries the role again. A Snapshot that has failed stays so; a schedule creates another one.",
            remedy: "Check the role and its trust policy against docs/operate/backups.md#backups-without-stored-keys. If a Snapshot has \
                     failed and there is no schedule, then run `kubectl k0smotron backup`.",
        }
        JOB_FAILED "JobFailed" {
            meaning: "The database could not be copied, uploaded or read back.",
            next: "This Snapshot is not tried again; a schedule creates another one.",
            remedy: "Remove the cause of the Job's failure, and then run `kubectl k0smotron backup`. For errors \
                     from the bucket, see docs/operate/backups.md#stores.",
        }
    }

    condition backup_ready "BackupReady" {
        tells: "On a control plane with spec.backup: whether its latest Snapshot has succeeded and could be restored \
                now. It also has the reasons for which Snapshots fail.",

        BACKED_UP "BackedUp" {
            meaning: "The latest finished Snapshot is Ready, and the present Secrets open it.",
            next: "The next one is taken by the schedule or on request.",
            remedy: "",
        }
        NO_SNAPSHOT_YET "NoSnapshotYet" {
            meaning: "No Snapshot of this cluster has finished.",
            next: "The next one is taken by the schedule or on request.",
            remedy: "",
        }
        SETTINGS_CHANGED "SettingsChanged" {
            meaning: "The store, its credentials or the key have changed since the latest Snapshot.",
            next: "With a schedule, a Snapshot tries them at once.",
            remedy: "Without a schedule, run `kubectl k0smotron backup`.",
        }
        NOT_RESTORABLE "NotRestorable" {
            meaning: "The latest Snapshot could not be restored now, because its backup key or a Secret that \
                      it needs is gone.",
            next: "With a schedule, a new Snapshot is taken at once.",
            remedy: "Restore the missing key or Secret. If you have no copy, see \"The backup key is lost\" \
                     in docs/recover/README.md.",
        }
        OVERDUE "Overdue" {
            meaning: "A scheduled Snapshot is more than an hour late.",
            next: "It is taken as soon as the cluster is available.",
            remedy: "Check that the cluster is Available, and look for unfinished Snapshots with `kubectl \
                     get snapshots.k0smotron.io`.",
        }
        SNAPSHOTS_UNAVAILABLE "SnapshotsUnavailable" {
            meaning: "The manager cannot watch Snapshots, or Jobs in the hosting cluster.",
            next: "No snapshot is taken until it can.",
            remedy: "Install the CRDs and roles of this release. In a hosting cluster, apply \
                     install/hosting-roles.yaml.",
        }
    }

    events {
        NOT_DELETED "NotDeleted" {
            meaning: "Retention could not delete the files of this Snapshot.",
            next: "The controller tries again after the next successful Snapshot.",
            remedy: "Check that the bucket is reachable and that its credentials may delete objects. See \
                     \"Permissions\" in docs/operate/backups.md.",
        }
    }
}

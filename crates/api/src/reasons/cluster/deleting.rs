//! The condition `Deleting`.

condition! {
    "Deleting"
    tells: "Whether the cluster is being deleted.",

    NOT_DELETING "NotDeleting" {
        meaning: "The cluster is not being deleted.",
        next: "There is nothing to do.",
        remedy: "",
    }
    TAKING_SNAPSHOT "TakingSnapshot" {
        meaning: "The deletion waits for a Snapshot.",
        next: "The deletion continues as soon as that Snapshot is stored.",
        remedy: "",
    }
    SNAPSHOT_FAILED "SnapshotFailed" {
        meaning: "The deletion waits, because its Snapshot has failed.",
        next: "The controller requests another one. If spec.backup.before is not set, it deletes the cluster \
               after three failures or ten minutes.",
        remedy: "Fix the backup, as \"A backup fails\" in docs/recover/troubleshooting.md describes. To continue \
                 without a Snapshot, set the control plane's annotation k0smotron.io/skip-snapshot to \
                 the value in the message.",
    }
    WAITING_FOR_HOSTING_CLUSTER "WaitingForHostingCluster" {
        meaning: "The cluster is being deleted, but its hosting cluster cannot be used.",
        next: "After 15 minutes the deletion finishes, and leaves the control plane's objects in the \
               hosting cluster.",
        remedy: "Restore access to the hosting cluster. To finish the deletion now and leave the objects \
                 there, set the annotation k0smotron.io/abandon-hosting-cluster to true on the \
                 k0smotron.io Cluster.",
    }
    WAITING_FOR_PODS "WaitingForPods" {
        meaning: "The cluster is being deleted; the message names the current step.",
        next: "The controller deletes the control plane, then etcd, and then removes its finalizer.",
        remedy: "If this lasts, look for pods that stay Terminating, and for other controllers' \
                 finalizers in `kubectl get kmc NAME -o yaml`. See \"A deletion is stuck\" in \
                 docs/recover/troubleshooting.md.",
    }
}

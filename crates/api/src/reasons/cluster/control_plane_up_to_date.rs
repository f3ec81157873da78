//! The condition `ControlPlaneUpToDate`.

condition! {
    "ControlPlaneUpToDate"
    tells: "Whether all pods of the control plane and of etcd run as the spec asks for.",

    ALL_REPLICAS_UP_TO_DATE "AllReplicasUpToDate" {
        meaning: "All pods run as the spec asks for.",
        next: "The controller restarts control plane pods after 305 days, before their certificates \
               expire.",
        remedy: "",
    }
    NOT_ALL_REPLICAS_UP_TO_DATE "NotAllReplicasUpToDate" {
        meaning: "Some pods do not exist yet, or do not run as the spec asks for.",
        next: "The controller restarts one pod at a time, and waits until it is Ready before it restarts \
               the next.",
        remedy: "",
    }
    HIBERNATED "Hibernated" {
        meaning: "The cluster is hibernated, so changes of the spec reach no pod yet.",
        next: "The controller starts the pods when spec.hibernate is false again.",
        remedy: "",
        rank: Cause,
    }
    PENDING_CHANGE "PendingChange" {
        meaning: "A change has not reached a pod whose database is on an emptyDir, or pods that were \
                  taken over from the Go implementation.",
        next: "The pods keep running unchanged until you act.",
        remedy: "Move a database on an emptyDir to a PVC with `kubectl k0smotron persist`. For pods \
                 of the Go implementation, read \"Conversion\" in docs/install/from-go.md, and run the \
                 command in the message.",
    }
    OUTSIDE_WINDOW "OutsideWindow" {
        meaning: "Pods are due for a restart, but spec.rollout.window is closed.",
        next: "The controller restarts the pods when the window opens.",
        remedy: "To restart the pods now, remove spec.rollout.window.",
    }
    ROLLOUT_STALLED "RolloutStalled" {
        meaning: "A pod with the new template crashes, is not Ready in time, or cannot pull its image.",
        next: "Any other pods keep running. If no pod is Ready, the controller rolls back to the last \
               working pod template where that is safe.",
        remedy: "Read the failing pod's events with `kubectl describe pod POD` and its log with `kubectl \
                 logs POD --previous`. Then correct or revert the change of the spec.",
        rank: Failure,
    }
    VOLUMES_GROWING "VolumesGrowing" {
        meaning: "The volumes of etcd or of the control plane are smaller than the spec asks for.",
        next: "The storage provider expands the volumes. Pods restart, one at a time, only if their file \
               system cannot grow otherwise.",
        remedy: "If this lasts, read the PVC's events with `kubectl describe pvc NAME`. Storage that can \
                 be expanded only while it is detached is not supported.",
    }
    TAKING_SNAPSHOT "TakingSnapshot" {
        meaning: "A minor upgrade waits for a Snapshot.",
        next: "The upgrade continues as soon as that Snapshot is stored.",
        remedy: "",
    }
    SNAPSHOT_FAILED "SnapshotFailed" {
        meaning: "A minor upgrade waits, because its Snapshot has failed.",
        next: "The controller requests another one within ten minutes, and keeps the pods running.",
        remedy: "Fix the backup, as \"A backup fails\" in docs/recover/troubleshooting.md describes. To continue \
                 without a Snapshot, set the control plane's annotation k0smotron.io/skip-snapshot to \
                 the value in the message.",
    }
    UPGRADE_BLOCKED "UpgradeBlocked" {
        meaning: "The cluster cannot go from the running version to the one in the spec, or its Nodes \
                  are too old or have not been checked yet.",
        next: "The controller leaves the pods as they are until the upgrade is possible.",
        remedy: "If you have lowered the version, set it back. Go up one minor version at a time, in spec.version for k0s and in \
                 spec.storage.etcd.image for etcd. Upgrade Nodes that are too old first. See \"Upgrading k0s\" in docs/hosted/README.md.",
    }
}

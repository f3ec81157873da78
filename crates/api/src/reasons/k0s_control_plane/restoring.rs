//! The condition `Restoring`.

condition! {
    "Restoring"
    tells: "Whether the Snapshot in spec.restore is being restored.",

    CONFIRMATION_NEEDED "ConfirmationNeeded" {
        meaning: "The restore would replace the data of this cluster, or copy one that still exists.",
        next: "Nothing changes.",
        remedy: "To confirm the restore, set the control plane's annotation k0smotron.io/reinitialize to \
                 the value in the message. To cancel it, remove spec.restore.",
    }
    WAITING_FOR_SNAPSHOT "WaitingForSnapshot" {
        meaning: "The Snapshot does not exist or is not stored yet.",
        next: "The restore continues when the Snapshot is Ready.",
        remedy: "Compare spec.restore.snapshot with `kubectl get snapshots.k0smotron.io`. If the \
                 Snapshot exists only in the bucket, apply the manifest that is stored beside its file.",
        rank: Remark,
    }
    REFUSED "Refused" {
        meaning: "The Snapshot cannot be read, or does not fit this control plane.",
        next: "The manager checks the Snapshot again later, and creates or removes no Machine for it.",
        remedy: "Fix the error in the message, or name another Snapshot in spec.restore.snapshot. If you \
                 no longer want the restore, remove the annotation k0smotron.io/reinitialize and \
                 spec.restore.",
    }
    CHECKING "Checking" {
        meaning: "A Job checks the Snapshot and stores a temporary copy for the first controller.",
        next: "The restore can still be cancelled.",
        remedy: "",
    }
    WAITING_FOR_MACHINE_DELETION "WaitingForMachineDeletion" {
        meaning: "The Snapshot is usable, and Machines of the former controllers still exist.",
        next: "Once you have deleted all those Machines, their hosts are removed without leaving etcd, \
               and their data is lost.",
        remedy: "Make sure that unreachable controller hosts stay off. Then delete all controller \
                 Machines with the `kubectl delete machines` command in the message, which discards the \
                 current data.",
    }
    STARTING "Starting" {
        meaning: "A new first controller restores the data.",
        next: "The other controllers join once the objects of the former ones are deleted.",
        remedy: "",
    }
    RESTORED "Restored" {
        meaning: "The cluster was started from the Snapshot.",
        next: "There is nothing to do.",
        remedy: "",
    }
}

//! The condition `Restoring`.

condition! {
    "Restoring"
    tells: "Whether the data is being replaced by that of a Snapshot.",

    CONFIRMATION_NEEDED "ConfirmationNeeded" {
        meaning: "A restore would replace data, or start a copy of a cluster that exists.",
        next: "Nothing is restored without a confirmation.",
        remedy: "To confirm the restore, set the control plane's annotation k0smotron.io/reinitialize to \
                 the value in the message. To cancel it, remove spec.restore.",
    }
    WAITING_FOR_SNAPSHOT "WaitingForSnapshot" {
        meaning: "The Snapshot does not exist, or is not stored yet.",
        next: "The restore continues when the Snapshot is Ready.",
        remedy: "Compare spec.restore.snapshot with `kubectl get snapshots.k0smotron.io`. If the \
                 Snapshot exists only in the bucket, apply the manifest that is stored beside its file.",
        rank: Remark,
    }
    REFUSED "Refused" {
        meaning: "The Snapshot cannot be restored into this cluster. No data was changed.",
        next: "The controller keeps trying, and starts a confirmed restore as soon as the cause is gone.",
        remedy: "Remove the cause that the message names. If you no longer want the restore, remove the \
                 annotation k0smotron.io/reinitialize and spec.restore.",
    }
    CHECKING "Checking" {
        meaning: "A Job restores the Snapshot into scratch space.",
        next: "If that succeeds, the controller stops the control plane to replace its data.",
        remedy: "",
    }
    STOPPING "Stopping" {
        meaning: "The control plane's pods are being stopped for the restore.",
        next: "The restore continues when the pods have terminated.",
        remedy: "If a pod stays Terminating, bring its node back, or power the node off and delete the \
                 Node.",
    }
    TAKING_FINAL_SNAPSHOT "TakingFinalSnapshot" {
        meaning: "The cluster's current data is being saved in a final Snapshot.",
        next: "The controller then deletes the old volumes.",
        remedy: "",
    }
    WAITING_FOR_VOLUME_DELETION "WaitingForVolumeDeletion" {
        meaning: "Old PVCs may hold data that no Snapshot has.",
        next: "The cluster stays down until you delete those PVCs or cancel the restore.",
        remedy: "Save what you need from the old PVCs, and then delete them. See \"If there is no final \
                 Snapshot\" in docs/recover/restore.md.",
    }
    DELETING_VOLUMES "DeletingVolumes" {
        meaning: "The old PVCs are being deleted. The restore can no longer be cancelled.",
        next: "Then a new PVC is filled.",
        remedy: "",
    }
    FILLING_VOLUME "FillingVolume" {
        meaning: "A Job writes the Snapshot to a new PVC.",
        next: "Then the pods start.",
        remedy: "",
    }
    RESTORE_FAILED "RestoreFailed" {
        meaning: "The Snapshot could not be written to the new PVC.",
        next: "The controller tries again.",
        remedy: "Fix the error in the message, or restore another Snapshot. If the volume is too small, \
                 raise its size in the spec and delete the new PVC.",
    }
    STARTING "Starting" {
        meaning: "The pods start with the restored data.",
        next: "The restore ends when an API server is Ready, and a copy has lost the original's Nodes and tokens.",
        remedy: "",
    }
    RESTORED "Restored" {
        meaning: "The Snapshot in spec.restore has been restored.",
        next: "It is not restored again without a new confirmation.",
        remedy: "",
    }
}

//! The kind `PooledRemoteMachine`.

reasons! {
    "PooledRemoteMachine"

    condition ready "Ready" {
        tells: "Whether the host serves a RemoteMachine of its pool, or can be given to one.",

        FREE "Free" {
            meaning: "The host is free.",
            next: "A RemoteMachine that needs a host of this pool can reserve it.",
            remedy: "",
        }
        RESERVED "Reserved" {
            meaning: "The host is reserved for the RemoteMachine that the message names.",
            next: "It returns to the pool when that RemoteMachine is deleted and has cleaned it.",
            remedy: "",
        }
        USED "Used" {
            meaning: "The host is cleaned, but the namespace that the message names has been root on it.",
            next: "Only that namespace gets it again, unless its PoolGrant and that of another namespace both \
                   have usedHosts: PassOn.",
            remedy: "To give it to anybody, reinstall the host, then set the annotation \
                     k0smotron.io/mark-reinstalled: \"true\".",
        }
        NOT_CLEAN "NotClean" {
            meaning: "The host may still have k0s or data from an earlier RemoteMachine.",
            next: "No RemoteMachine can reserve the host.",
            remedy: "If no cluster uses the host or needs its data, clean it, then set the annotation \
                     k0smotron.io/mark-clean: \"true\".",
        }
        ADDRESS_IN_USE "AddressInUse" {
            meaning: "A RemoteMachine without a reservation, or another PooledRemoteMachine, has the same \
                      address and port.",
            next: "No RemoteMachine gets the host through this object while the other one exists.",
            remedy: "Correct spec.machine.address, or delete the PooledRemoteMachine if it is a duplicate. Do not \
                     delete the RemoteMachine, because that wipes its host.",
        }
        INVALID_SPEC "InvalidSpec" {
            meaning: "The spec has errors.",
            next: "No RemoteMachine gets the host until they are corrected.",
            remedy: "Correct the fields that the message names. `kubectl explain` describes each field.",
        }
        UNAVAILABLE "Unavailable" {
            meaning: "The PooledRemoteMachine is paused or being deleted.",
            next: "No RemoteMachine gets the host.",
            remedy: "",
        }
    }

    condition clean "Clean" {
        tells: "Whether former RemoteMachines have left nothing on the host.",

        CLEAN "Clean" {
            meaning: "The host is new in the pool, was cleaned, or was marked as clean.",
            next: "There is nothing to do.",
            remedy: "",
        }
        IN_USE "InUse" {
            meaning: "A RemoteMachine uses the host.",
            next: "The host is cleaned when that RemoteMachine is deleted.",
            remedy: "",
        }
        CLEAN_UP_FAILED "CleanUpFailed" {
            meaning: "The last RemoteMachine of the host was deleted without a successful clean-up.",
            next: "No RemoteMachine can reserve the host. If the policy BestEffort gave up because the host \
                   did not answer, the controller wipes the host as soon as it answers again.",
            remedy: "Clean the host, for example with `sh /var/lib/k0smotron/clean-up.sh` as root, then set \
                     the annotation k0smotron.io/mark-clean: \"true\".",
        }
        BOOTSTRAP_NOT_UNDONE "BootstrapNotUndone" {
            meaning: "The host has run bootstrap data without k0s, such as kubeadm's, and no cleanUpCommands have undone that.",
            next: "The host stays in the pool, and a RemoteMachine gets it as it is if no clean one is free.",
            remedy: "Pause the PooledRemoteMachine with the annotation cluster.x-k8s.io/paused, check that \
                     it is not reserved, and reset the host. Then set the annotation \
                     k0smotron.io/mark-clean: \"true\" and remove the pause annotation. To automate the \
                     reset, set spec.machine.cleanUpCommands.",
        }
        UNVERIFIED "Unverified" {
            meaning: "No clean-up has failed, but k0s may still be on the host; the message tells why.",
            next: "No RemoteMachine can reserve the host.",
            remedy: "Make sure that k0s and its data are gone from the host, then set the annotation \
                     k0smotron.io/mark-clean: \"true\".",
        }
    }

    events {
        CLEANED "Cleaned" {
            meaning: "The host did not answer when its RemoteMachine was deleted, and has been cleaned since.",
            next: "A RemoteMachine that needs a host of this pool can reserve it.",
            remedy: "",
        }
        MARKED_CLEAN "MarkedClean" {
            meaning: "The host counts as clean again, because an annotation says that it is.",
            next: "A RemoteMachine that needs a host of this pool can reserve it.",
            remedy: "",
        }
        MARKED_REINSTALLED "MarkedReinstalled" {
            meaning: "The host counts as new, because an annotation says that it was reinstalled.",
            next: "Any namespace with a PoolGrant can reserve it, and its SSH host key is learned again.",
            remedy: "",
        }
        STILL_RESERVED "StillReserved" {
            meaning: "The annotation k0smotron.io/mark-reinstalled was removed without effect, because the host is reserved.",
            next: "The RemoteMachine keeps the host.",
            remedy: "Pause the PooledRemoteMachine, delete the Machine, reinstall the host, and then set the annotation again.",
        }
        RESERVATION_RESTORED "ReservationRestored" {
            meaning: "The status had lost the reservation for the RemoteMachine that uses the host.",
            next: "That RemoteMachine keeps the host.",
            remedy: "",
        }
    }
}

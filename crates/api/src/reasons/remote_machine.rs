//! The kind `RemoteMachine`.

reasons! {
    "RemoteMachine"

    condition ready "Ready" {
        tells: "Sums up the conditions BootstrapExecSucceeded and Deleting.",

        INFO_REPORTED "InfoReported" {
            meaning: "The host is bootstrapped.",
            next: "There is nothing to do.",
            remedy: "",
        }
        ISSUES_REPORTED "IssuesReported" {
            meaning: "The host is not bootstrapped, or the RemoteMachine is being deleted; the message \
                      repeats the cause.",
            next: "The conditions that the message names tell more.",
            remedy: "",
        }
    }

    condition bootstrap_exec_succeeded "BootstrapExecSucceeded" {
        tells: "Whether the host is bootstrapped.",

        BOOTSTRAP_EXEC_SUCCEEDED "BootstrapExecSucceeded" {
            meaning: "The host is bootstrapped.",
            next: "The bootstrap is never repeated.",
            remedy: "",
        }
        WAITING_FOR_INFRASTRUCTURE "WaitingForInfrastructure" {
            meaning: "The infrastructure of the Cluster is not provisioned yet.",
            next: "The controller waits for it.",
            remedy: "If this lasts, run `kubectl describe` on the object in the Cluster's \
                     spec.infrastructureRef, and read its conditions.",
        }
        PROVISIONING "Provisioning" {
            meaning: "The host is being bootstrapped; the message tells how far it is.",
            next: "The controller runs the commands of the bootstrap data one after the other.",
            remedy: "",
        }
        DELETING "Deleting" {
            meaning: "The RemoteMachine or its Machine was deleted before the host was bootstrapped.",
            next: "The condition Deleting tells how far the deletion is.",
            remedy: "",
        }
        NO_FREE_HOST "NoFreeHost" {
            meaning: "The pool has no free host for this RemoteMachine; the message tells why.",
            next: "The controller reserves a host as soon as one is free.",
            remedy: "Ask the owners of the pool for a host. If the pool is yours, add a PooledRemoteMachine to it.",
        }
        MISSING_FIELDS "MissingFields" {
            meaning: "The spec lacks a field that is needed to reach the host.",
            next: "The controller waits until it is set.",
            remedy: "Set spec.address to the host's address, and spec.sshKeyRef to the Secret with its \
                     private SSH key.",
        }
        UNSUPPORTED_FIELD "UnsupportedField" {
            meaning: "The spec has errors, or asks for something that this release does not support.",
            next: "The controller does not use the host until that is corrected.",
            remedy: "Correct or remove the fields that the message names. `kubectl explain \
                     remotemachine.spec` describes each field.",
        }
        SSH_KEY_MISSING "SSHKeyMissing" {
            meaning: "The Secret with the private SSH key does not exist, or does not contain the key.",
            next: "The controller looks again every 15 seconds.",
            remedy: "Create the Secret that spec.sshKeyRef names, with the private key under `value`.",
        }
        SSH_KEY_INVALID "SSHKeyInvalid" {
            meaning: "The private SSH key cannot be used.",
            next: "The controller reads it again every 15 seconds.",
            remedy: "Put a valid private key under `value` in the Secret that spec.sshKeyRef names. If the \
                     key has a passphrase, add that under `passphrase`.",
        }
        HOST_KEYS_INVALID "HostKeysInvalid" {
            meaning: "The host keys that the spec names cannot be read.",
            next: "The controller looks again every 15 seconds.",
            remedy: "Correct spec.hostKeys, or the Secret that spec.hostKeysRef names.",
        }
        BOOTSTRAP_SECRET_MISSING "BootstrapSecretMissing" {
            meaning: "The bootstrap data of the Machine does not exist yet.",
            next: "The controller waits for it.",
            remedy: "If this lasts, run `kubectl describe` on the object in the Machine's \
                     spec.bootstrap.configRef, and read its conditions.",
        }
        UNSUPPORTED_BOOTSTRAP_FORMAT "UnsupportedBootstrapFormat" {
            meaning: "The bootstrap data cannot be run over SSH, or does not suit the host's operating \
                      system or architecture.",
            next: "The controller sends nothing to the host.",
            remedy: "For Linux, use cloud-config. For Windows, use a K0sWorkerConfig with the platform \
                     windows, an amd64 host and no spec.provisionJob.",
        }
        CONNECT_FAILED "ConnectFailed" {
            meaning: "The host cannot be reached over SSH, or the connection was lost.",
            next: "The controller tries again after a delay that grows to five minutes, and continues an \
                   interrupted bootstrap.",
            remedy: "Check spec.address and spec.port, the network, and whether the SSH server runs. A jump \
                     host must allow TCP forwarding.",
        }
        AUTH_FAILED "AuthFailed" {
            meaning: "The host refuses the user or the SSH key, or the user cannot run commands.",
            next: "The controller tries again after a delay that grows to five minutes, and soon after the \
                   SSH key has changed.",
            remedy: "Add the public key to the authorized keys of the user on the host, or correct spec.user \
                     or the key.",
        }
        HOST_KEY_MISMATCH "HostKeyMismatch" {
            meaning: "The host's SSH host key differs from the known one.",
            next: "The controller sends nothing to the host, because another computer may be answering in \
                   its place.",
            remedy: "If the host was reinstalled, correct spec.hostKeys or set the annotation \
                     k0smotron.io/accept-new-host-key: \"true\". For a jump host, use spec.jumpHost.hostKeys or \
                     k0smotron.io/accept-new-jump-host-key.",
        }
        PRIVILEGE_DENIED "PrivilegeDenied" {
            meaning: "The SSH user lacks the privileges that the bootstrap needs on the host.",
            next: "The controller tries again after a delay that grows to five minutes.",
            remedy: "Install sudo on the host, let the user run it without a password, and set spec.useSudo. \
                     Or set spec.user to root.",
        }
        HOST_BUSY "HostBusy" {
            meaning: "Another manager or another RemoteMachine is working on the host.",
            next: "The controller tries again after a delay that grows to five minutes.",
            remedy: "If two RemoteMachines have the same address, delete one of them.",
        }
        HOST_NOT_CLEAN "HostNotClean" {
            meaning: "The host belongs to another RemoteMachine, or runs k0s already.",
            next: "The controller changes nothing on the host, and looks again after a delay that grows to \
                   five minutes.",
            remedy: "Delete the Machine to have it replaced, or use another host. If the message offers a \
                     command that wipes the host, run it there as root only when nobody needs what runs on it.",
        }
        WAITING_FOR_ADOPTION "WaitingForAdoption" {
            meaning: "The host runs k0s already, and the control plane has not adopted the cluster yet.",
            next: "The controller changes nothing on the host, even if the RemoteMachine is deleted.",
            remedy: "Read what the adoption waits for in the condition Reconciled, with `kubectl describe \
                     k0scontrolplane NAME`.",
        }
        ADOPTION_REFUSED "AdoptionRefused" {
            meaning: "The host cannot be adopted, because it has no k0s service, or has a different role, CA \
                      or owner than expected.",
            next: "The controller changes nothing on the host, and looks again later.",
            remedy: "Check that spec.address is a host of the cluster that you are adopting, and that its \
                     k0s runs in the role of this Machine. See \"Describe each host\" in docs/machines/adoption.md.",
        }
        UPLOAD_FAILED "UploadFailed" {
            meaning: "A file could not be written on the host.",
            next: "The controller tries again after a delay that grows to five minutes.",
            remedy: "Check that the file system of the host is neither full nor read-only.",
        }
        COMMAND_FAILED "CommandFailed" {
            meaning: "A command of the bootstrap data has failed; the message has the end of its output.",
            next: "The controller runs this command again after a delay that grows to five minutes, and then \
                   the others.",
            remedy: "Fix what makes the command fail. With k0s, its full output is in \
                     /var/log/k0smotron-bootstrap.log on the host. To retry at once, set the RemoteMachine's \
                     annotation k0smotron.io/retry-provision: \"true\".",
        }
        TIMEOUT "Timeout" {
            meaning: "A step on the host has exceeded its time limit.",
            next: "The controller tries again after a delay that grows to five minutes.",
            remedy: "Check on the host why the step hangs, for example on a download. If it only needs more \
                     time, raise the limit in spec.timeouts.",
        }
        JOB_FAILED "JobFailed" {
            meaning: "The Job of spec.provisionJob cannot start, cannot reach the host, or has ended without a \
                      result.",
            next: "The controller starts another Job after a delay that grows to five minutes.",
            remedy: "Correct the Job's image, credentials or commands in spec.provisionJob, or the policy \
                     that refuses its pod. See \"Job failures\" in docs/machines/ssh-hosts.md.",
        }
        SENTINEL_MISSING "SentinelMissing" {
            meaning: "All commands have succeeded, but none of them has created the file that tells Cluster \
                      API of the success.",
            next: "The controller tries again after a delay that grows to five minutes.",
            remedy: "Make the last command of the bootstrap data create the file \
                     /run/cluster-api/bootstrap-success.complete.",
        }
        CLEAN_UP_FAILED "CleanUpFailed" {
            meaning: "The leftovers of an earlier bootstrap could not be removed from the host.",
            next: "The controller tries again after a delay that grows to five minutes.",
            remedy: "Log in to the host, and fix what makes the cleanup fail. See \"Cleanup\" in \
                     docs/machines/ssh-hosts.md.",
        }
        INTERNAL_ERROR "InternalError" {
            meaning: "The controller has met an unexpected error, which is probably a bug in k0smotron.",
            next: "The controller tries again after a delay that grows to five minutes.",
            remedy: "If this lasts, report the bug, with the output of `kubectl k0smotron support-bundle \
                     CLUSTER`.",
        }
    }

    condition deleting "Deleting" {
        tells: "Whether the RemoteMachine is being deleted and its host is being cleaned.",

        NOT_DELETING "NotDeleting" {
            meaning: "The host is not being cleaned.",
            next: "There is nothing to do.",
            remedy: "",
        }
        CLEANING_UP "CleaningUp" {
            meaning: "The host is being cleaned.",
            next: "The controller removes its finalizer when the host is clean.",
            remedy: "",
        }
        CLEAN_UP_FAILED "CleanUpFailed" {
            meaning: "The host could not be cleaned.",
            next: "The controller tries again after a delay that grows to five minutes.",
            remedy: "Make the host reachable, or fix the command that fails on it. To finish the deletion \
                     and leave k0s on the host, set the RemoteMachine's annotation \
                     k0smotron.io/skip-clean-up: \"true\".",
        }
    }

    condition keys_usable "KeysUsable" {
        tells: "Whether the SSH keys allow the cleanup. Present only while that fails.",

        LOCKED_OUT "LockedOut" {
            meaning: "The cleanup cannot log in to the host, because the SSH key or the known host keys are \
                      missing, wrong or refused.",
            next: "If the Secret with the key has been deleted, the controller removes its finalizer from \
                   that Secret, unless the namespace is being deleted.",
            remedy: "Correct the Secret that spec.sshKeyRef names, or the host keys in spec.hostKeys or \
                     spec.hostKeysRef. The condition Deleting says which key fails.",
        }
        NOT_REJECTED "NotRejected" {
            meaning: "The cleanup fails for another cause.",
            next: "The condition Deleting tells more.",
            remedy: "",
        }
    }

    condition host_reserved "HostReserved" {
        tells: "Whether a host of a pool is reserved; exists only if the RemoteMachine uses a pool.",

        RESERVED "Reserved" {
            meaning: "The PooledRemoteMachine that the message names is reserved for this RemoteMachine.",
            next: "The host is never exchanged for another one.",
            remedy: "",
        }
        NOT_NEEDED_YET "NotNeededYet" {
            meaning: "The bootstrap cannot begin yet, so no host is reserved.",
            next: "The condition BootstrapExecSucceeded tells what it waits for.",
            remedy: "",
        }
        NO_FREE_HOST "NoFreeHost" {
            meaning: "The pool has no free host for this RemoteMachine; the message tells why.",
            next: "The controller reserves a host as soon as one is free.",
            remedy: "Ask the owners of the pool for a host. If the pool is yours, add a PooledRemoteMachine to it.",
        }
        POOLED_MACHINE_MISSING "PooledMachineMissing" {
            meaning: "The RemoteMachine has a host, but no PooledRemoteMachine is reserved for it.",
            next: "It keeps the host, and cleans it when it is deleted.",
            remedy: "If the host should return to the pool, create its PooledRemoteMachine again.",
        }
    }

    condition host_key_verified "HostKeyVerified" {
        tells: "Exists only while the SSH host key is not checked.",

        INSECURE "Insecure" {
            meaning: "The host key is not checked, because spec.hostKeyPolicy is Insecure.",
            next: "The controller sends the bootstrap data to whoever answers at the address.",
            remedy: "Set spec.hostKeyPolicy to TrustOnFirstUse or Pinned.",
            rank: Remark,
        }
    }

    condition k0s_running "K0sRunning" {
        tells: "Exists only while the Machine is not healthy and the k0s service on its host fails.",

        K0S_FAILING "K0sFailing" {
            meaning: "The k0s service is not running, or has just crashed; the message has its last error.",
            next: "The controller looks again, at most 15 minutes later, until the Machine is healthy.",
            remedy: "Read the log on the host with `journalctl -u k0sworker` or `journalctl -u \
                     k0scontroller`. Repair the host, or correct the bootstrap config and replace the \
                     Machine.",
        }
    }

    events {
        HOST_RESERVED "HostReserved" {
            meaning: "The RemoteMachine has taken a host from its pool.",
            next: "The controller bootstraps the host.",
            remedy: "",
        }
        OTHER_FAILURE_DOMAIN "OtherFailureDomain" {
            meaning: "The Machine's failure domain has no usable free host, so a host outside it was taken.",
            next: "The controller bootstraps that host, and reports its domain in status.failureDomain.",
            remedy: "Add or free a host in the Machine's domain, then delete the Machine.",
        }
        HOST_RETURNED "HostReturned" {
            meaning: "The host is clean and has returned to its pool.",
            next: "Another RemoteMachine can reserve it as soon as this one is gone.",
            remedy: "",
        }
        HOST_KEY_LEARNED "HostKeyLearned" {
            meaning: "The controller has recorded the SSH host key that the host has shown.",
            next: "It accepts no other key from now on.",
            remedy: "",
        }
        HOST_KEY_FORGOTTEN "HostKeyForgotten" {
            meaning: "The known SSH host key was removed, because an annotation asks for it.",
            next: "The controller records the key that the host shows next.",
            remedy: "",
        }
        RUN_STARTED "RunStarted" {
            meaning: "The bootstrap of the host begins.",
            next: "The condition BootstrapExecSucceeded tells how far it is.",
            remedy: "",
        }
        PROVISIONED "Provisioned" {
            meaning: "The host is bootstrapped.",
            next: "Cluster API waits for the Node with the provider ID in the message.",
            remedy: "",
        }
        ADOPTED "Adopted" {
            meaning: "The host runs k0s already, and counts as provisioned from now on.",
            next: "The controller cleans it when the RemoteMachine is deleted.",
            remedy: "",
        }
        CLEAN_UP_STARTED "CleanUpStarted" {
            meaning: "The RemoteMachine is being deleted, and the clean-up of its host begins.",
            next: "The controller removes its finalizer when the host is clean.",
            remedy: "",
        }
        CLEAN_UP_FAILED "CleanUpFailed" {
            meaning: "The host could not be cleaned, although it was tried many times.",
            next: "The controller tries again every five minutes, and repeats this event about once an hour.",
            remedy: "Make the host reachable, or fix the command that fails on it. To finish the deletion \
                     and leave k0s on the host, set the RemoteMachine's annotation \
                     k0smotron.io/skip-clean-up: \"true\".",
        }
        RELEASED "Released" {
            meaning: "The RemoteMachine is deleted, and nothing has to be done on its host.",
            next: "There is nothing to do.",
            remedy: "",
        }
        HOST_NOT_CLEANED "HostNotCleaned" {
            meaning: "The RemoteMachine is deleted, but its host was not cleaned; the message tells why.",
            next: "If its PooledRemoteMachine has the annotation k0smotron.io/pending-clean-up, the controller wipes the \
                   host as soon as it answers. It leaves other hosts alone.",
            remedy: "To rescue data from a pooled host, remove that annotation first. Clean other hosts before you use \
                     them again, for example with `sh /var/lib/k0smotron/clean-up.sh` as root.",
        }
    }
}

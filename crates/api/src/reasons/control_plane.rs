//! The kind `K0smotronControlPlane`. Most of its conditions repeat those of the `k0smotron.io` Cluster that it creates.

reasons! {
    "K0smotronControlPlane"

    condition available "Available" {
        tells: "Whether the control plane can be used; while it is False, it repeats the reason of the \
                condition that reports the cause, which may be one of the `k0smotron.io` Cluster.",

        AVAILABLE "Available" {
            meaning: "At least one replica is Ready, and the API can be reached.",
            next: "There is nothing to do.",
            remedy: "",
        }
        ADDRESS_NEEDED "AddressNeeded" {
            meaning: "The API can be used, but workers would reach it at the address of one of several management nodes.",
            next: "No worker gets bootstrap data until the address is set.",
            remedy: "Set spec.externalAddress to a name that leads to all nodes, or to that node's address \
                     to accept the risk.",
        }
        CONTROL_PLANE_DOES_NOT_EXIST "ControlPlaneDoesNotExist" {
            meaning: "The `k0smotron.io` Cluster with the pods does not exist yet, or has not reported \
                      anything.",
            next: "The controller creates that Cluster and repeats what it reports.",
            remedy: "",
        }
        WAITING_FOR_CLUSTER "WaitingForCluster" {
            meaning: "No Cluster of Cluster API owns the control plane yet.",
            next: "The controller writes nothing until Cluster API has set the owner.",
            remedy: "Create a Cluster with this control plane in spec.controlPlaneRef.",
        }
        WAITING_FOR_FORMER_HOSTED_CLUSTER "WaitingForFormerHostedCluster" {
            meaning: "A former `k0smotron.io` Cluster of the same name is still being deleted.",
            next: "The controller creates a new one after that.",
            remedy: "If this lasts, read that Cluster's condition Deleting with `kubectl describe kmc NAME`.",
        }
        WAITING_FOR_RESTORE "WaitingForRestore" {
            meaning: "The control plane was restored from a backup, and its `k0smotron.io` Cluster was not.",
            next: "The controller does not create a new Cluster, because that could start with an empty \
                   database.",
            remedy: "Restore the k0smotron.io Cluster from the same backup. To create a new one instead, \
                     remove the annotation k0sproject.io/cluster-id from the Cluster API Cluster.",
        }
        INFRASTRUCTURE_NOT_PROVISIONED "InfrastructureNotProvisioned" {
            meaning: "A replica is Ready, but the infrastructure object that k0smotron manages is not marked as \
                      provisioned, so the Cluster gets no workers.",
            next: "The controller marks it when the API answers or the Cluster is two minutes old, and tries again \
                   after a failure.",
            remedy: "If this lasts, look for a failed write in the condition Reconciled, with `kubectl \
                     describe k0smotroncontrolplane NAME`.",
        }
        APPLY_FAILED "ApplyFailed" {
            meaning: "A `k0smotron.io` Cluster with the name that is needed exists and belongs to somebody \
                      else.",
            next: "The controller leaves that Cluster alone and creates no other.",
            remedy: "Create the Cluster of Cluster API with another name.",
        }
    }

    condition certificates_available "CertificatesAvailable" {
        tells: "Repeats the condition CertificatesAvailable of the `k0smotron.io` Cluster.",

        UNKNOWN "CertificatesAvailableUnknown" {
            meaning: "The `k0smotron.io` Cluster has not reported it yet.",
            next: "The controller repeats the condition as soon as it exists.",
            remedy: "",
        }
    }

    condition etcd_cluster_healthy "EtcdClusterHealthy" {
        tells: "Repeats the condition EtcdHealthy of the `k0smotron.io` Cluster.",

        UNKNOWN "EtcdClusterHealthyUnknown" {
            meaning: "The `k0smotron.io` Cluster has not reported it yet.",
            next: "The controller repeats the condition as soon as it exists.",
            remedy: "",
        }
    }

    condition reconciled "Reconciled" {
        tells: "Repeats the condition Reconciled of the `k0smotron.io` Cluster, which reports errors in the \
                spec, unless this controller has a problem of its own. The reason is Rejected if the \
                workload cluster rejects the k0s configuration.",

        ENDPOINT_REFUSED "EndpointRefused" {
            meaning: "The endpoint in the infrastructure object differs from the API's address, and the \
                      infrastructure provider refuses to change it.",
            next: "The Cluster and new workers get the address of the API, and the controller keeps trying.",
            remedy: "Set spec.externalAddress and the API's port to the endpoint in the infrastructure \
                     object, or create the cluster again with an address that does not change.",
        }
        INFRASTRUCTURE_UNKNOWN "InfrastructureUnknown" {
            meaning: "The infrastructure object of the Cluster cannot be read, so it gets no endpoint.",
            next: "The controller writes to it as soon as it can read it.",
            remedy: "Check that spec.infrastructureRef of the Cluster is right and that its provider is \
                     installed. If access is forbidden, grant the manager the permission that the message \
                     names.",
        }
        UNKNOWN "ReconciledUnknown" {
            meaning: "The `k0smotron.io` Cluster has not reported it yet.",
            next: "The controller repeats the condition as soon as it exists.",
            remedy: "",
        }
    }

    condition rolling_out "RollingOut" {
        tells: "Whether pods still have to restart, because they do not run as the spec asks for.",

        ROLLING_OUT "RollingOut" {
            meaning: "Some pods do not run as the spec asks for; the message tells how many, or why the \
                      rollout has stopped.",
            next: "One pod restarts at a time, unless the rollout has stopped.",
            remedy: "If the rollout has stopped, follow \"A rollout is stuck\" in docs/recover/troubleshooting.md.",
        }
        NOT_ROLLING_OUT "NotRollingOut" {
            meaning: "No pod has to restart.",
            next: "There is nothing to do.",
            remedy: "",
        }
    }

    condition scaling_up "ScalingUp" {
        tells: "Whether there are fewer pods than needed.",

        SCALING_UP "ScalingUp" {
            meaning: "There are fewer pods than needed, because some are new or restart.",
            next: "Kubernetes creates the missing pods one after the other.",
            remedy: "",
        }
        NOT_SCALING_UP "NotScalingUp" {
            meaning: "No pod is missing.",
            next: "There is nothing to do.",
            remedy: "",
        }
    }

    condition scaling_down "ScalingDown" {
        tells: "Whether there are more pods than needed.",

        SCALING_DOWN "ScalingDown" {
            meaning: "There are more pods than needed.",
            next: "Kubernetes deletes the surplus pods one after the other.",
            remedy: "",
        }
        NOT_SCALING_DOWN "NotScalingDown" {
            meaning: "There are no surplus pods.",
            next: "There is nothing to do.",
            remedy: "",
        }
    }

    condition deleting "Deleting" {
        tells: "Whether the control plane is being deleted.",

        NOT_DELETING "NotDeleting" {
            meaning: "The control plane is not being deleted.",
            next: "There is nothing to do.",
            remedy: "",
        }
        WAITING_FOR_WORKERS_DELETION "WaitingForWorkersDeletion" {
            meaning: "The Cluster still has worker Machines or MachinePools, which cannot be drained without \
                      a control plane.",
            next: "The controller waits until they are deleted.",
            remedy: "Delete the workers, or the whole Cluster. To continue without draining them, set the \
                     annotation k0smotron.io/delete-without-workers: \"true\" on the control plane.",
        }
        DELETE_HOSTED "DeleteHosted" {
            meaning: "The `k0smotron.io` Cluster with the pods has to be deleted.",
            next: "The controller deletes it, and tries again if that fails.",
            remedy: "",
        }
        WAITING_FOR_HOSTED_CLUSTER_DELETION "WaitingForHostedClusterDeletion" {
            meaning: "The `k0smotron.io` Cluster with the pods is being deleted.",
            next: "The controller removes its finalizer after that.",
            remedy: "If this lasts, read that Cluster's condition Deleting with `kubectl describe kmc NAME`.",
        }
        REMOVE_FINALIZER "RemoveFinalizer" {
            meaning: "Nothing of the control plane is left.",
            next: "The controller removes its finalizer.",
            remedy: "",
        }
    }

    condition restoring "Restoring" {
        tells: "Repeats that condition of the k0smotron.io Cluster.",

        UNKNOWN "Unknown" {
            meaning: "The k0smotron.io Cluster has not observed the current spec yet.",
            next: "The condition follows in a moment.",
            remedy: "",
        }
    }

    condition ready_to_move "ReadyToMove" {
        tells: "Repeats that condition of the k0smotron.io Cluster, and adds what the workers need.",

        UNKNOWN "Unknown" {
            meaning: "The k0smotron.io Cluster has not observed the current spec yet.",
            next: "The condition follows in a moment.",
            remedy: "",
        }
    }

    events {
        DELETING_HOSTED_CLUSTER "DeletingHostedCluster" {
            meaning: "The controller deletes the `k0smotron.io` Cluster with the pods.",
            next: "It removes its finalizer when that Cluster is gone.",
            remedy: "",
        }
        RANGES_KEPT "RangesKept" {
            meaning: "The pod or Service ranges in the Cluster's spec.clusterNetwork differ from those that \
                      the running cluster uses.",
            next: "The cluster keeps its current ranges, and the rest of the spec is applied.",
            remedy: "Set spec.clusterNetwork of the Cluster to the running ranges, which the message lists.",
        }
        RANGE_NOT_USED "RangeNotUsed" {
            meaning: "The Cluster has a pod or Service range that k0s cannot use.",
            next: "The cluster runs without that range.",
            remedy: "Remove that range from spec.clusterNetwork, or create the Cluster with one IPv4 and one \
                     IPv6 range for both pods and Services.",
        }
        ADDRESS_IN_RANGE "AddressInRange" {
            meaning: "The endpoint has an address inside the pod or Service range.",
            next: "No operation is blocked, but nodes may lose their route to that address.",
            remedy: "Use an address outside those ranges, or create the Cluster with other ranges in \
                     spec.clusterNetwork.",
        }
        REPLICAS_RESTORED "ReplicasRestored" {
            meaning: "Somebody has scaled the `k0smotron.io` Cluster, but the K0smotronControlPlane owns \
                      that number.",
            next: "The controller sets it back.",
            remedy: "Make the K0smotronControlPlane the target of the autoscaler.",
        }
        ENDPOINT_CHANGED "EndpointChanged" {
            meaning: "The API has a new address.",
            next: "The controller writes it to the Cluster and to its infrastructure object.",
            remedy: "",
        }
        INTERNAL_ERROR "InternalError" {
            meaning: "The controller could not build an object, which is a defect of k0smotron.",
            next: "It goes on without that object.",
            remedy: "Report the bug, with this event and the output of `kubectl k0smotron support-bundle \
                     NAME`.",
        }
    }
}

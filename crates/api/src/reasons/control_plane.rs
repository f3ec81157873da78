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
            remedy: "If that takes long, look for the cause in the condition Deleting of that Cluster.",
        }
        WAITING_FOR_RESTORE "WaitingForRestore" {
            meaning: "The control plane was restored from a backup, and its `k0smotron.io` Cluster was not.",
            next: "The controller creates no new one, which could start empty.",
            remedy: "Restore that Cluster, or remove the annotation that the message names.",
        }
        INFRASTRUCTURE_NOT_PROVISIONED "InfrastructureNotProvisioned" {
            meaning: "A replica is Ready, but the infrastructure object that k0smotron manages is not marked as \
                      provisioned, so the Cluster gets no workers.",
            next: "The controller marks it when the API answers or the Cluster is two minutes old, and tries again \
                   after a failure.",
            remedy: "If the condition Reconciled names a cause, remove it.",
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
            meaning: "The infrastructure object has another endpoint than the API, and its provider refuses \
                      to change it.",
            next: "The Cluster and new workers get the address of the API, and the controller keeps trying.",
            remedy: "Give the API the address that the infrastructure object has, or create the cluster \
                     again with an address that stays.",
        }
        INFRASTRUCTURE_UNKNOWN "InfrastructureUnknown" {
            meaning: "The infrastructure object of the Cluster cannot be read, so it gets no endpoint.",
            next: "The controller writes to it as soon as it can read it.",
            remedy: "Install its provider, correct spec.infrastructureRef of the Cluster, or grant the \
                     permission that the message names.",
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
            remedy: "If it has stopped, remove the cause that the message names.",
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
            remedy: "Delete them, or set the annotation k0smotron.io/delete-without-workers: \"true\" on the \
                     control plane.",
        }
        DELETE_HOSTED "DeleteHosted" {
            meaning: "The `k0smotron.io` Cluster with the pods has to be deleted.",
            next: "The controller deletes it, and tries again if that fails.",
            remedy: "",
        }
        WAITING_FOR_HOSTED_CLUSTER_DELETION "WaitingForHostedClusterDeletion" {
            meaning: "The `k0smotron.io` Cluster with the pods is being deleted.",
            next: "The controller removes its finalizer after that.",
            remedy: "If that takes long, look for the cause in the condition Deleting of that Cluster.",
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
            meaning: "The Cluster has other pod or Service ranges than the running cluster.",
            next: "The running ranges stay, and the rest of the spec is followed.",
            remedy: "Put the ranges from the message into spec.clusterNetwork of the Cluster.",
        }
        RANGE_NOT_USED "RangeNotUsed" {
            meaning: "The Cluster has a pod or Service range that k0s cannot take.",
            next: "The cluster runs without that range.",
            remedy: "Remove it, or create the Cluster with one IPv4 and one IPv6 range for both pods and Services.",
        }
        ADDRESS_IN_RANGE "AddressInRange" {
            meaning: "The endpoint has an address inside the pod or Service range.",
            next: "Nothing is held back, but nodes may lose their route to that address.",
            remedy: "Use another address, or create the Cluster with other ranges.",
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
            remedy: "Report the defect together with the message.",
        }
    }
}

//! The kind `Machine` of Cluster API, on which some conditions are ours.

reasons! {
    "Machine"

    condition node_linked "NodeLinked" {
        tells: "Whether the Machine is linked to its Node; it is set only if there was a problem.",

        LINKED "Linked" {
            meaning: "The Machine has its Node.",
            next: "There is nothing to do.",
            remedy: "",
        }
        AMBIGUOUS_NODE "AmbiguousNode" {
            meaning: "Several Nodes match the Machine equally well.",
            next: "The manager changes none of those Nodes until one is the best match.",
            remedy: "Add the label k0smotron.io/machine-name with the name of the Machine to the right Node.",
        }
        PROVIDER_ID_MISMATCH "ProviderIDMismatch" {
            meaning: "The Node that matches the Machine has a different provider ID.",
            next: "The manager leaves the Node as it is, because a provider ID cannot be changed.",
            remedy: "If the Node belongs to this Machine, delete the Node and restart its kubelet.",
        }
    }

    condition up_to_date "UpToDate" {
        tells: "Whether a Machine of a K0sControlPlane was made from its present spec.",

        UP_TO_DATE "UpToDate" {
            meaning: "The Machine was created from the current spec, or has no record of its spec.",
            next: "There is nothing to do.",
            remedy: "",
        }
        NOT_UP_TO_DATE "NotUpToDate" {
            meaning: "The Machine differs from the control plane's current spec.",
            next: "The manager replaces or updates the Machine. The control plane's conditions show the \
                   progress.",
            remedy: "",
            rank: Remark,
        }
    }

    condition api_server_healthy "APIServerHealthy" {
        tells: "Whether k0s runs on a Machine of a K0sControlPlane; EtcdMemberHealthy says the same if it \
                runs etcd.",

        HEALTHY "Healthy" {
            meaning: "The Machine's controller has joined and renews its lease. If the Machine is being \
                      deleted, the message says what the deletion waits for.",
            next: "There is nothing to do.",
            remedy: "",
        }
        JOINING "Joining" {
            meaning: "The Machine's controller has not joined the cluster yet.",
            next: "The manager waits.",
            remedy: "",
        }
        NOT_HEALTHY "NotHealthy" {
            meaning: "The Machine's controller has stopped renewing its lease, so k0s or its host is \
                      probably down.",
            next: "The manager waits.",
            remedy: "Repair the controller's host, where `journalctl -u k0scontroller` shows why k0s fails. \
                     To replace the controller instead, run `kubectl delete machine NAME`.",
            rank: Failure,
        }
        LEAVING "Leaving" {
            meaning: "The Machine's controller is leaving the cluster, or has left it.",
            next: "If the Machine is being deleted, the manager then lets Cluster API delete its host.",
            remedy: "",
        }
        CONNECTION_DOWN "ConnectionDown" {
            meaning: "The controller's health is unknown, because the workload cluster's API does not answer.",
            next: "The manager keeps trying.",
            remedy: "Check that the load balancer of the Cluster's spec.controlPlaneEndpoint leads to the \
                     controllers, and that k0s is running on their hosts.",
            rank: Outage,
        }
    }

    condition scheduler_healthy "SchedulerHealthy" {
        tells: "Whether the scheduler runs on a Machine of a K0sControlPlane that the manager can reach; \
                ControllerManagerHealthy says the same of the controller manager.",

        HEALTHY "Healthy" {
            meaning: "The component is running.",
            next: "There is nothing to do.",
            remedy: "",
        }
        NOT_HEALTHY "NotHealthy" {
            meaning: "The component does not start, or keeps exiting.",
            next: "The manager does not replace the Machine for this.",
            remedy: "Read the component's error with `journalctl -u k0scontroller` on the host, and correct \
                     its settings in spec.k0sConfigSpec of the K0sControlPlane.",
            rank: Failure,
        }
    }

    condition owner_remediated "OwnerRemediated" {
        tells: "What a K0sControlPlane does about a Machine that has failed its MachineHealthCheck.",

        REMEDIATION_DEFERRED "RemediationDeferred" {
            meaning: "The unhealthy Machine cannot be replaced yet, for the reason in the message.",
            next: "The manager replaces the Machine later.",
            remedy: "",
        }
        CANNOT_BE_REMEDIATED "CannotBeRemediated" {
            meaning: "The Machine is not replaced, because it is the only controller, or too many \
                      replacements have failed.",
            next: "The manager leaves the Machine as it is.",
            remedy: "If it is the only controller, repair its host or raise spec.replicas of the \
                     K0sControlPlane. If replacements have failed, fix the error that `journalctl -u \
                     k0scontroller` shows on the host, and then delete the Machine.",
        }
        MACHINE_DELETING "MachineDeleting" {
            meaning: "The unhealthy Machine is being deleted.",
            next: "The manager creates its replacement.",
            remedy: "",
        }
    }

    events {
        DRAIN_SKIPPED "DrainSkipped" {
            meaning: "The Machine is being deleted, and its Node has been unreachable for ten minutes.",
            next: "Cluster API deletes the host and the Node without evicting its pods.",
            remedy: "",
        }
        NODE_LINKED "NodeLinked" {
            meaning: "The Node of the Machine gets its provider ID or its label.",
            next: "Cluster API finds the Node by the provider ID.",
            remedy: "",
        }
    }
}

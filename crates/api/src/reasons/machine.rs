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
            meaning: "Several Nodes fit the Machine equally well.",
            next: "The controller changes none of them until one fits best.",
            remedy: "Add the label k0smotron.io/machine-name with the name of the Machine to the right Node.",
        }
        PROVIDER_ID_MISMATCH "ProviderIDMismatch" {
            meaning: "The Node that fits the Machine has another provider ID.",
            next: "The controller leaves the Node as it is, because a provider ID cannot be changed.",
            remedy: "If the Node belongs to this Machine, delete the Node and restart its kubelet.",
        }
    }

    condition up_to_date "UpToDate" {
        tells: "Whether a Machine of a K0sControlPlane was made from its present spec.",

        UP_TO_DATE "UpToDate" {
            meaning: "It was, or has no record of its spec.",
            next: "There is nothing to do.",
            remedy: "",
        }
        NOT_UP_TO_DATE "NotUpToDate" {
            meaning: "The message tells how it differs.",
            next: "The controller replaces or updates it, as the conditions of the control plane say.",
            remedy: "",
        }
    }

    condition api_server_healthy "APIServerHealthy" {
        tells: "Whether k0s runs on a Machine of a K0sControlPlane; EtcdMemberHealthy says the same if it \
                runs etcd.",

        HEALTHY "Healthy" {
            meaning: "It has joined and renews its lease; the message tells why a deleted Machine is held.",
            next: "There is nothing to do.",
            remedy: "",
        }
        JOINING "Joining" {
            meaning: "It has not joined yet.",
            next: "The controller waits.",
            remedy: "",
        }
        NOT_HEALTHY "NotHealthy" {
            meaning: "It does not renew its lease.",
            next: "The controller waits.",
            remedy: "Repair its host, or delete the Machine.",
        }
        LEAVING "Leaving" {
            meaning: "It is leaving or has left.",
            next: "The controller releases the Machine if that is deleted.",
            remedy: "",
        }
        CONNECTION_DOWN "ConnectionDown" {
            meaning: "Its cluster does not answer.",
            next: "The controller keeps trying.",
            remedy: "Check the load balancer and the hosts.",
        }
    }

    condition scheduler_healthy "SchedulerHealthy" {
        tells: "Whether the scheduler runs on a Machine of a K0sControlPlane that the manager can reach; \
                ControllerManagerHealthy says the same of the controller manager.",

        HEALTHY "Healthy" {
            meaning: "It runs.",
            next: "There is nothing to do.",
            remedy: "",
        }
        NOT_HEALTHY "NotHealthy" {
            meaning: "It does not start, or keeps exiting.",
            next: "The controller does not replace the Machine for this.",
            remedy: "Follow the condition ControlPlaneComponentsHealthy of the control plane.",
        }
    }

    condition owner_remediated "OwnerRemediated" {
        tells: "What a K0sControlPlane does about a Machine that has failed its MachineHealthCheck.",

        REMEDIATION_DEFERRED "RemediationDeferred" {
            meaning: "It cannot be replaced now; the message tells why.",
            next: "The controller replaces it later.",
            remedy: "",
        }
        CANNOT_BE_REMEDIATED "CannotBeRemediated" {
            meaning: "It is the only controller, or too many replacements have failed.",
            next: "The controller leaves it as it is.",
            remedy: "Correct the cause, and delete the Machine.",
        }
        MACHINE_DELETING "MachineDeleting" {
            meaning: "It is being deleted.",
            next: "The controller creates its replacement.",
            remedy: "",
        }
    }

    events {
        NODE_LINKED "NodeLinked" {
            meaning: "The Node of the Machine gets its provider ID or its label.",
            next: "Cluster API finds the Node by the provider ID.",
            remedy: "",
        }
    }
}

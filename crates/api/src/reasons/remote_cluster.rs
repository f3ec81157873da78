//! The kind `RemoteCluster`.

reasons! {
    "RemoteCluster"

    condition ready "Ready" {
        tells: "Whether the infrastructure is provisioned. The hosts exist already, so there is nothing to create.",

        READY "Ready" {
            meaning: "The infrastructure is provisioned.",
            next: "There is nothing to do.",
            remedy: "",
        }
        WAITING_FOR_API "WaitingForAPI" {
            meaning: "The hosted control plane is new, and its API has not answered yet. If Cluster API tried to \
                      connect now, it would not try again for 30 seconds.",
            next: "The controller waits for the answer, at most until the Cluster is two minutes old.",
            remedy: "",
        }
    }

    condition endpoint_set "EndpointSet" {
        tells: "Whether the address of a control plane on machines is known.",

        ENDPOINT_SET "EndpointSet" {
            meaning: "The address is known.",
            next: "There is nothing to do.",
            remedy: "",
        }
        ENDPOINT_IGNORED "EndpointIgnored" {
            meaning: "The Cluster has another address, because Cluster API copies this one only once.",
            next: "The Cluster's address is used.",
            remedy: "Give both objects the same spec.controlPlaneEndpoint.",
        }
        ENDPOINT_MISSING "EndpointMissing" {
            meaning: "The address is not known, and nothing but the user can set it.",
            next: "The controller waits for it.",
            remedy: "Set spec.controlPlaneEndpoint of the RemoteCluster or of the Cluster.",
        }
    }

    events {
        ADDRESS_IN_RANGE "AddressInRange" {
            meaning: "A host has an address inside the pod or Service range.",
            next: "Nothing is held back, but nodes may lose their route to that address.",
            remedy: "Use another address, or create the Cluster with other ranges.",
        }
    }
}

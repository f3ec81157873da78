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
            meaning: "The Cluster's spec.controlPlaneEndpoint differs from the RemoteCluster's, because \
                      Cluster API copies that field only once.",
            next: "The Cluster's address is used.",
            remedy: "Give the Cluster and the RemoteCluster the same spec.controlPlaneEndpoint. To change \
                     the address of a running cluster, follow \"Moving to another endpoint\" in \
                     docs/machines/networking.md.",
        }
        ENDPOINT_MISSING "EndpointMissing" {
            meaning: "The control plane's address is not set, and k0smotron cannot choose one.",
            next: "The controller waits for it.",
            remedy: "Set spec.controlPlaneEndpoint of the RemoteCluster or of the Cluster.",
        }
    }

    events {
        ADDRESS_IN_RANGE "AddressInRange" {
            meaning: "A host has an address inside the pod or Service range.",
            next: "No operation is blocked, but nodes may lose their route to that address.",
            remedy: "Use an address outside those ranges, or create the Cluster with other ranges in \
                     spec.clusterNetwork.",
        }
    }
}

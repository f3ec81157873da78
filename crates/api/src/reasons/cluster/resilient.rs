//! The condition `Resilient`.

condition! {
    "Resilient"
    tells: "Present only while the cluster depends on one of several nodes or zones, or on deleted PVCs; a K0smotronControlPlane repeats it.",

    NODE_ADDRESS "NodeAddress" {
        meaning: "Workers reach the API at the address of one node.",
        next: "When that node is replaced, all workers must join again.",
        remedy: "Set spec.externalAddress to a name that leads to all nodes, or use a load balancer.",
        rank: Remark,
    }
    ADDRESS_NEEDED "AddressNeeded" {
        meaning: "Workers of this new cluster would reach the API at the address of one of several nodes.",
        next: "The cluster runs, but no worker gets a token or bootstrap data.",
        remedy: "Set spec.externalAddress to a name that leads to all nodes, or to that node's address \
                 to accept the risk.",
    }
    DRAIN_BLOCKED "DrainBlocked" {
        meaning: "The only copy of the data is on a node that is cordoned, and cannot move by itself.",
        next: "A PodDisruptionBudget refuses the eviction of its pod.",
        remedy: "Take one of the ways in the message; docs/hosted/availability.md#draining-and-upgrading-management-nodes explains them.",
    }
    QUORUM_IN_ONE_PLACE "QuorumInOnePlace" {
        meaning: "The database loses its quorum if one node or zone fails.",
        next: "The controller does not move members by itself.",
        remedy: "Delete the pod of one member on that node or in that zone, so that it is scheduled \
                 elsewhere. If its volume cannot follow, replace the member, as docs/hosted/storage.md#etcd \
                 describes.",
        rank: Remark,
    }
    VOLUMES_DELETED "VolumesDeleted" {
        meaning: "PVCs of the database have been deleted, and Kubernetes keeps them only as long as \
                  their pods exist.",
        next: "When those pods end, the cluster loses its data or its quorum, unless a majority of the \
               members has intact PVCs.",
        remedy: "Do not delete a pod or drain a node yet. Follow \"PVCs were deleted while their pods \
                 run\" in docs/recover/README.md.",
    }
}

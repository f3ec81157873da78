//! The condition `NodesAvailable`.

condition! {
    "NodesAvailable"
    tells: "Present only while a pod or its volume is on a node that is down; a K0smotronControlPlane repeats it.",

    NODE_DOWN "NodeDown" {
        meaning: "A control plane or etcd pod is on a node that is not Ready.",
        next: "A pod without data moves to another node. A pod that holds data waits for its node.",
        remedy: "Bring the node back. If it is lost, power it off and delete the Node. Read \"A node is \
                 down\" in docs/hosted/availability.md first, because that can erase data.",
    }
    MOST_NODES_DOWN "MostNodesDown" {
        meaning: "Most nodes are not Ready, which points to the network or the API server.",
        next: "No pod is moved until at least half of the nodes are Ready.",
        remedy: "Repair the network or the API server of the management cluster. If nodes are lost for \
                 good, power them off and delete their Nodes. Read \"A node is down\" in \
                 docs/hosted/availability.md first, because that can erase data.",
    }
    VOLUME_STRANDED "VolumeStranded" {
        meaning: "The volume of an etcd member is tied to a node that is gone or being drained.",
        next: "The member is replaced if the others have a quorum.",
        remedy: "If the other members have no quorum, bring the node back with its disk, or restore a \
                 Snapshot. See \"Replacing nodes\" in docs/hosted/availability.md.",
    }
}

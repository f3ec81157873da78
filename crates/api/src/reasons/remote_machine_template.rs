//! The kind `RemoteMachineTemplate`.

reasons! {
    "RemoteMachineTemplate"

    events {
        CAPACITY_UNKNOWN "CapacityUnknown" {
            meaning: "Only some hosts of the pool have spec.capacity, or their spec.nodeInfo differs.",
            next: "The status stays empty, so the autoscaler cannot start from zero without annotations.",
            remedy: "Complete the PooledRemoteMachine that the message names, or move it to another pool.",
        }
    }
}

//! The kind `RemoteMachineTemplate`.

reasons! {
    "RemoteMachineTemplate"

    events {
        CAPACITY_UNKNOWN "CapacityUnknown" {
            meaning: "Only some hosts of the pool have spec.capacity, or their spec.nodeInfo differs.",
            next: "The status stays empty, so the autoscaler cannot start from zero without annotations.",
            remedy: "Set spec.capacity on every PooledRemoteMachine of the pool, with the same \
                     spec.nodeInfo, or move the hosts that differ to another pool.",
        }
    }
}

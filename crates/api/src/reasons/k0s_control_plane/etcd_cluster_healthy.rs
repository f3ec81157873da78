//! The condition `EtcdClusterHealthy`.

condition! {
    "EtcdClusterHealthy"
    tells: "Whether all members of etcd work; it is absent with other storages.",

    HEALTHY "Healthy" {
        meaning: "All etcd members are healthy.",
        next: "There is nothing to do.",
        remedy: "",
    }
    NOT_HEALTHY "NotHealthy" {
        meaning: "An etcd member is unhealthy, but etcd would survive another failure.",
        next: "The manager waits.",
        remedy: "Repair the controller's host, where `journalctl -u k0scontroller` shows why k0s fails. \
                 To replace the controller instead, run `kubectl delete machine NAME`.",
        rank: Failure,
    }
    QUORUM_AT_RISK "QuorumAtRisk" {
        meaning: "An etcd member is unhealthy, and another failure would cost etcd its quorum.",
        next: "The manager waits.",
        remedy: "Repair the controller's host, where `journalctl -u k0scontroller` shows why k0s fails. \
                 To replace the controller instead, run `kubectl delete machine NAME`.",
        rank: Failure,
    }
    QUORUM_LOST "QuorumLost" {
        meaning: "Too few etcd members are running for a quorum, so the API is down.",
        next: "The manager neither creates nor deletes Machines.",
        remedy: "Start the lost hosts again. If they are gone for good, follow \"Lost quorum\" in \
                 docs/recover/controllers.md.",
        rank: Failure,
    }
    LEARNER_PRESENT "LearnerPresent" {
        meaning: "All etcd members are healthy, and another one is joining.",
        next: "The manager continues when the join is complete.",
        remedy: "",
    }
    MEMBER_WITHOUT_MACHINE "MemberWithoutMachine" {
        meaning: "An etcd member has no Machine, or its Machine is being deleted.",
        next: "The manager creates no Machine until that member is removed or has its Machine again.",
        remedy: "If the management cluster was restored from a backup, restore that Machine too. \
                 Otherwise, remove the member by setting spec.leave of its EtcdMember to true in the \
                 workload cluster.",
    }
    DANGLING_MEMBER_SUSPECTED "DanglingMemberSuspected" {
        meaning: "A failed join may have left a member, which counts for the quorum or blocks further joins.",
        next: "The manager removes such a member if it can reach port 2380 of the controllers.",
        remedy: "Run `k0s etcd member-list` on a healthy controller, and remove any member that belongs \
                 to no controller. See \"Failed joins\" in docs/recover/controllers.md.",
        rank: Failure,
    }
    CONNECTION_DOWN "ConnectionDown" {
        meaning: "The manager cannot read the list of etcd members, because the workload cluster's API \
                  does not answer.",
        next: "The manager keeps trying.",
        remedy: "Check that the load balancer of the Cluster's spec.controlPlaneEndpoint leads to the \
                 controllers, and that k0s is running on their hosts.",
        rank: Outage,
    }
}

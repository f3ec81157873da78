//! The condition `EtcdHealthy`.

condition! {
    "EtcdHealthy"
    tells: "Whether all members of etcd are Ready.",

    ALL_MEMBERS_HEALTHY "AllMembersHealthy" {
        meaning: "All members are Ready.",
        next: "There is nothing to do.",
        remedy: "",
    }
    SCALING "Scaling" {
        meaning: "The first members are starting, or their number is changing.",
        next: "The controller adds or removes one member at a time, and only while enough others are \
               Ready.",
        remedy: "",
    }
    HIBERNATED "Hibernated" {
        meaning: "The cluster is hibernated, so no member runs.",
        next: "The controller starts the pods when spec.hibernate is false again.",
        remedy: "",
        rank: Cause,
    }
    RESTARTING "Restarting" {
        meaning: "The pod of one member is being replaced, and shows no error.",
        next: "If it is not Ready after 90 seconds, the reason becomes MemberNotReady or QuorumLost.",
        remedy: "",
    }
    INSPECTING "Inspecting" {
        meaning: "The members of etcd are not recorded yet, as after a take-over or on reused PVCs.",
        next: "If no member answers within 90 seconds, the reason becomes MembershipUnknown.",
        remedy: "",
    }
    POD_REFUSED "PodRefused" {
        meaning: "Pod Security, a quota or a policy refuses the etcd pods, so etcd is down. Its volumes are intact.",
        next: "The StatefulSet tries again, at growing intervals.",
        remedy: "Allow the etcd pods in the namespace's Pod Security level, quota or admission policy. \
                 If a quota requires requests or limits, set spec.storage.etcd.resources.",
    }
    MEMBER_NOT_READY "MemberNotReady" {
        meaning: "An etcd member is not Ready. The other members have a quorum, so etcd still works.",
        next: "The controller waits for the member, and replaces it if its PVC is gone.",
        remedy: "Find out why the member is down with `kubectl describe pod POD` and `kubectl logs POD \
                 -c etcd`. Replace the member only if its volume is lost, as docs/hosted/storage.md#etcd describes.",
        rank: Failure,
    }
    QUORUM_LOST "QuorumLost" {
        meaning: "Too few members are Ready, so etcd accepts no writes.",
        next: "The controller changes nothing in etcd until enough members are Ready.",
        remedy: "Get the etcd pods running again, and do not delete their PVCs. If their volumes are \
                 lost, restart etcd from a surviving member with `kubectl k0smotron recover`, or restore \
                 a backup. See docs/recover/README.md.",
        rank: Failure,
    }
    RECOVERING "Recovering" {
        meaning: "The quorum is lost, and etcd restarts from one member, as a user has asked.",
        next: "When the API works again, the controller deletes the other members' PVCs, and adds new \
               members.",
        remedy: "",
        rank: Cause,
    }
    MEMBERSHIP_UNKNOWN "MembershipUnknown" {
        meaning: "The controller cannot tell which members etcd has. Either etcd has data, but no member \
                  is recorded and none answers, or etcd no longer lists members that the controller did \
                  not remove.",
        next: "The controller changes nothing in etcd until it knows which volumes hold the current data.",
        remedy: "Find out why the etcd pods are not Ready with `kubectl describe pod POD` and `kubectl \
                 logs POD -c etcd`. If you have restored etcd on purpose, delete the PVCs that the \
                 message names.",
        rank: Failure,
    }
}

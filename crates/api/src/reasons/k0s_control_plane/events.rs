//! Events that do not repeat a condition.

constants! {
    DELETED_WITHOUT_SNAPSHOT "DeletedWithoutSnapshot" {
        meaning: "The Snapshot before the deletion was not taken, because the database could not be read any more, \
                  or because the attempts have failed and spec.backup.before is not set.",
        next: "The deletion finishes, and earlier Snapshots are kept.",
        remedy: "Check BackupReady before you delete a cluster. With Deletion in spec.backup.before, a \
                 deletion waits however often its Snapshot fails.",
    }
    MACHINE_CREATED "MachineCreated" {
        meaning: "The manager has created a Machine.",
        next: "It waits until the Machine's controller has joined.",
        remedy: "",
    }
    ADOPTION_REPORT "AdoptionReport" {
        meaning: "The message tells what the adoption means for a Machine or for the cluster.",
        next: "The condition Reconciled tells whether the adoption goes ahead.",
        remedy: "Before you replace an adopted controller, read the report and \"Update and replace \
                 controllers\" in docs/machines/adoption.md.",
    }
    CONTENT_NOT_WATCHED "ContentNotWatched" {
        meaning: "A Secret, ConfigMap or key in k0sConfigSpec is missing, or lacks the cluster label.",
        next: "The manager treats its content as unchanged.",
        remedy: "Create the Secret, ConfigMap or key, and set the object's label \
                 cluster.x-k8s.io/cluster-name to the Cluster's name.",
    }
    MACHINE_JOINED "MachineJoined" {
        meaning: "The controller of a Machine has joined.",
        next: "The next one may follow.",
        remedy: "",
    }
    MACHINE_DELETED "MachineDeleted" {
        meaning: "The manager has deleted Machines.",
        next: "Cluster API drains and removes them.",
        remedy: "",
    }
    LEAVE_REQUESTED "LeaveRequested" {
        meaning: "A member was asked to leave etcd.",
        next: "The manager waits until the member has left.",
        remedy: "",
    }
    LEAVE_WITHDRAWN "LeaveWithdrawn" {
        meaning: "A request to leave etcd has become unsafe and was withdrawn.",
        next: "The manager repeats it when it is safe.",
        remedy: "",
    }
    MACHINE_RELEASED "MachineReleased" {
        meaning: "The pre-terminate hook of a Machine was removed.",
        next: "Cluster API deletes its host.",
        remedy: "",
    }
    CERTIFICATES_EXPIRING "CertificatesExpiring" {
        meaning: "The certificates that k0s issued on a controller expire soon.",
        next: "The controllers are restarted or replaced in turn, unless the message says why not.",
        remedy: "If the condition CertificatesRenewed is False, follow its remedy.",
    }
    RESTART_STARTED "RestartStarted" {
        meaning: "The manager has begun the restart of one controller, by autopilot or over SSH.",
        next: "Its k0s reads its configuration and issues new certificates when it starts.",
        remedy: "",
    }
    KEYS_IN_USER_DATA "KeysInUserData" {
        meaning: "The user data of a controller has the key of a CA. Whoever can read it in the infrastructure \
                  provider's API, or from a pod in the host's network, can become an administrator of the cluster.",
        next: "The keys stay there as long as the Machine exists.",
        remedy: "Set spec.rollout.replaceFirstMachine to true, and spec.rollout.after to the current time. If the \
                 Machines cannot be replaced, restrict who may read their user data.",
    }
    TEMPORARY_COPY_LEFT "TemporaryCopyLeft" {
        meaning: "The encrypted copy that a restore stores for the first controller could not be deleted.",
        next: "The manager does not try again.",
        remedy: "Delete the file ending in .copy beside the Snapshot's file, if there is one.",
    }
    UPDATE_STARTED "UpdateStarted" {
        meaning: "The manager has created an autopilot Plan.",
        next: "Autopilot updates one controller after the other.",
        remedy: "",
    }
    UPDATE_WARNING "UpdateWarning" {
        meaning: "The new version may not work with old kubelets, drop-ins or etcd data, or needs the Internet.",
        next: "The manager follows the spec.",
        remedy: "Check the warning against docs/operate/upgrade-clusters.md. To hold the rollout meanwhile, set \
                 the annotation k0smotron.io/pause-rollout.",
    }
    UPDATE_CANCELLED "UpdateCancelled" {
        meaning: "The manager has deleted its autopilot Plan.",
        next: "A controller that has begun its update completes it.",
        remedy: "",
    }
    MACHINE_UPDATED "MachineUpdated" {
        meaning: "A controller runs the new version.",
        next: "The next one follows.",
        remedy: "",
    }
    CREATES_FIRST "CreatesFirst" {
        meaning: "Fewer than three controllers cannot spare one, so RecreateDeleteFirst acts like Recreate.",
        next: "The manager creates each replacement first.",
        remedy: "Provide a spare host for the replacement, or set spec.replicas to 3.",
    }
    HEALTH_CHECK_MISMATCH "HealthCheckMismatch" {
        meaning: "A MachineHealthCheck selects by a value of the control-plane label that the Machines do not have.",
        next: "The Machines keep their label.",
        remedy: "Make the MachineHealthCheck select the label cluster.x-k8s.io/control-plane with the \
                 operator Exists, or set the label's value in spec.machineTemplate.metadata.labels.",
    }
    RANGE_NOT_USED "RangeNotUsed" {
        meaning: "The Cluster has a pod or Service range that k0s cannot use.",
        next: "The cluster runs without that range.",
        remedy: "Remove that range from spec.clusterNetwork, or create the Cluster with one IPv4 and one \
                 IPv6 range for both pods and Services.",
    }
    ADDRESS_IN_RANGE "AddressInRange" {
        meaning: "The endpoint or a controller has an address inside the pod or Service range.",
        next: "No operation is blocked, but nodes may lose their route to that address.",
        remedy: "Use an address outside those ranges, or create the Cluster with other ranges in \
                 spec.clusterNetwork.",
    }
    ENDPOINT_PORT_MISMATCH "EndpointPortMismatch" {
        meaning: "Pods are sent to a load balancer port that differs from the port of the endpoint.",
        next: "Pods reach the API only if that port is forwarded too.",
        remedy: "Forward that port on the load balancer too. Alternatively, set \
                 spec.k0sConfigSpec.k0s.spec.api.externalAddress to the endpoint's host and port, and \
                 replace the Machines with spec.rollout.after.",
    }
    CONFIG_WARNING "ConfigWarning" {
        meaning: "A setting in the k0s configuration has no effect, or could not be checked.",
        next: "The manager follows the spec.",
        remedy: "Correct or remove those settings in spec.k0sConfigSpec.k0s. See \"Warnings\" in \
                 docs/reference/limits.md#checks-of-the-k0s-configuration.",
    }
    HEALTH_PATHS_CLOSING "HealthPathsClosing" {
        meaning: "Existing controllers answer health checks without credentials, and new ones will not.",
        next: "A load balancer with HTTPS checks will not use the new ones.",
        remedy: "Switch the load balancer to TCP checks, or allow the health paths in your own \
                 authentication settings. See \"Health paths\" in docs/machines/networking.md.",
    }
    TAKEN_OVER "TakenOver" {
        meaning: "The Machines of the Go implementation were taken over as they are.",
        next: "Later changes to the spec replace them.",
        remedy: "",
    }
    PENDING_CHANGE "PendingChange" {
        meaning: "A Machine that was taken over was created from a different k0sConfigSpec.",
        next: "It counts as up to date, so that the take-over replaces nothing.",
        remedy: "To replace the Machine, set spec.rollout.after to the current time.",
    }
    TUNNEL_CHOSEN "TunnelChosen" {
        meaning: "Only the tunnel answers, so the kubeconfig of Cluster API leads through it.",
        next: "Cluster API uses the tunnel until you delete the Secret with that kubeconfig.",
        remedy: "",
    }
    EVEN_REPLICAS "EvenReplicas" {
        meaning: "An even number of etcd members survives no more failures than one member less.",
        next: "The manager follows the spec.",
        remedy: "Set spec.replicas to an odd number, such as 3 or 5.",
    }
}

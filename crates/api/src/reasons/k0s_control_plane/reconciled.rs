//! The condition `Reconciled`.

condition! {
    "Reconciled"
    tells: "Whether the Machines are as desired, or else which one is being handled and why.",

    RECONCILED "Reconciled" {
        meaning: "There are as many controllers as desired, and all work.",
        next: "There is nothing to do.",
        remedy: "",
    }
    PROGRESSING "Progressing" {
        meaning: "The manager is carrying out the step that the message names.",
        next: "It then continues with the next step.",
        remedy: "",
    }
    WAITING_FOR_CLUSTER "WaitingForCluster" {
        meaning: "The Cluster does not exist, is being deleted, or lacks infrastructure or an endpoint.",
        next: "The manager creates no Machine until the Cluster is ready.",
        remedy: "Unless the Cluster is being deleted, check that its spec.controlPlaneRef names this \
                 control plane, that its infrastructure is provisioned, and that its \
                 spec.controlPlaneEndpoint is set.",
    }
    WAITING_FOR_CERTIFICATES "WaitingForCertificates" {
        meaning: "The Secret of a CA is missing or cannot be used.",
        next: "The manager creates no Machine until the CA can be used.",
        remedy: "Restore the Secret from a backup, with its tls.crt and tls.key. See \"Lost or expiring \
                 CAs\" in docs/operate/keys.md.",
    }
    WAITING_FOR_TUNNEL "WaitingForTunnel" {
        meaning: "The tunnel client's manifest does not exist yet, or the only running clients are on \
                  Machines that are to be deleted.",
        next: "The manager neither creates nor deletes Machines until the tunnel is ready.",
        remedy: "If this lasts, read the condition TunnelReady with `kubectl describe k0scontrolplane \
                 NAME`.",
    }
    REFERENCE_MISSING "ReferenceMissing" {
        meaning: "A template, Secret, ConfigMap or pool that new Machines need does not exist.",
        next: "The manager creates no Machine that needs the missing object.",
        remedy: "Create the missing object in the control plane's namespace, or correct the reference to \
                 it in the spec.",
    }
    LEGACY_JINJA "LegacyJinja" {
        meaning: "The bootstrap data of a new controller would have a Jinja tag, and the Cluster has the annotation \
                  k0smotron.io/legacy-jinja, whose rules no longer exist.",
        next: "The manager neither adds nor replaces a Machine.",
        remedy: "In the configs, their templates and the control plane, remove `| indent(6)`, and set rendering to \
                 Literal for files in which a tag such as `{{ machine }}` is text. Then remove the annotation.",
    }
    CHANGE_REFUSED "ChangeRefused" {
        meaning: "The spec asks for a change that the running cluster cannot make.",
        next: "The manager does not roll the change out.",
        remedy: "Revert the field that the message names, unless the message offers a way to make the \
                 change.",
    }
    WAITING_FOR_ADOPTION "WaitingForAdoption" {
        meaning: "A running cluster is to be adopted, and its Machines, hosts or members are not known yet.",
        next: "The manager changes nothing in that cluster.",
        remedy: "If this lasts, check that every running controller has a Machine and a RemoteMachine \
                 that can reach its host. See \"Describe each host\" in docs/machines/adoption.md.",
    }
    ADOPTION_REFUSED "AdoptionRefused" {
        meaning: "The CAs, the Machines or the spec do not match the running cluster.",
        next: "The manager changes nothing in that cluster.",
        remedy: "Make the CA Secrets, the Machines and the spec match the running cluster. The message \
                 lists each difference, and docs/machines/adoption.md has the steps.",
    }
    READY_TO_ADOPT "ReadyToAdopt" {
        meaning: "The running cluster can be adopted; the message is the report.",
        next: "The manager changes nothing in that cluster.",
        remedy: "Read the report. To adopt the cluster, remove the control plane's annotation \
                 k0smotron.io/adoption-report.",
    }
    NOT_TAKEN_OVER "NotTakenOver" {
        meaning: "The Go implementation was stopped in the middle of a change.",
        next: "The manager writes only the status.",
        remedy: "Run the Go manager until it has finished the change. To let this manager finish it \
                 instead, set the annotation k0smotron.io/take-over-now to true. See \
                 docs/install/from-go.md#controllers-on-machines.",
    }
    MIXED_MANAGEMENT "MixedManagement" {
        meaning: "The Cluster has a control plane Machine that this control plane does not own.",
        next: "The manager changes no Machine, because it cannot protect the quorum of etcd.",
        remedy: "Remove the other owner from that Machine's metadata.ownerReferences, so that this \
                 control plane can adopt the Machine.",
    }
    CONNECTION_DOWN "ConnectionDown" {
        meaning: "The manager cannot read the list of etcd members, because the workload cluster's API \
                  does not answer.",
        next: "The manager keeps trying. Meanwhile it creates no Machine, and lets no Machine's deletion \
               finish.",
        remedy: "Check that the load balancer of the Cluster's spec.controlPlaneEndpoint leads to the \
                 controllers, and that k0s is running on their hosts.",
        rank: Outage,
    }
    QUORUM_LOST "QuorumLost" {
        meaning: "Too few etcd members are running for a quorum, so the API is down.",
        next: "The manager neither creates nor deletes Machines.",
        remedy: "Start the lost hosts again. If they are gone for good, follow \"Lost quorum\" in \
                 docs/recover/controllers.md.",
        rank: Failure,
    }
    ALL_CONTROLLERS_LOST "AllControllersLost" {
        meaning: "The cluster was initialized, but none of its controller Machines exists any more.",
        next: "The manager does not initialize a new, empty cluster.",
        remedy: "If the hosts still exist, restore their Machines from a backup of the management \
                 cluster. Otherwise, restore a Snapshot, as docs/recover/restore.md#controllers-on-machines describes.",
    }
    WAITING_FOR_JOIN "WaitingForJoin" {
        meaning: "A controller is joining, or has just joined.",
        next: "The manager continues when the join is complete.",
        remedy: "",
    }
    HOST_NOT_CREATED "HostNotCreated" {
        meaning: "The infrastructure provider has failed to create the host of a new controller.",
        next: "The provider tries again. With spec.remediation.lostNodeTimeoutSeconds, the Machine is replaced unless it is the first.",
        remedy: "Fix the infrastructure provider's error, such as an exhausted quota. If the machine \
                 template is wrong, create a corrected one and refer to it in spec.machineTemplate.",
    }
    NEVER_JOINED "NeverJoined" {
        meaning: "A controller has not joined within spec.remediation.joinTimeoutSeconds, by default 20 minutes.",
        next: "The manager waits.",
        remedy: "Read /var/log/k0smotron-bootstrap.log and `journalctl -u k0scontroller` on its host. \
                 Fix the error, and then delete the Machine so that it is replaced.",
        rank: Failure,
    }
    JOIN_FAILED "JoinFailed" {
        meaning: "A component of a new controller cannot start, so its host has given up the join.",
        next: "The other controllers stay. The manager replaces the Machine as soon as the spec changes.",
        remedy: "Correct the flag or the file in spec.k0sConfigSpec that the message names. If the host is \
                 the cause, delete the Machine.",
    }
    DANGLING_MEMBER_SUSPECTED "DanglingMemberSuspected" {
        meaning: "Failed joins may have left etcd members, which count for the quorum or block further joins.",
        next: "The manager takes no step that such a member would make unsafe.",
        remedy: "Run `k0s etcd member-list` on a healthy controller, and remove any member that belongs \
                 to no controller. Then give the annotation k0smotron.io/retry-join a new value. See \"Failed \
                 joins\" in docs/recover/controllers.md.",
        rank: Failure,
    }
    WAITING_FOR_LEAVE "WaitingForLeave" {
        meaning: "A controller is leaving etcd, or its Node is being drained.",
        next: "The manager continues when the controller has left.",
        remedy: "",
    }
    WAITING_FOR_REPLACEMENT "WaitingForReplacement" {
        meaning: "A Machine is being deleted, but the cluster needs it until its replacement has joined.",
        next: "The manager creates the replacement.",
        remedy: "",
    }
    WAITING_FOR_MACHINE_DELETION "WaitingForMachineDeletion" {
        meaning: "Cluster API is deleting a Machine.",
        next: "The manager continues when the Machine is gone.",
        remedy: "If this lasts, read what the deletion waits for with `kubectl describe machine NAME`. \
                 See \"A deletion is stuck\" in docs/recover/troubleshooting.md.",
    }
    WAITING_FOR_WORKERS_DELETION "WaitingForWorkersDeletion" {
        meaning: "The control plane is being deleted, but the Cluster still has workers.",
        next: "The manager deletes the controllers when the workers are gone.",
        remedy: "Delete the workers' MachineDeployments, MachinePools and Machines, or the whole Cluster.",
    }
    WAITING_FOR_LEASE "WaitingForLease" {
        meaning: "The manager has not seen a controller renew its lease yet, or the controllers have not \
                  elected a leader.",
        next: "The manager continues when it knows each controller's health and there is a leader.",
        remedy: "",
    }
    CONTROLLER_UNHEALTHY "ControllerUnhealthy" {
        meaning: "A controller has stopped renewing its lease, or has left etcd.",
        next: "Meanwhile the manager does not scale up, and removes no healthy controller to scale down.",
        remedy: "Repair the controller's host, where `journalctl -u k0scontroller` shows why k0s fails. \
                 To replace the controller instead, run `kubectl delete machine NAME`.",
        rank: Failure,
    }
    MEMBER_WITHOUT_MACHINE "MemberWithoutMachine" {
        meaning: "An etcd member has no Machine, or its Machine is being deleted.",
        next: "The manager creates no Machine until that member is removed or has its Machine again.",
        remedy: "If the management cluster was restored from a backup, restore that Machine too. \
                 Otherwise, remove the member by setting spec.leave of its EtcdMember to true in the \
                 workload cluster.",
    }
    QUORUM_AT_RISK "QuorumAtRisk" {
        meaning: "Removing a Machine would leave too few healthy etcd members for a quorum.",
        next: "The manager keeps that Machine until enough other controllers are healthy.",
        remedy: "Repair the hosts of the unhealthy controllers, or delete their Machines so that they \
                 are replaced.",
        rank: Failure,
    }
    LEAVE_NEEDS_SURVIVING_QUORUM "LeaveNeedsSurvivingQuorum" {
        meaning: "With this k0s version, going from two controllers to one would destroy etcd's quorum.",
        next: "The manager keeps all Machines.",
        remedy: "Set spec.replicas to 3, or use k0s v1.35.5 or later.",
    }
    TAKING_SNAPSHOT "TakingSnapshot" {
        meaning: "A minor upgrade or the deletion waits for a Snapshot.",
        next: "The upgrade or deletion continues as soon as that Snapshot is stored.",
        remedy: "",
    }
    SNAPSHOT_FAILED "SnapshotFailed" {
        meaning: "A minor upgrade or the deletion waits, because its Snapshot has failed.",
        next: "The manager requests another one within ten minutes. If spec.backup.before is not set, a deletion \
               goes on after three failures or ten minutes.",
        remedy: "Fix the backup, as \"A backup fails\" in docs/recover/troubleshooting.md describes. To continue \
                 without a Snapshot, set the control plane's annotation k0smotron.io/skip-snapshot to \
                 the value in the message.",
    }
    ROLLOUT_PAUSED "RolloutPaused" {
        meaning: "Machines are outdated, and a user has paused rollouts.",
        next: "The manager only scales and repairs.",
        remedy: "Remove the annotation k0smotron.io/pause-rollout.",
    }
    ROLLOUT_HALTED "RolloutHalted" {
        meaning: "A component fails on a new or updated controller, and works on an older one.",
        next: "The manager stops the rollout, but still replaces failed controllers.",
        remedy: "Read the failing component in the condition ControlPlaneComponentsHealthy, and correct \
                 or revert the change of the spec.",
        rank: Failure,
    }
    ROLLOUT_LOOP "RolloutLoop" {
        meaning: "A Machine that was just created from the current spec already differs from it, so a \
                  rollout would never end.",
        next: "The manager replaces no outdated Machine.",
        remedy: "Correct the spec, or the mutating webhook that changes new objects, and then delete \
                 that Machine.",
    }
    WAITING_FOR_NODE "WaitingForNode" {
        meaning: "The Node of an up-to-date Machine is not Ready.",
        next: "The manager replaces no outdated Machine until that Node is Ready.",
        remedy: "",
    }
    WAITING_FOR_RETRY "WaitingForRetry" {
        meaning: "The Machine that replaced an unhealthy one has failed too.",
        next: "The manager replaces it after spec.remediation.retryPeriodSeconds.",
        remedy: "",
    }
    CANNOT_BE_REMEDIATED "CannotBeRemediated" {
        meaning: "An unhealthy Machine is the only one, or too many replacements have failed.",
        next: "The manager leaves the Machine as it is.",
        remedy: "If it is the only controller, repair its host or raise spec.replicas of the \
                 K0sControlPlane. If replacements have failed, fix the error that `journalctl -u \
                 k0scontroller` shows on the host, and then delete the Machine.",
    }
    WAITING_FOR_UPDATE "WaitingForUpdate" {
        meaning: "Autopilot is updating the controllers, or their hosts are being inspected first.",
        next: "Until the update ends, the manager only replaces failed controllers.",
        remedy: "",
    }
    UPDATE_FAILED "UpdateFailed" {
        meaning: "An in-place update of k0s has failed, or cannot begin.",
        next: "The manager tries again later, and at once if version, URL or checksum change.",
        remedy: "Read `journalctl -u k0scontroller` on the host. Check that the host can download this \
                 k0s version, that downloadURL and downloadSHA256 in spec.k0sConfigSpec are right, and \
                 that no PodDisruptionBudget blocks the drain.",
    }
    WAITING_FOR_RESTART "WaitingForRestart" {
        meaning: "A controller is restarting, to renew its certificates or to read a changed configuration.",
        next: "The next controller follows when all work again.",
        remedy: "",
    }
    RESTART_FAILED "RestartFailed" {
        meaning: "The restart of a controller has failed or is blocked.",
        next: "The manager tries again later.",
        remedy: "Remove the cause that the message names. A restart by autopilot needs a host that can download \
                 its k0s version, and no PodDisruptionBudget that blocks the drain. See \"Restarts on \
                 machines\" in docs/operate/keys.md.",
    }
    CONFIG_TAKEN_BACK "ConfigTakenBack" {
        meaning: "A controller did not work with the changed configuration, so it has its former one.",
        next: "No other controller is restarted for this change.",
        remedy: "Correct spec.k0sConfigSpec.k0s. If the cause was on the host, remove the annotation \
                 k0smotron.io/restart from the Machine, which tries the change again.",
    }
    WAITING_FOR_RESTORE "WaitingForRestore" {
        meaning: "A Snapshot is being restored, or a new cluster waits for that.",
        next: "The manager creates and removes Machines only for the restore.",
        remedy: "Follow the restore in the condition Restoring, with `kubectl describe k0scontrolplane \
                 NAME`.",
    }
    FOREIGN_PLAN "ForeignPlan" {
        meaning: "The workload cluster has an autopilot Plan that this control plane did not create, and \
                  autopilot runs only one Plan at a time.",
        next: "The manager only replaces failed controllers, and never changes that Plan.",
        remedy: "If the Plan is updating workers, wait for it. If it is no longer needed, run `kubectl \
                 delete plan autopilot` in the workload cluster.",
    }
    HOST_IS_ENDPOINT "HostIsEndpoint" {
        meaning: "A rollout, scale-down or repair would delete the Machine whose host is, or was, the endpoint.",
        next: "The manager keeps that Machine, because deleting it could take the API down.",
        remedy: "Move the endpoint and its clients, as \"Moving to another endpoint\" in \
                 docs/machines/networking.md describes. Then annotate the Machine with \
                 cluster.x-k8s.io/delete-machine=true.",
    }
    NEW_ENDPOINT_UNREACHABLE "NewEndpointUnreachable" {
        meaning: "The Cluster's endpoint has changed, and the cluster does not answer at the new one.",
        next: "The kubeconfig keeps the previous endpoint, and Machines are neither created nor deleted.",
        remedy: "Make the new endpoint's load balancer lead to the controllers, or revert \
                 spec.controlPlaneEndpoint of the Cluster.",
    }
    MACHINE_HELD "MachineHeld" {
        meaning: "A Machine cannot be removed safely: it is paused, its etcd member could not be \
                  removed, the quorum may depend on its failed join, or it has the only copy of the data.",
        next: "The manager keeps that Machine and its host.",
        remedy: "If the Machine is paused, remove its annotation cluster.x-k8s.io/paused. Otherwise, \
                 follow the steps in the message, and note that the annotation \
                 k0smotron.io/skip-etcd-leave can cost the quorum or the data.",
    }
}

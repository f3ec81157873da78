//! The kind `K0sControlPlane`.
//!
//! The file is long because it is one table: a single call of `reasons!` declares the constants and lists them all.

reasons! {
    "K0sControlPlane"

    condition available "Available" {
        tells: "Whether the control plane can be used.",

        AVAILABLE "Available" {
            meaning: "The API server answers, and enough controllers work.",
            next: "There is nothing to do.",
            remedy: "",
        }
        NOT_AVAILABLE "NotAvailable" {
            meaning: "No controller has joined yet, too few work, or a CA is missing.",
            next: "The controller goes on as the condition Reconciled says.",
            remedy: "",
        }
        CONNECTION_DOWN "ConnectionDown" {
            meaning: "The API server does not answer.",
            next: "The controller keeps trying, and neither creates nor deletes Machines.",
            remedy: "Check the load balancer and the hosts.",
        }
    }

    condition reconciled "Reconciled" {
        tells: "Whether the Machines are as desired, or else which one is being handled and why.",

        RECONCILED "Reconciled" {
            meaning: "There are as many controllers as desired, and all work.",
            next: "There is nothing to do.",
            remedy: "",
        }
        PROGRESSING "Progressing" {
            meaning: "The controller takes the step that the message names.",
            next: "It goes on with the next one.",
            remedy: "",
        }
        WAITING_FOR_CLUSTER "WaitingForCluster" {
            meaning: "The Cluster does not exist, is being deleted, or lacks infrastructure or an endpoint.",
            next: "The controller creates no Machine until then.",
            remedy: "Unless the Cluster is being deleted, it needs this control plane in spec.controlPlaneRef and the \
                     endpoint of a load balancer.",
        }
        WAITING_FOR_CERTIFICATES "WaitingForCertificates" {
            meaning: "A CA cannot be used.",
            next: "The controller creates no Machine until then.",
            remedy: "Restore the Secret that the message names.",
        }
        WAITING_FOR_TUNNEL "WaitingForTunnel" {
            meaning: "The manifest of the tunnel client does not exist yet, or no client runs on a node that stays.",
            next: "The controller creates or deletes no Machine until then.",
            remedy: "See the condition TunnelReady.",
        }
        REFERENCE_MISSING "ReferenceMissing" {
            meaning: "A template, Secret, ConfigMap or pool that new Machines need does not exist.",
            next: "The controller creates no Machine until then.",
            remedy: "Create it, or correct the field that the message names.",
        }
        CHANGE_REFUSED "ChangeRefused" {
            meaning: "The spec asks for a change that the running cluster cannot make.",
            next: "The controller creates, replaces and updates no Machine.",
            remedy: "Do what the message says, or undo the change.",
        }
        WAITING_FOR_ADOPTION "WaitingForAdoption" {
            meaning: "A running cluster is to be adopted, and its Machines, hosts or members are not known yet.",
            next: "The controller changes nothing in that cluster.",
            remedy: "If that takes long, do what the message says.",
        }
        ADOPTION_REFUSED "AdoptionRefused" {
            meaning: "The CAs, the Machines or the spec do not match the running cluster.",
            next: "The controller changes nothing in that cluster.",
            remedy: "Correct what the message names.",
        }
        READY_TO_ADOPT "ReadyToAdopt" {
            meaning: "The running cluster can be adopted; the message is the report.",
            next: "The controller changes nothing in that cluster.",
            remedy: "Read the report, and remove the annotation k0smotron.io/adoption-report.",
        }
        NOT_TAKEN_OVER "NotTakenOver" {
            meaning: "The Go implementation was stopped in the middle of a change.",
            next: "The controller writes only the status.",
            remedy: "Let the Go manager finish, or set the annotation k0smotron.io/take-over-now to finish the change here.",
        }
        MIXED_MANAGEMENT "MixedManagement" {
            meaning: "The Cluster has a control plane Machine that this control plane does not own.",
            next: "The controller changes no Machine, because it cannot protect the quorum of etcd.",
            remedy: "Remove the owner reference of that Machine.",
        }
        CONNECTION_DOWN "ConnectionDown" {
            meaning: "The members of etcd cannot be read.",
            next: "The controller keeps trying, and neither creates nor releases Machines.",
            remedy: "Check the load balancer and the hosts.",
        }
        QUORUM_LOST "QuorumLost" {
            meaning: "Too few members of etcd are left.",
            next: "The controller neither creates nor deletes Machines.",
            remedy: "Start the lost hosts again, or follow the steps in the message.",
        }
        ALL_CONTROLLERS_LOST "AllControllersLost" {
            meaning: "The cluster was founded, and none of its controllers is left.",
            next: "The controller founds no second cluster.",
            remedy: "Restore its Machines from a backup if their hosts still exist, or else restore a Snapshot.",
        }
        WAITING_FOR_JOIN "WaitingForJoin" {
            meaning: "A controller is joining, or has just joined.",
            next: "The controller goes on when that has ended.",
            remedy: "",
        }
        HOST_NOT_CREATED "HostNotCreated" {
            meaning: "The infrastructure provider has failed to create the host of a new controller.",
            next: "The provider tries again. With spec.remediation.lostNodeTimeoutSeconds, the Machine is replaced unless it is the first.",
            remedy: "Remove the cause that the message names, or refer to a corrected template in spec.machineTemplate.",
        }
        NEVER_JOINED "NeverJoined" {
            meaning: "A controller has not joined within spec.remediation.joinTimeoutSeconds, by default 20 minutes.",
            next: "The controller waits.",
            remedy: "Read the log of k0s on its host, correct the cause, and delete its Machine.",
        }
        DANGLING_MEMBER_SUSPECTED "DanglingMemberSuspected" {
            meaning: "Failed joins may have left members in etcd that never started.",
            next: "The controller waits for a user.",
            remedy: "Run the commands that the message names, and give the annotation \
                     k0smotron.io/retry-join a new value.",
        }
        WAITING_FOR_LEAVE "WaitingForLeave" {
            meaning: "A controller is leaving etcd, or its Node is being drained.",
            next: "The controller goes on when that has ended.",
            remedy: "",
        }
        WAITING_FOR_REPLACEMENT "WaitingForReplacement" {
            meaning: "A deleted Machine is needed until another one has joined.",
            next: "The controller creates that one.",
            remedy: "",
        }
        WAITING_FOR_MACHINE_DELETION "WaitingForMachineDeletion" {
            meaning: "Cluster API is deleting a Machine.",
            next: "The controller goes on when that has ended.",
            remedy: "If that takes long, do what the message says.",
        }
        WAITING_FOR_WORKERS_DELETION "WaitingForWorkersDeletion" {
            meaning: "The Cluster still has workers.",
            next: "The controller goes on when that has ended.",
            remedy: "Delete them, or the whole Cluster.",
        }
        WAITING_FOR_LEASE "WaitingForLease" {
            meaning: "It is not known yet whether a controller works, or none of them leads.",
            next: "The controller goes on when that has ended.",
            remedy: "",
        }
        CONTROLLER_UNHEALTHY "ControllerUnhealthy" {
            meaning: "A controller does not work.",
            next: "The controller adds no member and removes no healthy one to scale down.",
            remedy: "Repair its host, or delete its Machine.",
        }
        MEMBER_WITHOUT_MACHINE "MemberWithoutMachine" {
            meaning: "A member of etcd has no Machine.",
            next: "The controller creates no Machine until then.",
            remedy: "Remove the member with the command that the message names.",
        }
        QUORUM_AT_RISK "QuorumAtRisk" {
            meaning: "Too few healthy members would remain without a Machine.",
            next: "The controller holds that Machine.",
            remedy: "Repair or delete the Machines that do not work.",
        }
        LEAVE_NEEDS_SURVIVING_QUORUM "LeaveNeedsSurvivingQuorum" {
            meaning: "This version of k0s would lose the quorum on its way from two controllers to one.",
            next: "The controller keeps all Machines.",
            remedy: "Use three replicas, or a version that the message names.",
        }
        TAKING_SNAPSHOT "TakingSnapshot" {
            meaning: "A minor upgrade or the deletion waits for the Snapshot that spec.backup.before asks for.",
            next: "It goes on as soon as that Snapshot is stored.",
            remedy: "",
        }
        SNAPSHOT_FAILED "SnapshotFailed" {
            meaning: "A minor upgrade or the deletion waits, because the Snapshot that spec.backup.before asks for has failed.",
            next: "The controller requests another one within ten minutes.",
            remedy: "Remove the cause that the message names, or set the annotation that it gives to go on without a Snapshot.",
        }
        ROLLOUT_PAUSED "RolloutPaused" {
            meaning: "Machines are outdated, and a user has paused rollouts.",
            next: "The controller only scales and repairs.",
            remedy: "Remove the annotation k0smotron.io/pause-rollout.",
        }
        ROLLOUT_HALTED "RolloutHalted" {
            meaning: "A component fails on a new or updated controller, and works on an older one.",
            next: "The controller replaces and updates no more Machines; repairs go on.",
            remedy: "Correct the cause in the condition ControlPlaneComponentsHealthy, or take the change back.",
        }
        ROLLOUT_LOOP "RolloutLoop" {
            meaning: "A Machine that was made from the present spec is outdated already.",
            next: "The controller replaces no outdated Machine.",
            remedy: "Correct the spec, or the webhook that changes new objects.",
        }
        WAITING_FOR_NODE "WaitingForNode" {
            meaning: "The Node of an up-to-date Machine is not Ready.",
            next: "The controller replaces no outdated Machine until then.",
            remedy: "",
        }
        WAITING_FOR_RETRY "WaitingForRetry" {
            meaning: "A replacement has failed too.",
            next: "The controller replaces it after spec.remediation.retryPeriodSeconds.",
            remedy: "",
        }
        CANNOT_BE_REMEDIATED "CannotBeRemediated" {
            meaning: "An unhealthy Machine is the only one, or too many replacements have failed.",
            next: "The controller leaves it as it is.",
            remedy: "Correct the cause, and delete the Machine.",
        }
        WAITING_FOR_UPDATE "WaitingForUpdate" {
            meaning: "Autopilot is updating the controllers, or their hosts are being inspected first.",
            next: "The controller only repairs until then.",
            remedy: "",
        }
        UPDATE_FAILED "UpdateFailed" {
            meaning: "An update in place has failed, or cannot begin.",
            next: "The controller tries again later, and at once if version, URL or checksum change.",
            remedy: "Correct what the message names.",
        }
        WAITING_FOR_RESTART "WaitingForRestart" {
            meaning: "Autopilot is restarting a controller to renew its certificates.",
            next: "The next controller follows when all work again.",
            remedy: "",
        }
        RESTART_FAILED "RestartFailed" {
            meaning: "A restart to renew certificates has failed or is blocked.",
            next: "The controller tries again later.",
            remedy: "Correct what the message names before the certificates expire.",
        }
        WAITING_FOR_RESTORE "WaitingForRestore" {
            meaning: "A Snapshot is being restored, or a new cluster waits for that.",
            next: "Machines are created or released only for the restore.",
            remedy: "See the condition Restoring.",
        }
        FOREIGN_PLAN "ForeignPlan" {
            meaning: "The workload cluster has a Plan of autopilot that somebody else has created.",
            next: "The controller only repairs, and never touches that Plan.",
            remedy: "Delete the Plan when it is no longer needed.",
        }
        HOST_IS_ENDPOINT "HostIsEndpoint" {
            meaning: "A rollout, scale-down or repair would delete the Machine whose host is, or was, the endpoint.",
            next: "The Machine stays.",
            remedy: "Move the endpoint and its clients, then annotate the Machine as the message says.",
        }
        NEW_ENDPOINT_UNREACHABLE "NewEndpointUnreachable" {
            meaning: "The Cluster's endpoint has changed, and the cluster does not answer at the new one.",
            next: "The kubeconfig keeps the former one, and Machines are neither created nor deleted.",
            remedy: "Make the new endpoint lead to the controllers, or set it back.",
        }
        MACHINE_HELD "MachineHeld" {
            meaning: "A Machine cannot be removed safely.",
            next: "The controller holds it.",
            remedy: "Do what the message says.",
        }
    }

    condition initialized "Initialized" {
        tells: "Whether the cluster was founded.",

        INITIALIZED "Initialized" {
            meaning: "The first controller has started.",
            next: "There is nothing to do.",
            remedy: "",
        }
        NOT_INITIALIZED "NotInitialized" {
            meaning: "No controller has started yet.",
            next: "The controller goes on as the condition Reconciled says.",
            remedy: "",
        }
    }

    condition restoring "Restoring" {
        tells: "Whether the Snapshot in spec.restore is being restored.",

        CONFIRMATION_NEEDED "ConfirmationNeeded" {
            meaning: "The restore would replace the data of this cluster, or copy one that still exists.",
            next: "Nothing changes.",
            remedy: "Set the annotation that the message shows, or remove spec.restore.",
        }
        WAITING_FOR_SNAPSHOT "WaitingForSnapshot" {
            meaning: "The Snapshot does not exist or is not stored yet.",
            next: "The restore waits for it.",
            remedy: "Apply its manifest from the bucket, or correct spec.restore.snapshot.",
        }
        REFUSED "Refused" {
            meaning: "The Snapshot cannot be read, or does not fit this control plane.",
            next: "The controller checks it again later, and creates or releases no Machine for it.",
            remedy: "Correct what the message names, or remove spec.restore.",
        }
        CHECKING "Checking" {
            meaning: "A Job checks the Snapshot and stores a temporary copy for the first controller.",
            next: "The restore can still be cancelled.",
            remedy: "",
        }
        WAITING_FOR_MACHINE_DELETION "WaitingForMachineDeletion" {
            meaning: "The Snapshot is usable, and Machines of the former controllers still exist.",
            next: "Once all are deleted, they are released without leaving etcd, and their data is lost.",
            remedy: "Delete all controller Machines, and make sure that unreachable hosts stay off.",
        }
        STARTING "Starting" {
            meaning: "A new first controller restores the data.",
            next: "The other controllers join once the objects of the former ones are deleted.",
            remedy: "",
        }
        RESTORED "Restored" {
            meaning: "The cluster was started from the Snapshot.",
            next: "There is nothing to do.",
            remedy: "",
        }
    }

    condition certificates_available "CertificatesAvailable" {
        tells: "Whether the CAs and the key for service accounts can be used.",

        CERTIFICATES_AVAILABLE "CertificatesAvailable" {
            meaning: "They can; the message warns if one expires soon.",
            next: "There is nothing to do.",
            remedy: "",
        }
        NOT_CERTIFICATES_AVAILABLE "NotCertificatesAvailable" {
            meaning: "One is missing or cannot be used.",
            next: "The controller generates it only if the cluster is new.",
            remedy: "Restore the Secret that the message names.",
        }
    }

    condition certificates_renewed "CertificatesRenewed" {
        tells: "Present and False only while the certificates of a controller expire soon and you have to renew them.",

        RESTART_NEEDED "RestartNeeded" {
            meaning: "The certificates of a controller expire soon, and k0s issues new ones only when it starts.",
            next: "When the certificates expire, the controller stops serving the API.",
            remedy: "Restart k0s on the host (`systemctl restart k0scontroller`), wait until it works, and run the command in the message. Repeat that for each controller.",
        }
        REPLACEMENT_NEEDED "ReplacementNeeded" {
            meaning: "The certificates of a controller expire soon, and this control plane renews them only by replacing Machines.",
            next: "When the certificates expire, the controller stops serving the API.",
            remedy: "Set `rollout.after` to the current time. To have it done every year, set `rollout.before.certificatesExpiryDays`.",
        }
    }

    condition etcd_cluster_healthy "EtcdClusterHealthy" {
        tells: "Whether all members of etcd work; it is absent with other storages.",

        HEALTHY "Healthy" {
            meaning: "All members work.",
            next: "There is nothing to do.",
            remedy: "",
        }
        NOT_HEALTHY "NotHealthy" {
            meaning: "A member does not work, and etcd would survive another failure.",
            next: "The controller waits.",
            remedy: "Repair its host, or delete its Machine.",
        }
        QUORUM_AT_RISK "QuorumAtRisk" {
            meaning: "A member does not work, and etcd would not survive another failure.",
            next: "The controller waits.",
            remedy: "Repair its host, or delete its Machine.",
        }
        QUORUM_LOST "QuorumLost" {
            meaning: "Too few members are left.",
            next: "The controller neither creates nor deletes Machines.",
            remedy: "Start the lost hosts again, or follow the steps in the message.",
        }
        LEARNER_PRESENT "LearnerPresent" {
            meaning: "All members work, and another one is joining.",
            next: "The controller goes on when that has ended.",
            remedy: "",
        }
        MEMBER_WITHOUT_MACHINE "MemberWithoutMachine" {
            meaning: "A member has no Machine.",
            next: "The controller creates no Machine until then.",
            remedy: "Remove the member with the command that the message names.",
        }
        DANGLING_MEMBER_SUSPECTED "DanglingMemberSuspected" {
            meaning: "A failed join may have left a member that never started, which blocks further joins.",
            next: "The controller cannot see or remove such a member.",
            remedy: "Run the commands that the message names.",
        }
        CONNECTION_DOWN "ConnectionDown" {
            meaning: "The members cannot be read.",
            next: "The controller keeps trying.",
            remedy: "Check the load balancer and the hosts.",
        }
    }

    condition control_plane_components_healthy "ControlPlaneComponentsHealthy" {
        tells: "Whether k0s and its components run on all controllers that have joined; a failing component has the same \
                reason as in a k0smotron.io Cluster.",

        HEALTHY "Healthy" {
            meaning: "It does.",
            next: "There is nothing to do.",
            remedy: "",
        }
        NOT_HEALTHY "NotHealthy" {
            meaning: "A controller does not renew its lease.",
            next: "The controller waits.",
            remedy: "Repair its host, or delete its Machine.",
        }
        CONNECTION_DOWN "ConnectionDown" {
            meaning: "The leases cannot be read.",
            next: "The controller keeps trying.",
            remedy: "Check the load balancer and the hosts.",
        }
    }

    condition machines_ready "MachinesReady" {
        tells: "Whether all Machines are ready.",

        READY "Ready" {
            meaning: "They are.",
            next: "There is nothing to do.",
            remedy: "",
        }
        NOT_READY "NotReady" {
            meaning: "The Machines that the message names are not.",
            next: "The controller waits.",
            remedy: "Look for the cause in their conditions.",
        }
    }

    condition machines_up_to_date "MachinesUpToDate" {
        tells: "Whether all Machines were made from the present spec.",

        UP_TO_DATE "UpToDate" {
            meaning: "They were, or have no record of their spec.",
            next: "There is nothing to do.",
            remedy: "",
        }
        NOT_UP_TO_DATE "NotUpToDate" {
            meaning: "The message names Machines and how they differ.",
            next: "The controller goes on as the condition Reconciled says.",
            remedy: "",
        }
    }

    condition controllers_spread "ControllersSpread" {
        tells: "Whether the controllers are spread evenly over the Cluster's failure domains, if it has several.",

        SPREAD "Spread" {
            meaning: "No failure domain has two controllers more than another.",
            next: "There is nothing to do.",
            remedy: "",
        }
        UNEVENLY_SPREAD "UnevenlySpread" {
            meaning: "A failure domain has at least two controllers more than another, as after an outage.",
            next: "No Machine moves by itself.",
            remedy: "Once the emptier domain can provide a host, delete the Machine that the message names.",
        }
    }

    condition k0s_config_synced "K0sConfigSynced" {
        tells: "Whether the running cluster has the configuration in spec.k0sConfigSpec.k0s; it can also have the reasons \
                ConfigRolledBack and ConfigIgnored of a k0smotron.io Cluster.",

        SYNCED "Synced" {
            meaning: "It has.",
            next: "There is nothing to do.",
            remedy: "",
        }
        PENDING "Pending" {
            meaning: "It has not been sent yet.",
            next: "The controller sends it when the spec is valid and the API server answers.",
            remedy: "",
        }
        FAILED "Failed" {
            meaning: "It cannot be applied.",
            next: "The controller tries again.",
            remedy: "Correct what the message names.",
        }
        RANGES_KEPT "RangesKept" {
            meaning: "The Cluster has other pod or Service ranges than the running cluster.",
            next: "The running ranges stay, and the rest of the spec is followed.",
            remedy: "Put the ranges from the message into spec.clusterNetwork of the Cluster.",
        }
        ENDPOINT_MOVED "EndpointMoved" {
            meaning: "Some controllers were set up for a former endpoint.",
            next: "Only new Machines get the present one.",
            remedy: "Replace the controllers and workers, as the message says.",
        }
        NODE_LOCAL_DRIFT "NodeLocalDrift" {
            meaning: "A part has changed that k0s reads only from the file on its host.",
            next: "Only new Machines get it.",
            remedy: "Set spec.rollout.after or spec.rollout.includeNodeLocalConfig.",
        }
    }

    condition tunnel_ready "TunnelReady" {
        tells: "Whether the API can be reached through the tunnel. Without a tunnel there is no such condition.",

        CONNECTED "Connected" {
            meaning: "A client in the workload cluster is connected to the server.",
            next: "There is nothing to do.",
            remedy: "",
        }
        PENDING "Pending" {
            meaning: "The tunnel is being set up or removed.",
            next: "The controller waits.",
            remedy: "",
        }
        PORT_CONFLICT "PortConflict" {
            meaning: "Another Service holds one of the node ports.",
            next: "The controller tries again every few seconds.",
            remedy: "Choose another port, or 0.",
        }
        PORT_REFUSED "PortRefused" {
            meaning: "A port is outside the range of node ports, or is needed for the clients.",
            next: "The controller tries again every few seconds.",
            remedy: "Choose another port, or 0.",
        }
        NAME_TAKEN "NameTaken" {
            meaning: "An object of somebody else has a name that the tunnel needs.",
            next: "The controller creates no Machine until then.",
            remedy: "Delete or rename that object.",
        }
        NOT_TAKEN_OVER "NotTakenOver" {
            meaning: "The Go implementation created the tunnel, and it has not been taken over.",
            next: "The controller leaves its objects alone, and creates no Machine while the tunnel is enabled.",
            remedy: "See the Reconciled condition. If nothing uses the tunnel, delete the objects that the message names.",
        }
        KEPT "Kept" {
            meaning: "The tunnel runs as the Go implementation created it.",
            next: "The controller renews its kubeconfig and changes nothing else.",
            remedy: "",
        }
        CHANGE_REFUSED "ChangeRefused" {
            meaning: "The spec asks for a change that a tunnel of the Go implementation cannot follow.",
            next: "The tunnel stays as it is, and no Machine is created.",
            remedy: "Undo the change.",
        }
        CREDENTIALS_LOST "CredentialsLost" {
            meaning: "The Secret lacks the token or the certificates that the controllers have.",
            next: "The controller creates no Machine until then.",
            remedy: "Restore the Secret.",
        }
        STILL_NEEDED "StillNeeded" {
            meaning: "The tunnel is disabled, but the kubeconfig of Cluster API leads through it.",
            next: "The controller keeps the tunnel, and creates no Machine.",
            remedy: "Enable it again, or make the endpoint reachable and delete the Secret with that kubeconfig.",
        }
        NEEDS_NODE "NeedsNode" {
            meaning: "No node can run the client, which is a pod.",
            next: "The controller waits.",
            remedy: "Add --enable-worker to the arguments of the controllers.",
        }
        ENDPOINT_CHANGED "EndpointChanged" {
            meaning: "The endpoint of a Cluster that is managed through the tunnel has changed.",
            next: "The clients keep the former endpoint, and the controller creates no Machine.",
            remedy: "Change the endpoint back, or confirm it with the annotation that the message names.",
        }
        NOT_REACHED "NotReached" {
            meaning: "No client is connected at the present address and port, although there was time for it.",
            next: "The controller waits, and keeps former ports open.",
            remedy: "Let the hosts connect to that address, or correct it.",
        }
    }

    condition scaling_up "ScalingUp" {
        tells: "Whether there are fewer controllers than desired.",

        SCALING_UP "ScalingUp" {
            meaning: "There are; the message tells what is waited for.",
            next: "The controller adds one at a time.",
            remedy: "",
        }
        NOT_SCALING_UP "NotScalingUp" {
            meaning: "None is missing.",
            next: "There is nothing to do.",
            remedy: "",
        }
    }

    condition scaling_down "ScalingDown" {
        tells: "Whether there are more Machines than desired.",

        SCALING_DOWN "ScalingDown" {
            meaning: "There are; the message tells what is waited for.",
            next: "The controller removes one at a time.",
            remedy: "",
        }
        NOT_SCALING_DOWN "NotScalingDown" {
            meaning: "There are no surplus Machines.",
            next: "There is nothing to do.",
            remedy: "",
        }
    }

    condition rolling_out "RollingOut" {
        tells: "Whether outdated Machines are being replaced.",

        NOT_ROLLING_OUT "NotRollingOut" {
            meaning: "No Machine is outdated.",
            next: "There is nothing to do.",
            remedy: "",
        }
        ROLLING_OUT "RollingOut" {
            meaning: "Some are outdated; the message tells how, and what is waited for.",
            next: "The controller replaces or updates one at a time.",
            remedy: "",
        }
    }

    condition in_place_update "InPlaceUpdate" {
        tells: "Whether autopilot is changing the version of the controllers.",

        IDLE "Idle" {
            meaning: "It is not.",
            next: "There is nothing to do.",
            remedy: "",
        }
        PROGRESSING "Progressing" {
            meaning: "It is; the message has the state of each controller.",
            next: "The controller waits.",
            remedy: "",
        }
        FAILED "Failed" {
            meaning: "The last attempt has failed; the message tells where.",
            next: "The controller tries again later, and at once if version, URL or checksum change.",
            remedy: "Correct what the message names.",
        }
    }

    condition remediating "Remediating" {
        tells: "Whether unhealthy Machines are being replaced.",

        NOT_REMEDIATING "NotRemediating" {
            meaning: "No Machine is to be replaced for being unhealthy.",
            next: "There is nothing to do.",
            remedy: "",
        }
        REMEDIATING "Remediating" {
            meaning: "The message names unhealthy Machines, and what is waited for.",
            next: "The controller replaces one at a time.",
            remedy: "",
        }
        CANNOT_BE_REMEDIATED "CannotBeRemediated" {
            meaning: "An unhealthy Machine is the only one, or too many replacements have failed.",
            next: "The controller leaves it as it is.",
            remedy: "Correct the cause, and delete the Machine.",
        }
    }

    condition deleting "Deleting" {
        tells: "Whether the control plane is being deleted; while it is, this repeats the reason of \
                Reconciled.",

        NOT_DELETING "NotDeleting" {
            meaning: "It is not being deleted.",
            next: "There is nothing to do.",
            remedy: "",
        }
    }

    events {
        DELETED_WITHOUT_SNAPSHOT "DeletedWithoutSnapshot" {
            meaning: "The Snapshot that spec.backup.before asks for was not taken, because the database was gone or went at once, as in a foreground deletion.",
            next: "The deletion ends, and earlier Snapshots stay.",
            remedy: "Delete clusters in the background.",
        }
        MACHINE_CREATED "MachineCreated" {
            meaning: "The controller has created a Machine.",
            next: "It waits until that has joined.",
            remedy: "",
        }
        ADOPTION_REPORT "AdoptionReport" {
            meaning: "The message tells what the adoption means for a Machine or for the cluster.",
            next: "The condition Reconciled tells whether the adoption goes ahead.",
            remedy: "Follow its advice before you replace a controller.",
        }
        CONTENT_NOT_WATCHED "ContentNotWatched" {
            meaning: "A Secret, ConfigMap or key in k0sConfigSpec is missing, or lacks the cluster label.",
            next: "The controller treats its content as unchanged.",
            remedy: "Create it, and give it the label cluster.x-k8s.io/cluster-name.",
        }
        MACHINE_JOINED "MachineJoined" {
            meaning: "The controller of a Machine has joined.",
            next: "The next one may follow.",
            remedy: "",
        }
        MACHINE_DELETED "MachineDeleted" {
            meaning: "The controller has deleted Machines.",
            next: "Cluster API drains and removes them.",
            remedy: "",
        }
        LEAVE_REQUESTED "LeaveRequested" {
            meaning: "A member was asked to leave etcd.",
            next: "The controller waits until it has.",
            remedy: "",
        }
        LEAVE_WITHDRAWN "LeaveWithdrawn" {
            meaning: "A request to leave etcd has become unsafe and was withdrawn.",
            next: "The controller repeats it when it is safe.",
            remedy: "",
        }
        MACHINE_RELEASED "MachineReleased" {
            meaning: "The pre-terminate hook of a Machine was removed.",
            next: "Cluster API deletes its host.",
            remedy: "",
        }
        CERTIFICATES_EXPIRING "CertificatesExpiring" {
            meaning: "The certificates that k0s issued on a controller expire soon.",
            next: "The controllers are restarted in turn, unless the message says why not.",
            remedy: "If the condition CertificatesRenewed is False, follow its remedy.",
        }
        RESTART_STARTED "RestartStarted" {
            meaning: "The controller has created a Plan that restarts one controller.",
            next: "Its k0s issues new certificates when it starts.",
            remedy: "",
        }
        TEMPORARY_COPY_LEFT "TemporaryCopyLeft" {
            meaning: "The encrypted copy that a restore stores for the first controller could not be deleted.",
            next: "The controller does not try again.",
            remedy: "Delete the file ending in .copy beside the Snapshot's file, if there is one.",
        }
        UPDATE_STARTED "UpdateStarted" {
            meaning: "The controller has created a Plan of autopilot.",
            next: "Autopilot updates one controller after the other.",
            remedy: "",
        }
        UPDATE_WARNING "UpdateWarning" {
            meaning: "The new version may not work with old kubelets, drop-ins or etcd data, or needs the Internet.",
            next: "The controller follows the spec.",
            remedy: "Do what the message says; the annotation k0smotron.io/pause-rollout gives you time.",
        }
        UPDATE_CANCELLED "UpdateCancelled" {
            meaning: "The controller has deleted its Plan.",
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
            next: "The controller creates each replacement first.",
            remedy: "Provide one more host, or use three replicas.",
        }
        HEALTH_CHECK_MISMATCH "HealthCheckMismatch" {
            meaning: "A MachineHealthCheck selects by a value of the control-plane label that the Machines do not have.",
            next: "The Machines keep their label.",
            remedy: "Select by the existence of the label, or set it in spec.machineTemplate.metadata.labels.",
        }
        RANGE_NOT_USED "RangeNotUsed" {
            meaning: "The Cluster has a pod or Service range that k0s cannot take.",
            next: "The cluster runs without that range.",
            remedy: "Remove it, or create the Cluster with one IPv4 and one IPv6 range for both pods and Services.",
        }
        ADDRESS_IN_RANGE "AddressInRange" {
            meaning: "The endpoint or a controller has an address inside the pod or Service range.",
            next: "Nothing is held back, but nodes may lose their route to that address.",
            remedy: "Use another address, or create the Cluster with other ranges.",
        }
        ENDPOINT_PORT_MISMATCH "EndpointPortMismatch" {
            meaning: "Pods are sent to a load balancer port that differs from the port of the endpoint.",
            next: "Pods reach the API only if that port is forwarded too.",
            remedy: "Set api.externalAddress in the k0s configuration as the message says.",
        }
        CONFIG_WARNING "ConfigWarning" {
            meaning: "A setting in the k0s configuration has no effect, or could not be checked.",
            next: "The controller follows the spec.",
            remedy: "Check the fields that the message names.",
        }
        HEALTH_PATHS_CLOSING "HealthPathsClosing" {
            meaning: "Existing controllers answer health checks without credentials, and new ones will not.",
            next: "A load balancer with HTTPS checks will not use the new ones.",
            remedy: "Use TCP checks, or allow the health paths in your own authentication settings.",
        }
        TAKEN_OVER "TakenOver" {
            meaning: "The Machines of the Go implementation were taken over as they are.",
            next: "Later changes to the spec replace them.",
            remedy: "",
        }
        PENDING_CHANGE "PendingChange" {
            meaning: "A Machine that was taken over was created from a different k0sConfigSpec.",
            next: "It counts as up to date, so that the take-over replaces nothing.",
            remedy: "Set spec.rollout.after to replace it.",
        }
        TUNNEL_CHOSEN "TunnelChosen" {
            meaning: "Only the tunnel answers, so the kubeconfig of Cluster API leads through it.",
            next: "That stays until the Secret is deleted.",
            remedy: "",
        }
        EVEN_REPLICAS "EvenReplicas" {
            meaning: "An even number of etcd members survives no more failures than one member less.",
            next: "The controller follows the spec.",
            remedy: "Use an odd number.",
        }
    }
}

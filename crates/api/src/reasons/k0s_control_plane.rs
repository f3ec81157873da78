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
            meaning: "No controller has joined yet, too few controllers are healthy, or a CA is missing.",
            next: "The condition Reconciled shows what the manager does next.",
            remedy: "",
        }
        CONNECTION_DOWN "ConnectionDown" {
            meaning: "The API server does not answer.",
            next: "The manager keeps trying, and neither creates nor deletes Machines.",
            remedy: "Check that the load balancer of the Cluster's spec.controlPlaneEndpoint leads to the \
                     controllers, and that k0s is running on their hosts.",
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
                     CAs\" in docs/certificates.md.",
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
                     that can reach its host. See \"Describe each host\" in docs/adoption.md.",
        }
        ADOPTION_REFUSED "AdoptionRefused" {
            meaning: "The CAs, the Machines or the spec do not match the running cluster.",
            next: "The manager changes nothing in that cluster.",
            remedy: "Make the CA Secrets, the Machines and the spec match the running cluster. The message \
                     lists each difference, and docs/adoption.md has the steps.",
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
                     docs/take-over-machines.md.",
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
        }
        QUORUM_LOST "QuorumLost" {
            meaning: "Too few etcd members are running for a quorum, so the API is down.",
            next: "The manager neither creates nor deletes Machines.",
            remedy: "Start the lost hosts again. If they are gone for good, follow \"Lost quorum\" in \
                     docs/controller-failures.md.",
        }
        ALL_CONTROLLERS_LOST "AllControllersLost" {
            meaning: "The cluster was initialized, but none of its controller Machines exists any more.",
            next: "The manager does not initialize a new, empty cluster.",
            remedy: "If the hosts still exist, restore their Machines from a backup of the management \
                     cluster. Otherwise, restore a Snapshot, as docs/restore-machines.md describes.",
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
                     joins\" in docs/controller-failures.md.",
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
                     See \"A deletion is stuck\" in docs/troubleshooting.md.",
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
            remedy: "Fix the backup, as \"A backup fails\" in docs/troubleshooting.md describes. To continue \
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
                     machines\" in docs/certificates.md.",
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
                     docs/endpoint.md describes. Then annotate the Machine with \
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

    condition initialized "Initialized" {
        tells: "Whether the first controller has initialized the cluster.",

        INITIALIZED "Initialized" {
            meaning: "The first controller has started.",
            next: "There is nothing to do.",
            remedy: "",
        }
        NOT_INITIALIZED "NotInitialized" {
            meaning: "No controller has started yet.",
            next: "The condition Reconciled shows what the manager does next.",
            remedy: "",
        }
    }

    condition restoring "Restoring" {
        tells: "Whether the Snapshot in spec.restore is being restored.",

        CONFIRMATION_NEEDED "ConfirmationNeeded" {
            meaning: "The restore would replace the data of this cluster, or copy one that still exists.",
            next: "Nothing changes.",
            remedy: "To confirm the restore, set the control plane's annotation k0smotron.io/reinitialize to \
                     the value in the message. To cancel it, remove spec.restore.",
        }
        WAITING_FOR_SNAPSHOT "WaitingForSnapshot" {
            meaning: "The Snapshot does not exist or is not stored yet.",
            next: "The restore continues when the Snapshot is Ready.",
            remedy: "Compare spec.restore.snapshot with `kubectl get snapshots.k0smotron.io`. If the \
                     Snapshot exists only in the bucket, apply the manifest that is stored beside its file.",
        }
        REFUSED "Refused" {
            meaning: "The Snapshot cannot be read, or does not fit this control plane.",
            next: "The manager checks the Snapshot again later, and creates or removes no Machine for it.",
            remedy: "Fix the error in the message, or name another Snapshot in spec.restore.snapshot. If you \
                     no longer want the restore, remove the annotation k0smotron.io/reinitialize and \
                     spec.restore.",
        }
        CHECKING "Checking" {
            meaning: "A Job checks the Snapshot and stores a temporary copy for the first controller.",
            next: "The restore can still be cancelled.",
            remedy: "",
        }
        WAITING_FOR_MACHINE_DELETION "WaitingForMachineDeletion" {
            meaning: "The Snapshot is usable, and Machines of the former controllers still exist.",
            next: "Once you have deleted all those Machines, their hosts are removed without leaving etcd, \
                   and their data is lost.",
            remedy: "Make sure that unreachable controller hosts stay off. Then delete all controller \
                     Machines with the `kubectl delete machines` command in the message, which discards the \
                     current data.",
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
            meaning: "The CAs and the service account key can be used. The message warns if a CA expires \
                      soon.",
            next: "There is nothing to do.",
            remedy: "",
        }
        NOT_CERTIFICATES_AVAILABLE "NotCertificatesAvailable" {
            meaning: "The Secret of a CA or of the service account key is missing or cannot be used.",
            next: "The manager generates it only if the cluster is new.",
            remedy: "Restore the Secret from a backup, with its tls.crt and tls.key. See \"Lost or expiring \
                     CAs\" in docs/certificates.md.",
        }
    }

    condition certificates_renewed "CertificatesRenewed" {
        tells: "Present and False only while the certificates of a controller expire soon and you have to renew them.",

        RESTART_NEEDED "RestartNeeded" {
            meaning: "The certificates of a controller expire soon, and k0s issues new ones only when it starts.",
            next: "When the certificates expire, the controller stops serving the API.",
            remedy: "Run `systemctl restart k0scontroller` on the host, and wait until the controller is \
                     healthy. Then record the restart with the `kubectl annotate` command in the message. \
                     Repeat that for each controller.",
        }
    }

    condition etcd_cluster_healthy "EtcdClusterHealthy" {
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
        }
        QUORUM_AT_RISK "QuorumAtRisk" {
            meaning: "An etcd member is unhealthy, and another failure would cost etcd its quorum.",
            next: "The manager waits.",
            remedy: "Repair the controller's host, where `journalctl -u k0scontroller` shows why k0s fails. \
                     To replace the controller instead, run `kubectl delete machine NAME`.",
        }
        QUORUM_LOST "QuorumLost" {
            meaning: "Too few etcd members are running for a quorum, so the API is down.",
            next: "The manager neither creates nor deletes Machines.",
            remedy: "Start the lost hosts again. If they are gone for good, follow \"Lost quorum\" in \
                     docs/controller-failures.md.",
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
                     to no controller. See \"Failed joins\" in docs/controller-failures.md.",
        }
        CONNECTION_DOWN "ConnectionDown" {
            meaning: "The manager cannot read the list of etcd members, because the workload cluster's API \
                      does not answer.",
            next: "The manager keeps trying.",
            remedy: "Check that the load balancer of the Cluster's spec.controlPlaneEndpoint leads to the \
                     controllers, and that k0s is running on their hosts.",
        }
    }

    condition control_plane_components_healthy "ControlPlaneComponentsHealthy" {
        tells: "Whether k0s and its components run on all controllers that have joined; a failing component has the same \
                reason as in a k0smotron.io Cluster.",

        HEALTHY "Healthy" {
            meaning: "On all controllers that have joined, k0s and its components are running.",
            next: "There is nothing to do.",
            remedy: "",
        }
        NOT_HEALTHY "NotHealthy" {
            meaning: "A controller has stopped renewing its lease, so k0s or its host is probably down.",
            next: "The manager waits.",
            remedy: "Repair the controller's host, where `journalctl -u k0scontroller` shows why k0s fails. \
                     To replace the controller instead, run `kubectl delete machine NAME`.",
        }
        CONNECTION_DOWN "ConnectionDown" {
            meaning: "The manager cannot read the controllers' leases, because the workload cluster's API \
                      does not answer.",
            next: "The manager keeps trying.",
            remedy: "Check that the load balancer of the Cluster's spec.controlPlaneEndpoint leads to the \
                     controllers, and that k0s is running on their hosts.",
        }
    }

    condition machines_ready "MachinesReady" {
        tells: "Whether all Machines are ready.",

        READY "Ready" {
            meaning: "All Machines of the control plane are ready.",
            next: "There is nothing to do.",
            remedy: "",
        }
        NOT_READY "NotReady" {
            meaning: "Some Machines of the control plane are not ready.",
            next: "The manager waits.",
            remedy: "Read the conditions of those Machines with `kubectl describe machine NAME`.",
        }
    }

    condition machines_up_to_date "MachinesUpToDate" {
        tells: "Whether all Machines were made from the present spec.",

        UP_TO_DATE "UpToDate" {
            meaning: "All Machines were created from the current spec, or have no record of their spec.",
            next: "There is nothing to do.",
            remedy: "",
        }
        NOT_UP_TO_DATE "NotUpToDate" {
            meaning: "Some Machines differ from the current spec. The message lists the differences.",
            next: "The condition Reconciled shows what the manager does next.",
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
            remedy: "Once the emptier failure domain can provide a host, delete the Machine that the message \
                     names, so that it is replaced there.",
        }
    }

    condition k0s_config_synced "K0sConfigSynced" {
        tells: "Whether the running cluster has the configuration in spec.k0sConfigSpec.k0s; it can also have the reasons \
                ConfigRolledBack and ConfigIgnored of a k0smotron.io Cluster.",

        SYNCED "Synced" {
            meaning: "The running cluster has the k0s configuration from the spec.",
            next: "There is nothing to do.",
            remedy: "",
        }
        PENDING "Pending" {
            meaning: "The k0s configuration has not reached the running cluster or all its controllers yet.",
            next: "The manager sends it when the spec is valid and the API server answers. For settings that k0s reads \
                   only at its start, it restarts or replaces the controllers.",
            remedy: "",
        }
        FAILED "Failed" {
            meaning: "The k0s configuration cannot be applied to the running cluster.",
            next: "The manager tries again.",
            remedy: "Correct or revert the rejected setting in spec.k0sConfigSpec.k0s. If the cluster does \
                     not answer, check its load balancer and its controllers.",
        }
        RANGES_KEPT "RangesKept" {
            meaning: "The pod or Service ranges in the Cluster's spec.clusterNetwork differ from those that \
                      the running cluster uses.",
            next: "The cluster keeps its current ranges, and the rest of the spec is applied.",
            remedy: "Set spec.clusterNetwork of the Cluster to the running ranges, which the message lists.",
        }
        ENDPOINT_MOVED "EndpointMoved" {
            meaning: "Some controllers were set up for a former endpoint.",
            next: "Only new Machines get the current endpoint.",
            remedy: "Replace the controllers by setting spec.rollout.after to the current time, and then \
                     replace the workers. See \"Moving to another endpoint\" in docs/endpoint.md.",
        }
        NODE_LOCAL_DRIFT "NodeLocalDrift" {
            meaning: "The configuration file on a controller's host differs from the spec. The difference is older \
                      than this manager, comes from the Cluster, or spec.rollout.includeNodeLocalConfig is false.",
            next: "New Machines get the spec. Unless that field is false, so do the others with the next change of \
                   such a setting.",
            remedy: "To replace the controllers now, set spec.rollout.after to the current time.",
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
            next: "The manager waits.",
            remedy: "",
        }
        PORT_CONFLICT "PortConflict" {
            meaning: "Another Service uses one of the tunnel's node ports.",
            next: "The manager tries again every few seconds.",
            remedy: "Choose another serverNodePort or tunnelingNodePort in spec.k0sConfigSpec.tunneling. \
                     With 0, Kubernetes chooses a free port.",
        }
        PORT_REFUSED "PortRefused" {
            meaning: "A port of the tunnel is outside the range of node ports, or tunnel clients still \
                      connect to it.",
            next: "The manager tries again every few seconds.",
            remedy: "Choose another serverNodePort or tunnelingNodePort in spec.k0sConfigSpec.tunneling. \
                     With 0, Kubernetes chooses a free port.",
        }
        NAME_TAKEN "NameTaken" {
            meaning: "An object that does not belong to this control plane has a name that the tunnel needs.",
            next: "The manager creates no Machine until the name is free.",
            remedy: "If nothing needs that object, delete it. Otherwise, create this cluster under another name.",
        }
        NOT_TAKEN_OVER "NotTakenOver" {
            meaning: "The Go implementation created the tunnel, and it has not been taken over.",
            next: "The manager leaves its objects alone, and creates no Machine while the tunnel is enabled.",
            remedy: "Read why in the condition Reconciled, and see \"Tunnels\" in \
                     docs/take-over-machines.md. If nothing uses the tunnel, delete the objects that the \
                     message names.",
        }
        KEPT "Kept" {
            meaning: "The tunnel runs as the Go implementation created it.",
            next: "The manager renews its kubeconfig and changes nothing else.",
            remedy: "",
        }
        CHANGE_REFUSED "ChangeRefused" {
            meaning: "The spec asks for a change that a tunnel of the Go implementation cannot follow.",
            next: "The tunnel stays as it is, and no Machine is created.",
            remedy: "Revert the change in spec.k0sConfigSpec.tunneling.",
        }
        CREDENTIALS_LOST "CredentialsLost" {
            meaning: "The tunnel's Secret has lost the token or the certificates that the controllers use.",
            next: "The manager creates no Machine until the Secret is restored.",
            remedy: "Restore the tunnel's Secret from a backup of the management cluster.",
        }
        STILL_NEEDED "StillNeeded" {
            meaning: "The tunnel is disabled, but the kubeconfig of Cluster API leads through it.",
            next: "The manager keeps the tunnel, and creates no Machine.",
            remedy: "Set spec.k0sConfigSpec.tunneling.enabled to true again. To do without the tunnel, let \
                     the management cluster reach the endpoint, and then delete the Secret \
                     CLUSTER-kubeconfig.",
        }
        NEEDS_NODE "NeedsNode" {
            meaning: "The workload cluster has no Node that can run the tunnel client's pod.",
            next: "The manager waits.",
            remedy: "Add --enable-worker to spec.k0sConfigSpec.args.",
        }
        ENDPOINT_CHANGED "EndpointChanged" {
            meaning: "The endpoint of a Cluster that is managed through the tunnel has changed.",
            next: "The clients keep the former endpoint, and the controller creates no Machine.",
            remedy: "Revert spec.controlPlaneEndpoint of the Cluster, or confirm the new endpoint by setting \
                     the annotation k0smotron.io/tunnel-endpoint to the value in the message.",
        }
        NOT_REACHED "NotReached" {
            meaning: "No tunnel client has connected to the tunnel server's current address and port in time.",
            next: "The manager waits, and keeps former ports open.",
            remedy: "Let the workload cluster's hosts reach the tunnel server through your firewalls, or \
                     correct spec.k0sConfigSpec.tunneling.serverAddress.",
        }
    }

    condition scaling_up "ScalingUp" {
        tells: "Whether there are fewer controllers than desired.",

        SCALING_UP "ScalingUp" {
            meaning: "There are fewer controllers than spec.replicas asks for.",
            next: "The manager adds one controller at a time.",
            remedy: "",
        }
        NOT_SCALING_UP "NotScalingUp" {
            meaning: "No controller is missing.",
            next: "There is nothing to do.",
            remedy: "",
        }
    }

    condition scaling_down "ScalingDown" {
        tells: "Whether there are more Machines than desired.",

        SCALING_DOWN "ScalingDown" {
            meaning: "There are more Machines than spec.replicas asks for.",
            next: "The manager removes one Machine at a time.",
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
            meaning: "Some Machines are outdated. The message says how they differ, and what the rollout \
                      waits for.",
            next: "The manager replaces or updates one Machine at a time.",
            remedy: "",
        }
    }

    condition in_place_update "InPlaceUpdate" {
        tells: "Whether autopilot is changing the version of the controllers.",

        IDLE "Idle" {
            meaning: "No in-place update is running.",
            next: "There is nothing to do.",
            remedy: "",
        }
        PROGRESSING "Progressing" {
            meaning: "Autopilot is updating the controllers in place. The message has the state of each \
                      controller.",
            next: "The manager waits.",
            remedy: "",
        }
        FAILED "Failed" {
            meaning: "The last in-place update has failed.",
            next: "The manager tries again later, and at once if version, URL or checksum change.",
            remedy: "Read `journalctl -u k0scontroller` on the host. Check that the host can download this \
                     k0s version, that downloadURL and downloadSHA256 in spec.k0sConfigSpec are right, and \
                     that no PodDisruptionBudget blocks the drain.",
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
            meaning: "Unhealthy Machines are being replaced. The message names them, and says what the \
                      replacement waits for.",
            next: "The manager replaces one Machine at a time.",
            remedy: "",
        }
        CANNOT_BE_REMEDIATED "CannotBeRemediated" {
            meaning: "An unhealthy Machine is the only one, or too many replacements have failed.",
            next: "The manager leaves the Machine as it is.",
            remedy: "If it is the only controller, repair its host or raise spec.replicas of the \
                     K0sControlPlane. If replacements have failed, fix the error that `journalctl -u \
                     k0scontroller` shows on the host, and then delete the Machine.",
        }
    }

    condition deleting "Deleting" {
        tells: "Whether the control plane is being deleted; while it is, this repeats the reason of \
                Reconciled.",

        NOT_DELETING "NotDeleting" {
            meaning: "The control plane is not being deleted.",
            next: "There is nothing to do.",
            remedy: "",
        }
    }

    events {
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
                     controllers\" in docs/adoption.md.",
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
            remedy: "Check the warning against docs/cluster-upgrades.md. To hold the rollout meanwhile, set \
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
                     docs/k0s-configuration.md.",
        }
        HEALTH_PATHS_CLOSING "HealthPathsClosing" {
            meaning: "Existing controllers answer health checks without credentials, and new ones will not.",
            next: "A load balancer with HTTPS checks will not use the new ones.",
            remedy: "Switch the load balancer to TCP checks, or allow the health paths in your own \
                     authentication settings. See \"Health paths\" in docs/machines.md.",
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
}

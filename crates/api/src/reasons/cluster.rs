//! The kind `Cluster` of `k0smotron.io`. The file is long, because it is one table.

reasons! {
    "Cluster"

    condition available "Available" {
        tells: "Whether the API can be used; while it is False, it repeats the reason of the condition that \
                reports the cause.",

        AVAILABLE "Available" {
            meaning: "At least one replica is Ready. EndpointReachable tells whether the published address leads to it.",
            next: "There is nothing to do.",
            remedy: "",
        }
        DELETING "Deleting" {
            meaning: "The cluster is being deleted.",
            next: "The condition Deleting tells how far the deletion is.",
            remedy: "",
        }
    }

    condition control_plane_functional "ControlPlaneFunctional" {
        tells: "Whether at least one replica of the control plane is Ready.",

        KUBE_SYSTEM_NAMESPACE_FOUND "KubeSystemNamespaceFound" {
            meaning: "At least one replica is Ready.",
            next: "There is nothing to do.",
            remedy: "",
        }
        HIBERNATED "Hibernated" {
            meaning: "The cluster has no pods, as spec.hibernate asks for.",
            next: "The controller starts the pods when spec.hibernate is false again.",
            remedy: "",
        }
        RESTORING "Restoring" {
            meaning: "The cluster is down while a Snapshot is restored, or while etcd restarts from one member.",
            next: "The condition Restoring or EtcdHealthy tells how far that is.",
            remedy: "",
        }
        NOT_FOUND "NotFound" {
            meaning: "The StatefulSet of the control plane does not exist yet.",
            next: "The controller creates it when the CAs exist and the address of the API is known.",
            remedy: "If that takes long, look for the cause in the other conditions.",
        }
        NO_READY_REPLICAS "NoReadyReplicas" {
            meaning: "No replica is Ready; the message tells the cause, if Kubernetes reports one.",
            next: "The controller waits until a replica is Ready.",
            remedy: "If that takes more than a few minutes, look for the cause with `kubectl describe pod` \
                     and `kubectl logs`.",
        }
    }

    condition kubeconfig_secret_available "KubeconfigSecretAvailable" {
        tells: "Whether the Secret with the kubeconfig exists.",

        CREATED "Created" {
            meaning: "The Secret exists.",
            next: "The controller renews the kubeconfig after half of its lifetime.",
            remedy: "",
        }
        NO_READY_REPLICAS "NoReadyReplicas" {
            meaning: "The Secret does not exist yet, because no replica has been Ready.",
            next: "The controller creates it when the first replica is Ready.",
            remedy: "",
        }
        NOT_OURS "NotOurs" {
            meaning: "Somebody else has created a Secret with the name that the kubeconfig needs.",
            next: "The controller leaves that Secret alone.",
            remedy: "Delete that Secret, or create it again with another name.",
        }
    }

    condition control_plane_exposed "ControlPlaneExposed" {
        tells: "Whether the address of the API is known, and whether its routes work.",

        IN_CLUSTER_SERVICE "InClusterService" {
            meaning: "The API is reached through a Service of type ClusterIP, which works inside the \
                      management cluster only.",
            next: "There is nothing to do.",
            remedy: "",
        }
        CLUSTER_WITH_EXTERNAL_ADDRESS "ClusterWithExternalAddress" {
            meaning: "The API is reached at the address in the message.",
            next: "There is nothing to do.",
            remedy: "",
        }
        INGRESS_HOST "IngressHost" {
            meaning: "The API is reached through an Ingress, at the address in the message.",
            next: "There is nothing to do.",
            remedy: "",
        }
        GATEWAY_HOST "GatewayHost" {
            meaning: "The API is reached through a Gateway, at the address in the message.",
            next: "There is nothing to do.",
            remedy: "",
        }
        WAITING_FOR_ROUTE "WaitingForRoute" {
            meaning: "The ingress controller or the Gateway does not serve the host names yet.",
            next: "The controller waits for that.",
            remedy: "If that takes long, check that the Gateways in spec.gateway.parentRefs exist.",
        }
        ROUTE_NOT_ACCEPTED "RouteNotAccepted" {
            meaning: "The Gateway refuses a TLSRoute of the cluster.",
            next: "The controller waits until a Gateway accepts it.",
            remedy: "The Gateway needs a TLS listener in mode Passthrough whose hostname and allowedRoutes \
                     admit the route.",
        }
        TLS_NOT_PASSED_THROUGH "TLSNotPassedThrough" {
            meaning: "The host name of the API answers with a certificate of somebody else, usually that \
                      of the ingress controller.",
            next: "The controller tries again at least once a minute.",
            remedy: "Make the ingress controller or the Gateway pass TLS through.",
        }
        WAITING_FOR_ADDRESS "WaitingForAddress" {
            meaning: "The Service of the API has no address yet.",
            next: "The controller waits for the address before it creates pods.",
            remedy: "If spec.service.type is LoadBalancer, check that the management cluster provides load \
                     balancers.",
        }
        NO_READY_NODE "NoReadyNode" {
            meaning: "No node of the management cluster can be used as the address of a Service of type \
                      NodePort.",
            next: "The controller waits for a node that is Ready, schedulable, and has an address of the \
                   right IP family.",
            remedy: "Provide such a node, or set spec.externalAddress.",
        }
        NODE_NOT_READY "NodeNotReady" {
            meaning: "The node whose address is published is not Ready, or gone.",
            next: "Once it is gone, or after ten minutes, the API moves to another node.",
            remedy: "Bring the node back, or join the workers again after the move. Set spec.externalAddress to avoid this.",
        }
        NODE_PORT_TAKEN "NodePortTaken" {
            meaning: "Another Service uses a node port that the spec asks for.",
            next: "The controller tries again until the port is free.",
            remedy: "Choose another port in spec.service, or free this one.",
        }
    }

    condition certificates_available "CertificatesAvailable" {
        tells: "Whether the CAs exist and can be used, and the certificates of etcd too.",

        CREATED "Created" {
            meaning: "All CAs exist; the message names those that expire soon.",
            next: "The controller renews the certificates of etcd in time, but never a CA.",
            remedy: "",
        }
        CREATING "Creating" {
            meaning: "The CAs are being generated.",
            next: "The controller creates pods when all CAs exist.",
            remedy: "",
        }
        CA_LOST "CALost" {
            meaning: "The Secret of a CA is missing, although pods have run with that CA.",
            next: "The controller generates no other CA, because nodes and clients would not trust it, and \
                   leaves the pods as they are.",
            remedy: "Restore the Secret that the message names from a backup.",
        }
        SIGNING_KEY_MISSING "SigningKeyMissing" {
            meaning: "The Secret of a CA has no private key, so nothing can be signed with it.",
            next: "The controller leaves the pods as they are until the key exists.",
            remedy: "Add the private key as tls.key to the Secret that the message names.",
        }
        INVALID_CERTIFICATE_REF "InvalidCertificateRef" {
            meaning: "A Secret with a CA or a certificate is missing or incomplete, or the running pods do \
                      not trust its CA.",
            next: "The controller leaves the pods as they are until that is corrected.",
            remedy: "Correct the Secret that the message names, or restore the former one.",
        }
        NOT_OURS "NotOurs" {
            meaning: "A Secret with the name that a certificate of etcd needs belongs to another cluster.",
            next: "The controller leaves that Secret alone, and the pods as they are.",
            remedy: "Create this cluster with another name.",
        }
    }

    condition config_applied "ConfigApplied" {
        tells: "Whether the workload cluster has the part of spec.k0sConfig that k0s reads while it runs.",

        APPLIED "Applied" {
            meaning: "The workload cluster has stored the current configuration.",
            next: "The controller watches whether k0s accepts it and the components keep running.",
            remedy: "",
        }
        CONFIG_ROLLED_BACK "ConfigRolledBack" {
            meaning: "New settings stopped the scheduler or the controller manager, so the former ones are back.",
            next: "The controller applies the rest of the configuration, and tries again when these settings change.",
            remedy: "Correct or remove the setting that the message names.",
        }
        CONFIG_IGNORED "ConfigIgnored" {
            meaning: "The workload cluster has stored the configuration, but k0s rejects it.",
            next: "Running components keep their former settings, and a controller that restarts may not start them.",
            remedy: "Correct the setting that the message names.",
        }
        REJECTED "Rejected" {
            meaning: "The workload cluster refuses the configuration.",
            next: "The controller tries again, at least every five minutes.",
            remedy: "Correct spec.k0sConfig.",
        }
        PENDING "Pending" {
            meaning: "The configuration is not applied yet, because it is new or the API is not serving.",
            next: "The controller applies it as soon as the workload cluster answers.",
            remedy: "",
        }
        WORKLOAD_CLUSTER_UNREACHABLE "WorkloadClusterUnreachable" {
            meaning: "The configuration has changed and is not applied yet, because the workload cluster \
                      does not answer.",
            next: "The controller tries again, at least every five minutes.",
            remedy: "If it goes on, remove the cause that the message names.",
        }
    }

    condition components_healthy "ControlPlaneComponentsHealthy" {
        tells: "Whether the scheduler, the controller manager and konnectivity work; it is present while a replica is Ready.",

        HEALTHY "Healthy" {
            meaning: "No component that could be checked is failing.",
            next: "The controller checks again every minute.",
            remedy: "",
        }
        SCHEDULER_UNHEALTHY "SchedulerUnhealthy" {
            meaning: "The scheduler does not run, so new pods may get no node.",
            next: "If a change of the k0s configuration caused this, the controller takes it back.",
            remedy: "Correct the scheduler's settings in the k0s configuration or in the flags of k0s.",
        }
        CONTROLLER_MANAGER_UNHEALTHY "ControllerManagerUnhealthy" {
            meaning: "The controller manager does not run, so Deployments may get no pods and Nodes no pod range.",
            next: "If a change of the k0s configuration caused this, the controller takes it back.",
            remedy: "Correct the network ranges, or the controller manager's settings in the k0s configuration or in the flags of k0s.",
        }
        KONNECTIVITY_UNHEALTHY "KonnectivityUnhealthy" {
            meaning: "The API server cannot reach Ready Nodes, so logs, exec and webhooks fail.",
            next: "The controller checks again every minute.",
            remedy: "Remove the cause that the message names.",
        }
        INSPECTION_FAILED "InspectionFailed" {
            meaning: "No API server reports on its components.",
            next: "The controller keeps asking, and holds up nothing meanwhile.",
            remedy: "If it goes on, let the manager reach the API server.",
        }
    }

    condition endpoint_reachable "EndpointReachable" {
        tells: "Whether a TLS handshake from the manager reaches this cluster at its published address; it holds up nothing.",

        REACHABLE "Reachable" {
            meaning: "The address answers with a certificate of the cluster's CA.",
            next: "The controller checks again every minute.",
            remedy: "",
        }
        ENDPOINT_UNREACHABLE "EndpointUnreachable" {
            meaning: "The address has never answered the manager.",
            next: "The controller checks again every minute.",
            remedy: "Correct the address, its DNS record or its load balancer; if only the manager has no route to it, set \
                     the annotation k0smotron.io/check-endpoint to false.",
        }
        ENDPOINT_FOREIGN "EndpointForeign" {
            meaning: "Another server answers at the address.",
            next: "The controller checks again every minute.",
            remedy: "Correct the address or its DNS record, or make its load balancer pass TLS through.",
        }
        ENDPOINT_LOST "EndpointLost" {
            meaning: "The address has led to this cluster before, and no longer does.",
            next: "The controller checks again every minute.",
            remedy: "Repair the load balancer or the DNS record of the address.",
        }
        NOT_CHECKED "NotChecked" {
            meaning: "The address is a loopback or link-local one, which the manager does not dial.",
            next: "There is nothing to do.",
            remedy: "",
        }
    }

    condition control_plane_scaling "ControlPlaneScaling" {
        tells: "Whether the number of control plane pods is changing.",

        CONTROL_PLANE_WITH_DESIRED_REPLICAS "ControlPlaneWithDesiredReplicas" {
            meaning: "There are as many pods as needed.",
            next: "There is nothing to do.",
            remedy: "",
        }
        SCALING_UP "ScalingUp" {
            meaning: "There are fewer pods than needed, because some are new or restart.",
            next: "Kubernetes creates the missing pods one after the other.",
            remedy: "",
        }
        SCALING_DOWN "ScalingDown" {
            meaning: "There are more pods than needed.",
            next: "Kubernetes deletes the surplus pods one after the other.",
            remedy: "",
        }
        NOT_FOUND "NotFound" {
            meaning: "The StatefulSet of the control plane does not exist yet.",
            next: "The controller creates it when the CAs exist and the address of the API is known.",
            remedy: "",
        }
    }

    condition control_plane_up_to_date "ControlPlaneUpToDate" {
        tells: "Whether all pods of the control plane and of etcd run as the spec asks for.",

        ALL_REPLICAS_UP_TO_DATE "AllReplicasUpToDate" {
            meaning: "All pods run as the spec asks for.",
            next: "The controller restarts control plane pods after 305 days, before their certificates \
                   expire.",
            remedy: "",
        }
        NOT_ALL_REPLICAS_UP_TO_DATE "NotAllReplicasUpToDate" {
            meaning: "Some pods do not exist yet, or do not run as the spec asks for.",
            next: "The controller restarts one pod at a time, and waits until it is Ready before it restarts \
                   the next.",
            remedy: "",
        }
        HIBERNATED "Hibernated" {
            meaning: "The cluster is hibernated, so changes of the spec reach no pod yet.",
            next: "The controller starts the pods when spec.hibernate is false again.",
            remedy: "",
        }
        PENDING_CHANGE "PendingChange" {
            meaning: "Pods that were taken over from the Go implementation lack a change of the spec.",
            next: "They keep running as they are.",
            remedy: "Set the annotation k0smotron.io/restart-at as the message says.",
        }
        OUTSIDE_WINDOW "OutsideWindow" {
            meaning: "Pods are due for a restart, but spec.rollout.window is closed.",
            next: "The controller restarts them at the time in the message.",
            remedy: "To restart them now, remove the window.",
        }
        ROLLOUT_STALLED "RolloutStalled" {
            meaning: "A pod with the new template crashes, is not Ready in time, or cannot pull its image.",
            next: "Any other pods keep running. If none is Ready, the last good template returns where that is safe.",
            remedy: "Correct the spec, or set it back to what worked before.",
        }
        VOLUMES_GROWING "VolumesGrowing" {
            meaning: "The volumes of etcd or of the control plane are smaller than the spec asks for.",
            next: "The storage provider grows them. Pods restart only if their file system does not grow \
                   otherwise, one at a time.",
            remedy: "If that takes long, read the events of the PVC that the message names. Storage that \
                     grows only while it is detached is not supported.",
        }
        TAKING_SNAPSHOT "TakingSnapshot" {
            meaning: "A minor upgrade waits for the Snapshot that spec.backup.before asks for.",
            next: "It goes on as soon as that Snapshot is stored.",
            remedy: "",
        }
        SNAPSHOT_FAILED "SnapshotFailed" {
            meaning: "A minor upgrade waits, because the Snapshot that spec.backup.before asks for has failed.",
            next: "The controller requests another one within ten minutes, and keeps the pods running.",
            remedy: "Remove the cause that the message names, or set the annotation that it gives to go on without a Snapshot.",
        }
        UPGRADE_BLOCKED "UpgradeBlocked" {
            meaning: "The version in the spec cannot follow the one that runs, or the nodes must be upgraded \
                      or asked first.",
            next: "The controller leaves the pods as they are until the upgrade is possible.",
            remedy: "Set a version that the message allows, or upgrade the nodes that it names.",
        }
    }

    condition etcd_healthy "EtcdHealthy" {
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
            remedy: "Remove the cause that the message names; for a quota, set spec.storage.etcd.resources.",
        }
        MEMBER_NOT_READY "MemberNotReady" {
            meaning: "A member is not Ready, but etcd works, because the others have a quorum.",
            next: "The controller waits for the member, and replaces it if its PVC is gone.",
            remedy: "Remove the cause that the message names. Replace the member only if its volume is lost.",
        }
        QUORUM_LOST "QuorumLost" {
            meaning: "Too few members are Ready, so etcd accepts no writes.",
            next: "The controller changes nothing in etcd until enough members are Ready.",
            remedy: "Bring back the pods of etcd with their volumes. If those are lost, restart from a surviving member with \
                     kubectl k0smotron recover, or restore a backup.",
        }
        RECOVERING "Recovering" {
            meaning: "The quorum is lost, and etcd restarts from one member, as a user has asked.",
            next: "When the API is back, the controller deletes the other members' PVCs, and adds new members.",
            remedy: "",
        }
        MEMBERSHIP_UNKNOWN "MembershipUnknown" {
            meaning: "There is data of etcd but no record of its members, and no member answers. Or etcd no \
                      longer lists members that the controller has not removed.",
            next: "The controller changes nothing in etcd until it is known which data counts.",
            remedy: "Find out with `kubectl describe pod` and `kubectl logs` why the pods of etcd are not \
                     Ready. If you have restored etcd on purpose, delete the PVCs that the message names.",
        }
    }

    condition nodes_available "NodesAvailable" {
        tells: "Present only while a pod or its volume is on a node that is down; a K0smotronControlPlane repeats it.",

        NODE_DOWN "NodeDown" {
            meaning: "The node of a pod is not Ready.",
            next: "A pod without data moves to another node. One with data waits for its node.",
            remedy: "Bring the node back. If it is lost, power it off and delete the Node.",
        }
        MOST_NODES_DOWN "MostNodesDown" {
            meaning: "Most nodes are not Ready, which points to the network or the API server.",
            next: "No pod is moved until at least half of the nodes are Ready.",
            remedy: "Repair the management cluster, or delete the Nodes that are lost.",
        }
        VOLUME_STRANDED "VolumeStranded" {
            meaning: "The volume of an etcd member is tied to a node that is gone or being drained.",
            next: "The member is replaced if the others have a quorum.",
            remedy: "Without a quorum, bring the node back with its disk, or restore a Snapshot.",
        }
    }

    condition storage_available "StorageAvailable" {
        tells: "Present only while the database is short of space; a K0smotronControlPlane repeats it.",

        ALMOST_FULL "AlmostFull" {
            meaning: "The database has used more than 70% of its space.",
            next: "Writes fail when it is full.",
            remedy: "Enlarge the volume or the quota as the message says. With etcd, you can delete objects instead.",
        }
        FULL "Full" {
            meaning: "The etcd database has reached its quota, and refuses writes.",
            next: "The controller reclaims free space every minute, and ends the alarm when there is room.",
            remedy: "Enlarge the volume or the quota as the message says, or delete objects.",
        }
    }

    condition resilient "Resilient" {
        tells: "Present only while the cluster depends on one of several nodes or zones, or on deleted PVCs; a K0smotronControlPlane repeats it.",

        NODE_ADDRESS "NodeAddress" {
            meaning: "Workers reach the API at the address of one node.",
            next: "When that node is replaced, all workers must join again.",
            remedy: "Set spec.externalAddress to a name that leads to all nodes, or use a load balancer.",
        }
        QUORUM_IN_ONE_PLACE "QuorumInOnePlace" {
            meaning: "The database loses its quorum if one node or zone fails.",
            next: "Members stay where their volumes are.",
            remedy: "Move a member: delete its pod, or replace it if its volume cannot follow.",
        }
        VOLUMES_DELETED "VolumesDeleted" {
            meaning: "PVCs of the database have been deleted, and last only as long as their pods.",
            next: "Unless the other PVCs are a quorum, the cluster loses its data or its quorum when those pods end.",
            remedy: "Follow the steps in the message, before any pod restarts for another reason.",
        }
    }

    condition hosting_cluster_reachable "HostingClusterReachable" {
        tells: "Whether the cluster of spec.remoteHostCluster can be used; if not, Reconciled repeats the reason.",

        REACHABLE "Reachable" {
            meaning: "The hosting cluster answers.",
            next: "There is nothing to do.",
            remedy: "",
        }
        TOO_MANY_OBJECTS "TooManyObjects" {
            meaning: "The watched objects in the hosting cluster exceed what the manager keeps in memory.",
            next: "Nothing is changed there. They are listed again every five minutes.",
            remedy: "Remove our labels from unrelated objects, or host fewer control planes there.",
        }
        KUBECONFIG_MISSING "KubeconfigMissing" {
            meaning: "The Secret with the kubeconfig of the hosting cluster does not exist.",
            next: "Running pods stay as they are.",
            remedy: "Create the Secret.",
        }
        KUBECONFIG_NOT_GRANTED "KubeconfigNotGranted" {
            meaning: "The Secret is in another namespace, and does not exist or does not allow this use.",
            next: "Running pods stay as they are.",
            remedy: "Ask its owner to run the command in the message.",
        }
        KUBECONFIG_REFUSED "KubeconfigRefused" {
            meaning: "The kubeconfig cannot be read, or contains commands, files or other settings that are not allowed.",
            next: "Running pods stay as they are.",
            remedy: "Use a kubeconfig with embedded credentials.",
        }
        UNREACHABLE "Unreachable" {
            meaning: "The hosting cluster does not answer, or does not accept the credentials.",
            next: "Running pods stay as they are, and the controller keeps trying.",
            remedy: "Check the network, and whether the credentials have expired.",
        }
        FORBIDDEN "Forbidden" {
            meaning: "The user of the kubeconfig lacks a right in the hosting cluster.",
            next: "Running pods stay as they are, and the controller keeps trying.",
            remedy: "Grant the right that the message names.",
        }
    }

    condition deleting "Deleting" {
        tells: "Whether the cluster is being deleted.",

        NOT_DELETING "NotDeleting" {
            meaning: "The cluster is not being deleted.",
            next: "There is nothing to do.",
            remedy: "",
        }
        TAKING_SNAPSHOT "TakingSnapshot" {
            meaning: "The deletion waits for the Snapshot that spec.backup.before asks for.",
            next: "It goes on as soon as that Snapshot is stored.",
            remedy: "",
        }
        SNAPSHOT_FAILED "SnapshotFailed" {
            meaning: "The deletion waits, because the Snapshot that spec.backup.before asks for has failed.",
            next: "The controller requests another one within ten minutes, and deletes nothing.",
            remedy: "Remove the cause that the message names, or set the annotation that it gives to go on without a Snapshot.",
        }
        WAITING_FOR_HOSTING_CLUSTER "WaitingForHostingCluster" {
            meaning: "The cluster is being deleted, but its hosting cluster cannot be used.",
            next: "After 15 minutes the deletion ends, and leaves the objects there.",
            remedy: "To end it at once, set the annotation k0smotron.io/abandon-hosting-cluster to true.",
        }
        WAITING_FOR_PODS "WaitingForPods" {
            meaning: "The cluster is being deleted; the message names the current step.",
            next: "The controller deletes the control plane, then etcd, and then removes its finalizer.",
            remedy: "If only finalizers of others remain, find out why their controllers do not remove them.",
        }
    }

    condition reconciled "Reconciled" {
        tells: "Whether the controller follows the spec.",

        RECONCILED "Reconciled" {
            meaning: "The controller follows the spec.",
            next: "There is nothing to do.",
            remedy: "",
        }
        INVALID_SPEC "InvalidSpec" {
            meaning: "The spec has errors, or asks for a change that a cluster that exists does not support.",
            next: "Until they are corrected, the controller follows the last valid spec, if there is one.",
            remedy: "Correct the fields that the message names.",
        }
        INVALID_PATCH "InvalidPatch" {
            meaning: "A patch or a pod template cannot be applied, or the API server refuses the result.",
            next: "Until it is corrected, the controller follows the last valid spec, if there is one.",
            remedy: "Correct or remove what the message names.",
        }
        NOT_TAKEN_OVER "NotTakenOver" {
            meaning: "The Go implementation created the cluster, and something keeps the manager from taking it over.",
            next: "The controller writes only the status. The pods keep running, and the cluster can be deleted.",
            remedy: "Remove the obstacle that the message names.",
        }
        ROOT_OWNER_LOST "RootOwnerLost" {
            meaning: "The hosting cluster lacks the ConfigMap that owns the objects of this control plane.",
            next: "Nothing is created, because the control plane may still run in another cluster.",
            remedy: "Restore the former kubeconfig of the hosting cluster.",
        }
        CLAIMING "ClaimingHostingCluster" {
            meaning: "The ConfigMap that owns the objects in the hosting cluster is being created or taken over.",
            next: "The other objects follow.",
            remedy: "",
        }
        HOST_TAKEN "HostTaken" {
            meaning: "A host name in spec.ingress or spec.gateway belongs to another cluster.",
            next: "Until it is free, the controller follows the last valid spec, if there is one.",
            remedy: "Choose another host name, or remove it from the cluster that the message names.",
        }
        GATEWAY_API_MISSING "GatewayAPIMissing" {
            meaning: "The spec has a gateway, but TLSRoutes are not installed or cannot be watched.",
            next: "Until they can, the controller follows the last valid spec, if there is one.",
            remedy: "Install the CRDs of the Gateway API, including TLSRoute.",
        }
        WAITING_FOR_ROUTE "WaitingForRoute" {
            meaning: "The spec gives a running cluster a new host name, whose route is not known to work yet.",
            next: "Until it does, the cluster keeps its address, and no pod restarts for the new one.",
            remedy: "If that takes long, correct what the message names.",
        }
        DATA_SOURCE_MISSING "DataSourceMissing" {
            meaning: "The Secret with the address of the database, or with the certificates for an external etcd, is \
                      missing or incomplete.",
            next: "The controller creates and changes no pods until it exists.",
            remedy: "Create the Secret that the message names.",
        }
        WAITING_FOR_FORMER_CLUSTER "WaitingForFormerCluster" {
            meaning: "Objects of a deleted cluster of the same name still exist.",
            next: "The controller waits until Kubernetes has deleted them.",
            remedy: "If that takes long, check the finalizers of the object that the message names.",
        }
        DATA_MISSING "DataMissing" {
            meaning: "The cluster has served, and the volumes with its data are gone or empty.",
            next: "It stays down, because its workers would drop their pods if it started empty.",
            remedy: "Restore a Snapshot or the volumes, or start empty with the annotation in the message.",
        }
        WAITING_FOR_RESTORE "WaitingForRestore" {
            meaning: "The Cluster comes from a backup, and some of its objects have not arrived.",
            next: "The controller waits for CAs without a limit, and for other objects for 30 seconds.",
            remedy: "Restore the object that the message names.",
        }
        VOLUMES_OF_FORMER_CLUSTER "VolumesOfFormerCluster" {
            meaning: "PVCs of a deleted cluster of the same name exist, and their data may still be needed.",
            next: "The controller creates nothing until it is decided what happens to them.",
            remedy: "Choose another name, or use their data again with the annotation \
                     k0smotron.io/reuse-volumes: \"true\".",
        }
        POD_REFUSED "PodRefused" {
            meaning: "Pod Security, a quota or a policy refuses a pod of the control plane or of etcd.",
            next: "The StatefulSet tries again, at growing intervals. A restart that is due waits.",
            remedy: "Remove the cause that the message names. The pods need the Pod Security level baseline; \
                     for restricted, set spec.podSecurity; for a quota, set spec.resources and spec.storage.etcd.resources.",
        }
        EXPANSION_NOT_ALLOWED "ExpansionNotAllowed" {
            meaning: "The spec asks for larger volumes, or the database needs them within maxSize, but their \
                      storage class, a quota or a policy does not allow that.",
            next: "The controller leaves what has not grown yet as it is, and asks again every minute.",
            remedy: "Remove the cause that the message names, for example by setting allowVolumeExpansion in \
                     the storage class. Or set the size back, or remove maxSize.",
        }
        APPLY_FAILED "ApplyFailed" {
            meaning: "An object could not be written, or somebody else has created one with a name that this \
                      cluster needs.",
            next: "The controller repeats writes that have failed, and leaves objects of others alone.",
            remedy: "Remove the cause that the message names; if a name is taken, give this cluster another \
                     name.",
        }
    }

    condition restoring "Restoring" {
        tells: "Whether the data is being replaced by that of a Snapshot.",

        CONFIRMATION_NEEDED "ConfirmationNeeded" {
            meaning: "A restore would replace data, or start a copy of a cluster that exists.",
            next: "Nothing is restored without a confirmation.",
            remedy: "Set the annotation that the message shows, or remove spec.restore.",
        }
        WAITING_FOR_SNAPSHOT "WaitingForSnapshot" {
            meaning: "The Snapshot does not exist, or is not stored yet.",
            next: "The restore goes on when it is Ready.",
            remedy: "Correct the name, or apply the manifest from the bucket.",
        }
        REFUSED "Refused" {
            meaning: "The Snapshot cannot be restored into this cluster. No data was changed.",
            next: "The controller tries again.",
            remedy: "Do what the message says.",
        }
        CHECKING "Checking" {
            meaning: "A Job restores the Snapshot into scratch space.",
            next: "If that succeeds, the cluster stops.",
            remedy: "",
        }
        STOPPING "Stopping" {
            meaning: "The pods are ending.",
            next: "The restore goes on when they are gone.",
            remedy: "If a pod stays, bring its node back, or power it off and delete the Node.",
        }
        TAKING_FINAL_SNAPSHOT "TakingFinalSnapshot" {
            meaning: "The present data is being saved.",
            next: "Then its volumes are deleted.",
            remedy: "",
        }
        WAITING_FOR_VOLUME_DELETION "WaitingForVolumeDeletion" {
            meaning: "Old PVCs may hold data that no Snapshot has.",
            next: "The cluster stays down until they are gone, or the restore is cancelled.",
            remedy: "Save what you need from the named PVCs, and delete them.",
        }
        DELETING_VOLUMES "DeletingVolumes" {
            meaning: "The old PVCs are being deleted. The restore can no longer be cancelled.",
            next: "Then a new PVC is filled.",
            remedy: "",
        }
        FILLING_VOLUME "FillingVolume" {
            meaning: "A Job writes the Snapshot to a new PVC.",
            next: "Then the pods start.",
            remedy: "",
        }
        RESTORE_FAILED "RestoreFailed" {
            meaning: "The new PVC could not be filled.",
            next: "The controller tries again.",
            remedy: "Do what the message says, or restore another Snapshot.",
        }
        STARTING "Starting" {
            meaning: "The pods start with the restored data.",
            next: "The restore ends when an API server is Ready.",
            remedy: "",
        }
        RESTORED "Restored" {
            meaning: "The Snapshot in spec.restore has been restored.",
            next: "It is not restored again without a new confirmation.",
            remedy: "",
        }
    }

    condition ready_to_move "ReadyToMove" {
        tells: "Whether clusterctl move would take the data along. It needs spec.backup and Cluster API.",

        READY_TO_MOVE "ReadyToMove" {
            meaning: "The cluster is hibernated, and its final Snapshot is stored.",
            next: "Where it wakes up without its volumes, it restores that Snapshot.",
            remedy: "",
        }
        NOT_HIBERNATED "NotHibernated" {
            meaning: "The cluster runs, so a move would lose data.",
            next: "A move stays blocked.",
            remedy: "Before a move, set spec.hibernate to true.",
        }
        TAKING_FINAL_SNAPSHOT "TakingFinalSnapshot" {
            meaning: "The cluster is stopping and saving its data.",
            next: "It can be moved when its last pod is gone.",
            remedy: "",
        }
        NO_FINAL_SNAPSHOT "NoFinalSnapshot" {
            meaning: "The cluster is hibernated, but only its volumes have the newest data.",
            next: "A move stays blocked.",
            remedy: "Correct what BackupReady reports, wake the cluster and hibernate it again.",
        }
        NOT_PREPARED "NotPrepared" {
            meaning: "Something that a move needs is missing.",
            next: "Nothing else is affected.",
            remedy: "Before a move, do what the message says.",
        }
    }

    condition secrets_encrypted "SecretsEncrypted" {
        tells: "Whether all Secrets are encrypted with the key that spec.secretsEncryption asks for; a \
                K0smotronControlPlane and a K0sControlPlane have this condition too.",

        ENCRYPTED "Encrypted" {
            meaning: "All Secrets are stored with the newest key.",
            next: "The former key stays for reading until the next rotation.",
            remedy: "",
        }
        ADDING_KEY "AddingKey" {
            meaning: "The API servers are getting a new key.",
            next: "Once all API servers have the new key, they start to write with it.",
            remedy: "",
        }
        SWITCHING_KEY "SwitchingKey" {
            meaning: "The API servers are being replaced by ones that write with the new key.",
            next: "Once all API servers write with the new key, the controller rewrites the Secrets.",
            remedy: "",
        }
        REWRITING "Rewriting" {
            meaning: "The controller is storing each Secret again, with the newest key.",
            next: "The condition becomes True, or the next rotation begins.",
            remedy: "",
        }
        WAITING_FOR_SNAPSHOT "WaitingForSnapshot" {
            meaning: "The keys must not change while a Snapshot is being taken.",
            next: "The rotation continues when the Snapshot is stored or has failed.",
            remedy: "",
        }
        REWRITE_FAILED "RewriteFailed" {
            meaning: "A Secret could not be stored again, for example because an admission webhook refuses it.",
            next: "The controller keeps all keys, and tries again.",
            remedy: "Fix the cause that the message names, in the workload cluster.",
        }
        KEYS_UNUSABLE "KeysUnusable" {
            meaning: "The Secret with the keys is missing or damaged, or does not match the API servers.",
            next: "Running API servers keep their keys, and no new ones are generated.",
            remedy: "Restore the Secret as the message says.",
        }
    }

    events {
        DELETED_WITHOUT_SNAPSHOT "DeletedWithoutSnapshot" {
            meaning: "The Snapshot that spec.backup.before asks for was not taken, because the database was gone or went at once, as in a foreground deletion.",
            next: "The deletion ends, and earlier Snapshots stay.",
            remedy: "Delete clusters in the background.",
        }
        CAS_REPLACED "CAsReplaced" {
            meaning: "The cluster has new CAs, as the annotation k0smotron.io/replace-cas asks.",
            next: "The old kubeconfigs and tokens are refused.",
            remedy: "Wake the cluster, and replace its workers or join them again.",
        }
        CREATED "Created" {
            meaning: "The controller begins to create the control plane.",
            next: "It creates the Service and the CAs first, and then the pods.",
            remedy: "",
        }
        ENDPOINT_CHANGED "EndpointChanged" {
            meaning: "The API has another address now.",
            next: "The control plane pods restart one at a time, and workers use the old address until they \
                   join again.",
            remedy: "If the old address does not work any more, replace the workers.",
        }
        ROLLOUT_STARTED "RolloutStarted" {
            meaning: "The pods of the control plane or of etcd have to restart, because of a change.",
            next: "The controller restarts one pod at a time, and waits until it is Ready before it restarts \
                   the next.",
            remedy: "",
        }
        ROLLOUT_FINISHED "RolloutFinished" {
            meaning: "All pods run as the spec asks for.",
            next: "There is nothing to do.",
            remedy: "",
        }
        RESTARTING_POD "RestartingPod" {
            meaning: "The controller restarts a pod; the message tells why.",
            next: "Kubernetes creates the pod again.",
            remedy: "",
        }
        POD_MOVED "PodMoved" {
            meaning: "A pod without data was removed from a node that is down.",
            next: "Kubernetes creates it again on another node.",
            remedy: "",
        }
        CERTIFICATE_RENEWED "CertificateRenewed" {
            meaning: "The controller renews a certificate of etcd.",
            next: "The running pods read the new certificate without a restart.",
            remedy: "",
        }
        CERTIFICATE_RESTART_DUE "CertificateRestartDue" {
            meaning: "A control plane pod restarts within fourteen days, before its certificates expire.",
            next: "The controller restarts it on the day that the message names.",
            remedy: "",
        }
        CA_EXPIRING "CAExpiring" {
            meaning: "A CA expires within 180 days.",
            next: "The controller repeats this event every week, but does not renew the CA.",
            remedy: "Replace the CA before it expires.",
        }
        MEMBER_ADDED "MemberAdded" {
            meaning: "A new member joins etcd, first without a vote.",
            next: "The controller gives it a vote when it has caught up with the others.",
            remedy: "",
        }
        MEMBER_PROMOTED "MemberPromoted" {
            meaning: "A new member of etcd has caught up with the others and has a vote now.",
            next: "There is nothing to do.",
            remedy: "",
        }
        MEMBER_REMOVED "MemberRemoved" {
            meaning: "A member leaves etcd; the message tells why.",
            next: "If it is still needed, it joins again with an empty volume.",
            remedy: "",
        }
        MEMBER_LOST "MemberLost" {
            meaning: "A member of etcd has lost its data.",
            next: "The controller removes it from etcd, and it joins again with an empty volume.",
            remedy: "",
        }
        QUORUM_RECOVERED "QuorumRecovered" {
            meaning: "The data of one member has become that of a new etcd. Writes that only other members had are lost.",
            next: "The controller starts that member and the API servers, and then adds new members.",
            remedy: "",
        }
        DEFRAGMENTED "Defragmented" {
            meaning: "The controller has defragmented a member of etcd.",
            next: "It goes on with the next member, and ends with the leader.",
            remedy: "",
        }
        DEFRAGMENTATION_SKIPPED "DefragmentationSkipped" {
            meaning: "A member of etcd is not defragmented, because the copy of its database may not fit \
                      on its volume.",
            next: "The controller looks again at the next scheduled time.",
            remedy: "Increase spec.storage.etcd.persistence.size.",
        }
        ALARM_DISARMED "AlarmDisarmed" {
            meaning: "The database of etcd had exceeded its quota, and is below it after a defragmentation.",
            next: "It accepts writes again.",
            remedy: "",
        }
        SURGING "Surging" {
            meaning: "The only replica is due for a restart, and a second one starts first.",
            next: "The controller restarts the first pod when the second is Ready, and then removes the \
                   second.",
            remedy: "",
        }
        DATA_KEPT "DataKept" {
            meaning: "The cluster is deleted, but its data stays in the external etcd.",
            next: "Another cluster with the same prefix would find that data.",
            remedy: "Delete the keys with the prefix in the message when nobody needs them.",
        }
        PRUNED "Pruned" {
            meaning: "The controller has deleted objects that are not needed any more.",
            next: "There is nothing to do.",
            remedy: "",
        }
        TIME_IS_OVER "TimeIsOver" {
            meaning: "The time in the annotation k0smotron.io/delete-after is over. A Cluster of Cluster API has \
                      this event and the next two as well.",
            next: "The cluster is deleted.",
            remedy: "",
        }
        INVALID_DELETE_AFTER "InvalidDeleteAfter" {
            meaning: "The annotation k0smotron.io/delete-after is not a duration.",
            next: "The cluster is not deleted until that is corrected.",
            remedy: "Correct the annotation; the duration counts from the creation of the cluster.",
        }
        DELETE_AFTER_IGNORED "DeleteAfterIgnored" {
            meaning: "The annotation k0smotron.io/delete-after is on an object that k0smotron does not delete.",
            next: "The cluster is not deleted.",
            remedy: "Remove the annotation, and do what the message says.",
        }
        HOSTING_CLUSTER_ABANDONED "HostingClusterAbandoned" {
            meaning: "The cluster is deleted, but its pods, keys and PVCs may remain in the hosting cluster.",
            next: "Nothing else happens.",
            remedy: "When nobody needs the data, delete the ConfigMap that the message names, and the PVCs.",
        }
        STARTED_EMPTY "StartedEmpty" {
            meaning: "A user has confirmed that the cluster starts without its lost data.",
            next: "The annotation is removed, and does not apply to a later loss.",
            remedy: "Create the workloads again, and let the workers join again.",
        }
        RESTARTED_EMPTY "RestartedEmpty" {
            meaning: "The database was on an emptyDir, and has been deleted with its pod.",
            next: "The cluster serves an empty database.",
            remedy: "Use a PVC or another storage for a cluster whose data matters.",
        }
        TAKEN_OVER "TakenOver" {
            meaning: "The manager has taken over a cluster of the Go implementation.",
            next: "Its pods stay as they are until a change reaches them.",
            remedy: "Nothing.",
        }
        CONVERSION_DUE "ConversionDue" {
            meaning: "A certificate expires that the manager cannot renew in pods of the Go implementation.",
            next: "Nothing happens by itself.",
            remedy: "Do what the message says before that date.",
        }
        TAKEN_BACK "TakenBack" {
            meaning: "Generated objects had lost their owner, as after a restore from a backup.",
            next: "They belong to the cluster again.",
            remedy: "Nothing.",
        }
        VOLUMES_GROWN "VolumesGrown" {
            meaning: "The volumes with the database have grown by themselves, as maxSize allows.",
            next: "New volumes get that size too. Members of etcd restart one at a time to use the space.",
            remedy: "Nothing, unless the message says that they cannot grow further.",
        }
        VOLUMES_KEPT "VolumesKept" {
            meaning: "The cluster is deleted, but its PVCs stay, as the spec asks for.",
            next: "Another cluster of the same name does not start before the PVCs are deleted or used \
                   again.",
            remedy: "Delete the PVCs when nobody needs their data.",
        }
    }
}

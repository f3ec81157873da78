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
            next: "The condition Deleting shows the progress.",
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
            next: "The condition Restoring or EtcdHealthy shows the progress.",
            remedy: "",
        }
        NOT_FOUND "NotFound" {
            meaning: "The StatefulSet of the control plane does not exist yet.",
            next: "The controller creates it when the CAs exist and the address of the API is known.",
            remedy: "If this lasts, read the conditions CertificatesAvailable, ControlPlaneExposed and \
                     Reconciled with `kubectl describe kmc NAME`.",
        }
        NO_READY_REPLICAS "NoReadyReplicas" {
            meaning: "No control plane pod is Ready, so the API is down.",
            next: "The controller waits until a replica is Ready.",
            remedy: "If this lasts more than a few minutes, look for the cause with `kubectl describe pod \
                     POD` and `kubectl logs POD -c controller`.",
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
            remedy: "If nothing needs the existing Secret, delete it. Otherwise, copy it to another name \
                     first.",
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
            next: "The controller waits until the host names lead to this cluster.",
            remedy: "If this lasts, check that the DNS records of the host names lead to the ingress \
                     controller or the Gateway, and that spec.ingress.className or spec.gateway.parentRefs \
                     names one that exists.",
        }
        ROUTE_NOT_ACCEPTED "RouteNotAccepted" {
            meaning: "The Gateway refuses a TLSRoute of the cluster.",
            next: "The controller waits until a Gateway accepts it.",
            remedy: "Give the Gateway a TLS listener in mode Passthrough whose hostname and allowedRoutes \
                     admit the route.",
        }
        TLS_NOT_PASSED_THROUGH "TLSNotPassedThrough" {
            meaning: "The API's host name answers with a certificate that is not this cluster's, usually the \
                      ingress controller's own.",
            next: "The controller tries again at least once a minute.",
            remedy: "Enable TLS passthrough in the ingress controller, or set the TLS mode of the Gateway's \
                     listener to Passthrough. See docs/one-address.md.",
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
            remedy: "Set spec.externalAddress, or make a node of the management cluster Ready and \
                     schedulable.",
        }
        NODE_NOT_READY "NodeNotReady" {
            meaning: "The API is published at the address of one node, and that node is not Ready or has \
                      been deleted.",
            next: "The API moves to another node's address after ten minutes, or as soon as the Node is \
                   deleted.",
            remedy: "Bring the node back. If the address has already changed, join the workers again. To \
                     prevent this, set spec.externalAddress to a name that leads to all nodes.",
        }
        NODE_PORT_TAKEN "NodePortTaken" {
            meaning: "Another Service uses a node port that the spec asks for.",
            next: "The controller tries again until the port is free.",
            remedy: "Choose another port in spec.service, or delete the Service that uses this port.",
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
            remedy: "Restore the Secret from a backup. If you have none, see \"Lost or expiring CAs\" in \
                     docs/certificates.md.",
        }
        SIGNING_KEY_MISSING "SigningKeyMissing" {
            meaning: "The Secret of a CA has no private key, so nothing can be signed with it.",
            next: "The controller leaves the pods as they are until the key exists.",
            remedy: "Add the CA's private key to its Secret, as tls.key.",
        }
        INVALID_CERTIFICATE_REF "InvalidCertificateRef" {
            meaning: "A Secret with a CA or a certificate is missing or incomplete, or the running pods do \
                      not trust its CA.",
            next: "The controller leaves the pods as they are until that is corrected.",
            remedy: "Put the certificate into the Secret as tls.crt, and its private key as tls.key. If you \
                     have replaced a CA, restore the previous one.",
        }
        NOT_OURS "NotOurs" {
            meaning: "A Secret that this cluster needs for a certificate belongs to another cluster or was \
                      created by somebody else.",
            next: "The controller leaves that Secret alone, and the pods as they are.",
            remedy: "If another cluster owns the Secret, create this cluster under another name. If nothing \
                     needs the Secret, delete it.",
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
            meaning: "New settings stopped the scheduler or the controller manager, so they were rolled back.",
            next: "The controller applies the rest of the configuration, and tries again when these settings change.",
            remedy: "Correct or remove the failing setting in spec.k0sConfig, or in spec.k0sConfigSpec.k0s \
                     of a K0sControlPlane.",
        }
        CONFIG_IGNORED "ConfigIgnored" {
            meaning: "The workload cluster has stored the configuration, but k0s rejects it.",
            next: "Running components keep their previous settings, and a k0s controller that restarts may \
                   fail to start them.",
            remedy: "Correct the rejected setting in spec.k0sConfig, or in spec.k0sConfigSpec.k0s of a \
                     K0sControlPlane.",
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
            remedy: "If this lasts, check that the control plane pods are Ready, and that no NetworkPolicy \
                     or firewall keeps the manager from reaching the API.",
        }
    }

    condition components_healthy "ControlPlaneComponentsHealthy" {
        tells: "Whether the scheduler, the controller manager, konnectivity, CoreDNS and kube-proxy work; it is present while a replica is Ready.",

        HEALTHY "Healthy" {
            meaning: "No component that could be checked is failing.",
            next: "The controller checks again every minute.",
            remedy: "",
        }
        SCHEDULER_UNHEALTHY "SchedulerUnhealthy" {
            meaning: "The scheduler is not running, so new pods may stay Pending.",
            next: "If a change of the k0s configuration caused this, the controller rolls it back.",
            remedy: "Correct the scheduler's settings in the k0s configuration or in the flags of k0s.",
        }
        CONTROLLER_MANAGER_UNHEALTHY "ControllerManagerUnhealthy" {
            meaning: "The controller manager is not running, so Deployments may get no pods, and new Nodes \
                      no pod CIDR.",
            next: "If a change of the k0s configuration caused this, the controller rolls it back.",
            remedy: "Correct the network ranges, or the controller manager's settings in the k0s configuration or in the flags of k0s.",
        }
        KONNECTIVITY_UNHEALTHY "KonnectivityUnhealthy" {
            meaning: "The API server cannot reach Ready Nodes, so logs, exec and webhooks fail.",
            next: "The controller checks again every minute.",
            remedy: "Check that the workload cluster's konnectivity-agent pods in kube-system are running, \
                     and open the port that the message names in your firewalls and load balancer.",
        }
        ADD_ON_UNHEALTHY "AddOnUnhealthy" {
            meaning: "CoreDNS or kube-proxy cannot start on a Node, so pods may not reach Services.",
            next: "The controller checks again every minute.",
            remedy: "Provide the image that the message names, or correct the error in the pod's log.",
        }
        INSPECTION_FAILED "InspectionFailed" {
            meaning: "The manager cannot check the components, because no API server answers its health \
                      requests.",
            next: "The controller keeps trying. No other operation waits for this check.",
            remedy: "If this lasts, check that no NetworkPolicy or firewall keeps the manager from reaching \
                     the API server.",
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
            meaning: "The manager has never been able to connect to the API's published address.",
            next: "The controller checks again every minute.",
            remedy: "Correct the address, its DNS record or its load balancer. If the address works for \
                     clients and only the manager has no route to it, set the annotation \
                     k0smotron.io/check-endpoint to false.",
        }
        ENDPOINT_FOREIGN "EndpointForeign" {
            meaning: "A server without this cluster's certificate answers at the API's published address.",
            next: "The controller checks again every minute.",
            remedy: "Correct the address or its DNS record, or make its load balancer pass TLS through.",
        }
        ENDPOINT_LOST "EndpointLost" {
            meaning: "The API's published address used to lead to this cluster, and no longer does.",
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
            meaning: "A change has not reached a pod whose database is on an emptyDir, or pods that were \
                      taken over from the Go implementation.",
            next: "The pods keep running unchanged until you act.",
            remedy: "Move a database on an emptyDir to a PVC with `kubectl k0smotron persist`. For pods \
                     of the Go implementation, read \"Conversion\" in docs/take-over-hosted.md, and run the \
                     command in the message.",
        }
        OUTSIDE_WINDOW "OutsideWindow" {
            meaning: "Pods are due for a restart, but spec.rollout.window is closed.",
            next: "The controller restarts the pods when the window opens.",
            remedy: "To restart the pods now, remove spec.rollout.window.",
        }
        ROLLOUT_STALLED "RolloutStalled" {
            meaning: "A pod with the new template crashes, is not Ready in time, or cannot pull its image.",
            next: "Any other pods keep running. If no pod is Ready, the controller rolls back to the last \
                   working pod template where that is safe.",
            remedy: "Read the failing pod's events with `kubectl describe pod POD` and its log with `kubectl \
                     logs POD --previous`. Then correct or revert the change of the spec.",
        }
        VOLUMES_GROWING "VolumesGrowing" {
            meaning: "The volumes of etcd or of the control plane are smaller than the spec asks for.",
            next: "The storage provider expands the volumes. Pods restart, one at a time, only if their file \
                   system cannot grow otherwise.",
            remedy: "If this lasts, read the PVC's events with `kubectl describe pvc NAME`. Storage that can \
                     be expanded only while it is detached is not supported.",
        }
        TAKING_SNAPSHOT "TakingSnapshot" {
            meaning: "A minor upgrade waits for a Snapshot.",
            next: "The upgrade continues as soon as that Snapshot is stored.",
            remedy: "",
        }
        SNAPSHOT_FAILED "SnapshotFailed" {
            meaning: "A minor upgrade waits, because its Snapshot has failed.",
            next: "The controller requests another one within ten minutes, and keeps the pods running.",
            remedy: "Fix the backup, as \"A backup fails\" in docs/troubleshooting.md describes. To continue \
                     without a Snapshot, set the control plane's annotation k0smotron.io/skip-snapshot to \
                     the value in the message.",
        }
        UPGRADE_BLOCKED "UpgradeBlocked" {
            meaning: "The cluster cannot go from the running version to the one in the spec, or its Nodes \
                      are too old or have not been checked yet.",
            next: "The controller leaves the pods as they are until the upgrade is possible.",
            remedy: "If you have lowered the version, set it back. Go up one minor version at a time, in spec.version for k0s and in \
                     spec.storage.etcd.image for etcd. Upgrade Nodes that are too old first. See \"Upgrading k0s\" in docs/hosted.md.",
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
            remedy: "Allow the etcd pods in the namespace's Pod Security level, quota or admission policy. \
                     If a quota requires requests or limits, set spec.storage.etcd.resources.",
        }
        MEMBER_NOT_READY "MemberNotReady" {
            meaning: "An etcd member is not Ready. The other members have a quorum, so etcd still works.",
            next: "The controller waits for the member, and replaces it if its PVC is gone.",
            remedy: "Find out why the member is down with `kubectl describe pod POD` and `kubectl logs POD \
                     -c etcd`. Replace the member only if its volume is lost, as docs/storage.md describes.",
        }
        QUORUM_LOST "QuorumLost" {
            meaning: "Too few members are Ready, so etcd accepts no writes.",
            next: "The controller changes nothing in etcd until enough members are Ready.",
            remedy: "Get the etcd pods running again, and do not delete their PVCs. If their volumes are \
                     lost, restart etcd from a surviving member with `kubectl k0smotron recover`, or restore \
                     a backup. See docs/lost.md.",
        }
        RECOVERING "Recovering" {
            meaning: "The quorum is lost, and etcd restarts from one member, as a user has asked.",
            next: "When the API works again, the controller deletes the other members' PVCs, and adds new \
                   members.",
            remedy: "",
        }
        MEMBERSHIP_UNKNOWN "MembershipUnknown" {
            meaning: "The controller cannot tell which members etcd has. Either etcd has data, but no member \
                      is recorded and none answers, or etcd no longer lists members that the controller did \
                      not remove.",
            next: "The controller changes nothing in etcd until it knows which volumes hold the current data.",
            remedy: "Find out why the etcd pods are not Ready with `kubectl describe pod POD` and `kubectl \
                     logs POD -c etcd`. If you have restored etcd on purpose, delete the PVCs that the \
                     message names.",
        }
    }

    condition nodes_available "NodesAvailable" {
        tells: "Present only while a pod or its volume is on a node that is down; a K0smotronControlPlane repeats it.",

        NODE_DOWN "NodeDown" {
            meaning: "A control plane or etcd pod is on a node that is not Ready.",
            next: "A pod without data moves to another node. A pod that holds data waits for its node.",
            remedy: "Bring the node back. If it is lost, power it off and delete the Node. Read \"A node is \
                     down\" in docs/management-nodes.md first, because that can erase data.",
        }
        MOST_NODES_DOWN "MostNodesDown" {
            meaning: "Most nodes are not Ready, which points to the network or the API server.",
            next: "No pod is moved until at least half of the nodes are Ready.",
            remedy: "Repair the network or the API server of the management cluster. If nodes are lost for \
                     good, power them off and delete their Nodes. Read \"A node is down\" in \
                     docs/management-nodes.md first, because that can erase data.",
        }
        VOLUME_STRANDED "VolumeStranded" {
            meaning: "The volume of an etcd member is tied to a node that is gone or being drained.",
            next: "The member is replaced if the others have a quorum.",
            remedy: "If the other members have no quorum, bring the node back with its disk, or restore a \
                     Snapshot. See \"Replacing nodes\" in docs/management-nodes.md.",
        }
    }

    condition storage_available "StorageAvailable" {
        tells: "Present only while the database is short of space; a K0smotronControlPlane repeats it.",

        ALMOST_FULL "AlmostFull" {
            meaning: "The database has used more than 70% of its space.",
            next: "Writes will fail when the database is full.",
            remedy: "Enlarge the database's volume, or raise etcd's --quota-backend-bytes if that is the \
                     limit. With etcd, you can delete objects in the workload cluster instead. See \"A full \
                     database\" in docs/storage.md.",
        }
        FULL "Full" {
            meaning: "The etcd database has reached its quota, and refuses writes.",
            next: "The controller reclaims free space every minute, and clears etcd's alarm when there is \
                   room.",
            remedy: "Raise spec.storage.etcd.persistence.size, or etcd's --quota-backend-bytes if that is \
                     the limit. If you cannot add space, delete objects in the workload cluster. See \"etcd \
                     is full\" in docs/troubleshooting.md.",
        }
    }

    condition resilient "Resilient" {
        tells: "Present only while the cluster depends on one of several nodes or zones, or on deleted PVCs; a K0smotronControlPlane repeats it.",

        NODE_ADDRESS "NodeAddress" {
            meaning: "Workers reach the API at the address of one node.",
            next: "When that node is replaced, all workers must join again.",
            remedy: "Set spec.externalAddress to a name that leads to all nodes, or use a load balancer.",
        }
        ADDRESS_NEEDED "AddressNeeded" {
            meaning: "Workers of this new cluster would reach the API at the address of one of several nodes.",
            next: "The cluster runs, but no worker gets a token or bootstrap data.",
            remedy: "Set spec.externalAddress to a name that leads to all nodes, or to that node's address \
                     to accept the risk.",
        }
        DRAIN_BLOCKED "DrainBlocked" {
            meaning: "The only copy of the data is on a node that is cordoned, and cannot move by itself.",
            next: "A PodDisruptionBudget refuses the eviction of its pod.",
            remedy: "Take one of the ways in the message; docs/management-nodes.md explains them.",
        }
        QUORUM_IN_ONE_PLACE "QuorumInOnePlace" {
            meaning: "The database loses its quorum if one node or zone fails.",
            next: "The controller does not move members by itself.",
            remedy: "Delete the pod of one member on that node or in that zone, so that it is scheduled \
                     elsewhere. If its volume cannot follow, replace the member, as docs/storage.md \
                     describes.",
        }
        VOLUMES_DELETED "VolumesDeleted" {
            meaning: "PVCs of the database have been deleted, and Kubernetes keeps them only as long as \
                      their pods exist.",
            next: "When those pods end, the cluster loses its data or its quorum, unless a majority of the \
                   members has intact PVCs.",
            remedy: "Do not delete a pod or drain a node yet. Follow \"PVCs were deleted while their pods \
                     run\" in docs/lost.md.",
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
            next: "The controller changes nothing in the hosting cluster, and lists the objects again every \
                   five minutes.",
            remedy: "Remove k0smotron's labels from unrelated objects in the hosting cluster, or host fewer \
                     control planes there.",
        }
        KUBECONFIG_MISSING "KubeconfigMissing" {
            meaning: "The Secret with the kubeconfig of the hosting cluster does not exist.",
            next: "Running pods stay as they are.",
            remedy: "Create the Secret that spec.remoteHostCluster.kubeconfigRef names, with the hosting \
                     cluster's kubeconfig.",
        }
        KUBECONFIG_NOT_GRANTED "KubeconfigNotGranted" {
            meaning: "The Secret with the hosting cluster's kubeconfig is in another namespace, and does not \
                      exist or may not be used from this one.",
            next: "Running pods stay as they are.",
            remedy: "Ask the Secret's owner to add this namespace to its annotation \
                     k0smotron.io/allow-use-from.",
        }
        KUBECONFIG_REFUSED "KubeconfigRefused" {
            meaning: "The hosting cluster's kubeconfig cannot be read, or contains commands, file paths or \
                      other settings that are not allowed.",
            next: "Running pods stay as they are.",
            remedy: "Put a kubeconfig with embedded credentials into the Secret that \
                     spec.remoteHostCluster.kubeconfigRef names. See \"The kubeconfig\" in docs/hosting.md.",
        }
        UNREACHABLE "Unreachable" {
            meaning: "The hosting cluster does not answer, or does not accept the credentials.",
            next: "Running pods stay as they are, and the controller keeps trying.",
            remedy: "Check that the manager can reach the hosting cluster's API, and that the credentials in \
                     the Secret of spec.remoteHostCluster.kubeconfigRef have not expired.",
        }
        FORBIDDEN "Forbidden" {
            meaning: "The kubeconfig's user lacks a permission in the hosting cluster.",
            next: "Running pods stay as they are, and the controller keeps trying.",
            remedy: "In the hosting cluster, bind that user to the roles in install/hosting-roles.yaml.",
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
            meaning: "The deletion waits for a Snapshot.",
            next: "The deletion continues as soon as that Snapshot is stored.",
            remedy: "",
        }
        SNAPSHOT_FAILED "SnapshotFailed" {
            meaning: "The deletion waits, because its Snapshot has failed.",
            next: "The controller requests another one. If spec.backup.before is not set, it deletes the cluster \
                   after three failures or ten minutes.",
            remedy: "Fix the backup, as \"A backup fails\" in docs/troubleshooting.md describes. To continue \
                     without a Snapshot, set the control plane's annotation k0smotron.io/skip-snapshot to \
                     the value in the message.",
        }
        WAITING_FOR_HOSTING_CLUSTER "WaitingForHostingCluster" {
            meaning: "The cluster is being deleted, but its hosting cluster cannot be used.",
            next: "After 15 minutes the deletion finishes, and leaves the control plane's objects in the \
                   hosting cluster.",
            remedy: "Restore access to the hosting cluster. To finish the deletion now and leave the objects \
                     there, set the annotation k0smotron.io/abandon-hosting-cluster to true on the \
                     k0smotron.io Cluster.",
        }
        WAITING_FOR_PODS "WaitingForPods" {
            meaning: "The cluster is being deleted; the message names the current step.",
            next: "The controller deletes the control plane, then etcd, and then removes its finalizer.",
            remedy: "If this lasts, look for pods that stay Terminating, and for other controllers' \
                     finalizers in `kubectl get kmc NAME -o yaml`. See \"A deletion is stuck\" in \
                     docs/troubleshooting.md.",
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
            meaning: "The spec has errors, or asks for a change that an existing cluster does not support.",
            next: "Until the spec is corrected, the controller follows the last valid one, if there is one.",
            remedy: "Correct the fields that the message names. `kubectl explain` describes each field.",
        }
        INVALID_PATCH "InvalidPatch" {
            meaning: "A patch or a pod template cannot be applied, or the API server refuses the result.",
            next: "Until it is corrected, the controller follows the last valid spec, if there is one.",
            remedy: "Correct or remove the failing entry of spec.patches, or the failing podTemplate. See \
                     docs/customising.md.",
        }
        NOT_TAKEN_OVER "NotTakenOver" {
            meaning: "The Go implementation created the cluster, and something keeps the manager from taking it over.",
            next: "The controller writes only the status. The pods keep running, and the cluster can be deleted.",
            remedy: "Look up the cause under \"Obstacles\" in docs/take-over-hosted.md, which says how to \
                     remove it.",
        }
        ROOT_OWNER_LOST "RootOwnerLost" {
            meaning: "The hosting cluster lacks the ConfigMap that owns the objects of this control plane.",
            next: "Nothing is created, because the control plane may still run in another cluster.",
            remedy: "If the kubeconfig in spec.remoteHostCluster.kubeconfigRef has changed, restore the \
                     previous one. Otherwise, restore the ConfigMap NAME-root-owner in the hosting cluster.",
        }
        CLAIMING "ClaimingHostingCluster" {
            meaning: "The ConfigMap that owns the objects in the hosting cluster is being created or taken over.",
            next: "The other objects follow.",
            remedy: "",
        }
        HOST_TAKEN "HostTaken" {
            meaning: "A host name in spec.ingress or spec.gateway belongs to another cluster.",
            next: "Until the name is free, the controller follows the last valid spec, if there is one.",
            remedy: "Choose another host name in spec.ingress or spec.gateway, or remove this one from the \
                     other cluster.",
        }
        GATEWAY_API_MISSING "GatewayAPIMissing" {
            meaning: "The spec has a gateway, but TLSRoutes are not installed or cannot be watched.",
            next: "Until TLSRoutes can be watched, the controller follows the last valid spec, if there is \
                   one.",
            remedy: "Install the CRDs of the Gateway API, including TLSRoute.",
        }
        WAITING_FOR_ROUTE "WaitingForRoute" {
            meaning: "The spec gives a running cluster a new host name, whose route is not known to work yet.",
            next: "Until the route works, the cluster keeps its current address, and no pod restarts for the \
                   new one.",
            remedy: "If this lasts, check that the new host name resolves to the ingress controller or the \
                     Gateway, and that TLS is passed through. See \"Changing the address\" in \
                     docs/one-address.md.",
        }
        DATA_SOURCE_MISSING "DataSourceMissing" {
            meaning: "The Secret with the address of the database, or with the certificates for an external etcd, is \
                      missing or incomplete.",
            next: "The controller creates and changes no pods until it exists.",
            remedy: "Create the Secret that spec.storage refers to, or add the key that it lacks. See \
                     docs/databases.md.",
        }
        WAITING_FOR_FORMER_CLUSTER "WaitingForFormerCluster" {
            meaning: "Objects of a deleted cluster of the same name still exist.",
            next: "The controller waits until Kubernetes has deleted them.",
            remedy: "If this lasts, check which finalizer holds the leftover object, with `kubectl get KIND \
                     NAME -o yaml`.",
        }
        DATA_MISSING "DataMissing" {
            meaning: "The cluster's data is missing: the cluster has run before, but its volumes have been \
                      deleted or are empty.",
            next: "The control plane stays down, because the workers would stop their pods if it started \
                   with an empty database.",
            remedy: "Restore the volumes. If the cluster has a Snapshot, you can instead run `kubectl k0smotron \
                     restore NAME --from SNAPSHOT`. If no copy is left, the annotation k0smotron.io/start-empty \
                     gives up the data. See \"Lost data\" in docs/storage.md.",
        }
        WAITING_FOR_RESTORE "WaitingForRestore" {
            meaning: "The Cluster was restored from a backup, and some of its objects have not been restored \
                      yet.",
            next: "The controller waits for CAs without a limit, and for other objects for 30 seconds.",
            remedy: "Restore the missing object from the same backup. See \"Restoring the management \
                     cluster\" in docs/backup-and-move.md.",
        }
        VOLUMES_OF_FORMER_CLUSTER "VolumesOfFormerCluster" {
            meaning: "PVCs of a deleted cluster of the same name exist, and their data may still be needed. Or they are reused, \
                      and their data needs other versions or another network.",
            next: "The controller creates nothing until those PVCs are reused or deleted.",
            remedy: "To reuse the data, the k0smotron.io Cluster needs the annotation k0smotron.io/reuse-volumes: \"true\" \
                     and the settings that the message names. Otherwise, give this \
                     cluster another name, or delete the PVCs once nobody needs their data.",
        }
        POD_REFUSED "PodRefused" {
            meaning: "Pod Security, a quota or a policy refuses a pod of the control plane or of etcd, or its PVC.",
            next: "The StatefulSet tries again, at growing intervals. A restart that is due waits.",
            remedy: "Allow the pods in the namespace's Pod Security level, quota or admission policy. They \
                     need the level baseline, unless spec.podSecurity is Restricted. If a quota requires \
                     requests or limits, set spec.resources and spec.storage.etcd.resources.",
        }
        EXPANSION_NOT_ALLOWED "ExpansionNotAllowed" {
            meaning: "The volumes have to grow, because of the spec or within maxSize, but their \
                      StorageClass, a quota or a policy does not allow that.",
            next: "The controller leaves the remaining volumes as they are, and tries again every minute.",
            remedy: "Set allowVolumeExpansion to true in the StorageClass, or raise the namespace's storage \
                     quota. To keep the current size instead, revert the size in the spec or remove maxSize.",
        }
        APPLY_FAILED "ApplyFailed" {
            meaning: "An object could not be written, or somebody else has created one with a name that this \
                      cluster needs.",
            next: "The controller repeats writes that have failed, and leaves objects of others alone.",
            remedy: "If the API server refused a write, correct the permission, quota or admission webhook \
                     that its error names. If a name is taken, create this cluster under another name. For a \
                     restored Cluster in a hosting cluster, see \"Moving and restoring\" in docs/hosting.md.",
        }
    }

    condition restoring "Restoring" {
        tells: "Whether the data is being replaced by that of a Snapshot.",

        CONFIRMATION_NEEDED "ConfirmationNeeded" {
            meaning: "A restore would replace data, or start a copy of a cluster that exists.",
            next: "Nothing is restored without a confirmation.",
            remedy: "To confirm the restore, set the control plane's annotation k0smotron.io/reinitialize to \
                     the value in the message. To cancel it, remove spec.restore.",
        }
        WAITING_FOR_SNAPSHOT "WaitingForSnapshot" {
            meaning: "The Snapshot does not exist, or is not stored yet.",
            next: "The restore continues when the Snapshot is Ready.",
            remedy: "Compare spec.restore.snapshot with `kubectl get snapshots.k0smotron.io`. If the \
                     Snapshot exists only in the bucket, apply the manifest that is stored beside its file.",
        }
        REFUSED "Refused" {
            meaning: "The Snapshot cannot be restored into this cluster. No data was changed.",
            next: "The controller keeps trying, and starts a confirmed restore as soon as the cause is gone.",
            remedy: "Remove the cause that the message names. If you no longer want the restore, remove the \
                     annotation k0smotron.io/reinitialize and spec.restore.",
        }
        CHECKING "Checking" {
            meaning: "A Job restores the Snapshot into scratch space.",
            next: "If that succeeds, the controller stops the control plane to replace its data.",
            remedy: "",
        }
        STOPPING "Stopping" {
            meaning: "The control plane's pods are being stopped for the restore.",
            next: "The restore continues when the pods have terminated.",
            remedy: "If a pod stays Terminating, bring its node back, or power the node off and delete the \
                     Node.",
        }
        TAKING_FINAL_SNAPSHOT "TakingFinalSnapshot" {
            meaning: "The cluster's current data is being saved in a final Snapshot.",
            next: "The controller then deletes the old volumes.",
            remedy: "",
        }
        WAITING_FOR_VOLUME_DELETION "WaitingForVolumeDeletion" {
            meaning: "Old PVCs may hold data that no Snapshot has.",
            next: "The cluster stays down until you delete those PVCs or cancel the restore.",
            remedy: "Save what you need from the old PVCs, and then delete them. See \"If there is no final \
                     Snapshot\" in docs/restore.md.",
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
            meaning: "The Snapshot could not be written to the new PVC.",
            next: "The controller tries again.",
            remedy: "Fix the error in the message, or restore another Snapshot. If the volume is too small, \
                     raise its size in the spec and delete the new PVC.",
        }
        STARTING "Starting" {
            meaning: "The pods start with the restored data.",
            next: "The restore ends when an API server is Ready, and a copy has lost the original's Nodes and tokens.",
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
            meaning: "The cluster is hibernated without a final Snapshot, so only its volumes have the \
                      newest data.",
            next: "A move stays blocked.",
            remedy: "Fix the error in the condition BackupReady. Then set spec.hibernate to false, wait \
                     until the cluster is Available, and set it to true again.",
        }
        NOT_PREPARED "NotPrepared" {
            meaning: "The cluster does not meet a requirement of clusterctl move, such as the move label on \
                      the backup's Secrets.",
            next: "Nothing else is affected.",
            remedy: "Before you run clusterctl move, follow \"Moving a hosted cluster with its data\" in \
                     docs/backup-and-move.md.",
        }
    }

    condition secrets_encrypted "SecretsEncrypted" {
        tells: "Whether all Secrets are encrypted with the key that spec.secretsEncryption asks for; a \
                K0smotronControlPlane and a K0sControlPlane have this condition too.",

        ENCRYPTED "Encrypted" {
            meaning: "All Secrets are stored with the newest key.",
            next: "Former keys stay for reading.",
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
            next: "The condition becomes True.",
            remedy: "",
        }
        WAITING_FOR_SNAPSHOT "WaitingForSnapshot" {
            meaning: "The keys must not change while a Snapshot is being taken.",
            next: "The rotation continues when the Snapshot is stored or has failed.",
            remedy: "",
        }
        REWRITE_FAILED "RewriteFailed" {
            meaning: "A Secret could not be stored again, for example because an admission webhook refuses it.",
            next: "The controller tries again.",
            remedy: "In the workload cluster, repair the admission webhook or policy that refuses the \
                     update, or exempt Secrets from it until the rotation ends.",
        }
        KEYS_UNUSABLE "KeysUnusable" {
            meaning: "The Secret with the encryption keys is missing or damaged, or does not match the keys \
                      that the API servers use.",
            next: "Running API servers keep their keys, and no new ones are generated.",
            remedy: "Recreate the Secret from the keys that the API servers still have, as \"Lost keys\" in \
                     docs/encryption.md describes.",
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
        OFFICIAL_IMAGE "OfficialImage" {
            meaning: "The image with shared binaries cannot be pulled for this version of k0s.",
            next: "The cluster takes the official image, which needs more memory, and tries the other one again with \
                   its next version.",
            remedy: "Publish the image for each version that you run; see docs/shared-binaries.md.",
        }
        CAS_REPLACED "CAsReplaced" {
            meaning: "The cluster has new CAs, as the annotation k0smotron.io/replace-cas asks.",
            next: "The old kubeconfigs and tokens are refused.",
            remedy: "Set spec.hibernate to false, and then replace the workers or join them again.",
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
            remedy: "Replace the CA before it expires, as \"Lost or expiring CAs\" in docs/certificates.md \
                     describes.",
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
            meaning: "The cluster is deleted, but its data remains in the external etcd, or a Secret with \
                      its CAs or encryption keys is kept for the remaining data.",
            next: "Another cluster with the same etcd prefix or the same volumes would find that data.",
            remedy: "When nobody needs the data, delete the etcd keys below the prefix, or the PVCs and the \
                     Secret, that the message names.",
        }
        LABELS_REMOVED "LabelsRemoved" {
            meaning: "Generated objects had labels of the Cluster by which a deployment tool could prune them.",
            next: "The controller removes those labels. No pod restarts.",
            remedy: "If a monitor, a backup or a policy selects by them, select by app=k0smotron and cluster=NAME instead.",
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
            remedy: "Set the annotation to a duration such as 8h. It counts from the cluster's creation.",
        }
        DELETE_AFTER_IGNORED "DeleteAfterIgnored" {
            meaning: "The annotation k0smotron.io/delete-after is on an object that k0smotron does not delete.",
            next: "The cluster is not deleted.",
            remedy: "Remove the annotation. It works only on an unprotected cluster: a standalone \
                     k0smotron.io Cluster, or a Cluster API Cluster with a k0smotron control plane.",
        }
        HOSTING_CLUSTER_ABANDONED "HostingClusterAbandoned" {
            meaning: "The cluster is deleted, but its pods, keys and PVCs may remain in the hosting cluster.",
            next: "Nothing else happens.",
            remedy: "When nobody needs the data, delete the ConfigMap NAME-root-owner and the cluster's PVCs \
                     in the hosting cluster.",
        }
        STARTED_EMPTY "StartedEmpty" {
            meaning: "A user has confirmed that the cluster starts without its lost data.",
            next: "The annotation is removed, and does not apply to a later loss.",
            remedy: "Create the workloads again, and let the workers join again.",
        }
        RESTARTED_EMPTY "RestartedEmpty" {
            meaning: "The database was on an emptyDir, and has been deleted with its pod.",
            next: "The cluster serves an empty database.",
            remedy: "If the data matters from now on, move it to a PVC with `kubectl k0smotron persist`.",
        }
        TAKEN_OVER "TakenOver" {
            meaning: "The manager has taken over a cluster of the Go implementation.",
            next: "Its pods stay as they are until a change reaches them.",
            remedy: "Nothing.",
        }
        CONVERSION_DUE "ConversionDue" {
            meaning: "A certificate expires soon, and the manager cannot renew it while the pods have the Go \
                      implementation's template.",
            next: "Nothing happens by itself.",
            remedy: "For the certificate of the workers' API proxy, give the annotation \
                     k0smotron.io/restart-at a new value. If the database is on an emptyDir, that would \
                     erase it: restart only the container to renew k0s's certificates, and do not delete the \
                     pod.",
        }
        TAKEN_BACK "TakenBack" {
            meaning: "Generated objects had lost their owner, as after a restore from a backup.",
            next: "The controller has made the cluster their owner again.",
            remedy: "Nothing.",
        }
        VOLUMES_CORRECTED "VolumesCorrected" {
            meaning: "PVCs that have never had a volume are deleted, in a cluster that has never served.",
            next: "New PVCs are created as the spec describes them.",
            remedy: "",
        }
        VOLUMES_GROWN "VolumesGrown" {
            meaning: "The volumes with the database have grown by themselves, as maxSize allows.",
            next: "New volumes get that size too. Members of etcd restart one at a time to use the space.",
            remedy: "If the volumes have reached maxSize, raise it before the database fills them.",
        }
        VOLUMES_KEPT "VolumesKept" {
            meaning: "The cluster is deleted, but its PVCs stay, as the spec asks for.",
            next: "Another cluster of the same name does not start before the PVCs are deleted or used \
                   again.",
            remedy: "Delete the PVCs when nobody needs their data.",
        }
    }
}

/// Ends the message about an image that cannot be pulled, if the manager helps itself. The plugin then goes on waiting.
pub const OFFICIAL_IMAGE_FOLLOWS: &str = "the cluster takes the official image instead";

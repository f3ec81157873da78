//! The condition `Reconciled`.

condition! {
    "Reconciled"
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
                 docs/hosted/customising.md.",
    }
    NOT_TAKEN_OVER "NotTakenOver" {
        meaning: "The Go implementation created the cluster, and something keeps the manager from taking it over.",
        next: "The controller writes only the status. The pods keep running, and the cluster can be deleted.",
        remedy: "Look up the cause under \"Obstacles\" in docs/install/from-go.md, which says how to \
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
                 docs/hosted/networking.md.",
    }
    DATA_SOURCE_MISSING "DataSourceMissing" {
        meaning: "The Secret with the address of the database, or with the certificates for an external etcd, is \
                  missing or incomplete.",
        next: "The controller creates and changes no pods until it exists.",
        remedy: "Create the Secret that spec.storage refers to, or add the key that it lacks. See \
                 docs/hosted/storage.md#postgresql-mysql-or-a-nats-server.",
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
                 gives up the data. See \"Lost data\" in docs/hosted/storage.md.",
    }
    WAITING_FOR_RESTORE "WaitingForRestore" {
        meaning: "The Cluster was restored from a backup, and some of its objects have not been restored \
                  yet.",
        next: "The controller waits for CAs without a limit, and for other objects for 30 seconds.",
        remedy: "Restore the missing object from the same backup. See \"Restoring the management \
                 cluster\" in docs/operate/move.md.",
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
                 restored Cluster in a hosting cluster, see \"Moving and restoring\" in docs/hosted/hosting.md.",
    }
}

//! The condition `ControlPlaneFunctional`.

condition! {
    "ControlPlaneFunctional"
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
        rank: Cause,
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
        rank: Outage,
    }
}

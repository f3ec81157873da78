//! The condition `HostingClusterReachable`.

condition! {
    "HostingClusterReachable"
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
                 spec.remoteHostCluster.kubeconfigRef names. See \"The kubeconfig\" in docs/hosted/hosting.md.",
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

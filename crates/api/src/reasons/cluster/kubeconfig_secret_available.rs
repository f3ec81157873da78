//! The condition `KubeconfigSecretAvailable`.

condition! {
    "KubeconfigSecretAvailable"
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
        rank: Outage,
    }
    NOT_OURS "NotOurs" {
        meaning: "Somebody else has created a Secret with the name that the kubeconfig needs.",
        next: "The controller leaves that Secret alone.",
        remedy: "If nothing needs the existing Secret, delete it. Otherwise, copy it to another name \
                 first.",
    }
}

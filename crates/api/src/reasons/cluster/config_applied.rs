//! The condition `ConfigApplied`.

condition! {
    "ConfigApplied"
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
        rank: Symptom,
    }
}

//! The condition `K0sConfigSynced`.

condition! {
    "K0sConfigSynced"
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
                 replace the workers. See \"Moving to another endpoint\" in docs/machines/networking.md.",
    }
    NODE_LOCAL_DRIFT "NodeLocalDrift" {
        meaning: "The configuration file on a controller's host differs from the spec. The difference is older \
                  than this manager, comes from the Cluster, or spec.rollout.includeNodeLocalConfig is false.",
        next: "New Machines get the spec. Unless that field is false, so do the others with the next change of \
               such a setting.",
        remedy: "To replace the controllers now, set spec.rollout.after to the current time.",
    }
}

//! The condition `Available`.

condition! {
    "Available"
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
        rank: Outage,
    }
}

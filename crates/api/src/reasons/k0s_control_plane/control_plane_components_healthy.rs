//! The condition `ControlPlaneComponentsHealthy`.

condition! {
    "ControlPlaneComponentsHealthy"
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
        rank: Failure,
    }
    CONNECTION_DOWN "ConnectionDown" {
        meaning: "The manager cannot read the controllers' leases, because the workload cluster's API \
                  does not answer.",
        next: "The manager keeps trying.",
        remedy: "Check that the load balancer of the Cluster's spec.controlPlaneEndpoint leads to the \
                 controllers, and that k0s is running on their hosts.",
        rank: Outage,
    }
}

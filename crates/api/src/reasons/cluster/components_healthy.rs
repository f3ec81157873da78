//! The condition `ControlPlaneComponentsHealthy`.

condition! {
    "ControlPlaneComponentsHealthy"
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
        rank: Failure,
    }
    CONTROLLER_MANAGER_UNHEALTHY "ControllerManagerUnhealthy" {
        meaning: "The controller manager is not running, so Deployments may get no pods, and new Nodes \
                  no pod CIDR.",
        next: "If a change of the k0s configuration caused this, the controller rolls it back.",
        remedy: "Correct the network ranges, or the controller manager's settings in the k0s configuration or in the flags of k0s.",
        rank: Failure,
    }
    KONNECTIVITY_UNHEALTHY "KonnectivityUnhealthy" {
        meaning: "The API server cannot reach Ready Nodes, so logs, exec and webhooks fail.",
        next: "The controller checks again every minute.",
        remedy: "Check that the workload cluster's konnectivity-agent pods in kube-system are running, \
                 and open the port that the message names in your firewalls and load balancer.",
        rank: Symptom,
    }
    ADD_ON_UNHEALTHY "AddOnUnhealthy" {
        meaning: "CoreDNS or kube-proxy cannot start on a Node, so pods may not reach Services.",
        next: "The controller checks again every minute.",
        remedy: "Provide the image that the message names, or correct the error in the pod's log.",
        rank: Failure,
    }
    INSPECTION_FAILED "InspectionFailed" {
        meaning: "The manager cannot check the components, because no API server answers its health \
                  requests.",
        next: "The controller keeps trying. No other operation waits for this check.",
        remedy: "If this lasts, check that no NetworkPolicy or firewall keeps the manager from reaching \
                 the API server.",
        rank: Doubt,
    }
}

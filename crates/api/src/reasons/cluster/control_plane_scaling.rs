//! The condition `ControlPlaneScaling`.

condition! {
    "ControlPlaneScaling"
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

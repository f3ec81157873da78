//! The condition `ScalingDown`.

condition! {
    "ScalingDown"
    tells: "Whether there are more Machines than desired.",

    SCALING_DOWN "ScalingDown" {
        meaning: "There are more Machines than spec.replicas asks for.",
        next: "The manager removes one Machine at a time.",
        remedy: "",
    }
    NOT_SCALING_DOWN "NotScalingDown" {
        meaning: "There are no surplus Machines.",
        next: "There is nothing to do.",
        remedy: "",
    }
}

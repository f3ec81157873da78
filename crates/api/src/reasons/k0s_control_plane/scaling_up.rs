//! The condition `ScalingUp`.

condition! {
    "ScalingUp"
    tells: "Whether there are fewer controllers than desired.",

    SCALING_UP "ScalingUp" {
        meaning: "There are fewer controllers than spec.replicas asks for.",
        next: "The manager adds one controller at a time.",
        remedy: "",
    }
    NOT_SCALING_UP "NotScalingUp" {
        meaning: "No controller is missing.",
        next: "There is nothing to do.",
        remedy: "",
    }
}

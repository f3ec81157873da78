//! The condition `RollingOut`.

condition! {
    "RollingOut"
    tells: "Whether outdated Machines are being replaced.",

    NOT_ROLLING_OUT "NotRollingOut" {
        meaning: "No Machine is outdated.",
        next: "There is nothing to do.",
        remedy: "",
    }
    ROLLING_OUT "RollingOut" {
        meaning: "Some Machines are outdated. The message says how they differ, and what the rollout \
                  waits for.",
        next: "The manager replaces or updates one Machine at a time.",
        remedy: "",
    }
}

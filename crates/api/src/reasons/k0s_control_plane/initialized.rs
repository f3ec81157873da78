//! The condition `Initialized`.

condition! {
    "Initialized"
    tells: "Whether the first controller has initialized the cluster.",

    INITIALIZED "Initialized" {
        meaning: "The first controller has started.",
        next: "There is nothing to do.",
        remedy: "",
    }
    NOT_INITIALIZED "NotInitialized" {
        meaning: "No controller has started yet.",
        next: "The condition Reconciled shows what the manager does next.",
        remedy: "",
    }
}

//! The condition `Available`.

condition! {
    "Available"
    tells: "Whether the API can be used; while it is False, it repeats the reason of the condition that \
            reports the cause.",

    AVAILABLE "Available" {
        meaning: "At least one replica is Ready. EndpointReachable tells whether the published address leads to it.",
        next: "There is nothing to do.",
        remedy: "",
    }
    DELETING "Deleting" {
        meaning: "The cluster is being deleted.",
        next: "The condition Deleting shows the progress.",
        remedy: "",
    }
}

//! The condition `InPlaceUpdate`.

condition! {
    "InPlaceUpdate"
    tells: "Whether autopilot is changing the version of the controllers.",

    IDLE "Idle" {
        meaning: "No in-place update is running.",
        next: "There is nothing to do.",
        remedy: "",
    }
    PROGRESSING "Progressing" {
        meaning: "Autopilot is updating the controllers in place. The message has the state of each \
                  controller.",
        next: "The manager waits.",
        remedy: "",
    }
    FAILED "Failed" {
        meaning: "The last in-place update has failed.",
        next: "The manager tries again later, and at once if version, URL or checksum change.",
        remedy: "Read `journalctl -u k0scontroller` on the host. Check that the host can download this \
                 k0s version, that downloadURL and downloadSHA256 in spec.k0sConfigSpec are right, and \
                 that no PodDisruptionBudget blocks the drain.",
    }
}

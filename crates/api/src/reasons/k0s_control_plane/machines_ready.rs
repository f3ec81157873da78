//! The condition `MachinesReady`.

condition! {
    "MachinesReady"
    tells: "Whether all Machines are ready.",

    READY "Ready" {
        meaning: "All Machines of the control plane are ready.",
        next: "There is nothing to do.",
        remedy: "",
    }
    NOT_READY "NotReady" {
        meaning: "Some Machines of the control plane are not ready.",
        next: "The manager waits.",
        remedy: "Read the conditions of those Machines with `kubectl describe machine NAME`.",
    }
}
